//! The settings of a scope that only its methods change.

use crate::world::state::follower::Follower;
use crate::world::state::timer_pace::Pace;
use crate::world::{Checkable, Clock, DiskFaults, Ghost, Scope, Shared, World};
use quorate_flat::Map;
use quorate_machine::{Machine, NodeId};
use quorate_spec::{Claims, Kind};
use std::sync::Arc;

pub(crate) type AddClaims<M, G> = Arc<dyn Fn(&mut Claims<Scope<M, G>>) + Send + Sync>;

pub(crate) type Filter<M, G> =
    Arc<dyn Fn(&World<M, G>, NodeId, &<M as Machine>::Request) -> bool + Send + Sync>;

type Mark<M> = Arc<dyn Fn(&mut <M as Machine>::Durable, u8) + Send + Sync>;

/// A search of fewer steps than this takes a few hundredths of a second, and its runs are all shortest ones.
const COVERS_AFTER_STEPS: u64 = 100_000;

/// The settings of a [`Scope`] that mention the type of its ghost.
#[derive(Clone)]
pub struct Readers<M: Checkable, G: Ghost<M>> {
    pub(crate) claims: Vec<AddClaims<M, G>>,
    /// Which node may get a request; `None` if any may.
    pub(crate) filter: Option<Filter<M, G>>,
    /// Replaces [`Scope::past`], which cannot capture a value.
    pub(crate) first_ghost: Option<G>,
    /// The scope as it was when it got its ghost, if it had claims by then.
    pub(crate) before_ghost: Option<Arc<Scope<M>>>,
}

impl<M: Checkable, G: Ghost<M>> Default for Readers<M, G> {
    fn default() -> Self {
        Readers { claims: Vec::new(), filter: None, first_ghost: None, before_ghost: None }
    }
}

/// The other private settings of a [`Scope`].
#[derive(Clone)]
pub struct Settings<M: Machine> {
    /// The argument of `.fifo`, if the messages that name no connection travel on FIFO links.
    pub(crate) fifo_cuts: Option<u8>,
    /// The losses that `.lossy` has asked for.
    pub(crate) lost: u8,
    /// Whether `.crashes` was called. A budget of 0 then excludes all crashes on purpose.
    pub(crate) names_crashes: bool,
    /// The timers that do not simply have a budget.
    pub(crate) paces: Map<M::TimerKind, Pace>,
    /// Whether the first start only prepares the initial state.
    pub(crate) is_after_start: bool,
    /// The kinds of event of which no fairness is assumed.
    pub(crate) unfair: Vec<Kind>,
    pub(crate) has_choices: bool,
    pub(crate) clock: Option<Clock>,
    pub(crate) disk_faults: Option<DiskFaults>,
    pub(crate) mark: Option<Mark<M>>,
    /// Whether a scheduler takes the steps, and gives the nodes their times and choices.
    pub(crate) is_timed: bool,
    pub(crate) has_liveness: bool,
    /// The initial state of the model that the scope follows.
    pub(crate) first_follower: Option<Shared<Follower<M>>>,
    /// Whether the ghost sees deliveries and timers. A delivery is then a step even if its receiver ignores it.
    pub(crate) shows_inputs: bool,
    /// Whether a mapping names an action for some first start, so that no start counts as silent.
    pub(crate) are_starts_mapped: bool,
    /// Whether a mapping needs runs that begin before the first starts.
    pub(crate) are_starts_shown: bool,
    /// The number of local steps after which the local graph is truncated.
    pub(crate) max_local_steps: usize,
    pub(crate) covers_after_steps: u64,
}

impl<M: Machine> Default for Settings<M> {
    fn default() -> Self {
        Settings {
            fifo_cuts: None,
            lost: 0,
            names_crashes: false,
            paces: Map::new(),
            is_after_start: false,
            unfair: Vec::new(),
            has_choices: false,
            clock: None,
            disk_faults: None,
            mark: None,
            is_timed: false,
            has_liveness: false,
            first_follower: None,
            shows_inputs: false,
            are_starts_mapped: false,
            are_starts_shown: false,
            max_local_steps: crate::engine::signals::graph_limit::MAX_GRAPH_STEPS,
            covers_after_steps: COVERS_AFTER_STEPS,
        }
    }
}
