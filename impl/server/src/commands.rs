//! The command line: the flags of the server, or a subcommand.

use crate::admin::{self, Remote};
use crate::config::CommandLine;
use std::error::Error;
use std::io::{self, Write};

/// A coordination server for ZooKeeper and Consul clients.
///
/// Without a configuration file it runs one server on loopback. Flags override the file. Each setting is also a key of the TOML file,
/// with underscores for hyphens.
#[derive(clap::Parser, Debug)]
#[command(
    name = "quorated",
    version,
    args_conflicts_with_subcommands = true,
    after_help = "`quorated proxy --help` describes the HTTP reverse proxy."
)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Option<Command>,
    #[command(flatten)]
    pub(crate) server: CommandLine,
}

#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// Show a running server's role; fails unless the server is ready
    Status(Remote),
}

impl Command {
    /// Each command returns its standard output.
    pub(crate) async fn run(self) -> Result<(), Box<dyn Error>> {
        let output = match self {
            Command::Status(remote) => admin::status::run(&remote).await?,
        };
        // The command has taken effect even if nobody reads this.
        let _ = io::stdout().write_all(output.as_bytes());
        Ok(())
    }
}
