//! Settings that earlier releases ignore. Applying one at an upgrade could open a port, weaken access or lock clients out, and
//! ignoring it would leave the server other than its files say. So a server of a cluster that such a release has founded refuses
//! to start until the operator has removed the setting, or opted in.

use crate::storage::origin::Generation;
use anyhow::{Result, bail};
use clap::ValueEnum;
use serde::Deserialize;
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Feature {
    JvmFlags,
    SkipAcl,
    SuperUsers,
    X509,
    AdminPort,
    MetricsPort,
    PeerPort,
    UiZnodes,
    StartScripts,
    // It has no effect, since SASL without users is refused in every cluster.
    #[value(hide = true)]
    SaslUsers,
    AdminToken,
    AgentDns,
    ListedClients,
    Ipv6,
    HideLocks,
}

impl Feature {
    /// The first generation of clusters that need not opt in.
    pub(super) fn default_since(self) -> Generation {
        match self {
            Feature::StartScripts
            | Feature::SaslUsers
            | Feature::AdminToken
            | Feature::AgentDns
            | Feature::ListedClients
            | Feature::Ipv6
            | Feature::HideLocks => Generation::Strict,
            _ => Generation::Format2,
        }
    }
}

/// The settings of a configuration that older clusters must opt in to.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct OptIns(Vec<(Feature, String)>);

impl OptIns {
    /// `setting` names it for the operator.
    pub(super) fn require(&mut self, feature: Feature, setting: &str) {
        self.0.push((feature, setting.to_owned()));
    }

    pub(super) fn grant(&mut self, granted: &[Feature]) {
        self.0.retain(|(feature, _)| !granted.contains(feature));
    }

    /// Fails if a cluster of this generation has ignored any of the settings, and names them all.
    pub(crate) fn check(&self, generation: Generation) -> Result<()> {
        let mut names = BTreeSet::new();
        let mut lines = String::new();
        for (feature, setting) in self.0.iter().filter(|(feature, _)| generation < feature.default_since()) {
            let value = feature.to_possible_value().expect("every feature has a name");
            lines += &format!("\n  {}: {setting}", value.get_name());
            names.insert(value.get_name().to_owned());
        }

        if !names.is_empty() {
            bail!(
                "the release that founded this cluster ignored these settings. Remove each, or apply them with \
                 --opt-in {}{lines}",
                Vec::from_iter(names).join(",")
            );
        }
        Ok(())
    }
}
