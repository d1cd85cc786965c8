//! Answers reads from the state.

use super::access::{AclEntry, Caller};
use super::client::{Body, Read};
use super::state::State;
use crate::lock::{Authority, Error, Permissions};
use quorate_machine::Weigh;

impl State {
    pub(super) fn read(&self, caller: &Caller, read: Read, path: &str) -> Result<Body, Error> {
        let found = || self.tree.node(path).ok_or(Error::NoNode);
        let readable = || found().and_then(|node| caller.permit(&node.acl, Permissions::READ).map(|()| node));
        Ok(match read {
            Read::Exists if path.contains('\0') => return Err(Error::BadArguments),
            Read::Exists => Body::Stat(readable()?.stat()),
            Read::Data => {
                let node = readable()?;
                let is_null =
                    node.data.is_empty() && self.null_data.find(|other| other.order(path)).is_some();
                Body::Data((!is_null).then(|| node.data.clone()), node.stat())
            }
            Read::Children => {
                let stat = readable()?.stat();
                Body::Children(
                    self.tree.children(path).map(|(child, _)| child.name().to_owned()).collect(),
                    stat,
                )
            }
            Read::Acl => {
                let is_admin = caller.permit(&found()?.acl, Permissions::ADMIN).is_ok();
                let node = if is_admin { found() } else { readable() }?;
                Body::Acl(node.acl.iter().map(|grant| AclEntry::of(grant, !is_admin)).collect(), node.stat())
            }
            Read::Descendants => readable().map(|_| Body::Count(self.descendants(path)))?,
            Read::Ephemerals => {
                let prefix = if matches!(path.trim_ascii(), "" | "/") { "" } else { path };
                let own = self.tree.ephemerals(caller.session).map(|own| own.as_str());
                Body::Paths(own.filter(|own| own.starts_with(prefix)).map(str::to_owned).collect())
            }
        })
    }

    /// Answers several reads, or none if their results weigh more than `limit`.
    pub(super) fn read_all(&self, caller: &Caller, reads: &[(Read, String)], limit: u64) -> Body {
        let mut weight = 0;
        let results = reads.iter().map(|(read, path)| {
            let body = self.read(caller, *read, path).unwrap_or_else(Body::from);
            weight += body.weight();
            (weight <= limit).then_some(body)
        });
        results.collect::<Option<_>>().map_or_else(|| Error::MarshallingError.into(), Body::MultiRead)
    }

    fn descendants(&self, path: &str) -> u32 {
        let mut count = 0_u32;
        let mut open = vec![path];
        while let Some(parent) = open.pop() {
            for (child, node) in self.tree.children(parent) {
                count = count.saturating_add(1);
                open.extend((node.children > 0).then(|| child.as_str()));
            }
        }
        count
    }
}
