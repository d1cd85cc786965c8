//! The bound on deviations: which steps a search takes, and what its report may claim.
//!
//! The *default step* of a state is the first in the default order that leads to another state. Faults and all later
//! steps are *deviations*. A boxed state carries the number of deviations that led to it, and that number is part of its
//! identity. So a state that is reached again with fewer deviations is expanded again.
//!
//! # The default order of a world
//!
//! * First come disk syncs.
//! * Then deliveries: datagrams, sorted by receiver, sender and value, and then the messages on connections, including
//!   the close of an intact connection.
//! * Then notices that a connection was cut, requests, restarts, and the healing of the network.
//! * Last come timers, and then clock ticks.
//!
//! Within each group, lower node ids come first. A random choice (`effects.choose`) defaults to its lowest value.

use super::boxed::{Action, State};
use crate::engine::report::{Ended, Report};
use crate::verdict::{Limit, Verdict};
use quorate_spec::Kind;
use stateright::Model;

/// A bound on deviations, as the caller of a search states it.
#[derive(Clone, Copy)]
pub(crate) struct Deviations {
    pub(crate) max: u8,
    /// The number of steps after which the search is cut.
    pub(crate) max_steps: Option<u64>,
}

impl From<u8> for Deviations {
    fn from(max: u8) -> Self {
        Deviations { max, max_steps: None }
    }
}

pub(crate) struct Bound {
    pub(crate) max: u8,
    pub(crate) max_steps: Option<u64>,
    /// The kinds of action that precede all others.
    pub(crate) order: Vec<Kind>,
}

impl Bound {
    /// Marks the deviations among the `actions` of `state`, and removes them if the bound allows no more.
    ///
    /// `kind` returns `None` for a fault. `advances` says whether an action leads to another state. The actions before
    /// the default step stay, because they show whether the state is terminal.
    pub(crate) fn apply(
        &self,
        state: &State,
        actions: &mut Vec<Action>,
        kind: impl Fn(&Action) -> Option<Kind>,
        advances: impl Fn(&Action) -> bool,
    ) {
        let mut candidates = Vec::new();
        for (index, action) in actions.iter_mut().enumerate() {
            action.is_deviation = true;
            if let Some(kind) = kind(action) {
                let rank = self.order.iter().position(|listed| *listed == kind).unwrap_or(self.order.len());
                candidates.push((rank, index));
            }
        }
        candidates.sort_unstable();

        for (_, index) in candidates {
            actions[index].is_deviation = false;
            if advances(&actions[index]) {
                break;
            }
        }

        if state.deviations == self.max {
            actions.retain(|action| !action.is_deviation);
        }
    }

    /// Weakens every statement of `report` about all runs to one about the runs within the bound.
    pub(crate) fn qualify<M: Model>(&self, report: &mut Report<M>) {
        let limit = Limit::Deviations(self.max);
        report.remarks.bounds.push(quorate_spec::Bound::Untried(format!("runs with more than {limit}")));
        report.endless = None;

        for finding in &mut report.findings {
            match &mut finding.verdict {
                Verdict::Bounded { limit, .. } if finding.claim.liveness().is_some() => {
                    *limit = Limit::Unevaluated("a bound on deviations cannot decide liveness".to_owned());
                }
                Verdict::Complete { .. } | Verdict::Unreached => {
                    finding.verdict = Verdict::Bounded { limit: limit.clone(), frontier: 0 };
                }
                _ => {}
            }
        }

        if report.ended.is_complete() {
            report.ended = Ended::Bounded { limit, frontier: 0 };
            report.deviations = Some(self.max);
        }
    }
}
