//! The default disk finds a missing barrier that shows only after many steps, and still keeps a search finite.

use quorate::engine::{Limits, Options, search};
use quorate::prelude::*;
use quorate::test::{check, complete, complete_within};
use quorate::world::Checkable;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

const LEADER: NodeId = NodeId(0);

#[track_caller]
fn assert_violated<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>, id: &str) {
    let report = search(scope, &Options::single());
    assert!(report.finding(id).unwrap().verdict.run().is_some(), "{scope}: {report:?}");
}

/// Random runs of `scope`. Returns the message with which they fail.
fn sampled<M: Checkable, G: Ghost<M>>(scope: Scope<M, G>, runs: u64) -> Option<String> {
    let sampling = Sampling::new("backlog", "runs", scope, Form::debug()).seeds(0..runs).steps(40);
    let panic = catch_unwind(AssertUnwindSafe(|| check(sampling))).err()?;
    Some(*panic.downcast::<String>().unwrap())
}

/// The leader stores a request, and replies after two rounds that all other nodes acknowledge.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Rounds {
    group: Group,
    request: Option<RequestId>,
    round: u8,
    acknowledged: BTreeSet<NodeId>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Group {
    nodes: u16,
    has_barrier: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Round {
    Begin(u8),
    Ack(u8),
}

impl Rounds {
    fn begin_round(&mut self, effects: &mut Effects<Self>) {
        self.round += 1;
        self.acknowledged.clear();
        for peer in 1..self.group.nodes {
            effects.send(NodeId(peer), Round::Begin(self.round));
        }
    }
}

impl Machine for Rounds {
    type Config = Group;
    type Message = Round;
    type Write = ();
    type Durable = bool;
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(group: &Group, _: NodeId, _: &bool) -> Self {
        Rounds { group: *group, request: None, round: 0, acknowledged: BTreeSet::new() }
    }

    fn persist(is_stored: &mut bool, (): &()) {
        *is_stored = true;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { id, .. } => {
                self.request = Some(id);
                effects.persist(());
                self.begin_round(effects);
            }
            Input::Message { from, message: Round::Begin(round) } => effects.send(from, Round::Ack(round)),
            Input::Message { from, message: Round::Ack(round) } if round == self.round => {
                self.acknowledged.insert(from);
                if self.acknowledged.len() + 1 < self.group.nodes.into() {
                    return;
                }

                if self.round == 1 {
                    self.begin_round(effects);
                } else if let Some(id) = self.request.take() {
                    if self.group.has_barrier {
                        effects.barrier();
                    }
                    effects.reply(id, ());
                }
            }
            _ => {}
        }
    }
}

fn rounds(nodes: u16, has_barrier: bool) -> Scope<Rounds, Calls<(), ()>> {
    let scope = Scope::new("rounds", nodes, Group { nodes, has_barrier }).requests([()]).crashes(1);
    let scope = scope.roles(|_, id| Role { is_asked: id == LEADER, crashes: id == LEADER, ..Role::REPLICA });

    scope.claim(|claims: &mut Claims<Scope<Rounds, Calls<(), ()>>>| {
        claims.always("survives", "a confirmed write survives", |_, world| {
            let is_confirmed = world.ghost().iter().any(|(_, reply)| reply.is_some());
            let leader = world.node(LEADER);
            !is_confirmed || **leader.durable() || !leader.unsynced().is_empty()
        });
    })
}

#[test]
fn a_search_finds_a_missing_barrier_behind_two_rounds_of_messages() {
    for nodes in [3, 5] {
        assert_violated(&rounds(nodes, false), "survives");
        assert_violated(&rounds(nodes, false).covering_after(0), "survives");
        assert_violated(&rounds(nodes, false).lossy(0, 0), "survives");
        assert_violated(&rounds(nodes, false).fifo(0), "survives");
        complete(rounds(nodes, true));
    }
}

#[test]
fn random_runs_find_a_missing_barrier_behind_two_rounds_of_messages() {
    let failure = sampled(rounds(3, false), 20_000).expect("expected the runs to fail");
    assert!(failure.contains("survives"), "{failure}");
    assert_eq!(sampled(rounds(3, true), 200), None);
}

/// Hands out ids, and reserves the next eight on its disk when four remain.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Allocator {
    has_barrier: bool,
    next: u8,
    reserved: u8,
}

impl Machine for Allocator {
    type Config = bool;
    type Message = ();
    type Write = u8;
    type Durable = u8;
    type Request = ();
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover(has_barrier: &bool, _: NodeId, reserved: &u8) -> Self {
        Allocator { has_barrier: *has_barrier, next: *reserved, reserved: *reserved }
    }

    fn persist(disk: &mut u8, reserved: &u8) {
        *disk = *reserved;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, .. } = input else { return };
        let remaining = self.reserved - self.next;
        if remaining <= 4 {
            self.reserved += 8;
            effects.persist(self.reserved);
        }
        if remaining == 0 || self.has_barrier {
            effects.barrier();
        }

        effects.reply(id, self.next);
        self.next += 1;
    }
}

/// One client asks ten times, each time after the last reply.
fn allocator(has_barrier: bool) -> Scope<Allocator, Calls<(), u8>> {
    let scope = World::of::<Allocator>(1).config(has_barrier).ghost::<Calls<(), u8>>();
    let scope = scope.requests([(); 10]).crashes(1);

    scope.asking(|world, _, ()| world.ghost().iter().all(|(_, reply)| reply.is_some())).claim(|claims| {
        claims.always("unique", "no id is handed out twice", |_, world| {
            property::uniqueness("id", world.ghost().iter().filter_map(|(_, reply)| reply))
        });
    })
}

#[test]
fn a_search_finds_a_missing_barrier_behind_many_requests() {
    assert_violated(&allocator(false), "unique");
    complete(allocator(true));
}

#[test]
fn random_runs_find_a_missing_barrier_behind_many_requests() {
    let failure = sampled(allocator(false), 20_000).expect("expected the runs to fail");
    assert!(failure.contains("id 8 occurs twice"), "{failure}");
    assert_eq!(sampled(allocator(true), 200), None);
}

/// Node 0 writes at its start, and queues what it hears in memory until that write is synced.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Queue {
    id: NodeId,
    habit: Habit,
    waiting: Option<Vec<u8>>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
enum Habit {
    #[default]
    QueuesAll,
    /// No message has an effect twice in a row.
    SkipsRepeats,
    /// A notice for each message waits behind a barrier, in place of an entry in the queue.
    Publishes,
    /// Both nodes answer each message at once, until the sync.
    Answers,
    /// Node 1 sends again at each timeout.
    Retries,
}

impl Machine for Queue {
    type Config = Habit;
    type Message = u8;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(habit: &Habit, id: NodeId, (): &()) -> Self {
        Queue { id, habit: *habit, waiting: None }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == LEADER => {
                self.waiting = Some(Vec::new());
                effects.persist(());
                effects.barrier();
                effects.send(LEADER, 0);
            }
            Input::Start | Input::Timer(()) if self.habit == Habit::Retries => {
                effects.send(LEADER, 1);
                effects.set_timer(());
            }
            Input::Start => {
                effects.send(LEADER, 1);
                if self.habit != Habit::Answers {
                    effects.send(LEADER, 2);
                }
            }

            Input::Message { message, .. } if self.id != LEADER => effects.send(LEADER, message),
            Input::Message { from: LEADER, .. } => self.waiting = None,
            Input::Message { from, message } => {
                let Some(waiting) = &mut self.waiting else { return };
                if self.habit == Habit::Publishes {
                    effects.barrier();
                    effects.publish(());
                } else if self.habit != Habit::SkipsRepeats || waiting.last() != Some(&message) {
                    waiting.push(message);
                }
                if self.habit == Habit::Answers {
                    effects.send(from, message);
                }
            }
            _ => {}
        }
    }
}

#[test]
fn a_node_that_queues_messages_until_its_sync_has_finitely_many_states() {
    let queue = |habit| {
        let scope = World::of::<Queue>(2).config(habit).crashes(1);
        scope.roles(|_, id| Role { crashes: id == LEADER, ..Role::REPLICA })
    };
    let limits = Limits { states: Some(1_000), ..Limits::default() };

    for scope in [
        queue(Habit::QueuesAll),
        queue(Habit::SkipsRepeats),
        queue(Habit::Publishes),
        queue(Habit::Answers).lossy(0, 0),
        queue(Habit::Retries).lossy(0, 0).retry_timer(()),
    ] {
        complete_within(scope.clone(), limits);
        let unbounded = search(&scope.slow_disk(), &Options { limits, ..Options::single() });
        assert!(!unbounded.ended.is_complete(), "{unbounded:?}");
    }
}
