//! A drawn case: the transition table of each node, the options of a scope, and the parameters of the claims.

use proptest::prelude::*;
use proptest::{bool::weighted, collection::vec, sample::select};

pub(super) const PHASES: u8 = 4;

/// Messages 0 and 1 are datagrams. They travel on a connection from node 1 to node 0 as 2 and 3.
const ON_CONNECTION: u8 = 2;
pub(super) const CLOSED: u8 = 4;

/// The tens of a message are the number of its connection.
pub(super) fn on_connection(message: u8, number: u8) -> u8 {
    message + 10 * number
}

pub(super) fn connection_of(message: u8) -> Option<u8> {
    (ON_CONNECTION..=CLOSED).contains(&(message % 10)).then_some(message / 10)
}

/// The number of times that a clock ticks.
pub(super) const TICKS: u8 = 2;

/// The most writes that one truncation loses.
pub(super) const MAX_TRUNCATED: u8 = 2;

/// The timer that an unrelated heartbeat uses, and its message. No table reacts to either.
pub(super) const HEARTBEAT: u8 = 9;

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Cause {
    Start,
    Message { from: usize, message: u8 },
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
    pub(super) advances: bool,
    /// Whether a choice may select the row of the other parity instead.
    pub(super) chooses: bool,
    /// Whether the node closes the connection on which it sends.
    pub(super) closes: bool,
    pub(super) ops: Vec<Op>,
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

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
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
    pub(super) truncations: u8,
    pub(super) reverts: u8,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Flag {
    SlowDisk,
    /// The scope says nothing about its disk. Without this flag and `SlowDisk`, writes are atomic.
    DefaultDisk,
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
    /// The client has a new connection in each phase, and both ends may close one.
    Reconnects,
    /// Node 0 never crashes.
    Reliable,
    AfterStart,
    /// Timer 1 is excluded by `.no_other_timers`.
    OmitsTimer,
    /// The last two nodes are interchangeable.
    Symmetric,
    /// `Scope::dead` declares, rightly or not, that a message is dead once its receiver has reached this phase.
    Dead(u8),
    Choices,
    Clock,
    Drift,
    ClockResets,
    NotAssuming(&'static str),
    /// For the simulator only: a suffix that a crashed sender loses takes one step, and not one for each message.
    QuickLosses,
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
    pub(super) now: u8,
}

/// The observable part of a state: the nodes, and the latest notice.
pub(super) type View = (Vec<NodeView>, Option<u8>);

#[derive(Clone, Debug)]
pub(super) struct Case {
    /// For each node, the rows for an even sum of phase and time, and then those for an odd one.
    pub(super) tables: Vec<Vec<Row>>,
    pub(super) net: Net,
    pub(super) paces: [Pace; 2],
    pub(super) budgets: Budgets,
    pub(super) flags: Vec<Flag>,
    /// The phase that the last node with a table must not reach.
    pub(super) forbidden: u8,
}

pub(super) const CAUSES: usize = 6;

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
        nodes[self.last_nodes()].iter().all(|node| node.phase != Some(self.forbidden))
    }

    /// The last node with a table, and any node that is interchangeable with it.
    pub(super) fn last_nodes(&self) -> std::ops::Range<usize> {
        self.tables.len() - 1 - usize::from(self.has(Flag::Symmetric))..self.tables.len()
    }

    pub(super) fn is_extended(&self) -> bool {
        self.has(Flag::Choices)
            || self.has(Flag::Clock)
            || self.budgets.truncations + self.budgets.reverts > 0
    }

    pub(super) fn has_bounded_disk(&self) -> bool {
        self.has(Flag::DefaultDisk) && self.budgets.crashes > 0
    }

    /// Each redelivery may add a message to a connection, and the harness refuses partitions of such an endless world.
    pub(super) fn may_partition(&self) -> bool {
        self.net != Net::Monotone || !self.has(Flag::Connections)
    }

    pub(super) fn may_fail(&self, node: usize) -> bool {
        !self.is_bystander(node) && (node > 0 || !self.has(Flag::Reliable))
    }

    pub(super) fn may_lose_suffix(&self) -> bool {
        self.net == Net::Fifo && self.budgets.crashes + self.budgets.truncations + self.budgets.reverts > 0
    }

    /// Leaves out the choices that the manual forbids, and those of a node's own messages, which could be too many.
    fn may_choose(&self, node: usize, cause: Cause) -> bool {
        self.has(Flag::Choices)
            && match cause {
                Cause::Start => !self.has(Flag::AfterStart),
                Cause::Message { from, .. } => {
                    from != node && !(self.net == Net::Monotone && self.paces.contains(&Pace::Idle))
                }
                Cause::Timer(_) | Cause::Request => true,
            }
    }

    /// Beside two interchangeable nodes, node 0 is a server that only answers.
    fn receiver(&self, node: usize, distance: usize, cause: Cause) -> usize {
        match cause {
            _ if !self.has(Flag::Symmetric) || self.tables.len() == 2 => {
                (node + distance) % self.tables.len()
            }
            Cause::Message { from, .. } if node == 0 => from,
            _ => 0,
        }
    }

    /// The number of the connection on which a node sends. The server answers where it was asked.
    fn connection(&self, node: usize, phase: u8, cause: Cause) -> u8 {
        match cause {
            _ if node == 1 && self.has(Flag::Reconnects) => phase,
            Cause::Message { message, .. } => connection_of(message).unwrap_or(0),
            _ => 0,
        }
    }

    /// The program of every node: updates `phase`, and returns the effects.
    pub(super) fn react(
        &self,
        node: usize,
        phase: &mut u8,
        cause: Cause,
        now: u8,
        choose: &mut dyn FnMut() -> u8,
    ) -> Vec<Op> {
        let mut ops = Vec::new();
        if node == 0 && self.has(Flag::Heartbeat) && matches!(cause, Cause::Start | Cause::Timer(HEARTBEAT)) {
            ops.push(Op::Set(HEARTBEAT));
            if cause != Cause::Start && self.nodes() > 1 {
                ops.push(Op::Send { to: 1, message: HEARTBEAT });
            }
        }

        let column = match cause {
            Cause::Timer(HEARTBEAT) | Cause::Message { message: HEARTBEAT, .. } => return ops,
            Cause::Start => 0,
            Cause::Message { message, .. } => 1 + message % 2,
            Cause::Timer(kind) => 3 + kind,
            Cause::Request => 5,
        };
        let Some(table) = self.tables.get(node) else { return ops };
        let row =
            |choice: u8| &table[usize::from((*phase + now + choice) % 2) * CAUSES + usize::from(column)];
        let row = if row(0).chooses && self.may_choose(node, cause) { row(choose()) } else { row(0) };
        let advances = row.advances && *phase + 1 < PHASES && cause != Cause::Start;
        *phase += u8::from(advances);

        // A row that can repeat must not fill the disk, or answer an answer.
        let can_repeat = !advances && cause != Cause::Start;
        for op in &row.ops {
            match *op {
                Op::Write(_) | Op::Barrier if can_repeat => {}
                Op::Send { to, message } => {
                    let to = self.receiver(node, to, cause);
                    let may_echo =
                        matches!(cause, Cause::Message { message: received, .. } if message <= received % 2);
                    if can_repeat && may_echo {
                        continue;
                    }
                    if !self.has(Flag::Connections) || node + to != 1 {
                        ops.push(Op::Send { to, message });
                        continue;
                    }

                    let number = self.connection(node, *phase, cause);
                    ops.push(Op::Send { to, message: on_connection(message + ON_CONNECTION, number) });
                    if row.closes && self.has(Flag::Reconnects) {
                        ops.push(Op::Send { to, message: on_connection(CLOSED, number) });
                    }
                }
                op => ops.push(op),
            }
        }
        ops
    }

    /// Resolves the options that imply or exclude each other.
    fn consistent(mut self) -> Case {
        if self.tables.len() == 1 {
            let need_two =
                [Flag::Client, Flag::ClientTimer, Flag::Connections, Flag::Reconnects, Flag::Reliable];
            self.flags.retain(|flag| !need_two.contains(flag));
        }
        if self.flags.iter().any(|flag| matches!(flag, Flag::NotAssuming(_))) {
            self.flags.push(Flag::Liveness);
        }
        for (flag, implied) in [
            (Flag::Drift, Flag::Clock),
            (Flag::ClockResets, Flag::Clock),
            (Flag::Reconnects, Flag::Connections),
            (Flag::Connections, Flag::Client),
            (Flag::ClientTimer, Flag::Client),
            (Flag::Outlasts, Flag::RestartsLater),
            (Flag::AlwaysLosesDisk, Flag::LosesDisk),
        ] {
            if self.has(flag) {
                self.flags.push(implied);
            }
        }

        // Only a slow disk may stall.
        if self.has(Flag::SlowDisk) || self.has(Flag::NotAssuming("sync")) {
            self.flags.retain(|flag| *flag != Flag::DefaultDisk);
        }
        if self.has(Flag::DefaultDisk) {
            self.budgets.crashes = self.budgets.crashes.max(1);
        }

        if self.has(Flag::Outlasts) {
            self.budgets.timers = self.budgets.timers.map(|times| times.max(1));
            self.flags.retain(|flag| *flag != Flag::OmitsTimer);
        }
        if self.has(Flag::OmitsTimer) {
            self.paces[1] = Pace::Budget;
            self.budgets.timers[1] = 0;
        }

        let asymmetric = [Flag::Client, Flag::Bound, Flag::Reliable, Flag::AfterStart, Flag::Liveness];
        if self.tables.len() == 1 || asymmetric.iter().any(|flag| self.has(*flag)) {
            self.flags.retain(|flag| *flag != Flag::Symmetric);
        }
        let twins = self.last_nodes();
        self.tables[twins.start] = self.tables[twins.end - 1].clone();

        if self.flags.iter().any(|flag| matches!(flag, Flag::Dead(_))) {
            self.net = Net::Monotone;
        }
        if self.net == Net::Monotone {
            self.budgets = Budgets { drops: 0, duplicates: 0, ..self.budgets };
        }
        if !self.may_partition() {
            self.budgets.partitions = 0;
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
    (any::<[bool; 2]>(), weighted(0.2), vec(select(OPS), 0..4))
        .prop_map(|([advances, chooses], closes, ops)| Row { advances, chooses, closes, ops })
}

pub(super) fn tables() -> impl Strategy<Value = Vec<Vec<Row>>> {
    select(&[1_usize, 2, 2, 2, 2, 3][..]).prop_flat_map(|nodes| vec(vec(rows(), 2 * CAUSES), nodes))
}

fn budgets() -> impl Strategy<Value = Budgets> {
    let often = || select(&[0, 0, 0, 0, 1, 1, 2][..]);
    let seldom = || weighted(0.1).prop_map(u8::from);
    let disk = || prop_oneof![14 => Just(0), 1 => 1..=2_u8];
    (
        [often(), often(), often()],
        [often(), often(), often(), often()],
        [seldom(), seldom(), seldom()],
        [disk(), disk()],
    )
        .prop_map(
            |(
                timers,
                [requests, crashes, drops, cuts],
                [duplicates, partitions, links],
                [truncations, reverts],
            )| Budgets {
                timers,
                requests,
                crashes,
                drops,
                duplicates,
                partitions,
                links,
                cuts,
                truncations,
                reverts,
            },
        )
}

pub(super) fn cases() -> impl Strategy<Value = Case> {
    const FLAGS: &[Flag] = &[
        Flag::SlowDisk,
        Flag::SlowDisk,
        Flag::DefaultDisk,
        Flag::DefaultDisk,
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
        Flag::Liveness,
        Flag::Reconnects,
        Flag::Reliable,
        Flag::AfterStart,
        Flag::OmitsTimer,
        Flag::Symmetric,
        Flag::Symmetric,
        Flag::Choices,
        Flag::Choices,
    ];
    const FAIR: &[&str] = &["deliver", "timer", "request", "sync", "close", "restart", "heal"];
    let flag = prop_oneof![
        28 => select(FLAGS),
        2 => select(&[Flag::Clock, Flag::Drift, Flag::ClockResets][..]),
        1 => select(FAIR).prop_map(Flag::NotAssuming),
        1 => (0..PHASES).prop_map(Flag::Dead),
    ];
    let nets = select(&[Net::Monotone, Net::Lossy, Net::Fifo][..]);
    let pace =
        || select(&[Pace::Budget, Pace::Budget, Pace::Budget, Pace::Optional, Pace::Retry, Pace::Idle][..]);

    // Many options make a search shallow, so some scopes have retries and nothing else.
    let no_budgets = Just(Budgets::default());
    let scopes = prop_oneof![
        4 => (nets.clone(), [pace(), pace()], budgets(), vec(flag, 0..8)),
        1 => (nets, Just([Pace::Retry, Pace::Budget]), no_budgets, Just(Vec::new())),
    ];

    (tables(), scopes, 1..PHASES).prop_map(|(tables, (net, paces, budgets, flags), forbidden)| {
        Case { tables, net, paces, budgets, flags, forbidden }.consistent()
    })
}
