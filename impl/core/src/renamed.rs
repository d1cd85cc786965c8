//! Earlier names and paths of public items. Each module here is re-exported, hidden, by the module whose path it spells.

#![allow(deprecated, reason = "superseded modules keep their earlier paths")]

pub(crate) mod balance {
    pub use crate::balance::InFlight as Running;
    pub use crate::balance::PickReason as Why;
    pub use crate::balance::PickRequest as Ask;
    pub use crate::balance::Schedule as Turns;
    pub use crate::balance::SkipReason as Passed;
    pub use crate::balance::ZonePreference as Near;
    #[cfg(not(feature = "loom"))]
    pub use crate::catalog;
    #[cfg(not(feature = "loom"))]
    pub use crate::legacy::{Reporter, keys, queries, reaping, registry, store, watch};
}

pub(crate) mod balance_choose {
    pub use crate::balance::choose::InFlight as Running;
    pub use crate::balance::choose::PickRequest as Ask;
}

pub(crate) mod balance_filter {
    pub use crate::balance::filter::MAX_COMPARISONS as MOST_COMPARISONS;
    pub use crate::balance::filter::MAX_VALUE_BYTES as LONGEST_VALUE;
}

pub(crate) mod balance_health {
    pub use crate::balance::health::HealthRequest as Order;
    pub use crate::balance::health::ProbeMessage as Word;
    pub use crate::balance::health::ReportReply as Reception;
}

#[cfg(not(feature = "loom"))]
pub(crate) mod legacy_keys {
    pub use crate::legacy::keys::MAX_DELAY_MS as LONGEST_DELAY_MS;
    pub use crate::legacy::keys::Query as Question;
}

#[cfg(not(feature = "loom"))]
pub(crate) mod legacy_queries {
    pub use crate::legacy::queries::BlockingQuery as Ask;
    pub use crate::legacy::queries::QueryMessage as Line;
    pub use crate::legacy::queries::ServerRequest as Order;
}

#[cfg(not(feature = "loom"))]
pub(crate) mod legacy_registry {
    pub use crate::legacy::registry::Query as Question;
}

pub(crate) mod balance_requests {
    pub use crate::balance::requests::Attempt as Try;
    pub use crate::balance::requests::AttemptMessage as Word;
    pub use crate::balance::requests::Attempts as Tries;
    pub use crate::balance::requests::ClientInput as Order;
}

#[cfg(not(feature = "loom"))]
pub(crate) mod legacy_store {
    pub use crate::legacy::store::Query as Question;
}

pub(crate) mod channel {
    pub use crate::channel::Endpoints as Sides;
    pub use crate::channel::Receiver as Desk;
}

#[cfg(not(feature = "loom"))]
pub(crate) mod pages {
    pub use crate::pages::Cursor as Spot;
}

pub(crate) mod paxos {
    pub use crate::paxos::ReplicaRole as Standing;
}

pub(crate) mod paxos_forwarder {
    pub use crate::paxos::forwarder::ForwarderMessage as Word;
}

pub(crate) mod paxos_server {
    pub use crate::paxos::server::ServerChunk as Part;
}

pub(crate) mod paxos_server_clients {
    pub use crate::paxos::server::clients::CommandId as Stamp;
    pub use crate::paxos::server::clients::CommandStatus as Known;
}

pub(crate) mod root {
    pub use crate::channel as desk;
    #[cfg(not(feature = "loom"))]
    pub use crate::incarnation as lives;
}

#[doc(hidden)]
impl crate::balance::Policy {
    pub const MOST_POINTS: u32 = Self::MAX_POINTS;
}

#[doc(hidden)]
impl crate::balance::Config {
    pub const SLOWEST_START: u32 = Self::MAX_SLOW_START;
}
