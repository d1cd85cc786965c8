//! Tests of FIFO links: which sequences of messages a receiver can see, with cuts, crashes and partitions.

use crate::reachable::reachable;
use quorate::engine::{Options, Symmetry, search, search_symmetric};
use quorate::prelude::*;
use quorate::trace::{CheckInfo, Delivery, Recorder, verify};
use quorate::world::{Renaming, Role, Symmetric};
use serde::Serialize;
use std::collections::BTreeSet;

/// Sends the digits of each request to every other node, one message each, and publishes the digits that it gets.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Relay {
    id: NodeId,
    nodes: u16,
}

impl Machine for Relay {
    type Config = u16;
    type Message = char;
    type Write = ();
    type Durable = ();
    type Request = String;
    type Response = ();
    type Notice = char;
    type TimerKind = ();

    fn recover(nodes: &u16, id: NodeId, (): &()) -> Self {
        Relay { id, nodes: *nodes }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { request, .. } => {
                for to in (0..self.nodes).map(NodeId).filter(|to| *to != self.id) {
                    request.chars().for_each(|digit| effects.send(to, digit));
                }
            }
            Input::Message { message, .. } => effects.publish(message),
            Input::Start | Input::Timer(()) => {}
        }
    }
}

impl Symmetric for Relay {
    fn rename(&mut self, ids: &Renaming) {
        self.id = ids.of(self.id);
    }
}

/// The published digits, in order. A crash of node 1 is a `|`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Heard(String);

impl Ghost<Relay> for Heard {
    fn observe(&mut self, at: NodeId, seen: &Observation<Relay>) {
        match seen {
            Observation::Published(digit) => self.0.push(*digit),
            Observation::Crashed if at == NodeId(1) => self.0.push('|'),
            _ => {}
        }
    }
}

/// Node 0 gets the requests, and only the node `CRASHES` may crash.
fn pair<const CRASHES: u16>(requests: &[&str]) -> Scope<Relay, Heard> {
    let scope =
        World::of::<Relay>(2).config(2).ghost::<Heard>().requests(requests.iter().map(|r| r.to_string()));
    scope.roles(|_, id| Role { is_asked: id.0 == 0, crashes: id.0 == CRASHES, ..Role::REPLICA })
}

/// What node 1 has heard in each world in which every request is sent and no message is in flight.
fn heard(scope: Scope<Relay, Heard>) -> BTreeSet<String> {
    let requests = scope.requests.len();
    let worlds = reachable(&scope).into_iter();
    let over = worlds
        .filter(|world| world.network().is_empty() && usize::from(world.left().next_request) == requests);
    over.map(|world| world.ghost().0.clone()).collect()
}

/// The subsequences of `sent` for which `is_possible` holds. It gets one character for each message: `.` if the
/// message is lost, and otherwise the message.
fn subsequences(sent: &str, is_possible: impl Fn(&str) -> bool) -> BTreeSet<String> {
    let pattern = |kept: u32| -> String {
        sent.chars().zip(0..).map(|(digit, at)| if kept >> at & 1 == 1 { digit } else { '.' }).collect()
    };
    (0..1 << sent.len()).map(pattern).filter(|one| is_possible(one)).map(|one| one.replace('.', "")).collect()
}

fn gaps(pattern: &str) -> usize {
    pattern.split(|digit| digit != '.').filter(|gap| !gap.is_empty()).count()
}

#[test]
fn messages_arrive_in_order_with_one_gap_for_each_cut() {
    for requests in [["531", "42"], ["121", "12"]] {
        for cuts in 0..=3 {
            let expected = subsequences(&requests.concat(), |pattern| gaps(pattern) <= cuts.into());
            assert_eq!(heard(pair::<9>(&requests).fifo(cuts)), expected, "{requests:?}, {cuts} cuts");
        }
    }
    assert_eq!(heard(pair::<9>(&["12"]).lossy(0, 0)), ["12", "21"].map(String::from).into());
}

#[test]
fn a_sender_that_crashes_loses_a_suffix_without_using_a_cut() {
    for cuts in 0..=1 {
        // The crash comes after the first request or after the second.
        let is_possible = |pattern: &str| {
            [3, 6].into_iter().any(|sent| {
                let (before, after) = pattern.split_at(sent);
                gaps(before.trim_end_matches('.')) + gaps(after) <= cuts.into()
            })
        };
        assert_eq!(
            heard(pair::<0>(&["123", "456"]).fifo(cuts).crashes(1)),
            subsequences("123456", is_possible)
        );
    }
}

#[test]
fn a_receiver_that_crashes_loses_what_is_in_flight_and_what_is_sent_until_the_sender_reconnects() {
    let crashed =
        |scope| heard(scope).into_iter().filter(|heard| heard.contains('|')).collect::<Vec<_>>().join(" ");
    let scope = pair::<1>(&["12", "3"]).fifo(0).crashes(1);
    assert_eq!(crashed(scope.clone()), "123| 12| 12|3 1| 1|3 | |123 |23 |3");
    assert_eq!(crashed(scope.clone().restarts_later()), crashed(scope));
}

#[test]
fn a_partition_may_lose_messages_and_does_not_reorder_them() {
    assert_eq!(heard(pair::<9>(&["321"]).fifo(0).partitions(1)), subsequences("321", |one| gaps(one) <= 1));
}

#[test]
fn a_duplicate_repeats_the_oldest_message() {
    assert_eq!(heard(pair::<9>(&["21"]).fifo(0).lossy(0, 1)), ["21", "211", "221"].map(String::from).into());
}

fn in_order(claims: &mut Claims<Scope<Relay, Heard>>) {
    claims.always("prefix", "node 1 hears a prefix", |_, world| "321".starts_with(&world.ghost().0));
}

#[test]
fn a_protocol_that_needs_order_passes_until_a_connection_is_cut() {
    let report = quorate::test::complete(pair::<9>(&["321"]).fifo(0).claim(in_order));
    assert_eq!(report.unique_states, 5);
    let scope = pair::<9>(&["321"]).fifo(1);
    assert!(scope.to_string().ends_with("no crashes, FIFO links, 1 cut"), "{scope}");
    let search = Search::new("relay", "pair", scope.clone().claim(in_order), Form::serde());
    quorate::test::check(search.violated("prefix", 3));
    quorate::test::check(
        Sampling::new("relay", "pair", scope.claim(in_order), Form::serde()).violated("prefix"),
    );
}

#[test]
fn a_trace_shows_every_message_that_a_crash_loses() {
    fn lost(world: Scope<Relay, Heard>) -> usize {
        let world = world.claim(|claims| {
            claims.sometimes("lost", "every message is lost", |_, world| {
                world.left().next_request == 1 && world.network().is_empty() && world.ghost().0.len() <= 1
            });
        });
        let report = search(&world, &Options::single());
        let run = report.findings[0].verdict.run().expect("expected a run");
        let trace = Recorder::new(&world, Form::serde()).trace(&run.init, &run.steps, CheckInfo::default());
        verify(&world, &Form::serde(), &trace).expect("expected the trace to verify");
        trace.harness.unwrap().messages.iter().filter(|message| message.fate == Delivery::Dropped).count()
    }
    assert_eq!(lost(pair::<0>(&["121"]).fifo(0).crashes(1)), 3);
    assert_eq!(lost(pair::<1>(&["121"]).fifo(0).crashes(1)), 3);
}

#[test]
fn symmetry_keeps_worlds_apart_that_differ_only_in_the_order_of_messages() {
    let scope = World::of::<Relay>(2).config(2).roles(|_, _| Role::REPLICA.symmetric());
    let either =
        |_: &World<Relay>, requests: &mut Vec<String>| requests.extend(["12", "21"].map(String::from));
    let world = scope.clients(1, either).fifo(0).claim(|claims| {
        claims.always("few", "at most two messages are in flight", |_, world| world.network().len() <= 2);
    });
    let reduced = search_symmetric(&world, &Symmetry::of_roles(), &Options::single());
    assert_eq!(reduced.failures(), Vec::<String>::new());
    // Before the request and after the last delivery, and with `12`, `21`, `1` or `2` in flight in either direction.
    assert_eq!((search(&world, &Options::single()).unique_states, reduced.unique_states), (10, 6));
}
