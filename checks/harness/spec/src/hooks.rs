//! What the engine asks of worlds, refinements and TLA+ specifications. The author of a model needs none of this.

use crate::temporal::Atoms;
use std::any::Any;

/// The hooks of a model with the states `S` and the actions `A`.
///
/// By default each method asks the hooks of the [wrapped](Hooks::wrapped) model, if there is one.
pub trait Hooks<S, A> {
    /// The hooks of the model whose steps this one takes.
    fn wrapped(&self) -> Option<&dyn Hooks<S, A>> {
        None
    }

    /// Clears the model's caches. This is called after each random run, since those rarely repeat a step.
    fn forget(&self) {
        if let Some(wrapped) = self.wrapped() {
            wrapped.forget();
        }
    }

    /// Called after a search has hit a limit. Returns a reason why the state space may be infinite, if one is known.
    fn growth(&self) -> Option<String> {
        self.wrapped()?.growth()
    }

    /// Whether this is a world whose disk is slow only by default. A check then need not take a sync, and may compare its
    /// runs with those under atomic writes.
    fn has_default_slow_disk(&self) -> bool {
        self.wrapped().is_some_and(Hooks::has_default_slow_disk)
    }

    /// Whether the running search has disproved one of its assumptions, so that continuing it is pointless.
    /// [`Spec::after_search`](crate::Spec::after_search) should then request a restart.
    fn is_void(&self) -> bool {
        self.wrapped().is_some_and(Hooks::is_void)
    }

    /// Whether the running search has met two different parts of states that have the same hash.
    fn has_collision(&self) -> bool {
        self.wrapped().is_some_and(Hooks::has_collision)
    }

    /// Called if a search over-approximated the model, and found a run that is not real. Returns whether the next search
    /// will be more precise.
    fn sharpen(&self) -> bool {
        self.wrapped().is_some_and(Hooks::sharpen)
    }

    /// Called between the levels of a search that has taken this many steps. Returns whether the model has prepared a
    /// reduction that omits steps, with which the search should start again.
    ///
    /// It is also called with 0 before a search, unless a claim is about ends or liveness, or the depth is limited.
    fn try_reduction(&self, transitions: u64) -> bool {
        self.wrapped().is_some_and(|wrapped| wrapped.try_reduction(transitions))
    }

    /// An action that such a reduction omits, and that `state` needs before it can take `next`, or else before it is an end.
    fn omitted(&self, state: &S, next: Option<&A>) -> Option<A> {
        self.wrapped()?.omitted(state, next)
    }

    /// Lists the fingerprints of the successors of `state`, as far as they are known without building them.
    fn preview(&self, _state: &S, _actions: &[A], _previews: &mut Previews) {}

    /// The means to skip covered states, if the model's steps allow that.
    fn covering(&self) -> Option<Covering<'_, S, A>> {
        None
    }

    /// The actions that fairness treats as enabled in `state`, although they can be taken only after other fair steps.
    /// If no assumption covers one of them, a run must leave the states that list it.
    fn deferred(&self, state: &S) -> Vec<A> {
        self.wrapped().map_or_else(Vec::new, |wrapped| wrapped.deferred(state))
    }

    /// Why no client sends a further request in `state`, if that is so.
    fn stalled_clients(&self, state: &S) -> Option<String> {
        self.wrapped()?.stalled_clients(state)
    }

    /// The atoms of the model's temporal formulas that are true of a step, or of a stutter if the states are the same.
    ///
    /// # Panics
    /// By default. Only a model with such formulas is asked.
    fn atoms(&self, before: &S, after: &S) -> Atoms {
        let wrapped = self.wrapped().expect("a model with a temporal formula must evaluate its atoms");
        wrapped.atoms(before, after)
    }

    /// Explains a violation of the given claim by the last step of a run, for instance by naming the earlier step that
    /// caused it. The last two of `states` are those before and after the violating step.
    fn hindsight(&self, claim: &str, states: &[&S], action: &A) -> Option<String> {
        self.wrapped()?.hindsight(claim, states, action)
    }

    /// The places in the source that explain a violation of `claim` by this step better than the claim's own place
    /// does: each a title, and a file with a line.
    fn sources(&self, claim: &str, step: (&S, &A, &S)) -> Vec<[String; 2]> {
        self.wrapped().map_or_else(Vec::new, |wrapped| wrapped.sources(claim, step))
    }

    /// Whether the model is read from files, so that it is worth asking for a [`Hooks::place`].
    fn has_places(&self) -> bool {
        false
    }

    /// For such a model: the file and the line that allow `action` in `state`, or that refuse it.
    fn place(&self, _state: &S, _action: &A) -> Option<String> {
        None
    }

    /// Whether states that are equal may have different successors. The result of a search then depends on which of them
    /// it keeps, so it uses one thread.
    fn needs_one_thread(&self) -> bool {
        false
    }

    /// A `Validator` that `Validator::new` returns for this model, if the model reads events in a way of its own.
    fn own_validator(&self) -> Option<Box<dyn Any>> {
        None
    }
}

/// A model without hooks.
impl<S, A> Hooks<S, A> for () {}

/// The result of [`Hooks::preview`].
#[derive(Default)]
#[non_exhaustive]
pub struct Previews {
    /// One entry for each action, or none at all.
    pub fingerprints: Vec<Option<u128>>,
    /// Whatever the model keeps for one thread of one search.
    pub scratch: Option<Box<dyn Any + Send>>,
}

/// The result of [`Hooks::covering`].
pub struct Covering<'m, S, A> {
    /// The numbers of one search.
    pub numbering: Box<dyn Numbering<S, A> + 'm>,
    /// The number of steps after which a plain search hands over.
    pub after_steps: u64,
    /// A step claim that reads only the ghost, the disks and the outputs of a step, and that holds if none of them
    /// changes.
    pub claim_on_outputs: Option<&'static str>,
    /// Whether that claim reads the disks.
    pub reads_disks: bool,
}

/// Gives numbers to the parts of a world's states. Equal parts of one kind have equal numbers.
///
/// A *core* is a state without its messages: the number of each node, then that of the ghost, and last that of the
/// budgets. A *probe* is a state with that core, whose network stands for any set of messages.
pub trait Numbering<S, A> {
    /// Appends the core of `state`, and its messages.
    fn split(&mut self, state: &S, core: &mut Vec<u32>, messages: &mut Vec<u32>);

    /// The probe of `core`, in which `message` can be delivered.
    fn probe(&self, core: &[u32], message: Option<u32>) -> S;

    /// Whether user code has looked at the network of a probe, or at what may follow it.
    fn is_noticed(&self) -> bool;

    /// The index of the node that receives `message`.
    fn receiver(&self, message: u32) -> usize;

    /// The number of the disk of a node state.
    fn disk(&self, node: u32) -> u32;

    /// How much of these budgets is left. Every step keeps or lowers it.
    fn budget_left(&self, budgets: u32) -> u32;

    /// Whether messages can be delivered in the states of `core`, and its nodes can take their own steps.
    fn has_local_steps(&self, core: &[u32]) -> bool;

    /// The steps of the node with this index that need no message, and depend only on that node and the budgets.
    fn local_steps(&mut self, core: &[u32], node: usize) -> Vec<LocalStep<A>>;

    /// The steps that deliver one of `messages`, which all have the same receiver.
    fn deliveries(&mut self, core: &[u32], messages: &[u32]) -> Vec<LocalStep<A>>;

    /// The ghost after it has observed the `outputs` of a step.
    fn observe(&mut self, ghost: u32, outputs: u32) -> u32;

    /// The other actions that are enabled in the states of `core`. None of them needs a message.
    fn global_actions(&self, core: &[u32]) -> Vec<A>;

    /// Whether a custom bound allows the states of `core`.
    fn is_within_bound(&self, core: &[u32]) -> bool;
}

/// A step that changes one node, and perhaps the budgets, the ghost and the network.
pub struct LocalStep<A> {
    /// The action.
    pub action: A,
    /// The message that it delivers.
    pub message: Option<u32>,
    /// The node after the step.
    pub node: u32,
    /// The budgets after the step.
    pub budgets: u32,
    /// The number of what a ghost observes of the step, with the disk after it; `None` if the step shows nothing.
    pub outputs: Option<u32>,
    /// The messages that it sends.
    pub sends: Vec<u32>,
}
