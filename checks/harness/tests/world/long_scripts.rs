//! A script may have more requests than one byte can count, and a budget may use its whole byte.

use quorate::prelude::*;
use quorate::test::{check, complete};

/// Answers every request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Echo;

impl Machine for Echo {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Echo
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if let Input::Request { id, .. } = input {
            effects.reply(id, ());
        }
    }
}

fn all_are_sent(scope: Scope<Echo>) -> Scope<Echo> {
    scope.claim(|claims| {
        claims.at_end("sent", "every request is sent", |model, world| {
            usize::from(world.left().next_request) == model.requests.len()
        });
    })
}

#[test]
fn a_script_of_hundreds_of_requests_runs() {
    for requests in [255, 256, 700] {
        let world = || all_are_sent(World::of::<Echo>(1).requests(vec![(); requests]));
        assert_eq!(complete(world()).unique_states, requests as u64 + 1);
        check(Sampling::new("echo", "script", world(), Form::debug()).seeds(0..2).steps(1_000));
    }
}

#[test]
#[should_panic(expected = "a script can have at most 65535 requests, got 65536")]
fn a_script_that_cannot_be_counted_is_refused() {
    World::of::<Echo>(1).requests(vec![(); 65_536]).init_states();
}

#[test]
fn clients_stop_where_the_counter_of_requests_ends() {
    let model = World::of::<Echo>(1).requests([()]).clients(u16::MAX, |_, requests| requests.push(()));
    let model = model.forgetting();
    let mut world = model.init_states().remove(0);
    while let Some(next) = model.next_states(&world).pop() {
        world = next;
    }
    assert_eq!(world.left().next_request, u16::MAX);
}

#[test]
fn the_largest_budget_of_crashes_can_be_used_up() {
    for foretold in [false, true] {
        let scope = Scope { foretold, ..World::of::<Echo>(1).requests([()]).crashes(u8::MAX) };
        assert_eq!(complete(all_are_sent(scope)).unique_states, 2 * 256);
    }

    let scope = Scope { foretold: true, ..World::of::<Echo>(2).crashes(u8::MAX) };
    assert_eq!(scope.init_states().len(), 256);
}
