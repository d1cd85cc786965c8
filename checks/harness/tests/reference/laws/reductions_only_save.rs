//! The automatic reductions keep each verdict of an unreduced search that is not cut, obey each limit, and refuse no scope
//! that passes without them. Only a `Hash` that omits a field may make a verdict unsound, and only if two searched
//! states differ and have the same hash.
//!
//! The unreduced search drops, omits, merges, skips and interns nothing, and its machine has a complete `Hash`.

use super::build::Notices;
use super::calls::{Call, Claimed};
use super::quirky::{self, FUSE, History, Mark, Meter, Quirks, Quirky, Subject, quirks};
use super::{Drawn, assert_often_decided, drawn, unless_refused};
use crate::draw;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestCaseResult;
use quorate::engine::{Ended, Limits, Options, Report, Store, search};
use quorate::prelude::*;
use quorate::verdict::Verdict;
use quorate::world::Event;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

/// Every search has this limit, unless a lower one is drawn.
const MAX_STATES: u64 = 300;

/// A search looks at its limits after this many states, each of which has at most so many new successors.
const OVERSHOOT_STATES: u64 = 64 * 30;

/// The most inputs that the nodes may get after the time or the memory has run out.
const OVERSHOOT_INPUTS: u64 = 10_000;

#[derive(Clone, Debug)]
struct Input {
    drawn: Drawn,
    quirks: Quirks,
    reader: Option<Reader>,
    size: Size,
    limit: Limit,
}

/// User code that can see what a reduction leaves out.
#[derive(Clone, Copy, Debug)]
enum Reader {
    Invariant,
    Step,
    Bound,
    Filter,
    Client,
    Budgets,
    Events,
    Text,
    /// A step claim that compares the worlds before and after a step.
    Comparison,
}

/// Some reductions wait until a search is large, so the search may pretend that it is.
#[derive(Clone, Copy, Debug)]
enum Size {
    Small,
    Large,
}

#[derive(Clone, Copy, Debug)]
enum Limit {
    States(u64),
    Depth(u32),
    /// The time is up before the search begins.
    Time,
    /// The memory is full before the search begins.
    Memory,
    /// The search is interrupted at this input. It looks at that flag wherever it looks at the time.
    Interrupt(u64),
}

fn inputs() -> impl Strategy<Value = Input> {
    use Reader::*;
    const READERS: &[Reader] =
        &[Invariant, Invariant, Step, Bound, Filter, Client, Budgets, Events, Text, Comparison];
    const MESSAGES: &[&[Call]] = &[
        &[],
        &[Call::Requests(2)],
        &[Call::Requests(2)],
        &[Call::Lossy { lost: 1, repeated: 0 }],
        &[Call::Fifo(0)],
        &[Call::Lossy { lost: 0, repeated: 0 }, Call::RetryTimer { kind: 0 }],
    ];
    let limits = prop_oneof![
        6 => Just(Limit::States(MAX_STATES)),
        2 => (1..MAX_STATES).prop_map(Limit::States),
        2 => (0..12_u32).prop_map(Limit::Depth),
        1 => select(&[Limit::Time, Limit::Memory][..]),
        1 => (0..1_000_u64).prop_map(Limit::Interrupt),
    ];
    let readers = prop::option::weighted(0.3, select(READERS));
    let sizes = select(&[Size::Small, Size::Large][..]);

    (drawn(0..5), select(MESSAGES), quirks(), readers, sizes, limits).prop_map(
        |(drawn, messages, quirks, reader, size, limit)| {
            let calls = messages.iter().copied().chain([Call::Claim(Claimed::Invariant)]);
            Input { drawn: calls.fold(drawn, Drawn::with), quirks, reader, size, limit }
        },
    )
}

fn with_reader(scope: Subject, reader: Reader) -> Subject {
    let is_quiet = |world: &World<Quirky, History>| world.network().len() < 3;

    match reader {
        Reader::Bound => return scope.bound("few messages", is_quiet),
        Reader::Filter => return scope.asking(move |world, _, ()| is_quiet(world)),
        Reader::Client => {
            return scope
                .clients(1, move |world, requests| requests.extend((!is_quiet(world)).then_some(())));
        }
        _ => {}
    }

    scope.claim(move |claims| {
        let claim = claims.named("reader", "depends on the messages in flight");
        match reader {
            Reader::Invariant => claim.always(move |_, world| is_quiet(world)),
            Reader::Step => claim.every_step(move |step| is_quiet(step.after)),
            Reader::Budgets => claim.always(|_, world| world.left().drops > 0),
            Reader::Events => claim.always(|scope, world| {
                let mut events = Vec::new();
                scope.actions(world, &mut events);
                events.iter().filter(|event| matches!(event, Event::Deliver(_))).count() < 3
            }),
            Reader::Text => claim.always(|_, world| format!("{world:?}").matches("Envelope").count() < 3),
            Reader::Comparison => claim.every_step(|step| step.before != step.after),
            Reader::Bound | Reader::Filter | Reader::Client => unreachable!("these are no claims"),
        };
    })
}

/// Claims about the fields that a `Hash` may omit, and about the count.
fn quirky_claims(claims: &mut Claims<Subject>) {
    claims.always("unmarked", "node 0 is never marked in phase 1", |_, world| {
        world.machine(NodeId(0)).is_none_or(|node| node.phase != 1 || node.mark == Mark::Clear)
    });
    claims.always("plain", "notice 0 is never marked", |_, world| {
        world.ghost().0.is_none_or(|(notice, mark)| notice != 0 || mark == Mark::Clear)
    });
    claims.always("few", "no node gets seven messages", |scope, world| {
        scope.ids().filter_map(|id| world.machine(id)).all(|node| node.received < 7)
    });
}

#[derive(Clone, Copy, PartialEq)]
enum Method {
    Unreduced,
    /// Only with the interner.
    Interned,
    Reduced,
}

/// What the law compares of a search.
#[derive(Debug)]
struct Found {
    /// Each claim with its verdict.
    verdicts: Vec<(&'static str, &'static str)>,
    passes: bool,
    is_complete: bool,
    is_cut: bool,
    is_unsound: bool,
    /// Whether two states of the search itself differ, and have one hash.
    has_collision: bool,
    states: u64,
    /// The most steps from an initial state, of a state or of a reported run.
    steps: usize,
    inputs: u64,
    hops: u32,
    summary: String,
}

impl Found {
    fn of<M: Model>(report: &Report<M>, meter: &Meter) -> Found {
        let verdicts = || report.findings.iter().map(|finding| &finding.verdict);
        // A lasso may visit a state twice, and a run to an end gets back the last steps that only sent dead messages.
        let finite = report.findings.iter().filter(|finding| !["live", "end"].contains(&finding.claim.id()));
        let runs = finite.filter_map(|finding| finding.verdict.run()).map(|run| run.len());

        Found {
            verdicts: report
                .findings
                .iter()
                .map(|finding| (finding.claim.id(), finding.verdict.word()))
                .collect(),
            passes: report.is_green(),
            is_complete: report.ended.is_complete(),
            is_cut: matches!(report.ended, Ended::Bounded { .. }),
            is_unsound: verdicts().any(|verdict| matches!(verdict, Verdict::Unsound { .. })),
            has_collision: report.sample.alike.is_some(),
            states: report.unique_states,
            steps: runs.fold(report.depth.saturating_sub(1) as usize, usize::max),
            inputs: meter.inputs.load(Relaxed),
            hops: meter.hops.load(Relaxed),
            summary: format!("{report:?} {:?}", report.failures()),
        }
    }
}

impl Input {
    fn max_states(&self) -> u64 {
        let states = if let Limit::States(states) = self.limit { states } else { MAX_STATES };
        // States with long chains of messages take long.
        if self.quirks.hops == u32::MAX { states.div_ceil(6) } else { states }
    }

    fn scope(&self, method: Method) -> Subject {
        let mut quirks = self.quirks;
        let mut meter = Meter::default();
        match (method, self.limit) {
            (Method::Unreduced, _) => quirks.unhashed = None,
            (Method::Reduced, Limit::Interrupt(input)) => meter.interrupts_at = Some(input),
            _ => {}
        }

        let mut scope = quirky::scope(&self.drawn, quirks, meter).claim(quirky_claims);
        if let Some(reader) = self.reader {
            scope = with_reader(scope, reader);
        }
        scope.reduced = method == Method::Reduced;

        // Only a claim that reads the network turns the merging of messages off.
        let reads = method == Method::Unreduced;
        scope = scope.claim(move |claims| {
            claims
                .named("any", "it holds")
                .always(move |_, world| !reads || world.network().len() < usize::MAX);
        });

        match self.size {
            Size::Large => scope.covering_after(0),
            Size::Small => scope,
        }
    }

    /// The error is the message with which the harness refuses the scope.
    fn searched(&self, method: Method) -> Result<Found, String> {
        unless_refused(|| {
            let scope = self.scope(method);
            let meter = Arc::clone(&scope.config.meter);

            let mut limits = Limits { states: Some(self.max_states()), ..Limits::default() };
            match (method, self.limit) {
                (_, Limit::Depth(depth)) => limits.depth = Some(depth),
                (Method::Reduced, Limit::Time) => limits.seconds = Some(0.0),
                (Method::Reduced, Limit::Memory) => limits.process = Some(1),
                _ => {}
            }
            let interrupt = Some(Arc::clone(&meter.interrupt));
            // An audit interns nothing.
            let store = if method == Method::Unreduced { Store::Audit } else { Store::Fingerprint };
            let options = Options { limits, store, interrupt, ..Options::single() };

            if self.drawn.has(|call| *call == Call::Following) {
                self.search(&scope.following(Notices), &options, &meter)
            } else {
                self.search(&scope, &options, &meter)
            }
        })
    }

    fn search<M>(&self, model: &M, options: &Options, meter: &Meter) -> Found
    where
        M: Spec<State = World<Quirky, History>, Action = Event<Quirky>> + Sync,
    {
        // This builds a graph outside the search, where no other limit applies.
        if let (Size::Large, Limit::States(_)) = (self.size, self.limit) {
            model.hooks().try_reduction(100_000);
        }
        Found::of(&search(model, options), meter)
    }
}

fn obeys_its_limit(input: &Input, reduced: &Found) -> TestCaseResult {
    prop_assert!(reduced.hops < FUSE, "the work has no end: {}", reduced.summary);
    prop_assert!(reduced.states <= input.max_states() + OVERSHOOT_STATES, "{}", reduced.summary);

    let expired_at = match input.limit {
        Limit::States(_) => return Ok(()),
        Limit::Depth(depth) => {
            prop_assert!(reduced.steps <= depth as usize, "too deep: {}", reduced.summary);
            return Ok(());
        }
        Limit::Time | Limit::Memory => 0,
        Limit::Interrupt(input) => input,
    };
    prop_assert!(reduced.inputs <= expired_at + OVERSHOOT_INPUTS, "{} inputs", reduced.inputs);
    Ok(())
}

fn keeps_the_verdicts(reduced: &Found, unreduced: &Found, may_be_open: bool) -> TestCaseResult {
    for (found, wanted) in reduced.verdicts.iter().zip(&unreduced.verdicts) {
        let is_open = may_be_open && ["bounded", "vacuous", "unsound"].contains(&found.1);
        prop_assert!(
            found == wanted || is_open,
            "{found:?}, not {wanted:?}\n{}\n{}",
            reduced.summary,
            unreduced.summary
        );
    }
    Ok(())
}

/// Returns whether the unreduced search was complete.
fn only_saves(input: &Input) -> Result<bool, TestCaseError> {
    let reduced = input.searched(Method::Reduced);
    if let Ok(reduced) = &reduced {
        obeys_its_limit(input, reduced)?;
    }

    let Ok(unreduced) = input.searched(Method::Unreduced) else { return Ok(false) };
    if !unreduced.is_complete || unreduced.states >= input.max_states() {
        return Ok(false);
    }
    let reduced = reduced.map_err(|refusal| TestCaseError::fail(format!("refused: {refusal}")))?;

    // A search may object to an incomplete `Hash`, but only for states that some run reaches.
    let has_objected = reduced.is_unsound
        && input.quirks.unhashed.is_some()
        && (reduced.has_collision
            || input.searched(Method::Interned).is_ok_and(|interned| interned.is_unsound));
    let has_expired = reduced.is_cut && !matches!(input.limit, Limit::States(_) | Limit::Depth(_));

    keeps_the_verdicts(&reduced, &unreduced, has_objected || has_expired)?;
    if !has_objected && !has_expired {
        prop_assert_eq!(reduced.passes, unreduced.passes, "\n{}\n{}", reduced.summary, unreduced.summary);
    }
    Ok(true)
}

#[test]
fn reductions_only_save() {
    assert_often_decided(&draw(80, inputs, |input| only_saves(&input)));
}
