//! An election service refines its model, and searches find four defects that are typical of async code.

use crate::script::assert_panics;
use quorate::engine::{Options, Stop, search};
use quorate::prelude::*;
use quorate_tokio::{Hosted, Io, Program, Responder, Tick};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, mpsc};
use tokio::time::timeout;

const NODES: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];
const DISK_TIMEOUT: Duration = Duration::from_millis(500);

/// A request makes a node campaign. Each node votes once, and two votes win.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Election {
    Correct,
    DropsLock,
    ForgetsAwait,
    CancelsWrite,
    UnwrapsSend,
}

impl Program for Election {
    type Message = ();
    type Answer = bool;
    type Write = NodeId;
    type Durable = Option<NodeId>;
    type Request = ();
    type Response = bool;
    type Notice = ();

    fn persist(vote: &mut Option<NodeId>, candidate: &NodeId) {
        *vote = Some(*candidate);
    }

    async fn main(self, io: Io<Self>, vote: Option<NodeId>) {
        let voter = Arc::new(Voter { variant: self, io: io.clone(), vote: Mutex::new(vote) });
        loop {
            let voter = Arc::clone(&voter);
            tokio::select! {
                ((), client) = io.next_request() => tokio::spawn(voter.campaign(client)),
                (from, (), caller) = io.next_call() => tokio::spawn(async move { caller.send(voter.vote(from).await) }),
            };
        }
    }
}

struct Voter {
    variant: Election,
    io: Io<Election>,
    vote: Mutex<Option<NodeId>>,
}

impl Voter {
    async fn vote(&self, candidate: NodeId) -> bool {
        let mut vote = self.vote.lock().await;
        if vote.is_some() {
            return false;
        }

        self.io.write(candidate);
        match self.variant {
            Election::DropsLock => {
                drop(vote);
                self.io.sync().await;
                *self.vote.lock().await = Some(candidate);
                true
            }
            Election::ForgetsAwait => {
                *vote = Some(candidate);
                let _synced = self.io.sync();
                true
            }
            Election::CancelsWrite => {
                let store = async {
                    self.io.sync().await;
                    *vote = Some(candidate);
                };
                timeout(DISK_TIMEOUT, store).await.is_ok()
            }
            Election::Correct | Election::UnwrapsSend => {
                *vote = Some(candidate);
                timeout(DISK_TIMEOUT, self.io.sync()).await.is_ok()
            }
        }
    }

    async fn campaign(self: Arc<Self>, client: Responder<bool>) {
        if !self.vote(self.io.id()).await {
            return client.send(false);
        }

        let (sender, mut grants) = mpsc::channel(2);
        for peer in NODES.into_iter().filter(|peer| *peer != self.io.id()) {
            tokio::spawn(Arc::clone(&self).request_vote(peer, sender.clone()));
        }
        drop(sender);
        client.send(grants.recv().await.is_some());
    }

    async fn request_vote(self: Arc<Self>, peer: NodeId, grants: mpsc::Sender<()>) {
        if self.io.call(peer, ()).await {
            let sent = grants.send(()).await;
            if self.variant == Election::UnwrapsSend {
                sent.expect("the campaign is over");
            }
        }
    }
}

/// The model, and the mapping to it.
struct Ballots;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Tally {
    votes: [Option<NodeId>; 3],
    leaders: Leaders,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Leaders(BTreeSet<NodeId>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
enum Action {
    Vote { voter: NodeId, candidate: NodeId },
    Lead(NodeId),
}

impl Model for Ballots {
    type State = Tally;
    type Action = Action;

    fn init_states(&self) -> Vec<Tally> {
        vec![Tally::default()]
    }

    fn actions(&self, tally: &Tally, actions: &mut Vec<Action>) {
        for (node, vote) in NODES.into_iter().zip(tally.votes) {
            for candidate in NODES {
                if vote.is_none_or(|earlier| earlier == candidate) {
                    actions.push(Action::Vote { voter: node, candidate });
                }
            }
            if tally.votes.iter().filter(|vote| **vote == Some(node)).count() >= 2 {
                actions.push(Action::Lead(node));
            }
        }
    }

    fn next_state(&self, tally: &Tally, action: Action) -> Option<Tally> {
        let mut next = tally.clone();
        match action {
            Action::Vote { voter, candidate } => next.votes[usize::from(voter.0)] = Some(candidate),
            Action::Lead(node) => _ = next.leaders.0.insert(node),
        }
        Some(next)
    }
}

impl Spec for Ballots {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Vote"), Kind("Lead")]
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(if matches!(action, Action::Lead(_)) { "Lead" } else { "Vote" })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("one-leader", "at most one node leads", |_, tally| tally.leaders.0.len() <= 1);
    }
}

impl Ghost<Hosted<Election>> for Leaders {
    fn observe(&mut self, at: NodeId, seen: &Observation<Hosted<Election>>) {
        if let Observation::Replied { response: true, .. } = seen {
            self.0.insert(at);
        }
    }
}

impl Refines for Ballots {
    type Machine = Hosted<Election>;
    type Ghost = Leaders;
    type Abstract = Ballots;

    fn specification(&self) -> &Ballots {
        self
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    fn abstraction(&self, disks: &[&Option<NodeId>], leaders: &Leaders) -> Tally {
        Tally { votes: std::array::from_fn(|node| *disks[node]), leaders: leaders.clone() }
    }

    fn witness(
        &self,
        at: NodeId,
        seen: &Observation<Hosted<Election>>,
        _: &Leaders,
        walk: &mut Walk<'_, Ballots>,
    ) {
        match seen {
            Observation::Durable(candidate) => walk.take(Action::Vote { voter: at, candidate: *candidate }),
            Observation::Replied { response: true, .. } => walk.take(Action::Lead(at)),
            _ => {}
        }
    }
}

/// Two campaigns, of nodes 0 and 1.
fn refinement(variant: Election, ticks: u8, crashes: u8) -> Refinement<OnWorld<Ballots>> {
    let scope =
        Scope::new("election", 3, variant).roles(|_, id| Role { is_asked: id.0 < 2, ..Role::REPLICA });
    let scope = scope.requests([(), ()]).slow_disk().timer(Tick, ticks).crashes(crashes);
    Refinement::new(scope, OnWorld(Ballots))
}

/// The kinds of the steps of a shortest counterexample, sorted.
fn counterexample(variant: Election, ticks: u8) -> Vec<&'static str> {
    let model = refinement(variant, ticks, 0);
    let report = search(&model, &Options { stop: Stop::FirstViolation, ..Options::single() });
    let violated = report.findings.iter().find(|finding| finding.verdict.word() == "violated");
    let run = violated.and_then(|finding| finding.verdict.run()).expect("expected a violation");

    let mut kinds: Vec<_> = run.actions().map(|event| model.kind(event).0).collect();
    kinds.sort_unstable();
    kinds
}

#[test]
fn the_service_refines_its_model_with_a_crash() {
    quorate::test::complete(refinement(Election::Correct, 0, 1));
}

#[test]
fn the_service_refines_its_model_with_a_timeout() {
    quorate::test::complete(refinement(Election::Correct, 1, 0));
}

#[test]
fn the_service_refines_its_model_in_random_runs_with_more_faults() {
    let model = refinement(Election::Correct, 3, 2);
    quorate::test::check(Sampling::new("election", "service", model, Form::serde()).seeds(0..50));
}

#[test]
fn a_lock_that_is_dropped_across_an_await_lets_a_node_vote_twice() {
    assert_eq!(
        counterexample(Election::DropsLock, 0),
        ["deliver", "request", "request", "sync", "sync", "sync"]
    );
}

#[test]
fn a_forgotten_await_elects_a_leader_before_any_sync() {
    assert_eq!(counterexample(Election::ForgetsAwait, 0), ["deliver", "deliver", "request"]);
}

#[test]
fn a_write_that_a_timeout_cancels_still_reaches_the_disk() {
    let steps = ["deliver", "request", "request", "sync", "sync", "sync", "timer"];
    assert_eq!(counterexample(Election::CancelsWrite, 1), steps);
    quorate::test::complete(refinement(Election::CancelsWrite, 0, 0));
}

#[test]
fn a_step_tells_what_the_program_receives_and_replies() {
    let parts = ["receives call 1\n", "receives the answer to call 1: true from replica 1; replies true"];
    assert_panics(&parts, || quorate::test::complete(refinement(Election::ForgetsAwait, 0, 0)));
}

#[test]
fn the_panic_of_a_task_that_nobody_joins_is_a_violation() {
    let parts =
        [concat!("a task of node 0 panics at ", file!(), ":"), "the campaign is over", "no-panic.html"];
    assert_panics(&parts, || quorate::test::complete(refinement(Election::UnwrapsSend, 0, 0)));
}
