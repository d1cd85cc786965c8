//! Random executions of servers with failures and retrying clients. After the failures end, the servers must recover.

use crate::paxos::ledger::Ledger;
use crate::paxos::servers::{Chunk, Command, LedgerRequest, Ledgers, add, small};
use quorate_core::paxos::server::{Config, Response, Server};
use quorate_core::paxos::{self, Durable, ReplicaRole, TimerKind};
use quorate_core_tests::paxos::history::Random;
use quorate_machine::{RequestId, cluster};
use std::collections::{BTreeMap, BTreeSet};

/// A message in flight between two servers.
pub(crate) type Envelope = cluster::Envelope<Server<Ledger>>;
pub(crate) type Disk = Durable<Command, Chunk>;

/// The number of random executions on which each claim is checked. Each execution has `STEPS` steps.
const RUNS: u64 = 60;
const STEPS: usize = 1200;
const SERVERS: u16 = 3;

/// The maximum number of commands per client before the failures end. Every command adds a different amount
/// to the ledger, and the amounts must fit into a byte.
const MAX_COMMANDS: u64 = 90;

/// The number of rounds in which the servers must recover after the failures end.
const ROUNDS: usize = 30;

/// One execution: three servers, and two clients with one command in flight each.
pub(crate) struct Run {
    /// The seed, from which the execution can be repeated.
    pub(crate) seed: u64,
    pub(crate) cluster: Ledgers,
    random: Random,
    /// The unanswered requests, each with its client and its command's sequence number.
    asked: BTreeMap<RequestId, (u64, u64)>,
    /// The sequence number of each client's current command.
    open: [u64; 2],
    /// The output of each answered command, by client and sequence number.
    answers: BTreeMap<(u64, u64), u64>,
}

/// The production configuration with all mechanisms enabled, and with limits so small that a run reaches each limit.
fn tight_limits(seed: u64) -> Config {
    let log = paxos::Config {
        window: 4,
        batch: 2,
        queue: 2,
        chunk: 2,
        chunks: 2,
        reach: 8,
        heartbeats: true,
        resend: true,
        rejects: true,
        chosen_every: 3,
        retain: 2,
        pre_vote: seed.is_multiple_of(2),
        peer_window: if seed.is_multiple_of(3) { 6 } else { 0 },
        ..small().log
    };
    Config { log, compact_every: 5, ..small() }
}

/// The amount that a client's command adds to the ledger. No two commands of an execution add the same amount.
fn value(client: u64, number: u64) -> u8 {
    (1 + client + 2 * number) as u8
}

/// Checks a claim at the end of many executions. A failing claim should name the seed.
pub(crate) fn in_every_run(claim: impl Fn(&mut Run)) {
    in_every_step(|_| {}, claim);
}

/// Like [`in_every_run`], but also calls `watch` after every step.
pub(crate) fn in_every_step(mut watch: impl FnMut(&Run), claim: impl Fn(&mut Run)) {
    let mut answered = 0;
    for seed in 1..=RUNS {
        let mut run = Run::new(seed);
        for _ in 0..STEPS {
            run.step();
            watch(&run);
        }
        answered += run.answers.len();
        claim(&mut run);
    }
    assert!(answered > 200, "expected more than 200 answered commands in all runs, got {answered}");
}

impl Run {
    /// An execution before its first step.
    pub(crate) fn new(seed: u64) -> Self {
        let mut cluster = Ledgers::new(tight_limits(seed));
        cluster.sync_at_once = false;
        let random = Random(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15));
        Run { seed, cluster, random, asked: BTreeMap::new(), open: [0; 2], answers: BTreeMap::new() }
    }

    /// Makes a random step: mostly a normal one, and sometimes a failure.
    pub(crate) fn step(&mut self) {
        let node = self.random.below(SERVERS.into()) as u16;
        match (self.random.below(60), self.cluster.is_up(node)) {
            (0, true) if self.random.below(3) == 0 => {
                let kept = self.random.below(3);
                self.cluster.crash(node, kept);
            }
            (0..6, false) => self.cluster.restart(node),
            (1..6, true) => self.fire(node),
            (6..22, true) => {
                let unsynced = self.cluster.driver(node).unsynced();
                let writes =
                    if self.random.below(2) == 0 { unsynced } else { self.random.below(unsynced + 1) };
                self.cluster.sync(node, writes);
            }
            (22..50, _) => self.deliver_some(),
            (50..60, true) => self.ask(node),
            _ => {}
        }
        self.listen();
    }

    /// Fires a timer. Election timers fire least often, because otherwise no leader would last.
    fn fire(&mut self, node: u16) {
        let spares_elections = self.random.below(8) > 0;
        let armed = self.cluster.driver(node).armed().iter().copied();
        let armed: Vec<_> =
            armed.filter(|kind| !(spares_elections && *kind == TimerKind::Election)).collect();
        if !armed.is_empty() {
            self.cluster.timer(node, armed[self.random.below(armed.len())]);
        }
    }

    /// Delivers a message, usually the oldest one. Sometimes drops the message, or leaves a duplicate in the network.
    fn deliver_some(&mut self) {
        let waiting = self.cluster.network.len();
        if waiting == 0 {
            return;
        }
        let fate = self.random.below(16);
        let at = if fate < 12 { 0 } else { self.random.below(waiting) };
        let envelope = self.cluster.network.remove(at).expect("expected an index within bounds");
        if fate == 15 {
            self.cluster.network.push_back(envelope.clone());
        }
        if fate != 14 && self.cluster.is_up(envelope.1.0) {
            self.cluster.deliver(envelope);
        }
    }

    /// Makes a random client send its current command to `node`. This may be a retry.
    fn ask(&mut self, node: u16) {
        let client = self.random.below(2) as u64;
        if self.open[client as usize] >= MAX_COMMANDS {
            return;
        }
        let command = self.command(client);
        let id = self.cluster.ask(node, command);
        self.asked.insert(id, (client, self.open[client as usize]));
    }

    fn command(&self, client: u64) -> LedgerRequest {
        let number = self.open[client as usize];
        add(client, number, value(client, number))
    }

    /// The clients receive their answers. Every answer to a command must equal the first one.
    fn listen(&mut self) {
        let answered: Vec<_> =
            self.asked.keys().copied().filter(|id| self.cluster.reply(*id).is_some()).collect();
        for id in answered {
            let (client, number) = self.asked.remove(&id).expect("expected a pending request");
            if let Some(Response::Done { output }) = self.cluster.reply(id) {
                let first = *self.answers.entry((client, number)).or_insert(*output);
                assert_eq!(first, *output, "seed {}: command {number} of client {client}", self.seed);
                let open = &mut self.open[client as usize];
                *open = (*open).max(number + 1);
            }
        }
    }

    /// Ends all failures, and runs rounds until each client has had two more commands answered and every
    /// server has executed everything. Returns the number of rounds, or `None` if `ROUNDS` were not enough.
    pub(crate) fn heal(&mut self) -> Option<usize> {
        for node in 0..SERVERS {
            if !self.cluster.is_up(node) {
                self.cluster.restart(node);
            }
            let writes = self.cluster.driver(node).unsynced();
            self.cluster.sync(node, writes);
        }
        self.cluster.sync_at_once = true;
        let wanted = self.open.map(|number| number + 2);
        (1..=ROUNDS).find(|_| {
            self.round();
            let is_answered = self.open.iter().zip(wanted).all(|(open, wanted)| *open >= wanted);
            let applied: BTreeSet<_> =
                (0..SERVERS).map(|node| self.cluster.machine(node).applied()).collect();
            is_answered && applied.len() == 1
        })
    }

    /// Runs one round: fires every timer once, and then sends the clients' commands to the leader. Election
    /// timers fire only while there is no leader.
    fn round(&mut self) {
        self.cluster.deliver_all();
        for node in 0..SERVERS {
            if self.leader().is_none() {
                self.cluster.timer(node, TimerKind::Election);
                self.cluster.deliver_all();
            }
            for kind in [TimerKind::Heartbeat, TimerKind::Resend, TimerKind::Capture] {
                self.cluster.timer(node, kind);
                self.cluster.deliver_all();
            }
        }
        if let Some(leader) = self.leader() {
            for client in 0..2 {
                let command = self.command(client);
                let id = self.cluster.ask(leader, command);
                self.asked.insert(id, (client, self.open[client as usize]));
            }
        }
        self.cluster.deliver_all();
        self.listen();
    }

    fn leader(&self) -> Option<u16> {
        let leads = |node: &u16| self.cluster.machine(*node).replica().standing() == ReplicaRole::Leader;
        (0..SERVERS).filter(leads).max_by_key(|node| self.cluster.machine(*node).replica().promised())
    }

    /// Asserts that each command took effect at most once, and that its answer is the sum of the amounts
    /// executed before it. Call this after the servers have recovered.
    pub(crate) fn assert_each_once(&self) {
        let (seed, entries) = (self.seed, &self.cluster.machine(0).state().entries);
        let once: BTreeSet<u8> = entries.iter().copied().collect();
        assert_eq!(once.len(), entries.len(), "seed {seed}: a command was executed twice in {entries:?}");
        for ((client, number), output) in &self.answers {
            let at = entries.iter().position(|entry| *entry == value(*client, *number));
            let at = at.unwrap_or_else(|| {
                panic!("seed {seed}: command {number} of client {client} was answered but is lost")
            });
            let before: u64 = entries[..at].iter().copied().map(u64::from).sum();
            assert_eq!(
                before, *output,
                "seed {seed}: command {number} of client {client} got the wrong output"
            );
        }
    }
}
