//! The reasons why there is no balancer, and why a request gets no host.

use serde::{Deserialize, Serialize};

/// A configuration that makes no sense.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, thiserror::Error)]
pub enum Invalid {
    /// A share of the hosts or requests is above 100 percent.
    #[error("{what} is {percent} percent, which is more than all")]
    Percent {
        /// The name of the field.
        what: &'static str,
        /// Its value.
        percent: u32,
    },
    /// With a bound below the average, every host would be full.
    #[error("a host may have {percent} percent of the average load, and needs 100 at least")]
    Bound {
        /// The configured bound.
        percent: u32,
    },
    /// No request would ever find a host on an empty ring, and a ring with too many points fills the memory.
    #[error("a ring has {points} points for each host, and may have 1 to {most}")]
    Points {
        /// The configured number.
        points: u32,
        /// The greatest number.
        most: u32,
    },
    /// A latency would be forgotten at once, and peak EWMA would not compare latencies at all.
    #[error("a latency needs at least a millisecond to fade")]
    Decay,
    /// An ejected host would return at once.
    #[error("a host is ejected for one tick at least")]
    Ticks,
    /// A slow start is too long.
    #[error("slow_start is {ticks} ticks, and may be {most} at most: make the ticks longer instead")]
    SlowStart {
        /// The configured ticks.
        ticks: u32,
        /// The most ticks.
        most: u32,
    },
    /// A host would be ejected without a failure.
    #[error("a host is ejected after one failure at least")]
    Failures,
}

/// A request that got no host. Each variant tells what would help.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum Refused {
    /// No host is configured that has a weight and is not draining.
    #[error("there is no host that takes new requests")]
    NoHosts,
    /// Hosts are there, and all of them are down.
    #[error("every host is down")]
    AllDown,
    /// Too many hosts are down for the others to carry the load, and the balancer is configured to refuse then.
    #[error("too many hosts are down")]
    Panic,
    /// The request has failed on every host that takes new requests.
    #[error("the request has failed on every host")]
    Tried,
    /// Every host has as many requests as it may have, see [`Config::limit`](super::Config::limit).
    #[error("every host has as many requests as it may have")]
    Full,
    /// Too many requests were tried again, see [`Retries`](super::Retries).
    #[error("too many requests are tried again")]
    Spent,
}

/// The reason why a host gets no new requests.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum SkipReason {
    /// Its weight is 0.
    #[error("its weight is 0")]
    Weightless,
    /// It finishes what it has.
    #[error("it is draining")]
    Draining,
    /// Its health checks fail.
    #[error("its health checks fail")]
    Unhealthy,
    /// It failed too many requests in a row.
    #[error("it is ejected for {ticks} more ticks")]
    Ejected {
        /// The ticks until it returns.
        ticks: u32,
    },
    /// It is available, but too many others are not.
    #[error("too many other hosts are down")]
    Panic,
    /// It is available, and requests stay in another zone for now.
    #[error("hosts of a nearer zone are up")]
    Far,
    /// It is not among the configured hosts.
    #[error("it is not configured")]
    Unknown,
}
