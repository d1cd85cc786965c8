//! Finds the sets of states in which a fair run can stay forever without satisfying a claim.
//!
//! The best that a run can do for fairness inside a strongly connected component is to take all of its steps again
//! and again. If a weak constraint is still unfulfilled then, no run inside the component is fair. If a strong constraint is, a
//! fair run must avoid the states that enable it, so the rest of the component is searched again. A single state
//! counts as a component, because a run may stop there if no constraint is enabled.
//!
//! * A liveness claim demands its *goal* of the runs in which its *premise* has held.
//! * A *constraint* is one fairness assumption for one owner. A loop *neglects* it by never fulfilling it,
//!   although all of its states (weak) or some (strong) enable it.
//! * A step's *effect* lists the constraints that it *serves* (they include its action) or postpones.
//! * A state is *pending* if a run can be in it while the claim applies and can still be violated.
//! * A state's *mark* is its status: unvisited, its visit number, being judged, excluded, or fair.
//! * An edge without a target is a step that a bound disables. It still enables its constraints.

use super::constraints::Effect;
use crate::engine::store::edges::{Edges, Graph};
use quorate_spec::Liveness;

/// A liveness claim about a graph.
#[derive(Clone, Copy)]
pub(super) struct Query<'g> {
    pub(super) graph: &'g Graph,
    /// The effect of each label.
    pub(super) effects: &'g [Effect],
    /// For each constraint: whether it is strong.
    pub(super) is_strong: &'g [bool],
    /// The index of the claim among the liveness claims.
    pub(super) claim: usize,
    pub(super) form: Liveness,
}

impl Query<'_> {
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

        // If no other state could become pending, the edges need not be read.
        if self.graph.states().all(|id| is_pending[id as usize] || !self.stays_pending_at(id)) {
            return is_pending;
        }

        // Spread from the states in which the claim begins to apply, as far as it can still be violated.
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

/// The mark of a state that is still to be visited. A state on the stack is marked with its visit number.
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
    pub(super) fn find(query: Query<'_>, is_pending: &[bool]) -> Option<Components> {
        // To violate "eventually always", a loop need only miss the goal once. For the other forms
        // it must avoid the goal altogether.
        let may_see_goal = query.form == Liveness::EventuallyAlways;
        let is_candidate = |id: usize| is_pending[id] && (may_see_goal || !query.is_goal(id as u32));
        let marks = (0..is_pending.len()).map(|id| if is_candidate(id) { UNVISITED } else { EXCLUDED });
        let mut finder = Finder {
            query,
            marks: marks.collect(),
            tallies: vec![Tally::default(); query.is_strong.len()],
            touched: Vec::new(),
            revisit: Vec::new(),
            is_found: false,
        };

        // Later states first: most of their successors are finished by then, so the graph is read almost in order.
        finder.split((0..is_pending.len() as u32).rev());
        while !finder.revisit.is_empty() {
            // The remains of different components cannot form a new component together, so one pass serves them all.
            let states = std::mem::take(&mut finder.revisit);
            for id in &states {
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
    /// The number of states that enable it.
    enabled: u32,
    /// The last of those states, so that none is counted twice.
    last: Option<u32>,
    is_fulfilled: bool,
}

/// A state on the path of the depth-first search.
struct Frame<'g> {
    id: u32,
    /// The lowest visit number that is known to be reachable from it.
    lowlink: u32,
    edges: Edges<'g>,
}

struct Finder<'g> {
    query: Query<'g>,
    marks: Vec<u32>,
    /// One tally for each constraint, and the constraints whose tallies are in use.
    tallies: Vec<Tally>,
    touched: Vec<u32>,
    /// The states that remain of components with an unfulfilled strong constraint.
    revisit: Vec<u32>,
    is_found: bool,
}

impl<'g> Finder<'g> {
    /// Judges each strongly connected component of the unvisited states. This is Tarjan's algorithm without recursion.
    fn split(&mut self, roots: impl Iterator<Item = u32>) {
        // `path` replaces the call stack. `stack` holds the visited states whose component is not complete
        // yet.
        let mut path: Vec<Frame<'g>> = Vec::new();
        let mut stack: Vec<u32> = Vec::new();
        for root in roots {
            if self.marks[root as usize] == UNVISITED {
                path.push(self.enter(root, &mut stack));
            }

            while let Some(frame) = path.last_mut() {
                if let Some(edge) = frame.edges.next() {
                    let Some(to) = edge.to else { continue };
                    match self.marks[to as usize] {
                        UNVISITED => path.push(self.enter(to, &mut stack)),
                        // The marks of finished states are higher than all visit numbers.
                        mark => frame.lowlink = frame.lowlink.min(mark),
                    }
                    continue;
                }

                let Frame { id, lowlink, .. } = *frame;
                path.pop();
                let is_component_root = lowlink == self.marks[id as usize];
                if is_component_root {
                    // A visit number is a position on the stack, counted from 1.
                    let start = lowlink as usize - 1;
                    self.judge(&stack[start..]);
                    stack.truncate(start);
                } else if let Some(parent) = path.last_mut() {
                    parent.lowlink = parent.lowlink.min(lowlink);
                }
            }
        }
    }

    /// Visits a state. Its visit number is its position on the stack, counted from 1.
    fn enter(&mut self, id: u32, stack: &mut Vec<u32>) -> Frame<'g> {
        stack.push(id);
        self.marks[id as usize] = stack.len() as u32;
        Frame { id, lowlink: stack.len() as u32, edges: self.query.graph.edges(id) }
    }

    /// Marks `component` as fair if a fair run can visit all of it forever and miss the goal, and as excluded otherwise.
    fn judge(&mut self, component: &[u32]) {
        if component.iter().all(|id| self.query.is_goal(*id)) {
            self.mark(component, EXCLUDED);
            return;
        }

        self.mark(component, CURRENT);
        for id in component {
            self.count(*id);
        }

        // `touched` lists the constraints that this component enables or fulfils.
        if self.touched.iter().any(|constraint| self.neglects_weak(*constraint, component.len())) {
            self.mark(component, EXCLUDED);
        } else if self.touched.iter().any(|constraint| self.neglects_strong(*constraint)) {
            self.mark(component, EXCLUDED);
            // A fair run may still exist among the states that do not enable the neglected
            // constraints.
            for id in component {
                if !self.must_be_avoided(*id) {
                    self.revisit.push(*id);
                }
            }
        } else {
            // The id of its first state identifies the component.
            self.mark(component, FAIR + component[0]);
            self.is_found = true;
        }

        for constraint in self.touched.drain(..) {
            self.tallies[constraint as usize] = Tally::default();
        }
    }

    #[inline]
    fn mark(&mut self, component: &[u32], mark: u32) {
        for id in component {
            self.marks[*id as usize] = mark;
        }
    }

    /// Whether `constraint` is weak, enabled in all `size` states of the current component, and never fulfilled there.
    fn neglects_weak(&self, constraint: u32, size: usize) -> bool {
        let tally = self.tallies[constraint as usize];
        !self.query.is_strong[constraint as usize] && tally.enabled as usize == size && !tally.is_fulfilled
    }

    /// Whether `constraint` is strong, enabled somewhere in the current component, and never fulfilled there.
    fn neglects_strong(&self, constraint: u32) -> bool {
        let tally = self.tallies[constraint as usize];
        self.query.is_strong[constraint as usize] && tally.enabled > 0 && !tally.is_fulfilled
    }

    /// Whether the state `id` enables a strong constraint that the current component neglects.
    fn must_be_avoided(&self, id: u32) -> bool {
        let Query { graph, effects, .. } = self.query;
        graph
            .edges(id)
            .filter(|edge| edge.to != Some(id))
            .flat_map(|edge| &effects[edge.label as usize].serves)
            .any(|constraint| self.neglects_strong(*constraint))
    }

    /// Records which fairness constraints the state `id` enables, and which ones its steps fulfil
    /// without leaving the current component.
    fn count(&mut self, id: u32) {
        let Query { graph, effects, .. } = self.query;
        for edge in graph.edges(id) {
            let effect = &effects[edge.label as usize];
            let changes_state = edge.to != Some(id);
            if changes_state {
                for constraint in &effect.serves {
                    let tally = self.tally(*constraint);
                    // A state counts once, however many of its steps serve the constraint.
                    if tally.last != Some(id) {
                        tally.last = Some(id);
                        tally.enabled += 1;
                    }
                }
            }

            if edge.to.is_some_and(|to| self.marks[to as usize] == CURRENT) {
                for constraint in effect.fulfils(changes_state) {
                    self.tally(constraint).is_fulfilled = true;
                }
            }
        }
    }

    /// The tally of `constraint`. The first use enters the constraint into `touched`.
    fn tally(&mut self, constraint: u32) -> &mut Tally {
        let tally = &mut self.tallies[constraint as usize];
        if tally.last.is_none() && !tally.is_fulfilled {
            self.touched.push(constraint);
        }
        tally
    }
}
