//! The result of a validation, and its text.

use super::line::shortened;
use super::outcome::{Outcome, Stop};
use super::recording::Recording;
use super::trace::to_trace;
use super::{bounds, reserved};
use crate::escape::visible;
use crate::judge::{
    ClaimKind, Conclusion, Evidence, Extent, Identity, Method, Terms, Tested, Waivers, decide,
};
use crate::trace::{REFINES, Trace, show};
use crate::verdict::Limit;
use indicatif::HumanCount;
use quorate_spec::Kind;
use quorate_spec::words::list;
use quorate_spec::words::plural;
use std::fmt;
use std::path::PathBuf;

/// Whether a recorded run is a run of the model.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum LogVerdict {
    /// A run of the model explains every event.
    Accepted,
    /// None does.
    Rejected(Unexplained),
    /// The budget ran out, or the events have too many orders for it. Or a run explains every event, but a field may be
    /// [misnamed](super::Validator::extra_fields), a file may have lost events, or a property was left out.
    Unknown,
}

/// The first event that no action explains.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Unexplained {
    /// The event's file.
    pub file: PathBuf,
    /// Its line, from 1.
    pub line: usize,
    /// The action that comes closest, if there is one.
    pub nearest: Option<String>,
    /// Why that does not fit.
    pub reason: String,
}

/// The result of a validation. `Display` prints the report.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Validation {
    /// The verdict.
    pub verdict: LogVerdict,
    /// The number of events in all files.
    pub events: usize,
    /// The number of model states that were visited.
    pub states: u64,
    /// The kinds of action that the explaining run never took.
    pub never_taken: Vec<Kind>,
    /// If an event is unexplained: the last explained steps and that event, for the explorer.
    pub trace: Option<Trace>,
    /// What the validation left unchecked, one line each. The report ends with them.
    pub caveats: Vec<String>,
    /// The report. Its first line is the verdict.
    pub(crate) lines: Vec<String>,
}

impl Validation {
    pub(super) fn new(model: &str, recording: &Recording, outcome: Outcome, waivers: &Waivers) -> Validation {
        let mut terms = Terms { waivers: waivers.clone(), ..Terms::new(Identity::default()) };
        terms.list_under(REFINES);
        let judged = decide(&terms, evidence(recording, &outcome));
        let caveats = judged.bounds.iter().map(ToString::to_string).collect();

        let Outcome { kinds: mut never_taken, taken, states, stop, .. } = outcome;
        never_taken.retain(|kind| !taken.kinds.contains(kind));

        let events = recording.order.len();
        let mut validation = Validation {
            verdict: LogVerdict::Accepted,
            events,
            states,
            never_taken,
            trace: None,
            caveats,
            lines: Vec::new(),
        };
        match &stop {
            _ if judged.is_pass() => validation.accept(model),
            Some(stop) if judged.results[0].is_unexpected_violation() => validation.reject(recording, stop),
            Some(stop) if stop.is_reduced => validation.suspect(recording, stop),
            Some(stop) => validation.give_up(recording, stop),
            None => validation.doubt(&judged),
        }

        let lines = &mut validation.lines;
        lines.push(format!(
            "Explained {} of {} in {}, and visited {}.",
            HumanCount(stop.as_ref().map_or(events, |stop| stop.explained) as u64),
            plural(HumanCount(events as u64), "event"),
            plural(recording.processes.len(), "file"),
            plural(HumanCount(states), "state"),
        ));
        lines.extend_from_slice(&validation.caveats);

        validation.trace = stop.map(|stop| to_trace(model, recording, &stop, &validation.lines[0]));
        validation
    }

    fn accept(&mut self, model: &str) {
        self.lines.push(format!("Accepted: a run of {model} explains every event."));
        self.lines.push(match self.never_taken.as_slice() {
            [] => "Every kind of action was taken.".to_owned(),
            kinds => format!("Never taken: {}.", list(kinds)),
        });
    }

    fn doubt(&mut self, judged: &crate::judge::Outcome) {
        self.verdict = LogVerdict::Unknown;
        if judged.gaps().next().is_none() {
            self.lines.extend(judged.failures().iter().map(|failure| format!("Unknown: {failure}")));
        }
        self.lines.extend(judged.gaps().map(|gap| format!("Unknown: {gap}; {}.", gap.remedy(false))));
    }

    fn give_up(&mut self, recording: &Recording, stop: &Stop) {
        let event = stop.misfit.event;
        self.verdict = LogVerdict::Unknown;
        self.lines
            .push(format!("Unknown: the budget ran out before {} was explained.", recording.location(event)));
        self.describe(recording, stop);
        self.lines.push("Log more fields, steps or messages, or raise the budget.".to_owned());
    }

    fn reject(&mut self, recording: &Recording, stop: &Stop) {
        let misfit = &stop.misfit;
        let event = recording.event(misfit.event);
        self.verdict = LogVerdict::Rejected(Unexplained {
            file: recording.processes[misfit.event.process].file.clone(),
            line: event.line,
            nearest: misfit.nearest.clone(),
            reason: misfit.reason.clone(),
        });

        self.lines.push(format!("Rejected: no action explains {}.", recording.location(misfit.event)));
        self.describe(recording, stop);

        for other in &stop.concurrent {
            let summary = recording.event(*other).summary();
            self.lines.push(format!(
                "The concurrent event {} does not fit either: {summary}",
                recording.location(*other)
            ));
        }
    }

    fn suspect(&mut self, recording: &Recording, stop: &Stop) {
        let location = recording.location(stop.misfit.event);
        self.verdict = LogVerdict::Unknown;
        self.lines.push(format!("Unknown: probably no action explains {location}."));
        self.describe(recording, stop);

        let orders = plural(recording.processes.len(), "order");
        self.lines.push(format!(
            "Reduction: the event fails alike in {orders} that swap every pair of concurrent events. \
             Set a budget to try the other orders."
        ));
    }

    fn describe(&mut self, recording: &Recording, stop: &Stop) {
        let misfit = &stop.misfit;
        self.lines.push(format!("  event    {}", recording.event(misfit.event).summary()));
        if let Some(nearest) = &misfit.nearest {
            self.lines.push(format!("  nearest  {nearest}"));
        }
        self.lines.push(format!("  why not  {}", misfit.reason));
        if let Some(last) = stop.steps.last() {
            self.lines.push(format!("  state    {}", shortened(&show(&last.state.clone().into()), 200)));
        }
    }
}

fn evidence(recording: &Recording, outcome: &Outcome) -> Evidence {
    let mut refines = Tested {
        triggers: 1,
        ..Tested::new(REFINES, "a run of the model explains the log", ClaimKind::Invariant)
    };
    let extent = match &outcome.stop {
        None => Extent::Sampled { runs: 1, steps: recording.order.len() as u64, faults: 0 },
        Some(stop) if stop.is_cut || stop.is_reduced => Extent::cut(Limit::States(outcome.states)),
        Some(_) => {
            refines.finding = Some(Conclusion::Violated);
            Extent::cut(Limit::Stopped)
        }
    };

    let mut evidence = Evidence::new(Method::Log, extent, vec![refines]);
    evidence.remarks.bounds = bounds::of(recording, outcome);
    if outcome.stop.is_none() {
        evidence.claims.extend(outcome.taken.tested());
        evidence.remarks.failures.clone_from(&outcome.failures);

        let misnamed = outcome.misnamed.gaps(recording).chain(reserved::gaps(recording, outcome));
        for gap in misnamed.chain(recording.gaps()).chain(outcome.taken.gaps.iter().cloned()) {
            evidence.remarks.gap(gap);
        }
    }
    evidence
}

impl fmt::Display for Validation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<_> = self.lines.iter().map(|line| visible(line)).collect();
        f.write_str(&lines.join("\n"))
    }
}
