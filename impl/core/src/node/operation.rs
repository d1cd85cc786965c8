//! One write of a client, in the form that the log stores.

use super::identity::{AclEntry, first_format, stored_acl};
use crate::lock::{self, Acl, Create, Data, Holder, Lifetime, Path};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// The path of the znode that lists the cluster's members.
pub(super) const CONFIG: &str = RESERVED[1];

/// The paths of ZooKeeper's reserved znodes. They exist from the start, and cannot be deleted.
pub(super) const RESERVED: [&str; 3] = ["/zookeeper", "/zookeeper/config", "/zookeeper/quota"];

/// One write operation. Invalid arguments do not make a constructor fail: they produce an operation that
/// fails when it is executed. In the constructors, `data: None` stands for ZooKeeper's null data, and
/// `expected: None` matches every version of the znode.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Operation {
    pub(super) inner: lock::Operation,
    /// Whether the client sent null data. `inner` then holds empty data.
    pub(super) is_null: bool,
}

impl Operation {
    /// Creates a znode. If `sequential` is set, a sequence number from the parent znode is appended to the
    /// znode's name.
    pub fn create(
        path: String,
        data: Option<Data>,
        acl: &[AclEntry],
        lifetime: Lifetime,
        sequential: bool,
    ) -> Self {
        let Some(path) = child_path(path) else { return Operation::invalid() };
        let is_null = data.is_none();
        let data = data.unwrap_or_else(empty);
        let create = Create { path, data, acl: stored_acl(acl), lifetime, sequential };
        Operation { inner: lock::Operation::Create(create), is_null }
    }

    /// Deletes a znode that has no children.
    pub fn delete(path: String, expected: Option<i32>) -> Operation {
        let Some(path) = child_path(path).filter(|path| !RESERVED.contains(&path.as_str())) else {
            return Operation::invalid();
        };
        Operation { inner: lock::Operation::Delete { path, expected }, is_null: false }
    }

    /// Replaces the data of a znode.
    pub fn set(path: String, data: Option<Data>, expected: Option<i32>) -> Operation {
        let is_null = data.is_none();
        let data = data.unwrap_or_else(empty);
        Operation::with_valid_path(path, is_null, |path| lock::Operation::Set { path, data, expected })
    }

    /// Replaces the access list of a znode.
    pub fn set_acl(path: String, acl: &[AclEntry], expected: Option<i32>) -> Operation {
        Operation::with_valid_path(path, false, |path| lock::Operation::SetAcl {
            path,
            acl: stored_acl(acl),
            expected,
        })
    }

    /// Fails unless the znode exists with this version.
    pub fn check(path: String, expected: Option<i32>) -> Operation {
        Operation::with_valid_path(path, false, |path| lock::Operation::Check { path, expected })
    }

    /// An operation that fails with [`lock::Error::BadArguments`].
    pub fn invalid() -> Operation {
        Operation { inner: lock::Operation::Check { path: String::new(), expected: None }, is_null: false }
    }

    /// Makes the operation fail if its access list has an entry that the log format `format` cannot store.
    /// The list is replaced by the empty list, which the tree rejects.
    pub(super) fn in_format(mut self, format: u32) -> Operation {
        if let Some(acl) = self.acl_mut()
            && acl.iter().any(|grant| first_format(grant) > format)
        {
            *acl = stored_acl(&[]);
        }
        self
    }

    /// The access list that the operation sets, if any.
    pub(super) fn acl_mut(&mut self) -> Option<&mut Acl> {
        match &mut self.inner {
            lock::Operation::Create(Create { acl, .. }) | lock::Operation::SetAcl { acl, .. } => Some(acl),
            _ => None,
        }
    }

    /// The number of entries of the scheme `auth` in the access list that the operation sets.
    pub(super) fn auth_entries(&self) -> u64 {
        match &self.inner {
            lock::Operation::Create(Create { acl, .. }) | lock::Operation::SetAcl { acl, .. } => {
                acl.iter().filter(|grant| grant.to == Holder::Caller).count() as u64
            }
            _ => 0,
        }
    }

    /// The underlying tree operation.
    pub(super) fn on_tree(&self) -> &lock::Operation {
        &self.inner
    }

    /// The operation that `inner` builds from the path, or an invalid operation if the path is malformed.
    fn with_valid_path(
        path: String,
        is_null: bool,
        inner: impl FnOnce(String) -> lock::Operation,
    ) -> Operation {
        if Path::is_valid(&path) { Operation { inner: inner(path), is_null } } else { Operation::invalid() }
    }
}

/// Adjusts the path of a create or delete, so that an invalid path fails with the same error as in ZooKeeper.
/// Returns `None` if ZooKeeper would reject the path before looking up its parent.
///
/// ZooKeeper first checks only that a path has a slash and no NUL character. It validates the path fully
/// after it has found the parent. So a relative path such as `a/b` must fail because its parent is missing,
/// not because it is malformed.
fn child_path(path: String) -> Option<String> {
    if path.contains('\0') {
        return None;
    }

    match path.find('/') {
        Some(0) => Some(path),
        // Prefix a relative path with `//`, so that the lookup of its parent fails: no znode has such a path.
        Some(_) => Some(format!("//{path}")),
        None => None,
    }
}

fn empty() -> Data {
    Vec::new().into()
}

impl Weigh for Operation {
    fn weight(&self) -> u64 {
        const FIXED: u64 = 64;
        FIXED + self.inner.weight()
    }
}
