//! The bounds within which the model and the production code are searched.

use super::Dispatch;
use super::state::{Method, Outcome};
use crate::Scope;
use quorate_spec::Tier;

/// The hosts and the inputs of a scope.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Focus {
    /// Three hosts whose checks in the registry change, and POSTs that time out.
    Registry,
    /// Two hosts with active checks too, which refuse connections, answer errors or hang.
    Probes,
    /// Three hosts that answer POSTs with errors, and recover.
    Errors,
    /// Two hosts, and concurrent requests with every method and outcome.
    Faults,
}

impl Focus {
    /// The number of hosts.
    pub fn hosts(self) -> usize {
        if matches!(self, Focus::Registry | Focus::Errors) { 3 } else { 2 }
    }

    /// The number of consecutive failures that ejects a host.
    pub fn threshold(self) -> u8 {
        if self.has_registry() { 1 } else { 2 }
    }

    pub(super) fn has_registry(self) -> bool {
        matches!(self, Focus::Registry | Focus::Probes)
    }

    pub(super) fn concurrency(self) -> usize {
        if self == Focus::Faults { 2 } else { 1 }
    }

    pub(super) fn methods(self) -> &'static [Method] {
        match self {
            Focus::Registry | Focus::Errors => &[Method::Post],
            Focus::Probes => &[Method::Get, Method::Put],
            Focus::Faults => &[Method::Get, Method::Put, Method::Post],
        }
    }

    pub(super) fn outcomes(self) -> &'static [Outcome] {
        use Outcome::{
            Answered, ClientFault, ClientLeft, Closed, Error, GatewayTimeout, Lost, ProxyFault, Refused,
            TimedOut, Unavailable, Unprocessed,
        };
        match self {
            Focus::Registry => &[Answered, TimedOut],
            Focus::Probes => &[Answered, Error, Refused],
            Focus::Errors => &[Answered, Unavailable],
            Focus::Faults => &[
                Answered,
                Error,
                Unavailable,
                GatewayTimeout,
                Refused,
                Closed,
                Lost,
                TimedOut,
                Unprocessed,
                ProxyFault,
                ClientFault,
                ClientLeft,
            ],
        }
    }
}

/// Every scope, with its tier.
pub fn tiered() -> Vec<(Tier, Scope<Dispatch>)> {
    let scopes = [
        (Tier::Quick, "sick-hosts", Focus::Registry, 4),
        (Tier::Quick, "probed-hosts", Focus::Probes, 3),
        (Tier::Quick, "erring-hosts", Focus::Errors, 9),
        (Tier::Quick, "every-outcome", Focus::Faults, 2),
        (Tier::Full, "sick-hosts-long", Focus::Registry, 7),
        (Tier::Full, "probed-hosts-long", Focus::Probes, 5),
        (Tier::Full, "erring-hosts-long", Focus::Errors, 13),
        (Tier::Full, "every-outcome-long", Focus::Faults, 4),
    ];

    let scope = |(tier, name, focus, longest)| {
        let says = match focus {
            Focus::Registry => "checks fail and recover, agents vanish, and requests time out",
            Focus::Probes => "probes pass, fail and time out, whatever the registry says",
            Focus::Errors => "some or all hosts answer errors, and recover",
            Focus::Faults => "every method meets every fault of a host, a client or the proxy",
        };
        let model = Dispatch::new(focus, longest, None);
        (tier, Scope { name, says, model, depth: None, expect: Vec::new() })
    };
    scopes.map(scope).into()
}
