//! Small, bounded, single-threaded searches that can start from any state of a model.
//!
//! The engine answers questions about a whole model. These searches serve a user who steps through a model in the
//! explorer: where a link leads, whether a property can be violated from here, and what the first states are.

use crate::engine::fingerprint;
use crate::steps::{self, Attempt};
use crate::trace::{Alternative, Form, Recorder, Trace, init_index, named, tokens};
use crate::verdict::Run;
use quorate_spec::{Diagram, Spec};
use serde::Serialize;
use stateright::Model;
use std::collections::{HashMap, HashSet};
use std::fmt::Debug;
use std::hash::Hash;

/// The goal of a small search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Goal {
    /// The search ends when any of these properties is violated or, for `sometimes`, reached.
    pub properties: Vec<String>,
    /// The maximum number of steps from the start of the search.
    pub depth: usize,
}

/// The result of a small search.
#[derive(Clone, Debug, PartialEq)]
pub struct Found {
    /// The shortest run to the goal, from an initial state.
    pub trace: Option<Trace>,
    /// The property that the run violates or reaches.
    pub property: Option<String>,
    /// States examined.
    pub states: u64,
    /// Whether everything within the depth was examined. Otherwise the goal may exist although it was not found.
    pub exhausted: bool,
    /// Whether every reachable state was examined, so that a deeper search would find nothing more.
    pub ended: bool,
}

/// A partial state graph: the first states of a model in breadth-first order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Graph {
    /// The states, level by level.
    pub nodes: Vec<GraphNode>,
    /// The steps between them.
    pub edges: Vec<Edge>,
    /// The number of states found in each level.
    pub levels: Vec<u64>,
    /// Whether the model has more states than are shown.
    pub cut: bool,
}

/// One state of a graph.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct GraphNode {
    /// Steps from the nearest initial state.
    pub level: u32,
    /// The previous state on a shortest path; `None` for an initial one.
    pub parent: Option<u32>,
    /// The token (short hash) of the action that leads here from the parent; for an initial state, its `init`
    /// token.
    pub token: String,
    /// The properties that fail here.
    pub breaks: Vec<String>,
    /// Whether the state has no successor.
    pub end: bool,
}

/// One step of a graph.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Edge {
    /// The index of the state before.
    pub from: u32,
    /// The index of the state after.
    pub to: u32,
    /// The kind of action.
    pub kind: &'static str,
}

/// The actions enabled in `state`, with their formatted texts.
fn offers<M: Spec>(model: &M, state: &M::State) -> (Vec<M::Action>, Vec<String>)
where
    M::Action: Debug,
{
    let actions = steps::offers(model, state);
    let texts: Vec<String> = actions.iter().map(|action| model.format_action(action)).collect();
    (actions, texts)
}

/// Follows the actions named by `tokens`. Returns the run, and the number of tokens that could be followed.
///
/// # Panics
/// If the model has no initial state within its boundary.
pub(crate) fn follow<M>(model: &M, tokens: &[String]) -> (Run<M>, usize)
where
    M: Spec,
    M::State: Clone,
    M::Action: Clone + Debug,
{
    let mut inits = steps::initial(model);
    assert!(!inits.is_empty(), "the model has no initial state within its boundary");
    let chosen = tokens.first().and_then(|token| init_index(token));
    let known = chosen.and_then(|index| inits.iter().position(|(own, _)| *own == index));
    let mut run = Run { init: inits.swap_remove(known.unwrap_or(0)).1, steps: Vec::new() };
    let skip = usize::from(chosen.is_some());
    if chosen.is_some() && known.is_none() {
        return (run, 0);
    }
    let mut followed = skip;
    for token in &tokens[skip..] {
        let (mut actions, texts) = offers(model, run.last());
        let Some(index) = named(&texts, token) else { break };
        let action = actions.swap_remove(index);
        let Some(next) = steps::take(model, run.last(), action.clone()) else { break };
        run.steps.push((action, next));
        followed += 1;
    }
    (run, followed)
}

/// A state found by a small search, with the index of its predecessor and the action from there.
type Seen<M> = (Option<(usize, <M as Model>::Action)>, <M as Model>::State);

/// Searches for the shortest run to the goal, from the end of `start` or from every initial state.
pub(crate) fn find<M>(
    model: &M,
    form: &Form<M>,
    start: Option<Run<M>>,
    goal: &Goal,
    states: u64,
) -> (Option<Run<M>>, Found)
where
    M: Spec,
    M::State: Clone + Hash,
    M::Action: Clone + Debug,
{
    let recorder = Recorder::new(model, *form);
    let mut seen: Vec<Seen<M>> = Vec::new();
    let mut known: HashSet<u128> = HashSet::new();
    let initial = || steps::initial(model).into_iter().map(|(_, state)| state).collect();
    let starts = start.as_ref().map_or_else(initial, |run| vec![run.last().clone()]);
    for state in starts {
        known.insert(fingerprint(&state));
        seen.push((None, state));
    }
    let mut summary = Found { trace: None, property: None, states: 0, exhausted: true, ended: false };
    let shown = |before: Option<(&M::State, &M::Action)>, state: &M::State| {
        goal.properties.iter().find(|property| recorder.shows(property, before, state)).cloned()
    };
    for (at, (_, state)) in seen.iter().enumerate() {
        summary.property = shown(None, state);
        if summary.property.is_some() {
            return (Some(path(&seen, at, start)), summary);
        }
    }
    let (mut at, mut level_end, mut depth) = (0, seen.len(), 0);
    while at < seen.len() && depth < goal.depth {
        let state = seen[at].1.clone();
        for action in steps::offers(model, &state) {
            let Some(next) = steps::take(model, &state, action.clone()) else { continue };
            summary.property = shown(Some((&state, &action)), &next);
            if summary.property.is_some() || known.insert(fingerprint(&next)) {
                seen.push((Some((at, action)), next));
            }
            if summary.property.is_some() {
                summary.states = known.len() as u64;
                return (Some(path(&seen, seen.len() - 1, start)), summary);
            }
        }
        at += 1;
        if at == level_end {
            (level_end, depth) = (seen.len(), depth + 1);
        }
        if known.len() as u64 >= states {
            summary.exhausted = false;
            break;
        }
    }
    summary.states = known.len() as u64;
    summary.ended = at == seen.len();
    (None, summary)
}

/// The run to `seen[at]`, appended to `start` if there is one.
fn path<M>(seen: &[Seen<M>], at: usize, start: Option<Run<M>>) -> Run<M>
where
    M: Spec,
    M::State: Clone,
    M::Action: Clone,
{
    let mut steps = Vec::new();
    let mut now = at;
    while let (Some((parent, action)), state) = &seen[now] {
        steps.push((action.clone(), state.clone()));
        now = *parent;
    }
    steps.reverse();
    let mut run = start.unwrap_or_else(|| Run { init: seen[now].1.clone(), steps: Vec::new() });
    run.steps.extend(steps);
    run
}

/// The state graph of the first `cap` states in breadth-first order, and the step of each edge.
pub(crate) fn graph<M>(model: &M, form: &Form<M>, cap: usize) -> (Graph, Vec<Alternative>)
where
    M: Spec,
    M::State: Clone + Hash,
    M::Action: Clone + Debug,
{
    let recorder = Recorder::new(model, *form);
    let mut all = Graph { nodes: Vec::new(), edges: Vec::new(), levels: Vec::new(), cut: false };
    let mut states: Vec<M::State> = Vec::new();
    let mut known: HashMap<u128, u32> = HashMap::new();
    let mut add =
        |all: &mut Graph, states: &mut Vec<M::State>, state: M::State, node: GraphNode| -> Option<u32> {
            if let Some(index) = known.get(&fingerprint(&state)) {
                return Some(*index);
            }
            if states.len() >= cap {
                all.cut = true;
                return None;
            }
            let index = states.len() as u32;
            known.insert(fingerprint(&state), index);
            let level = node.level as usize;
            all.levels.resize(all.levels.len().max(level + 1), 0);
            all.levels[level] += 1;
            all.nodes.push(node);
            states.push(state);
            Some(index)
        };
    for (index, state) in steps::initial(model) {
        let token = crate::trace::init_token(index);
        let breaks = recorder.broken_at(&state);
        add(&mut all, &mut states, state, GraphNode { level: 0, parent: None, token, breaks, end: true });
    }

    let mut labels = Vec::new();
    let mut at = 0;
    while at < states.len() {
        let state = states[at].clone();
        let (actions, texts) = offers(model, &state);
        for (action, token) in actions.into_iter().zip(tokens(&texts)) {
            let next = match steps::attempt(model, &state, action.clone()) {
                Attempt::Ignored => continue,
                Attempt::Outside(_) => {
                    all.nodes[at].end = false;
                    continue;
                }
                Attempt::To(next) => next,
            };
            all.nodes[at].end &= steps::same_hash(&state, &next);
            let breaks = recorder.broken(&state, &action, &next);
            let level = all.nodes[at].level + 1;
            let node = GraphNode {
                level,
                parent: Some(at as u32),
                token: token.clone(),
                breaks: breaks.clone(),
                end: true,
            };
            if let Some(to) = add(&mut all, &mut states, next, node) {
                all.edges.push(Edge { from: at as u32, to, kind: model.kind(&action).0 });

                let Diagram { label, actor, .. } = recorder.picture(&state, &action, &states[to as usize]);
                let effect = to as usize != at;
                labels.push(Alternative { token, label, actor, effect, breaks, ..Alternative::default() });
            }
        }
        at += 1;
    }
    (all, labels)
}
