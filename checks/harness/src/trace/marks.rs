//! Intervals of a run: the roles of actors, and the pending requests of clients.

use super::format::{Expected, Span, TraceOperation};
use stateright::Model;
use std::collections::BTreeMap;

/// The previous state and the action taken from it; `None` for an initial state.
pub(crate) type Arrival<'a, M> = Option<(&'a <M as Model>::State, &'a <M as Model>::Action)>;

/// Computes the specification's state for a state of the code, given the step that led to it.
pub(crate) type BesideFn<M> = fn(&M, Arrival<'_, M>, &<M as Model>::State) -> Option<Expected>;

/// A function that returns the intervals (roles and pending requests) that begin or end in one step.
pub type MarksFn<M> = fn(&M, &<M as Model>::State, &<M as Model>::Action, &<M as Model>::State) -> Vec<Mark>;

/// A beginning or end of an interval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mark {
    /// The actor takes on a role, and gives up its previous one.
    Becomes {
        /// The actor's id.
        actor: String,
        /// A short description of the role; `None` for a role that is not drawn.
        what: Option<String>,
    },
    /// A client sends the actor a request.
    Called {
        /// A name for the request that is unique within the run.
        id: String,
        /// The actor's id.
        actor: String,
        /// A short description of the request.
        label: String,
    },
    /// The request takes effect: this is its linearization point. Later marks of this kind for the same request
    /// are ignored.
    TakesEffect {
        /// The request's id.
        id: String,
    },
    /// The request is answered. Only the first answer counts; an answer without a request is ignored.
    Returned {
        /// The request's id.
        id: String,
        /// The response, abbreviated.
        result: String,
    },
}

/// The intervals of a run so far.
#[derive(Default)]
pub(crate) struct Intervals {
    pub(crate) spans: Vec<Span>,
    pub(crate) ops: Vec<TraceOperation>,
    /// The index in `spans` of each actor's current role.
    open: BTreeMap<String, usize>,
}

impl Intervals {
    /// Records that an interval begins or ends at `step`.
    pub(crate) fn note(&mut self, mark: Mark, step: usize) {
        match mark {
            Mark::Becomes { actor, what } => {
                let now = self.open.get(&actor).copied();
                if now.is_some_and(|at| what.as_ref() == Some(&self.spans[at].label)) {
                    return;
                }
                if let Some(at) = self.open.remove(&actor) {
                    self.spans[at].to = Some(step);
                }
                if let Some(label) = what {
                    self.open.insert(actor.clone(), self.spans.len());
                    self.spans.push(Span { actor, label, from: step, to: None });
                }
            }
            Mark::Called { id, actor, label } => {
                self.ops.push(TraceOperation { id, actor, label, call: step, ..TraceOperation::default() });
            }
            Mark::TakesEffect { id } => {
                if let Some(op) = self.ops.iter_mut().find(|op| op.id == id && op.point.is_none()) {
                    op.point = Some(step);
                }
            }
            Mark::Returned { id, result } => {
                if let Some(op) = self.ops.iter_mut().find(|op| op.id == id && op.ret.is_none()) {
                    (op.ret, op.result) = (Some(step), Some(result));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn becomes(actor: &str, what: Option<&str>) -> Mark {
        Mark::Becomes { actor: actor.to_owned(), what: what.map(str::to_owned) }
    }

    #[test]
    fn an_actor_has_one_role_at_a_time() {
        let mut intervals = Intervals::default();
        intervals.note(becomes("a", Some("leader of 1")), 2);
        intervals.note(becomes("a", Some("leader of 1")), 3);
        intervals.note(becomes("b", None), 4);
        intervals.note(becomes("a", Some("leader of 2")), 5);
        intervals.note(becomes("a", None), 7);
        intervals.note(becomes("b", Some("leader of 3")), 8);
        let drawn: Vec<_> = intervals.spans.iter().map(|s| (&*s.actor, &*s.label, s.from, s.to)).collect();
        assert_eq!(
            drawn,
            [
                ("a", "leader of 1", 2, Some(5)),
                ("a", "leader of 2", 5, Some(7)),
                ("b", "leader of 3", 8, None)
            ]
        );
    }

    #[test]
    fn a_request_lasts_until_its_first_answer() {
        let returned =
            |id: &str, result: &str| Mark::Returned { id: id.to_owned(), result: result.to_owned() };
        let called =
            |id: &str| Mark::Called { id: id.to_owned(), actor: "a".to_owned(), label: "put".to_owned() };
        let mut intervals = Intervals::default();
        intervals.note(returned("1", "early"), 1);
        intervals.note(called("1"), 2);
        intervals.note(called("2"), 3);
        intervals.note(returned("1", "done"), 4);
        intervals.note(returned("1", "again"), 5);
        let ends: Vec<_> = intervals.ops.iter().map(|op| (op.call, op.ret, op.result.as_deref())).collect();
        assert_eq!(ends, [(2, Some(4), Some("done")), (3, None, None)]);
    }
}
