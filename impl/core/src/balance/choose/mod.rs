//! The balancer that threads share: one publishes what is known of the hosts, and each of the others has a picker.
//!
//! | file | what it holds |
//! |---|---|
//! | `board.rs` | the snapshot, and the version by which pickers notice a new one |
//! | `load.rs` | the counters of one host |
//! | `publisher.rs` | the hosts, and their changes |
//! | `picker.rs` | a thread's own handle, and a request with its host |
//! | `reserve.rs` | the retries that are left to all threads together |
//!
//! A pick takes no lock unless something was published since the last pick of the same picker. An idle picker keeps one
//! old snapshot in memory until its next pick.

mod cell;
mod load;
mod picker;
mod publisher;
mod reserve;

pub use load::{InFlight, Load};
pub use picker::{Pick, PickRequest, Picker};
pub use publisher::Publisher;

use super::error::Invalid;
use super::message::Config;

/// The choices on which the soundness of the shared parts rests. A test that replaces one must fail.
pub trait Discipline: Send + Sync + 'static {
    /// The new snapshot is in place before its version is announced.
    const SWAPS_FIRST: bool;
    /// A counter is changed in one step.
    const IS_ATOMIC: bool;
    /// The number by which the end of a request lowers the count of its host.
    const RETURNS: u64;
    /// A request that is dropped counts as ended.
    const ENDS_WHEN_DROPPED: bool;
}

/// The choices that are right.
#[derive(Debug)]
pub struct Sound;

impl Discipline for Sound {
    const SWAPS_FIRST: bool = true;
    const IS_ATOMIC: bool = true;
    const RETURNS: u64 = 1;
    const ENDS_WHEN_DROPPED: bool = true;
}

/// A balancer without hosts: its publisher, and the first picker. Clone the picker for each thread.
///
/// # Errors
/// If the configuration makes no sense.
pub fn open(config: Config) -> Result<(Publisher, Picker), Invalid> {
    open_under(config)
}

/// As [`open`], under another discipline: for tests that must fail.
///
/// # Errors
/// If the configuration makes no sense.
pub fn open_under<D: Discipline>(config: Config) -> Result<(Publisher<D>, Picker<D>), Invalid> {
    config.validate()?;
    let publisher = Publisher::new(config);
    let picker = publisher.picker();
    Ok((publisher, picker))
}

#[doc(hidden)]
pub use crate::renamed::balance_choose::*;
