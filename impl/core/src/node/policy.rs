//! Cluster-wide settings that affect how entries execute. They go through the log, so that they change at the
//! same slot on every node. They need format 2.
//!
//! [`Setting`] is a stored format, and its variants are encoded by position. Add new variants only at the
//! end.

use serde::{Deserialize, Serialize};
use std::mem::discriminant;

/// One setting of the whole cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Setting {
    Quota(Quota),
    SkipAcl(bool),
    /// Records that the cluster was created by a release that supports format 2, rather than upgraded from an
    /// older release. A cluster that is restored from a backup inherits this property.
    NewCluster,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Quota {
    /// The limit on stored bytes; 0 for no limit.
    pub(super) bytes: u64,
    /// Whether this is a default quota, rather than one that an operator chose. A new leader raises a default
    /// quota if its own `default_quota_bytes` is higher.
    pub(super) is_default: bool,
}

/// The latest setting of each kind.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Policy(Vec<Setting>);

impl Policy {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn set(&mut self, setting: Setting) {
        self.0.retain(|old| discriminant(old) != discriminant(&setting));
        self.0.push(setting);
    }

    pub(super) fn has(&self, setting: Setting) -> bool {
        self.0.contains(&setting)
    }

    pub(super) fn quota(&self) -> Option<Quota> {
        self.0
            .iter()
            .find_map(|setting| if let Setting::Quota(quota) = setting { Some(*quota) } else { None })
    }
}
