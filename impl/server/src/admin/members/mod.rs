//! `quorated member`: lists and changes the members of a cluster.

mod change;
mod list;

use crate::engine::Handle;
use crate::http::Remote;
use axum::{Router, routing::get};
use std::time::Duration;

const PATH: &str = "/members";

/// The longest time for one request. The node answers sooner, unless the quorum is lost after the stop entry was proposed.
const DEADLINE: Duration = Duration::from_secs(30);

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// How long to wait for a new voter to start and to catch up
    #[arg(long, global = true, value_name = "MS", default_value_t = 600_000)]
    wait_ms: u32,
    #[command(flatten)]
    remote: Remote,
}

#[derive(clap::Subcommand, Debug)]
enum Command {
    /// Show the members, and how many failures the cluster tolerates
    List,
    #[command(flatten)]
    Change(change::Change),
}

pub(super) fn routes() -> Router<Handle> {
    Router::new().route(PATH, get(list::serve).post(change::serve))
}

pub(crate) async fn run(arguments: Arguments) -> anyhow::Result<String> {
    let Arguments { command, wait_ms, remote } = arguments;
    match command {
        Command::List => list::run(&remote.for_probe()).await,
        Command::Change(change) => change.run(&remote, Duration::from_millis(wait_ms.into())).await,
    }
}
