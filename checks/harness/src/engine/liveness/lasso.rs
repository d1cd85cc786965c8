//! Builds a counterexample: a shortest run into a fair component, and a short fair loop inside it.
//!
//! A shortest fair loop is NP-hard to find. This one grows greedily: as long as it neglects a constraint, it goes to the
//! nearest step or state that fulfils one. All choices follow the order of the model's actions, never the ids, so the
//! result is the same with any number of threads.

use super::components::{Components, Question};
use hashbrown::HashSet;
use std::collections::VecDeque;

/// A step of a lasso: the index of its label, and the next state.
pub(super) type Step = (u32, u32);

/// A run whose last steps are a loop. If it has no loop, it stays in its last state.
pub(super) struct Lasso {
    pub(super) init: u32,
    pub(super) steps: Vec<Step>,
}

/// A state, and whether the claim applies to the run that has reached it.
type Place = (u32, bool);

/// A lasso through one of `components`.
pub(super) fn build(question: Question<'_>, components: &Components) -> Option<Lasso> {
    let graph = question.graph;
    let arrive = |(_, applies): Place, to: u32| {
        let applies =
            graph.is_expanded(to) && ((applies && question.stays_pending_at(to)) || question.begins_at(to));
        graph.is_expanded(to).then_some((to, applies))
    };

    let starts: Vec<Place> = (0..graph.initial).filter_map(|id| arrive((id, false), id)).collect();
    // For `eventually`, a run that returns to an initial state after the goal has satisfied the claim.
    let is_once = question.form == quorate_spec::Liveness::Eventually;
    let next =
        |from: Place, to: u32| arrive(from, to).filter(|(_, applies)| !is_once || (from.1 && *applies));
    let is_entry = |(id, applies): Place| applies && components.of(id).is_some();
    let (init, mut steps) = match starts.iter().find(|start| is_entry(**start)) {
        Some((init, _)) => (*init, Vec::new()),
        None => shortest(question, &starts, &next, &|_, _, to| is_entry(to))?,
    };
    let entry = steps.last().map_or(init, |(_, to)| *to);
    steps.extend(Loop { question, components, entry }.steps()?);
    Some(Lasso { init, steps })
}

/// A shortest path from one of `starts` whose last step satisfies `is_last`, with the state in which it begins. `next`
/// says where a step to a state leads, or forbids the step.
fn shortest(
    question: Question<'_>,
    starts: &[Place],
    next: &dyn Fn(Place, u32) -> Option<Place>,
    is_last: &dyn Fn(u32, u32, Place) -> bool,
) -> Option<(u32, Vec<Step>)> {
    let graph = question.graph;
    let index = |(id, applies): Place| id as usize * 2 + usize::from(applies);
    // For each place: the index of the place before it, plus 1. A start is its own parent, and 0 is not visited.
    let mut parents = vec![0_u32; graph.ids() * 2];
    for start in starts.iter() {
        parents[index(*start)] = index(*start) as u32 + 1;
    }

    let mut queue = VecDeque::from_iter(starts.iter().copied());
    let (mut at, last) = 'search: loop {
        let from = queue.pop_front()?;
        for edge in graph.edges(from.0) {
            let Some(to) = edge.to.and_then(|to| next(from, to)) else { continue };
            if is_last(from.0, edge.label, to) {
                break 'search (index(from), (edge.label, to.0));
            }
            if parents[index(to)] == 0 {
                parents[index(to)] = index(from) as u32 + 1;
                queue.push_back(to);
            }
        }
    };

    let mut steps = vec![last];
    while parents[at] as usize - 1 != at {
        let parent = parents[at] as usize - 1;
        let to = (at / 2) as u32;
        steps.push((graph.edges((parent / 2) as u32).find(|edge| edge.to == Some(to))?.label, to));
        at = parent;
    }

    steps.reverse();
    Some(((at / 2) as u32, steps))
}

/// The loops through the state `entry` of a fair component.
struct Loop<'g> {
    question: Question<'g>,
    components: &'g Components,
    entry: u32,
}

impl Loop<'_> {
    /// A fair loop that violates the claim.
    fn steps(&self) -> Option<Vec<Step>> {
        let question = self.question;
        let mut walk: Vec<Step> = Vec::new();
        loop {
            let here = walk.last().map_or(self.entry, |(_, to)| *to);
            let mut closed = walk.clone();
            if here != self.entry {
                closed.extend(self.path(here, &|_, _, to| to == self.entry)?);
            }

            let neglected = self.neglected(&closed);
            let needs_miss = self.states(&closed).all(|id| question.is_goal(id));
            if neglected.is_empty() && !needs_miss {
                return Some(closed);
            }

            let helps = |from: u32, label: u32, to: u32| {
                let is_fulfilled = |constraint: u32| neglected.contains(&constraint);
                let enabled = self.enabled(to);
                let lapses = |constraint: &u32| {
                    !question.is_strong[*constraint as usize] && !enabled.contains(constraint)
                };
                question.effects[label as usize].fulfils(from != to).any(is_fulfilled)
                    || neglected.iter().any(lapses)
                    || (needs_miss && !question.is_goal(to))
            };
            walk.extend(self.path(here, &helps)?);
        }
    }

    /// A shortest path inside the component whose last step satisfies `is_last`.
    fn path(&self, from: u32, is_last: &dyn Fn(u32, u32, u32) -> bool) -> Option<Vec<Step>> {
        let own = self.components.of(self.entry);
        let inside = |_: Place, to: u32| (self.components.of(to) == own).then_some((to, true));
        let found =
            shortest(self.question, &[(from, true)], &inside, &|from, label, to| is_last(from, label, to.0));
        found.map(|(_, steps)| steps)
    }

    fn states(&self, steps: &[Step]) -> impl Iterator<Item = u32> {
        std::iter::once(self.entry).chain(steps.iter().map(|(_, to)| *to))
    }

    /// The constraints that the state `id` enables.
    fn enabled(&self, id: u32) -> HashSet<u32> {
        let steps = self.question.graph.edges(id).filter(|edge| edge.to != Some(id));
        steps.flat_map(|edge| &self.question.effects[edge.label as usize].serves).copied().collect()
    }

    /// The constraints that a run neglects if it repeats `steps` forever.
    fn neglected(&self, steps: &[Step]) -> HashSet<u32> {
        let Question { effects, is_strong, .. } = self.question;
        let mut due = self.enabled(self.entry);
        for (_, to) in steps {
            let enabled = self.enabled(*to);
            due.retain(|constraint| is_strong[*constraint as usize] || enabled.contains(constraint));
            due.extend(enabled.into_iter().filter(|constraint| is_strong[*constraint as usize]));
        }

        for (from, (label, to)) in self.states(steps).zip(steps) {
            effects[*label as usize].fulfils(from != *to).for_each(|constraint| _ = due.remove(&constraint));
        }
        due
    }
}
