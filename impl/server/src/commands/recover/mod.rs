//! `quorated recover`: takes a backup of the servers' history, or reads one, and restores it on all of them.
//!
//! No server changes before every one has written the new files, and has consented. The command may share a memory
//! limit with a server, so it holds no data while the servers write those files.
//!
//! | file | what it holds |
//! |---|---|
//! | `plan.rs` | whether to recover, and from which history |
//! | `source.rs` | the backup that `--backup` names |
//! | `wire.rs`, `responder.rs` | the requests, and a server's side |

mod plan;
mod responder;
mod source;
mod wire;

pub(super) use responder::Responder;

use super::seeding::SeedId;
use crate::cluster::peers::{self, Settings};
use crate::config::{CommandLine, Config};
use crate::storage::origin::Generation;
use crate::system::tls::{RELOAD_INTERVAL, Stream};
use anyhow::{Context, Result, anyhow, bail, ensure};
use plan::Plan;
use serde::de::DeserializeOwned;
use source::Source;
use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;
use std::time::Duration;
use wire::{Named, Request, Standing, Summary};

/// The longest wait for one reply, which may follow the transfer and the writing of all data.
const TIMEOUT: Duration = Duration::from_secs(600);
const READY_TIMEOUT: Duration = Duration::from_secs(120);
const READY_POLL: Duration = Duration::from_millis(250);

const UNCHANGED: &str = "nothing was changed";
const REPEAT: &str = "the recovery is incomplete; start every server, and run the command again";

#[derive(clap::Args, Debug)]
pub(crate) struct Recover {
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// Keep the history of this server. Needed if histories differ, or if most voters are not listed
    #[arg(long, value_name = "ID")]
    from: Option<u64>,
    /// Replace the data of all servers by this backup, even if they serve; - is standard input
    #[arg(long, value_name = "FILE", conflicts_with = "from")]
    backup: Option<PathBuf>,
    /// With --backup: go on although most voters are not listed, because they are stopped for good
    #[arg(long, requires = "backup")]
    unlisted_are_stopped: bool,
    #[command(flatten)]
    server: CommandLine,
}

impl Recover {
    pub(crate) async fn run(self) -> Result<String> {
        let settings = Config::load(self.server.clone())?.peers;
        ensure!(
            settings.members.len() > 1,
            "expected the configuration of a cluster: pass the flags with which one of its servers runs, such as --config FILE --id 1"
        );

        let source = self.backup.as_deref().map(|path| Source::open(path, !self.yes)).transpose()?;
        let mut servers = connect_despite_renewal(&settings).await?;
        let summaries = inspect(&mut servers).await?;
        print(&plan::describe(&summaries))?;

        let report = if let Some(source) = source {
            self.restore(source, &mut servers, &summaries).await?
        } else {
            let plan = Plan::new(&summaries, self.from)?;
            if plan.strays.is_empty() {
                self.resume(&plan, &mut servers, &summaries).await?
            } else {
                self.empty_strays(&plan, servers).await?
            }
        };

        tokio::time::timeout(READY_TIMEOUT, wait_until_serving(&settings)).await.map_err(|_| {
            anyhow!("the servers have their new files, but not all are ready yet; their logs say why")
        })?;
        Ok(report)
    }

    /// Founds a new cluster on the history of the plan.
    async fn resume(&self, plan: &Plan<'_>, servers: &mut [Server], summaries: &[Summary]) -> Result<String> {
        servers.sort_by_key(|server| server.id != plan.source);
        let contents = servers[0].call(&Request::Complete(plan.merged.clone())).await.context(UNCHANGED)?;
        self.confirm(&plan.describe(contents))?;

        let (source, others) = servers.split_first_mut().context("there is no server")?;
        source.call::<()>(&Request::Fetch).await.context(UNCHANGED)?;
        let next_piece = async || exchange(source.id, wire::receive_frame(&mut source.stream)).await;
        load(others, next_piece).await.context(UNCHANGED)?;
        let report = stage(servers, summaries, Some(plan.data.generation)).await.context(UNCHANGED)?;

        // A quorum may have come and gone meanwhile.
        let named = self.from.map_or(Named::Nothing, |_| Named::Server(plan.data.clone()));
        let latest = prepare(servers, named).await?;
        ensure!(
            Plan::new(&latest, self.from)?.merged == plan.merged,
            "the servers have newer data now, so {UNCHANGED}; run the command again"
        );

        // This server commits before all others. So wherever the command stops, its history is the one to keep.
        let first = self.from.unwrap_or(plan.source);
        servers.sort_by_key(|server| server.id != first);
        let incomplete = announce_commit(first)?;
        commit(&mut servers[..1]).await.context(incomplete.clone())?;
        commit(&mut servers[1..]).await.context(incomplete)?;
        Ok(report)
    }

    /// Founds a new cluster on a backup.
    async fn restore(&self, source: Source, servers: &mut [Server], summaries: &[Summary]) -> Result<String> {
        self.require_voters_examined(summaries)?;
        self.confirm(&format!(
            "\nThe cluster resumes from {}.\nLost: every write that it lacks.\n{}",
            source.describe(),
            plan::consequences(summaries)
        ))?;

        let mut pieces = source.into_pieces();
        let next_piece = async move || pieces.next().unwrap_or(Ok(Vec::new()));
        load(servers, next_piece).await.context(UNCHANGED)?;
        let report = stage(servers, summaries, None).await.context(UNCHANGED)?;

        // The members may have changed meanwhile.
        let latest = prepare(servers, Named::Backup).await?;
        self.require_voters_examined(&latest)?;

        // `--from` can name the backup's history only once a server has it.
        commit(&mut servers[..1]).await.context(REPEAT)?;
        let incomplete = announce_commit(servers[0].id)?;
        commit(&mut servers[1..]).await.context(incomplete)?;
        Ok(report)
    }

    fn require_voters_examined(&self, summaries: &[Summary]) -> Result<()> {
        if self.unlisted_are_stopped { Ok(()) } else { plan::require_all_histories_examined(summaries) }
    }

    /// Lets the remaining servers join a history that already serves. Founding it anew would lose writes.
    async fn empty_strays(&self, plan: &Plan<'_>, mut servers: Vec<Server>) -> Result<String> {
        let Plan { source, strays, .. } = plan;
        self.confirm(&format!(
            "\nThe history of server {source} has a quorum, and goes on. Servers {strays:?} put their files aside, and copy it.\n"
        ))?;

        let latest = inspect(&mut servers).await?;
        ensure!(
            Plan::new(&latest, self.from)?.strays == *strays,
            "the servers' state is different now, so {UNCHANGED}; run the command again"
        );

        servers.retain(|server| strays.contains(&server.id));
        call_all::<()>(&mut servers, &Request::StageEmpty).await.context(UNCHANGED)?;
        prepare(&mut servers, Named::Server(plan.data.clone())).await?;
        commit(&mut servers).await.context(REPEAT)?;
        Ok(format!("Servers {strays:?} have joined the cluster.\n"))
    }

    fn confirm(&self, proposal: &str) -> Result<()> {
        print(proposal)?;
        let mut answer = String::new();
        if !self.yes && io::stdin().is_terminal() {
            print("\nType yes to recover: ")?;
            io::stdin().read_line(&mut answer)?;
        }
        ensure!(self.yes || answer.trim() == "yes", "{UNCHANGED}; to confirm, repeat the command with --yes");
        Ok(())
    }
}

async fn wait_until_serving(settings: &Settings) {
    let serves =
        |summary: &Summary| summary.data.as_ref().is_some_and(|data| data.standing == Standing::Serving);
    loop {
        tokio::time::sleep(READY_POLL).await;
        reload_certificate(settings);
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

/// Prints how to finish the recovery, since a killed command cannot. Returns the same advice for an error.
fn announce_commit(first: u64) -> io::Result<String> {
    let advice =
        format!("start every server, and run `quorated recover --from {first}` with the same configuration");
    print(&format!("\nReplacing the files. If this is interrupted, {advice}.\n"))?;
    Ok(format!("the recovery is incomplete; {advice}"))
}

/// The servers may admit only a certificate that a member serves. Just after a renewal, this command may have read
/// the new files before that member has.
async fn connect_despite_renewal(settings: &Settings) -> Result<Vec<Server>> {
    match connect(settings).await {
        Err(_) if settings.admits_by_host() => {
            tokio::time::sleep(2 * RELOAD_INTERVAL).await;
            reload_certificate(settings);
            connect(settings).await
        }
        result => result,
    }
}

/// Follows a renewal while the command runs.
fn reload_certificate(settings: &Settings) {
    if let Some(credentials) = settings.tls.credentials() {
        credentials.reload();
    }
}

/// Every member must answer: one that does not might have newer data, or go on with the old cluster.
async fn connect(settings: &Settings) -> Result<Vec<Server>> {
    let mut servers = Vec::new();
    let mut absent = Vec::new();
    for member in &settings.members {
        let mut attempt = peers::connect_as_operator(member, settings).await;
        if attempt.is_err() {
            // An empty server drops its unfinished handshakes when it enters a cluster.
            attempt = peers::connect_as_operator(member, settings).await;
        }

        match attempt {
            Ok(stream) => servers.push(Server { id: member.id, stream }),
            Err(error) => absent.push(format!("server {} ({}: {error})", member.id, member.address)),
        }
    }

    if !absent.is_empty() {
        let certificate = if settings.admits_by_host() {
            ". If all are running, use the certificate of one of them"
        } else {
            ""
        };
        bail!(
            "cannot reach {}. Start every member, those with data first, and run the command again. One that has lost its data \
             starts with an empty directory{certificate}",
            absent.join(", ")
        );
    }
    Ok(servers)
}

async fn inspect(servers: &mut [Server]) -> Result<Vec<Summary>> {
    let listed: Vec<u64> = servers.iter().map(|server| server.id).collect();
    let mut summaries = Vec::new();

    for server in servers {
        let reply = server.call(&Request::Inspect).await;
        let summary: Summary =
            reply.context("cannot examine every server; each needs the same release as this command")?;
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

/// Sends a backup to the servers. Its last piece is empty.
async fn load(servers: &mut [Server], mut next_piece: impl AsyncFnMut() -> Result<Vec<u8>>) -> Result<()> {
    call_all::<()>(servers, &Request::Load).await?;
    loop {
        let piece = next_piece().await?;
        for server in servers.iter_mut() {
            exchange(server.id, wire::send_frame(&mut server.stream, &piece)).await?;
        }
        if piece.is_empty() {
            return Ok(());
        }
    }
}

/// Returns the report to print once the new cluster serves.
async fn stage(
    servers: &mut [Server],
    summaries: &[Summary],
    generation: Option<Generation>,
) -> Result<String> {
    let above = plan::last_token(summaries);
    let (id, summary): (SeedId, String) =
        servers[0].call(&Request::Stage { id: None, above, generation }).await?;
    call_all::<(SeedId, String)>(&mut servers[1..], &Request::Stage { id: Some(id), above, generation })
        .await?;
    Ok(format!("\n{summary}Every server has restarted, and the new cluster serves.\n"))
}

async fn prepare(servers: &mut [Server], named: Named) -> Result<Vec<Summary>> {
    call_all(servers, &Request::Prepare(named)).await.context(UNCHANGED)
}

async fn call_all<T: DeserializeOwned>(servers: &mut [Server], request: &Request) -> Result<Vec<T>> {
    let mut replies = Vec::new();
    for server in servers {
        replies.push(server.call(request).await?);
    }
    Ok(replies)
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
    async fn call<T: DeserializeOwned>(&mut self, request: &Request) -> Result<T> {
        let stream = &mut self.stream;
        exchange(self.id, async {
            wire::send(stream, request).await?;
            receive_reply(stream).await
        })
        .await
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
