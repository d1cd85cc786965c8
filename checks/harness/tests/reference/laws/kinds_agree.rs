//! Law 4: the kinds of check agree. If the run that a check has made breaks a claim, the check does not pass.
//!
//! The model counts to a drawn number, and so has one run. Each kind of check takes that run, or a beginning of it. The
//! reference evaluates a drawn claim on the list of counts.

use crate::draw;
use proptest::prelude::*;
use quorate::check::{Check, Context, Demonstration};
use quorate::foreign::caught;
use quorate::judge::{Ability, ClaimKind, Conclusion, Method, Outcome};
use quorate::prelude::*;
use quorate::registry::TimedRuns;
use quorate::spec::Fairness;
use quorate::validate::{LogVerdict, Validator};
use quorate::world::timed::{Plan, Timed};
use std::time::Duration;

const MAX_COUNT: u8 = 4;
const CLAIM: &str = "drawn";

#[derive(Clone, Copy, PartialEq, Debug)]
enum Stated {
    Always,
    EveryStep,
    AtEnd,
    Sometimes,
    Eventually,
    LeadsTo,
    AlwaysEventually,
    EventuallyAlways,
}

const STATED: [Stated; 8] = {
    use Stated::*;
    [Always, EveryStep, AtEnd, Sometimes, Eventually, LeadsTo, AlwaysEventually, EventuallyAlways]
};

/// Counts from 0 to `last`. The claim's predicate and its premise are sets of counts, one bit for each.
#[derive(Clone, Copy, Debug)]
struct Line {
    last: u8,
    stated: Stated,
    goal: u8,
    premise: u8,
}

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Count(u8),
}

impl Line {
    fn is_goal(&self, count: &u8) -> bool {
        self.goal >> count & 1 == 1
    }

    fn is_premise(&self, count: &u8) -> bool {
        self.premise >> count & 1 == 1
    }

    fn claim_kind(&self) -> ClaimKind {
        match self.stated {
            Stated::Always | Stated::EveryStep => ClaimKind::Invariant,
            Stated::AtEnd => ClaimKind::AtEnd,
            Stated::Sometimes => ClaimKind::Sometimes,
            _ => ClaimKind::Liveness,
        }
    }

    /// The reference: whether the run that counts to `taken` breaks the claim. Only a run to `last` stays there.
    fn is_broken(&self, taken: u8) -> bool {
        let never_from = |first| (first..=taken).all(|count| !self.is_goal(&count));
        let premises = || (0..=taken).filter(|count| self.is_premise(count));
        match self.stated {
            Stated::Always => premises().any(|count| !self.is_goal(&count)),
            Stated::EveryStep => (1..=taken).any(|count| !self.is_goal(&count)),
            _ if taken < self.last => false,
            Stated::AtEnd => self.is_premise(&taken) && never_from(taken),
            Stated::Sometimes => false,
            Stated::Eventually => never_from(0),
            Stated::LeadsTo => premises().any(never_from),
            Stated::AlwaysEventually | Stated::EventuallyAlways => {
                premises().next().is_some() && never_from(taken)
            }
        }
    }

    /// Whether that run has nothing to say about an invariant or a goal.
    fn is_untouched(&self, taken: u8) -> bool {
        match self.stated {
            Stated::Always => (0..=taken).all(|count| !self.is_premise(&count)),
            Stated::Sometimes => (0..=taken).all(|count| !self.is_goal(&count)),
            _ => false,
        }
    }
}

impl Model for Line {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, count: &u8, actions: &mut Vec<Action>) {
        actions.extend((*count < self.last).then_some(Action::Count(count + 1)));
    }

    fn next_state(&self, _: &u8, Action::Count(count): Action) -> Option<u8> {
        Some(count)
    }
}

impl Spec for Line {
    kinds!(Count);

    fn fairness(&self) -> Vec<Fairness> {
        vec![Fairness::weak("Count")]
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("bounded", "the count is small", |_, count| *count <= MAX_COUNT);
        match self.stated {
            Stated::Always => claims.always(CLAIM, "", Line::is_goal).when(Line::is_premise),
            Stated::EveryStep => claims.always_step(CLAIM, "", |line, _, _, after| line.is_goal(after)),
            Stated::AtEnd => claims.at_end(CLAIM, "", Line::is_goal).when(Line::is_premise),
            Stated::Sometimes => claims.sometimes(CLAIM, "", Line::is_goal),
            Stated::Eventually => claims.eventually(CLAIM, "", Line::is_goal),
            Stated::LeadsTo => claims.leads_to(CLAIM, "", Line::is_premise, Line::is_goal),
            Stated::AlwaysEventually => {
                claims.always_eventually(CLAIM, "", Line::is_goal).when(Line::is_premise)
            }
            Stated::EventuallyAlways => {
                claims.eventually_always(CLAIM, "", Line::is_goal).when(Line::is_premise)
            }
        };
        claims.sometimes("done", "the count is the last one", |line, count| *count == line.last);
    }
}

/// Replies to each request with the next count.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Server(u8);

impl Machine for Server {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = u8;
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Server(0)
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, .. } = input else { return };
        self.0 += 1;
        effects.reply(id, self.0);
    }
}

impl Describes<Server> for Line {
    fn action(&self, _: NodeId, seen: &Observation<Server>) -> Option<Action> {
        let Observation::Replied { response, .. } = seen else { return None };
        Some(Action::Count(*response))
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Replied(u8);

impl Ghost<Server> for Replied {
    fn observe(&mut self, _: NodeId, seen: &Observation<Server>) {
        self.0 += u8::from(matches!(seen, Observation::Replied { .. }));
    }
}

struct Mapped(Line);

impl Refines for Mapped {
    type Machine = Server;
    type Ghost = Replied;
    type Abstract = Line;

    fn specification(&self) -> &Line {
        &self.0
    }

    fn abstraction(&self, _: &[&()], replied: &Replied) -> u8 {
        replied.0
    }

    fn witness(&self, at: NodeId, seen: &Observation<Server>, _: &Replied, walk: &mut Walk<'_, Line>) {
        if let Some(action) = self.0.action(at, seen) {
            walk.take(action);
        }
    }
}

fn refinement(line: Line) -> Refinement<OnWorld<Mapped>> {
    let scope = World::of::<Server>(1).ghost::<Replied>().requests(vec![(); line.last.into()]);
    Refinement::new(scope, OnWorld(Mapped(line)))
}

/// What a check says.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Said {
    Passes,
    Violated,
    Undecided,
}

fn said(outcome: &Outcome) -> Said {
    match outcome.results.iter().any(|result| result.conclusion == Conclusion::Violated) {
        true => Said::Violated,
        false if outcome.is_pass() => Said::Passes,
        false => Said::Undecided,
    }
}

fn checked(check: impl Into<Check>) -> Said {
    said(&check.into().run(&Context { traces: None, threads: 1, ..Context::default() }, "line"))
}

fn timed(line: Line, taken: u8) -> Said {
    let plan = move |seed| {
        let mut plan = Plan::new(seed, Duration::from_millis(20));
        for request in 0..taken {
            plan.request(Duration::from_millis(request.into()), NodeId(0), ());
        }
        plan
    };
    let runs = TimedRuns::new("law", "line", Timed::new(code(line)).following(line), plan);
    checked(runs.seeds(0..1).waive("done", "the plan may be short"))
}

fn oracle(line: Line, taken: u8) -> Said {
    let mut oracle = Oracle::new(line);
    if line.stated == Stated::AtEnd {
        oracle = oracle.waive(CLAIM, "the run may be short");
    }

    let verdict = caught(|| {
        let run = oracle.start();
        (1..=taken).for_each(|count| run.take(Action::Count(count)));
        run.finish();
    });
    // At its end, the oracle would print its bounds past the capture of the test.
    std::mem::forget(oracle);
    if verdict.is_ok() { Said::Passes } else { Said::Violated }
}

fn log(line: Line, taken: u8) -> Said {
    let file = tempfile::NamedTempFile::new().unwrap();
    let lines = (1..=taken).map(|count| format!("{{\"action\": \"Count\", \"state\": {count}}}\n"));
    std::fs::write(&file, String::from_iter(lines)).unwrap();

    // A model whose first state breaks a claim is refused.
    let Ok(validation) = Validator::new(line).validate([&file]) else { return Said::Violated };
    match validation.verdict {
        LogVerdict::Accepted => Said::Passes,
        LogVerdict::Rejected(_) => Said::Violated,
        _ => Said::Undecided,
    }
}

fn code(line: Line) -> Scope<Server> {
    World::of::<Server>(1).requests(vec![(); line.last.into()])
}

/// What each kind of check says, with the count to which its run goes.
fn verdicts(line: Line, taken: u8) -> Vec<(&'static str, Method, u8, Said)> {
    let last = line.last;
    let search = || Search::new("law", "line", line, Form::debug());
    vec![
        ("search", Method::Search, last, checked(search())),
        ("deviations", Method::Deviations, last, checked(search().deviations(1))),
        (
            "random",
            Method::Random,
            last,
            checked(Sampling::new("law", "line", line, Form::debug()).seeds(0..2)),
        ),
        (
            "random runs of code",
            Method::Random,
            last,
            checked(Sampling::new("law", "line", code(line).following(line), Form::debug()).seeds(0..2)),
        ),
        (
            "proptest",
            Method::Random,
            last,
            checked(ProptestCheck::new("law", "line", line, Form::debug()).cases(8)),
        ),
        (
            "lockstep",
            Method::Lockstep,
            last,
            checked(LockstepTest::new("law", "line", refinement(line)).seeds(0..2)),
        ),
        ("timed", Method::Timed, taken, timed(line, taken)),
        ("oracle", Method::Oracle, taken, oracle(line, taken)),
        ("log", Method::Log, taken, log(line, taken)),
        (
            "demonstration",
            Method::Demonstration,
            last,
            checked(Demonstration::new("law", "line", line, Form::debug(), "done").compared(1)),
        ),
    ]
}

fn lines() -> impl Strategy<Value = (Line, u8)> {
    // Each union of two sets holds in most states.
    let sets = || {
        (any::<u8>(), any::<u8>(), any::<bool>())
            .prop_map(|(one, other, is_large)| one | (other * u8::from(is_large)))
    };
    let line = (1..=MAX_COUNT, prop::sample::select(&STATED[..]), sets(), sets());
    (line, 1..=2 * MAX_COUNT).prop_map(|((last, stated, goal, premise), taken)| {
        (Line { last, stated, goal, premise }, taken.min(last))
    })
}

#[test]
fn the_kinds_agree() {
    let is_broken = draw(200, lines, |(line, taken)| {
        for (name, method, taken, said) in verdicts(line, taken) {
            let ability = method.ability(line.claim_kind());
            if line.is_broken(taken) {
                prop_assert_ne!(said, Said::Passes, "{} passes a broken claim", name);
                continue;
            }

            prop_assert_ne!(said, Said::Violated, "{} refutes a true claim", name);
            if ability == Ability::Decides && line.is_untouched(taken) {
                prop_assert_ne!(said, Said::Passes, "{} passes a claim that it has not met", name);
            }
            if matches!(ability, Ability::Refutes | Ability::Leaves) {
                prop_assert_eq!(said, Said::Passes, "{} does not leave the claim to a search", name);
            }
        }
        Ok(line.is_broken(line.last))
    });
    super::assert_often_decided(&is_broken);
}
