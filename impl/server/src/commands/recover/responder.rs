//! A server's side of `quorated recover`.

use super::wire::{self, Contents, Data, Named, Request, Standing, Summary};
use crate::cluster::peers::{Operators, Settings};
use crate::commands::seeding::{SeedId, Target, Written};
use crate::config::Config;
use crate::engine::Handle;
use crate::storage::backup::{Backup, offline};
use crate::storage::origin::Generation;
use crate::storage::replace::Staged;
use crate::storage::{Identity, Storage};
use crate::system::{process, tls::Stream};
use anyhow::{Context, Result, anyhow, bail, ensure};
use quorate_core::lock::Zxid;
use quorate_core::node::{self, Membership, Node, Seed, State, Survivor};
use serde::Serialize;
use std::fs::File;
use std::io::{self, Seek, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tracing::{error, warn};

/// A server that has consented resumes its work if the command is silent for this long.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(60);

/// Answers the command in every state of the server.
pub(crate) struct Responder {
    pub(crate) operators: Operators,
    engine: watch::Sender<Option<Handle>>,
    has_consented: watch::Receiver<bool>,
}

impl Responder {
    pub(crate) fn start(config: &Config) -> Responder {
        let (sender, connections) = mpsc::channel(1);
        let engine = watch::Sender::new(None);
        let (consent, has_consented) = watch::channel(false);
        let server = Server {
            peers: config.peers.clone(),
            data_dir: config.data_dir.clone(),
            identity: config.identity.clone(),
            engine: engine.subscribe(),
            has_consented: consent,
        };

        tokio::spawn(server.run(connections));
        Responder { operators: Operators(sender), engine, has_consented }
    }

    /// Suspends the engine between this server's consent and the commit. A quorum that returned in that time
    /// would acknowledge writes that the new cluster lacks.
    pub(crate) fn supervise<F: Future>(&self, engine: F) -> impl Future<Output = F::Output> + use<F> {
        let mut has_consented = self.has_consented.clone();
        async move {
            let mut engine = std::pin::pin!(engine);
            loop {
                let may_run = !*has_consented.borrow_and_update();
                tokio::select! {
                    biased;
                    Ok(()) = has_consented.changed() => {}
                    result = &mut engine, if may_run => return result,
                }
            }
        }
    }

    /// Without an engine, the data directory is read.
    pub(crate) fn set_engine(&self, engine: Option<Handle>) {
        self.engine.send_replace(engine);
    }
}

struct Server {
    peers: Settings,
    data_dir: PathBuf,
    /// The identity that the configuration gives a new cluster.
    identity: Identity,
    engine: watch::Receiver<Option<Handle>>,
    has_consented: watch::Sender<bool>,
}

/// What one connection has done so far. Dropping it undoes everything.
#[derive(Default)]
struct Progress {
    inspected: Option<Backup>,
    /// The backup to restore, in a file without a name. A failed write is reported after the transfer.
    spool: Option<io::Result<File>>,
    staged: Option<Staged>,
}

impl Progress {
    fn append(&mut self, piece: &[u8]) {
        if let Some(Ok(file)) = &mut self.spool
            && let Err(error) = file.write_all(piece)
        {
            self.spool = Some(Err(error));
        }
    }

    fn complete(&mut self, merged: &Survivor) -> Result<Contents> {
        let state = &mut self.inspected.as_mut().context("nothing was inspected")?.state;
        let left_out = merged.complete(state);
        let keys = state.catalog().entries("").count();
        Ok(Contents { zxid: state.zxid().0, znodes: state.tree().node_count(), keys, left_out })
    }
}

impl Server {
    /// A new connection ends the previous one, so that two recoveries never mix, and an abandoned one blocks nothing.
    async fn run(self, mut connections: mpsc::Receiver<Stream>) {
        let mut next = connections.recv().await;
        while let Some(stream) = next {
            next = tokio::select! {
                _ = self.serve(stream) => None,
                newer = connections.recv() => newer,
            };

            self.has_consented.send_replace(false);
            if next.is_none() {
                next = connections.recv().await;
            }
        }
    }

    async fn serve(&self, mut stream: Stream) -> Result<()> {
        let stream = &mut stream;
        let progress = &mut Progress::default();

        loop {
            match wire::receive(stream).await? {
                Request::Inspect => reply(stream, self.inspect(&mut progress.inspected).await).await?,
                Request::Outdated => {
                    let refusal = anyhow!("run `quorated recover` from the same release as the servers");
                    reply(stream, Err::<(), _>(refusal)).await?;
                }
                Request::Complete(merged) => reply(stream, progress.complete(&merged)).await?,
                Request::Fetch => {
                    let backup = progress.inspected.take().context("nothing was inspected")?;
                    reply(stream, self.begin_staging(progress)).await?;
                    for piece in backup.encode().chain([Vec::new()]) {
                        progress.append(&piece);
                        wire::send_frame(stream, &piece).await?;
                    }
                }
                Request::Load => {
                    reply(stream, self.begin_staging(progress)).await?;
                    while let piece @ [_, ..] = &wire::receive_frame(stream).await?[..] {
                        progress.append(piece);
                    }
                }
                Request::Stage { id, above, generation } => {
                    reply(stream, self.stage(id, above, generation, progress)).await?;
                }
                Request::StageEmpty => reply(stream, self.begin_staging(progress)).await?,
                Request::Prepare(named) => {
                    let consent = self.prepare(&named).await;
                    self.has_consented.send_replace(consent.is_ok());
                    reply(stream, consent).await?;

                    ensure!(*self.has_consented.borrow(), "this server has refused");
                    return await_commit(stream, progress.staged.take().context("nothing was staged")?).await;
                }
                Request::Commit => bail!("this server has not consented"),
            }
        }
    }

    /// A server that serves gives way only to another history, and only if the operator has named it.
    async fn prepare(&self, named: &Named) -> Result<Summary> {
        let summary = self.inspect(&mut None).await?;
        if let Some(own) = summary.data.as_ref().filter(|own| own.standing == Standing::Serving) {
            let is_overruled = match named {
                Named::Nothing => false,
                Named::Server(other) => own.differs_from(other),
                Named::Backup => true,
            };
            ensure!(is_overruled, "it has a quorum now, and refuses to be replaced; run the command again");
        }
        Ok(summary)
    }

    async fn inspect(&self, inspected: &mut Option<Backup>) -> Result<Summary> {
        let id = self.peers.own_id();
        let mut summary =
            Summary { id, members: self.identity.members.clone(), data: None, unlisted: Vec::new() };
        let engine = self.engine.borrow().clone();
        let (state, data, membership) = match engine {
            Some(engine) => read_engine(&engine).await?,
            None if Storage::exists(&self.data_dir) => self.read_directory()?,
            None => return Ok(summary),
        };

        if state.applied().0 > 0 || data.survivor.unconfirmed() > 0 {
            *inspected =
                Some(Backup { unix_time: 0, server: id, is_stale: true, generation: data.generation, state });
            summary.data = Some(data);
            let unlisted = membership.voters().filter(|voter| !self.lists(&voter.server));
            summary.unlisted = unlisted.map(|voter| voter.server.id).collect();
        }
        Ok(summary)
    }

    /// A server with the same id at another address may be the voter's predecessor.
    fn lists(&self, voter: &node::Server) -> bool {
        let listed = self.peers.members.iter().find(|member| member.id == voter.id);
        voter.id == self.peers.own_id()
            || listed.is_some_and(|member| member.address.to_string() == voter.peer_addr)
    }

    fn read_directory(&self) -> Result<(State, Data, Arc<Membership>)> {
        let (identity, durable) = Storage::read(&self.data_dir)?;
        let (state, survivor) = offline::execute_chosen(&durable)?;
        let membership = state.membership().cloned().unwrap_or_else(|| self.peers.initial(&identity).into());
        let voters = voter_ids(&membership);

        let generation = Generation::of(&self.data_dir);
        let data =
            Data { cluster: identity.cluster, generation, voters, standing: Standing::NoVote, survivor };
        Ok((state, data, membership))
    }

    fn begin_staging(&self, progress: &mut Progress) -> Result<()> {
        *progress = Progress::default();
        let files = progress.staged.insert(Staged::new(&self.data_dir)?);
        progress.spool = Some(tempfile::tempfile_in(files.dir()));
        Ok(())
    }

    fn stage(
        &self,
        id: Option<SeedId>,
        above: Zxid,
        generation: Option<Generation>,
        progress: &mut Progress,
    ) -> Result<(SeedId, String)> {
        let (files, spool) =
            progress.staged.take().zip(progress.spool.take()).context("nothing was loaded")?;
        let mut spool = spool.with_context(|| format!("cannot write {}", files.dir().display()))?;
        spool.rewind()?;
        let backup = Backup::from_file(spool)?;

        let last = backup.state.zxid();
        let jump = above.0.saturating_sub(last.0).saturating_add(1);
        // A recovery gives the generation, and has no backup that the operator knows.
        let origin =
            if generation.is_none() { format!("restored: {}\n", backup.headline()) } else { String::new() };
        let generation = generation.unwrap_or(backup.generation);
        let target = Target { data_dir: files.dir(), identity: self.identity.clone(), id, jump };
        let Written { id, summary, warnings } =
            target.write(last, generation, move |jump| Seed::restored(&backup.state, jump))?;

        // The operator does not see this server's log.
        let warnings: String = warnings.iter().map(|warning| format!("warning: {warning}\n")).collect();
        progress.staged = Some(files);
        Ok((id, origin + &summary + &warnings))
    }
}

/// Returns only if the command does not commit.
async fn await_commit(stream: &mut Stream, staged: Staged) -> Result<()> {
    let request = tokio::time::timeout(COMMIT_TIMEOUT, wire::receive(stream)).await??;
    ensure!(matches!(request, Request::Commit), "expected a commit");
    let _ = reply(stream, staged.commit().map_err(Into::into)).await;

    // The old cluster must not go on here, whatever has become of the command.
    warn!("`quorated recover` has replaced this server's data; starting again");
    error!("{:#}", process::restart());
    quorate_net::log::flush();
    std::process::exit(1)
}

async fn read_engine(engine: &Handle) -> Result<(State, Data, Arc<Membership>)> {
    let read = |node: &Node| {
        let state = node.state().clone();
        let survivor = Survivor::new(&state, node.replica().durable(), state.configuration());
        (state, survivor, standing(node))
    };
    let (state, survivor, standing) = engine.inspect(read).await.context("the server is stopping")?;

    let links = engine.links();
    let membership = links.membership();
    let voters = voter_ids(&membership);
    let data = Data { cluster: links.cluster(), generation: links.generation(), voters, standing, survivor };
    Ok((state, data, membership))
}

fn standing(node: &Node) -> Standing {
    if node.fault().is_some() {
        Standing::Quarantined
    } else if !node.progress().votes {
        Standing::NoVote
    } else if node.is_ready() {
        Standing::Serving
    } else {
        Standing::Voting
    }
}

fn voter_ids(membership: &Membership) -> Vec<u64> {
    membership.voters().map(|voter| voter.server.id).collect()
}

async fn reply(stream: &mut Stream, result: Result<impl Serialize>) -> Result<()> {
    wire::send(stream, &result.map_err(|error| format!("{error:#}"))).await
}
