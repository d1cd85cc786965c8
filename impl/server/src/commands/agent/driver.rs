//! The task that feeds the core's [`HostAgent`], and carries out its effects.

use super::disk::Disk;
use super::expiries::ExpiryFile;
use super::store::{Snapshot, Store};
use super::tokens::Tokens;
use crate::consul::hosts::{AgentChannels, Control, Standing, TokenStanding};
use crate::consul::uplink::{Answered, Receipt, TokenRefused, Uplink};
use crate::engine::{Command, Handle};
use anyhow::Result;
use quorate_core::catalog::Refusal;
use quorate_core::node::{
    CatalogReply, CatalogRequest, HostAgent, HostEffect, Message, Probe, Registrations, SyncStatus,
};
use quorate_machine::Connection;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::MissedTickBehavior;
use tracing::{info, warn};

/// The most requests that share one write to the disk.
const BATCH: usize = 256;

pub(super) struct Driver {
    agent: HostAgent,
    disk: Disk,
    /// The new registrations, which take effect once they are durable. Each has the number of its first snapshot.
    arriving: Vec<(u64, Connection, CatalogRequest)>,
    /// Whether a part of the snapshot has changed that the agent does not hold.
    must_save: bool,
    is_closing: bool,
    service_tokens: Tokens,
    pub(super) discards_check_output: bool,
    uplink: Arc<Uplink>,
    probes: mpsc::UnboundedSender<Probe>,
    commands: mpsc::UnboundedReceiver<Command>,
    controls: mpsc::Receiver<Control>,
    standing: watch::Sender<Standing>,
    clients: BTreeMap<Connection, oneshot::Sender<Message>>,
    /// The calls in flight, each of which returns its number.
    heartbeat: JoinSet<(u64, Result<Receipt>)>,
    inventory: JoinSet<(u64, Result<Receipt>)>,
    failure: String,
    token: TokenStanding,
    /// The digest of the scope under which the servers took the last inventory.
    synced_scope: Option<String>,
}

impl Driver {
    pub(super) fn new(
        agent: HostAgent,
        store: Store,
        stored: Snapshot,
        uplink: Arc<Uplink>,
        probes: mpsc::UnboundedSender<Probe>,
    ) -> (Driver, AgentChannels) {
        let (requests, commands) = Handle::without_cluster();
        let (control, controls) = mpsc::channel(1);
        let token = TokenStanding { was_unscoped: stored.is_unscoped, ..TokenStanding::default() };
        let standing = watch::Sender::new(Standing {
            sync: agent.sync_status(),
            failure: String::new(),
            disk_failure: None,
            token: token.clone(),
            has_service_tokens: !stored.tokens.is_empty(),
        });
        let channels = AgentChannels { requests, control, standing: standing.subscribe() };

        let driver = Driver {
            agent,
            disk: Disk::start(store),
            arriving: Vec::new(),
            must_save: false,
            is_closing: false,
            discards_check_output: false,
            service_tokens: Tokens::new(stored.tokens),
            uplink,
            probes,
            commands,
            controls,
            standing,
            clients: BTreeMap::new(),
            heartbeat: JoinSet::new(),
            inventory: JoinSet::new(),
            failure: String::new(),
            token,
            synced_scope: None,
        };
        (driver, channels)
    }

    /// Runs from the first declaration on.
    pub(super) async fn run(mut self, tick: Duration, mut expiries: ExpiryFile) -> Result<()> {
        // An instance whose file was deleted while the agent was down must not reach the catalog.
        if let Some(declaration) = self.controls.recv().await {
            self.handle_control(declaration).await?;
        }
        // The last run has probably had results that this disk did not take.
        if self.disk.failure().is_some() {
            self.agent.void_old_results();
        }
        expiries.restore(&mut self.agent);

        let mut ticks = tokio::time::interval(tick);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        // Unlike the monotonic clock, the time of day goes on while the host is suspended.
        let mut last_tick = SystemTime::now();
        let mut last_monotonic_tick = Instant::now();
        let mut batch = Vec::new();

        loop {
            tokio::select! {
                biased;
                _ = ticks.tick() => {
                    self.agent.count_missed_ticks(last_monotonic_tick.elapsed().as_millis() as u64);
                    last_monotonic_tick = Instant::now();

                    self.agent.tick(last_tick.elapsed().unwrap_or(tick).as_millis() as u64);
                    last_tick = SystemTime::now();
                    expiries.update(&mut self.agent);
                }
                Some(ended) = self.inventory.join_next() => self.receive(ended?),
                Some(ended) = self.heartbeat.join_next() => self.receive(ended?),
                progress = self.disk.changed() => progress?,
                Some(control) = self.controls.recv() => self.handle_control(control).await?,
                1.. = self.commands.recv_many(&mut batch, BATCH) => {
                    for command in batch.drain(..) {
                        self.handle_command(command);
                    }
                }
            }
            self.flush().await?;
        }
    }

    fn note_scoping(&mut self) {
        let is_known = self.token.was_accepted || self.token.refusal.is_some();
        if is_known && self.token.is_unscoped != self.token.was_unscoped {
            self.token.was_unscoped = self.token.is_unscoped;
            self.must_save = true;
        }
    }

    async fn handle_control(&mut self, control: Control) -> Result<()> {
        match control {
            Control::Declare(operations, tokens, reply) => {
                let outcome = self.agent.declare(operations);
                if outcome.is_ok() {
                    self.service_tokens.declared = tokens;
                }
                self.flush().await?;
                let _ = reply.send(outcome);
            }
            Control::Token { service, token } => {
                self.service_tokens.offer(service, token);
                self.must_save = true;
            }
            Control::Leave => self.agent.leave(),
            Control::Close(reply) => {
                self.is_closing = true;
                self.agent.close();
                self.save().await;
                let _ = reply.send(());
            }
        }
        Ok(())
    }

    /// Stores the registrations as they will be with the arriving ones.
    async fn save(&mut self) {
        let mut future = Cow::Borrowed(&self.agent);
        for (_, connection, request) in &self.arriving {
            future.to_mut().call(*connection, request.clone());
        }

        let registrations = future.registrations();
        self.store(registrations).await;
    }

    async fn store(&mut self, registrations: Registrations) {
        let tokens = self.service_tokens.retain(&registrations);
        self.must_save = false;
        self.disk
            .save(Snapshot {
                registrations,
                tokens,
                is_unscoped: self.token.was_unscoped,
                is_final: self.is_closing,
            })
            .await;
        self.publish_standing();
    }

    fn admit_arrivals(&mut self) {
        for (number, connection, request) in std::mem::take(&mut self.arriving) {
            match self.disk.outcome(number) {
                None => self.arriving.push((number, connection, request)),
                Some(true) => self.agent.call(connection, request),
                Some(false) => {
                    self.must_save = true;
                    self.reply(connection, CatalogReply::Executed(Err(vec![(0, Refusal::HostDisk)])));
                }
            }
        }
    }

    fn reply(&mut self, connection: Connection, reply: CatalogReply) {
        if let Some(client) = self.clients.remove(&connection) {
            let _ = client.send(Message::CatalogReply(connection, reply));
        }
    }

    fn handle_command(&mut self, command: Command) {
        match command {
            Command::Call(connection, Message::CatalogCall(_, mut request), client) => {
                if self.discards_check_output
                    && let CatalogRequest::Probed(_, _, output) | CatalogRequest::Report { output, .. } =
                        &mut *request
                {
                    *output = Default::default();
                }
                if let Some(client) = client {
                    self.clients.insert(connection, client);
                }
                if self.agent.is_new_registration(&request) {
                    self.arriving.push((self.disk.submitted() + 1, connection, *request));
                    self.must_save = true;
                } else {
                    self.agent.call(connection, *request);
                }
            }
            Command::Cancel(connection) => {
                self.clients.remove(&connection);
                self.agent.cancel(connection);
            }
            // The others concern a member of the cluster.
            _ => {}
        }
    }

    /// Records what a server's answer says about the agent's token, and returns the reply for the agent.
    fn open_receipt(&mut self, receipt: Result<Receipt>) -> Result<CatalogReply> {
        if let Err(error) = &receipt
            && let Some(refusal) = error.downcast_ref::<TokenRefused>()
        {
            self.token.refusal = Some(refusal.to_string());
            self.token.is_unscoped = false;
        }

        let Receipt { mut reply, scope_digest, blocked } = receipt?;
        self.token.was_accepted = true;
        self.token.refusal = None;
        self.token.is_unscoped = scope_digest.is_none();
        match &mut reply {
            CatalogReply::Executed(Ok(_)) => {
                self.synced_scope = scope_digest;
                self.token.blocked = blocked;
            }
            // Other rules may admit another part of the inventory, so it must be sent again.
            CatalogReply::Host(Ok(status)) if scope_digest != self.synced_scope => status.is_intact = false,
            CatalogReply::HostVersion(version) if scope_digest != self.synced_scope => *version = None,
            _ => {}
        }
        Ok(reply)
    }

    fn receive(&mut self, (number, receipt): (u64, Result<Receipt>)) {
        if !self.agent.awaits(number) {
            return;
        }

        let reply = self.open_receipt(receipt);
        self.failure = match &reply {
            Ok(CatalogReply::Interrupted) => {
                "they have no quorum, or not all of them are upgraded".to_owned()
            }
            Ok(_) => String::new(),
            Err(error) => format!("{error:#}"),
        };

        match reply.map_err(|error| error.downcast_ref().map(|answer: &Answered| answer.status)) {
            Ok(reply) => self.agent.receive(number, Some(reply)),
            Err(Some(status)) if status.is_client_error() => self.agent.receive_rejection(number),
            Err(Some(_)) => self.agent.receive(number, Some(CatalogReply::Interrupted)),
            Err(None) => self.agent.receive(number, None),
        }
        self.note_scoping();
    }

    async fn flush(&mut self) -> Result<()> {
        self.admit_arrivals();
        // A client that gets its reply must find that its change is pending.
        self.publish_standing();
        self.agent.set_servers(self.uplink.servers());
        self.uplink.follow(self.agent.route());

        if self.must_save {
            self.save().await;
        }
        for effect in self.agent.effects() {
            match effect {
                HostEffect::Store(present) if self.arriving.is_empty() => self.store(present).await,
                HostEffect::Store(_) => self.save().await,
                HostEffect::Reply(connection, reply) => self.reply(connection, reply),
                HostEffect::Probe(probe) => self.probes.send(probe)?,
                HostEffect::Call { number, server, request } => self.begin_call(number, server, request),
                other => anyhow::bail!("the agent has an unknown effect: {other:?}"),
            }
        }
        Ok(())
    }

    /// Abandons the earlier call of the same kind.
    fn begin_call(&mut self, number: u64, server: usize, request: CatalogRequest) {
        let uplink = Arc::clone(&self.uplink);
        let tokens = self.service_tokens.all();
        let is_heartbeat =
            matches!(request, CatalogRequest::HostHeartbeat { .. } | CatalogRequest::HostHeartbeatAt { .. });
        let call = if is_heartbeat { &mut self.heartbeat } else { &mut self.inventory };
        *call = JoinSet::new();
        call.spawn(async move { (number, uplink.call(&uplink.pool(server), &request, &tokens).await) });
    }

    fn publish_standing(&self) {
        let failure = if self.failure.is_empty() { "no answer in time" } else { &self.failure };
        let new = Standing {
            sync: self.agent.sync_status(),
            failure: failure.to_owned(),
            disk_failure: self.disk.failure(),
            token: self.token.clone(),
            has_service_tokens: !self.service_tokens.is_empty(),
        };
        if *self.standing.borrow() == new {
            return;
        }

        let old = self.standing.send_replace(new.clone());
        let is_failing = !matches!(new.sync, SyncStatus::Current | SyncStatus::Pending);
        let is_news = old.token != new.token || (is_failing && old.sync != new.sync);
        match new.problem() {
            Some(problem) if is_news => warn!("{problem}"),
            None if old.problem().is_some() => info!("a server takes this agent"),
            _ => {}
        }
    }
}
