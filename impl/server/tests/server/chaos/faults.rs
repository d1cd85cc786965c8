//! The faults, and the plan of each round.

use super::SERVERS;
use fastrand::Rng;
use quorate_server_fixtures::cluster::Cluster;
use quorate_server_fixtures::network::{Cut, Network};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fault {
    /// SIGKILL, and a restart.
    Kill,
    /// The same for all servers at once.
    KillAll,
    /// SIGSTOP, and SIGCONT.
    Pause,
    /// Cuts the victim's links with both other servers. Its clients still reach it.
    Isolate(Cut, Direction),
    /// Cuts only the links between the victim and the next server, so the third still reaches both.
    Separate(Cut),
}

/// The messages of the victim that are cut off.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Direction {
    Both,
    Incoming,
    Outgoing,
}

/// How long a fault lasts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Length {
    /// It is healed at once.
    Instant,
    /// Until the other servers have acknowledged writes.
    Short,
    /// Until the victim needs a snapshot, and has noticed its isolation.
    Long,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Plan {
    pub(super) fault: Fault,
    /// The victim's index, counted from the leader's: 0 is the leader.
    offset: usize,
    pub(super) length: Length,
    /// A server that is killed and restarted while the victim catches up.
    pub(super) restarts: Option<usize>,
    /// Whether a holder of the lock vanishes during the fault, so that its session must expire.
    pub(super) abandons_lock: bool,
}

impl Fault {
    fn all() -> Vec<Fault> {
        let mut all = vec![Fault::Kill, Fault::KillAll, Fault::Pause];
        for cut in [Cut::BlackHole, Cut::Reset] {
            all.extend(
                [Direction::Both, Direction::Incoming, Direction::Outgoing].map(|it| Fault::Isolate(cut, it)),
            );
            all.push(Fault::Separate(cut));
        }
        all
    }

    pub(super) fn inject(self, victim: usize, cluster: &mut Cluster, network: &Network) {
        let next = (victim + 1) % SERVERS;
        match self {
            Fault::Kill => cluster[victim].kill(),
            Fault::KillAll => (0..SERVERS).for_each(|offset| cluster[(victim + offset) % SERVERS].kill()),
            Fault::Pause => cluster[victim].signal("STOP"),
            Fault::Isolate(cut, Direction::Both) => {
                network.cut(cut, |from, to| from == victim || to == victim)
            }
            Fault::Isolate(cut, Direction::Incoming) => network.cut(cut, |_, to| to == victim),
            Fault::Isolate(cut, Direction::Outgoing) => network.cut(cut, |from, _| from == victim),
            Fault::Separate(cut) => {
                network.cut(cut, |from, to| [(victim, next), (next, victim)].contains(&(from, to)))
            }
        }
    }

    /// Does not wait until the servers are ready.
    pub(super) fn heal(self, victim: usize, cluster: &mut Cluster, network: &Network) {
        match self {
            Fault::Kill => _ = cluster[victim].start(),
            Fault::KillAll => cluster.servers.iter_mut().for_each(|server| _ = server.start()),
            Fault::Pause => cluster[victim].signal("CONT"),
            Fault::Isolate(..) | Fault::Separate(_) => network.heal(),
        }
    }
}

impl Plan {
    fn new(fault: Fault, offset: usize, length: Length) -> Plan {
        Plan { fault, offset, length, restarts: None, abandons_lock: false }
    }

    /// A kill, a pause, and each kind of cut, both ways and one way.
    pub(super) fn short() -> Vec<Plan> {
        vec![
            Plan::new(Fault::Kill, 0, Length::Long),
            Plan { abandons_lock: true, ..Plan::new(Fault::Pause, 0, Length::Short) },
            Plan::new(Fault::Isolate(Cut::BlackHole, Direction::Both), 0, Length::Short),
            Plan::new(Fault::Isolate(Cut::Reset, Direction::Incoming), 1, Length::Long),
            Plan::new(Fault::KillAll, 0, Length::Instant),
        ]
    }

    /// Every fault strikes both the leader and a follower before any is repeated.
    pub(super) fn random(rounds: usize, rng: &mut Rng) -> Vec<Plan> {
        let mut plans = Vec::new();
        while plans.len() < rounds {
            let first = plans.len();
            // There are many kinds of partitions, so kills and pauses are listed twice.
            for fault in Fault::all().into_iter().chain([Fault::Kill, Fault::Pause]) {
                plans.extend([0, rng.usize(1..SERVERS)].map(|offset| Plan {
                    fault,
                    offset,
                    length: [Length::Instant, Length::Short, Length::Short, Length::Long, Length::Long]
                        [rng.usize(..5)],
                    restarts: (rng.u8(..3) == 0).then(|| rng.usize(..SERVERS)),
                    abandons_lock: rng.u8(..4) == 0,
                }));
            }
            rng.shuffle(&mut plans[first..]);
        }
        plans.truncate(rounds);
        plans
    }

    pub(super) fn victim(self, cluster: &Cluster) -> usize {
        (cluster.leader() + self.offset) % SERVERS
    }
}
