//! The settings that every node has.

use crate::error::Error;
use crate::identity::Identity;
use quorate_machine::NodeId;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

/// Where a node runs, and who its peers are. The settings are validated when the node starts.
///
/// ```
/// let config = quorate_runtime::Config::new("orders-production", "data")
///     .members(0, ["a.example:7000", "b.example:7000", "c.example:7000"])
///     .tls("a.pem", "a.key", "ca.pem");
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Config {
    pub(crate) directory: PathBuf,
    pub(crate) id: NodeId,
    pub(crate) members: Option<Vec<String>>,
    pub(crate) listen: Option<String>,
    pub(crate) tls: Option<TlsFiles>,
    pub(crate) allows_plaintext: bool,
    pub(crate) timeout: Duration,
    pub(crate) checkpoint_bytes: u64,
    /// Whether a checkpoint is decoded once, before it becomes the only copy of the state.
    pub(crate) verifies_checkpoints: bool,
    pub(crate) max_message_bytes: u32,
    /// How long a node stays away from a peer to which another process has connected with its id.
    pub(crate) displaced_backoff: Duration,
    pub(crate) cluster: String,
    pub(crate) versions: RangeInclusive<u32>,
    fixed: BTreeMap<String, String>,
    /// The fixed settings that are unset unless the first peer has them.
    pub(crate) undecided: &'static [&'static str],
}

#[derive(Clone, Debug)]
pub(crate) struct TlsFiles {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
    pub(crate) authority: PathBuf,
}

impl Config {
    /// A single node, which opens no port. The directory is created if necessary.
    ///
    /// Give each cluster a name of its own: only the name tells its directories and peers from those of another.
    pub fn new(cluster: impl Into<String>, directory: impl Into<PathBuf>) -> Config {
        Config {
            directory: directory.into(),
            id: NodeId(0),
            members: None,
            listen: None,
            tls: None,
            allows_plaintext: false,
            timeout: Duration::from_secs(10),
            checkpoint_bytes: 8 << 20,
            verifies_checkpoints: true,
            max_message_bytes: 64 << 20,
            displaced_backoff: Duration::from_secs(1),
            cluster: cluster.into(),
            versions: 1..=1,
            fixed: BTreeMap::new(),
            undecided: &[],
        }
    }

    /// Lists all members as `HOST:PORT`, in the same order on every node. `id` is this node's index, from 0.
    /// An address may change at a restart, but the number of members may not.
    pub fn members(mut self, id: u16, addresses: impl IntoIterator<Item = impl Display>) -> Config {
        self.id = NodeId(id);
        self.members = Some(addresses.into_iter().map(|address| address.to_string()).collect());
        self
    }

    /// Listens on this address, such as `0.0.0.0:7000`, instead of the node's own among the members.
    pub fn listen(mut self, address: impl Display) -> Config {
        self.listen = Some(address.to_string());
        self
    }

    /// Requires mutual TLS between peers. The PEM files are read at the start. A member's certificate must be
    /// valid for the host in its address, as a server and as a client.
    pub fn tls(
        mut self,
        certificate: impl Into<PathBuf>,
        key: impl Into<PathBuf>,
        authority: impl Into<PathBuf>,
    ) -> Config {
        self.tls =
            Some(TlsFiles { certificate: certificate.into(), key: key.into(), authority: authority.into() });
        self
    }

    /// Allows addresses off loopback without TLS. Anybody who reaches the port can then act as a member.
    pub fn insecure_plaintext(mut self) -> Config {
        self.allows_plaintext = true;
        self
    }

    /// The versions of your own stored types that this program can decode. The default is `1..=1`.
    ///
    /// A directory of another version is refused, and one that opens gets the newest. Two peers connect if either
    /// can decode the other's version, so use a new variant only after all members are upgraded.
    pub fn versions(mut self, versions: RangeInclusive<u32>) -> Config {
        self.versions = versions;
        self
    }

    /// Declares a setting of your machine that is unsafe to change. A directory or a peer with another value,
    /// or without the setting, is refused.
    pub fn fixed(mut self, name: impl Into<String>, value: impl Display) -> Config {
        self.fixed.insert(name.into(), value.to_string());
        self
    }

    /// How long a call waits for its response. The default is 10 s.
    pub fn timeout(mut self, timeout: Duration) -> Config {
        self.timeout = timeout;
        self
    }

    /// A checkpoint replaces the log once that has grown by this much, and by the size of the last checkpoint.
    /// The default is 8 MiB.
    pub fn checkpoint_bytes(mut self, bytes: u64) -> Config {
        self.checkpoint_bytes = bytes;
        self
    }

    /// A larger message is dropped, and an error is logged. The default is 64 MiB. Use the same on every node.
    pub fn max_message_bytes(mut self, bytes: u32) -> Config {
        self.max_message_bytes = bytes;
        self
    }

    pub(crate) fn member_count(&self) -> Result<u16, Error> {
        let count = self.members.as_ref().map_or(1, Vec::len);
        if usize::from(self.id.0) >= count {
            return Err(Error::invalid(format_args!(
                "expected an id below {count}, the number of members, got {}",
                self.id
            )));
        }
        u16::try_from(count)
            .map_err(|_| Error::invalid(format_args!("expected at most 65535 members, got {count}")))
    }

    pub(crate) fn identity(&self) -> Result<Identity, Error> {
        if self.versions.is_empty() {
            return Err(Error::invalid(format_args!(
                "expected at least one version, got {:?}",
                self.versions
            )));
        }

        let mut fixed = self.fixed.clone();
        for (name, value) in
            [("cluster", self.cluster.clone()), ("members", self.member_count()?.to_string())]
        {
            if fixed.insert(name.to_owned(), value).is_some() {
                return Err(Error::invalid(format_args!(
                    "the name of the fixed setting `{name}` is reserved"
                )));
            }
        }
        Ok(Identity {
            node: self.id,
            version: *self.versions.end(),
            oldest_version: *self.versions.start(),
            fixed,
        })
    }
}
