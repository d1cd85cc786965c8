//! A fenced lock on `quorated` or ZooKeeper.
//!
//! ```no_run
//! # async fn write_report(token: u64) {}
//! # async fn example() -> Result<(), quorate_runtime::lock::Error> {
//! let client = quorate_runtime::lock::Client::new("127.0.0.1:2181")?;
//! let guard = client.lock("/locks/report").await?;
//! tokio::select! {
//!     () = write_report(guard.token()) => {}
//!     () = guard.lost() => eprintln!("stopped, because the lock may be lost"),
//! }
//! guard.release().await;
//! # Ok(())
//! # }
//! ```
//!
//! [`Guard::lost`] warns in time only on `quorated`, and only a process that is running. On ZooKeeper, and
//! after a pause, [the token](Guard::token) alone protects.
//!
//! Each acquisition has its own session, connection and tokio task. The core's `LockSession` makes all
//! decisions of the protocol.
//!
//! | file | what it holds |
//! |---|---|
//! | `client.rs`, `guard.rs`, `error.rs` | the interface |
//! | `shared.rs` | the state that the caller shares with the task; loom checks it |
//! | `session.rs` | the task, with its connections and its clock |
//! | `connection.rs`, `codec.rs`, `login.rs` | one connection, its frames, and its credentials |

mod client;
mod codec;
mod connection;
mod error;
mod guard;
mod login;
mod session;
mod shared;

pub use client::Client;
pub use error::Error;
pub use guard::Guard;
pub use quorate_core::node::LeaseState;
