//! Answers reads from the state.

use super::access::Caller;
use super::client::{Body, Read};
use super::identity::AclEntry;
use super::state::State;
use crate::lock::{self, Authority, Error, Permissions};
use quorate_machine::Weigh;

impl Body {
    /// Converts a `Listing`, which has all child names in one buffer, into `Children`, which has one `String`
    /// for each name. Any other body is returned unchanged.
    pub(super) fn unpacked(self) -> Body {
        match self {
            Body::Listing(names, stat) => Body::Children(names.into(), stat),
            other => other,
        }
    }
}

impl State {
    /// Answers one read of `path` from this state, with ZooKeeper's permission checks and errors.
    pub(super) fn read(&self, caller: &Caller, read: Read, path: &str) -> Result<Body, Error> {
        match read {
            Read::Exists if path.contains('\0') => Err(Error::BadArguments),
            Read::Exists => Ok(Body::Stat(self.readable_node(caller, path)?.stat())),
            Read::Data => self.read_data(caller, path),
            Read::Children => self.read_children(caller, path),
            Read::Acl => self.read_acl(caller, path),
            Read::Descendants => {
                self.readable_node(caller, path)?;
                Ok(Body::Count(self.count_descendants(path)))
            }
            Read::Ephemerals => Ok(self.read_ephemerals(caller, path)),
        }
    }

    /// Answers a multi-read. The whole request fails if the results together exceed `limit` bytes.
    pub(super) fn read_all(&self, caller: &Caller, reads: &[(Read, String)], limit: u64) -> Body {
        let mut results = Vec::new();
        let mut weight = 0;

        for (read, path) in reads {
            let body = self.read(caller, *read, path).map_or_else(Body::from, Body::unpacked);
            weight += body.weight();
            if weight > limit {
                return Error::MarshallingError.into();
            }
            results.push(body);
        }

        Body::MultiRead(results)
    }

    fn readable_node(&self, caller: &Caller, path: &str) -> Result<&lock::Node, Error> {
        let node = self.tree.node(path).ok_or(Error::NoNode)?;
        self.rights(caller).permit(&node.acl, Permissions::READ)?;
        Ok(node)
    }

    fn read_data(&self, caller: &Caller, path: &str) -> Result<Body, Error> {
        let node = self.readable_node(caller, path)?;
        let is_null = node.data.is_empty() && self.null_data.find(|other| other.order(path)).is_some();
        let data = if is_null { None } else { Some(node.data.clone()) };
        Ok(Body::Data(data, node.stat()))
    }

    fn read_children(&self, caller: &Caller, path: &str) -> Result<Body, Error> {
        let node = self.readable_node(caller, path)?;
        let names = self.tree.child_names(path).collect();
        Ok(Body::Listing(names, node.stat()))
    }

    /// Reads a znode's access list, which needs the `ADMIN` or the `READ` permission. Password digests are
    /// masked unless the caller has `ADMIN`.
    fn read_acl(&self, caller: &Caller, path: &str) -> Result<Body, Error> {
        let node = self.tree.node(path).ok_or(Error::NoNode)?;
        let is_admin = self.rights(caller).permit(&node.acl, Permissions::ADMIN).is_ok();
        if !is_admin {
            self.rights(caller).permit(&node.acl, Permissions::READ)?;
        }

        let entries = node.acl.iter().map(|grant| AclEntry::of(grant, !is_admin)).collect();
        Ok(Body::Acl(entries, node.stat()))
    }

    /// Lists the caller's ephemeral znodes that begin with `prefix`. A blank prefix matches all.
    fn read_ephemerals(&self, caller: &Caller, prefix: &str) -> Body {
        let prefix = if matches!(prefix.trim_ascii(), "" | "/") { "" } else { prefix };
        let paths = self.tree.ephemerals(caller.session).map(|path| path.as_str());
        Body::Paths(paths.filter(|path| path.starts_with(prefix)).map(str::to_owned).collect())
    }

    /// The number of znodes at any depth below `path`.
    fn count_descendants(&self, path: &str) -> u32 {
        let mut count = 0_u32;
        let mut unvisited = vec![path];

        while let Some(parent) = unvisited.pop() {
            for (child, node) in self.tree.children(parent) {
                count = count.saturating_add(1);
                if node.children > 0 {
                    unvisited.push(child.as_str());
                }
            }
        }

        count
    }
}
