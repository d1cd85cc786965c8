//! Builds a counterexample: a shortest run into a fair component, and a short fair loop inside it.
//!
//! A shortest fair loop is NP-hard to find. This one grows greedily: as long as it neglects a constraint, it goes to the
//! nearest step or state that fulfils one. All choices follow the order of the model's actions, never the ids, so the
//! result is the same with any number of threads.
//!
//! * A liveness claim demands its *goal* of the runs in which its *premise* has held.
//! * A step's *label* holds what fairness depends on, such as the kind and the owner of its action.
//! * A *constraint* is one fairness assumption for one owner. A loop *neglects* it by never fulfilling it,
//!   although all of its states (weak) or some (strong) enable it.
//! * A step's *effect* lists the constraints that it *serves* (they include its action) or postpones.
//! * A claim *applies* to a run once its premise has held, for as long as the run can still violate it.
//! * A *fair component* is a strongly connected set of states in which a fair run can violate the claim.
//! * States, labels and constraints are given by number. `query` holds the graph and the claim.

use super::components::{Components, Query};
use hashbrown::HashSet;
use std::collections::VecDeque;

/// A step of a lasso.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Step {
    /// The index of its label.
    pub(super) label: u32,
    /// The next state.
    pub(super) to: u32,
}

/// A run whose last steps are a loop. If it has no loop, it stays in its last state.
pub(super) struct Lasso {
    pub(super) init: u32,
    pub(super) steps: Vec<Step>,
    /// The number of steps before the loop.
    pub(super) start: usize,
}

/// A state, and whether the claim applies to the run that has reached it.
#[derive(Clone, Copy)]
struct Vertex {
    id: u32,
    applies: bool,
}

impl Vertex {
    /// The vertex of a run that enters the state `id`; `None` if that state was not expanded.
    fn enter(query: Query<'_>, id: u32, applied_before: bool) -> Option<Vertex> {
        if !query.graph.is_expanded(id) {
            return None;
        }
        let still_applies = applied_before && query.stays_pending_at(id);
        Some(Vertex { id, applies: still_applies || query.begins_at(id) })
    }

    /// A dense index, with two entries per state.
    fn index(self) -> usize {
        self.id as usize * 2 + usize::from(self.applies)
    }

    fn from_index(index: usize) -> Vertex {
        Vertex { id: (index / 2) as u32, applies: index % 2 == 1 }
    }
}

/// A counterexample: a shortest run from an initial state into one of the fair `components`,
/// followed by a fair loop inside it.
pub(super) fn build(query: Query<'_>, components: &Components) -> Option<Lasso> {
    let mut lasso = run_to(query, &|id| components.of(id).is_some())?;
    let entry = lasso.steps.last().map_or(lasso.init, |step| step.to);
    lasso.steps.extend(Loop { query, components, entry }.steps()?);
    Some(lasso)
}

/// A shortest run to a state that `is_wanted`, and in which the claim applies. It has no loop.
pub(super) fn run_to(query: Query<'_>, is_wanted: &dyn Fn(u32) -> bool) -> Option<Lasso> {
    // The ids below `initial` are the initial states. No claim applies before a run starts, hence `false`.
    let starts: Vec<Vertex> =
        (0..query.graph.initial).filter_map(|id| Vertex::enter(query, id, false)).collect();

    // For `eventually`, a run that returns to an initial state after the goal has satisfied the claim.
    let must_apply_throughout = query.form == quorate_spec::Liveness::Eventually;
    let next = |from: Vertex, id: u32| {
        let to = Vertex::enter(query, id, from.applies)?;
        let is_allowed = !must_apply_throughout || (from.applies && to.applies);
        is_allowed.then_some(to)
    };

    let is_entry = |vertex: Vertex| vertex.applies && is_wanted(vertex.id);
    let (init, steps) = match starts.iter().find(|start| is_entry(**start)) {
        Some(start) => (start.id, Vec::new()),
        None => shortest(query, &starts, &next, &|_, _, to| is_entry(to))?,
    };
    Some(Lasso { init, start: steps.len(), steps })
}

/// A shortest path from one of `starts` whose last step satisfies `is_last(from, label, to)`, with the state in which
/// it begins. `next` says where a step to a state leads, or forbids the step.
fn shortest(
    query: Query<'_>,
    starts: &[Vertex],
    next: &dyn Fn(Vertex, u32) -> Option<Vertex>,
    is_last: &dyn Fn(u32, u32, Vertex) -> bool,
) -> Option<(u32, Vec<Step>)> {
    let graph = query.graph;

    // For each vertex: the index of its parent, plus 1. A start is its own parent, and 0 is not visited.
    let mut parents = vec![0_u32; graph.ids() * 2];
    for start in starts {
        parents[start.index()] = start.index() as u32 + 1;
    }

    let mut queue = VecDeque::from_iter(starts.iter().copied());
    let (mut current, last_step) = 'search: loop {
        let from = queue.pop_front()?;
        for edge in graph.edges(from.id) {
            let Some(to) = edge.to.and_then(|id| next(from, id)) else { continue };
            if is_last(from.id, edge.label, to) {
                break 'search (from, Step { label: edge.label, to: to.id });
            }
            if parents[to.index()] == 0 {
                parents[to.index()] = from.index() as u32 + 1;
                queue.push_back(to);
            }
        }
    };

    // Follow the parents back to a start.
    let mut steps = vec![last_step];
    loop {
        let parent = Vertex::from_index(parents[current.index()] as usize - 1);
        if parent.index() == current.index() {
            break;
        }
        let edge = graph.edges(parent.id).find(|edge| edge.to == Some(current.id))?;
        steps.push(Step { label: edge.label, to: current.id });
        current = parent;
    }

    steps.reverse();
    Some((current.id, steps))
}

/// The loops through the state `entry` of a fair component.
struct Loop<'g> {
    query: Query<'g>,
    components: &'g Components,
    entry: u32,
}

impl Loop<'_> {
    /// A fair loop that violates the claim. The walk is extended until, together with the shortest
    /// way back to the entry, it neglects no constraint and visits a state that misses the goal.
    fn steps(&self) -> Option<Vec<Step>> {
        let query = self.query;
        let mut walk: Vec<Step> = Vec::new();
        loop {
            let here = walk.last().map_or(self.entry, |step| step.to);
            let mut closed = walk.clone();
            if here != self.entry {
                closed.extend(self.path(here, &|_, _, to| to == self.entry)?);
            }

            let neglected = self.neglected(&closed);
            // A loop whose states all satisfy the goal is no counterexample.
            let needs_miss = self.states(&closed).all(|id| query.is_goal(id));
            if neglected.is_empty() && !needs_miss {
                return Some(closed);
            }

            let helps = |from: u32, label: u32, to: u32| {
                self.relieves(&neglected, from, Step { label, to }) || (needs_miss && !query.is_goal(to))
            };
            walk.extend(self.path(here, &helps)?);
        }
    }

    /// Whether `step` fulfils one of the `neglected` constraints, or leads to a state that disables a weak one.
    fn relieves(&self, neglected: &HashSet<u32>, from: u32, step: Step) -> bool {
        let Query { effects, is_strong, .. } = self.query;
        let mut fulfilled = effects[step.label as usize].fulfils(from != step.to);
        if fulfilled.any(|constraint| neglected.contains(&constraint)) {
            return true;
        }

        let enabled = self.enabled(step.to);
        neglected.iter().any(|constraint| !is_strong[*constraint as usize] && !enabled.contains(constraint))
    }

    /// A shortest path inside the component whose last step satisfies `is_last`.
    /// It starts in the state `from`, and has at least one step. The arguments of `is_last` are a step's
    /// source state, its label and its target state.
    fn path(&self, from: u32, is_last: &dyn Fn(u32, u32, u32) -> bool) -> Option<Vec<Step>> {
        let component = self.components.of(self.entry);
        // `shortest` tracks whether the claim applies. It does at the entry, and no state of the component
        // ends that, so the flag is constant here.
        let start = Vertex { id: from, applies: true };
        let stay_inside = |_: Vertex, id: u32| {
            let is_inside = self.components.of(id) == component;
            is_inside.then_some(Vertex { id, applies: true })
        };
        let ends_path = |source: u32, label: u32, to: Vertex| is_last(source, label, to.id);

        let (_, steps) = shortest(self.query, &[start], &stay_inside, &ends_path)?;
        Some(steps)
    }

    /// The entry, and the state after each of `steps`.
    fn states(&self, steps: &[Step]) -> impl Iterator<Item = u32> {
        std::iter::once(self.entry).chain(steps.iter().map(|step| step.to))
    }

    /// The constraints that the state `id` enables.
    fn enabled(&self, id: u32) -> HashSet<u32> {
        let steps = self.query.graph.edges(id).filter(|edge| edge.to != Some(id));
        steps.flat_map(|edge| &self.query.effects[edge.label as usize].serves).copied().collect()
    }

    /// The constraints that a run neglects if it repeats `steps` forever.
    fn neglected(&self, steps: &[Step]) -> HashSet<u32> {
        let Query { effects, is_strong, .. } = self.query;

        // A weak constraint is due if every state enables it, a strong one if any state does.
        let mut due = self.enabled(self.entry);
        for step in steps {
            let enabled = self.enabled(step.to);
            due.retain(|constraint| is_strong[*constraint as usize] || enabled.contains(constraint));
            due.extend(enabled.into_iter().filter(|constraint| is_strong[*constraint as usize]));
        }

        for (from, step) in self.states(steps).zip(steps) {
            for constraint in effects[step.label as usize].fulfils(from != step.to) {
                due.remove(&constraint);
            }
        }
        due
    }
}
