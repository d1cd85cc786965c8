//! The hook through which a registry gets `--processes`, `--hosts` and the command `worker`.

use super::Registry;
use crate::check::{Check, Context};
use crate::distributed::{Peers, offer_peers, take_peers};
use crate::judge::Outcome;
use clap::{Args, value_parser};
use std::path::PathBuf;
use std::rc::Rc;

/// The flags of `check` that select the processes.
#[derive(Args, Debug)]
#[non_exhaustive]
pub struct ClusterArgs {
    /// Split each search among this many processes on this machine
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=256), conflicts_with = "hosts")]
    pub processes: Option<u16>,
    /// Split each search among this process and the running workers in FILE, which has one HOST:PORT on each line
    #[arg(long, value_name = "FILE")]
    pub hosts: Option<PathBuf>,
    /// How long to wait for a process that does not answer
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = value_parser!(u16).range(1..))]
    pub peer_timeout: u16,
}

/// The flags of `worker`.
#[derive(Args, Debug)]
#[non_exhaustive]
pub struct WorkerArgs {
    /// The address to listen on; port 0 picks a free port. There is no authentication: use a trusted network
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:7800")]
    pub listen: String,
    /// Exit when standard input closes
    #[arg(long, hide = true)]
    pub supervised: bool,
}

/// Starts and connects the processes of distributed checks.
pub trait Launcher: Send + Sync {
    /// Makes this process the coordinator of the processes that `args` select.
    ///
    /// # Errors
    /// If a process cannot be started or reached, or runs a different build.
    fn connect(&self, registry: &Registry, args: &ClusterArgs) -> Result<Rc<dyn Workers>, String>;

    /// Serves one coordinator as a worker, and then ends the process. Returns only with an error message.
    fn serve(&self, registry: &Registry, args: &WorkerArgs) -> String;
}

/// The coordinator's handle on connected processes. Dropping it ends the workers.
pub trait Workers {
    /// Like [`Check::run`], on all processes.
    fn run(&self, check: &Check, context: &Context, stem: &str) -> Outcome;
}

impl Registry {
    /// Sets the launcher of distributed checks. `quorate_distributed::enable` calls this.
    pub fn set_launcher(&mut self, launcher: &'static dyn Launcher) -> &mut Self {
        self.launcher = Some(launcher);
        self
    }

    pub(crate) fn launcher(&self) -> Option<&'static dyn Launcher> {
        self.launcher
    }
}

impl Check {
    /// Like [`Check::run`], and shares the work with `peers` if this check can be split.
    pub fn run_with(&self, context: &Context, stem: &str, peers: Rc<dyn Peers>) -> Outcome {
        match self.unsplit {
            Some(reason) => peers.decline(reason),
            None => offer_peers(peers),
        }
        let outcome = self.run(context, stem);
        take_peers();
        outcome
    }
}
