//! The steps of `Next` from one state.

use super::load::Program;
use crate::error::Result;
use crate::eval::{Context, Focus, Outcome, Successor, Trail, Walk};
use crate::value::{Shown, Value};
use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

/// Up to this many steps of one call are compared with each other, and more go through a table.
const MAX_COMPARED: usize = 32;

/// A step with all that a search has no time for.
pub(crate) struct Detailed {
    pub successor: Successor,
    /// The value of each argument, or `None` for an operator. There is no list if one of them cannot be evaluated.
    pub arguments: Option<Vec<Option<Value>>>,
    choices: Vec<Shown>,
}

impl Program {
    /// In TLC's order. One call of an action lists a state only once.
    pub(crate) fn successors(&self, state: &[Value]) -> Result<Vec<Successor>> {
        let steps = RefCell::new(Vec::with_capacity(16));
        self.walk_next(state, None, Some(&steps), |successor, _, _| steps.borrow_mut().push(successor))?;
        Ok(without_repetitions(steps.into_inner()))
    }

    pub(crate) fn detailed(&self, state: &[Value], focus: Option<&Focus<'_>>) -> Result<Vec<Detailed>> {
        let mut steps = Vec::new();
        self.walk_next(state, focus, None, |successor, context, trail| {
            let call = self.actions[successor.action].parameters.as_ref().and_then(|_| trail.marked_call());
            let arguments = call.map_or(Some(Vec::new()), |call| call.arguments(context));
            steps.push(Detailed { successor, arguments, choices: trail.choices() });
        })?;
        Ok(steps)
    }

    /// The label of each of the `successors` of `state`, such as `Take(c1)`. A replay finds a step by that text, so
    /// further steps with one label are numbered.
    pub(crate) fn labels(&self, state: &[Value], successors: &[Successor]) -> Result<Vec<Arc<str>>> {
        let mut steps = self.detailed(state, None)?;
        steps.sort_by(|one, other| {
            (one.successor.action, &one.choices).cmp(&(other.successor.action, &other.choices))
        });
        let without_arguments = BTreeSet::from_iter(
            steps.iter().filter(|step| step.arguments.is_none()).map(|step| step.successor.action),
        );

        let mut counts: HashMap<String, usize> = HashMap::new();
        let mut numbered: HashMap<(usize, String, u128), Arc<str>> = HashMap::new();
        let mut labels = HashMap::new();
        for Detailed { successor, arguments, .. } in &steps {
            let arguments = arguments.as_deref().filter(|_| !without_arguments.contains(&successor.action));
            let call = self.call_text(successor.action, arguments.unwrap_or_default());
            let digest = successor.state.digest();

            let label = numbered.entry((successor.action, call.clone(), digest)).or_insert_with(|| {
                let count = counts.entry(call.clone()).or_default();
                *count += 1;
                if *count == 1 { call.into() } else { format!("{call} #{count}").into() }
            });
            labels.entry((successor.visit, digest)).or_insert_with(|| Arc::clone(label));
        }
        Ok(successors.iter().map(|step| Arc::clone(&labels[&(step.visit, step.state.digest())])).collect())
    }

    pub(crate) fn call_text(&self, action: usize, arguments: &[Option<Value>]) -> String {
        let kind = self.actions[action].kind;
        if arguments.is_empty() {
            return kind.to_string();
        }
        let text = |argument: &Option<Value>| {
            argument.as_ref().map_or("_".to_owned(), |value| value.shown().to_string())
        };
        format!("{kind}({})", Vec::from_iter(arguments.iter().map(text)).join(", "))
    }

    fn walk_next(
        &self,
        state: &[Value],
        focus: Option<&Focus<'_>>,
        cached: Option<&RefCell<Vec<Successor>>>,
        mut add: impl FnMut(Successor, &Context<'_>, &Trail<'_>),
    ) -> Result<()> {
        let mut on_end = |context: &Context<'_>, trail: &Trail<'_>| -> Outcome<bool> {
            let (action, visit) = trail.mark().expect("expected every way through Next to pass a mark");
            let reached =
                context.reached_state().map_err(|fault| fault.in_action(self.actions[action].kind.0));
            add(Successor { action, visit, state: reached? }, context, trail);
            Ok(false)
        };

        let mut walk = Walk::new(&mut on_end).focused(focus);
        if let Some(steps) = cached {
            walk = walk.cached(steps);
        }
        match self.evaluator.in_state(state, |context| walk.run(&self.next, context)) {
            Ok(_) => Ok(()),
            Err(fault) => Err(self.error("Next", state, &fault)),
        }
    }
}

fn without_repetitions(mut steps: Vec<Successor>) -> Vec<Successor> {
    let has_repetition = |call: &[Successor]| {
        let repeats =
            |later: usize| call[..later].iter().any(|step| step.state.digest() == call[later].state.digest());
        call.len() > MAX_COMPARED || (1..call.len()).any(repeats)
    };
    if steps.chunk_by(|one, other| one.visit == other.visit).any(has_repetition) {
        let mut seen = HashSet::with_capacity(steps.len());
        steps.retain(|step| seen.insert((step.visit, step.state.digest())));
    }
    steps
}
