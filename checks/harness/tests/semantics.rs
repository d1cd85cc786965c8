//! Small programs whose verdict depends on equal messages, the first start, idle timers, or the order of messages.

use quorate::engine::{Limits, Options, Report, search};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

const A: NodeId = NodeId(0);
const B: NodeId = NodeId(1);

/// All messages tie in `Ord`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Letter(char);

impl Ord for Letter {
    fn cmp(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}

impl PartialOrd for Letter {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Program {
    /// A sends these letters on a request, and heartbeats. B records the letters.
    Sends(&'static str),
    /// A retries a question until the first answer, and counts up to this many answers of B.
    CountsAnswers(u8),
    /// Persists and announces the next epoch at each start.
    Epoch { has_barrier: bool },
    /// Publishes these numbers at its start, each raised by its id.
    Publishes(&'static [u8]),
    /// Both nodes send heartbeats, and count their timeout. They may also answer each other forever.
    TimesOut { echoes: bool },
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Node {
    program: Program,
    id: NodeId,
    count: u8,
    received: String,
}

impl Machine for Node {
    type Config = Program;
    type Message = Letter;
    type Write = u8;
    type Durable = u8;
    type Request = ();
    type Response = ();
    type Notice = u8;
    type TimerKind = char;

    fn recover(program: &Program, id: NodeId, epoch: &u8) -> Self {
        Node { program: *program, id, count: *epoch, received: String::new() }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let peer = if self.id == A { B } else { A };
        match (self.program, input) {
            (_, Input::Timer('h')) => {
                effects.send(peer, Letter('h'));
                effects.set_timer('h');
            }
            (Program::Sends(_) | Program::CountsAnswers(_), Input::Start) if self.id == A => {
                effects.set_timer('h')
            }
            (Program::Sends(letters), Input::Request { .. }) => {
                for letter in letters.chars() {
                    effects.send(B, Letter(letter));
                }
            }
            (Program::Sends(letters), Input::Message { message: Letter(letter), .. })
                if letter != 'h' && self.received.len() <= letters.len() =>
            {
                self.received.push(letter)
            }
            (Program::CountsAnswers(_), Input::Message { .. }) if self.id == B => {
                effects.send(A, Letter('y'));
            }
            (Program::CountsAnswers(quorum), Input::Message { .. }) => {
                self.count = quorum.min(self.count + 1);
                effects.cancel_timer('h');
            }
            (Program::Epoch { has_barrier }, Input::Start) => {
                effects.persist(self.count + 1);
                if has_barrier {
                    effects.barrier();
                }
                effects.publish(self.count + 1);
            }
            (Program::Publishes(numbers), Input::Start) => {
                for number in numbers {
                    effects.publish(number + self.id.0 as u8);
                }
            }
            (Program::TimesOut { echoes }, Input::Start) => {
                effects.set_timer('h');
                effects.set_timer('t');
                if echoes {
                    effects.send(peer, Letter('e'));
                }
            }
            (_, Input::Message { message: Letter('e'), .. }) => effects.send(peer, Letter('e')),
            (_, Input::Timer('t')) => self.count = 1,
            _ => {}
        }
    }

    fn persist(disk: &mut u8, epoch: &u8) {
        *disk = *epoch;
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Published(Vec<u8>);

impl Ghost<Node> for Published {
    fn observe(&mut self, _: NodeId, seen: &Observation<Node>) {
        if let Observation::Published(number) = seen {
            self.0.push(*number);
        }
    }
}

type Checked = Scope<Node, Published>;

fn scope(nodes: u16, program: Program) -> Scope<Node, Published> {
    Scope::new("case", nodes, program).roles(|_, id| Role { is_asked: id == A, ..Role::REPLICA })
}

fn searched(model: &Checked) -> Report<Checked> {
    search(
        model,
        &Options { limits: Limits { states: Some(3_000), ..Limits::default() }, ..Options::single() },
    )
}

fn verdict(model: Checked) -> &'static str {
    searched(&model).findings[0].verdict.word()
}

fn received(world: &World<Node, Published>) -> &str {
    &world.machine(B).unwrap().received
}

fn with_heartbeat(letters: &'static str) -> Scope<Node, Published> {
    scope(2, Program::Sends(letters)).requests([()]).fifo(0).retry_timer('h')
}

#[test]
fn a_heartbeat_does_not_hide_the_second_lock() {
    let model = with_heartbeat("lul").claim(|claims| {
        claims.eventually_always("free", "the lock ends free", |_, world| received(world).ends_with('u'));
    });
    assert_eq!(verdict(model), "violated");
}

#[test]
fn a_heartbeat_does_not_lose_the_second_off() {
    quorate::test::complete(with_heartbeat("010").claim(|claims| {
        claims.eventually_always("off", "off, on and off arrive", |_, world| received(world) == "010");
    }));
}

fn counting(scope: Scope<Node, Published>) -> Checked {
    scope.claim(|claims| {
        claims.always("quorum", "one voter is no quorum", |model, world| {
            model.config != Program::CountsAnswers(world.machine(A).unwrap().count)
        });
    })
}

#[test]
fn counting_answers_to_retries_fails_as_with_a_budget() {
    let length = |scope| searched(&counting(scope)).findings[0].verdict.run().map(|run| run.len());
    let pair = || scope(2, Program::CountsAnswers(3));
    for scope in [pair().lossy(0, 0), pair().fifo(0)] {
        assert_eq!(length(scope.clone().timer('h', 3)), Some(9));
        assert_eq!(length(scope.retry_timer('h')), Some(9));
    }
}

#[test]
fn a_violation_that_needs_more_copies_than_are_counted_is_bounded() {
    assert_eq!(
        verdict(counting(scope(2, Program::CountsAnswers(12)).lossy(0, 0).retry_timer('h'))),
        "bounded"
    );
}

#[test]
fn a_claim_that_reads_the_network_sees_every_copy() {
    let model = with_heartbeat("").claim(|claims| {
        claims.always("few", "few messages are in flight", |_, world| world.network().len() < 9);
    });
    let options = Options { limits: Limits { depth: Some(12), ..Limits::default() }, ..Options::single() };
    assert_eq!(search(&model, &options).findings[0].verdict.word(), "violated");
}

#[test]
fn messages_that_tie_in_their_order_both_arrive() {
    let pair = || scope(2, Program::Sends("ab")).requests([()]).timer('h', 0);
    for scope in [pair(), pair().lossy(0, 0)] {
        quorate::test::complete(scope.claim(|claims| {
            claims.sometimes("ab", "a arrives first", |_, world| received(world) == "ab");
            claims.sometimes("ba", "b arrives first", |_, world| received(world) == "ba");
        }));
    }
}

#[test]
fn heartbeats_do_not_starve_an_idle_timer_but_endless_echoes_do() {
    for (echoes, expected) in [(false, "complete"), (true, "violated")] {
        let scope = scope(2, Program::TimesOut { echoes }).lossy(0, 0).retry_timer('h').idle_timer('t');
        let model = scope.claim(|claims| {
            claims.eventually("fires", "the timeout fires", |_, world| world.machine(B).unwrap().count == 1);
        });
        assert_eq!(verdict(model), expected);
    }
}

fn rising(scope: Scope<Node, Published>) -> &'static str {
    verdict(scope.claim(|claims| {
        claims
            .always("rising", "the published numbers rise", |_, world| world.ghost().0.is_sorted_by(u8::lt));
    }))
}

#[test]
fn a_crash_can_lose_the_write_of_the_first_start() {
    for (has_barrier, expected) in [(false, "violated"), (true, "complete")] {
        let crashing = || scope(1, Program::Epoch { has_barrier }).crashes(1);
        assert_eq!(rising(crashing()), expected);
        assert_eq!(rising(crashing().slow_disk()), expected);
        assert_eq!(rising(crashing().crashes_between_outputs().atomic_writes()), expected);
        assert_eq!(rising(crashing().slow_disk().after_start()), "complete");
    }
}

#[test]
fn a_crash_can_interrupt_a_restart() {
    let scope = scope(1, Program::Epoch { has_barrier: false }).after_start();
    assert_eq!(
        rising(scope.crashes(2).atomic_writes().crashes_between_outputs().restarts_later()),
        "violated"
    );
}

#[test]
fn nodes_start_in_any_order() {
    assert_eq!(rising(scope(2, Program::Publishes(&[1]))), "violated");
}

#[test]
fn a_step_claim_sees_the_first_start() {
    for (numbers, expected) in [(&[1, 2], "complete"), (&[1, 3], "violated")] {
        let model = scope(1, Program::Publishes(numbers)).claim(|claims| {
            claims
                .every_step("pair", "2 goes with 1", |step| step.seen().contains(&Observation::Published(2)))
                .on(|step| step.seen().contains(&Observation::Published(1)));
        });
        assert_eq!(verdict(model), expected);
    }
}

/// Counts from 0 to 2. An action is the next number.
struct Counter;

impl Model for Counter {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<u8>) {
        actions.extend([1, 2]);
    }

    fn next_state(&self, count: &u8, next: u8) -> Option<u8> {
        (next == count + 1).then_some(next)
    }
}

impl Spec for Counter {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("count")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("count")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Refines for Counter {
    type Machine = Node;
    type Ghost = Published;
    type Abstract = Counter;

    fn specification(&self) -> &Counter {
        self
    }

    fn abstraction(&self, _: &[&u8], ghost: &Published) -> u8 {
        ghost.0.last().copied().unwrap_or(0)
    }

    fn witness(&self, _: NodeId, seen: &Observation<Node>, _: &Published, walk: &mut Walk<'_, Counter>) {
        if let Observation::Published(number) = seen {
            walk.take(*number);
        }
    }

    fn same(&self, wanted: &u8, named: &u8) -> bool {
        wanted == named
    }
}

#[test]
fn the_first_start_is_refined() {
    let refinement = |numbers| Refinement::new(scope(1, Program::Publishes(numbers)), OnWorld(Counter));
    quorate::test::complete(refinement(&[1, 2]));

    // The second start ends in the model's initial state.
    for forbidden in [&[2, 1], &[2, 0]] {
        let report = search(&refinement(forbidden), &Options::single());
        assert_eq!(report.finding("refines").unwrap().verdict.run().map(|run| run.len()), Some(1));
    }
}
