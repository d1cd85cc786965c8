//! The server as the checks run it, with an optional planted defect around it.

use super::{core::Core, workload::Workload};
use quorate::{linear::Ledger, wrapper::Wrapper};
use quorate_machine::RequestId;

/// The server with its layer. All scopes share this type, so the world of servers and its search are compiled once.
pub type Wrapped<A = Ledger> = Wrapper<Core<A>, <A as Workload>::Layer>;

/// The name of a request in traces.
pub(super) fn operation(RequestId(id): RequestId) -> String {
    format!("request {id}")
}

/// An event in a world of servers.
pub type Event<A = Ledger> = quorate::world::Event<Wrapped<A>>;

/// An observation of such an event.
pub type Observation<A = Ledger> = quorate::world::Observation<Wrapped<A>>;
