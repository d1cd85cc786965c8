//! The thread-safe balancer: one thread publishes the state of the hosts, and every other thread has a picker.
//!
//! | file | what it holds |
//! |---|---|
//! | `cell.rs` | the current snapshot, and the version by which pickers notice a new one |
//! | `load.rs` | the counters of one host |
//! | `publisher.rs` | the hosts, and their changes |
//! | `picker.rs` | a per-thread handle, and the guard for a picked request |
//! | `budget.rs` | the retry budget that all threads share |
//! | `backoff.rs` | the growing duration of repeated ejections |
//! | `blame.rs` | the evidence that a host's failures are its own |
//! | `costs.rs` | each host's recent errors and latency, compared with the others' |
//! | `dispatcher.rs` | a publisher and a picker with one owner: prompt ejection, and the host for each attempt |
//!
//! A pick takes no lock unless something was published since the last pick of the same picker. An idle picker
//! keeps one old snapshot in memory until its next pick.

mod backoff;
mod blame;
mod budget;
mod cell;
mod costs;
mod dispatcher;
mod load;
mod picker;
mod publisher;

pub use super::ending::Ending;
pub use dispatcher::{Assignment, Dispatcher};
pub use load::{InFlight, Load};
pub use picker::{Pick, PickRequest, Picker};
pub use publisher::Publisher;

use super::error::Invalid;
use super::message::Config;

/// Creates a balancer without hosts, and returns its publisher and first picker. Clone the picker for each
/// thread.
///
/// Without a `Dispatcher`, the latencies and failure rates of hosts are not compared. `Policy::ADAPTIVE` then
/// behaves like `LeastRequests`, and `Ejection::OUTLIERS` means five consecutive failures. The publisher
/// ejects a host only in `tick` or `eject_failing`. A host that has reached the threshold since the previous
/// call is ejected even if its later requests succeeded.
///
/// # Errors
/// If the configuration is invalid.
pub fn open(config: Config) -> Result<(Publisher, Picker), Invalid> {
    config.validate()?;
    let publisher = Publisher::new(config);
    let picker = publisher.picker();
    Ok((publisher, picker))
}
