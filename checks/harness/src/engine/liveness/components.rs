//! Finds the sets of states in which a fair run can stay forever without satisfying a claim.
//!
//! The best that a run can do for fairness inside a strongly connected component is to take all of its steps again
//! and again. If a weak constraint is still unfulfilled then, no run inside the component is fair. If a strong constraint is, a
//! fair run must avoid the states that enable it, so the rest of the component is searched again. A single state
//! counts as a component, because a run may stop there if no constraint is enabled.

use super::constraints::Effect;
use super::graph::{Edges, Graph};
use quorate_spec::Liveness;

/// A liveness claim about a graph.
#[derive(Clone, Copy)]
pub(super) struct Question<'g> {
    pub(super) graph: &'g Graph,
    /// The effect of each label.
    pub(super) effects: &'g [Effect],
    /// For each constraint: whether it is strong.
    pub(super) is_strong: &'g [bool],
    /// The index of the claim among the liveness claims.
    pub(super) claim: usize,
    pub(super) form: Liveness,
}

impl Question<'_> {
    pub(super) fn is_goal(&self, id: u32) -> bool {
        self.graph.is_goal(id, self.claim)
    }

    /// Whether the claim begins to apply to a run that is in the expanded state `id`.
    pub(super) fn begins_at(&self, id: u32) -> bool {
        let is_late = self.form == Liveness::Eventually && id >= self.graph.initial;
        !is_late && self.graph.is_premise(id, self.claim) && self.stays_pending_at(id)
    }

    /// Whether a run to which the claim applies can still violate it after it has visited the state `id`.
    pub(super) fn stays_pending_at(&self, id: u32) -> bool {
        let is_met_once = matches!(self.form, Liveness::Eventually | Liveness::LeadsTo);
        self.graph.is_expanded(id) && !(is_met_once && self.is_goal(id))
    }

    /// For each state: whether it is *pending*, that is, a run can be in it while the claim applies and can still be violated.
    pub(super) fn pending_states(&self) -> Vec<bool> {
        let mut is_pending = vec![false; self.graph.ids()];
        for id in self.graph.states() {
            is_pending[id as usize] = self.begins_at(id);
        }

        if self.graph.states().all(|id| is_pending[id as usize] || !self.stays_pending_at(id)) {
            return is_pending;
        }

        let mut stack = Vec::new();
        for first in self.graph.states().filter(|id| self.begins_at(*id)) {
            stack.push(first);
            while let Some(id) = stack.pop() {
                for to in self.graph.edges(id).filter_map(|edge| edge.to) {
                    if !is_pending[to as usize] && self.stays_pending_at(to) {
                        is_pending[to as usize] = true;
                        stack.push(to);
                    }
                }
            }
        }
        is_pending
    }
}

/// The mark of a state that is still to be visited. A state on the stack is marked with its number of visit.
const UNVISITED: u32 = 0;
/// The mark of a state that is in no fair component.
const EXCLUDED: u32 = 1 << 31;
/// The mark of the states of the component that is being judged.
const CURRENT: u32 = EXCLUDED + 1;
/// The states of a fair component are marked with this plus the id of one of them.
const FAIR: u32 = EXCLUDED + 2;

/// The fair components in which a run violates the claim.
pub(super) struct Components(Vec<u32>);

impl Components {
    /// Finds the components among the pending states. Returns `None` if there is none.
    pub(super) fn find(question: Question<'_>, is_pending: &[bool]) -> Option<Components> {
        let may_see_goal = question.form == Liveness::EventuallyAlways;
        let is_candidate = |id: usize| is_pending[id] && (may_see_goal || !question.is_goal(id as u32));
        let marks = (0..is_pending.len()).map(|id| if is_candidate(id) { UNVISITED } else { EXCLUDED });
        let mut finder = Finder {
            question,
            marks: marks.collect(),
            tallies: vec![Tally::default(); question.is_strong.len()],
            touched: Vec::new(),
            again: Vec::new(),
            is_found: false,
        };

        // Later states first: most of their successors are finished by then, so the graph is read almost in order.
        finder.split((0..is_pending.len() as u32).rev());
        while !finder.again.is_empty() {
            // The remains of different components cannot form a new component together, so one pass serves them all.
            let states = std::mem::take(&mut finder.again);
            for id in states.iter() {
                finder.marks[*id as usize] = UNVISITED;
            }
            finder.split(states.into_iter());
        }
        finder.is_found.then_some(Components(finder.marks))
    }

    /// A number that identifies the fair component of the state `id`, if it is in one.
    pub(super) fn of(&self, id: u32) -> Option<u32> {
        self.0[id as usize].checked_sub(FAIR)
    }
}

/// What a component does for one constraint.
#[derive(Clone, Copy, Default)]
struct Tally {
    /// The number of states that enable it, and the last of them.
    enabled: u32,
    last: Option<u32>,
    is_fulfilled: bool,
}

/// A state on the path of the depth-first search.
struct Frame<'g> {
    id: u32,
    /// The lowest number of visit that is known to be reachable from it.
    lowest: u32,
    edges: Edges<'g>,
}

struct Finder<'g> {
    question: Question<'g>,
    marks: Vec<u32>,
    /// One tally for each constraint, and the constraints whose tallies are in use.
    tallies: Vec<Tally>,
    touched: Vec<u32>,
    /// The states that remain of components with an unfulfilled strong constraint.
    again: Vec<u32>,
    is_found: bool,
}

impl<'g> Finder<'g> {
    /// Judges each strongly connected component of the unvisited states. This is Tarjan's algorithm without recursion.
    fn split(&mut self, roots: impl Iterator<Item = u32>) {
        let mut path: Vec<Frame<'g>> = Vec::new();
        let mut stack: Vec<u32> = Vec::new();
        for root in roots {
            if self.marks[root as usize] == UNVISITED {
                path.push(self.enter(root, &mut stack));
            }
            while let Some(frame) = path.last_mut() {
                match frame.edges.next().map(|edge| edge.to) {
                    Some(None) => {}
                    Some(Some(to)) if self.marks[to as usize] == UNVISITED => {
                        path.push(self.enter(to, &mut stack));
                    }
                    // The marks of finished states are higher than all numbers of visit.
                    Some(Some(to)) => frame.lowest = frame.lowest.min(self.marks[to as usize]),
                    None => {
                        let id = frame.id;
                        let lowest = frame.lowest;
                        path.pop();
                        if lowest == self.marks[id as usize] {
                            self.judge(&stack[lowest as usize - 1..]);
                            stack.truncate(lowest as usize - 1);
                        } else if let Some(parent) = path.last_mut() {
                            parent.lowest = parent.lowest.min(lowest);
                        }
                    }
                }
            }
        }
    }

    /// Visits a state. Its number of visit is its position on the stack, counted from 1.
    fn enter(&mut self, id: u32, stack: &mut Vec<u32>) -> Frame<'g> {
        stack.push(id);
        self.marks[id as usize] = stack.len() as u32;
        Frame { id, lowest: stack.len() as u32, edges: self.question.graph.edges(id) }
    }

    fn judge(&mut self, component: &[u32]) {
        let question = self.question;
        let misses_goal = component.iter().any(|id| !question.is_goal(*id));
        for id in component.iter() {
            self.marks[*id as usize] = if misses_goal { CURRENT } else { EXCLUDED };
        }

        if !misses_goal {
            return;
        }

        for id in component.iter() {
            self.count(*id);
        }
        let is_neglected = |constraint: &u32, strong: bool| {
            let Tally { enabled, is_fulfilled, .. } = self.tallies[*constraint as usize];
            let is_due = if strong { enabled > 0 } else { enabled as usize == component.len() };
            question.is_strong[*constraint as usize] == strong && is_due && !is_fulfilled
        };

        let is_hopeless = self.touched.iter().any(|constraint| is_neglected(constraint, false));
        let is_fair = !is_hopeless && !self.touched.iter().any(|constraint| is_neglected(constraint, true));
        if !is_hopeless && !is_fair {
            let must_be_avoided = |id: u32| {
                let mut steps = question.graph.edges(id).filter(|edge| edge.to != Some(id));
                steps.any(|edge| {
                    question.effects[edge.label as usize]
                        .serves
                        .iter()
                        .any(|constraint| is_neglected(constraint, true))
                })
            };
            self.again.extend(component.iter().filter(|id| !must_be_avoided(**id)));
        }

        self.is_found |= is_fair;
        let mark = if is_fair { FAIR + component[0] } else { EXCLUDED };
        for id in component.iter() {
            self.marks[*id as usize] = mark;
        }
        for constraint in self.touched.drain(..) {
            self.tallies[constraint as usize] = Tally::default();
        }
    }

    /// Enters the steps from the state `id` of the current component into the tallies.
    fn count(&mut self, id: u32) {
        let Question { graph, effects, .. } = self.question;
        for edge in graph.edges(id) {
            let effect = &effects[edge.label as usize];
            let changes_state = edge.to != Some(id);
            for constraint in effect.serves.iter().filter(|_| changes_state) {
                let tally = self.tally(*constraint);
                tally.enabled += u32::from(tally.last.replace(id) != Some(id));
            }

            if edge.to.is_some_and(|to| self.marks[to as usize] == CURRENT) {
                for constraint in effect.fulfils(changes_state) {
                    self.tally(constraint).is_fulfilled = true;
                }
            }
        }
    }

    fn tally(&mut self, constraint: u32) -> &mut Tally {
        let tally = &mut self.tallies[constraint as usize];
        if tally.last.is_none() && !tally.is_fulfilled {
            self.touched.push(constraint);
        }
        tally
    }
}
