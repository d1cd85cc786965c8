//! Tests of checking third-party systems by replaying their events: searches, sampled tests of projections,
//! and long histories.

mod identities;

use crate::properties::graph::{failures, is_green, run};
use quorate::check::Sampling;
use quorate::engine::{Limits, Options, search};
use quorate::foreign::{AUDITED, Foreign, Replayed, ReplayedState, sample_projection};
use quorate::trace::Form;
use quorate::verdict::Verdict;
use quorate_spec::{Claims, Kind};
use stateright::Model;
use std::cell::Cell;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// A safe that opens when its dial is turned left, right, left. It can be neither cloned nor compared.
struct Safe {
    turns: Mutex<Vec<Turn>>,
    opened: Cell<bool>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Turn {
    Left,
    Right,
}

/// Selects which part of the safe's state the projection includes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum View {
    /// How much of the safe's combination has been dialled, and whether the door is open.
    Progress,
    /// Only whether the safe's door is open. This projection omits state that affects later steps.
    Door,
    /// How often the safe's dial has been turned. This count is unbounded, so the state space is infinite.
    Turns,
    /// A nondeterministic projection, which returns a different value on every call.
    Restless,
}

#[derive(Clone, Debug)]
struct Dial(View);

impl Foreign for Dial {
    type Live = Safe;
    type Event = Turn;
    type Projection = (usize, bool);

    fn start(&self) -> Safe {
        Safe { turns: Mutex::default(), opened: Cell::default() }
    }

    fn events(&self, safe: &Safe) -> Vec<Turn> {
        if safe.opened.get() { Vec::new() } else { vec![Turn::Left, Turn::Right] }
    }

    fn apply(&self, safe: &mut Safe, turn: &Turn) {
        let mut turns = safe.turns.lock().unwrap();
        turns.push(*turn);
        let opens = turns.ends_with(&[Turn::Left, Turn::Right, Turn::Left]) && self.0 != View::Turns;
        safe.opened.set(safe.opened.get() || opens);
    }

    fn project(&self, safe: &Safe) -> (usize, bool) {
        static LOOKS: AtomicUsize = AtomicUsize::new(0);
        let turns = safe.turns.lock().unwrap();
        let dialled = match turns.as_slice() {
            [.., Turn::Left, Turn::Right] => 2,
            [.., Turn::Left] => 1,
            _ => 0,
        };
        let count = match self.0 {
            View::Progress => dialled,
            View::Door => 0,
            View::Turns => turns.len(),
            View::Restless => LOOKS.fetch_add(1, Relaxed),
        };
        (count, safe.opened.get())
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("left"), Kind("right")]
    }

    fn kind(&self, turn: &Turn) -> Kind {
        Kind(if *turn == Turn::Left { "left" } else { "right" })
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims.always("closed", "the door is closed", |_, past: &ReplayedState<Dial>| !past.projection().1);
    }
}

#[test]
fn a_search_finds_the_shortest_sequence_and_counts_the_replay_cost() {
    let model = Replayed::new(Dial(View::Progress));
    let report = search(&model, &Options::single());
    assert!(report.ended.is_complete());
    assert_eq!(report.unique_states, 4);
    let Verdict::Violated(run) = &report.findings[0].verdict else { panic!("expected a violation") };
    assert_eq!(run.actions().copied().collect::<Vec<_>>(), [Turn::Left, Turn::Right, Turn::Left]);
    assert_eq!(run.last().events(), [Turn::Left, Turn::Right, Turn::Left]);
    // The search tries two events in each of three states, at depths 0, 1 and 2. The first event is applied
    // to the cached system, and the second needs a replay. One more replay audits the cache, and one rebuilds
    // the counterexample.
    let cost = model.cost();
    let (first, second, audit, along_the_run) = (3, 1 + 2 + 3, 1, 3);
    // The search also examines some states a second time.
    assert!(cost.events >= first + second + audit + along_the_run, "{cost}");
    assert!(cost.replays > 3 && cost.cached >= 6, "{cost}");
    assert!(cost.to_string().contains("events applied in"), "{cost}");
}

/// A system whose safe can be copied instead of replayed. If `shares` is set, a copy wrongly shares its turns
/// with the original.
#[derive(Clone, Debug)]
struct Copied {
    shares: bool,
}

type Turns = std::sync::Arc<Mutex<Vec<Turn>>>;

impl Foreign for Copied {
    type Live = Turns;
    type Event = Turn;
    type Projection = Vec<bool>;

    fn start(&self) -> Turns {
        Turns::default()
    }

    fn events(&self, _: &Turns) -> Vec<Turn> {
        vec![Turn::Left, Turn::Right]
    }

    fn apply(&self, turns: &mut Turns, turn: &Turn) {
        turns.lock().unwrap().push(*turn);
    }

    fn project(&self, turns: &Turns) -> Vec<bool> {
        turns.lock().unwrap().iter().map(|turn| *turn == Turn::Left).collect()
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("left"), Kind("right")]
    }

    fn kind(&self, turn: &Turn) -> Kind {
        Kind(if *turn == Turn::Left { "left" } else { "right" })
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims.always("few", "the dial is turned at most 20 times", |_, past: &ReplayedState<Copied>| {
            past.projection().len() <= 20
        });
    }

    fn snapshot(&self, turns: &Turns) -> Option<Turns> {
        if self.shares {
            return Some(turns.clone());
        }
        Some(Turns::new(Mutex::new(turns.lock().unwrap().clone())))
    }
}

#[test]
fn a_system_that_can_be_copied_is_hardly_ever_replayed() {
    let model = Replayed::new(Copied { shares: false });
    let limits = Limits { depth: Some(10), ..Limits::default() };
    let report = search(&model, &Options { limits, ..Options::single() });
    assert_eq!(report.unique_states, 2_u64.pow(11) - 1, "two turns from every state");
    let cost = model.cost();
    println!("{cost}");
    // The search may expand a state a second time to test determinism, which at most doubles the count.
    assert!((2_u64.pow(11) - 2..=2 * 2_u64.pow(11)).contains(&cost.cached), "{cost}");
    assert!(cost.replays <= cost.cached / AUDITED + 1, "{cost}");
}

#[test]
#[should_panic(expected = "a cached system behaves differently from a replayed one")]
fn a_copy_that_shares_state_with_its_original_panics() {
    let model = Replayed::new(Copied { shares: true });
    let start = model.init_states().remove(0);
    for _ in 0..=AUDITED {
        let _ = model.next_state(&start, Turn::Left);
    }
}

#[test]
fn a_random_run_applies_each_event_once_and_replays_only_for_the_audit() {
    let runs =
        Sampling::new("p", "m", Replayed::new(Dial(View::Turns)), Form::debug()).seeds(0..1).steps(100);
    let outcome = run(runs.exercised(&[]).tally(|model, _| {
        let cost = model.cost();
        assert_eq!((cost.cached, cost.replays), (100, 2), "{cost}");
        assert_eq!(cost.events, 100 + 1 + (AUDITED + 1));
        Vec::new()
    }));
    assert!(is_green(&outcome), "{outcome:?}");
    assert_eq!(outcome.results[0].transitions, 100);
}

#[test]
fn sampling_detects_a_state_projection_that_hides_a_violation() {
    let poor = Dial(View::Door);
    let report = search(&Replayed::new(poor.clone()), &Options::single());
    assert!(
        matches!(report.findings[0].verdict, Verdict::Complete { .. }),
        "the projection hides the violation"
    );
    let sample = sample_projection(&poor, 1, 50, 6);
    assert!(!sample.is_green());
    let difference = sample.difference.expect("expected one path to open the door and another not to");
    let opens = |way: &[Turn]| way.ends_with(&[Turn::Left, Turn::Right]);
    assert_eq!(difference.event, Some(Turn::Left));
    assert!(opens(&difference.one) != opens(&difference.other));
    let sample = sample_projection(&Dial(View::Progress), 1, 50, 6);
    assert!(sample.is_green() && sample.pairs >= 3 && sample.states == 4, "{sample}");
    assert!(!sample_projection(&Dial(View::Progress), 1, 0, 6).is_green(), "nothing was compared");
}

#[test]
#[should_panic(expected = "replaying the same events led to a different state")]
fn a_nondeterministic_system_panics_on_replay() {
    let model = Replayed::new(Dial(View::Restless));
    let start = model.init_states().remove(0);
    let _ = model.next_state(&start, Turn::Left);
}

#[test]
fn a_depth_limited_search_of_an_infinite_system_is_bounded() {
    let limits = Limits { depth: Some(20), ..Limits::default() };
    let report = search(&Replayed::new(Dial(View::Turns)), &Options { limits, ..Options::single() });
    assert!(matches!(report.findings[0].verdict, Verdict::Bounded { .. }));
    assert_eq!(report.unique_states, 21);
}

/// A system that increments one of two counters. `habit` selects how its list of enabled events is
/// nondeterministic.
struct Unsteady {
    habit: Habit,
    asked: AtomicUsize,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Habit {
    Steady,
    /// The events are listed in a different order on each call.
    Turns,
    /// One event is omitted in every seventh call.
    Drops,
    /// Events are omitted only after many calls, when the harness compares just a sample of the calls.
    DropsLate,
    /// One event is omitted, in the call with this index only.
    DropsOnce(usize),
}

fn unsteady(habit: Habit) -> Unsteady {
    Unsteady { habit, asked: AtomicUsize::new(0) }
}

#[derive(Clone, PartialEq, Debug)]
enum Tick {
    Slow,
    Fast,
}

impl Foreign for Unsteady {
    type Live = (u64, u64);
    type Event = Tick;
    type Projection = (u64, u64);

    fn start(&self) -> (u64, u64) {
        (0, 0)
    }

    fn events(&self, (slow, fast): &(u64, u64)) -> Vec<Tick> {
        let asked = self.asked.fetch_add(1, Relaxed);
        if slow + fast == 80 {
            return Vec::new();
        }
        let mut events = vec![Tick::Slow, Tick::Fast];
        match self.habit {
            Habit::Turns if asked.is_multiple_of(2) => events.reverse(),
            Habit::Drops if asked % 7 == 3 => drop(events.pop()),
            Habit::DropsOnce(at) if asked == at => drop(events.pop()),
            Habit::DropsLate if asked > 5_000 && asked % 7 == 3 => drop(events.pop()),
            _ => {}
        }
        events
    }

    fn apply(&self, (slow, fast): &mut (u64, u64), event: &Tick) {
        match event {
            Tick::Slow => *slow += 1,
            Tick::Fast => *fast += 1,
        }
    }

    fn project(&self, live: &(u64, u64)) -> (u64, u64) {
        *live
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("tick")]
    }

    fn kind(&self, _: &Tick) -> Kind {
        Kind("tick")
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims.always("ticks", "it ticks", |_, past: &ReplayedState<Unsteady>| past.projection().0 <= 80);
    }

    fn snapshot(&self, live: &(u64, u64)) -> Option<(u64, u64)> {
        Some(*live)
    }
}

/// Each kind of nondeterminism, with fragments of the error message that it must cause.
const UNSTEADY: [(Habit, &[&str]); 3] = [
    (Habit::Turns, &["event 0 was ", "Fast", ", and then ", "Slow"]),
    (Habit::Drops, &["event 1 was ", "Fast", ", and then ", "missing"]),
    (Habit::DropsLate, &["event 1 was ", "Fast", ", and then ", "missing"]),
];

fn says(lines: &[String], words: &[&str]) -> bool {
    lines.iter().any(|line| words.iter().all(|word| line.contains(word)))
}

#[test]
fn a_search_fails_if_the_enabled_events_are_nondeterministic() {
    for (habit, words) in UNSTEADY {
        for threads in [1, 2] {
            let report = search(&Replayed::new(unsteady(habit)), &Options { threads, ..Options::default() });
            let all =
                [&["the model is not a function of its state: the enabled events of a state changed"], words]
                    .concat();
            assert!(says(&report.failures(), &all), "{habit:?}: {:?}", report.failures());
        }
    }
    let model = Replayed::new(unsteady(Habit::Steady));
    assert_eq!(search(&model, &Options::single()).failures(), Vec::<String>::new());
}

#[test]
fn random_runs_fail_if_the_enabled_events_are_nondeterministic() {
    for (habit, words) in UNSTEADY {
        let model = Replayed::new(unsteady(habit));
        let outcome = run(Sampling::new("p", "m", model, Form::debug()).seeds(0..99).steps(99));
        assert!(says(&failures(&outcome), words), "{habit:?}: {outcome:?}");
    }
}

#[test]
fn sampling_a_projection_detects_nondeterministic_enabled_events() {
    for (habit, words) in UNSTEADY {
        let sample = sample_projection(&unsteady(habit), 1, 50, 80);
        assert!(!sample.is_green() && sample.difference.is_none(), "{habit:?}: {sample:?}");
        let (_, message) = sample.inconsistent.expect("expected the difference to be reported");
        assert!(says(std::slice::from_ref(&message), words), "{habit:?}: {message}");
    }
    let sample = sample_projection(&unsteady(Habit::Steady), 1, 50, 80);
    assert!(sample.is_green() && sample.inconsistent.is_none(), "{sample:?}");
}

/// The system lists its enabled events wrongly in exactly one call. Whichever call that is, the sample must
/// report nondeterminism, and not a faulty projection.
#[test]
fn a_single_nondeterministic_event_list_is_not_misreported_as_a_faulty_projection() {
    let sampled = |habit| {
        let foreign = unsteady(habit);
        (sample_projection(&foreign, 1, 12, 8), foreign.asked.into_inner())
    };
    let (steady, answers) = sampled(Habit::Steady);
    assert!(steady.is_green() && steady.pairs > 10, "{steady:?}");
    for at in 0..answers {
        let (sample, _) = sampled(Habit::DropsOnce(at));
        assert!(sample.inconsistent.is_some() && sample.difference.is_none(), "answer {at}: {sample:?}");
    }
}

/// A door that can be opened again and again.
#[derive(Clone, Debug)]
struct Door;

impl Foreign for Door {
    type Live = bool;
    type Event = ();
    type Projection = bool;

    fn start(&self) -> bool {
        false
    }

    fn events(&self, _: &bool) -> Vec<()> {
        vec![()]
    }

    fn apply(&self, is_open: &mut bool, (): &()) {
        *is_open = true;
    }

    fn project(&self, is_open: &bool) -> bool {
        *is_open
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("open")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("open")
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims
            .always_step("once", "an open door is not opened", |_, before, (), _| !before.projection())
            .at_end("open", "in the end it is open", |_, door| *door.projection());
    }
}

#[test]
fn step_claims_apply_to_no_op_steps_and_a_state_with_only_no_op_steps_is_terminal() {
    let report = search(&Replayed::new(Door), &Options::single());
    assert_eq!(report.unique_states, 2);
    assert_eq!(report.findings[0].verdict.run().map(|run| run.len()), Some(2));
    assert!(report.findings[1].verdict.is_green() && report.findings[1].triggers == 1);
}
