//! When a run of a world may stop, or put a timer off forever, and how its steps are worded.

use super::{HandlerFn, SECOND, scope, searched};
use crate::properties::graph::violated;
use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::world::Clock;

#[test]
fn a_node_that_need_not_restart_still_has_its_first_start() {
    let model = scope(1, |_, _, effects| effects.publish(1)).crashes(1).restarts_later().choices();
    quorate::test::complete(model.not_assuming("restart").claim(|claims| {
        claims.eventually("told", "a notice is published", |_, world| !world.ghost().notices.is_empty());
    }));
}

#[test]
fn copies_of_a_message_may_reset_a_timer_forever() {
    let watchdog: HandlerFn = |probe, input, effects| match input {
        Input::Start if probe.id == NodeId(0) => effects.send(NodeId(1), ()),
        Input::Timer(()) => effects.publish(1),
        _ => effects.set_timer(()),
    };
    fn barks<W: Model<State = World<super::Probe, super::Log>>>(claims: &mut Claims<W>) {
        claims.eventually("barks", "the timer fires", |_, world| !world.ghost().notices.is_empty());
    }

    let scope = || scope(2, watchdog).timer((), 1);
    assert_eq!(search(&scope().claim(barks), &Options::single()).findings[0].verdict.word(), "violated");
    assert_eq!(searched(&scope().choices().claim(barks)).findings[0].verdict.word(), "violated");
    quorate::test::complete(scope().lossy(0, 1).choices().claim(barks));
}

#[test]
fn a_self_loop_of_a_world_is_an_end_in_random_runs() {
    let rewrite: HandlerFn = |_, _, effects| {
        effects.persist(1);
        effects.set_timer(());
    };
    let model = scope(1, rewrite).retry_timer(()).choices().forgetting().claim(|claims| {
        claims.at_end("told", "a notice was published", |_, world| !world.ghost().notices.is_empty());
    });

    assert_eq!(
        violated(Sampling::new("p", "m", model.clone(), Form::debug()).seeds(0..1).steps(5)),
        ["told"]
    );
    assert_eq!(
        violated(ProptestCheck::new("p", "m", model.clone(), Form::debug()).cases(5).steps(5)),
        ["told"]
    );

    let report = search(&model, &Options::single());
    let run = report.findings[0].verdict.run().expect("expected a violation");
    assert!(quorate::steps::is_end(&model, run.last()));
}

/// The text with which a test of this model fails.
fn failure(model: super::Probes) -> String {
    let test = std::panic::AssertUnwindSafe(|| drop(quorate::test::complete(model)));
    *std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap()
}

#[test]
fn inputs_without_a_name_are_told_in_words() {
    let relay: HandlerFn = |probe, input, effects| match input {
        Input::Start => effects.persist(0),
        Input::Request { .. } => effects.send(NodeId(1 - probe.id.0), ()),
        Input::Message { .. } => effects.set_timer(()),
        Input::Timer(()) => effects.publish(1),
    };
    let text = failure(scope(2, relay).requests([()]).timer((), 1).choices().claim(|claims| {
        claims.always("quiet", "nothing is published", |_, world| world.ghost().notices.is_empty());
    }));

    for words in [
        "started: false → true",
        "0 gets a request",
        "1 receives a message from replica 0",
        "the timer fires",
    ] {
        assert!(text.contains(words), "expected {words:?} in {text}");
    }
}

#[test]
fn evidence_tells_the_reset_of_a_clock_from_its_step() {
    let model = scope(1, |_, _, _| {}).crashes(1).clock(Clock::new(1, SECOND).reset_by_restarts());
    let text = failure(model.claim(|claims| {
        claims.always("steady", "time never goes back", |_, world| {
            world.now(NodeId(0)).as_secs() == world.ghost().seconds
        });
    }));
    assert!(text.contains("clock is 0ns (reset at tick 1) since step 2"), "{text}");
}
