//! A search takes every outcome of every choice, wherever a machine asks for one.

use super::{Probe, assert_fails, histories, scope, searched};
use quorate::prelude::*;
use quorate::world::Event;

fn publish_choice(options: usize, effects: &mut Effects<Probe>) -> usize {
    let choice = effects.choose(options);
    effects.publish(choice as u64);
    choice
}

fn nested(_: &mut Probe, input: Input<Probe>, effects: &mut Effects<Probe>) {
    if let Input::Request { .. } = input {
        let first = publish_choice(3, effects);
        publish_choice(first + 1, effects);
    }
}

/// Node 1 ignores the message of node 0, except with the last option.
fn reluctant(probe: &mut Probe, input: Input<Probe>, effects: &mut Effects<Probe>) {
    match input {
        Input::Start if probe.id == NodeId(0) => effects.send(NodeId(1), ()),
        Input::Message { .. } if probe.value == 0 && effects.choose(3) == 2 => {
            probe.value = 1;
            effects.publish(7);
        }
        _ => {}
    }
}

#[test]
fn a_choice_may_depend_on_an_earlier_one_with_or_without_the_step_cache() {
    let model = || scope(1, nested).requests([()]).choices();
    for model in [model(), model().forgetting()] {
        assert_eq!(histories(&model), "0 0 | 1 0 | 1 1 | 2 0 | 2 1 | 2 2");
    }
}

#[test]
fn an_event_needs_exactly_the_answers_that_it_asks_for() {
    let model = scope(1, nested).requests([()]).choices();
    let is_enabled = |choices: &[usize]| {
        let event = Event::Request { node: NodeId(0), id: RequestId(0), request: () };
        let event = Event::Plain { event: Box::new(event), choices: choices.into() };
        model.next_state(&model.init_states()[0], event).is_some()
    };
    assert!(is_enabled(&[2, 2]));
    for wrong in [&[][..], &[2], &[1, 2], &[3, 0], &[2, 2, 0]] {
        assert!(!is_enabled(wrong), "{wrong:?}");
    }
}

#[test]
fn a_delivery_that_only_some_choices_act_on_is_taken_on_every_network() {
    let pair = || scope(2, reluctant);
    for scope in [pair(), pair().lossy(0, 1), pair().fifo(0)] {
        assert_eq!(histories(&scope.choices()), "7");
    }
}

#[test]
fn every_start_chooses_anew() {
    let once = scope(1, |_, _, effects| {
        publish_choice(2, effects);
    });
    for scope in [once.clone().crashes(1), once.crashes(1).restarts_later()] {
        assert_eq!(histories(&scope.choices()), "0 | 0 0 | 0 1 | 1 | 1 0 | 1 1");
    }
}

#[test]
fn a_crash_falls_between_the_outputs_of_any_outcome() {
    let scope = scope(1, |_, input, effects| {
        if matches!(input, Input::Request { .. }) && effects.choose(2) == 1 {
            effects.publish(1);
            effects.publish(2);
        }
    });
    let scope = scope.requests([()]).crashes(1);
    assert_eq!(histories(&scope.clone().choices()), "1 2");
    assert_eq!(histories(&scope.crashes_between_outputs().choices()), "1 | 1 2");
}

#[test]
fn a_sync_may_lead_to_a_choice_in_an_embedded_machine() {
    let scope = scope(1, |probe, input, effects| match input {
        Input::Request { .. } => {
            effects.persist(1);
            effects.barrier();
            effects.send(probe.id, ());
        }
        Input::Message { .. } => effects.publish(Effects::<Probe>::default().choose(2) as u64),
        _ => {}
    });
    assert_eq!(histories(&scope.requests([()]).slow_disk().choices()), "0 | 1");
}

#[test]
fn random_runs_draw_choices() {
    let model = scope(1, nested).requests([()]).choices().forgetting().claim(|claims| {
        claims.sometimes("first", "the first options", |_, world| world.ghost().notices == [0, 0]);
        claims.sometimes("last", "the last options", |_, world| world.ghost().notices == [2, 2]);
    });
    quorate::test::check(Sampling::new("inputs", "nested", model, Form::serde()).seeds(0..100));
}

#[test]
fn liveness_does_not_assume_a_lucky_choice() {
    let scope = scope(1, |probe, input, effects| {
        if matches!(input, Input::Timer(())) && effects.choose(2) == 1 {
            effects.publish(1);
        } else {
            probe.value ^= 1;
            effects.set_timer(());
        }
    });
    let report = searched(&scope.retry_timer(()).choices().claim(|claims| {
        claims.eventually("lucky", "the coin shows 1", |_, world| !world.ghost().notices.is_empty());
    }));
    assert!(report.findings[0].verdict.run().is_some(), "{:?}", report.failures());
}

#[test]
fn each_copy_of_a_retried_message_gets_its_own_choice() {
    let scope = scope(2, |probe, input, effects| match input {
        Input::Start | Input::Timer(()) if probe.id == NodeId(0) => {
            effects.send(NodeId(1), ());
            effects.set_timer(());
        }
        Input::Message { .. } if probe.value < 3 => {
            probe.value += 1;
            publish_choice(2, effects);
        }
        _ => {}
    });
    quorate::test::complete(scope.lossy(1, 0).retry_timer(()).choices().claim(|claims| {
        claims.sometimes("mixed", "the choices differ", |_, world| world.ghost().notices == [1, 0, 1]);
        claims.eventually("three", "three copies arrive", |_, world| world.ghost().notices.len() == 3);
    }));
}

#[test]
fn a_panic_under_one_choice_is_found() {
    let scope = scope(1, |_, input, effects| {
        assert!(matches!(input, Input::Start) || effects.choose(3) != 1, "unlucky");
    });
    assert_fails(&searched(&scope.requests([()]).choices()).failures(), "unlucky");
}

#[test]
fn unsupported_choices_are_refused_with_advice() {
    let wide = scope(1, |probe, _, effects| probe.value = effects.choose(usize::MAX) as u64);
    assert_fails(&searched(&wide.clone().choices()).failures(), "more than 1024 outcomes");
    let prepared = std::panic::AssertUnwindSafe(wide.after_start().choices());
    let panic = std::panic::catch_unwind(|| prepared.init_states()).unwrap_err();
    assert_fails(&[*panic.downcast::<String>().unwrap()], "allows no choice at the first start");

    let endless = scope(
        1,
        |_, input, effects| {
            while matches!(input, Input::Request { .. }) && effects.choose(2) == 0 {}
        },
    );
    assert_fails(&searched(&endless.requests([()]).choices()).failures(), "more than 64 choices");

    let idle = scope(2, reluctant).idle_timer(());
    assert_fails(&searched(&idle.choices()).failures(), "add `.lossy` or `.fifo`");

    let plain = scope(1, nested).requests([()]);
    let report = quorate::engine::search(&plain, &quorate::engine::Options::single());
    assert_fails(&report.failures(), "end the scope with `.choices()`");
}
