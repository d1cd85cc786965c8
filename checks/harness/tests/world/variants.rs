//! A result names the variants of the request type that no run sends.

use quorate::{
    check::{Check, Context, Sampling},
    engine::{Limits, Options, search},
    trace::Form,
    world::{Scope, World},
};
use quorate_machine::{Effects, Input, Machine, NodeId, Plain};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Request {
    #[serde(alias = "Get")]
    Read,
    Write {
        key: String,
        command: Command,
    },
    Batch(Vec<Command>),
    Tagged(Tagged),
    Keyed(BTreeMap<(u8, u8), Command>),
    Fragile(Fragile),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Command {
    Put(u8),
    Delete,
    Create(Option<Mode>),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Mode {
    Persistent,
    Ephemeral,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Tagged {
    Open { timeout: u8 },
    Close,
}

/// A value whose `Deserialize` panics on any text but its own.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(from = "String")]
struct Fragile(String);

impl From<String> for Fragile {
    fn from(text: String) -> Fragile {
        assert_eq!(text, "valid");
        Fragile(text)
    }
}

/// A machine that remembers its last request.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Last<R>(Option<R>);

impl<R: Plain> Machine for Last<R> {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = R;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Last(None)
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, _: &mut Effects<Self>) {
        if let Input::Request { request, .. } = input {
            self.0 = Some(request);
        }
    }
}

fn claims<R: Plain>(claims: &mut Claims<Scope<Last<R>>>) {
    claims.always("up", "the replica is up", |_, world| world.node(NodeId(0)).driver().is_some());
}

fn script<R: Plain>(requests: impl IntoIterator<Item = R>) -> Scope<Last<R>> {
    World::of(1).requests(requests)
}

/// The variants that `lines` name.
fn named(lines: &[String]) -> Option<String> {
    lines.iter().find_map(|line| line.strip_prefix("request variants that no run sends: ")).map(String::from)
}

fn unsent<R: Plain>(scope: Scope<Last<R>>) -> Option<String> {
    let report = search(&scope.claim(claims), &Options::single());
    assert!(report.ended.is_complete(), "{report:?}");
    named(&report.remarks.lines())
}

fn write(command: Command) -> Request {
    Request::Write { key: "Batch".to_owned(), command }
}

#[test]
fn variants_are_named_at_any_depth_and_aliases_and_data_are_not() {
    let requests = [
        Request::Read,
        write(Command::Put(1)),
        write(Command::Create(Some(Mode::Persistent))),
        Request::Tagged(Tagged::Open { timeout: 1 }),
    ];
    let expected = "Batch, Fragile, Keyed, Tagged(Close), Write(Create(Ephemeral) | Delete)";
    assert_eq!(unsent(script(requests)).unwrap(), expected);
}

#[test]
fn every_item_of_a_list_counts() {
    let batches = [vec![Command::Put(1)], vec![Command::Put(1), Command::Delete]];
    assert!(unsent(script(batches.map(Request::Batch))).unwrap().starts_with("Batch(Create), "));
}

#[test]
fn there_is_no_line_if_every_variant_is_sent() {
    assert_eq!(unsent(script([Mode::Persistent, Mode::Ephemeral])), None);
    assert_eq!(unsent(script([Mode::Persistent])).unwrap(), "Ephemeral");
    assert_eq!(unsent(script::<Mode>([])).unwrap(), "Ephemeral, Persistent");
}

#[test]
fn a_request_that_the_bound_excludes_is_not_sent() {
    let scope = || script([]).clients(1, |_, offers| offers.extend([Mode::Persistent, Mode::Ephemeral]));
    assert_eq!(unsent(scope()), None);
    let bound = scope().bound("persistent", |world| {
        world.node(NodeId(0)).driver().is_some_and(|driver| driver.machine().0 != Some(Mode::Ephemeral))
    });
    assert_eq!(unsent(bound).unwrap(), "Ephemeral");
}

#[test]
fn a_cut_search_names_no_variant() {
    let world = script([Command::Put(1), Command::Put(2), Command::Delete]).claim(claims);
    let cut = Options { limits: Limits { depth: Some(1), ..Limits::default() }, ..Options::single() };
    assert_eq!(named(&search(&world, &cut).remarks.lines()), None);
    assert_eq!(named(&search(&world, &Options::single()).remarks.lines()).unwrap(), "Create");
}

#[test]
fn random_runs_name_the_variants_too() {
    let world = script([Mode::Ephemeral]).claim(claims);
    let check = Check::from(Sampling::new("toy", "last", world, Form::debug()).seeds(0..3).steps(5));
    let outcome = check.run(&Context { traces: None, threads: 1, ..Context::default() }, "last");
    assert_eq!(named(&outcome.lines()).unwrap(), "Persistent");
}

#[test]
fn requests_that_serde_cannot_handle_change_no_verdict() {
    let keyed = Request::Keyed(BTreeMap::from([((1, 2), Command::Delete)]));
    assert_eq!(unsent(script([Request::Read, keyed])), None, "JSON has no such keys");
    let unreadable = Request::Fragile(Fragile("invalid".to_owned()));
    assert_eq!(unsent(script([Request::Read, unreadable])), None);
    assert_eq!(unsent(script([Request::Batch(vec![Command::Delete; 501])])), None, "it is too large");
    let fragile = Request::Fragile(Fragile("valid".to_owned()));
    assert_eq!(unsent(script([Request::Read, fragile])).unwrap(), "Batch, Keyed, Tagged, Write");
}
