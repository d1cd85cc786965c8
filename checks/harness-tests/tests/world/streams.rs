//! Connections between clients and servers: ordered, and cut at any moment.

use crate::letters::{Line, Office, Order, Post, Writer, scope};
use quorate::{
    engine::{Options, Report, search},
    trace::{CheckInfo, Delivery, Form, Recorder, Trace, verify},
    verdict::Run,
    world::{Event, LivenessTimers, Member, NetworkKind, RestartPolicy, Scope, World, WorldModel},
};
use quorate_machine::{Connection, NodeId};
use stateright::Model;

type Posts = WorldModel<Post, Order>;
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

/// The letters, or the receipts, of the first connection that an end has read, and whether it was told of the end.
fn read(heard: &[Line]) -> (Vec<u8>, bool) {
    let numbers = heard.iter().filter_map(|line| match line {
        Line::Letter { on: FIRST, number } | Line::Receipt { on: FIRST, number } => Some(*number),
        _ => None,
    });
    (numbers.collect(), heard.contains(&Line::Closed(FIRST)))
}

/// Every state of the scope, by what `see` makes of it: sorted, each once.
fn all<T: Ord>(scope: Scope<Post, Order>, see: impl Fn(&In) -> T) -> Vec<T> {
    let model = WorldModel::new(scope);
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
    let event = events.into_iter().find(is).expect("it is on offer");
    model.next_state(world, event).expect("it happens")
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
fn messages_of_one_connection_never_overtake() {
    for network in [NetworkKind::Monotone, NetworkKind::Lossy { drops: 1, duplicates: 1 }] {
        let scope = Scope { network, ..scope(3, 0) };
        let read = all(scope, |world| office(world, 0).map(|office| read(&office.heard)));
        let prefixes = [vec![], vec![1], vec![1, 2], vec![1, 2, 3]];
        assert_eq!(read, prefixes.map(|prefix| Some((prefix, false))));
    }
}

#[test]
fn a_cut_keeps_every_prefix_in_each_direction() {
    let told = |heard: &[Line]| {
        let (read, is_told) = read(heard);
        is_told.then_some(read.len())
    };
    let ends = all(scope(2, 1), |world| {
        let (office, writer) = (office(world, 0)?, writer(world)?);
        Some((told(&office.heard)?, told(&writer.heard)?))
    });
    // A receipt is written for what was read. The server may have read more than it can say after the cut.
    let every = [(0, 0), (1, 0), (1, 1), (2, 0), (2, 1), (2, 2)];
    assert_eq!(ends, [None].into_iter().chain(every.map(Some)).collect::<Vec<_>>());
}

#[test]
fn each_end_learns_of_a_cut_at_a_moment_of_its_own() {
    let told = all(scope(1, 1), |world| {
        let told = |heard: &[Line]| heard.contains(&Line::Closed(FIRST));
        (
            office(world, 0).is_some_and(|office| told(&office.heard)),
            writer(world).is_some_and(|writer| told(&writer.heard)),
        )
    });
    assert_eq!(told, [(false, false), (false, true), (true, false), (true, true)]);
}

#[test]
fn what_is_sent_after_a_cut_is_lost_and_what_was_under_way_is_not() {
    let model = WorldModel::new(scope(1, 1));
    let cut = taken(&model, &model.init_states()[0], cuts);
    let read = taken(&model, &cut, arrives_at(0));
    let stream = read.connections().and_then(|all| all.stream(FIRST)).expect("both ends still read");
    assert!(stream.is_cut() && stream.server() == NodeId(0));
    assert!(stream.under_way_to(CLIENT).is_some_and(|queue| queue.is_empty()), "the receipt is lost");
}

#[test]
fn a_late_letter_of_an_old_connection_arrives_after_the_new_one_was_used() {
    let late = |scope| all(scope, |world: &In| world.ghost().late);
    assert_eq!(late(scope(2, 0)), [None], "nobody moves");
    // The second letter may be the only one that is late, and the first one may be it, too.
    assert_eq!(late(scope(2, 1)), [None, Some(1), Some(2)]);
    // Nothing was cut: the client was impatient.
    let mut impatient = scope(2, 0);
    impatient.timers = [(Member::Client(()), 1)].into();
    assert_eq!(late(impatient), [None, Some(1), Some(2)]);
}

#[test]
fn a_client_reads_nothing_from_a_connection_that_it_gave_up() {
    let mut scope = scope(1, 0);
    scope.timers = [(Member::Client(()), 1)].into();
    let model = WorldModel::new(scope);
    let answered = taken(&model, &model.init_states()[0], arrives_at(0));
    let moved = taken(&model, &answered, |event| matches!(event, Event::Timer { .. }));
    let all = moved.connections().expect("the scope has connections");
    assert_eq!(all.streams().len(), 2, "the server still reads from the old one");
    assert_eq!(all.stream(FIRST).and_then(|old| old.under_way_to(CLIENT)), None);
    // The server reads the old connection to its end, and then it is forgotten.
    let told = taken(&model, &moved, arrives_at(0));
    assert_eq!(office(&told, 0).map(|office| read(&office.heard)), Some((vec![1], true)));
    assert_eq!(told.connections().map(|all| all.streams().len()), Some(1));
}

#[test]
fn an_end_that_is_closed_by_its_peer_reads_everything_before() {
    let mut closing = scope(2, 0);
    closing.config.server = 1;
    let read = all(closing, |world| writer(world).map(|writer| read(&writer.heard)));
    assert_eq!(read, [(vec![], false), (vec![1], false), (vec![1], true)].map(Some));
}

#[test]
fn a_crash_cuts_the_connections_of_its_node_and_one_to_a_node_that_is_down_is_refused() {
    let scope = Scope { crashes: 1, comeback: RestartPolicy::Later, ..scope(1, 1) };
    let model = WorldModel::new(scope);
    let crash =
        |at| move |event: &Event<Post>| matches!(event, Event::Crash { node, .. } if *node == NodeId(at));
    let init = model.init_states().remove(0);
    let crashed = taken(&model, &init, crash(0));
    let told = taken(&model, &crashed, learns(CLIENT));
    assert_eq!(writer(&told).map(|writer| writer.on), Some(FIRST.next()));
    // The client moves to server 1, which is down.
    let crashed = taken(&model, &taken(&model, &init, crash(1)), cuts);
    let refused = taken(&model, &crashed, learns(CLIENT));
    let told =
        taken(&model, &refused, |event| *event == Event::Close { node: CLIENT, connection: FIRST.next() });
    assert_eq!(writer(&told).map(|writer| writer.heard.len()), Some(2));
}

#[test]
fn a_client_is_not_asked_and_does_not_come_back() {
    let mut scope = Scope { crashes: 1, ..scope(1, 0) };
    scope.requests = vec![Member::Server(())];
    for comeback in [RestartPolicy::AtOnce, RestartPolicy::Later] {
        let model = WorldModel::new(Scope { comeback, ..scope.clone() });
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
            "what it had sent still arrives"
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
    search(&WorldModel::new(scope), &Options::default())
}

#[test]
fn every_kind_of_event_happens_and_no_message_counts_as_dead() {
    let mut scope = Scope { crashes: 1, ..scope(2, 1) };
    scope.timers = [(Member::Client(()), 1)].into();
    let text = scope.to_string();
    assert!(
        text.contains("ordered connections, 1 cut, dead messages kept, as there are connections"),
        "{text}"
    );
    let report = check(scope);
    assert!(report.ended.is_complete());
    assert!(report.unhit().is_empty(), "never taken: {:?}", report.unhit());
    assert!(report.remarks.reductions.is_empty() && report.remarks.failures.is_empty());
}

#[test]
fn a_run_with_a_cut_is_drawn_with_lanes_for_servers_and_clients_and_replays() {
    let model = WorldModel::new(scope(2, 1));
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
        let event = events.into_iter().find(is).expect("it is on offer");
        let next = model.next_state(run.last(), event.clone()).expect("it happens");
        run.steps.push((event, next));
    }
    let form = Form::serde();
    let trace = Recorder::new(&model, form).trace(&run.init, &run.steps, CheckInfo::default());
    let trace = Trace::from_json(&trace.to_json()).expect("it reads what it wrote");
    verify(&model, &form, &trace).expect("it is as it was recorded");
    let drawn = trace.harness.expect("it is ours");
    let lanes: Vec<_> = drawn.actors.iter().map(|lane| lane.name.as_str()).collect();
    assert_eq!(lanes, ["server 0", "server 1", "client 0"]);
    let labels: Vec<_> = drawn.steps.iter().map(|step| step.label.as_str()).collect();
    assert_eq!(
        labels[2..4],
        ["connection 0 of client 0 breaks", "client 0 learns that its connection 0 is gone"]
    );
    assert_eq!(labels[5], "server 0 learns that connection 0 of client 0 is gone");
    // The receipt and the second letter.
    assert_eq!(drawn.messages.iter().filter(|message| message.fate == Delivery::Dropped).count(), 2);
}

#[test]
fn once_nothing_fails_any_more_everything_is_read_and_every_end_hears_of_the_cut() {
    let is_settled = |_: &Posts, world: &In| {
        let read_all = |at| office(world, at).is_some_and(|office| office.heard.len() == 3 - usize::from(at));
        read_all(0) && read_all(1)
    };
    let calm = LivenessTimers { rounds: 1, seldom: Member::Client(()), links_stay_down: false, is_settled };
    let model = WorldModel::new(scope(2, 1));
    let init = model.init_states().remove(0);
    assert!(!model.settles(&init, &calm), "nothing was cut, so that nobody moves");
    assert!(model.settles(&taken(&model, &init, cuts), &calm));
}
