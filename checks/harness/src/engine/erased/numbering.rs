//! Boxes the states and actions of a model's [`Numbering`].

use super::boxed::{Action, State};
use crate::steps::converted;
use quorate_spec::hooks::{Covering, LocalStep, Numbering};
use std::hash::Hash;

pub(super) fn erased<'m, S, A>(covering: Covering<'m, S, A>) -> Covering<'m, State, Action>
where
    S: Clone + Eq + Hash + Send + Sync + 'static,
    A: Clone + Send + Sync + 'static,
{
    let Covering { numbering, after_steps, claim_on_outputs, reads_disks } = covering;
    Covering { numbering: Box::new(Boxing(numbering)), after_steps, claim_on_outputs, reads_disks }
}

struct Boxing<'m, S, A>(Box<dyn Numbering<S, A> + 'm>);

fn boxed<A: Clone + Send + Sync + 'static>(step: LocalStep<A>) -> LocalStep<Action> {
    let LocalStep { action, message, node, budgets, outputs, sends } = step;
    LocalStep { action: Action::new(action), message, node, budgets, outputs, sends }
}

impl<S, A> Numbering<State, Action> for Boxing<'_, S, A>
where
    S: Clone + Eq + Hash + Send + Sync + 'static,
    A: Clone + Send + Sync + 'static,
{
    fn split(&mut self, state: &State, core: &mut Vec<u32>, messages: &mut Vec<u32>) {
        self.0.split(state.typed(), core, messages);
    }

    fn probe(&self, core: &[u32], message: Option<u32>) -> State {
        State::new(self.0.probe(core, message))
    }

    fn is_noticed(&self) -> bool {
        self.0.is_noticed()
    }

    fn receiver(&self, message: u32) -> usize {
        self.0.receiver(message)
    }

    fn disk(&self, node: u32) -> u32 {
        self.0.disk(node)
    }

    fn budget_left(&self, budgets: u32) -> u32 {
        self.0.budget_left(budgets)
    }

    fn has_local_steps(&self, core: &[u32]) -> bool {
        self.0.has_local_steps(core)
    }

    fn local_steps(&mut self, core: &[u32], node: usize) -> Vec<LocalStep<Action>> {
        converted(self.0.local_steps(core, node), boxed)
    }

    fn deliveries(&mut self, core: &[u32], messages: &[u32]) -> Vec<LocalStep<Action>> {
        converted(self.0.deliveries(core, messages), boxed)
    }

    fn observe(&mut self, ghost: u32, outputs: u32) -> u32 {
        self.0.observe(ghost, outputs)
    }

    fn global_actions(&self, core: &[u32]) -> Vec<Action> {
        converted(self.0.global_actions(core), Action::new)
    }

    fn is_within_bound(&self, core: &[u32]) -> bool {
        self.0.is_within_bound(core)
    }
}
