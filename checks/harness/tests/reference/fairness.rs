//! The fairness of `docs/check/claims.md`, evaluated on the graph of the reference simulator.
//!
//! A *duty* is an event that a fair run must not put off forever.

use super::case::{Case, Flag, Net, Pace};
use super::expected::Expected;
use super::simulator::{Event, State, Step};
use std::collections::{BTreeSet, HashMap};

struct Vertex {
    enabled: Vec<Event>,
    /// The successors that miss the goal, each with the duties that the step discharges.
    edges: Vec<(usize, Vec<Event>)>,
}

fn duty(case: &Case, state: &State, event: Event) -> Option<Event> {
    let (kind, duty) = match event {
        _ if state.is_starting() => return Some(event),
        Event::Deliver(_) if case.net == Net::Monotone => return None,
        Event::Deliver(_) => ("deliver", event),
        Event::Timer(..) => ("timer", event),
        Event::Request(_) => ("request", Event::Request(0)),
        Event::Sync(_) => ("sync", event),
        Event::Start(_) => ("restart", event),
        Event::Heal => ("heal", event),
        Event::Close(..) => ("close", event),
        _ => return Some(event),
    };
    (!case.has(Flag::NotAssuming(kind))).then_some(duty)
}

fn is_strong(case: &Case, duty: Event) -> bool {
    matches!(duty, Event::Deliver(_))
        || (matches!(duty, Event::Timer(..)) && case.paces.contains(&Pace::Idle))
}

/// Whether the world becomes idle by itself, if no timer fires.
fn drains(case: &Case, state: &State) -> bool {
    let mut state = state.clone();
    while !state.is_idle(case) {
        let is_draining = |step: &Step| {
            step.event.is_draining() && !step.is_fault && duty(case, &state, step.event).is_some()
        };
        let Some(step) = state.steps(case).into_iter().find(is_draining) else { return false };
        state = step.next;
    }
    true
}

/// Whether a fair run stays forever in states whose latest notice misses the `goal`. An event that the scope withholds
/// is still a duty.
pub(super) fn has_lasso(case: &Case, expected: &Expected, goal: fn(Option<u8>) -> bool) -> bool {
    let waiting: Vec<_> = expected.graph.iter().filter(|(state, _)| !goal(state.view().1)).collect();
    let indices: HashMap<&State, usize> = waiting.iter().map(|(state, _)| state).zip(0..).collect();

    let mut graph = Vec::new();
    for (state, steps) in waiting {
        let mut vertex = Vertex { enabled: Vec::new(), edges: Vec::new() };
        for step in steps {
            let counts = !step.is_fault && (step.is_withheld || step.next != *state);
            let taken = duty(case, state, step.event).filter(|_| counts);
            vertex.enabled.extend(taken);
            if !step.is_withheld
                && let Some(next) = indices.get(&step.next)
            {
                vertex.edges.push((*next, step.resets.iter().copied().chain(taken).collect()));
            }
        }

        // Retries do not starve an idle timer.
        if !state.is_idle(case) && drains(case, state) {
            vertex
                .enabled
                .extend(state.idle_timers(case).into_iter().filter_map(|timer| duty(case, state, timer)));
        }
        graph.push(vertex);
    }
    has_fair_component(case, &graph, (0..graph.len()).collect())
}

/// Whether the scope withholds a duty in a state that misses the `goal`.
pub(super) fn is_cut_short(case: &Case, expected: &Expected, goal: fn(Option<u8>) -> bool) -> bool {
    expected.graph.iter().any(|(state, steps)| {
        let is_owed = |step: &Step| !step.is_fault && duty(case, state, step.event).is_some();
        !goal(state.view().1) && steps.iter().any(|step| step.is_withheld && is_owed(step))
    })
}

fn reachable(graph: &[Vertex], within: &BTreeSet<usize>, from: usize) -> BTreeSet<usize> {
    let mut reached = BTreeSet::new();
    let mut pending = vec![from];
    while let Some(index) = pending.pop() {
        if within.contains(&index) && reached.insert(index) {
            pending.extend(graph[index].edges.iter().map(|(next, _)| *next));
        }
    }
    reached
}

/// Whether a run can tour some strongly connected subset of `rest`, or stop in one state, and neglect no duty.
fn has_fair_component(case: &Case, graph: &[Vertex], mut rest: BTreeSet<usize>) -> bool {
    while let Some(&root) = rest.last() {
        let mut component = reachable(graph, &rest, root);
        component.retain(|other| reachable(graph, &rest, *other).contains(&root));
        rest = &rest - &component;

        let vertices = || component.iter().map(|index| &graph[*index]);
        let is_neglected = |duty: &Event| {
            let mut edges = vertices().flat_map(|vertex| &vertex.edges);
            let is_due = is_strong(case, *duty) || vertices().all(|vertex| vertex.enabled.contains(duty));
            is_due && !edges.any(|(next, discharged)| component.contains(next) && discharged.contains(duty))
        };

        let mut blameless = component.clone();
        blameless.retain(|index| !graph[*index].enabled.iter().any(is_neglected));
        if blameless == component || has_fair_component(case, graph, blameless) {
            return true;
        }
    }
    false
}
