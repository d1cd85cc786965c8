//! A drawn case: the transition table of each node, the options of a scope, and the parameters of the claims.

use proptest::prelude::*;
use proptest::{bool::weighted, collection::vec, sample::select};

pub(super) const PHASES: u8 = 4;

/// Messages 0 and 1 are datagrams. They travel on the connection from node 1 to node 0 as 2 and 3.
pub(super) const ON_CONNECTION: u8 = 2;
pub(super) const CLOSED: u8 = 4;

/// The timer that an unrelated heartbeat uses, and its message. No table reacts to either.
pub(super) const HEARTBEAT: u8 = 9;

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Cause {
    Start,
    Message(u8),
    Timer(u8),
    Request,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Op {
    /// In a table, `to` is the distance from the sender.
    Send {
        to: usize,
        message: u8,
    },
    Write(u8),
    Barrier,
    Set(u8),
    Cancel(u8),
    Publish(u8),
}

#[derive(Clone, Debug)]
pub(super) struct Row {
    advances: bool,
    ops: Vec<Op>,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Net {
    Monotone,
    Lossy,
    Fifo,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Pace {
    Budget,
    Optional,
    Retry,
    Idle,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Budgets {
    /// One for each of the two kinds, and one for timer 0 of the client.
    pub(super) timers: [u8; 3],
    pub(super) requests: u8,
    pub(super) crashes: u8,
    pub(super) drops: u8,
    pub(super) duplicates: u8,
    pub(super) partitions: u8,
    pub(super) links: u8,
    pub(super) cuts: u8,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Flag {
    SlowDisk,
    BetweenOutputs,
    RestartsLater,
    Foretold,
    LosesDisk,
    AlwaysLosesDisk,
    /// Timer 0 outlasts timer 1.
    Outlasts,
    /// Node 1 has the role of a client.
    Client,
    ClientTimer,
    Connections,
    /// Requests come from `.clients`, not from a script.
    Unscripted,
    /// No step may bring node 0 to its last phase.
    Bound,
    ThroughBytes,
    Unreduced,
    Liveness,
    /// Node 0 also sends heartbeats on a retry timer.
    Heartbeat,
    /// One more node, which does nothing.
    Bystander,
}

/// What claims see of one node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct NodeView {
    /// `None` while the node is down.
    pub(super) phase: Option<u8>,
    pub(super) armed: Vec<u8>,
    pub(super) disk: u8,
    pub(super) unsynced: Vec<u8>,
}

/// The observable part of a state: the nodes, and the latest notice.
pub(super) type View = (Vec<NodeView>, Option<u8>);

#[derive(Clone, Debug)]
pub(super) struct Case {
    /// For each node, the rows for even phases and then those for odd phases.
    tables: Vec<Vec<Row>>,
    pub(super) net: Net,
    pub(super) paces: [Pace; 2],
    pub(super) budgets: Budgets,
    pub(super) flags: Vec<Flag>,
    /// The phase that the last node with a table must not reach.
    forbidden: u8,
}

const CAUSES: usize = 6;

impl Case {
    pub(super) fn has(&self, flag: Flag) -> bool {
        self.flags.contains(&flag)
    }

    pub(super) fn nodes(&self) -> usize {
        self.tables.len() + usize::from(self.has(Flag::Bystander))
    }

    pub(super) fn is_client(&self, node: usize) -> bool {
        node == 1 && self.has(Flag::Client)
    }

    pub(super) fn is_bystander(&self, node: usize) -> bool {
        node == self.tables.len()
    }

    pub(super) fn has_endless_timers(&self) -> bool {
        self.paces.contains(&Pace::Retry) || self.paces.contains(&Pace::Idle) || self.has(Flag::Heartbeat)
    }

    pub(super) fn is_safe(&self, (nodes, _): &View) -> bool {
        nodes[self.tables.len() - 1].phase != Some(self.forbidden)
    }

    /// The program of every node: updates `phase`, and returns the effects.
    pub(super) fn react(&self, node: usize, phase: &mut u8, cause: Cause) -> Vec<Op> {
        let mut ops = Vec::new();
        if node == 0 && self.has(Flag::Heartbeat) && matches!(cause, Cause::Start | Cause::Timer(HEARTBEAT)) {
            ops.push(Op::Set(HEARTBEAT));
            if cause != Cause::Start && self.nodes() > 1 {
                ops.push(Op::Send { to: 1, message: HEARTBEAT });
            }
        }

        let column = match cause {
            Cause::Timer(HEARTBEAT) | Cause::Message(HEARTBEAT) => return ops,
            Cause::Start => 0,
            Cause::Message(message) => 1 + message % 2,
            Cause::Timer(kind) => 3 + kind,
            Cause::Request => 5,
        };
        let Some(table) = self.tables.get(node) else { return ops };
        let row = &table[usize::from(*phase % 2) * CAUSES + usize::from(column)];
        let advances = row.advances && *phase + 1 < PHASES && cause != Cause::Start;
        *phase += u8::from(advances);

        // A row that can repeat must not fill the disk, or answer an answer.
        let can_repeat = !advances && cause != Cause::Start;
        for op in &row.ops {
            match *op {
                Op::Write(_) | Op::Barrier if can_repeat => {}
                Op::Send { to, message } => {
                    let to = (node + to) % self.tables.len();
                    let may_echo = matches!(cause, Cause::Message(received) if message <= received % 2);
                    if can_repeat && may_echo {
                        continue;
                    }
                    let is_connected = self.has(Flag::Connections) && node + to == 1;
                    ops.push(Op::Send { to, message: message + ON_CONNECTION * u8::from(is_connected) });
                }
                op => ops.push(op),
            }
        }
        ops
    }

    /// Resolves the options that imply or exclude each other.
    fn consistent(mut self) -> Case {
        if self.tables.len() == 1 {
            self.flags.retain(|flag| !matches!(flag, Flag::Client | Flag::ClientTimer | Flag::Connections));
        }
        for (flag, implied) in [
            (Flag::Connections, Flag::Client),
            (Flag::ClientTimer, Flag::Client),
            (Flag::Outlasts, Flag::RestartsLater),
            (Flag::AlwaysLosesDisk, Flag::LosesDisk),
        ] {
            if self.has(flag) {
                self.flags.push(implied);
            }
        }

        if self.has(Flag::Outlasts) {
            self.budgets.timers = self.budgets.timers.map(|times| times.max(1));
        }
        if self.net == Net::Monotone {
            self.budgets = Budgets { drops: 0, duplicates: 0, partitions: 0, ..self.budgets };
        }
        self
    }
}

/// The contents of a disk after a write. They depend on the order of the writes.
pub(super) fn written(disk: u8, write: u8) -> u8 {
    (disk * 2 + write + 1) % 3
}

fn rows() -> impl Strategy<Value = Row> {
    const OPS: &[Op] = &[
        Op::Send { to: 1, message: 0 },
        Op::Send { to: 1, message: 0 },
        Op::Send { to: 1, message: 1 },
        Op::Send { to: 1, message: 1 },
        Op::Send { to: 2, message: 0 },
        Op::Write(0),
        Op::Write(1),
        Op::Barrier,
        Op::Set(0),
        Op::Set(0),
        Op::Set(1),
        Op::Cancel(0),
        Op::Publish(0),
        Op::Publish(1),
    ];
    (any::<bool>(), vec(select(OPS), 0..4)).prop_map(|(advances, ops)| Row { advances, ops })
}

fn budgets() -> impl Strategy<Value = Budgets> {
    let often = || select(&[0, 0, 0, 0, 1, 1, 2][..]);
    let seldom = || weighted(0.1).prop_map(u8::from);
    ([often(), often(), often()], [often(), often(), often(), often()], [seldom(), seldom(), seldom()])
        .prop_map(|(timers, [requests, crashes, drops, cuts], [duplicates, partitions, links])| Budgets {
            timers,
            requests,
            crashes,
            drops,
            duplicates,
            partitions,
            links,
            cuts,
        })
}

pub(super) fn cases() -> impl Strategy<Value = Case> {
    const FLAGS: &[Flag] = &[
        Flag::SlowDisk,
        Flag::SlowDisk,
        Flag::BetweenOutputs,
        Flag::RestartsLater,
        Flag::Foretold,
        Flag::LosesDisk,
        Flag::AlwaysLosesDisk,
        Flag::Outlasts,
        Flag::Client,
        Flag::ClientTimer,
        Flag::Connections,
        Flag::Unscripted,
        Flag::Bound,
        Flag::ThroughBytes,
        Flag::Unreduced,
        Flag::Liveness,
        Flag::Liveness,
    ];
    let tables =
        select(&[1_usize, 2, 2, 2, 2, 3][..]).prop_flat_map(|nodes| vec(vec(rows(), 2 * CAUSES), nodes));
    let nets = select(&[Net::Monotone, Net::Lossy, Net::Fifo][..]);
    let pace =
        || select(&[Pace::Budget, Pace::Budget, Pace::Budget, Pace::Optional, Pace::Retry, Pace::Idle][..]);

    (tables, nets, [pace(), pace()], budgets(), vec(select(FLAGS), 0..6), 1..PHASES).prop_map(
        |(tables, net, paces, budgets, flags, forbidden)| {
            Case { tables, net, paces, budgets, flags, forbidden }.consistent()
        },
    )
}
