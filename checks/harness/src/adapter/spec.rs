//! Implements `Model` and `Spec` for the adapter.

use super::actors::IGNORED_MESSAGES;
use super::{Adapter, State, text};
use quorate_spec::Bound;
use quorate_spec::{Actor, Claims, Diagram, DiagramMessage, Fairness, Kind, OfState, Remarks, Shape, Spec};
use stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::Ordering::Relaxed;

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
        let kind = (self.kind)(action);
        for (_, is_seen) in
            self.assumed.iter().filter(|(own, is_seen)| !is_seen.load(Relaxed) && *own == kind)
        {
            is_seen.store(true, Relaxed);
            crate::distributed::note_evidence();
        }
        kind
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for (index, claim) in self.claims.iter().enumerate() {
            let holds =
                OfState::at(index, |adapter: &Self, state, index| match adapter.claims[index].shape() {
                    Shape::Always(holds) | Shape::Sometimes(holds) if holds.holds(&adapter.model, state) => {
                        Ok(())
                    }
                    _ => Err(None),
                });
            // A stateright property has one of these two shapes, and no trigger.
            let shape = match claim.shape() {
                Shape::Sometimes(_) => Shape::Sometimes(holds),
                _ => Shape::Always(holds),
            };
            claims.add(claim.id(), claim.text(), shape).with_liveness(claim.liveness()).stated_at(self.place);
        }
    }

    /// Progress is always assumed, so that another assumption can only remove counterexamples.
    fn fairness(&self) -> Vec<Fairness> {
        std::iter::once(Fairness::progress()).chain(self.fairness.iter().cloned()).collect()
    }

    fn owner(&self, action: &M::Action) -> Option<u64> {
        (self.owner)(action)
    }

    fn waits(&self, state: &Self::State) -> Vec<String> {
        self.drawing.as_ref().map_or_else(Vec::new, |drawing| (drawing.waits)(&self.model, state))
    }

    fn after_search(&self, complete: bool) -> Remarks {
        let mut remarks = Remarks::default();
        for (kind, _) in self.assumed.iter().filter(|(_, is_seen)| complete && !is_seen.load(Relaxed)) {
            remarks
                .failures
                .push(format!("fairness is assumed of the kind {kind}, but no action has that kind"));
        }
        let has_actors = std::any::type_name::<M>().starts_with("stateright::actor::");
        if self.drawing.is_none() && has_actors {
            let advice =
                "this is an actor model: `Adapter::actors` adds its faults, its diagram and an exact hash";
            remarks.advice.push(advice.to_owned());
        }
        if self.drawing.is_some() && self.fairness.is_empty() && crate::user_code::stated::has_liveness(self)
        {
            let advice = "a message or a timer may be put off forever: `.fair()` assumes that none is";
            remarks.advice.push(advice.to_owned());
        }

        let kept_messages = match &self.drawing {
            Some(drawing) => (drawing.kept_messages)(&self.model),
            None => has_actors.then_some(IGNORED_MESSAGES),
        };
        if let Some(messages) = kept_messages
            && crate::user_code::stated::has_liveness(self)
        {
            let assumed = format!("{messages} stays in flight (`LossyNetwork::Yes` checks its loss)");
            remarks.bounds.push(Bound::Assumed(assumed));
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
                label: self.format_action(action),
                fault: self.is_fault(action).then(|| "fault".to_owned()),
                ..Diagram::default()
            },
        };
        Diagram { kind: self.kind(action).to_string(), ..diagram }
    }
}
