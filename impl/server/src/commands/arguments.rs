//! The command line: the flags of the server, or a subcommand.

use super::import::Import;
use super::lock;
use super::recover::Recover;
use super::seeding::{self, Target};
use super::usage;
use crate::admin;
use crate::config::{CommandLine, HostFlags};
use crate::http::Remote;
use crate::storage::backup::{self, Backup};
use anyhow::Result;
use clap::CommandFactory;
use quorate_core::node::Seed;
use std::io::{self, Write};
use std::path::PathBuf;

/// A coordination server for ZooKeeper and Consul clients.
///
/// Without a configuration file it runs one server on loopback. Flags override the file. Each setting is also a key of the TOML file,
/// with underscores for hyphens. For a cluster, the file lists each server in a `[[member]]` table with its `id` and `peer_addr`.
#[derive(clap::Parser, Debug)]
#[command(
    name = "quorated",
    version,
    args_conflicts_with_subcommands = true,
    after_help = "`--help` lists all settings.",
    after_long_help = "A SIZE is a number of bytes, or has a unit: kB, MB, GB, KiB, MiB or GiB."
)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Option<Command>,
    /// Only verify the configuration and the files that it names
    #[arg(long)]
    pub(crate) check: bool,
    #[command(flatten)]
    pub(crate) server: CommandLine,
}

impl Arguments {
    pub(crate) fn parser() -> clap::Command {
        usage::complete(Arguments::command())
    }
}

#[derive(clap::Subcommand, Debug)]
pub(crate) enum Command {
    /// Run the agent of an application host: Consul's API and DNS, and the host's services and checks
    Agent(Box<HostFlags>),
    /// Take, restore or verify a backup
    #[command(subcommand)]
    Snapshot(Box<Snapshot>),
    /// Write one server's data directory for a new cluster, from ZooKeeper's data
    Import(Box<Import>),
    /// Resume a cluster that has lost its quorum for good, from the newest data of its servers or from a backup
    ///
    /// Start every member first, even those that are quarantined or have lost their data. Then run this once, with the configuration
    /// of any server. It shows what each server holds, and asks before it changes anything.
    Recover(Box<Recover>),
    /// Run a command while holding a lock
    Lock(Box<lock::Arguments>),
    /// List or change the members of a running cluster
    Member(admin::members::Arguments),
    /// Show a running server's role; fails unless the server is ready
    Status(Remote),
    /// Print a script that completes this program's arguments in a shell
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
}

impl Command {
    /// Each command returns its standard output.
    pub(crate) async fn run(self) -> Result<()> {
        let output = match self {
            Command::Agent(flags) => return super::agent::run(*flags).await,
            Command::Snapshot(command) => command.run().await?,
            Command::Import(import) => import.run()?,
            Command::Recover(recover) => recover.run().await?,
            Command::Lock(arguments) => std::process::exit(lock::run(&arguments).await),
            Command::Member(arguments) => admin::members::run(arguments).await?,
            Command::Status(remote) => admin::status::run(&remote.for_probe()).await?,
            Command::Completions { shell } => usage::completions(Arguments::parser(), shell),
        };

        // The command has taken effect even if nobody reads this.
        let _ = io::stdout().write_all(output.as_bytes());
        Ok(())
    }
}

#[derive(clap::Subcommand, Debug)]
pub(crate) enum Snapshot {
    /// Take a backup of a running cluster, with every write that was acknowledged so far, or of a stopped server
    Save {
        /// The backup, which must not exist
        file: PathBuf,
        /// Take this server's state even without a quorum; acknowledged writes may be missing
        #[arg(long)]
        stale: bool,
        /// Read the whole log of a stopped server instead; writes that it did not receive are missing
        #[arg(long, value_name = "DIR", conflicts_with = "addr")]
        data_dir: Option<PathBuf>,
        #[command(flatten)]
        remote: Box<Remote>,
    },
    /// Write one server's data directory for a new cluster, from a backup. The old cluster must be stopped
    Restore {
        /// The backup
        file: PathBuf,
        #[command(flatten)]
        target: Box<seeding::Flags>,
    },
    /// Verify a backup, and show what it holds
    Inspect {
        /// The backup
        file: PathBuf,
    },
}

impl Snapshot {
    async fn run(self) -> Result<String> {
        match self {
            Snapshot::Save { file, data_dir: Some(dir), .. } => backup::offline::save(&dir, &file),
            Snapshot::Save { file, stale, remote, data_dir: None } => {
                admin::snapshot::save(&remote, &file, stale).await
            }
            Snapshot::Restore { file, target } => {
                let target = Target::new(*target)?;
                let backup = Backup::read(&file)?;
                target
                    .seed(backup.state.zxid(), backup.generation, |jump| Seed::restored(&backup.state, jump))
            }
            Snapshot::Inspect { file } => Ok(Backup::read(&file)?.to_string()),
        }
    }
}
