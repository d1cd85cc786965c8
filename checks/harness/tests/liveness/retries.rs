//! Production code that retries: it passes if it is correct, and a livelock shows its loop.

use crate::liveness::{panic_of, searched, words};
use quorate::engine::Limits;
use quorate::prelude::*;
use serde::{Deserialize, Serialize};

const SENDER: NodeId = NodeId(0);
const RECEIVER: NodeId = NodeId(1);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) enum Defect {
    None,
    /// The receiver acknowledges only the first copy.
    AcksOnce,
    /// The sender retries only once.
    RetriesOnce,
    /// The receiver's chatter resets the sender's timer.
    Chatter,
}

/// The sender repeats `Data` until it gets `Ack`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) struct Peer {
    id: NodeId,
    defect: Defect,
    is_done: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    Data,
    Ack,
    Chatter,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Retry;

impl Machine for Peer {
    type Config = Defect;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = Retry;

    fn recover(defect: &Defect, id: NodeId, (): &()) -> Self {
        Peer { id, defect: *defect, is_done: false }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == RECEIVER && self.defect == Defect::Chatter => {
                effects.send(SENDER, Message::Chatter);
            }
            Input::Start | Input::Timer(Retry) if self.id == SENDER => {
                effects.send(RECEIVER, Message::Data);
                if self.defect != Defect::RetriesOnce || matches!(input, Input::Start) {
                    effects.set_timer(Retry);
                }
            }
            Input::Message { message: Message::Data, .. } => {
                if !self.is_done || self.defect != Defect::AcksOnce {
                    effects.send(SENDER, Message::Ack);
                }
                self.is_done = true;
            }
            Input::Message { message: Message::Ack, .. } => {
                self.is_done = true;
                effects.cancel_timer(Retry);
            }
            Input::Message { message: Message::Chatter, from } if !self.is_done => {
                effects.send(from, Message::Chatter);
                if self.id == SENDER {
                    effects.set_timer(Retry);
                }
            }
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

fn is_done(_: &Scope<Peer>, world: &World<Peer>) -> bool {
    world.machine(SENDER).is_some_and(|sender| sender.is_done)
}

pub(crate) fn pair(defect: Defect) -> Scope<Peer> {
    Scope::new("pair", 2, defect)
}

pub(crate) fn acknowledged(scope: Scope<Peer>) -> Scope<Peer> {
    scope.claim(|claims| {
        claims.eventually("acked", "the sender gets an acknowledgement", is_done);
    })
}

fn verdict(scope: Scope<Peer>) -> &'static str {
    words(&searched(&acknowledged(scope)))[0]
}

#[test]
fn correct_retries_pass_under_every_kind_of_fault() {
    let scope = || pair(Defect::None);
    let faults = [
        scope().lossy(2, 1),
        scope().fifo(2),
        scope().fifo(1).crashes(1).restarts_later().partitions(1),
        scope().lossy(1, 0).partitions(1).links(1).crashes(2).restarts_later(),
    ];
    let limits = Limits { states: Some(20_000), ..Limits::default() };
    for scope in faults {
        quorate::test::complete_within(acknowledged(scope.clone().retry_timer(Retry)), limits);
        quorate::test::complete_within(acknowledged(scope.idle_timer(Retry)), limits);
    }
}

#[test]
fn a_lasso_tells_which_of_its_enabled_steps_are_faults() {
    let world = acknowledged(pair(Defect::AcksOnce).lossy(2, 0).retry_timer(Retry));
    let message = panic_of(|| quorate::test::complete(world));
    let (_, page) = message.split_once("open:   ").expect(&message);
    let file = format!("{}.itf.json", page.split_once(".html").expect(page).0);

    let trace = quorate::trace::Trace::load(file.as_ref()).unwrap();
    let harness = trace.harness.unwrap();
    let faults = harness.extra["faults"].as_array().unwrap();
    assert!(!faults.is_empty());
    for step in harness.alternatives[trace.loop_start.unwrap()..].iter().flatten() {
        assert_eq!(
            faults.contains(&step.token.as_str().into()),
            step.label.contains("loses"),
            "{}",
            step.label
        );
    }
}

#[test]
fn a_livelock_is_a_lasso_that_names_its_fairness() {
    let world = acknowledged(pair(Defect::AcksOnce).lossy(1, 0).retry_timer(Retry));
    let message = panic_of(|| quorate::test::complete(world));
    let lines: Vec<&str> =
        message.lines().filter(|line| !line.starts_with("       ")).map(str::trim).collect();
    let expected = [
        "1  replica 1 receives Data",
        "2  the network loses Ack",
        "the loop:",
        "3  replica 0: Retry timer fires",
        "4  replica 1 receives Data",
        "and again from step 3, forever",
        "assumed: strong fairness of deliver for each message, weak fairness of timer for each timer",
    ];
    assert_eq!(lines[2..9], expected, "{message}");
}

#[test]
fn a_deadlock_says_what_each_node_waits_for() {
    let world = acknowledged(pair(Defect::RetriesOnce).lossy(2, 0).retry_timer(Retry));
    let message = panic_of(|| quorate::test::complete(world));
    let waits =
        "replica 0 waits for a message, but none is on its way and it has set no timer; replica 1 waits";
    assert!(message.contains(&format!("stops for good after step 3; {waits}")), "{message}");
}

#[test]
fn fairness_does_not_fire_a_timer_that_is_reset_forever() {
    assert_eq!(verdict(pair(Defect::Chatter).lossy(0, 0).retry_timer(Retry)), "complete");
    assert_eq!(verdict(pair(Defect::Chatter).lossy(1, 0).retry_timer(Retry)), "violated");
    assert_eq!(verdict(pair(Defect::Chatter).lossy(1, 0).timer(Retry, 2)), "violated");
}

#[test]
fn a_timer_whose_budget_runs_out_gives_a_bounded_verdict_and_advice() {
    let report = searched(&acknowledged(pair(Defect::None).retry_timer(Retry).lossy(1, 0).timer(Retry, 3)));
    assert_eq!(words(&report), ["bounded"]);
    assert!(
        report.outcome().lines().concat().contains("Retry stays armed after its budget is used up"),
        "{report:?}"
    );
}

#[test]
fn a_false_alarm_of_at_end_points_to_the_timer_without_a_budget() {
    let world = pair(Defect::None).lossy(2, 0).timer(Retry, 1);
    let world = world.claim(|claims| {
        claims.at_end("acked", "the sender gets an acknowledgement", is_done);
    });
    let message = panic_of(|| quorate::test::complete(world));
    let advice =
        "replica 0 waits for its timer Retry, which has used up its budget (`.retry_timer` has none)";
    assert!(message.contains(advice), "{message}");
}

#[test]
fn a_custom_bound_that_disables_a_fair_step_gives_a_bounded_verdict() {
    let scope = pair(Defect::None).lossy(1, 0).retry_timer(Retry);
    assert_eq!(verdict(scope.clone().bound("few messages", |world| world.network().len() < 2)), "bounded");
    assert_eq!(verdict(scope.bound("no loss", |world| world.left().drops == 1)), "complete");
}

#[test]
fn progress_must_not_depend_on_what_is_not_assumed() {
    let scope = || pair(Defect::None).lossy(0, 0).retry_timer(Retry);
    let cases = [
        (acknowledged(pair(Defect::None).lossy(1, 0).optional_timer(Retry, 3)), "Retry, which need not fire"),
        (acknowledged(pair(Defect::None).lossy(1, 0).timer(Retry, 0)), "which never fires in this scope"),
        (acknowledged(scope().lossy(1, 0)).not_assuming("timer"), "Retry, which need not fire"),
        (
            acknowledged(scope().crashes(1).restarts_later()).not_assuming("restart"),
            "replica 1 is down, and misses Data",
        ),
        (acknowledged(scope().partitions(1)).not_assuming("heal"), "the network partitions"),
        (
            acknowledged(scope().timer(Retry, 0).partitions(1)).not_assuming("heal"),
            "Data from replica 0, which the network blocks",
        ),
    ];
    for (world, why) in cases {
        let message = panic_of(|| quorate::test::complete(world));
        assert!(message.contains("is violated") && message.contains(why), "{message}");
    }
    let message = panic_of(|| acknowledged(scope()).not_assuming("crash").init_states());
    assert_eq!(message, "pair: crash is not among the kinds that are assumed fair: deliver, timer");
}

#[test]
fn the_default_network_is_not_fair_and_the_failure_says_so() {
    let scope = || pair(Defect::None);
    for scope in
        [scope().timer(Retry, 0), scope().retry_timer(Retry), scope().idle_timer(Retry).requests([()])]
    {
        let message = panic_of(|| quorate::test::complete(acknowledged(scope)));
        assert!(message.contains("which the default network may never deliver (use `.lossy`)"), "{message}");
    }
}

#[test]
fn the_bounds_name_how_timers_fire() {
    let bounds = |scope: Scope<Peer>| scope.to_string();
    assert!(bounds(pair(Defect::None).retry_timer(Retry)).contains("Retry fires without limit, "));
    assert!(bounds(pair(Defect::None).idle_timer(Retry)).contains("Retry fires without limit when idle"));
    assert!(bounds(pair(Defect::None).optional_timer(Retry, 2)).contains("Retry may fire twice"));
}

#[test]
fn a_history_that_grows_with_each_retry_cuts_the_search_and_gets_advice() {
    #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
    struct Sends(u32);

    impl Ghost<Peer> for Sends {
        fn observe(&mut self, _: NodeId, seen: &Observation<Peer>) {
            self.0 += u32::from(matches!(seen, Observation::Sent { .. }));
        }
    }

    let world = pair(Defect::None).lossy(0, 0).retry_timer(Retry).ghost::<Sends>().claim(|claims| {
        claims.eventually("sent", "a second message is sent", |_, world| world.ghost().0 > 1);
    });
    let limits = Limits { states: Some(200), ..Limits::default() };
    let message = panic_of(|| quorate::test::complete_within(world, limits));
    assert!(message.contains("sent undecided") && message.contains("may grow with each retry"), "{message}");
}
