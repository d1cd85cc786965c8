//! The bounds within which the model and the production code are searched.

use super::Overload;
use super::state::Request;
use crate::Scope;
use quorate_spec::Tier;

/// The hosts and the requests of a scope.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Traffic {
    /// Two hosts, and requests that fail everywhere among good ones.
    BadUrl,
    /// Two hosts that shed POSTs while they are busy.
    ShedWrites,
    /// Two hosts that shed GETs while they are busy.
    ShedReads,
    /// Three hosts on which GETs and probes wait for the worker.
    SlowReads,
    /// Like [`Traffic::BadUrl`], but bad and good requests alternate, so that short runs reach an ejection.
    Alternating,
}

impl Traffic {
    /// The number of hosts.
    pub fn hosts(self) -> usize {
        if self == Traffic::SlowReads { 3 } else { 2 }
    }

    pub(super) fn requests(self) -> &'static [Request] {
        match self {
            Traffic::BadUrl | Traffic::Alternating => &[Request::Quick, Request::Bad],
            Traffic::ShedWrites => &[Request::Write],
            Traffic::ShedReads | Traffic::SlowReads => &[Request::Read],
        }
    }
}

/// Every scope, with its tier.
pub fn tiered() -> Vec<(Tier, Scope<Overload>)> {
    let scopes = [
        (Tier::Quick, "bad-url", Traffic::BadUrl, 5),
        (Tier::Quick, "outlier", Traffic::Alternating, 13),
        (Tier::Quick, "shed-writes", Traffic::ShedWrites, 8),
        (Tier::Quick, "shed-reads", Traffic::ShedReads, 6),
        (Tier::Quick, "slow-reads", Traffic::SlowReads, 4),
        (Tier::Full, "bad-url-long", Traffic::BadUrl, 9),
        (Tier::Full, "shed-writes-long", Traffic::ShedWrites, 11),
        (Tier::Full, "shed-reads-long", Traffic::ShedReads, 11),
        (Tier::Full, "slow-reads-long", Traffic::SlowReads, 6),
    ];

    let scope = |(tier, name, traffic, longest)| {
        let says = match traffic {
            Traffic::BadUrl => "one URL fails on every host",
            Traffic::Alternating => "bad requests among good ones eject a host, which returns",
            Traffic::ShedWrites => "busy hosts shed writes, and recover",
            Traffic::ShedReads => "busy hosts shed reads, which are retried",
            Traffic::SlowReads => "slow reads let probes time out",
        };
        let model = Overload::new(traffic, longest, None);
        (tier, Scope { name, says, model, depth: None, expect: Vec::new() })
    };
    scopes.map(scope).into()
}
