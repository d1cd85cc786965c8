//! Random runs in which disks are reverted to older copies. No model allows that, so these runs keep each member's executed
//! log, and judge its decisions by those logs instead of their hashes.

use crate::world::{Disk, Entry, Member, request, scope};
use quorate::prelude::*;
use quorate::simulate::Random;
use quorate_core::paxos::member::{Message, Notice, Settings, Timer};
use quorate_core::paxos::quorum::Quorums;
use quorate_core::paxos::server::{self, Command};
use quorate_core::paxos::{self, TimerKind, Value};
use quorate_runtime::machine::Effect;
use quorate_runtime::machine::cluster::{Cluster, Envelope};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

type Log = Vec<Value<Command<Entry>>>;

const ELECTION: Timer = Timer::Log(TimerKind::Election);
const OTHER_TIMERS: [Timer; 5] = [
    Timer::Log(TimerKind::Heartbeat),
    Timer::Log(TimerKind::Resend),
    Timer::Log(TimerKind::Capture),
    Timer::Retry,
    Timer::Tick,
];

/// A message in flight, with its sender's log and whether that held a vote.
struct Sent {
    envelope: Envelope<Member>,
    log: Rc<Log>,
    has_vote: bool,
}

struct Run {
    cluster: Cluster<Member>,
    random: Random,
    voters: u16,
    /// What each disk has executed. After a restart, its member may have applied fewer entries.
    logs: Vec<Rc<Log>>,
    network: VecDeque<Sent>,
    /// By receiver and sender: whether the last statement came from a voting disk with another history.
    is_opposed: BTreeMap<(u16, u16), bool>,
    /// The nonces, epochs and commands so far.
    count: u16,
    loses_messages: bool,
}

fn conflict(one: &[Value<Command<Entry>>], other: &[Value<Command<Entry>>]) -> bool {
    one.iter().zip(other).any(|(one, other)| one != other)
}

/// Whether the logs conflict in a slot where either begins a term.
fn conflict_in_terms(one: &[Value<Command<Entry>>], other: &[Value<Command<Entry>>]) -> bool {
    let is_term =
        |value: &&Value<_>| matches!(value, Value::Command(Command::Execute { command: Entry::Term, .. }));
    let have_hashes = [one, other].iter().all(|log| log.iter().any(|value| is_term(&value)));
    have_hashes && one.iter().zip(other).any(|(one, other)| one != other && [one, other].iter().any(is_term))
}

impl Run {
    /// A cluster whose members all have a hash.
    fn new(voters: u16, observers: u16, compact_every: u32, seed: u64) -> Run {
        let log = paxos::Config { observers, retain: 0, ..paxos::Config::new(voters) };
        let server = server::Config { log, compact_every, ..scope::<()>(0).config.server };
        let mut settings = Settings::new(server, Quorums::majority(voters), 1);
        settings.replace_ticks = Some(2);
        settings.nonce = Some(0);

        let members = voters + observers;
        let disks = (0..members).map(|node| paxos::Durable::blank(1_000 + u64::from(node)).into());
        let mut run = Run {
            cluster: Cluster::on(settings, disks.collect()),
            random: Random::new(seed),
            voters,
            logs: vec![Rc::default(); members.into()],
            network: VecDeque::new(),
            is_opposed: BTreeMap::new(),
            count: 0,
            loses_messages: false,
        };
        run.cluster.lose_all();
        for node in 0..members {
            run.restart(node);
        }
        run.rounds(12);
        assert!(run.cluster.disks.iter().all(|disk| disk.audit == paxos::member::Audit::Hashing));
        run
    }

    fn draw(&mut self, bound: u16) -> u16 {
        self.random.below(bound.into()) as u16
    }

    fn next_number(&mut self) -> u16 {
        self.count += 1;
        self.count
    }

    fn log(&self, node: u16) -> &[Value<Command<Entry>>] {
        &self.logs[usize::from(node)][..self.cluster.machine(node).server().applied().0 as usize]
    }

    fn serving(&self) -> Vec<u16> {
        let serves = |node: &u16| self.cluster.is_up(*node) && !self.cluster.machine(*node).has_diverged();
        self.cluster.nodes().filter(serves).collect()
    }

    /// Records what a step of this node has executed and sent. A snapshot has come from the log `source`.
    fn record(&mut self, node: u16, source: &[Value<Command<Entry>>]) {
        let log = &mut self.logs[usize::from(node)];
        for (_, notice) in self.cluster.notices.drain(..) {
            match notice {
                Notice::Server(server::Notice::Log(paxos::Notice::Chosen { first, values })) => {
                    let log = Rc::make_mut(log);
                    log.truncate(first.0 as usize);
                    log.extend(values.iter().cloned());
                }
                Notice::Server(server::Notice::Log(paxos::Notice::Installed { upto })) => {
                    *log = source[..upto.0 as usize].to_vec().into();
                }
                _ => {}
            }
        }

        let log = Rc::new(self.log(node).to_vec());
        let has_vote = self.cluster.disks[usize::from(node)].log.admitted;
        let sent =
            self.cluster.network.drain(..).map(|envelope| Sent { envelope, log: Rc::clone(&log), has_vote });
        self.network.extend(sent);
        self.cluster.sent.clear();
        self.cluster.written.clear();
    }

    fn restart(&mut self, node: u16) {
        let had_diverged = self.cluster.is_up(node) && self.cluster.machine(node).has_diverged();
        let disk = self.cluster.disks[usize::from(node)].clone();
        self.cluster.config.nonce = Some(self.next_number().into());
        self.cluster.crash(node, 0);
        self.cluster.restart(node);

        if had_diverged {
            assert!(self.cluster.machine(node).has_diverged(), "a restart has ended the stop of {node}");
            assert!(self.cluster.network.is_empty() && self.cluster.disks[usize::from(node)] == disk);
        }
        self.record(node, &[]);
    }

    fn copy(&self, node: u16) -> (Disk, Rc<Log>) {
        (self.cluster.disks[usize::from(node)].clone(), Rc::clone(&self.logs[usize::from(node)]))
    }

    fn replace_disk(&mut self, node: u16, (disk, log): (Disk, Rc<Log>)) {
        self.cluster.crash(node, 0);
        self.cluster.disks[usize::from(node)] = disk;
        self.logs[usize::from(node)] = log;
        self.restart(node);
    }

    fn wipe(&mut self, node: u16) {
        let disk = paxos::Durable::blank(self.next_number().into()).into();
        self.replace_disk(node, (disk, Rc::default()));
    }

    fn deliver(&mut self, Sent { envelope, log, has_vote }: Sent) {
        let (NodeId(from), NodeId(to), ref message) = envelope;
        if !self.serving().contains(&to) {
            return;
        }

        let differs = conflict(self.log(to), &log);
        let is_statement = matches!(message, Message::Statement(_));
        let has_evidence = is_statement || matches!(message, Message::Compared { .. });
        let must_ignore = has_evidence && conflict_in_terms(self.log(to), &log);
        let before = must_ignore.then(|| self.cluster.machine(to).server().replica().durable().end());
        let applied = self.log(to).len();
        if is_statement {
            self.is_opposed.insert((to, from), differs && has_vote);
        }

        self.cluster.deliver(envelope);
        self.record(to, &log);
        let member = self.cluster.machine(to);
        if let Some(end) = before {
            let after = (member.server().replica().durable().end(), self.log(to).len());
            assert_eq!(after, (end, applied), "member {to} takes a message of another history from {from}");
        }
        if has_evidence && member.differs_from(NodeId(from)) {
            assert!(differs, "member {to} ignores {from}, although they have one history");
        }
        if member.has_diverged() {
            let opposed =
                (0..self.voters).filter(|voter| self.is_opposed.get(&(to, *voter)) == Some(&true)).count();
            assert!(2 * opposed > self.voters.into(), "member {to} stops for only {opposed} voters");
        }
    }

    fn deliver_all(&mut self) {
        while !self.network.is_empty() {
            let is_faulty = self.loses_messages && self.draw(8) == 0;
            let index = if is_faulty { self.random.below(self.network.len()) } else { 0 };
            let sent = self.network.remove(index).unwrap();
            if !is_faulty || self.draw(2) == 0 {
                self.deliver(sent);
            }
        }
    }

    fn fire(&mut self, node: u16, timer: Timer) {
        self.cluster.timer(node, timer);
        self.record(node, &[]);
    }

    /// Fires the timers of all members, and the election timer of one that leads or hears no leader.
    fn rounds(&mut self, count: u16) {
        for _ in 0..count {
            for timer in OTHER_TIMERS {
                for node in self.serving() {
                    self.fire(node, timer);
                }
                self.deliver_all();
            }
            for node in self.serving() {
                if self.cluster.machine(node).heard_leader().is_none_or(|leader| leader.0 == node)
                    && self.draw(2) == 0
                {
                    self.fire(node, ELECTION);
                    self.deliver_all();
                }
            }
        }
    }

    /// Submits a command at a member, unless that has an unanswered one, whose sequence number would hold it up.
    fn submit(&mut self, node: u16) -> Option<RequestId> {
        if self.cluster.machine(node).waiting() > 0 {
            return None;
        }
        let mut request = request(NodeId(node), self.next_number());
        request.name |= u64::from(self.count) << 16;
        let id = self.cluster.ask(node, request);
        self.record(node, &[]);
        self.deliver_all();
        Some(id)
    }

    /// Runs only these members for a while.
    fn serve(&mut self, nodes: &[u16], commands: u16) {
        for node in self.cluster.nodes() {
            if !nodes.contains(&node) {
                self.cluster.crash(node, 0);
            } else if !self.cluster.is_up(node) {
                self.restart(node);
            }
        }

        self.rounds(12);
        for _ in 0..commands {
            let serving = self.serving();
            if !serving.is_empty() {
                let node = serving[self.random.below(serving.len())];
                self.submit(node);
            }
        }
        self.rounds(2);
    }

    fn diverged(&self) -> Vec<u16> {
        self.cluster.nodes().filter(|node| self.cluster.machine(*node).has_diverged()).collect()
    }

    /// Members 0 and 1 commit without 2. Then the disk of 1 is reverted, and it commits with 2.
    fn diverge(&mut self, commands: [u16; 2]) {
        let copy = self.copy(1);
        self.serve(&[0, 1], commands[0]);
        self.serve(&[], 0);
        self.replace_disk(1, copy);
        self.serve(&[1, 2], commands[1]);
    }
}

/// Returns how many members have stopped.
fn drawn_run(seed: u64) -> usize {
    let (voters, observers) = [(3, 0), (3, 1), (5, 0)][seed as usize % 3];
    let mut run = Run::new(voters, observers, [0, 5][seed as usize / 3 % 2], seed);
    let all = Vec::from_iter(run.cluster.nodes());
    let mut copies = Vec::from_iter(all.iter().map(|node| run.copy(*node)));
    run.loses_messages = true;

    for _ in 0..5 {
        let mut nodes = all.clone();
        while nodes.len() > usize::from(voters / 2 + 1) && run.draw(6) > 0 {
            nodes.remove(run.random.below(nodes.len()));
        }
        let victim = nodes[run.random.below(nodes.len())];
        match run.draw(8) {
            0 => copies[usize::from(victim)] = run.copy(victim),
            1 => run.wipe(victim),
            _ => {
                run.serve(&[], 0);
                run.replace_disk(victim, copies[usize::from(victim)].clone());
            }
        }
        let commands = run.draw(8);
        run.serve(&nodes, commands);
    }

    run.loses_messages = false;
    run.serve(&all, 1);
    run.rounds(12);

    // A replica that runs beside a leader's majority has that majority's history.
    let serving = run.serving();
    for node in &serving {
        let is_opposed = |voter: &&u16| {
            let member = run.cluster.machine(**voter);
            let votes = **voter < voters
                && member.server().replica().is_admitted()
                && member.heard_leader().is_some();
            votes && conflict_in_terms(run.log(**voter), run.log(*node))
        };
        let configuration = |node: u16| run.cluster.disks[usize::from(node)].history.entered;
        let opposed =
            serving.iter().filter(is_opposed).filter(|voter| configuration(**voter) >= configuration(*node));
        assert!(2 * opposed.count() <= voters.into(), "member {node} does not stop");
    }

    let diverged = run.diverged();
    for node in &diverged {
        run.restart(*node);
    }
    diverged.len()
}

#[test]
fn a_member_ignores_only_another_history_and_stops_only_for_a_majority() {
    let first = std::env::var("QUORATE_SEED").map_or(0, |seed| seed.parse().unwrap());
    let runs = if quorate::test::tier() == Tier::Quick { 30 } else { 600 };
    let mut stopped = 0;
    for seed in first..first + runs {
        println!("QUORATE_SEED={seed}");
        stopped += drawn_run(seed);
    }
    assert!(stopped > 0, "expected a run in which a member stops");
}

#[test]
fn the_member_with_the_lost_commands_stops_whether_it_is_ahead_or_behind() {
    for compact_every in [0, 5] {
        for commands in [[20, 2], [2, 20], [4, 4]] {
            let mut run = Run::new(3, 0, compact_every, 0);
            run.diverge(commands);
            let lost = run.logs[0].clone();

            run.serve(&[0, 1, 2], 0);
            assert_eq!((run.diverged(), run.log(0)), (vec![0], &lost[..]));
        }
    }
}

#[test]
fn a_voter_that_has_only_copied_a_history_stops_nobody() {
    let mut run = Run::new(3, 0, 0, 0);
    run.diverge([4, 4]);

    // The leader keeps sending until its quorum check, which is long enough for the new disk to catch up.
    let leader = run.cluster.machine(1).heard_leader().unwrap().0;
    let other = 3 - leader;
    run.wipe(other);
    for _ in 0..5 {
        run.fire(other, Timer::Tick);
        run.fire(leader, Timer::Tick);
        run.fire(leader, Timer::Log(TimerKind::Heartbeat));
        run.deliver_all();
    }
    assert!(conflict(run.log(other), &run.logs[0]));

    run.serve(&[0, 1, 2], 0);
    assert!(run.diverged().is_empty());
    assert!([1, 2].iter().all(|peer| run.cluster.machine(0).differs_from(NodeId(*peer))));
}

#[test]
fn a_member_catches_up_after_more_terms_than_the_others_remember() {
    let mut run = Run::new(3, 0, 64, 0);
    run.cluster.crash(2, 0);
    let first = run.log(0).len();
    while run.log(0).len() < first + 260 {
        for node in [0, 1] {
            run.restart(node);
        }
        for node in [1, 0] {
            run.fire(node, ELECTION);
            run.deliver_all();
        }
        run.rounds(1);
    }

    run.serve(&[0, 1, 2], 1);
    assert_eq!((run.diverged(), run.log(2)), (vec![], run.log(0)));
}

#[test]
fn a_command_is_refused_only_while_no_quorum_has_room() {
    let mut run = Run::new(3, 0, 0, 0);
    let is_refused = |run: &Run, rooms: [u64; 3]| {
        let mut members = [0, 1, 2].map(|node| run.cluster.machine(node).clone());
        let mut reports = Vec::new();
        for (from, (member, room)) in (0..).map(NodeId).zip(members.iter_mut().zip(rooms)) {
            let mut effects = Effects::default();
            member.set_room(room, &mut effects);
            reports.extend(effects.drain().filter_map(|effect| match effect {
                Effect::Send { to: NodeId(0), message } => Some(Input::Message { from, message }),
                _ => None,
            }));
        }

        let mut effects = Effects::default();
        let request = Input::Request { id: RequestId(7), request: request(NodeId(0), 1) };
        for input in reports.into_iter().chain([request]) {
            members[0].handle(input, &mut effects);
        }
        let is_refused =
            effects.drain().any(|effect| matches!(effect, Effect::Publish(Notice::NoRoom(RequestId(7)))));
        assert_eq!(members[0].waiting(), usize::from(!is_refused), "a refused command is not retried");
        is_refused
    };

    run.rounds(1);
    for full in 0..8_u8 {
        let rooms = [0, 1, 2].map(|node| u64::from(full & (1 << node) == 0));
        assert_eq!(is_refused(&run, rooms), full.count_ones() >= 2, "{rooms:?}");
    }
}
