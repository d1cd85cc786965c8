//! Each effect leads to the line that made it, and a page says that it contains source.

use super::steps::{Order, Shop, failure, source};
use quorate::explorer::{MAX_PAGE_BYTES, page};
use quorate::machine::Effect;
use quorate::prelude::*;
use quorate::refine::Walk;
use quorate::trace::{Harness, Trace, verify};
use quorate::wrapper::{Layer, Receiving, Wrapper};
use serde_json::{Value, json};
use std::process::Command;

/// Issues numbered tickets, and forgets them in a crash. It logs nothing.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Tickets(u8);

impl Machine for Tickets {
    type Config = ();
    type Message = u8;
    type Write = u8;
    type Durable = u8;
    type Request = ();
    type Response = u8;
    type Notice = u8;
    type TimerKind = ();

    fn recover((): &(), _: NodeId, _: &u8) -> Self {
        Tickets(0)
    }

    fn persist(last: &mut u8, write: &u8) {
        *last = *write;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, .. } = input else { return };
        // A confidential remark.
        self.0 += 1;
        effects.persist(self.0);
        effects.barrier();
        effects.set_timer(());
        effects.cancel_timer(());
        effects.publish(self.0);
        self.tell_itself(effects);
        effects.reply(id, self.0);
    }
}

impl Tickets {
    #[track_caller]
    fn tell_itself(&self, effects: &mut Effects<Self>) {
        effects.send(NodeId(0), self.0);
    }
}

/// A machine that embeds another, and forwards its replies.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Office(Tickets);

impl Machine for Office {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = Option<u8>;
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Office(Tickets(0))
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request } = input else { return };
        let mut inner = Effects::default();
        self.0.handle(Input::Request { id, request }, &mut inner);
        for effect in inner.drain() {
            if let Effect::Reply { id, response } = effect {
                effects.push(Effect::Reply { id, response: Some(response) });
            }
        }
    }
}

/// A world that fails when its machine takes a request.
fn idle<M: quorate::world::Checkable<Config = (), Request = (), TimerKind = ()>>() -> Scope<M> {
    World::of::<M>(1).requests([()]).timer((), 0).claim(|claims| {
        claims.always("idle", "the machine stays as it starts", |_, world| {
            world.machine(NodeId(0)) == Some(&M::recover(&(), NodeId(0), &M::Durable::default()))
        });
    })
}

/// Each effect of the first step, with its line of source.
fn effects(harness: &Harness) -> Vec<[&str; 3]> {
    let effects = harness.steps[1].extra["effects"].as_array().unwrap().iter();
    effects
        .map(|it| [it["method"].as_str().unwrap(), it["text"].as_str().unwrap(), source(harness, it)])
        .collect()
}

const EFFECTS: [[&str; 3]; 7] = [
    ["persist", "1", "effects.persist(self.0);"],
    ["barrier", "", "effects.barrier();"],
    ["set_timer", "()", "effects.set_timer(());"],
    ["cancel_timer", "()", "effects.cancel_timer(());"],
    ["publish", "1", "effects.publish(self.0);"],
    ["send", "to 0: 1", "self.tell_itself(effects);"],
    ["reply", "1", "effects.reply(id, self.0);"],
];

#[test]
fn each_effect_has_its_line_in_the_trace_and_in_the_terminal() {
    let (message, trace) = failure(|| quorate::test::complete(idle::<Tickets>()));
    let harness = trace.harness.unwrap();
    assert_eq!(effects(&harness), EFFECTS);

    let place = harness.steps[1].extra["effects"][6]["place"].as_str().unwrap();
    assert!(message.contains(&format!("reply {place} 1\n")), "{message}");

    let first_line = harness.extra["excerpts"][place]["lines"][0].as_str().unwrap();
    assert!(first_line.contains("fn handle("), "an excerpt names its function: {first_line}");
}

/// This needs a build without optimisation, in which no function is inlined.
#[test]
fn an_effect_names_the_functions_that_lead_to_it() {
    let harness = failure(|| quorate::test::complete(idle::<Office>())).1.harness.unwrap();
    let callers = harness.steps[1].extra["effects"][5]["callers"].as_array().unwrap();
    assert_eq!(Vec::from_iter(callers.iter().map(|it| &it["function"])), ["tell_itself", "handle", "handle"]);
}

#[test]
fn a_wrapper_passes_the_line_through() {
    let received = failure(|| quorate::test::complete(idle::<Receiving<Tickets>>())).1;
    assert_eq!(effects(&received.harness.unwrap()), EFFECTS);

    let embedded = failure(|| quorate::test::complete(idle::<Office>())).1;
    assert_eq!(effects(&embedded.harness.unwrap()), EFFECTS);
}

/// Drops the write of a ticket, and replies with the next one.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Meddling;

impl Layer<Tickets> for Meddling {
    type Config = ();

    fn recover((): &(), _: NodeId, _: &u8) -> (Tickets, Meddling) {
        (Tickets(0), Meddling)
    }

    fn handle(&mut self, tickets: &mut Tickets, input: Input<Tickets>, effects: &mut Effects<Tickets>) {
        let mut inner = Effects::default();
        tickets.handle(input, &mut inner);
        for effect in inner.drain() {
            match effect {
                Effect::Persist(_) => {}
                Effect::Reply { id, response } => effects.push(Effect::Reply { id, response: response + 1 }),
                other => effects.push(other),
            }
        }
    }
}

#[test]
fn a_step_lists_the_effects_that_a_layer_leaves() {
    let trace = failure(|| quorate::test::complete(idle::<Wrapper<Tickets, Meddling>>())).1;
    let mut expected = EFFECTS[1..].to_vec();
    expected[5][1] = "2";
    assert_eq!(effects(&trace.harness.unwrap()), expected);
}

#[test]
fn places_decide_neither_a_replay_nor_an_id_nor_equality() {
    let (_, trace) = failure(|| quorate::test::complete(idle::<Tickets>()));
    let mut moved = trace.clone();
    moved.harness.as_mut().unwrap().steps[1].extra["effects"] =
        json!([{ "method": "send", "place": "moved.rs:1" }]);
    assert_eq!(verify(&idle::<Tickets>(), &Form::debug(), &moved).map(|verified| verified.steps), Ok(1));
    assert_eq!(moved.id(), trace.id());

    let mut watched = Effects::<Tickets>::default();
    assert_eq!(quorate::logs::capture(&mut || watched.barrier()).len(), 1);
    let mut unwatched = Effects::default();
    unwatched.barrier();
    assert_eq!(watched, unwatched);
}

#[test]
fn a_long_effect_keeps_its_beginning() {
    let order = Order::Put("key".to_owned(), "é".repeat(5_000));
    let lines = quorate::logs::capture(&mut || Effects::<Shop>::default().send(NodeId(1), order.clone()));

    let lines = json!(lines);
    let text = lines[0]["text"].as_str().unwrap();
    assert!(text.starts_with(r#"to 1: Put("key", "éé"#) && text.ends_with("é…"), "{text}");
    assert_eq!(text.chars().count(), 201);
}

#[test]
fn a_page_says_that_it_contains_source_unless_that_is_left_out() {
    const STORED: &str = "QUORATE_TEST_STORED_TRACE";
    let remark = ["A confidential", "remark."].join(" ");
    let (message, trace) = failure(|| quorate::test::complete(idle::<Tickets>()));
    let html =
        std::fs::read_to_string(message.split_once("open:   ").unwrap().1.lines().next().unwrap()).unwrap();
    let has_source = [
        message.contains("the page contains source code"),
        html.contains(&remark),
        trace.to_json().contains(&remark),
    ];

    if let Some(file) = std::env::var_os(STORED) {
        assert_eq!(has_source, [false; 3]);
        assert!(html.contains(file!()), "the places stay");

        let stored = Trace::load(file.as_ref()).unwrap();
        assert!(stored.to_json().contains(&remark) && !page(&stored, MAX_PAGE_BYTES).contains(&remark));
        stored.save(file.as_ref()).unwrap();
        return;
    }
    assert_eq!(has_source, [true; 3]);

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("stored.itf.json");
    trace.save(&file).unwrap();
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.arg("a_page_says_that_it_contains_source").env("QUORATE_NO_SOURCE", "1").env(STORED, &file);
    let output = child.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert!(!std::fs::read_to_string(file).unwrap().contains(&remark));
}

/// The model of the guide: each ticket is greater than the last, which is its state.
struct Rising;

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Issue(u8),
}

impl Model for Rising {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, last: &u8, actions: &mut Vec<Action>) {
        actions.extend((last + 1..=3).map(Action::Issue));
    }

    fn next_state(&self, _: &u8, Action::Issue(ticket): Action) -> Option<u8> {
        Some(ticket)
    }
}

impl Spec for Rising {
    kinds!(Issue);

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Describes<Tickets> for Rising {
    fn action(&self, _: NodeId, seen: &Observation<Tickets>) -> Option<Action> {
        let Observation::Replied { response, .. } = seen else { return None };
        Some(Action::Issue(*response))
    }
}

/// The same model, with a mapping that takes each action itself.
impl Describes<Receiving<Tickets>> for Rising {
    fn map_observation(&self, _: NodeId, seen: &Observation<Receiving<Tickets>>, walk: &mut Walk<'_, Self>) {
        if let Observation::Replied { response, .. } = seen {
            walk.take(Action::Issue(*response));
        }
    }
}

fn refusal<M>() -> (String, Option<Value>)
where
    M: quorate::world::Checkable<Config = (), Request = (), TimerKind = ()>,
    Rising: Describes<M>,
{
    let scope = World::of::<M>(1).requests([(), ()]).timer((), 0).crashes(1);
    let (message, trace) = failure(|| quorate::test::complete(scope.following(Rising)));
    (message, trace.harness.unwrap().extra.remove("sources"))
}

#[test]
fn a_refinement_links_to_a_true_place_or_to_none() {
    assert_eq!(refusal::<Tickets>().1, None);

    let line = include_str!("places.rs").lines().position(|line| line.contains("walk.take(")).unwrap() + 1;
    let mapping = json!([{ "title": "the mapping", "place": format!("{}:{line}", file!()) }]);
    assert_eq!(refusal::<Receiving<Tickets>>().1, Some(mapping));
}

#[test]
fn a_state_that_is_a_number_is_explained_in_a_whole_sentence() {
    let (message, _) = refusal::<Tickets>();
    assert!(message.contains("in which the state changes from 0 to 1"), "{message}");
}
