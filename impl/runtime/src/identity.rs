//! What a node must have in common with its directory and with its peers.

use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// This type is stored, and sent in handshakes. Its encoding must not change.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) node: NodeId,
    /// The application's version of its types.
    pub(crate) version: u32,
    /// The oldest version that the application can decode.
    pub(crate) oldest_version: u32,
    /// The settings that are fixed for the cluster's lifetime. Their names are part of the format.
    pub(crate) fixed: BTreeMap<String, String>,
}

impl Identity {
    /// Describes the first reason why this node cannot use the data of `other`.
    pub(crate) fn check_reads(&self, other: &Identity) -> Result<(), String> {
        for name in self.fixed.keys().chain(other.fixed.keys()) {
            let [expected, found] =
                [self, other].map(|side| side.fixed.get(name).map_or("unset", String::as_str));
            if expected != found {
                return Err(format!(
                    "its setting `{name}` is {found}, but node {} has {expected}",
                    self.node
                ));
            }
        }

        let Identity { node, version, oldest_version, .. } = self;
        if !(oldest_version..=version).contains(&&other.version) {
            let found = other.version;
            return Err(format!(
                "it has version {found}, but node {node} reads {oldest_version} to {version}"
            ));
        }
        Ok(())
    }
}
