//! Settings that releases up to 0.1.2 ignore. A cluster that such a release has founded must opt in to each, so that an upgrade
//! neither weakens access nor opens a port.

use crate::storage::origin;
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
}

#[derive(Default)]
pub(super) struct OptIn {
    pub(super) is_new_cluster: bool,
    granted: Vec<Feature>,
    /// The features that apply only because the cluster is new.
    pub(super) implied: Vec<Feature>,
}

impl OptIn {
    pub(super) fn new(data_dir: &Path, granted: Option<&[Feature]>) -> OptIn {
        OptIn {
            is_new_cluster: origin::is_new_cluster(data_dir),
            granted: granted.unwrap_or_default().to_vec(),
            implied: Vec::new(),
        }
    }

    pub(super) fn is_granted(&self, feature: Feature) -> bool {
        self.granted.contains(&feature)
    }

    /// Whether `setting`, which the configuration has, takes effect. Warns if it does not.
    pub(super) fn allows(&mut self, feature: Feature, setting: &str) -> bool {
        if self.is_granted(feature) {
            return true;
        }
        if self.is_new_cluster {
            self.implied.push(feature);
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
