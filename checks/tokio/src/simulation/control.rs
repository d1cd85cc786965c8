//! Faults that a client causes itself. They occur in every run, and cost no deviation.

use super::platform;
use super::run::Command;

#[track_caller]
fn send(command: Command<&str>) {
    platform::command(command).expect("expected a fault to be caused inside a simulation");
}

/// Kills a server, which stays down until [`restart`]. It is dead when this function returns.
///
/// ```standalone_crate
/// use quorate_tokio::{Simulation, kill};
/// use tokio::net::{TcpListener, TcpStream};
///
/// // SAFETY: no reference into a static leaves its host.
/// quorate_tokio::intercept_io!(unsafe fresh_statics);
///
/// fn main() {
/// #   if cfg!(not(target_os = "linux")) { return }
///     let simulation = Simulation::new(|sim| {
///         sim.host("db", || async {
///             let _listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
///             std::future::pending().await
///         });
///         sim.client("app", async {
///             assert!(TcpStream::connect("db:80").await.is_ok());
///             kill("db");
///             assert!(TcpStream::connect("db:80").await.is_err());
///         });
///     });
///     simulation.deviations(1).check();
/// }
/// ```
///
/// # Panics
/// Outside a [`Simulation`](crate::Simulation).
#[track_caller]
pub fn kill(host: &str) {
    send(Command::Kill(host));
}

/// Cuts the power of a running server, which stays down until [`restart`]. It loses all that it has not synced.
/// Each other state in which its disk could be left is a deviation. Other servers that have written to its
/// [`folder`](crate::folder) stop and restart with it.
///
/// # Panics
/// Outside a [`Simulation`](crate::Simulation).
#[track_caller]
pub fn cut_power(host: &str) {
    send(Command::CutPower(host));
}

/// Starts a server that is down, as soon as the caller waits. It does nothing to a running server.
///
/// # Panics
/// Outside a [`Simulation`](crate::Simulation).
#[track_caller]
pub fn restart(host: &str) {
    send(Command::Restart(host));
}

/// Cuts the link between two hosts or clients until [`heal`]. TCP waits for that, and datagrams are lost.
///
/// # Panics
/// Outside a [`Simulation`](crate::Simulation).
#[track_caller]
pub fn partition(one: &str, other: &str) {
    send(Command::Partition(one, other));
}

/// Ends a [`partition`].
///
/// # Panics
/// Outside a [`Simulation`](crate::Simulation).
#[track_caller]
pub fn heal(one: &str, other: &str) {
    send(Command::Heal(one, other));
}
