//! Drives a third-party system step by step, and builds the failure message for a reported defect that no
//! longer reproduces.

use quorate::foreign::{Foreign, Replayed, ReplayedState};
use quorate_spec::{Claims, Spec, Truth};
use stateright::Model;

/// A scripted run in progress.
pub(crate) struct Run<F: Foreign> {
    finding: &'static str,
    model: Replayed<F>,
    before: Option<(ReplayedState<F>, F::Event)>,
    at: ReplayedState<F>,
}

impl<F: Foreign> Run<F> {
    /// Starts the run that demonstrates `finding`.
    pub(crate) fn new(finding: &'static str, system: F) -> Self {
        let model = Replayed::new(system);
        let at = model.init_states().remove(0);
        Run { finding, model, before: None, at }
    }

    /// Applies `event`.
    pub(crate) fn does(&mut self, event: F::Event) -> &mut Self {
        let offers = self.offers();
        assert!(
            offers.contains(&event),
            "{}",
            changed(
                self.finding,
                &format!("{event:?} is no longer enabled at this point; enabled are {offers:?}")
            )
        );
        if let Some(next) = self.model.next_state(&self.at, event.clone()) {
            self.before = Some((std::mem::replace(&mut self.at, next), event));
        }
        self
    }

    /// Repeatedly applies the first enabled event that matches `wanted`, until no enabled event matches.
    pub(crate) fn all(&mut self, wanted: impl Fn(&F::Event) -> bool) -> &mut Self {
        while let Some(event) = self.offers().into_iter().find(&wanted) {
            self.does(event);
        }
        self
    }

    pub(crate) fn view(&self) -> &F::Projection {
        self.at.projection()
    }

    /// Whether the claim with this id is violated in the current state or by the last step.
    pub(crate) fn breaks(&self, id: &str) -> bool {
        let mut claims = Claims::default();
        self.model.claims(&mut claims);
        let claim =
            claims.as_slice().iter().find(|claim| claim.id() == id).expect("expected the claim to exist");
        let over =
            self.before.as_ref().map(|(before, event)| claim.over_step(&self.model, before, event, &self.at));
        claim.at_state(&self.model, &self.at) == Truth::Broken || over == Some(Truth::Broken)
    }

    fn offers(&self) -> Vec<F::Event> {
        let mut events = Vec::new();
        self.model.actions(&self.at, &mut events);
        events
    }
}

/// The failure message for a reported defect that no longer reproduces as described. It says what to update.
pub(crate) fn changed(finding: &str, what: &str) -> String {
    format!(
        "finding {finding}: {what}. The crate behaves differently from the version in the report. Read its entry in \
         checks/foreign/tests/README.md, then change the entry, this test, and what the check in scopes.rs expects"
    )
}
