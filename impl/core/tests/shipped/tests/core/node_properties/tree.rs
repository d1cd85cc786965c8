//! The reference model of what a node adds to the tree: null data, reserved paths, the schemes of access lists, and more reads.
//!
//! The model's zxids are 0 or 1. The property tests of the lock service judge their values.

use quorate_core::lock::{Change, Data, Error, Lifetime, Outcome, Permissions, SessionId, Stat, Zxid};
use quorate_core::node::{AclEntry, Body, Identity, Operation, Read};
use quorate_core_tests::runner::Draw;
use std::collections::BTreeMap;

pub(crate) const ADDRESSES: [[u8; 4]; 3] = [[10, 0, 0, 1], [10, 0, 0, 2], [10, 0, 1, 1]];

/// Each range contains so many of the first [`ADDRESSES`].
const RANGES: [(&str, usize); 6] = [
    ("10.0.0.1", 1),
    ("10.0.0.0/31", 1),
    ("10.0.0.9/24", 2),
    ("10.0.0.0/23", 3),
    ("9.9.9.9/0", 3),
    ("11.0.0.1/32", 0),
];

const INVALID: [(&str, &str); 7] = [
    ("world", "all"),
    ("sasl", "ann"),
    ("digest", "ann"),
    ("digest", "a:b:c"),
    ("ip", "10.0.0"),
    ("ip", "10.0.0.1/33"),
    ("ip", "10.0.0.256"),
];

const RESERVED: [&str; 3] = ["/zookeeper", "/zookeeper/config", "/zookeeper/quota"];

pub(crate) struct Caller {
    pub(crate) session: SessionId,
    pub(crate) identities: Vec<Identity>,
}

impl Caller {
    pub(crate) fn may(&self, acl: &[AclEntry], permission: Permissions) -> bool {
        let granted = || {
            acl.iter().filter(|entry| entry.permissions.0 & permission.0 > 0).map(|entry| entry.id.as_str())
        };
        granted().any(|id| id == "anyone")
            || self.identities.iter().any(|identity| match identity {
                Identity::Digest(user) => granted().any(|id| id == user),
                Identity::Ip(own) => granted().any(|id| {
                    RANGES.iter().any(|(range, count)| *range == id && ADDRESSES[..*count].contains(own))
                }),
                _ => true,
            })
    }

    /// The list that a node stores.
    fn resolve(&self, acl: &[AclEntry]) -> Result<Vec<AclEntry>, Error> {
        let mut stored = Vec::new();
        for entry in acl {
            let users = self.identities.iter().filter_map(|identity| match identity {
                Identity::Digest(id) | Identity::Super(id) => {
                    Some(AclEntry::new(entry.permissions, "digest", id))
                }
                _ => None,
            });
            let mut entries = if entry.scheme == "auth" { users.collect() } else { vec![entry.clone()] };
            refuse(entries.is_empty() || INVALID.contains(&(&entry.scheme, &entry.id)), Error::InvalidAcl)?;
            entries.retain(|entry| !stored.contains(entry));
            stored.extend(entries);
        }
        Ok(stored)
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Verb {
    Create(Lifetime),
    Delete,
    Set,
    SetAcl,
    Check,
}

#[derive(Debug)]
pub(crate) struct Write {
    verb: Verb,
    path: String,
    data: Option<Data>,
    acl: Vec<AclEntry>,
    version: Option<i32>,
}

impl Write {
    pub(crate) fn draw(draw: &mut Draw<'_>, tree: &Tree) -> Write {
        let lifetime =
            draw.pick(&[Lifetime::Persistent, Lifetime::Ephemeral, Lifetime::Container, Lifetime::Ttl(20)]);
        let verb = draw.weighted(&[
            (6, Verb::Create(lifetime)),
            (3, Verb::Delete),
            (3, Verb::Set),
            (2, Verb::SetAcl),
            (1, Verb::Check),
        ]);
        let path = tree.draw_path(draw, matches!(verb, Verb::Create(_)));
        let entries = (0..=draw.below(3)).map(|_| {
            let (range, invalid) = (draw.pick(&RANGES).0, draw.pick(&INVALID));
            let (scheme, id) = draw.weighted(&[
                (14, ("world", "anyone")),
                (8, ("ip", range)),
                (5, ("digest", "ann:1")),
                (2, ("auth", "")),
                (2, invalid),
            ]);
            AclEntry::new(Permissions(draw.pick(&[31, 31, 31, 15, 30, 1])), scheme, id)
        });
        let (acl, data) =
            (entries.collect(), draw.pick(&[None, Some(vec![]), Some(vec![1, 2])]).map(Data::from));
        Write { verb, path, data, acl, version: draw.pick(&[None, None, Some(0), Some(1)]) }
    }

    pub(crate) fn operation(&self) -> Operation {
        let (path, data) = (self.path.clone(), self.data.clone());
        match self.verb {
            Verb::Create(lifetime) => Operation::create(path, data, &self.acl, lifetime, false),
            Verb::Delete => Operation::delete(path, self.version),
            Verb::Set => Operation::set(path, data, self.version),
            Verb::SetAcl => Operation::set_acl(path, &self.acl, self.version),
            Verb::Check => Operation::check(path, self.version),
        }
    }
}

#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) stat: Stat,
    pub(crate) acl: Vec<AclEntry>,
    /// The time of its last event, or of the last election.
    pub(crate) touched_ms: u64,
    data: Option<Data>,
    lifetime: Lifetime,
}

#[derive(Clone)]
pub(crate) struct Tree {
    pub(crate) nodes: BTreeMap<String, Node>,
    pub(crate) events: Vec<(Change, Vec<AclEntry>)>,
    pub(crate) clock_ms: u64,
}

fn refuse(is_faulty: bool, error: Error) -> Result<(), Error> {
    if is_faulty { Err(error) } else { Ok(()) }
}

fn parent(path: &str) -> &str {
    &path[..path.rfind('/').unwrap_or(0).max(1)]
}

pub(crate) fn is_below(path: &str, ancestor: &str) -> bool {
    path != "/" && (parent(path) == ancestor || is_below(parent(path), ancestor))
}

impl Tree {
    pub(crate) fn new() -> Tree {
        let initial =
            [("/", 1, 31, 0), (RESERVED[0], 2, 31, 0), (RESERVED[1], 0, 1, -1), (RESERVED[2], 0, 31, 0)];
        let nodes = initial.map(|(path, children, permissions, acl_version)| {
            let stat =
                Stat { children, children_version: -(children as i32), acl_version, ..Stat::default() };
            let acl = vec![AclEntry::new(Permissions(permissions), "world", "anyone")];
            (
                path.to_owned(),
                Node { stat, acl, touched_ms: 0, data: Some(vec![].into()), lifetime: Lifetime::Persistent },
            )
        });
        Tree { nodes: nodes.into(), events: Vec::new(), clock_ms: 0 }
    }

    /// Mostly a path that exists or, if it `is_new`, one whose parent does.
    pub(crate) fn draw_path(&self, draw: &mut Draw<'_>, is_new: bool) -> String {
        let usual = ["/a", "/a/a", "/a/b", "/a/a/a", "/b"];
        let fitting = usual
            .into_iter()
            .filter(|path| self.nodes.contains_key(*path) != is_new && self.nodes.contains_key(parent(path)));
        let (any, odd) =
            (draw.pick(&usual), draw.pick(&["/", "/", "a", "a/b", "/a\0", RESERVED[0], RESERVED[1]]));
        let fitting = draw.among(fitting).unwrap_or(any);
        draw.weighted(&[(6, fitting), (1, any), (1, odd)]).to_owned()
    }

    fn permitted(&self, caller: &Caller, path: &str, permission: Permissions) -> Result<&Node, Error> {
        let node = self.nodes.get(path).ok_or(Error::NoNode)?;
        refuse(!caller.may(&node.acl, permission), Error::NoAuth).map(|()| node)
    }

    fn touch(&mut self, change: fn(String) -> Change, path: &str) -> &mut Node {
        let node = self.nodes.get_mut(path).expect("the node exists");
        self.events.push((change(path.to_owned()), node.acl.clone()));
        node.touched_ms = self.clock_ms;
        node
    }

    fn count_child(&mut self, child: &str, by: i32) {
        let stat = &mut self.touch(Change::Children, parent(child)).stat;
        (stat.children, stat.children_changed) = (stat.children.strict_add_signed(by), Zxid(1));
        stat.children_version += 1;
    }

    pub(crate) fn remove_while(&mut self, is_due: impl Fn(&str, &Node) -> bool) {
        while let Some(path) =
            self.nodes.iter().find(|(path, node)| is_due(path, node)).map(|(path, _)| path.clone())
        {
            self.touch(Change::Deleted, &path);
            self.nodes.remove(&path);
            self.count_child(&path, -1);
        }
    }

    pub(crate) fn reap(&mut self, container_ms: u64) {
        let now = self.clock_ms;
        self.remove_while(|_, node| match node.lifetime {
            _ if node.stat.children > 0 => false,
            Lifetime::Container => node.stat.children_version > 0 && now >= node.touched_ms + container_ms,
            Lifetime::Ttl(ms) => now >= node.stat.changed_ms + ms,
            _ => false,
        });
    }

    pub(crate) fn write(&mut self, caller: &Caller, write: &Write) -> Result<Outcome, Error> {
        let (Write { verb, path, data, acl, version }, now) = (write, self.clock_ms);
        let needs_parent = matches!(verb, Verb::Create(_) | Verb::Delete);
        refuse(path == "a" || path.contains('\0') || (path == "a/b" && !needs_parent), Error::BadArguments)?;
        let has_version = |own| refuse(version.is_some_and(|version| version != own), Error::BadVersion);
        let data_length = data.as_ref().map_or(0, |data| data.len() as u32);
        let written = |stat| Stat { changed: Zxid(1), changed_ms: now, data_length, ..stat };
        match *verb {
            Verb::Create(lifetime) => {
                let (acl, above) =
                    (caller.resolve(acl)?, self.permitted(caller, parent(path), Permissions::CREATE)?);
                refuse(self.nodes.contains_key(path), Error::NodeExists)?;
                refuse(above.stat.owner.is_some(), Error::NoChildrenForEphemerals)?;
                let owner = (lifetime == Lifetime::Ephemeral).then_some(caller.session);
                let stat = written(Stat {
                    created: Zxid(1),
                    children_changed: Zxid(1),
                    created_ms: now,
                    owner,
                    ..Stat::default()
                });
                self.nodes
                    .insert(path.clone(), Node { stat, acl, touched_ms: now, data: data.clone(), lifetime });
                self.touch(Change::Created, path);
                self.count_child(path, 1);
                Ok(Outcome::Created { path: path.clone(), stat })
            }
            Verb::Delete => {
                refuse(path == "/" || RESERVED.contains(&path.as_str()), Error::BadArguments)?;
                self.permitted(caller, parent(path), Permissions::DELETE)?;
                let stat = self.nodes.get(path).ok_or(Error::NoNode)?.stat;
                has_version(stat.version).and(refuse(stat.children > 0, Error::NotEmpty))?;
                self.remove_while(|other, _| other == path);
                Ok(Outcome::Deleted)
            }
            Verb::Set => {
                has_version(self.permitted(caller, path, Permissions::WRITE)?.stat.version)?;
                let node = self.touch(Change::Data, path);
                (node.data, node.stat) =
                    (data.clone(), written(Stat { version: node.stat.version + 1, ..node.stat }));
                Ok(Outcome::Set(node.stat))
            }
            Verb::SetAcl => {
                let (acl, node) =
                    (caller.resolve(acl)?, self.permitted(caller, path, Permissions::ADMIN)?.clone());
                has_version(node.stat.acl_version)?;
                let stat = Stat { acl_version: node.stat.acl_version + 1, ..node.stat };
                self.nodes.insert(path.clone(), Node { stat, acl, ..node });
                Ok(Outcome::Set(stat))
            }
            Verb::Check => has_version(self.permitted(caller, path, Permissions::READ)?.stat.version)
                .map(|()| Outcome::Checked),
        }
    }

    pub(crate) fn multi(&mut self, caller: &Caller, writes: &[Write]) -> Body {
        let (mut after, mut outcomes) = (self.clone(), Vec::new());
        for write in writes {
            match after.write(caller, write) {
                Ok(outcome) => outcomes.push(outcome),
                Err(error) => return Body::MultiFailed(outcomes.len() as u32, error.into()),
            }
        }
        *self = after;
        Body::Multi(outcomes)
    }

    pub(crate) fn read(&self, caller: &Caller, read: Read, path: &str) -> Body {
        let below = self.nodes.keys().filter(|other| is_below(other, path));
        match (
            read,
            self.permitted(caller, path, Permissions::READ),
            self.permitted(caller, path, Permissions::ADMIN),
        ) {
            (Read::Ephemerals, ..) => {
                let own = self
                    .nodes
                    .iter()
                    .filter(|(own, node)| node.stat.owner == Some(caller.session) && own.starts_with(path));
                Body::Paths(own.map(|(own, _)| own.clone()).collect())
            }
            (Read::Exists, ..) if path.contains('\0') => Error::BadArguments.into(),
            (Read::Acl, _, Ok(node)) => Body::Acl(node.acl.clone(), node.stat),
            (_, Err(error), _) => error.into(),
            (Read::Acl, Ok(node), _) => {
                let masked = node
                    .acl
                    .iter()
                    .map(|it| AclEntry::new(it.permissions, &it.scheme, it.id.replace(":1", ":x")));
                Body::Acl(masked.collect(), node.stat)
            }
            (Read::Exists, Ok(node), _) => Body::Stat(node.stat),
            (Read::Data, Ok(node), _) => Body::Data(node.data.clone(), node.stat),
            (Read::Children, Ok(node), _) => {
                let names =
                    below.filter(|other| parent(other) == path).filter_map(|child| child.rsplit('/').next());
                Body::Children(names.map(String::from).collect(), node.stat)
            }
            (Read::Descendants, ..) => Body::Count(below.count() as u32),
            _ => panic!("the model lacks {read:?}"),
        }
    }
}

/// Brings a reply into the form of the model.
pub(crate) fn normalise(body: &mut Body) {
    let round = |stat: &mut Stat| {
        [&mut stat.created, &mut stat.changed, &mut stat.children_changed]
            .into_iter()
            .for_each(|zxid| zxid.0 = zxid.0.min(1));
    };
    let round_outcome = |outcome: &mut Outcome| {
        if let Outcome::Created { stat, .. } | Outcome::Set(stat) = outcome {
            round(stat);
        }
    };
    match body {
        Body::Stat(stat) | Body::Data(_, stat) | Body::Children(_, stat) | Body::Acl(_, stat) => round(stat),
        Body::Written(outcome) => round_outcome(outcome),
        Body::Multi(outcomes) => outcomes.iter_mut().for_each(round_outcome),
        Body::MultiRead(bodies) => bodies.iter_mut().for_each(normalise),
        Body::Paths(paths) => paths.sort(),
        _ => {}
    }
}
