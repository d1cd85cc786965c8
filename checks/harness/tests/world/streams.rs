//! Tests of client-server connections, which deliver messages in order and may be cut at any moment.

use crate::world::letters::{Line, Office, Order, Post, Writer, scope};
use quorate::{
    engine::{Options, Report, search},
    trace::{CheckInfo, Delivery, Form, Recorder, Trace, verify},
    verdict::Run,
    world::{Event, LivenessTimers, Member, NetworkKind, RestartPolicy, Scope, World},
};
use quorate_machine::{Connection, NodeId};
use stateright::Model;

type Posts = Scope<Post, Order>;
type In = World<Post, Order>;

const CLIENT: NodeId = NodeId(2);
const FIRST: Connection = Connection { client: CLIENT, number: 0 };

fn office(world: &In, at: u16) -> Option<&Office> {
    match world.node(NodeId(at)).driver()?.machine() {
        Member::Server(office) => Some(office),
        Member::Client(_) => None,
    }
}

fn writer(world: &In) -> Option<&Writer> {
    match world.node(CLIENT).driver()?.machine() {
        Member::Client(writer) => Some(writer),
        Member::Server(_) => None,
    }
}

/// Returns the letters or receipts that one end received on the first connection, and whether that end saw
/// the connection close.
fn read(heard: &[Line]) -> (Vec<u8>, bool) {
    let numbers = heard.iter().filter_map(|line| match line {
        Line::Letter { on: FIRST, number } | Line::Receipt { on: FIRST, number } => Some(*number),
        _ => None,
    });
    (numbers.collect(), heard.contains(&Line::Closed(FIRST)))
}

/// The distinct values of `see` over all reachable states of the scope, sorted.
fn all<T: Ord>(scope: Scope<Post, Order>, see: impl Fn(&In) -> T) -> Vec<T> {
    let model = scope;
    let mut known: Vec<In> = model.init_states();
    let mut next = 0;
    while next < known.len() {
        for world in model.next_states(&known[next].clone()) {
            if !known.contains(&world) {
                known.push(world);
            }
        }
        next += 1;
    }
    let mut seen: Vec<T> = known.iter().map(see).collect();
    seen.sort_unstable();
    seen.dedup();
    seen
}

fn taken(model: &Posts, world: &In, is: impl Fn(&Event<Post>) -> bool) -> In {
    let mut events = Vec::new();
    model.actions(world, &mut events);
    let event = events.into_iter().find(is).expect("expected an enabled event");
    model.next_state(world, event).expect("expected the event to have a successor")
}

fn arrives_at(node: u16) -> impl Fn(&Event<Post>) -> bool {
    move |event| matches!(event, Event::Deliver(sent) if sent.to == NodeId(node))
}

fn learns(node: NodeId) -> impl Fn(&Event<Post>) -> bool {
    move |event| matches!(event, Event::Close { node: end, connection: FIRST } if *end == node)
}

fn cuts(event: &Event<Post>) -> bool {
    *event == Event::Cut { connection: FIRST }
}

#[test]
fn messages_on_one_connection_arrive_in_order() {
    for network in [NetworkKind::Monotone, NetworkKind::Lossy { drops: 1, duplicates: 1 }] {
        let scope = Scope { network, ..scope(3, 0) };
        let read = all(scope, |world| office(world, 0).map(|office| read(&office.heard)));
        let prefixes = [vec![], vec![1], vec![1, 2], vec![1, 2, 3]];
        assert_eq!(read, prefixes.map(|prefix| Some((prefix, false))));
    }
}

#[test]
fn a_broken_connection_may_deliver_any_prefix_of_its_messages_in_each_direction() {
    let closed = |heard: &[Line]| {
        let (read, is_closed) = read(heard);
        is_closed.then_some(read.len())
    };
    let ends = all(scope(2, 1), |world| {
        let (office, writer) = (office(world, 0)?, writer(world)?);
        Some((closed(&office.heard)?, closed(&writer.heard)?))
    });
    // The server sends a receipt for each letter that it reads, but receipts sent after the cut are lost.
    let every = [(0, 0), (1, 0), (1, 1), (2, 0), (2, 1), (2, 2)];
    assert_eq!(ends, [None].into_iter().chain(every.map(Some)).collect::<Vec<_>>());
}

#[test]
fn client_and_server_notice_a_broken_connection_independently() {
    let closed = all(scope(1, 1), |world| {
        let closed = |heard: &[Line]| heard.contains(&Line::Closed(FIRST));
        (
            office(world, 0).is_some_and(|office| closed(&office.heard)),
            writer(world).is_some_and(|writer| closed(&writer.heard)),
        )
    });
    assert_eq!(closed, [(false, false), (false, true), (true, false), (true, true)]);
}

#[test]
fn a_broken_connection_loses_later_messages_but_not_those_in_flight() {
    let model = scope(1, 1);
    let cut = taken(&model, &model.init_states()[0], cuts);
    let read = taken(&model, &cut, arrives_at(0));
    let stream = read
        .connections()
        .and_then(|all| all.stream(FIRST))
        .expect("expected the stream to be open at both ends");
    assert!(stream.is_cut() && stream.server() == NodeId(0));
    assert!(stream.under_way_to(CLIENT).is_some_and(|queue| queue.is_empty()), "the receipt is lost");
}

#[test]
fn a_message_on_an_old_connection_can_arrive_after_a_reconnect() {
    let late = |scope| all(scope, |world: &In| world.ghost().late);
    assert_eq!(late(scope(2, 0)), [None], "the client never reconnects");
    // Either letter may be the last that server 0 receives after the client has moved to server 1.
    assert_eq!(late(scope(2, 1)), [None, Some(1), Some(2)]);
    // Without a cut, the client reconnects after a timeout.
    let mut impatient = scope(2, 0);
    impatient.timers = [(Member::Client(()), 1)].into();
    assert_eq!(late(impatient), [None, Some(1), Some(2)]);
}

#[test]
fn a_client_reads_nothing_from_an_abandoned_connection() {
    let mut scope = scope(1, 0);
    scope.timers = [(Member::Client(()), 1)].into();
    let model = scope;
    let answered = taken(&model, &model.init_states()[0], arrives_at(0));
    let moved = taken(&model, &answered, |event| matches!(event, Event::Timer { .. }));
    let all = moved.connections().expect("expected the scope to have connections");
    assert_eq!(all.streams().len(), 2, "the server still reads from the old one");
    assert_eq!(all.stream(FIRST).and_then(|old| old.under_way_to(CLIENT)), None);
    // The server reads the old connection to its end, and then the connection is removed.
    let closed = taken(&model, &moved, arrives_at(0));
    assert_eq!(office(&closed, 0).map(|office| read(&office.heard)), Some((vec![1], true)));
    assert_eq!(closed.connections().map(|all| all.streams().len()), Some(1));
}

#[test]
fn a_close_by_the_peer_arrives_after_all_earlier_messages() {
    let mut closing = scope(2, 0);
    closing.config.server = 1;
    let read = all(closing, |world| writer(world).map(|writer| read(&writer.heard)));
    assert_eq!(read, [(vec![], false), (vec![1], false), (vec![1], true)].map(Some));
}

#[test]
fn a_crash_cuts_connections_and_a_down_node_refuses_new_ones() {
    let scope = Scope { crashes: 1, comeback: RestartPolicy::Later, ..scope(1, 1) };
    let model = scope;
    let crash =
        |at| move |event: &Event<Post>| matches!(event, Event::Crash { node, .. } if *node == NodeId(at));
    let init = model.init_states().remove(0);
    let crashed = taken(&model, &init, crash(0));
    let closed = taken(&model, &crashed, learns(CLIENT));
    assert_eq!(writer(&closed).map(|writer| writer.on), Some(FIRST.next()));
    // The client moves to server 1, which is down.
    let crashed = taken(&model, &taken(&model, &init, crash(1)), cuts);
    let refused = taken(&model, &crashed, learns(CLIENT));
    let closed =
        taken(&model, &refused, |event| *event == Event::Close { node: CLIENT, connection: FIRST.next() });
    assert_eq!(writer(&closed).map(|writer| writer.heard.len()), Some(2));
}

#[test]
fn a_client_receives_no_requests_and_does_not_restart() {
    let mut scope = Scope { crashes: 1, ..scope(1, 0) };
    scope.requests = vec![Member::Server(())];
    for comeback in [RestartPolicy::AtOnce, RestartPolicy::Later] {
        let model = Scope { comeback, ..scope.clone() };
        let init = model.init_states().remove(0);
        let mut events = Vec::new();
        model.actions(&init, &mut events);
        let asked = events.iter().filter(|event| matches!(event, Event::Request { .. }));
        assert_eq!(asked.filter_map(Event::node).collect::<Vec<_>>(), [NodeId(0), NodeId(1)]);
        let gone = taken(&model, &init, |event| *event == Event::Crash { node: CLIENT, keep: 0 });
        assert!(writer(&gone).is_none());
        assert!(model.next_state(&gone, Event::Restart { node: CLIENT }).is_none());
        let read = taken(&model, &gone, arrives_at(0));
        assert_eq!(
            office(&read, 0).map(|office| office.heard.len()),
            Some(1),
            "messages sent before the crash still arrive"
        );
    }
}

#[test]
fn timers_have_budgets_for_each_role() {
    let mut impatient = scope(1, 0);
    impatient.timers = [(Member::Client(()), 0), (Member::Server(()), 5)].into();
    assert_eq!(all(impatient, |world| writer(world).map(|writer| writer.on.number)), [Some(0)]);
}

fn check(scope: Scope<Post, Order>) -> Report<Posts> {
    search(&scope, &Options::default())
}

#[test]
fn a_search_with_connections_takes_every_kind_of_event_and_drops_no_dead_messages() {
    let mut scope = Scope { crashes: 1, ..scope(2, 1) };
    scope.timers = [(Member::Client(()), 1)].into();
    let text = scope.to_string();
    assert!(text.contains("ordered connections, 1 cut"), "{text}");
    let report = check(scope);
    assert!(report.ended.is_complete());
    assert!(report.unhit().is_empty(), "never taken: {:?}", report.unhit());
    assert!(report.remarks.reductions.is_empty() && report.remarks.failures.is_empty());
}

#[test]
fn a_trace_with_a_broken_connection_shows_servers_and_clients_and_replays() {
    let model = scope(2, 1);
    let init = model.init_states().remove(0);
    let mut run = Run::<Posts> { init: init.clone(), steps: Vec::new() };
    for is in [
        &arrives_at(0) as &dyn Fn(&Event<Post>) -> bool,
        &cuts,
        &learns(CLIENT),
        &arrives_at(1),
        &learns(NodeId(0)),
    ] {
        let mut events = Vec::new();
        model.actions(run.last(), &mut events);
        let event = events.into_iter().find(is).expect("expected an enabled event");
        let next =
            model.next_state(run.last(), event.clone()).expect("expected the event to have a successor");
        run.steps.push((event, next));
    }
    let form = Form::serde();
    let trace = Recorder::new(&model, form).trace(&run.init, &run.steps, CheckInfo::default());
    let trace = Trace::from_json(&trace.to_json()).expect("expected the trace to parse");
    verify(&model, &form, &trace).expect("expected the trace to verify");
    let drawn = trace.harness.expect("expected the trace to have a harness section");
    let lanes: Vec<_> = drawn.actors.iter().map(|lane| lane.name.as_str()).collect();
    assert_eq!(lanes, ["server 0", "server 1", "client 0"]);
    let labels: Vec<_> = drawn.steps.iter().map(|step| step.label.as_str()).collect();
    assert_eq!(
        labels[2..4],
        ["connection 0 of client 0 breaks", "client 0 learns that its connection 0 is closed"]
    );
    assert_eq!(labels[5], "server 0 learns that connection 0 of client 0 is closed");
    // Two messages are dropped: the receipt and the second letter.
    assert_eq!(drawn.messages.iter().filter(|message| message.fate == Delivery::Dropped).count(), 2);
}

#[test]
fn a_message_that_is_lost_at_once_is_drawn_from_the_step_that_sends_it() {
    let model = scope(1, 1);
    let init = model.init_states().remove(0);
    let cut = taken(&model, &init, cuts);
    let read = model.next_steps(&cut).into_iter().find(|(event, _)| arrives_at(0)(event)).unwrap();
    let steps = [(Event::Cut { connection: FIRST }, cut), read];
    let trace = Recorder::new(&model, Form::serde()).trace(&init, &steps, CheckInfo::default());
    let receipts = trace.harness.unwrap().messages.into_iter().filter(|message| message.kind == "Receipt");
    assert_eq!(
        receipts.map(|receipt| (receipt.sent, receipt.fate)).collect::<Vec<_>>(),
        [(2, Delivery::Dropped)]
    );
}

#[test]
fn once_faults_stop_both_ends_of_a_broken_connection_drain_it_and_see_it_close() {
    let is_settled = |_: &Posts, world: &In| {
        let read_all = |at| office(world, at).is_some_and(|office| office.heard.len() == 3 - usize::from(at));
        read_all(0) && read_all(1)
    };
    let timers = LivenessTimers { rounds: 1, seldom: Member::Client(()), links_stay_down: false, is_settled };
    let model = scope(2, 1);
    let init = model.init_states().remove(0);
    assert!(!model.settles(&init, &timers), "without a cut the client never reconnects");
    assert!(model.settles(&taken(&model, &init, cuts), &timers));
}
