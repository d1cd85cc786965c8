//! A server's side of `quorated recover`.

use super::wire::{self, Data, Request, Standing, Summary};
use crate::cluster::peers::Operators;
use crate::commands::seeding::{SeedId, Target};
use crate::config::Config;
use crate::engine::Handle;
use crate::storage::backup::{Backup, offline};
use crate::storage::origin::Generation;
use crate::storage::replace::Staged;
use crate::storage::{Identity, Storage};
use crate::system::{process, tls::Stream};
use anyhow::{Context, Result};
use quorate_core::node::{Membership, Node, Seed, State, Survivor};
use serde::Serialize;
use std::path::PathBuf;
use tokio::sync::{mpsc, watch};
use tracing::{error, warn};

/// Answers the command in every state of the server.
pub(crate) struct Responder {
    pub(crate) operators: Operators,
    engine: watch::Sender<Option<Handle>>,
}

impl Responder {
    pub(crate) fn start(config: &Config) -> Responder {
        let (sender, connections) = mpsc::channel(1);
        let engine = watch::Sender::new(None);
        let server = Server {
            id: config.peers.own_id(),
            data_dir: config.data_dir.clone(),
            identity: config.identity.clone(),
            engine: engine.subscribe(),
        };

        tokio::spawn(server.run(connections));
        Responder { operators: Operators(sender), engine }
    }

    /// Without an engine, the data directory is read.
    pub(crate) fn set_engine(&self, engine: Option<Handle>) {
        self.engine.send_replace(engine);
    }
}

struct Server {
    id: u64,
    data_dir: PathBuf,
    /// The identity that the configuration gives a new cluster.
    identity: Identity,
    engine: watch::Receiver<Option<Handle>>,
}

impl Server {
    /// A new connection ends the previous one, so that two recoveries never mix, and an abandoned one blocks nothing.
    async fn run(self, mut connections: mpsc::Receiver<Stream>) {
        let mut next = connections.recv().await;
        while let Some(stream) = next {
            next = tokio::select! {
                _ = self.serve(stream) => connections.recv().await,
                newer = connections.recv() => newer,
            };
        }
    }

    async fn serve(&self, mut stream: Stream) -> Result<()> {
        let stream = &mut stream;
        let mut inspected = None;
        let mut staged = None;

        loop {
            match wire::receive(stream).await? {
                Request::Inspect => reply(stream, self.inspect(&mut inspected).await).await?,
                Request::Fetch => {
                    let backup = inspected.take().context("nothing was inspected")?;
                    reply(stream, Ok(())).await?;
                    wire::send_frame(stream, &backup.to_bytes()).await?;
                }
                Request::Stage { id, jump, generation } => {
                    let backup =
                        Backup { generation, ..Backup::from_bytes(&wire::receive_frame(stream).await?)? };
                    reply(stream, self.stage(&backup, id, jump, &mut staged)).await?;
                }
                Request::Commit => {
                    let committed = staged.take().context("nothing was staged")?.commit();
                    let _ = reply(stream, committed.map_err(Into::into)).await;

                    // The old cluster must not go on here, whatever has become of the command.
                    warn!("`quorated recover` has founded a new cluster; starting again");
                    error!("{:#}", process::restart());
                    quorate_net::log::flush();
                    std::process::exit(1);
                }
            }
        }
    }

    async fn inspect(&self, inspected: &mut Option<Backup>) -> Result<Summary> {
        let mut summary = Summary { id: self.id, members: self.identity.members.clone(), data: None };
        let engine = self.engine.borrow().clone();
        let (state, data) = match engine {
            Some(engine) => read_engine(&engine).await?,
            None if Storage::exists(&self.data_dir) => self.read_directory()?,
            None => return Ok(summary),
        };

        if state.applied().0 > 0 || data.survivor.unconfirmed() > 0 {
            *inspected = Some(Backup {
                unix_time: 0,
                server: self.id,
                is_stale: true,
                generation: data.generation,
                state,
            });
            summary.data = Some(data);
        }
        Ok(summary)
    }

    fn read_directory(&self) -> Result<(State, Data)> {
        let (identity, durable) = Storage::read(&self.data_dir)?;
        let (state, survivor) = offline::execute_chosen(&durable)?;
        let voters = match state.membership() {
            Some(membership) => voter_ids(membership),
            None => identity.members[..identity.voters.into()].to_vec(),
        };

        let generation = Generation::of(&self.data_dir);
        Ok((
            state,
            Data { cluster: identity.cluster, generation, voters, standing: Standing::NoVote, survivor },
        ))
    }

    fn stage(
        &self,
        backup: &Backup,
        id: Option<SeedId>,
        jump: u64,
        staged: &mut Option<Staged>,
    ) -> Result<(SeedId, String)> {
        *staged = None;
        let files = Staged::new(&self.data_dir)?;
        let target = Target { data_dir: files.dir(), identity: self.identity.clone(), id, jump };
        let seeded = target.write(Some(backup), |jump| Seed::restored(&backup.state, jump))?;

        *staged = Some(files);
        Ok(seeded)
    }
}

async fn read_engine(engine: &Handle) -> Result<(State, Data)> {
    let read = |node: &Node| {
        let state = node.state().clone();
        let survivor = Survivor::new(&state, node.replica().durable(), state.configuration());
        (state, survivor, standing(node))
    };
    let (state, survivor, standing) = engine.inspect(read).await.context("the server is stopping")?;

    let links = engine.links();
    let voters = voter_ids(&links.membership());
    Ok((state, Data { cluster: links.cluster(), generation: links.generation(), voters, standing, survivor }))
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
