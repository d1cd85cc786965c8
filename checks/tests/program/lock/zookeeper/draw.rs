//! Random operations on a small tree, so that they often touch the same nodes.

use quorate_core::lock::{Create, Grant, Holder, Lifetime, Operation, Operations, Permissions, Query};

/// The digest identity of the user `quorate`, as it appears in access lists.
pub(crate) const IDENTITY: &str = "quorate:GIMCmt8zKhOqkEJTE8JaxHUBVHU=";

/// A seeded generator of operations (SplitMix64: Steele, Lea and Flood, *Fast splittable pseudorandom number
/// generators*, OOPSLA 2014).
pub(crate) struct Draw(u64);

/// A request of a client.
#[derive(Clone, Debug)]
pub(crate) enum Asked {
    Write(Operations),
    Read(Query),
}

impl Draw {
    pub(crate) fn new(seed: u64) -> Self {
        Draw(seed)
    }

    /// A number below `end`.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % end as u64) as usize
    }

    fn one_of<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }

    /// Generates a random request. `nodes` are the paths that existed before the current batch.
    pub(crate) fn asked(&mut self, nodes: &[String]) -> Asked {
        match self.below(10) {
            0 => Asked::Read(Query::Exists(self.path(nodes))),
            1 => Asked::Read(Query::Data(self.path(nodes))),
            2 => Asked::Read(Query::Children(self.path(nodes))),
            3 => Asked::Read(Query::Acl(self.path(nodes))),
            4 => {
                let count = 1 + self.below(4);
                Asked::Write(Operations::Many((0..count).map(|_| self.operation(nodes, true)).collect()))
            }
            _ => Asked::Write(Operations::One(self.operation(nodes, false))),
        }
    }

    fn operation(&mut self, nodes: &[String], among_several: bool) -> Operation {
        let path = self.path(nodes);
        let expected = self.version();
        match self.below(if among_several { 11 } else { 10 }) {
            0..=4 => Operation::Create(self.creation(path)),
            5 | 6 => Operation::Delete { path, expected },
            7 | 8 => Operation::Set { path, data: vec![7; self.below(9)].into(), expected },
            // ZooKeeper does not allow `SetAcl` within a multi.
            9 if among_several => Operation::Delete { path, expected },
            9 => Operation::SetAcl { path, acl: self.acl(), expected },
            _ => Operation::Check { path, expected },
        }
    }

    fn creation(&mut self, path: String) -> Create {
        let lifetimes = [
            Lifetime::Persistent,
            Lifetime::Persistent,
            Lifetime::Ephemeral,
            Lifetime::Ephemeral,
            Lifetime::Container,
            Lifetime::Ttl(1 << 30),
        ];
        let lifetime = self.one_of(&lifetimes);
        let sequential = lifetime != Lifetime::Container && self.below(3) == 0;
        Create { path, data: vec![1; self.below(5)].into(), acl: self.acl(), lifetime, sequential }
    }

    /// A random ACL, which usually grants everything to everyone.
    fn acl(&mut self) -> quorate_core::lock::Acl {
        let digest = Holder::Digest(IDENTITY.to_owned());
        let bits = Permissions(1 + self.below(31) as u8);
        match self.below(24) {
            0 => vec![Grant { to: Holder::Anyone, permissions: Permissions::READ }].into(),
            1 => vec![Grant { to: Holder::Caller, permissions: Permissions::ALL }].into(),
            2 => vec![Grant { to: digest, permissions: bits }].into(),
            3 => {
                vec![Grant { to: digest, permissions: bits }, Grant { to: Holder::Anyone, permissions: bits }]
                    .into()
            }
            4 => Vec::new().into(),
            _ => Grant::open(),
        }
    }

    fn version(&mut self) -> Option<i32> {
        let version = self.below(12) as i32;
        (version < 3).then_some(version)
    }

    /// A random path: that of a node in `nodes`, or a child path with one of three names.
    fn path(&mut self, nodes: &[String]) -> String {
        let there = &nodes[self.below(nodes.len())];
        if self.below(2) == 0 {
            return there.clone();
        }
        let below = if there.matches('/').count() > 4 { "/t" } else { there };
        format!("{below}/{}", self.one_of(&["a", "b", "c"]))
    }
}
