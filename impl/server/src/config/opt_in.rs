//! Settings that earlier releases ignore. A cluster that such a release has founded must opt in to each, so that an upgrade
//! weakens no access, opens no port and locks nobody out.

use crate::storage::origin::Generation;
use clap::ValueEnum;
use serde::Deserialize;
use std::path::Path;
use tracing::warn;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Feature {
    JvmFlags,
    SkipAcl,
    SuperUsers,
    X509,
    AdminPort,
    MetricsPort,
    PeerPort,
    UiZnodes,
    StartScripts,
    SaslUsers,
    AdminToken,
    AgentDns,
    ListedClients,
    Ipv6,
    HideLocks,
}

impl Feature {
    /// The first generation of clusters that need not opt in.
    pub(crate) fn default_since(self) -> Generation {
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

#[derive(Default)]
pub(super) struct OptIn {
    pub(super) generation: Generation,
    granted: Vec<Feature>,
    /// The features that apply only because the cluster is new.
    pub(super) implied: Vec<Feature>,
}

impl OptIn {
    /// `reported` is the generation that the members have told an empty server.
    pub(super) fn new(data_dir: &Path, granted: Option<&[Feature]>, reported: Option<Generation>) -> OptIn {
        OptIn {
            generation: reported.unwrap_or_else(|| Generation::of(data_dir)),
            granted: granted.unwrap_or_default().to_vec(),
            implied: Vec::new(),
        }
    }

    pub(super) fn is_granted(&self, feature: Feature) -> bool {
        self.granted.contains(&feature)
    }

    /// Whether the feature takes effect.
    pub(super) fn applies(&mut self, feature: Feature) -> bool {
        if self.is_granted(feature) {
            return true;
        }

        let is_default = self.generation >= feature.default_since();
        if is_default {
            self.implied.push(feature);
        }
        is_default
    }

    /// Whether `setting`, which the configuration has, takes effect. Warns if it does not.
    pub(super) fn allows(&mut self, feature: Feature, setting: &str) -> bool {
        if self.applies(feature) {
            return true;
        }

        let value = feature.to_possible_value().expect("every feature has a name");
        let name = value.get_name();
        warn!(
            "ignoring {setting}, like the release that founded this cluster; to change that, pass --opt-in {name}"
        );
        false
    }
}
