//! Every way of checking a drawn machine against its model has the verdict of the exhaustive search.

use super::case::{CAUSES, Case, Flag, Net, Op};
use super::draw_up_to;
use super::learned::{Action, Learned, Style};
use super::reduction::reducible_cases;
use super::subject::{Tabled, scope_with_ghost};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::TestCaseResult;
use quorate::check::{Check, Context};
use quorate::engine::{Limits, Options, Report, search};
use quorate::judge::{Conclusion, Judgement};
use quorate::prelude::{Describes, Form, Input, NodeId, Observation, Oracle, ProptestCheck, Search, Spec};
use quorate::refine::Followed;
use quorate::steps;
use quorate::test::{replay_in, replay_or_search};
use quorate::trace::{CheckInfo, Recorder};
use quorate::verdict::Run;
use quorate::world::{Event, Scope};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// Larger cases are drawn again.
const MAX_STATES: u64 = 300;

type Checked<const INPUTS: bool> = Followed<Tabled, Learned<INPUTS>>;

/// A correct machine, and the same with one more effect in one row.
#[derive(Clone, Debug)]
struct Twins {
    correct: Case,
    changed: Case,
}

fn twins() -> impl Strategy<Value = Twins> {
    const EXTRA: &[Op] = &[
        Op::Send { to: 1, message: 0 },
        Op::Send { to: 1, message: 1 },
        Op::Write(0),
        Op::Publish(0),
        Op::Publish(1),
    ];
    let nets = select(&[Net::Monotone, Net::Lossy, Net::Fifo][..]);
    let cases = reducible_cases().prop_filter("one node", |case| case.tables.len() > 1);

    (cases, nets, any::<Index>(), select(EXTRA), any::<bool>()).prop_map(|(case, net, row, op, advances)| {
        let correct = mappable(case, net);
        let mut changed = correct.clone();
        for table in &mut changed.tables {
            let row = &mut table[*row.get(&[1, 2, 3, 5, 5])];
            row.ops.push(op);
            row.advances |= advances;
        }
        Twins { correct, changed }
    })
}

/// Leaves out what a run of events does not show to an oracle: outputs of the first start, and connections.
fn mappable(mut case: Case, net: Net) -> Case {
    let kept =
        [Flag::SlowDisk, Flag::BetweenOutputs, Flag::RestartsLater, Flag::LosesDisk, Flag::ThroughBytes];
    case.flags.retain(|flag| kept.contains(flag));
    case.net = net;
    case.budgets.requests = case.budgets.requests.max(1);
    case.budgets.partitions = 0;
    case.budgets.links = 0;

    for rows in case.tables.iter_mut().flat_map(|table| table.chunks_mut(CAUSES)) {
        rows[0].ops.retain(|op| matches!(op, Op::Set(_)));
    }
    case
}

/// The machine of `case` beside its model.
fn followed<const INPUTS: bool>(case: &Case, model: &Learned<INPUTS>, reduced: bool) -> Checked<INPUTS>
where
    Learned<INPUTS>: Describes<Tabled>,
{
    Scope { reduced, ..scope_with_ghost(case) }.repeats(0).following(model.clone())
}

/// Searches as if the search were already large enough for every reduction.
fn searched<
    M: Spec<State: Clone + Eq + std::hash::Hash + Send + Sync, Action: Clone + Send + Sync> + Sync + 'static,
>(
    model: &M,
    states: u64,
) -> Report<M> {
    model.hooks().try_reduction(100_000);
    search(
        model,
        &Options { limits: Limits { states: Some(states), ..Limits::default() }, ..Options::single() },
    )
}

fn panic_of(test: impl FnOnce()) -> Option<String> {
    Some(*catch_unwind(AssertUnwindSafe(test)).err()?.downcast::<String>().unwrap())
}

thread_local! {
    static CHECK: RefCell<Option<Check>> = const { RefCell::new(None) };
}

/// The failure of a regression test beside a test that runs `check`.
fn regression(check: impl Into<Check>, property: &str, tokens: &[&str]) -> Option<String> {
    CHECK.set(Some(check.into()));
    panic_of(|| replay_in(|| quorate::test::check(CHECK.take().unwrap()), 0, property, tokens))
}

fn is_violation(failure: &Option<String>) -> bool {
    failure.as_ref().is_some_and(|message| message.contains("is broken") || message.contains("is violated"))
}

/// What one draw has shown.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Shown {
    Defect(Style),
    DefectAtIgnoredDelivery,
    DrawnDefect,
    SavedStates,
}

struct Trial<const INPUTS: bool> {
    twins: Twins,
    model: Learned<INPUTS>,
    /// The kinds of event that the correct machine never takes.
    unhit: Vec<&'static str>,
    shown: BTreeSet<Shown>,
}

impl<const INPUTS: bool> Trial<INPUTS>
where
    Learned<INPUTS>: Describes<Tabled, Action = Action>,
{
    fn run(twins: Twins, style: Style) -> Result<BTreeSet<Shown>, TestCaseError> {
        let learning = Learned { style: Style::Learning, lessons: Arc::default() };
        let learned = searched(&followed(&twins.correct, &learning, false), MAX_STATES);
        prop_assume!(
            learned.ended.is_complete()
                && learned.remarks.failures.is_empty()
                && learned.remarks.gaps().next().is_none()
        );

        let unhit = learned.unhit().iter().map(|kind| kind.0).collect();
        let mut trial = Trial { twins, model: Learned { style, ..learning }, unhit, shown: BTreeSet::new() };
        let changed = followed(&trial.twins.changed, &trial.model, false);
        let whole = searched(&changed, 4 * MAX_STATES);
        prop_assume!(whole.ended.is_complete());

        trial.sees_every_delivery()?;
        trial.correct_code_passes()?;
        trial.reduction_agrees(&whole)?;
        let defect = whole.finding(style.property()).unwrap().verdict.run();
        trial.drawn_agrees(defect.is_some())?;
        if let Some(run) = defect {
            trial.shown.insert(Shown::Defect(style));
            trial.regression_tests_fail(&changed, run)?;
            trial.oracle_fails(&changed, run)?;
        }
        Ok(trial.shown)
    }

    /// Each message that a search of the outputs sees sent is also received, even if its receiver ignores it.
    fn sees_every_delivery(&self) -> TestCaseResult {
        if !INPUTS {
            return Ok(());
        }
        let outputs = Learned::<false> { style: Style::Learning, lessons: Arc::default() };
        let scope = Scope { reduced: false, ..scope_with_ghost::<()>(&self.twins.correct) };
        searched(&scope.repeats(0).following(outputs.clone()), 8 * MAX_STATES);

        let lessons = self.model.lessons.lock().unwrap();
        for (_, action) in &outputs.lessons.lock().unwrap().pairs {
            let Action::Send { to, message } = *action else { continue };
            let receipt = Action::Receive { at: to, message };
            prop_assert!(
                lessons.pairs.iter().any(|(_, action)| *action == receipt),
                "no step is {:?}",
                receipt
            );
        }
        Ok(())
    }

    fn search(&self, case: &Case) -> Search<Checked<INPUTS>> {
        let search = Search::new("drawn", "twins", followed(case, &self.model, true), Form::debug());
        self.unhit.iter().fold(search, |search, kind| search.waive(kind, "the drawn machine lacks it"))
    }

    fn correct_code_passes(&self) -> TestCaseResult {
        let outcome = Check::from(self.search(&self.twins.correct)).run(&untraced(), "twins");
        prop_assert!(
            outcome.results.iter().all(|result| result.judgement == Judgement::Met),
            "{:?}",
            outcome
        );

        let correct = followed(&self.twins.correct, &self.model, false);
        let run = chosen_run(&correct, &[9_000, 50_000, 0, 30_000, 65_000, 20_000, 0, 0, 0]);
        prop_assert_eq!(self.judged(&correct, &run).0, None);
        Ok(())
    }

    fn reduction_agrees(&mut self, whole: &Report<Checked<INPUTS>>) -> TestCaseResult {
        let reduced = searched(&followed(&self.twins.changed, &self.model, true), 8 * MAX_STATES);
        prop_assert!(!INPUTS || reduced.remarks.reductions.is_empty(), "{:?}", reduced.remarks);

        for (found, wanted) in reduced.findings.iter().zip(&whole.findings) {
            let [length, shortest] = [found, wanted].map(|finding| finding.verdict.run().map(Run::len));
            prop_assert_eq!(
                (found.verdict.word(), length),
                (wanted.verdict.word(), shortest),
                "{}",
                found.claim.id()
            );
        }
        if reduced.unique_states < whole.unique_states && self.twins.changed.net != Net::Monotone {
            self.shown.insert(Shown::SavedStates);
        }
        Ok(())
    }

    /// A check whose cases are the two twins, or only the correct one.
    fn drawn(&self, has_changed: bool) -> ProptestCheck<Checked<INPUTS>> {
        let Twins { correct, changed } = self.twins.clone();
        let model = self.model.clone();
        let build = move |number| {
            followed(if number == 1 && has_changed { &changed } else { &correct }, &model, false)
        };
        ProptestCheck::drawn("drawn", "twins", 0..3_u8, build, Form::debug()).cases(12).steps(12)
    }

    fn drawn_agrees(&mut self, has_defect: bool) -> TestCaseResult {
        let correct = Check::from(self.drawn(false)).run(&untraced(), "twins").results.remove(0);
        prop_assert_ne!(correct.conclusion, Conclusion::Violated);
        prop_assert!(
            self.unhit.is_empty() || correct.judgement != Judgement::Met,
            "{:?} never occur",
            self.unhit
        );

        let changed = Check::from(self.drawn(true)).run(&untraced(), "twins").results.remove(0);
        if changed.conclusion == Conclusion::Violated {
            self.shown.insert(Shown::DrawnDefect);
            prop_assert!(has_defect, "the search misses {:?}", changed);
            // The empty run stands for one that the first example can follow without a violation.
            let failure = regression(self.drawn(true), &changed.property, &["init"]);
            prop_assert!(is_violation(&failure), "the regression test of a drawn case: {:?}", failure);
        }
        Ok(())
    }

    fn regression_tests_fail(&self, changed: &Checked<INPUTS>, run: &Run<Checked<INPUTS>>) -> TestCaseResult {
        let property = self.model.style.property();
        let about = CheckInfo { property: property.to_owned(), ..CheckInfo::default() };
        let steps =
            Recorder::new(changed, Form::debug()).trace(&run.init, &run.steps, about).harness.unwrap().steps;
        let correct = followed(&self.twins.correct, &self.model, true);

        let mut tokens = Vec::from_iter(steps.iter().map(|step| step.token.as_str()));
        let mut events = Vec::from_iter(steps.iter().skip(1).map(|step| (step.action.as_str(), 0)));
        for is_renamed in [false, true] {
            if is_renamed {
                tokens.insert(1, "0000000000");
                events.insert(0, ("an event with a former name", 0));
            }

            let beside = regression(self.search(&self.twins.changed), property, &tokens);
            prop_assert!(is_violation(&beside), "`replay_in`, renamed: {}: {:?}", is_renamed, beside);
            let alone = panic_of(|| replay_or_search(changed, property, 0, &events));
            prop_assert!(is_violation(&alone), "`replay_or_search`, renamed: {}: {:?}", is_renamed, alone);

            prop_assert_eq!(regression(self.search(&self.twins.correct), property, &tokens), None);
            prop_assert_eq!(panic_of(|| replay_or_search(&correct, property, 0, &events)), None);
        }
        Ok(())
    }

    fn oracle_fails(&mut self, changed: &Checked<INPUTS>, run: &Run<Checked<INPUTS>>) -> TestCaseResult {
        let (failure, caveats) = self.judged(changed, run);
        if self.model.style == Style::Agrees {
            prop_assert!(caveats.contains("`agrees`"), "{}", caveats);
        } else {
            prop_assert!(
                failure.is_some_and(|message| message.contains("the model refuses")),
                "the oracle passes"
            );
        }

        let before = run.states().nth(run.len().saturating_sub(1)).unwrap();
        if let Some((Event::Deliver(sent), _)) = run.steps.last()
            && changed.concrete().idle_delivery(before, sent)
        {
            self.shown.insert(Shown::DefectAtIgnoredDelivery);
        }
        Ok(())
    }

    /// Reports `run` to an oracle, in a task whose panic is swallowed. Returns the failure of the test, and the caveats.
    fn judged(&self, checked: &Checked<INPUTS>, run: &Run<Checked<INPUTS>>) -> (Option<String>, String) {
        let oracle = Oracle::new(self.model.clone());
        // An oracle fails if no run has an action.
        let first = self.model.lessons.lock().unwrap().pairs.first().unwrap().1;
        oracle.start().take(first);

        let _ = panic_of(|| {
            let judged = oracle.start();
            judged.observe(NodeId(0), &Observation::<Tabled>::Restarted);
            for (before, event) in run.states().zip(run.actions()) {
                let Some(at) = event.node() else { continue };
                if let Some(input) = input_of(event).filter(|_| before.machine(at).is_some()) {
                    judged.input(at, &input);
                }
                for seen in checked.concrete().observations(before, event) {
                    judged.observe(at, &seen);
                }
            }
        });
        let caveats = oracle.caveats().join("\n");
        (panic_of(|| drop(oracle)), caveats)
    }
}

/// The run in which each of `choices` selects a step, as a fraction of all enabled steps.
fn chosen_run<M: Spec<Action: Clone>>(model: &M, choices: &[u16]) -> Run<M> {
    let mut run = Run::<M> { init: model.init_states().swap_remove(0), steps: Vec::new() };
    for choice in choices {
        let step = |action: M::Action| Some((action.clone(), steps::take(model, run.last(), action)?));
        let possible = Vec::from_iter(steps::offers(model, run.last()).into_iter().filter_map(step));
        let index = (usize::from(*choice) * possible.len()) >> 16;
        run.steps.extend(possible.into_iter().nth(index));
    }
    run
}

fn input_of(event: &Event<Tabled>) -> Option<Input<Tabled>> {
    match event {
        Event::CrashDuring { event, .. } => input_of(event),
        Event::Deliver(sent) | Event::Duplicate(sent) => {
            Some(Input::Message { from: sent.from, message: sent.message })
        }
        Event::Timer { kind, .. } => Some(Input::Timer(*kind)),
        _ => None,
    }
}

/// `QUORATE_SEED` draws the twins. The checks of them keep the default seed, as their regression tests do.
fn untraced() -> Context {
    Context { traces: None, threads: 1, seeds: Some(0..1), ..Context::default() }
}

#[test]
fn every_checker_has_the_verdict_of_the_search() {
    const STYLES: &[Style] = &[Style::Refusal, Style::Invariant, Style::StepClaim, Style::Agrees];
    let inputs = || (twins(), select(STYLES), any::<bool>());
    let draws = draw_up_to([48, 5_000], inputs, |(twins, style, sees_inputs)| {
        // The oracle writes no trace then.
        quorate::oracle::stay_on_thread();
        if sees_inputs { Trial::<true>::run(twins, style) } else { Trial::<false>::run(twins, style) }
    });

    let others = [Shown::DefectAtIgnoredDelivery, Shown::DrawnDefect, Shown::SavedStates];
    for wanted in STYLES.iter().copied().map(Shown::Defect).chain(others) {
        let count = draws.iter().filter(|shown| shown.contains(&wanted)).count();
        println!("{wanted:?}: {count} of {} draws", draws.len());
        assert!(count >= draws.len() / 100, "too few draws have {wanted:?}");
    }
    assert!(draws.iter().flatten().any(|shown| matches!(shown, Shown::Defect(_))), "no draw has a defect");
}
