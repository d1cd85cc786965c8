//! Explains a finding: marks the steps that are necessary for it, and names the values that break the claim.
//!
//! The run is replayed with steps left out. If the claim does not name the values itself, they are guessed: the
//! failing state is compared with the states that the shorter runs reach, and the values that differ are named.

use super::diff::changes;
use super::evidence::{Location, MAX_VALUES, in_specification, in_states, in_words};
use super::format::{DOTTED, Evidence, Harness, PANIC, PLACE, SOURCES, STEP_FILES, Trace};
use super::lasso;
use super::record::Recorder;
use super::slow_disk;
use super::tokens::init_index;
use crate::steps;
use crate::steps::minimise::minimise;
use crate::trace::sorting::SharedSort;
use crate::user_code::guard::quietly;
use crate::user_code::stated::titled;
use crate::verdict::Run;
use quorate_flat::Set;
use quorate_spec::words::plural;
use quorate_spec::{Counterpart, Reason, Spec, Violation};
use serde_json::{Map, Value, json};
use std::fmt::Debug;

/// Findings that take more steps than this are not explained automatically, only on request.
pub(crate) const MAX_EXPLAINED_STEPS: usize = 200;

/// The variables of a world that describe the environment of the nodes. Omitting almost any step changes them,
/// so they count as evidence only if no other variable differs.
const ENVIRONMENT: [&str; 4] = ["network", "connections", "clocks", "left"];

/// The key in [`Harness::extra`](super::Harness::extra) that marks the evidence as a guess: the claim gave no reason.
const GUESSED: &str = "guessed";

/// The key in [`Harness::extra`](super::Harness::extra) of the sentence that ends the description of a violation.
const ADVICE: &str = "advice";

/// The run with some steps left out.
struct Without<M: Spec> {
    run: Run<M>,
    /// Whether the shorter run still has the finding.
    shows: bool,
}

impl<M: Spec> Recorder<'_, M>
where
    M::Action: Clone + Debug,
    M::State: Clone,
{
    /// Marks the steps that are needed to reproduce the finding of `trace`, and records the state values that
    /// cause a violation. Does nothing if there is no finding within `max_steps` steps, or if it is a lasso.
    pub(crate) fn explain(&self, run: &Run<M>, trace: &mut Trace, max_steps: usize) {
        let Some(check) = trace.harness.as_ref().map(|harness| harness.check.clone()) else { return };
        let Some(at) = check.at.filter(|at| *at <= max_steps && trace.loop_start.is_none()) else { return };
        let actions: Vec<M::Action> = run.actions().take(at).cloned().collect();
        let all: Vec<usize> = (0..at).collect();
        let mut needed = all.clone();
        let mut least = Run { init: run.init.clone(), steps: run.steps[..at].to_vec() };
        let mut without = self.without_each(run, &actions, &all, &check.property);
        if without.iter().any(|without| without.shows) {
            let shows = |kept: &[usize]| self.only(run, &actions, kept, &check.property).shows;
            needed = minimise(&all, shows);
            least = self.only(run, &actions, &needed, &check.property).run;
            without = self.without_each(run, &actions, &needed, &check.property);
        }
        let is_violated = check.verdict == "violated";
        let reason = if is_violated { self.reason(run, at, &check.property) } else { None };
        let evidence = if is_violated {
            self.evidence(reason.as_ref(), trace, at, least.last(), &without)
        } else {
            Vec::new()
        };
        mark(trace, at, &needed, reason, evidence);
    }

    fn evidence(
        &self,
        reason: Option<&Reason>,
        trace: &Trace,
        at: usize,
        least: &M::State,
        without: &[Without<M>],
    ) -> Vec<Evidence> {
        let evidence = named(reason, trace, at, &|problem| self.note_problem(problem));
        match reason {
            None if evidence.is_empty() => in_states(&self.differences(trace, at, least, without), trace, at),
            _ => evidence,
        }
    }

    /// The reason why `property` does not hold in the state `at` of `run`.
    fn reason(&self, run: &Run<M>, at: usize, property: &str) -> Option<Reason> {
        let claim = self.claims.as_slice().iter().find(|claim| claim.id() == property)?;
        let states: Vec<&M::State> = run.states().take(at + 1).collect();
        let action = at.checked_sub(1).map(|before| &run.steps[before].0);
        quietly(|| claim.reason(&Violation::new(self.model, &states, action))).ok().flatten()
    }

    /// Records the reason of each claim in each state in which it fails.
    pub(super) fn note_reasons(&self, run: &Run<M>, trace: &mut Trace) {
        let Some(harness) = &mut trace.harness else { return };
        for (row, claim) in harness.properties.iter_mut().zip(self.claims.as_slice()) {
            for (at, _) in row.values.match_indices('F') {
                // The goal of a liveness claim may hold in a part of the loop.
                let first = claim.liveness().and(trace.loop_start).map_or(at, |start| start.min(at));
                let reason = (first..=at).rev().find_map(|at| self.reason(run, at, claim.id()));
                if let Some(reason) = reason.filter(|reason| !reason.text.is_empty()) {
                    row.why.insert(at, reason.text);
                }
            }
        }
    }

    /// Appends the model's [`Spec::hindsight`] remark to the reason for a violation.
    pub(super) fn look_back(&self, run: &Run<M>, trace: &mut Trace) {
        let Some(harness) = &mut trace.harness else { return };
        let (property, at) = (&harness.check.property, harness.check.at.unwrap_or(0));
        let Some((action, _)) = at.checked_sub(1).and_then(|before| run.steps.get(before)) else { return };
        let row = harness.properties.iter_mut().find(|row| row.name == *property);
        let Some(why) = row.and_then(|row| row.why.get_mut(&at)) else { return };
        let states: Vec<&M::State> = run.states().take(at + 1).collect();
        if let Ok(Some(more)) = quietly(|| self.model.hooks().hindsight(property, &states, action)) {
            *why = format!("{why}; {more}");
        }
    }

    /// Records that a violating run would pass with atomic writes, if the disk is slow only by default.
    pub(super) fn blame_slow_disk(&self, run: &Run<M>, trace: &mut Trace) {
        let Some(harness) = &mut trace.harness else { return };
        let check = &harness.check;
        let Some(at) = check.at.filter(|_| check.verdict == "violated" && trace.loop_start.is_none()) else {
            return;
        };
        let Some(init) = harness.steps.first().and_then(|step| init_index(&step.token)) else { return };

        let advice = || slow_disk::advice(self.model, self, init, &run.steps[..at], &check.property);
        if let Ok(Some(advice)) = quietly(advice) {
            harness.extra.insert(ADVICE.to_owned(), advice.into());
        }
    }

    /// Records what the parts of a dotted value mean, for the explorer's legend.
    pub(super) fn note_dotted(&self, trace: &mut Trace) {
        if let Some(harness) = &mut trace.harness
            && !self.form.dotted.is_empty()
        {
            harness.extra.insert(DOTTED.to_owned(), self.form.dotted.into());
        }
    }

    /// Records the files that [`Spec::step_files`] names.
    pub(super) fn note_step_files(&self, trace: &mut Trace) {
        add_step_files(&self.model.step_files(), trace);
    }

    /// Records the places in the source that [`Spec::sources`] names for a violation.
    pub(super) fn note_sources(&self, run: &Run<M>, trace: &mut Trace) {
        let Some(harness) = &mut trace.harness else { return };
        let Some(index) = harness.check.at.and_then(|at| at.checked_sub(1)) else { return };
        let Some((before, (action, after))) = run.states().zip(&run.steps).nth(index) else { return };

        // The reason is the message of a task's panic if it begins with a place.
        let own = harness.properties.iter().find(|row| row.name == harness.check.property);
        let reason = own.and_then(|row| row.why.get(&(index + 1))?.split_once(": "));
        if let Some((place, _)) = reason.filter(|(place, _)| crate::user_code::source::split(place).is_some())
        {
            harness.steps[index + 1].extra.insert(PLACE.to_owned(), place.into());
        }

        let sources =
            quietly(|| self.model.hooks().sources(&harness.check.property, (before, action, after)));
        let sources =
            sources.into_iter().flatten().map(|[title, place]| json!({ "title": title, "place": place }));
        let sources: Vec<Value> = sources.collect();
        harness.extra.extend((!sources.is_empty()).then(|| (SOURCES.to_owned(), sources.into())));
    }

    fn without_each(
        &self,
        run: &Run<M>,
        actions: &[M::Action],
        kept: &[usize],
        property: &str,
    ) -> Vec<Without<M>> {
        let rest = |skip: &usize| kept.iter().copied().filter(|index| index != skip).collect::<Vec<_>>();
        kept.iter().map(|skip| self.only(run, actions, &rest(skip), property)).collect()
    }

    /// Replays only the `actions` at the indices in `kept`, skipping any that are not enabled.
    fn only(&self, run: &Run<M>, actions: &[M::Action], kept: &[usize], property: &str) -> Without<M> {
        let kept: Vec<M::Action> = kept.iter().map(|index| actions[*index].clone()).collect();
        let replay = || {
            let run = self.take_possible(&run.init, &kept);
            let shows = self.found_at(property, &run.init, &run.steps).is_some();
            Without { run, shows }
        };
        quietly(replay).unwrap_or_else(|_| Without {
            run: Run { init: run.init.clone(), steps: Vec::new() },
            shows: false,
        })
    }

    /// Guesses which state values cause the violation. `least` is the failing state of the minimal run. It is
    /// compared with the final states of the runs in `without`, each of which omits one necessary step. Small
    /// sets of differences are preferred.
    fn differences(
        &self,
        trace: &Trace,
        at: usize,
        least: &M::State,
        without: &[Without<M>],
    ) -> Vec<Location> {
        let mut others = Vec::new();
        for without in without {
            if !without.shows {
                others.push(self.vars(without.run.last()));
            }
        }
        informative(differing(self.vars(least), others), trace, at)
    }

    /// The run that takes as many of `actions` as possible, in order. Actions that are not enabled, or that leave the
    /// boundary, are skipped.
    pub(crate) fn take_possible(&self, init: &M::State, actions: &[M::Action]) -> Run<M> {
        let mut run: Run<M> = Run { init: init.clone(), steps: Vec::new() };
        for action in actions {
            let here = match self.model.again(run.last(), action) {
                Counterpart::Here(action) => Some(action),
                Counterpart::Gone => None,
                Counterpart::Look => {
                    let (mut offers, texts) = self.on_offer(run.last());
                    let index = self.find(run.last(), &offers, &texts, action);
                    index.map(|index| offers.swap_remove(index))
                }
            };
            if let Some(action) = here
                && let Some(next) = steps::take(self.model, run.last(), action.clone())
            {
                run.steps.push((action, next));
            }
        }
        run
    }
}

/// The smallest sets of locations in which the state `failing` differs from one of the `others`.
fn differing(failing: Map<String, Value>, others: Vec<Map<String, Value>>) -> Vec<Location> {
    let own = |mut vars: Map<String, Value>| {
        vars.retain(|name, _| !name.starts_with("mbt::") && name != "#meta");
        Value::Object(vars)
    };
    let failing = own(failing);
    let written = |other: Map<String, Value>| {
        let changes = changes(&own(other), &failing);
        let is_there = changes.iter().any(|change| change.after.is_some());
        let changes = changes.iter().filter(|change| !is_there || change.after.is_some());
        let locations: Set<Location> = changes.map(|change| Location::written(change, &failing)).collect();
        let inner = |location: &&Location| !ENVIRONMENT.contains(&location.variable());
        let inside: Set<Location> = locations.iter().filter(inner).cloned().collect();
        if inside.is_empty() { locations } else { inside }
    };
    let sets: Vec<Set<Location>> = others.into_iter().map(written).filter(|set| !set.is_empty()).collect();
    let is_least = |set: &&Set<Location>| !sets.iter().any(|other| other != *set && other.is_subset(set));
    let mut least: Vec<&Set<Location>> = sets.iter().filter(is_least).collect();
    least.shared_sort_by_key(|set| set.len());
    least.dedup();
    let mut locations: Vec<Location> = Vec::new();
    for set in least {
        let new: Vec<&Location> = set.iter().filter(|location| !locations.contains(location)).collect();
        if locations.is_empty() || locations.len() + new.len() <= MAX_VALUES {
            locations.extend(new.into_iter().take(MAX_VALUES).cloned());
        } else if locations.len() < MAX_VALUES {
            // If the whole set exceeds the limit on values, keep only its ghost variables: claims most likely
            // read those.
            let room = MAX_VALUES - locations.len();
            locations.extend(
                new.into_iter().filter(|location| location.variable() == "ghost").take(room).cloned(),
            );
        }
    }
    locations
}

/// Records in `trace` which steps up to `at` are `needed`, and the evidence for the violation.
fn mark(trace: &mut Trace, at: usize, needed: &[usize], reason: Option<Reason>, evidence: Vec<Evidence>) {
    let Some(harness) = &mut trace.harness else { return };
    for (index, step) in harness.steps.iter_mut().enumerate().take(at + 1).skip(1) {
        step.necessary = Some(needed.contains(&(index - 1)));
    }
    if reason.is_none() && !evidence.is_empty() {
        harness.extra.insert(GUESSED.to_owned(), true.into());
    }
    let refused = reason.map(|reason| reason.operations).unwrap_or_default();
    for operation in harness.ops.iter_mut().filter(|operation| refused.contains(&operation.id)) {
        operation.refused = Some(true);
    }
    harness.evidence = evidence;
}

/// The evidence for a violation: the values at the paths that `reason` lists, or else the mismatches with the
/// specification. A path into an unknown variable is reported to `problem`.
fn named(reason: Option<&Reason>, trace: &Trace, at: usize, problem: &dyn Fn(String)) -> Vec<Evidence> {
    let property = trace.harness.as_ref().map_or("", |harness| &harness.check.property);
    let reads = reason.iter().flat_map(|reason| &reason.reads);
    let locations: Vec<Location> = reads.map(|path| Location::at(path)).collect();
    let state = trace.states.get(at).unwrap_or_default();
    for location in locations.iter().filter(|location| state.get(location.variable()).is_none()) {
        let variable = location.variable();
        problem(format!(
            "the reason of {property} names the variable {variable}, which the state does not have"
        ));
    }
    let evidence = in_states(&locations, trace, at);
    if evidence.is_empty() { in_specification(trace, at) } else { evidence }
}

/// Drops uninformative locations: step counters, hashes, and values that contain another listed location. If
/// all locations are uninformative, keeps them all.
fn informative(locations: Vec<Location>, trace: &Trace, at: usize) -> Vec<Location> {
    let states: Vec<Value> = trace.states.iter().take(at + 1).collect();
    let says_more = |location: &&Location| {
        let is_whole = locations.iter().any(|other| other.is_within(location));
        !is_whole && !location.is_digest(&states[at]) && !location.counts_steps(&states)
    };
    let informative: Vec<Location> = locations.iter().filter(says_more).cloned().collect();
    if informative.is_empty() { locations } else { informative }
}

/// The reason that the violated claim gives, if it gives one.
pub(crate) fn stated_reason(trace: &Trace) -> Option<&str> {
    let Harness { check, properties, .. } = trace.harness.as_ref()?;
    let row = properties.iter().find(|row| row.name == check.property)?;
    row.why.get(&check.at?).map(String::as_str)
}

/// Why the run violates its claim, as a phrase. It is empty if nothing is known.
pub(crate) fn cause(trace: &Trace) -> String {
    let Some(harness) = &trace.harness else { return String::new() };
    let why = stated_reason(trace).map(str::to_owned);
    if let Some(forever) = lasso::forever(trace) {
        let waits = lasso::waits(trace).into_iter().map(str::to_owned);
        return Vec::from_iter(std::iter::once(forever).chain(why).chain(waits)).join("; ");
    }

    let doubt = if harness.extra.contains_key(GUESSED) { "perhaps because " } else { "" };
    why.unwrap_or_else(|| doubt.to_owned() + &in_words(&harness.evidence))
}

/// What may have caused the violation, if the run shows that.
pub(crate) fn advice(trace: &Trace) -> Option<&str> {
    trace.harness.as_ref()?.extra.get(ADVICE)?.as_str()
}

/// The finding in one sentence.
pub(super) fn describe(trace: &Trace) -> String {
    let Some(harness) = &trace.harness else { return String::new() };
    let (check, steps) = (&harness.check, &harness.steps);
    let step = |at: usize| match steps.get(at) {
        Some(step) if at > 0 && !step.label.is_empty() => format!("step {at}, {}", harness.caption(step)),
        _ => "the first state".to_owned(),
    };
    let title = titled(&check.property, &check.text);
    match (check.verdict.as_str(), check.at) {
        ("violated", Some(_)) if trace.loop_start.is_some() => format!("{title} is broken: {}", cause(trace)),
        ("violated", Some(at)) => {
            let why = cause(trace);
            let why = if why.is_empty() { why } else { format!(": {why}") };
            let advice = advice(trace).map_or_else(String::new, |advice| format!("; {advice}"));
            format!("{title} is broken at {}{why}{advice}", step(at))
        }
        ("reached", Some(at)) => format!("{title} is reached at {}", step(at)),
        ("panicked", _) => {
            let panic = check.panic.as_deref().unwrap_or("");
            if let Some(error) = crate::verdict::error_in(panic) {
                return format!("an error after {}: {error}", plural(steps.len() - 1, "step"));
            }
            let step = harness.extra.get(PANIC).filter(|panic| panic["actor"].is_string());
            let label = step.and_then(|panic| panic["label"].as_str()).map(|label| format!(", when {label}"));
            let during =
                label.or(check.during.as_ref().map(|action| format!(", in {action}"))).unwrap_or_default();
            format!("the checked code panics after {}{during}: {panic}", plural(steps.len() - 1, "step"))
        }
        _ => format!("a run of {}", plural(steps.len() - 1, "step")),
    }
}

fn add_step_files(files: &[[&str; 2]], trace: &mut Trace) {
    if let Some(harness) = &mut trace.harness
        && !files.is_empty()
    {
        let links = files.iter().map(
            |[title, file]| json!({ "title": title, "place": crate::user_code::source::place(file, 1) }),
        );
        harness.extra.insert(STEP_FILES.to_owned(), links.collect());
    }
}
