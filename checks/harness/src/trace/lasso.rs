//! How a run that lacks progress ends: its loop, the fairness that it satisfies, and what its nodes wait for.

use super::format::{SOURCES, Trace};
use super::record::Recorder;
use super::tokens::tokens;
use crate::engine::{Refutation, Steps, assumptions, refutation};
use crate::steps;
use crate::user_code::guard::quietly;
use crate::user_code::source;
use crate::verdict::Run;
use quorate_spec::temporal::Conjunct;
use quorate_spec::{Claim, Fairness, Spec};
use serde_json::{Value, json};
use std::fmt::Debug;

/// The key in [`Harness::extra`](super::Harness::extra) of a lasso's fairness assumptions, one sentence each.
const FAIRNESS: &str = "fairness";

/// The key in [`Harness::extra`](super::Harness::extra) of what each node waits for where a run stops.
const WAITS: &str = "waits";

/// The key in [`Harness::extra`](super::Harness::extra) of the tokens of the faults that are enabled in a lasso's loop.
/// No run has to take a fault, so their absence explains nothing.
const FAULTS: &str = "faults";

impl<M: Spec<Action: Clone + Debug, State: Clone>> Recorder<'_, M> {
    /// How the run violates `claim`, if that is a liveness claim.
    pub(super) fn refutation(&self, claim: &Claim<M>, run: Steps<'_, M>) -> Option<Refutation> {
        claim.liveness()?;
        quietly(|| refutation(self.model, claim, run, &self.print)).ok().flatten()
    }

    /// Adds the fairness assumptions to the trace of a lasso, and the nodes' waits to that of a run that stops
    /// before its goal.
    pub(super) fn note_ending(&self, run: &Run<M>, trace: &mut Trace) {
        let Some(harness) = &mut trace.harness else { return };
        let own = harness.properties.iter().find(|row| row.name == harness.check.property);
        let ends_badly = own.is_some_and(|row| row.kind == "at end" && row.values.ends_with('F'));
        let stops = ends_badly || trace.loop_start == Some(run.len());
        if stops || trace.loop_start.is_some() {
            // In a loop the nodes keep acting, and only the clients have stopped.
            let explain = || match stops {
                true => self.model.waits(run.last()),
                false => Vec::from_iter(self.model.hooks().stalled_clients(run.last())),
            };
            let waits = self.guarded("explaining a deadlock", explain, |_| Vec::new());
            harness.extra.extend((!waits.is_empty()).then(|| (WAITS.to_owned(), waits.into())));
        }
        if let Some(start) = trace.loop_start {
            let faults = self.guarded("listing the faults", || self.faults(run, start), |_| Vec::new());
            harness.extra.insert(FAULTS.to_owned(), faults.into());

            let assumed = assumptions(self.model.fairness());
            harness.extra.insert(FAIRNESS.to_owned(), assumed.iter().map(Fairness::to_string).collect());
        }
    }

    /// The tokens of the faults that are enabled in the states from `start` on.
    fn faults(&self, run: &Run<M>, start: usize) -> Vec<String> {
        let mut faults = Vec::new();
        for state in run.states().skip(start) {
            let (actions, texts) = self.on_offer(state);
            for (action, token) in actions.into_iter().zip(tokens(&texts)) {
                let Some(next) = steps::take(self.model, state, action.clone()) else { continue };
                let is_fault =
                    self.model.is_fault(&action) || self.picture(state, &action, &next).fault.is_some();
                if is_fault && !faults.contains(&token) {
                    faults.push(token);
                }
            }
        }
        faults
    }
}

/// Records the false part of a temporal formula as the reason for the violation, with its place.
pub(super) fn note_conjunct(conjunct: &Conjunct, trace: &mut Trace) {
    let Some(harness) = &mut trace.harness else { return };
    let own = harness.properties.iter_mut().find(|row| row.name == harness.check.property);
    if let (Some(row), Some(at)) = (own, harness.check.at) {
        row.why.insert(at, conjunct.reason.clone());
        let source = json!({ "title": "the property", "place": source::of_model(&conjunct.place) });
        harness.extra.insert(SOURCES.to_owned(), json!([source]));
    }
}

fn sentences<'t>(trace: &'t Trace, key: &str) -> Vec<&'t str> {
    let list = trace.harness.as_ref().and_then(|harness| harness.extra.get(key)?.as_array());
    list.into_iter().flatten().filter_map(Value::as_str).collect()
}

/// What happens forever, as a phrase; `None` unless the trace is a lasso.
pub(super) fn forever(trace: &Trace) -> Option<String> {
    let (start, last) = (trace.loop_start?, trace.states.len().checked_sub(1)?);
    Some(match last.checked_sub(start)? {
        0 if last == 0 => "the run stays in its first state forever".to_owned(),
        0 => format!("the run stops for good after step {last}"),
        1 => format!("step {last} repeats forever"),
        _ => format!("steps {} to {last} repeat forever", start + 1),
    })
}

/// What each node waits for where the run stops.
pub(super) fn waits(trace: &Trace) -> Vec<&str> {
    sentences(trace, WAITS)
}

/// The line that a list of steps shows before the step `index`, if the loop begins with it.
pub(crate) fn loop_heading(trace: &Trace, index: usize) -> Option<&'static str> {
    (trace.loop_start.is_some_and(|start| start + 1 == index)).then_some("the loop:")
}

/// The lines that follow a list of steps: how a lasso goes on and which fairness it satisfies, or else what the nodes
/// wait for, or where the code panics.
pub(crate) fn ending(trace: &Trace) -> Vec<String> {
    if let Some(panic) = trace.harness.as_ref().and_then(super::panic::ending) {
        return vec![panic];
    }
    let Some(start) = trace.loop_start else { return waits(trace).into_iter().map(str::to_owned).collect() };
    let next = match start + 1 < trace.states.len() {
        true => format!("and again from step {}, forever", start + 1),
        false => "no fair step is left".to_owned(),
    };
    let fairness = sentences(trace, FAIRNESS);
    let fairness = (!fairness.is_empty()).then(|| format!("assumed: {}", fairness.join(", ")));
    std::iter::once(next).chain(fairness).collect()
}
