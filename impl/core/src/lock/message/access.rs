//! Access lists: who may do what with a node.

use crate::batch::Batch;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::ops::BitOr;

/// A node's access control list. Children do not inherit it.
pub type Acl = Batch<Grant>;

/// One entry of an access list. It grants permissions on a node, and has nothing to do with granting a lock.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Grant {
    /// Who gets the permissions.
    pub to: Holder,
    /// The permissions.
    pub permissions: Permissions,
}

/// The principal to which an access list entry applies.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Holder {
    /// Any client: ZooKeeper's `world:anyone`.
    Anyone,
    /// Any client that has authenticated as this `user:digest`.
    Digest(String),
    /// All identities of the request's sender: ZooKeeper's `auth` scheme. The node stores one `Digest` entry
    /// per identity.
    Caller,
}

/// A set of permissions, with ZooKeeper's bit values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Permissions(pub u8);

impl Permissions {
    /// Permission to read a node's data and list its children.
    pub const READ: Permissions = Permissions(1);
    /// Permission to set a node's data.
    pub const WRITE: Permissions = Permissions(2);
    /// Permission to create children.
    pub const CREATE: Permissions = Permissions(4);
    /// Permission to delete children.
    pub const DELETE: Permissions = Permissions(8);
    /// Permission to set a node's access list.
    pub const ADMIN: Permissions = Permissions(16);
    /// All permissions.
    pub const ALL: Permissions = Permissions(31);

    /// Whether this set includes all of `others`.
    pub fn contain(self, others: Permissions) -> bool {
        self.0 & others.0 == others.0
    }
}

impl BitOr for Permissions {
    type Output = Permissions;
    fn bitor(self, other: Permissions) -> Permissions {
        Permissions(self.0 | other.0)
    }
}

impl Weigh for Grant {
    fn weight(&self) -> u64 {
        match &self.to {
            Holder::Digest(id) => 8 + id.weight(),
            Holder::Anyone | Holder::Caller => 8,
        }
    }
}

/// The approximate size of an access list in bytes.
pub(crate) fn acl_weight(acl: &Acl) -> u64 {
    acl.iter().map(Weigh::weight).sum()
}

impl Grant {
    /// The list that grants all permissions to anyone: ZooKeeper's `OPEN_ACL_UNSAFE`.
    pub fn open() -> Acl {
        Batch::one(Grant { to: Holder::Anyone, permissions: Permissions::ALL })
    }
}
