//! `quorated recover`: takes a backup of the newest history that the servers hold, and restores it on all of them.
//!
//! No server changes before every one has written the new files.
//!
//! | file | what it holds |
//! |---|---|
//! | `plan.rs` | whether to recover, and from which history |
//! | `wire.rs`, `responder.rs` | the requests, and a server's side |

mod plan;
mod responder;
mod wire;

pub(super) use responder::Responder;

use super::seeding::{DEFAULT_JUMP, SeedId};
use crate::cluster::peers::{self, Settings};
use crate::config::{CommandLine, Config};
use crate::storage::backup::Backup;
use crate::system::tls::Stream;
use anyhow::{Context, Result, anyhow, bail, ensure};
use plan::Plan;
use serde::de::DeserializeOwned;
use std::io::{self, IsTerminal, Write};
use std::time::Duration;
use wire::{Request, Standing, Summary};

/// The age of the disks is unknown, so their backup is dated 2026-01-01. A later recovery from the same copies then jumps further.
const BACKUP_TIME: u64 = 1_767_225_600;
/// The longest wait for one reply, which may follow the transfer and the writing of all data.
const TIMEOUT: Duration = Duration::from_secs(600);
const READY_TIMEOUT: Duration = Duration::from_secs(120);
const READY_POLL: Duration = Duration::from_millis(250);

const UNCHANGED: &str = "nothing was changed";

#[derive(clap::Args, Debug)]
pub(crate) struct Recover {
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// If histories differ, resume from that of this server
    #[arg(long, value_name = "ID")]
    from: Option<u64>,
    #[command(flatten)]
    server: CommandLine,
}

impl Recover {
    pub(crate) async fn run(self) -> Result<String> {
        let settings = Config::load(self.server)?.peers;
        ensure!(
            settings.members.len() > 1,
            "expected the configuration of a cluster: pass the flags with which one of its servers runs, such as --config FILE --id 1"
        );

        let mut servers = connect(&settings).await?;
        let summaries = inspect(&mut servers).await?;
        print(&plan::describe(&summaries))?;
        let plan = Plan::new(&summaries, self.from)?;

        let source =
            servers.iter_mut().find(|server| server.id == plan.source).context("the source is no member")?;
        let mut backup = Backup { unix_time: BACKUP_TIME, ..source.fetch().await.context(UNCHANGED)? };
        let left_out = plan.merged.complete(&mut backup.state);
        print(&plan.describe(&backup.state, left_out))?;
        if !self.yes {
            confirm()?;
        }

        let summary = stage(&mut servers, &plan, &backup).await.context(UNCHANGED)?;

        // A quorum may have returned meanwhile.
        let latest = inspect(&mut servers).await?;
        ensure!(
            Plan::new(&latest, self.from)?.merged == plan.merged,
            "the servers have newer data now, so {UNCHANGED}; run the command again"
        );

        commit(&mut servers)
            .await
            .context("the recovery is incomplete; start every server, and run the command again")?;
        print(&format!("\n{summary}"))?;

        tokio::time::timeout(READY_TIMEOUT, wait_until_serving(&settings)).await.map_err(|_| {
            anyhow!("the servers have the new cluster's files, but not all are ready yet; their logs say why")
        })?;
        Ok("Every server has restarted, and the new cluster serves.\n".to_owned())
    }
}

async fn wait_until_serving(settings: &Settings) {
    let serves =
        |summary: &Summary| summary.data.as_ref().is_some_and(|data| data.standing == Standing::Serving);
    loop {
        tokio::time::sleep(READY_POLL).await;
        if let Ok(mut servers) = connect(settings).await
            && let Ok(summaries) = inspect(&mut servers).await
            && summaries.iter().take(settings.voters.into()).all(serves)
        {
            return;
        }
    }
}

fn print(text: &str) -> io::Result<()> {
    io::stdout().write_all(text.as_bytes())?;
    io::stdout().flush()
}

fn confirm() -> Result<()> {
    let mut answer = String::new();
    if io::stdin().is_terminal() {
        print("\nType yes to recover: ")?;
        io::stdin().read_line(&mut answer)?;
    }
    ensure!(answer.trim() == "yes", "{UNCHANGED}; to confirm, repeat the command with --yes");
    Ok(())
}

/// Every member must answer: one that does not might have newer data, or go on with the old cluster.
async fn connect(settings: &Settings) -> Result<Vec<Server>> {
    let mut servers = Vec::new();
    let mut absent = Vec::new();
    for member in &settings.members {
        match peers::connect_as_operator(member, settings).await {
            Ok(stream) => servers.push(Server { id: member.id, stream }),
            Err(error) => absent.push(format!("server {} ({}: {error})", member.id, member.address)),
        }
    }

    if !absent.is_empty() {
        bail!(
            "cannot reach {}. Start every member, those with data first, and run the command again. One that has lost its data \
             starts with an empty directory",
            absent.join(", ")
        );
    }
    Ok(servers)
}

async fn inspect(servers: &mut [Server]) -> Result<Vec<Summary>> {
    let listed: Vec<u64> = servers.iter().map(|server| server.id).collect();
    let mut summaries = Vec::new();

    for server in servers {
        let reply = server.call(&Request::Inspect, None).await;
        let summary: Summary =
            reply.context("cannot examine every server; each needs a release with `quorated recover`")?;
        ensure!(
            summary.members == listed,
            "server {} lists the members {:?}, but this configuration lists {listed:?}; restart the servers with one list",
            server.id,
            summary.members
        );
        summaries.push(summary);
    }
    Ok(summaries)
}

/// Returns a summary of the new cluster.
async fn stage(servers: &mut [Server], plan: &Plan<'_>, backup: &Backup) -> Result<String> {
    let bytes = backup.to_bytes();
    let mut id = None;
    let mut summary = String::new();

    for server in servers {
        let request =
            Request::Stage { id, jump: DEFAULT_JUMP + plan.lag(), generation: plan.data.generation };
        let seeded: (SeedId, String) = server.call(&request, Some(&bytes)).await?;
        id = Some(seeded.0);
        summary = seeded.1;
    }
    Ok(summary)
}

/// All requests leave before a reply is awaited, so that one failed server holds no other back.
async fn commit(servers: &mut [Server]) -> Result<()> {
    for server in servers.iter_mut() {
        let _ = wire::send(&mut server.stream, &Request::Commit).await;
    }
    for server in servers {
        exchange::<()>(server.id, receive_reply(&mut server.stream)).await?;
    }
    Ok(())
}

struct Server {
    id: u64,
    stream: Stream,
}

impl Server {
    async fn call<T: DeserializeOwned>(&mut self, request: &Request, backup: Option<&[u8]>) -> Result<T> {
        let stream = &mut self.stream;
        exchange(self.id, async {
            wire::send(stream, request).await?;
            if let Some(bytes) = backup {
                wire::send_frame(stream, bytes).await?;
            }
            receive_reply(stream).await
        })
        .await
    }

    async fn fetch(&mut self) -> Result<Backup> {
        self.call::<()>(&Request::Fetch, None).await?;
        Backup::from_bytes(&exchange(self.id, wire::receive_frame(&mut self.stream)).await?)
    }
}

async fn receive_reply<T: DeserializeOwned>(stream: &mut Stream) -> Result<T> {
    wire::receive::<Result<T, String>>(stream).await?.map_err(anyhow::Error::msg)
}

/// Limits the time of an exchange with a server, and names that server in its error.
async fn exchange<T>(id: u64, steps: impl Future<Output = Result<T>>) -> Result<T> {
    let result = tokio::time::timeout(TIMEOUT, steps)
        .await
        .unwrap_or_else(|_| Err(anyhow!("no reply within {TIMEOUT:?}")));
    result.with_context(|| format!("server {id}"))
}
