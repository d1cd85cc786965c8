//! Timed runs: what time alone can break, what a pass leaves open, and timed runs as registered checks.

use quorate::foreign::caught;
use quorate::prelude::*;
use quorate::registry::TimedRuns;
use quorate::trace::Trace;
use quorate::world::timed::{Deadline, Incident, Plan, Route, Timed};
use quorate::world::{Clock, CrashLoss};
use std::time::Duration;

const NODE: NodeId = NodeId(0);
const NEVER: u64 = 1_000_000;

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Holds a request for a while, and then replies.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Server {
    delay_ms: u64,
    held: Option<(RequestId, Duration)>,
}

impl Machine for Server {
    type Config = u64;
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(delay_ms: &u64, _: NodeId, (): &()) -> Self {
        Server { delay_ms: *delay_ms, held: None }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if let Input::Request { id, .. } = input {
            self.held = Some((id, effects.now()));
            effects.set_timer(());
        } else if let Some((id, _)) = self.held.take() {
            effects.reply(id, ());
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Stopwatch {
    now: Duration,
    asked_at: Option<Duration>,
}

impl Ghost<Server> for Stopwatch {
    fn observe(&mut self, _: NodeId, seen: &Observation<Server>) {
        self.asked_at = matches!(seen, Observation::Requested { .. }).then_some(self.now);
    }

    fn observe_tick(&mut self, _: NodeId, now: Duration) {
        self.now = now;
    }
}

fn server(delay_ms: u64) -> Scope<Server, Stopwatch> {
    Scope::new("server", 1, delay_ms)
}

fn timed(world: Scope<Server, Stopwatch>) -> Timed<Server, Stopwatch> {
    Timed::new(world).timers(|server, (), _| ms(server.delay_ms))
}

fn answered_within(limit_ms: u64, scope: Scope<Server, Stopwatch>) -> Timed<Server, Stopwatch> {
    let deadline = Deadline::<Server, Stopwatch>::new("answered", "it answers in time", ms(limit_ms), |at| {
        if at.world.ghost().asked_at.is_none() { Ok(()) } else { Err("there is no reply".to_owned()) }
    });
    timed(scope).deadline(deadline)
}

fn request_at(at_ms: u64) -> Plan<Server> {
    let mut plan = Plan::new(0, ms(5_000));
    plan.request(ms(at_ms), NODE, ());
    plan
}

#[test]
fn requests_that_only_the_scope_has_fail_the_check() {
    let timed = |delay_ms| answered_within(1_000, server(delay_ms).requests([()]));
    let empty = |seed| Plan::new(seed, ms(5_000));
    assert!(!timed(NEVER).run(&empty(0)).is_green());
    assert!(!timed(NEVER).run(&request_at(6_000)).is_green());

    let direct = caught(|| drop(quorate::test::timed_runs(&timed(NEVER), (0..20).map(empty))));
    let registered =
        caught(|| drop(quorate::test::check(TimedRuns::new("toy", "mute", timed(NEVER), empty))));
    for message in [direct.unwrap_err(), registered.unwrap_err()] {
        assert!(message.contains("does not send the requests of the scope"), "{message}");
    }

    // A drawn plan may lack requests, as long as another has some.
    quorate::test::timed_runs(&timed(1), [empty(0), request_at(10)]);
}

#[test]
fn an_open_wait_and_a_deadline_that_never_waited_are_bounds() {
    let caveats = |times_ms: &[u64]| {
        let plans = times_ms.iter().copied().map(request_at);
        quorate::test::timed_runs(&answered_within(5_000, server(2_000)), plans).outcome().caveats()
    };
    assert_eq!(
        caveats(&[1_000, 4_000]),
        ["not tried: the rest of 1 wait of answered (still open at the end of a run, for up to 1.000 s)"]
    );
    assert_eq!(caveats(&[NEVER]), ["not tried: the time limit of answered (it never waited)"]);
    assert!(caveats(&[1_000]).is_empty());
}

#[test]
#[should_panic(expected = "every wait of answered was still open at the end of its run")]
fn a_deadline_that_outlasts_every_run_fails_the_check() {
    quorate::test::timed_runs(&answered_within(5_000, server(NEVER)), [request_at(1_000)]);
}

#[test]
fn a_crash_that_only_the_scope_has_fails_the_check() {
    let timed = || answered_within(1_000, server(1).crashes(1));
    let crashing_at = |at_ms| {
        let mut plan = request_at(10);
        plan.add(ms(at_ms), ms(10), Incident::Crash(NODE));
        plan
    };
    assert!(!timed().run(&crashing_at(NEVER)).is_green());

    let direct = caught(|| drop(quorate::test::timed_runs(&timed(), [request_at(10)])));
    let runs = TimedRuns::new("toy", "calm", timed(), |_| request_at(10));
    for message in [direct.unwrap_err(), caught(|| drop(quorate::test::check(runs))).unwrap_err()] {
        assert!(message.contains("the scope has crashes, but no plan does"), "{message}");
    }

    let report = quorate::test::timed_runs(&timed(), [request_at(10), crashing_at(100)]);
    assert!(report.outcome().caveats().is_empty(), "{report}");
}

#[test]
fn each_fault_of_a_scope_needs_its_own_kind_of_incident() {
    let one_way = || Route::one_way([NODE], [NodeId(1)]);
    let both_ways = || Route::between([NODE], [NodeId(1)]);
    let incidents = [
        Incident::Crash(NODE),
        Incident::Wipe(NODE),
        Incident::Loss(one_way()),
        Incident::Stall(one_way()),
        Incident::Stall(both_ways()),
        Incident::Loss(Route::between([NODE], [NODE])),
        Incident::Pause(NODE),
    ];
    // One letter for each incident: whether a plan with only that one passes.
    let passes = |scope| {
        let timed = answered_within(1_000, Scope { replicas: 2, ..scope });
        let letter = |incident: &Incident<Server>| {
            let mut plan = request_at(10);
            plan.length = ms(200);
            plan.add(ms(100), ms(10), incident.clone());
            if timed.run(&plan).is_green() { '+' } else { '-' }
        };
        String::from_iter(incidents.iter().map(letter))
    };

    assert_eq!(passes(server(1).timer((), 3)), "+++++++");
    assert_eq!(passes(server(1).crashes(1)), "+------");
    assert_eq!(passes(Scope { crash_takes: CrashLoss::Disk, ..server(1).crashes(1) }), "-+-----");
    assert_eq!(passes(server(1).lossy(1, 0)), "--+----");
    assert_eq!(passes(server(1).fifo(1)), "--+----");
    assert_eq!(passes(Scope { links: 1, ..server(1) }), "--+++--");
    assert_eq!(passes(server(1).partitions(1)), "----+--");
    assert_eq!(passes(server(1).lossy(0, 1)), "-------");
    assert_eq!(passes(Scope { crash_within: true, ..server(1).crashes(1) }), "-------");
}

#[test]
fn a_reply_is_in_time_up_to_its_deadline_and_no_later() {
    for at_ms in 1_000..1_010 {
        let run = |delay_ms| answered_within(2, server(delay_ms)).run(&request_at(at_ms));
        assert!(run(2).is_green());
        assert_eq!(run(2).claims[0].longest_wait, ms(2));
        assert_eq!(run(3).failures[0].at, ms(at_ms + 2));
        assert_eq!(run(8).failures[0].at, ms(at_ms + 2));
    }
}

#[test]
fn polling_sees_only_the_polls() {
    let run = |delay_ms| answered_within(2, server(delay_ms)).polling(ms(100)).run(&request_at(1_001));
    assert!(run(199).is_green());
    assert_eq!(run(200).failures[0].at, ms(1_200));
}

#[test]
fn time_alone_breaks_a_lease() {
    let lease = |delay_ms| {
        timed(server(delay_ms).claim(|claims| {
            claims.always("valid", "a lease lasts 1 s", |_, world| {
                world
                    .machine(NODE)
                    .unwrap()
                    .held
                    .is_none_or(|(_, since)| world.now(NODE) <= since + ms(1_000))
            });
        }))
    };
    let plan = request_at(1);
    assert!(lease(1_000).run(&plan).is_green());
    assert_eq!(lease(1_001).run(&plan).failures[0].at, ms(1_002));
    assert_eq!(lease(3_000).run(&plan).failures[0].at, ms(1_010));
    assert_eq!(lease(3_000).polling(ms(NEVER)).run(&plan).failures[0].at, ms(3_001));

    let harness = lease(3_000).trace(&plan).harness.unwrap();
    assert_eq!(harness.steps[harness.check.at.unwrap()].kind, "tick");
}

#[test]
fn a_ghost_knows_its_nodes_time_at_each_step() {
    let world = server(100).claim(|claims| {
        claims.always("current", "the ghost has the time", |_, world| world.ghost().now == world.now(NODE));
        claims.sometimes("exact", "it times a request", |_, world| world.ghost().asked_at == Some(ms(14)));
    });
    let mut plan = request_at(7);
    plan.add(ms(0), ms(50), Incident::Drift(NODE, 200));
    quorate::test::timed_runs(&timed(world), [plan]);
}

/// Counts seconds. At most one second begins while a request waits.
struct Punctual;

#[derive(Clone, Copy, PartialEq, Debug)]
enum Act {
    Tick,
    Ask,
    Answer,
}

impl Model for Punctual {
    type State = (u64, Option<u64>);
    type Action = Act;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(0, None)]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<Act>) {
        actions.extend([Act::Tick, Act::Ask, Act::Answer]);
    }

    fn next_state(&self, &(now, asked): &Self::State, action: Act) -> Option<Self::State> {
        match action {
            Act::Tick => asked.is_none_or(|asked| asked == now).then_some((now + 1, asked)),
            Act::Ask => Some((now, Some(now))),
            Act::Answer => Some((now, None)),
        }
    }
}

impl Spec for Punctual {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("tick"), Kind("call")]
    }

    fn kind(&self, action: &Act) -> Kind {
        Kind(if *action == Act::Tick { "tick" } else { "call" })
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Refines for Punctual {
    type Machine = Server;
    type Ghost = Stopwatch;
    type Abstract = Punctual;

    fn specification(&self) -> &Punctual {
        self
    }

    fn abstraction(&self, _: &[&()], ghost: &Stopwatch) -> (u64, Option<u64>) {
        (ghost.now.as_secs(), ghost.asked_at.map(|asked| asked.as_secs()))
    }

    fn witness(&self, _: NodeId, seen: &Observation<Server>, _: &Stopwatch, walk: &mut Walk<'_, Punctual>) {
        match seen {
            Observation::Requested { .. } => walk.take(Act::Ask),
            Observation::Replied { .. } => walk.take(Act::Answer),
            _ => {}
        }
    }

    fn witness_tick(&self, _: NodeId, _: Duration, _: &Stopwatch, walk: &mut Walk<'_, Punctual>) {
        walk.take(Act::Tick);
    }

    fn same(&self, wanted: &Act, named: &Act) -> bool {
        wanted == named
    }
}

/// The server answers when its timer fires.
impl Describes<Server> for Punctual {
    fn map_input(&self, _: NodeId, input: &Input<Server>, walk: &mut Walk<'_, Punctual>) {
        match input {
            Input::Request { .. } => walk.take(Act::Ask),
            Input::Timer(()) => walk.take(Act::Answer),
            _ => {}
        }
    }

    fn tick_action(&self, _: NodeId, _: Duration) -> Option<Act> {
        Some(Act::Tick)
    }
}

#[test]
fn a_mapping_sees_the_inputs_of_a_world_with_a_clock_and_of_a_timed_run() {
    let scope = |delay_ms| Scope::<Server>::new("server", 1, delay_ms);
    let searched = scope(0).requests([()]).timer((), 1).clock(Clock::new(1, ms(1_000)));
    quorate::test::complete(searched.following(Punctual));

    let failures = |delay_ms| {
        let timed = Timed::new(scope(delay_ms)).timers(|server: &Server, (), _| ms(server.delay_ms));
        timed.following(Punctual).ticks(ms(1_000)).run(&request_at(1_500)).failures
    };
    assert!(failures(900).is_empty());
    assert_eq!(failures(2_000)[0].at, ms(3_000));
}

#[test]
fn one_mapping_with_a_clock_serves_a_search_and_timed_runs() {
    let searched = server(0).requests([()]).timer((), 1).clock(Clock::new(1, ms(1_000)));
    quorate::test::complete(searched.refining(Punctual));

    let refining = |delay_ms| timed(server(delay_ms)).refining(Punctual);
    let plan = request_at(1_500);
    quorate::test::timed_runs(&refining(900).ticks(ms(1_000)), [plan.clone()]);
    quorate::test::timed_runs(&refining(900).ticks(ms(1_000)).polling(ms(NEVER)), [plan.clone()]);

    let late = refining(2_000).ticks(ms(1_000));
    let failure = late.run(&plan).failures.remove(0);
    assert_eq!((failure.claim, failure.at), ("refines", ms(3_000)));
    assert!(late.trace(&plan).description.contains("at a tick"));

    // Without a period, the mapping counts a second for 10 ms.
    assert_eq!(refining(900).run(&plan).failures[0].at, ms(10));
}

#[test]
fn the_result_names_the_bounds_that_it_ignored() {
    let run = |scope| answered_within(10, Scope { replicas: 2, ..scope }).run(&request_at(0));
    assert!(run(server(1).lossy(0, 0).slow_disk()).ignored.is_empty());
    assert_eq!(run(server(1)).ignored, ["lost messages", "duplicates"]);
    assert_eq!(
        run(server(1).fifo(0).requests([()]).timer((), 1).crashes(1).partitions(1).bound("any", |_| true))
            .ignored,
        ["requests", "timer budgets", "custom bound"]
    );
    assert!(run(server(1)).to_string().contains("not tried: the scope's lost messages, duplicates ("));
}

/// A pause of as many milliseconds as the seed delays the reply, so seeds above 50 fail.
pub(crate) fn paused(protocol: &str, seeds: std::ops::Range<u64>) -> quorate::check::Check {
    paused_runs(protocol).seeds(seeds).into()
}

fn paused_runs(protocol: &str) -> TimedRuns<Server, Stopwatch> {
    TimedRuns::new(protocol, "paused", answered_within(51, server(5).timer((), 1)), |seed| {
        let mut plan = request_at(10);
        plan.add(ms(11), ms(seed), Incident::Pause(NODE));
        plan
    })
}

#[test]
fn registered_timed_runs_take_their_seeds_from_the_command_line() {
    let mut registry = Registry::new("toys", "A server.");
    registry.add(paused("toy", 0..20));
    let folder = tempfile::tempdir().unwrap();
    let traces = folder.path().join("traces");
    let run = |arguments: &[&str], code, part: &str| {
        let mut text = Vec::new();
        let arguments = [&["toys"], arguments, &["--traces", traces.to_str().unwrap()]].concat();
        let exit = quorate::cli::run(&registry, arguments, &mut text, false);
        let text = String::from_utf8(text).unwrap();
        assert!(exit == code && text.contains(part), "{exit}: {text}");
        println!("{text}");
    };

    run(&["check"], 0, "not tried: the scope's timer budgets");
    run(&["check", "--seeds", "40..60"], 1, "reproduce: toys check toy --seeds 51..52");

    let file = traces.join("toy-paused-timed-answered.itf.json");
    assert_eq!(Trace::load(&file).unwrap().harness.unwrap().check.protocol, "toy");
    run(&["replay", file.to_str().unwrap()], 0, "the time is up");

    run(&["check", "--seeds", "50..51", "-v"], 0, "longest wait of answered: 0.051 s");
    assert!(!file.exists());
}

#[test]
fn registered_timed_runs_fail_without_the_expected_violation_or_without_runs() {
    quorate::test::check(paused_runs("toy").seeds(0..60).planted("slow"));
    for runs in [paused_runs("toy").violated("answered"), paused_runs("toy").seeds(0..0)] {
        assert!(caught(|| drop(quorate::test::check(runs))).is_err());
    }
}
