//! The rules for nodes. Each operation lists its faults in ZooKeeper's order, and the first one that applies is the error.

use super::{Model, refuse};
use quorate_core::lock::{
    Acl, Answer, Caller, Change, Create, Data, Error, Grant, Holder, Lifetime, Operation, Operations,
    Outcome, Output, Permissions, Query, ServiceEvent, SessionId, Stat,
};
use quorate_machine::Weigh;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Node {
    pub stat: Stat,
    pub lifetime: Lifetime,
    /// The number of children ever created.
    pub sequence: u64,
    pub acl: Acl,
    pub data: Data,
}

impl Node {
    pub(super) fn root() -> Node {
        let acl = vec![Grant { to: Holder::Anyone, permissions: Permissions(31) }].into();
        Node {
            stat: Stat::default(),
            lifetime: Lifetime::Persistent,
            sequence: 0,
            acl,
            data: Vec::new().into(),
        }
    }
}

/// The text before the last slash, or the root if that is empty.
pub fn parent(path: &str) -> &str {
    match path.rfind('/') {
        None | Some(0) => "/",
        Some(slash) => &path[..slash],
    }
}

/// Whether the access list grants one permission to a caller with these identities.
pub fn allows(acl: &Acl, identities: &[String], permission: Permissions) -> bool {
    let mut granted = acl.iter().filter(|grant| grant.permissions.0 & permission.0 != 0);
    granted.any(|grant| {
        grant.to == Holder::Anyone || matches!(&grant.to, Holder::Digest(id) if identities.contains(id))
    })
}

fn is_valid(path: &str) -> bool {
    let is_allowed = |c: char| matches!(u32::from(c), 0x20..0x7f | 0xa0..0xd800 | 0xf900..0xfff0);
    let is_name = |name: &str| !["", ".", ".."].contains(&name) && name.chars().all(is_allowed);
    path == "/" || path.split('/').skip(1).all(is_name)
}

/// The list that a node stores: the caller's identities replace `auth`, and no entry occurs twice.
fn stored(acl: &Acl, caller: &Caller) -> Result<Acl, Error> {
    refuse(acl.is_empty(), Error::InvalidAcl)?;
    let mut grants = Vec::new();
    for Grant { to, permissions } in acl {
        let holders = match to {
            Holder::Caller => caller.identities.iter().cloned().map(Holder::Digest).collect(),
            Holder::Digest(id) if id.matches(':').count() != 1 => Vec::new(),
            Holder::Anyone | Holder::Digest(_) => vec![to.clone()],
        };
        refuse(holders.is_empty(), Error::InvalidAcl)?;
        for grant in holders.into_iter().map(|to| Grant { to, permissions: *permissions }) {
            if !grants.contains(&grant) {
                grants.push(grant);
            }
        }
    }
    Ok(grants.into())
}

fn require(node: &Node, identities: &[String], permission: Permissions) -> Result<(), Error> {
    refuse(!allows(&node.acl, identities, permission), Error::NoAuth)
}

fn require_version(version: i32, expected: Option<i32>) -> Result<(), Error> {
    refuse(expected.unwrap_or(version) != version, Error::BadVersion)
}

// Writes.
impl Model {
    pub(super) fn write(&mut self, caller: &Caller, at_ms: u64, operations: &Operations) -> Output {
        let all = match operations {
            Operations::One(one) => {
                return self.operate(caller, at_ms, one).map_or_else(Output::Refused, Output::One);
            }
            Operations::Many(all) => all,
        };
        let (before, mut outcomes) = (self.clone(), Vec::new());
        for (at, operation) in (0..).zip(all) {
            match self.operate(caller, at_ms, operation) {
                Ok(outcome) => outcomes.push(outcome),
                Err(error) => {
                    *self = before;
                    return Output::RefusedAt { at, error };
                }
            }
        }
        Output::Many(outcomes)
    }

    fn operate(&mut self, caller: &Caller, at_ms: u64, operation: &Operation) -> Result<Outcome, Error> {
        let identities = &caller.identities;
        match operation {
            Operation::Create(create) => self.create(caller, at_ms, create),
            Operation::Delete { path, expected } => {
                refuse(path == "/" || !path.starts_with('/'), Error::BadArguments)?;
                require(&self.target(parent(path))?, identities, Permissions::DELETE)?;
                let node = self.target(path)?;
                require_version(node.stat.version, *expected)?;
                refuse(node.stat.children > 0, Error::NotEmpty)?;
                self.unlink(path);
                Ok(Outcome::Deleted)
            }
            Operation::Set { path, data, expected } => {
                let node = self.target(path)?;
                require(&node, identities, Permissions::WRITE)?;
                require_version(node.stat.version, *expected)?;
                self.require_size(data.len() as u64)?;
                let (version, data_length) = (node.stat.version.wrapping_add(1), data.len() as u32);
                let stat = Stat { changed: self.zxid, changed_ms: at_ms, version, data_length, ..node.stat };
                self.events.push(ServiceEvent::Node(Change::Data(path.clone()), node.acl.clone()));
                self.nodes.insert(path.clone(), Node { stat, data: data.clone(), ..node });
                Ok(Outcome::Set(stat))
            }
            Operation::SetAcl { path, acl, expected } => {
                let (acl, node) = (stored(acl, caller)?, self.target(path)?);
                self.require_size(acl.iter().map(Weigh::weight).sum())?;
                require(&node, identities, Permissions::ADMIN)?;
                require_version(node.stat.acl_version, *expected)?;
                let stat = Stat { acl_version: node.stat.acl_version.wrapping_add(1), ..node.stat };
                self.nodes.insert(path.clone(), Node { stat, acl, ..node });
                Ok(Outcome::Set(stat))
            }
            Operation::Check { path, expected } => {
                let node = self.target(path)?;
                require(&node, identities, Permissions::READ)?;
                require_version(node.stat.version, *expected).map(|()| Outcome::Checked)
            }
        }
    }

    fn create(&mut self, caller: &Caller, at_ms: u64, create: &Create) -> Result<Outcome, Error> {
        let Create { path, data, acl, lifetime, sequential } = create.clone();
        refuse(!path.starts_with('/'), Error::BadArguments)?;
        refuse(matches!(lifetime, Lifetime::Ttl(ms) if ms == 0 || ms >> 40 != 0), Error::BadArguments)?;
        let (acl, above) = (stored(&acl, caller)?, self.target(parent(&path))?);
        require(&above, &caller.identities, Permissions::CREATE)?;
        let number = if sequential { format!("{:010}", above.sequence) } else { String::new() };
        refuse(number.len() > 10, Error::QuotaExceeded)?;
        let path = path + &number;
        refuse(!is_valid(&path), Error::BadArguments)?;
        refuse(self.nodes.contains_key(&path), Error::NodeExists)?;
        refuse(above.lifetime == Lifetime::Ephemeral, Error::NoChildrenForEphemerals)?;
        self.require_size(acl.iter().map(Weigh::weight).sum())?;
        refuse(path.len() > self.limits.path_bytes as usize, Error::BadArguments)?;
        self.require_size(data.len() as u64)?;
        refuse(self.nodes.len() >= self.limits.nodes as usize, Error::QuotaExceeded)?;
        let owner = (lifetime == Lifetime::Ephemeral).then_some(caller.session);
        let is_full = |owner| self.ephemerals(owner).len() >= self.limits.ephemerals as usize;
        // A limit of 0 refuses nodes of every kind, as `Limits::ephemerals` says.
        refuse(self.limits.ephemerals == 0 || owner.is_some_and(is_full), Error::QuotaExceeded)?;
        let stat = Stat {
            created: self.zxid,
            changed: self.zxid,
            children_changed: self.zxid,
            created_ms: at_ms,
            changed_ms: at_ms,
            owner,
            data_length: data.len() as u32,
            ..Stat::default()
        };
        self.events.push(ServiceEvent::Node(Change::Created(path.clone()), acl.clone()));
        self.nodes.insert(path.clone(), Node { stat, lifetime, sequence: 0, acl, data });
        let above = self.touch_parent(&path);
        above.stat.children += 1;
        above.sequence += 1;
        Ok(Outcome::Created { path, stat })
    }

    pub(super) fn unlink(&mut self, path: &str) {
        let node = self.nodes.remove(path).expect("only an existing node is deleted");
        self.events.push(ServiceEvent::Node(Change::Deleted(path.to_owned()), node.acl));
        self.touch_parent(path).stat.children -= 1;
    }

    fn touch_parent(&mut self, path: &str) -> &mut Node {
        let above = self.nodes.get_mut(parent(path)).expect("every node has a parent");
        above.stat.children_version = above.stat.children_version.wrapping_add(1);
        above.stat.children_changed = self.zxid;
        self.events.push(ServiceEvent::Node(Change::Children(parent(path).to_owned()), above.acl.clone()));
        above
    }

    fn target(&self, path: &str) -> Result<Node, Error> {
        refuse(!path.starts_with('/'), Error::BadArguments)?;
        self.nodes.get(path).cloned().ok_or(Error::NoNode)
    }

    fn require_size(&self, bytes: u64) -> Result<(), Error> {
        refuse(bytes > self.limits.data_bytes.into(), Error::QuotaExceeded)
    }
}

// Reads.
impl Model {
    /// Whether the path names a container or a TTL node that the leader may remove.
    pub fn is_expired(&self, path: &str, at_ms: u64) -> bool {
        self.nodes.get(path).filter(|node| node.stat.children == 0).is_some_and(|node| match node.lifetime {
            Lifetime::Container => node.sequence > 0,
            Lifetime::Ttl(ms) => at_ms >= node.stat.changed_ms.saturating_add(ms),
            Lifetime::Persistent | Lifetime::Ephemeral => false,
        })
    }

    /// The paths of a session's nodes, by parent and then by name.
    pub fn ephemerals(&self, session: SessionId) -> Vec<String> {
        let own = self.nodes.iter().filter(|(_, node)| node.stat.owner == Some(session));
        let mut paths: Vec<String> = own.map(|(path, _)| path.clone()).collect();
        paths.sort_by(|one, other| parent(one).cmp(parent(other)));
        paths
    }

    /// The sorted names of a node's children.
    pub fn children(&self, path: &str) -> Vec<String> {
        let paths = self.nodes.keys().filter(|child| *child != "/" && parent(child) == path);
        paths.filter_map(|child| child.rsplit('/').next()).map(str::to_owned).collect()
    }

    pub fn read(&self, query: &Query, identities: &[String]) -> Answer {
        self.answer(query, identities).unwrap_or_else(Answer::Refused)
    }

    fn answer(&self, query: &Query, identities: &[String]) -> Result<Answer, Error> {
        let node = |path: &str| self.nodes.get(path).ok_or(Error::NoNode);
        let readable = |path: &str| require(node(path)?, identities, Permissions::READ).and(node(path));
        // On the wire, each string follows its length in four bytes.
        let bounded = |list: Vec<String>| {
            let bytes: usize = list.iter().map(|text| 4 + text.len()).sum();
            refuse(bytes > self.limits.answer_bytes as usize, Error::MarshallingError).map(|()| list)
        };
        Ok(match query {
            Query::Exists(path) => Answer::Exists(node(path)?.stat),
            Query::Data(path) => Answer::Data(readable(path)?.data.clone(), node(path)?.stat),
            Query::Children(path) => {
                let stat = readable(path)?.stat;
                Answer::Children(bounded(self.children(path))?, stat)
            }
            Query::Acl(path) if allows(&node(path)?.acl, identities, Permissions::ADMIN) => {
                Answer::Acl(node(path)?.acl.clone(), node(path)?.stat)
            }
            Query::Acl(path) => Answer::Acl(readable(path)?.acl.iter().map(mask).collect(), node(path)?.stat),
            Query::Ephemerals(session, prefix) => {
                let paths = self.ephemerals(*session).into_iter().filter(|path| path.starts_with(prefix));
                Answer::Paths(bounded(paths.collect())?)
            }
        })
    }
}

/// Hides the digest, and keeps the user's name.
fn mask(grant: &Grant) -> Grant {
    let Holder::Digest(id) = &grant.to else { return grant.clone() };
    let user: String = id.chars().take_while(|c| *c != ':').collect();
    Grant { to: Holder::Digest(user + ":x"), ..*grant }
}
