//! Settings that affect how entries execute, and so must change at the same slot on every node. They need format 2.
//!
//! [`Setting`] is a stored format, and its encoding is positional: append new variants.

use serde::{Deserialize, Serialize};
use std::mem::discriminant;

/// One setting of the whole cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Setting {
    Quota(Quota),
    SkipAcl(bool),
    /// Releases with format 2 have founded the cluster. A backup carries this to the cluster that continues it.
    NewCluster,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Quota {
    /// 0 stands for no limit.
    pub(super) bytes: u64,
    /// Whether no operator has chosen it. Each leader then raises it to its own default.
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
