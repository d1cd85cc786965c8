//! Hands out the deviations of a plan, and records the run.

use crate::history::hash;
use crate::simulation::guide::{Guide, Kind};
use crate::simulation::run::{
    Choice, Detail, Deviation, Failure, Fault, HostId, Offer, Position, Run, Site, Step, View, seconds,
};
use crate::simulation::settings::{OTHER_SEEDS, Settings};
use quorate::logs::Logs;
use quorate::spec::Diagram;
use std::collections::{BTreeSet, VecDeque};
use std::hash::Hash;

/// A point of the run whose alternatives are wanted.
#[derive(Clone, Copy)]
pub(crate) struct Place {
    at: Position,
    digest: u64,
}

pub(crate) struct Journal {
    pub(crate) run: Run,
    pub(crate) detail: Detail,
    /// All threads of the run log where the thread that has started it does.
    pub(crate) logs: Logs,
    pub(super) diagram: Diagram,
    pub(super) unrecorded_steps: usize,
    /// Whether the run has no deviation.
    pub(super) is_default: bool,
    /// The label of the latest deviation, except one of a poll. A run that stalls cannot be repeated for a trace.
    pub(crate) last_deviation: Option<String>,
    notes: Vec<String>,
    details: Vec<String>,
    plan: VecDeque<Choice>,
    budgets: [u8; Fault::ALL.len()],
    at: Position,
    /// Chooses deviations once the plan is used up.
    guide: Option<Guide>,
    /// What the guide wants at the current place.
    wanted: Option<Kind>,
    watches_polls: bool,
}

impl Journal {
    pub(super) fn new(settings: &Settings, plan: &[Choice], detail: Detail, guide: Option<Guide>) -> Journal {
        let mut run = Run::default();
        for fault in plan.iter().filter_map(|choice| choice.deviation.fault()) {
            run.strikes[fault as usize] += 1;
        }
        if matches!(detail, Detail::Labels { .. }) && plan.is_empty() && settings.tries_other_seeds() {
            run.offers.extend((1..=OTHER_SEEDS).map(offer_of_seed));
        }

        Journal {
            run,
            detail,
            logs: Logs::current(),
            diagram: Diagram::default(),
            unrecorded_steps: 0,
            is_default: plan.is_empty() && guide.is_none(),
            last_deviation: None,
            notes: Vec::new(),
            details: Vec::new(),
            // The kernel has applied the seed.
            plan: plan.iter().copied().filter(|choice| choice.at.step > 0).collect(),
            budgets: settings.budgets,
            at: Position::default(),
            guide,
            wanted: None,
            watches_polls: false,
        }
    }

    /// Keeps the first failure, since later ones are usually its consequences.
    pub(crate) fn fail(&mut self, failure: Failure) {
        self.run.failure.get_or_insert(failure);
    }

    pub(crate) fn has_unused_choices(&self) -> bool {
        !self.plan.is_empty()
    }

    /// Keeps the switches at these positions from the search. A trace lists them, since a random run may take one.
    pub(super) fn withdraw(&mut self, positions: &BTreeSet<Position>) {
        if self.detail == Detail::Offers {
            let is_withdrawn =
                |choice: Choice| choice.deviation == Deviation::Yield && positions.contains(&choice.at);
            self.run.offers.retain(|offer| !is_withdrawn(offer.choice));
        }
    }

    pub(super) fn take_run(&mut self) -> Run {
        // An earlier run with the same deviations got as far as the next one.
        if self.has_unused_choices() && !matches!(self.run.failure, Some(Failure::Unsupported(_))) {
            self.run.has_failed_early = self.run.failure.is_some();
            self.run.failure = Some(Failure::nondeterminism());
        }
        // A poll makes its offers after those of its file operations.
        self.run.offers.sort_by_key(|offer| offer.choice.at);
        std::mem::take(&mut self.run)
    }

    /// Adds something that a replay must repeat.
    pub(super) fn observe(&mut self, fact: impl Hash) {
        self.run.digest = hash(&(self.run.digest, fact));
    }

    /// Moves to the next step, and returns the deviation that replaces its event.
    pub(super) fn next_step(&mut self) -> Option<Deviation> {
        self.at = Position { step: self.at.step + 1, ..Position::default() };
        self.watches_polls = self.plan.is_empty() && self.guide.as_mut().is_some_and(Guide::watches_polls);
        self.planned()
    }

    /// Moves to the next poll or file operation, and returns its deviation.
    pub(crate) fn next_point(&mut self) -> Option<Deviation> {
        self.at.point += 1;
        self.at.call = 0;
        self.at.listing = 0;
        self.planned()
    }

    /// Moves to the next read or wake, and returns its deviation.
    pub(super) fn next_call(&mut self) -> Option<Deviation> {
        self.at.call += 1;
        self.at.listing = 0;
        self.planned()
    }

    /// Moves to the next listing of a directory, and returns its deviation.
    pub(super) fn next_listing(&mut self) -> Option<Deviation> {
        self.at.listing += 1;
        self.planned()
    }

    fn planned(&mut self) -> Option<Deviation> {
        let choice = self.plan.pop_front_if(|choice| choice.at <= self.at)?;
        if choice.at != self.at || choice.digest != self.run.digest {
            self.fail(Failure::nondeterminism());
            return None;
        }
        Some(choice.deviation)
    }

    pub(super) fn has_labels(&self) -> bool {
        matches!(self.detail, Detail::Labels { last_step } if self.at.step <= last_step)
    }

    pub(crate) fn may_offer_in_step(&self) -> bool {
        (self.detail == Detail::Offers || self.has_labels() || self.watches_polls)
            && self.plan.back().is_none_or(|last| last.at.step <= self.at.step)
    }

    #[cfg(tokio_unstable)]
    pub(crate) fn may_offer_later(&self) -> bool {
        self.detail != Detail::Verdict || self.is_guided()
    }

    /// The current point, if a deviation there could extend the plan.
    pub(crate) fn place(&self) -> Option<Place> {
        (self.plan.is_empty() && self.may_offer_in_step())
            .then_some(Place { at: self.at, digest: self.run.digest })
    }

    pub(super) fn allows(&self, fault: Fault) -> bool {
        self.run.strikes[fault as usize] < self.budgets[fault as usize]
            && self.wanted.is_none_or(|kind| kind == Kind::Fault(fault))
    }

    pub(super) fn is_guided(&self) -> bool {
        self.guide.is_some()
    }

    /// Passes a place. Returns whether the guide wants to deviate there; [`Journal::improvise`] must then follow.
    pub(super) fn consult(&mut self, site: Site, subject: impl Hash) -> bool {
        self.run.sites.add(site);
        let Some(guide) = self.guide.as_mut().filter(|_| self.plan.is_empty()) else { return false };
        self.wanted = guide.consult(site, hash(&subject));
        self.wanted.is_some()
    }

    /// Lets the guide choose among the deviations of the current place.
    pub(super) fn improvise(&mut self, mut possible: Vec<Deviation>) -> Option<Deviation> {
        let kind = self.wanted.take()?;
        possible.retain(|deviation| {
            Kind::of(*deviation) == kind && deviation.fault().is_none_or(|fault| self.allows(fault))
        });

        let (deviation, cue) = self.guide.as_mut()?.pick(possible)?;
        if let Some(fault) = deviation.fault() {
            self.run.strikes[fault as usize] += 1;
        }
        self.run.guided.push((Choice { at: self.at, deviation, digest: self.run.digest }, cue));
        Some(deviation)
    }

    pub(crate) fn offer(
        &mut self,
        place: Place,
        deviation: Deviation,
        host: Option<HostId>,
        label: impl FnOnce() -> String,
    ) {
        if deviation.fault().is_none_or(|fault| self.allows(fault)) {
            let choice = Choice { at: place.at, deviation, digest: place.digest };
            let label = if self.has_labels() { label() } else { String::new() };
            self.run.offers.push(Offer { choice, host, label });
        }
    }

    /// Adds to the label of the current step.
    pub(crate) fn note(&mut self, text: impl FnOnce() -> String) {
        if self.has_labels() {
            self.notes.push(text());
        }
    }

    /// Adds to what a trace shows after the label of the current step.
    pub(super) fn explain(&mut self, details: Vec<String>) {
        if self.has_labels() {
            self.details.extend(details);
        }
    }

    /// Whether the current step is recorded with its logs and its calls.
    pub(super) fn is_logged(&self) -> bool {
        self.has_labels() && self.logs.is_captured()
    }

    /// Forgets the current step, in which nothing has happened.
    pub(super) fn discard_step(&mut self) {
        // A random run may have deviated here, and its trace needs the offer.
        if !self.has_labels() {
            while self.run.offers.pop_if(|offer| offer.choice.at.step == self.at.step).is_some() {}
        }
        self.diagram = Diagram::default();
    }

    pub(super) fn record_step(&mut self, after: View) {
        let mut diagram = std::mem::take(&mut self.diagram);
        self.notes.dedup();
        self.notes.insert(0, format!("{} at {}", diagram.label, seconds(after.time_ms)));
        diagram.label = std::mem::take(&mut self.notes).join("; ");
        self.push_step(self.at.step, diagram, after);
    }

    pub(super) fn record_end(&mut self, actor: Option<String>, label: &str, after: View) {
        self.notes.push(format!("{label} at {}", seconds(after.time_ms)));
        let diagram =
            Diagram { actor, kind: "end".to_owned(), label: self.notes.join("; "), ..Diagram::default() };
        self.push_step(self.at.step + 1, diagram, after);
    }

    fn push_step(&mut self, number: u64, diagram: Diagram, after: View) {
        let details = std::mem::take(&mut self.details);
        let logs = self.logs.take();
        self.run.steps.push(Step { number, digest: self.run.digest, diagram, details, after, logs });
    }
}

fn offer_of_seed(seed: u64) -> Offer {
    Offer {
        choice: Choice::seed(seed),
        host: None,
        label: format!("the program's random numbers have the seed {seed}"),
    }
}
