//! What a node must have in common with its directory and with its peers.

use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The value of a fixed setting that a node must learn from its peers. Directories store this text.
pub(crate) const UNKNOWN: &str = "unknown without the export";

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
    /// This identity, with the values of `other` for the settings that are [`UNKNOWN`].
    pub(crate) fn completed_by(&self, other: &Identity) -> Identity {
        let mut completed = self.clone();
        for (name, value) in completed.fixed.iter_mut().filter(|(_, value)| *value == UNKNOWN) {
            if let Some(known) = other.fixed.get(name) {
                value.clone_from(known);
            }
        }
        completed
    }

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

/// A node's own identity. A handshake may complete it, and the next checkpoint then stores that.
#[derive(Clone)]
pub(crate) struct OwnIdentity(Arc<Mutex<Own>>);

struct Own {
    identity: Identity,
    /// The settings that the first peer decides. Unlike an [`UNKNOWN`] one, such a setting may turn out to be unset, and
    /// the directory stores it as unset meanwhile.
    undecided: &'static [&'static str],
}

impl OwnIdentity {
    pub(crate) fn new(identity: Identity, undecided: &'static [&'static str]) -> OwnIdentity {
        OwnIdentity(Arc::new(Mutex::new(Own { identity, undecided })))
    }

    /// The identity for the directory.
    pub(crate) fn get(&self) -> Identity {
        self.lock().identity.clone()
    }

    /// The number of fixed settings. It rises only when a peer has decided that further ones are set.
    pub(crate) fn setting_count(&self) -> usize {
        self.lock().identity.fixed.len()
    }

    /// The identity for a handshake. No peer may learn from it that an undecided setting is unset.
    pub(crate) fn announced(&self) -> Identity {
        let own = self.lock();
        let mut identity = own.identity.clone();
        identity.fixed.extend(own.undecided.iter().map(|name| ((*name).to_owned(), UNKNOWN.to_owned())));
        identity
    }

    /// Describes the first reason why `peer` belongs to another cluster. Otherwise learns the unknown settings from it.
    pub(crate) fn admit(&self, peer: &Identity) -> Result<(), String> {
        let mut own = self.lock();
        let mut completed = own.identity.completed_by(peer);
        for (name, value) in own.undecided.iter().filter_map(|name| peer.fixed.get_key_value(*name)) {
            if value == UNKNOWN {
                return Err(format!(
                    "neither it nor node {} has heard from a founded member",
                    completed.node
                ));
            }
            completed.fixed.insert(name.clone(), value.clone());
        }

        // During an upgrade, only the newer side knows that the versions are compatible.
        if peer.check_reads(&completed).is_err() {
            completed.check_reads(peer)?;
        }
        *own = Own { identity: completed, undecided: &[] };
        Ok(())
    }

    fn lock(&self) -> MutexGuard<'_, Own> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
