//! One node of the tree.

use crate::lock::message::{Acl, Data, Lifetime, SessionId, Stat, Zxid, acl_weight};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// How long a node exists. Like [`Lifetime`], but with the owner of an ephemeral node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Kind {
    /// The node exists until it is deleted.
    Persistent,
    /// The node exists until this session ends.
    Ephemeral(SessionId),
    /// The node exists until its last child is deleted.
    Container,
    /// The node exists until it has no children and has not been modified for this many milliseconds.
    Ttl(u64),
}

impl Kind {
    /// The kind of a node that the session `creator` creates with this lifetime.
    pub(in crate::lock) fn of(lifetime: Lifetime, creator: SessionId) -> Kind {
        match lifetime {
            Lifetime::Persistent => Kind::Persistent,
            Lifetime::Ephemeral => Kind::Ephemeral(creator),
            Lifetime::Container => Kind::Container,
            Lifetime::Ttl(ms) => Kind::Ttl(ms),
        }
    }

    /// Whether the leader removes nodes of this kind automatically.
    pub(in crate::lock) fn is_reapable(self) -> bool {
        matches!(self, Kind::Container | Kind::Ttl(_))
    }
}

/// One node of the tree.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Node {
    /// The node's data.
    #[serde(with = "crate::bytes")]
    pub data: Data,
    /// The node's access list.
    pub acl: Acl,
    /// How long the node exists.
    pub kind: Kind,
    /// The zxid of the write that created the node.
    pub created: Zxid,
    /// The zxid of the last write to the data.
    pub changed: Zxid,
    /// The zxid of the last write that created or deleted a child.
    pub children_changed: Zxid,
    /// The creation time on the proposing server's clock, in milliseconds since 1970.
    pub created_ms: u64,
    /// The time of the last write to the data, in milliseconds since 1970.
    pub changed_ms: u64,
    /// The number of children ever created. It is the sequence number of the next sequential child.
    pub births: u64,
    /// The current number of children.
    pub children: u32,
    /// The number of writes to the data.
    pub version: i32,
    /// The number of writes to the access list.
    pub acl_version: i32,
}

impl Node {
    /// A new node, created by the write with zxid `now` at the time `now_ms`.
    pub(in crate::lock) fn new(data: Data, acl: Acl, kind: Kind, now: Zxid, now_ms: u64) -> Self {
        Node {
            data,
            acl,
            kind,
            created: now,
            changed: now,
            children_changed: now,
            created_ms: now_ms,
            changed_ms: now_ms,
            births: 0,
            children: 0,
            version: 0,
            acl_version: 0,
        }
    }

    /// The metadata that clients see.
    pub fn stat(&self) -> Stat {
        // Each child counts once when it is created, and once more when it is deleted.
        let children_version = (self.births as i32).wrapping_mul(2).wrapping_sub(self.children as i32);
        Stat {
            created: self.created,
            changed: self.changed,
            created_ms: self.created_ms,
            changed_ms: self.changed_ms,
            version: self.version,
            children_version,
            acl_version: self.acl_version,
            owner: match self.kind {
                Kind::Ephemeral(session) => Some(session),
                Kind::Persistent | Kind::Container | Kind::Ttl(_) => None,
            },
            data_length: self.data.len() as u32,
            children: self.children,
            children_changed: self.children_changed,
        }
    }
}

impl Weigh for Node {
    fn weight(&self) -> u64 {
        const FIXED: u64 = 144;
        FIXED + self.data.weight() + acl_weight(&self.acl)
    }
}
