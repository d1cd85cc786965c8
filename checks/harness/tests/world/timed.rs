//! Timed runs: when things happen, and that they are steps of the world.

use crate::world::letters;
use quorate::prelude::*;
use quorate::simulate::Random;
use quorate::trace::Trace;
use quorate::world::timed::{Deadline, Incident, Plan, Route, Timed};
use quorate::world::{Event, Member};
use serde::{Deserialize, Serialize};
use std::time::Duration;

include!("../../snippets/tickets.rs");
include!("../../snippets/mapping.rs");

const A: NodeId = NodeId(0);
const B: NodeId = NodeId(1);

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Does as it is told. Its disk counts writes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Probe {
    received: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Do {
    Send(u8),
    Write,
    Arm,
    Cancel,
}

impl Machine for Probe {
    type Config = ();
    type Message = u8;
    type Write = u8;
    type Durable = u8;
    type Request = Do;
    type Response = (Duration, usize);
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, _: &u8) -> Self {
        Probe { received: Vec::new() }
    }

    fn persist(writes: &mut u8, count: &u8) {
        *writes += count;
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if let Input::Request { id, .. } = input {
            let choice = effects.choose(1_000);
            effects.reply(id, (effects.now(), choice));
        }

        match input {
            Input::Start => {}
            Input::Request { request: Do::Send(number), .. } => effects.send(B, number),
            Input::Request { request: Do::Arm, .. } => effects.set_timer(()),
            Input::Request { request: Do::Cancel, .. } => effects.cancel_timer(()),
            Input::Request { request: Do::Write, .. } => {
                effects.persist(1);
                effects.barrier();
                effects.publish(());
            }
            Input::Message { message, .. } => self.received.push(message),
            Input::Timer(()) => effects.publish(()),
        }
    }
}

/// Messages take 10 ms, syncs 20 ms, and the timer 100 ms.
fn exact<G: Ghost<Probe>>(world: Scope<Probe, G>) -> Timed<Probe, G> {
    Timed::new(world).latency(ms(10)..ms(10)).syncs(ms(20)..ms(20)).timers(|_, (), _| ms(100))
}

fn probes() -> Timed<Probe> {
    exact(World::of::<Probe>(2))
}

/// The requests go to node A. Each fault has its beginning and its end.
fn plan(requests: &[(u64, Do)], faults: &[(u64, u64, Incident<Probe>)]) -> Plan<Probe> {
    let mut plan = Plan::new(0, ms(1_000));
    for (at, request) in requests {
        plan.request(ms(*at), A, *request);
    }
    for (from, to, fault) in faults {
        plan.add(ms(*from), ms(to - from), fault.clone());
    }
    plan
}

/// The times of the steps of one kind, in milliseconds.
fn times(kind: &str, requests: &[(u64, Do)], faults: &[(u64, u64, Incident<Probe>)]) -> Vec<u64> {
    let harness = probes().trace(&plan(requests, faults)).harness.unwrap();
    assert_eq!(harness.check.panic, None);

    let steps = harness.steps.iter().filter(|step| step.kind == kind);
    steps.map(|step| step.extra["time"].as_u64().unwrap() / 1_000_000).collect()
}

#[test]
fn faults_of_a_link_delay_or_lose_only_its_messages() {
    let arrivals = |fault| times("deliver", &[(100, Do::Send(1)), (600, Do::Send(2))], &[(50, 500, fault)]);
    assert_eq!(arrivals(Incident::Stall(Route::one_way([B], [A]))), [110, 610]);
    assert_eq!(arrivals(Incident::Stall(Route::between([B], [A]))), [510, 610]);
    assert_eq!(arrivals(Incident::Loss(Route::one_way([A], [B]))), [610]);
    assert_eq!(arrivals(Incident::SlowLinks(Route::one_way([A], [B]), ms(70))), [180, 610]);
    assert_eq!(arrivals(Incident::Pause(B)), [500, 610]);
}

#[test]
fn a_fault_also_meets_the_messages_that_are_in_flight() {
    let link = || Route::one_way([A], [B]);
    let arrivals = |faults: &[_]| times("deliver", &[(100, Do::Send(1))], faults);
    assert_eq!(arrivals(&[(105, 300, Incident::Stall(link()))]), [300]);
    assert_eq!(arrivals(&[(50, 300, Incident::Stall(link())), (200, 400, Incident::Stall(link()))]), [400]);
    assert!(arrivals(&[(105, 300, Incident::Loss(link()))]).is_empty());
    assert_eq!(arrivals(&[(105, 110, Incident::Loss(link()))]), [110]);
}

/// What node B has received by the end of the run.
fn received(scope: Scope<Probe>, plan: &Plan<Probe>) -> String {
    let show = Deadline::<Probe>::new("received", "shows the messages", ms(900), |at| {
        Err(at.world.machine(B).map_or("down".to_owned(), |probe| format!("{:?}", probe.received)))
    });
    let reason = exact(scope).deadline(show).run(plan).failures.remove(0).reason;
    reason.strip_prefix("after 0.900 s, ").unwrap().to_owned()
}

#[test]
fn only_a_fifo_link_loses_its_messages_when_the_receiver_restarts() {
    let faults = [(50, 500, Incident::Stall(Route::one_way([A], [B]))), (200, 300, Incident::Crash(B))];
    let plan = plan(&[(100, Do::Send(1)), (400, Do::Send(2))], &faults);

    assert_eq!(received(World::of::<Probe>(2).fifo(0), &plan), "[2]");
    assert_eq!(received(World::of::<Probe>(2).lossy(0, 0), &plan), "[1, 2]");
}

#[test]
fn a_loss_spares_a_message_that_waits_behind_a_stalled_one() {
    let link = || Route::one_way([A], [B]);
    let with_loss = |from, to| {
        let faults = [(109, 300, Incident::Stall(link())), (from, to, Incident::Loss(link()))];
        plan(&[(100, Do::Send(1)), (105, Do::Send(2))], &faults)
    };
    let fifo = || World::of::<Probe>(2).fifo(0);

    assert_eq!(received(fifo(), &with_loss(112, 200)), "[1, 2]");

    // The second message waits for nothing if the link has no order, or if the first is lost.
    assert_eq!(received(World::of::<Probe>(2).lossy(0, 0), &with_loss(112, 200)), "[1]");
    assert_eq!(received(fifo(), &with_loss(109, 200)), "[]");

    // Both are due again during this loss.
    assert_eq!(received(fifo(), &with_loss(112, 400)), "[]");
}

#[test]
fn a_second_stall_does_not_meet_a_message_that_waits_behind_a_stalled_one() {
    let link = || Route::one_way([A], [B]);
    let faults = [
        (109, 200, Incident::Stall(link())),
        (112, 300, Incident::Stall(link())),
        (190, 210, Incident::Loss(link())),
    ];
    let plan = plan(&[(100, Do::Send(1)), (105, Do::Send(2))], &faults);

    assert_eq!(received(World::of::<Probe>(2).fifo(0), &plan), "[]");
    assert_eq!(received(World::of::<Probe>(2).lossy(0, 0), &plan), "[2]");
}

#[test]
fn a_stalled_message_from_before_a_crash_shields_no_later_one() {
    let link = || Route::one_way([A], [B]);
    let faults = [
        (101, 102, Incident::Crash(B)),
        (109, 300, Incident::Stall(link())),
        (112, 200, Incident::Loss(link())),
    ];
    let plan = plan(&[(100, Do::Send(1)), (105, Do::Send(2))], &faults);

    assert_eq!(received(World::of::<Probe>(2).fifo(0), &plan), "[]");
}

#[test]
fn only_fifo_links_keep_the_order() {
    let slow = Incident::SlowLinks(Route::one_way([A], [B]), ms(500));
    let plan = plan(&[(10, Do::Send(1)), (30, Do::Send(2))], &[(0, 20, slow)]);
    let is_ordered = |scope: Scope<Probe>| {
        let world = scope.claim(|claims| {
            claims.always("ordered", "in order", |_, world| world.machine(B).unwrap().received.is_sorted());
        });
        exact(world).run(&plan).is_green()
    };
    assert!(is_ordered(World::of::<Probe>(2).fifo(0)));
    assert!(!is_ordered(World::of::<Probe>(2)));
}

#[test]
fn writes_during_a_sync_share_the_next() {
    let writes = [(100, Do::Write), (105, Do::Write), (110, Do::Write)];
    assert_eq!(times("sync", &writes, &[]), [120, 140, 140]);
    assert_eq!(times("sync", &writes, &[(0, 400, Incident::SlowDisks(vec![A], ms(200)))]), [320, 420, 420]);
}

#[test]
fn a_timer_runs_on_its_nodes_clock_until_it_is_reset_or_cancelled() {
    assert_eq!(times("timer", &[(100, Do::Arm), (150, Do::Arm)], &[]), [250]);
    assert!(times("timer", &[(100, Do::Arm), (150, Do::Cancel)], &[]).is_empty());

    let firings = |fault| times("timer", &[(100, Do::Arm)], &[(150, 500, fault)]);
    assert_eq!(firings(Incident::Drift(A, 50)), [250]);
    assert_eq!(firings(Incident::Drift(A, 200)), [175]);
    assert_eq!(firings(Incident::Pause(A)), [500]);
    assert!(firings(Incident::Crash(A)).is_empty());
}

#[test]
fn a_request_waits_for_the_end_of_overlapping_crashes() {
    let crashes = [(50, 300, Incident::Crash(A)), (200, 400, Incident::Crash(A))];
    assert_eq!(times("restart", &[], &crashes), [0, 0, 400]);
    assert_eq!(times("request", &[(100, Do::Arm)], &crashes), [400]);
    assert_eq!(times("request", &[], &[(50, 300, Incident::Toggle(A, Do::Arm, Do::Cancel))]), [50, 300]);
}

#[test]
fn a_node_returns_with_the_disk_that_the_plan_names() {
    let disks = |fault| {
        let show = Deadline::<Probe>::new("disks", "shows the disks", ms(900), |at| {
            Err(format!("{:?}", [A, B].map(|node| at.world.node(node).durable())))
        });
        let plan = plan(&[(100, Do::Write), (300, Do::Write)], &[(500, 600, fault)]);
        probes().deadline(show).run(&plan).failures.remove(0).reason
    };
    assert_eq!(disks(Incident::Crash(A)), "after 0.900 s, [2, 0]");
    assert_eq!(disks(Incident::Wipe(A)), "after 0.900 s, [0, 0]");
    assert_eq!(disks(Incident::Restore { node: A, from: A, age: ms(300) }), "after 0.900 s, [1, 0]");
    assert_eq!(disks(Incident::Restore { node: B, from: A, age: ms(0) }), "after 0.900 s, [2, 2]");
}

fn is_soon_up() -> Deadline<Probe> {
    let is_up = Deadline::<Probe>::new("up", "a node is up within 200 ms", ms(200), |at| {
        at.world.machine(at.node).map(|_| ()).ok_or_else(|| format!("node {} is down", at.node))
    });
    is_up.for_each([A, B])
}

#[test]
fn a_deadline_waits_for_each_node_and_only_while_its_premise_holds() {
    let timed = probes().deadline(is_soon_up().when(|at| at.now < ms(700)));
    let in_turn = timed.run(&plan(&[], &[(100, 290, Incident::Crash(A)), (200, 390, Incident::Crash(B))]));
    assert!(in_turn.is_green(), "{in_turn}");
    assert_eq!(in_turn.claims[0].longest_wait, ms(190));

    assert!(timed.run(&plan(&[], &[(510, 990, Incident::Crash(B))])).is_green());
    let late = timed.run(&plan(&[], &[(100, 990, Incident::Crash(B))]));
    assert_eq!(late.failures[0].to_string(), "seed 0 violates up at 0.300 s: after 0.200 s, node 1 is down");
}

#[test]
fn claims_that_are_not_tested_are_named() {
    let world = World::of::<Probe>(2).claim(|claims| {
        claims.at_end("end", "never triggered", |_, _| false).when(|_, _| false);
    });
    let report = exact(world).deadline(is_soon_up().when(|_| false)).run(&plan(&[], &[]));
    assert!(!report.is_green() && report.failures.is_empty());
    assert!(report.outcome().caveats()[0].starts_with("not evaluated: end ("), "{report}");
}

#[test]
fn shortening_keeps_only_the_incidents_that_the_failure_needs() {
    let faults =
        [(100, 250, Incident::Crash(B)), (0, 50, Incident::Pause(A)), (200, 350, Incident::Crash(B))];
    let plan = plan(&[(10, Do::Write), (60, Do::Send(1)), (900, Do::Arm)], &faults);
    let timed = probes().deadline(is_soon_up());
    assert_eq!(
        timed.describe(&timed.shorten(&plan)),
        ["at 0.100 s, for 0.150 s: replica 1 is down", "at 0.200 s, for 0.150 s: replica 1 is down"]
    );

    let trace = Trace::from_json(&timed.trace(&plan).to_json()).unwrap();
    assert!(trace.description.ends_with("after 0.200 s, node 1 is down"), "{}", trace.description);
    let steps = trace.harness.unwrap().steps;
    assert!(steps.iter().all(|step| !step.extra.contains_key("idle")), "even the delivery changes a memory");
}

/// Whether a search would take the same step, with the same result. Requests and losses need budgets there.
fn is_step_of_the_world<M: quorate::world::Checkable, G: Ghost<M>>(step: &Step<M, G>) -> bool {
    if let Event::Request { node, .. } = step.event {
        let mut ghost = G::clone(step.before.ghost());
        step.seen().iter().for_each(|seen| ghost.observe(*node, seen));
        return ghost == **step.after.ghost();
    }

    step.model.next_state(step.before, step.event.clone()).is_some_and(|next| {
        next.nodes() == step.after.nodes()
            && next.network() == step.after.network()
            && next.connections() == step.after.connections()
            && next.ghost() == step.after.ghost()
    })
}

#[test]
fn each_step_is_one_of_the_world() {
    let scope = World::of::<Probe>(2).ghost::<Calls<Do, (Duration, usize)>>().timer((), 1).crashes(1);
    let timed = exact(scope.through_bytes().claim(|claims| {
        claims.every_step("same", "a search takes the same step", is_step_of_the_world);
        claims.always("clocks", "the clocks agree", |_, world| world.now(A) == world.now(B));
        quorate::world::suffix_lost(claims);
    }));

    quorate::test::timed_runs(
        &timed,
        (0..20).map(|seed| {
            let mut random = Random::new(seed);
            let mut plan = Plan::new(seed, ms(1_000));
            for request in [Do::Send(1), Do::Write, Do::Write, Do::Arm].repeat(4) {
                plan.request(random.duration(ms(0)..ms(500)), A, request);
            }
            for fault in [Incident::Crash(A), Incident::Crash(B), Incident::Pause(A)] {
                plan.add(random.duration(ms(0)..ms(500)), ms(100), fault);
            }
            plan
        }),
    );
}

#[test]
fn a_crash_breaks_connections_and_the_other_end_learns_of_it() {
    let world = letters::scope(3, 0).crashes(1).claim(|claims| {
        claims.every_step("same", "a search takes the same step", is_step_of_the_world);
        claims.sometimes("closed", "the client has a receipt, and then sees the close", |_, world| {
            let Some(Member::Client(writer)) = world.machine(NodeId(2)) else { return false };
            matches!(writer.heard[..], [letters::Line::Receipt { .. }, .., letters::Line::Closed(_)])
        });
    });

    let mut plan = Plan::new(0, ms(1_000));
    plan.add(ms(100), ms(100), Incident::Crash(A));
    quorate::test::timed_runs(&Timed::new(world).timers(|_, _, _| ms(5_000)), [plan]);
}

#[test]
fn refinement_is_checked_along_a_timed_run() {
    let timed =
        |config| Timed::new(World::of::<Tickets>(1).ghost::<Issued>().config(config)).refining(Mapped);
    let plans = (0..10).map(|seed| {
        let mut plan = Plan::new(seed, ms(100));
        plan.request(ms(10), A, Take).request(ms(50), A, Take).request(ms(60), A, Take);
        plan.add(Duration::from_micros(10_500), ms(10), Incident::Crash(A));
        plan
    });

    quorate::test::timed_runs(&timed(Config::Careful), plans.clone());
    let mut failures = plans.flat_map(|plan| timed(Config::Hasty).run(&plan).failures);
    assert_eq!(failures.next().unwrap().claim, "refines");
}

#[test]
fn a_timer_without_a_duration_is_reported() {
    let report = Timed::new(World::of::<Probe>(2)).run(&plan(&[(10, Do::Arm)], &[]));
    assert_eq!(report.failures[0].reason, "the timer () has no duration: add `.timers(…)`");
}

#[test]
#[should_panic(expected = "the plan names node 7, but ids are below 2")]
fn a_plan_with_an_unknown_node_is_refused() {
    let _ = probes().run(&plan(&[], &[(0, 1, Incident::Pause(NodeId(7)))]));
}
