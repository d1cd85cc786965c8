//! A load balancer for tower services: a request goes to a healthy host, and to another one if that fails.
//!
//! The hosts come from any [`Discover`]. [`balance`] returns the service, which is cheap to clone, and a
//! [`Discovery`] that follows the hosts: spawn its `run`.
//!
//! ```
//! use quorate_tower::{Config, balance};
//! use std::{convert::Infallible, io};
//! use tower::{ServiceExt, discover::ServiceList, service_fn};
//!
//! #[tokio::main(flavor = "current_thread")]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     // Two hosts. The first one cannot be reached.
//!     let host = |number: u8| {
//!         service_fn(move |_: http::Request<String>| async move {
//!             match number {
//!                 1 => Err(io::Error::from(io::ErrorKind::ConnectionRefused)),
//!                 _ => Ok(http::Response::new(format!("this is host {number}"))),
//!             }
//!         })
//!     };
//!     let hosts = ServiceList::new::<http::Request<String>>([host(1), host(2)]);
//!     let (balance, discovery) = balance(hosts, Config::default())?;
//!     tokio::spawn(discovery.run(|error| eprintln!("{error}")));
//!
//!     for _ in 0..10 {
//!         let response = balance.clone().oneshot(http::Request::new(String::new())).await?;
//!         assert_eq!(response.body(), "this is host 2");
//!     }
//!     Ok(())
//! }
//! ```
//!
//! # Configuration
//!
//! [`Config`] sets the policy, the ejection of failing hosts, and each request's attempts and timeouts.
//! [`Classify`] decides which requests may be retried and which responses count as host failures; [`Http`]
//! implements it for HTTP. A [`Reloader`] changes the policy and its limits at run time. A [`Check`] probes the hosts.
//!
//! # Which service to use
//!
//! | service | requests | hosts come from |
//! |---|---|---|
//! | [`HttpBalance`] | HTTP with any body, streamed in both directions; its error is a `BoxError` | a `Discover` ([`balance_http`]), or lists ([`Hosts`]), such as those of a registry with the feature `consul` |
//! | [`Balance`] | any that a [`Classify`] can copy; responses and errors keep their types | a `Discover` ([`balance`], [`balance_with`]) |
//!
//! # What is checked
//!
//! [`quorate_core::balance`] makes the decisions, which are model-checked exhaustively within printed bounds.
//! This crate sends the requests and supplies clocks and random numbers. Its timers, waiting and cancellation are
//! searched as async code, and the rest is tested.

mod attempts;
mod body;
mod check;
mod classify;
mod config;
#[cfg(feature = "consul")]
pub mod consul;
mod discovery;
mod error;
mod grpc;
mod hash;
mod hosts;
mod service;
mod shared;
mod streaming;

pub use body::{Replay, Tracked};
pub use check::Check;
pub use classify::{Classify, Http};
pub use config::{Config, HostSettings};
pub use discovery::{Discovery, Reloader};
pub use error::{Error, FailedAttempt, HostError, Unsent};
pub use grpc::GrpcTimeout;
pub use hash::{HashKey, zone_id};
pub use hosts::{HostStatus, Hosts};
pub use quorate_core::balance::{
    self as core, Invalid, Policy,
    requests::{Failure, Repeat},
};
pub use service::Balance;
pub use streaming::HttpBalance;

use std::{hash::Hash, sync::Arc};
use tower::discover::Discover;

/// A balancer over the hosts of `D`, and its background task.
pub type Opened<D, C = Http> = (Balance<<D as Discover>::Service, C>, Discovery<D>);

/// Balances HTTP requests over the hosts that `discover` yields. Hosts that it can yield immediately are
/// usable as soon as this function returns.
///
/// # Errors
/// If the configuration is invalid.
pub fn balance<D>(discover: D, config: Config) -> Result<Opened<D>, Invalid>
where
    D: Discover,
    D::Key: Clone + Ord,
{
    balance_with(discover, config, Http)
}

/// Like [`balance`], for any kind of request, with a custom [`Classify`].
///
/// # Errors
/// If the configuration is invalid.
pub fn balance_with<D, C>(discover: D, config: Config, classify: C) -> Result<Opened<D, C>, Invalid>
where
    D: Discover,
    D::Key: Clone + Ord,
{
    let shared = shared::Shared::new(config)?;
    Ok((Balance::new(Arc::clone(&shared), classify), Discovery::new(discover, shared, None)))
}

/// Like [`balance`], for streaming bodies and boxed errors. A host's place on the hash ring depends only on its key.
///
/// # Errors
/// If the configuration is invalid.
pub fn balance_http<D>(
    discover: D,
    config: Config,
) -> Result<(HttpBalance<D::Service>, Discovery<D>), Invalid>
where
    D: Discover,
    D::Key: Clone + Ord + Hash,
{
    let shared = shared::Shared::new(config)?;
    Ok((HttpBalance::from_shared(Arc::clone(&shared)), Discovery::new(discover, shared, Some(hash::of))))
}
