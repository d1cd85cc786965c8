//! Shrinks a run of a model while preserving its finding.

use super::any_live::{AnyLive, Shortened};
use super::small_search::{self, Goal};
use super::untyped::{Action, Untyped};
use crate::trace::{CheckInfo, Recorder, verify};
use crate::user_code::guard::quietly;
use crate::verdict::Run;

/// No more steps are removed once the attempts have replayed this many. Each attempt replays the run, so thousands of slow
/// steps would take hours. A limit on the time would give another run on another machine.
const MAX_REPLAYED_STEPS: usize = 200_000;

impl AnyLive {
    /// Shortens `run` by removing the steps that its finding does not need. Also searches up to `states` states
    /// for an even shorter run. Keeps the original run if the shorter one loses the finding or does not replay.
    pub(super) fn shortened(&self, about: CheckInfo, run: &Run<Untyped>, states: u64) -> Shortened {
        let property = about.property.clone();
        let is_panic = about.panic.is_some();
        let shows = |run: &Run<Untyped>| match is_panic {
            true => self.panics_at_end(run).map(|_| run.len()),
            false => self.shows(run, &property),
        };
        let whole = |about| {
            let trace = self.record(run, about);
            let divergence = verify(&self.model, &self.form, &trace).err();
            Shortened { trace, steps: run.len(), divergence }
        };
        let Some(at) = shows(run) else { return whole(about) };
        let actions: Vec<Action> = run.actions().take(at).cloned().collect();
        let goes = |kept: &[Action]| {
            quietly(|| Recorder::new(&self.model, self.form).take_possible(&run.init, kept)).ok()
        };

        let mut replayed = 0;
        let kept = crate::trace::minimise(&actions, |kept| {
            if replayed >= MAX_REPLAYED_STEPS {
                return false;
            }
            let Some(run) = goes(kept) else { return false };
            replayed += run.len();
            shows(&run).is_some()
        });

        let mut method = "drop-one";
        let Some(mut short) = goes(&kept).filter(|short| shows(short).is_some()) else { return whole(about) };
        let goal = Goal { properties: vec![property.clone()], depth: short.len().saturating_sub(1) };
        if states > 0
            && !is_panic
            && let (Some(found), _) = small_search::find(&self.model, &self.form, None, &goal, states)
            && found.len() < short.len()
        {
            (short, method) = (found, "search");
        }
        let panic = is_panic.then(|| self.panics_at_end(&short)).flatten();
        let mut shortened = self.record(&short, CheckInfo { panic, ..about.clone() });
        if verify(&self.model, &self.form, &shortened).is_err() {
            return whole(about);
        }
        if let Some(harness) = &mut shortened.harness {
            let from = run.len();
            harness.check.minimised = Some(crate::trace::Minimised { from, method: method.to_owned() });
        }
        Shortened { trace: shortened, steps: short.len(), divergence: None }
    }

    /// The index of the state in which `run` breaks or reaches `property`, if it does.
    pub(super) fn shows(&self, run: &Run<Untyped>, property: &str) -> Option<usize> {
        let recorder = Recorder::new(&self.model, self.form);
        recorder.found_at(property, &run.init, &run.steps)
    }

    /// The panic message, if examining the last state of `run` panics.
    pub(crate) fn panics_at_end(&self, run: &Run<Untyped>) -> Option<String> {
        Recorder::new(&self.model, self.form).panic_in(run.last())
    }
}
