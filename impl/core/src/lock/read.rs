//! Read-only queries on the tree.

use super::{
    access::{masked, permit},
    error::Error,
    message::{Answer, Permissions, Query, ReadRequest},
    state::{Node, Tree},
};

impl Tree {
    /// Answers a query. Data, children and access lists need a permission; existence and ephemeral paths need none.
    pub(super) fn answer(&self, request: &ReadRequest) -> Result<Answer, Error> {
        let readable = |path: &str| -> Result<&Node, Error> {
            let node = self.node(path).ok_or(Error::NoNode)?;
            permit(&node.acl, &request.identities, Permissions::READ)?;
            Ok(node)
        };

        let answer = match &request.query {
            Query::Exists(path) => Answer::Exists(self.node(path).ok_or(Error::NoNode)?.stat()),
            Query::Data(path) => {
                let node = readable(path)?;
                Answer::Data(node.data.clone(), node.stat())
            }
            Query::Children(path) => {
                let stat = readable(path)?.stat();
                let names = self.child_names(path);
                Answer::Children(self.collect_within_limit(names)?, stat)
            }
            Query::Acl(path) => {
                let node = self.node(path).ok_or(Error::NoNode)?;
                let may = |needed| permit(&node.acl, &request.identities, needed);
                if may(Permissions::ADMIN).is_ok() {
                    Answer::Acl(node.acl.clone(), node.stat())
                } else {
                    may(Permissions::READ)?;
                    Answer::Acl(masked(&node.acl), node.stat())
                }
            }
            Query::Ephemerals(session, prefix) => {
                let paths = self.ephemerals(*session).map(|path| path.as_str());
                Answer::Paths(
                    self.collect_within_limit(paths.filter(|path| path.starts_with(prefix.as_str())))?,
                )
            }
        };
        Ok(answer)
    }

    /// Collects strings for a reply, or fails if their total size exceeds `Limits::answer_bytes`.
    fn collect_within_limit<'t>(&self, texts: impl Iterator<Item = &'t str>) -> Result<Vec<String>, Error> {
        const LENGTH_PREFIX_BYTES: usize = 4;

        let mut bytes_left = self.limits.answer_bytes as usize;
        let mut list = Vec::new();
        for text in texts {
            bytes_left =
                bytes_left.checked_sub(LENGTH_PREFIX_BYTES + text.len()).ok_or(Error::MarshallingError)?;
            list.push(text.to_owned());
        }
        Ok(list)
    }
}
