//! Implements `Model` and `Spec` for the type-erased model.

use super::{Action, State, Untyped};
use quorate_spec::hooks::Hooks;
use quorate_spec::temporal::Atoms;
use quorate_spec::{Actor, Claims, Counterpart, Diagram, DiagramMessage, Fairness, Kind, Remarks, Spec};
use stateright::Model;

impl Model for Untyped {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        self.0.init_states()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(self.0.actions(state));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.0.next_state(state, &action)
    }

    fn within_boundary(&self, state: &State) -> bool {
        self.0.within_boundary(state)
    }

    fn format_action(&self, action: &Action) -> String {
        self.0.format_action(action)
    }
}

impl Spec for Untyped {
    fn hooks(&self) -> &dyn Hooks<State, Action> {
        self
    }

    fn kinds(&self) -> Vec<Kind> {
        self.0.kinds()
    }

    fn kind(&self, action: &Action) -> Kind {
        self.0.kind(action)
    }

    fn is_fault(&self, action: &Action) -> bool {
        self.0.is_fault(action)
    }

    fn is_stutter(&self, before: &State, after: &State) -> bool {
        self.0.is_stutter(before, after)
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.0.fairness()
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        self.0.owner(action)
    }

    fn withheld(&self, state: &State) -> Vec<Action> {
        self.0.withheld(state)
    }

    fn postponed(&self, state: &State, action: &Action) -> Vec<Action> {
        self.0.postponed(state, action)
    }

    fn waits(&self, state: &State) -> Vec<String> {
        self.0.waits(state)
    }

    fn again(&self, state: &State, action: &Action) -> Counterpart<Action> {
        self.0.again(state, action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for (at, (id, text, shape, trigger, form, place)) in self.0.listed().into_iter().enumerate() {
            claims.add(id, text, shape).triggered(trigger).with_liveness(form).stated_at(place);
            if self.0.gives_reason(at) {
                claims.because_at(at, |run, at| run.model.0.reason(at, run));
            }
        }
    }

    fn before_search(&self) {
        self.0.before_search();
    }

    fn after_search(&self, complete: bool) -> Remarks {
        self.0.after_search(complete)
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        self.0.step_files()
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        self.0.refusal(state, action)
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        self.0.actors(init)
    }

    fn initial_messages(&self, init: &State) -> Vec<DiagramMessage> {
        self.0.initial_messages(init)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        self.0.picture(before, action, after)
    }
}

impl Hooks<State, Action> for Untyped {
    fn deferred(&self, state: &State) -> Vec<Action> {
        self.0.deferred(state)
    }

    fn atoms(&self, before: &State, after: &State) -> Atoms {
        self.0.atoms(before, after)
    }

    fn place(&self, state: &State, action: &Action) -> Option<String> {
        self.0.place(state, action)
    }

    fn stalled_clients(&self, state: &State) -> Option<String> {
        self.0.stalled_clients(state)
    }

    fn has_default_slow_disk(&self) -> bool {
        self.0.has_default_slow_disk()
    }

    fn forget(&self) {
        self.0.forget();
    }

    fn hindsight(&self, claim: &str, states: &[&State], action: &Action) -> Option<String> {
        self.0.hindsight(claim, states, action)
    }

    fn sources(&self, claim: &str, step: (&State, &Action, &State)) -> Vec<[String; 2]> {
        self.0.sources(claim, step)
    }
}
