//! Default random runs get a protocol going: they elect a leader before the timeouts and the requests are used up.

use quorate::check::{Check, Context};
use quorate::judge::{Conclusion, Judgement, PropertyResult};
use quorate::prelude::*;
use quorate::proptest::strategy::Just;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

const NODES: u16 = 5;

/// The peers that complete a majority.
const QUORUM: u8 = 2;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Campaign,
    Vote,
    Confirm,
    Confirmed,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Standing {
    Follower,
    Candidate { votes: u8 },
    Leader,
    Confirming { id: RequestId, peers: u8 },
}

/// Answers a request with its term, once a majority has confirmed that it still leads. Other nodes ignore requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Node {
    id: NodeId,
    is_wrong: bool,
    term: u8,
    standing: Standing,
}

impl Node {
    fn broadcast(&self, message: Message, effects: &mut Effects<Self>) {
        for peer in (0..NODES).map(NodeId).filter(|peer| *peer != self.id) {
            effects.send(peer, (self.term, message));
        }
    }

    /// Handles a message of the current term.
    fn receive(&mut self, from: NodeId, message: Message, effects: &mut Effects<Self>) {
        match (message, self.standing) {
            (Message::Confirm, _) => effects.send(from, (self.term, Message::Confirmed)),
            (Message::Vote, Standing::Candidate { votes }) if votes + 1 < QUORUM => {
                self.standing = Standing::Candidate { votes: votes + 1 };
            }
            (Message::Vote, Standing::Candidate { .. }) => self.standing = Standing::Leader,
            (Message::Confirmed, Standing::Confirming { id, peers }) if peers + 1 < QUORUM => {
                self.standing = Standing::Confirming { id, peers: peers + 1 };
            }
            (Message::Confirmed, Standing::Confirming { id, .. }) => {
                self.standing = Standing::Leader;
                effects.reply(id, if self.is_wrong { 0 } else { self.term });
            }
            _ => {}
        }
    }
}

impl Machine for Node {
    type Config = bool;
    type Message = (u8, Message);
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover(is_wrong: &bool, id: NodeId, (): &()) -> Self {
        Node { id, is_wrong: *is_wrong, term: 0, standing: Standing::Follower }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.set_timer(()),
            Input::Timer(()) => {
                self.term += 1;
                self.standing = Standing::Candidate { votes: 0 };
                self.broadcast(Message::Campaign, effects);
                effects.set_timer(());
            }
            Input::Request { id, .. } if self.standing == Standing::Leader => {
                self.standing = Standing::Confirming { id, peers: 0 };
                self.broadcast(Message::Confirm, effects);
            }
            Input::Message { from, message: (term, message) } if term > self.term => {
                self.term = term;
                self.standing = Standing::Follower;
                match message {
                    Message::Campaign => effects.send(from, (term, Message::Vote)),
                    _ => self.receive(from, message, effects),
                }
            }
            Input::Message { from, message: (term, message) } if term == self.term => {
                self.receive(from, message, effects);
            }
            Input::Request { .. } | Input::Message { .. } => {}
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Answers(Vec<u8>);

impl Ghost<Node> for Answers {
    fn observe(&mut self, _: NodeId, seen: &Observation<Node>) {
        if let Observation::Replied { response, .. } = seen {
            self.0.push(*response);
        }
    }
}

type Cluster = Scope<Node, Answers>;

fn scope(is_wrong: bool) -> Scope<Node, Answers> {
    let scope = World::of::<Node>(NODES).ghost::<Answers>().config(is_wrong);
    scope.requests([(); 3]).timer((), 6).lossy(1, 0)
}

fn cluster(is_wrong: bool) -> Cluster {
    scope(is_wrong).claim(|claims| {
        claims.always("term", "an answer is a term", |_, world| !world.ghost().0.contains(&0));
    })
}

thread_local! {
    static IS_FOUND: Arc<AtomicBool> = Arc::default();
}

/// Has the runs of `cluster(true)`. A wrong answer interrupts the check instead of failing it, since shortening sixty
/// runs would take most of the time.
fn watched() -> Cluster {
    scope(true).claim(|claims| {
        claims.always("watch", "a wrong answer is noted", |_, world| {
            IS_FOUND.with(|is_found| is_found.fetch_or(world.ghost().0.contains(&0), Relaxed));
            true
        });
    })
}

fn result(check: impl Into<Check>, interrupt: Option<Arc<AtomicBool>>) -> PropertyResult {
    let context = Context { traces: None, threads: 1, interrupt, ..Context::default() };
    check.into().run(&context, "election").results.remove(0)
}

/// Those of twenty seeds with which a check of `watched` meets no wrong answer.
fn misses<C: Into<Check>>(check: impl Fn(u64) -> C) -> impl Iterator<Item = u64> {
    (0..20).filter(move |seed| {
        let is_found = IS_FOUND.with(Arc::clone);
        is_found.store(false, Relaxed);
        result(check(*seed), Some(Arc::clone(&is_found)));
        !is_found.load(Relaxed)
    })
}

// A check with a planted defect keeps its own seeds, whatever `QUORATE_SEED` says.
fn sampling(cluster: Cluster, seed: u64) -> Sampling<Cluster> {
    Sampling::new("election", "nodes", cluster, Form::debug())
        .seeds(200 * seed..200 * (seed + 1))
        .planted("wrong")
}

fn fixed(cluster: Cluster, seed: u64) -> ProptestCheck<Cluster> {
    ProptestCheck::new("election", "nodes", cluster, Form::debug()).seed(seed).planted("wrong")
}

fn drawn(seed: u64) -> ProptestCheck<Cluster> {
    ProptestCheck::drawn("election", "nodes", Just(()), |()| watched(), Form::debug())
        .seed(seed)
        .planted("wrong")
}

#[test]
fn default_runs_get_an_answer_of_the_leader_with_19_of_20_seeds() {
    let all = [
        Vec::from_iter(misses(|seed| sampling(watched(), seed))),
        Vec::from_iter(misses(|seed| fixed(watched(), seed))),
        Vec::from_iter(misses(drawn)),
    ];
    assert!(all.iter().all(|misses| misses.len() <= 1), "missed with the seeds {all:?}");
}

#[test]
fn a_wrong_answer_of_the_leader_is_a_violation() {
    for result in [result(sampling(cluster(true), 0), None), result(fixed(cluster(true), 0), None)] {
        assert_eq!((&*result.property, &result.conclusion), ("term", &Conclusion::Violated), "{result:?}");
    }
}

#[test]
fn a_check_that_names_its_rare_kinds_draws_no_others() {
    assert!(misses(|seed| sampling(watched(), seed).faults(&["drop"])).nth(1).is_some());
    assert!(misses(|seed| fixed(watched(), seed).rare(&["drop"])).nth(1).is_some());
}

#[test]
fn a_correct_leader_answers_and_passes() {
    let answering = || {
        cluster(false).claim(|claims| {
            claims.sometimes("answered", "a leader answers", |_, world| !world.ghost().0.is_empty());
        })
    };
    let sampled = result(Sampling::new("election", "nodes", answering(), Form::debug()), None);
    let chosen = result(ProptestCheck::new("election", "nodes", answering(), Form::debug()), None);
    assert_eq!([sampled.judgement, chosen.judgement], [Judgement::Met, Judgement::Met]);
}
