//! The computers of a deployment, and the few settings that a seed draws.

use quorate::simulate::Random;
use quorate_machine::NodeId;

pub(crate) const QUOTA_BYTES: u64 = 256 << 10;
pub(crate) const RAISED_QUOTA_BYTES: u64 = 64 << 20;
pub(crate) const LARGE_METADATA_BYTES: usize = 22_000;

/// A small volume has room for about half of what the filler writes, and cannot hold two snapshots of it all.
pub(crate) const SMALL_VOLUME_BYTES: u64 = 2 * QUOTA_BYTES;
/// The reserve takes the same share of it as of the smallest supported volume.
pub(crate) const SMALL_RESERVE_BYTES: u64 = SMALL_VOLUME_BYTES / 16;
/// The overwrites at the beginning of each second are in flight for at most this long.
pub(crate) const FLIGHT_MS: u64 = 30;

/// The session timeouts of the stock ZooKeeper clients.
pub(crate) const SHORT_SESSION_MS: u64 = 10_000;
pub(crate) const LONG_SESSION_MS: u64 = 30_000;

/// The instances that a host's files may define. Those with even numbers are probed, and the others report to TTL checks.
pub(crate) const INSTANCES: u8 = 4;

/// Node ids go to the servers, two hosts, two lock clients and one client, in this order.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Setup {
    pub(crate) founders: u16,
    /// Whether one more server waits to be added.
    pub(crate) has_spare: bool,
    /// If there is a small quota: the time from which the servers' files have the raised one.
    pub(crate) quota_until_ms: Option<u64>,
    /// The size of an instance's metadata. Three large instances exceed what a full cluster always takes.
    pub(crate) metadata_bytes: usize,
    pub(crate) disks: Disks,
    pub(crate) has_stock_clients: bool,
}

/// What else happens to the servers' disks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Disks {
    Ordinary,
    Cloned,
    /// Each server is stopped, copied and started. Later the copies are started too.
    CopiedInTurn,
    AllSmall,
    OneSmall(NodeId),
    /// All are small, get bursts of large writes, and are filled by another program.
    Strained,
}

impl Setup {
    pub(crate) fn draw(random: &mut Random, length_ms: u64) -> Setup {
        let setup = Setup {
            founders: [3, 3, 3, 5][random.below(4)],
            has_spare: random.below(6) == 0,
            quota_until_ms: (random.below(3) == 0).then(|| [length_ms / 2, length_ms][random.below(2)]),
            metadata_bytes: [100, LARGE_METADATA_BYTES, LARGE_METADATA_BYTES][random.below(3)],
            disks: Disks::Ordinary,
            has_stock_clients: false,
        };
        if setup.has_spare || setup.quota_until_ms.is_some() {
            return setup;
        }

        match random.below(12) {
            0 => Setup { disks: Disks::Cloned, ..setup },
            1 => Setup { disks: Disks::CopiedInTurn, ..setup },
            2 => Setup { disks: Disks::AllSmall, metadata_bytes: 100, ..setup },
            3 => {
                Setup { disks: Disks::OneSmall(NodeId(random.below(3) as u16)), metadata_bytes: 100, ..setup }
            }
            _ => setup,
        }
    }

    /// The same founders, without a spare server, a small quota or unusual disks.
    pub(crate) fn plain(self) -> Setup {
        Setup { has_spare: false, quota_until_ms: None, disks: Disks::Ordinary, ..self }
    }

    pub(crate) fn has_small_volume(self) -> bool {
        matches!(self.disks, Disks::AllSmall | Disks::OneSmall(_) | Disks::Strained)
    }

    /// The size of the server's volume, if it is small.
    pub(crate) fn volume_bytes(self, server: NodeId) -> Option<u64> {
        let is_small = [Disks::AllSmall, Disks::OneSmall(server), Disks::Strained].contains(&self.disks);
        is_small.then_some(SMALL_VOLUME_BYTES)
    }

    pub(crate) fn server_count(self) -> u16 {
        self.founders + u16::from(self.has_spare)
    }

    pub(crate) fn servers(self) -> impl Iterator<Item = NodeId> {
        (0..self.server_count()).map(NodeId)
    }

    pub(crate) fn hosts(self) -> [NodeId; 2] {
        [0, 1].map(|index| NodeId(self.server_count() + index))
    }

    pub(crate) fn lockers(self) -> [NodeId; 2] {
        [2, 3].map(|index| NodeId(self.server_count() + index))
    }

    /// It writes at every server, and is the operator. No fault touches it, so its clock shows the true time.
    pub(crate) fn client(self) -> NodeId {
        NodeId(self.server_count() + 4)
    }

    pub(crate) fn shuffled_servers(self, random: &mut Random) -> Vec<NodeId> {
        let mut servers: Vec<NodeId> = self.servers().collect();
        servers.sort_by_cached_key(|_| random.bits());
        servers
    }
}

/// The entry of a server in the membership.
pub(crate) fn voter(node: NodeId) -> quorate_core::node::Server {
    quorate_core::node::Server::new(node.0.into(), true, format!("server-{node}:2888"))
}

/// The name of a computer in the catalog.
pub(crate) fn node_name(node: NodeId) -> String {
    format!("node-{node}")
}

/// The id of an instance, and of its check.
pub(crate) fn instance_name(instance: u8) -> &'static str {
    ["api", "batch", "cache", "dispatch"][usize::from(instance)]
}
