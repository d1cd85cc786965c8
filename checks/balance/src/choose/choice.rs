//! One decision of a picker, and the guarantees that each policy gives for it. Host loads are counted here
//! independently of the production code.

use quorate_core::balance::{HostId, Policy};
use serde::Serialize;

/// An eligible host just before a pick.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Rival {
    pub(super) id: HostId,
    pub(super) weight: u64,
    /// The host's requests in flight.
    pub(super) requests: u64,
    /// The host's latency; `None` if it has never answered.
    pub(super) latency_us: Option<u32>,
}

/// One pick, with the policy, limit and host loads that it was based on.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Choice {
    pub(super) policy: Policy,
    /// The maximum number of requests in flight at one host.
    pub(super) limit: u64,
    /// All requests in flight, including those at hosts that are no longer eligible.
    pub(super) all: u64,
    pub(super) rivals: Vec<Rival>,
    /// The picked host; `None` if the request was refused.
    pub(super) picked: Option<HostId>,
}

impl Choice {
    /// RB-S3: a request is refused only if no eligible host is below its limit. Compare ribbon#259, where no
    /// server was found after a counter overflowed.
    pub(super) fn is_total(&self) -> bool {
        let mut with_room = self.rivals.iter().filter(|rival| rival.requests < self.limit);
        match self.picked {
            Some(picked) => with_room.any(|rival| rival.id == picked),
            None => with_room.next().is_none(),
        }
    }

    /// Whether this pick must follow the hosts' loads. It need not if some host is at its request limit: then
    /// any host below the limit may be picked.
    pub(super) fn compares_loads(&self) -> bool {
        let is_blind = matches!(self.policy, Policy::Random | Policy::RoundRobin | Policy::SmoothRoundRobin);
        !is_blind && self.rivals.len() > 1 && self.rivals.iter().all(|rival| rival.requests < self.limit)
    }

    /// RB-S8: the picked host's load is as low as the policy guarantees. Sources: Mitzenmacher for two
    /// choices, Finagle's `PeakEwma`, and Mirrokni, Thorup and Zadimoghaddam for the hash ring.
    pub(super) fn follows_the_loads(&self) -> bool {
        let Some(picked) = self.rivals.iter().find(|rival| Some(rival.id) == self.picked) else {
            return false;
        };
        let mut others = self.rivals.iter().filter(|rival| rival.id != picked.id);
        let is_no_better = |other: &Rival| self.cost(picked, other) <= self.cost(other, picked);
        match self.policy {
            Policy::LeastRequests => others.all(is_no_better),
            Policy::TwoChoices | Policy::PeakEwma { .. } => others.any(is_no_better),
            Policy::Hash { bound, .. } => {
                let weights: u64 = self.rivals.iter().map(|rival| rival.weight).sum();
                picked.requests < ((self.all + 1) * u64::from(bound) * picked.weight).div_ceil(100 * weights)
            }
            Policy::Random | Policy::RoundRobin | Policy::SmoothRoundRobin => true,
        }
    }

    /// The cost of a host in a comparison with `other`. Requests count relative to the weights. Under peak EWMA, a
    /// host that has never answered gets one request at a time.
    fn cost(&self, rival: &Rival, other: &Rival) -> f64 {
        let requests = (rival.requests * rival.weight.min(other.weight)) as f64 / rival.weight as f64;
        match (self.policy, rival.latency_us, rival.requests) {
            (Policy::PeakEwma { .. }, Some(us), _) => (requests + 1.0) * f64::from(us),
            (Policy::PeakEwma { .. }, None, 0) => 1.0,
            (Policy::PeakEwma { .. }, None, _) => f64::INFINITY,
            _ => requests,
        }
    }
}
