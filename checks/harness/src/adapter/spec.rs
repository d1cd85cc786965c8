//! Implements `Model` and `Spec` for the adapter.

use super::{Adapter, State, text};
use quorate_spec::{
    Actor, Claims, Diagram, DiagramMessage, Kind, OfState, Remarks, Shape, Spec, Trigger, Truth,
};
use stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;

impl<M> Model for Adapter<M>
where
    M: Model,
    M::State: Debug + Hash,
    M::Action: Debug,
{
    type State = State<M::State>;
    type Action = M::Action;

    fn init_states(&self) -> Vec<Self::State> {
        self.model.init_states().into_iter().map(|state| self.wrap(state)).collect()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<M::Action>) {
        self.model.actions(state, actions);
    }

    fn next_state(&self, state: &Self::State, action: M::Action) -> Option<Self::State> {
        self.model.next_state(state, action).map(|next| self.wrap(next))
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        self.model.within_boundary(state)
    }

    fn format_action(&self, action: &M::Action) -> String {
        match &self.drawing {
            Some(drawing) => (drawing.action)(action),
            None => text::sorted(self.model.format_action(action)),
        }
    }
}

impl<M> Adapter<M>
where
    M: Model,
    M::State: Debug + Hash,
    M::Action: Debug,
{
    fn wrap(&self, state: M::State) -> State<M::State> {
        let key = self.key(&state);
        State::new(state, key)
    }
}

impl<M> Spec for Adapter<M>
where
    M: Model,
    M::State: Debug + Hash + PartialEq,
    M::Action: Debug,
{
    /// Empty: a stateright model does not declare its kinds, so none is required to be taken.
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, action: &M::Action) -> Kind {
        (self.kind)(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for (index, claim) in self.claims.iter().enumerate() {
            let holds = OfState::at(index, |adapter: &Self, state, index| {
                let truth = adapter.claims[index].at_state(&adapter.model, state);
                if truth == Truth::Holds { Ok(()) } else { Err(None) }
            });
            let applies = OfState::at(index, |adapter: &Self, state, index| {
                if adapter.claims[index].triggered_at(&adapter.model, state) { Ok(()) } else { Err(None) }
            });
            let shape = match claim.shape() {
                Shape::Sometimes(_) => Shape::Sometimes(holds),
                _ => Shape::Always(holds),
            };
            claims
                .add(claim.id(), claim.text(), shape)
                .triggered(Trigger::State(applies))
                .stated_at(self.place);
        }
    }

    fn after_search(&self, _complete: bool) -> Remarks {
        let mut remarks = Remarks::default();
        let model = std::any::type_name::<M>();
        if self.drawing.is_none() && model.starts_with("stateright::actor::") {
            let advice =
                "this is an actor model: `Adapter::actors` adds its faults, its diagram and an exact hash";
            remarks.lines.push(advice.to_owned());
        }
        remarks
    }

    fn is_fault(&self, action: &M::Action) -> bool {
        (self.is_fault)(action)
    }

    fn is_stutter(&self, before: &Self::State, after: &Self::State) -> bool {
        before.is_same(after)
    }

    fn actors(&self, init: &Self::State) -> Vec<Actor> {
        self.drawing.as_ref().map_or_else(Vec::new, |drawing| (drawing.lanes)(&self.model, init))
    }

    fn initial_messages(&self, init: &Self::State) -> Vec<DiagramMessage> {
        self.drawing.as_ref().map_or_else(Vec::new, |drawing| (drawing.in_flight)(init))
    }

    fn picture(&self, before: &Self::State, action: &M::Action, _after: &Self::State) -> Diagram {
        let diagram = match &self.drawing {
            Some(drawing) => (drawing.step)(&self.model, before, action),
            None => Diagram {
                label: text::label(&self.format_action(action)),
                fault: self.is_fault(action).then(|| "fault".to_owned()),
                ..Diagram::default()
            },
        };
        Diagram { kind: self.kind(action).to_string(), ..diagram }
    }
}
