//! The agent of an application host. It runs the same agent code as a server, on a local catalog
//! (`local.rs`), and copies that catalog to the cluster through any server (`uplink.rs`), whole or as a
//! difference (`basis.rs`). So health checks and registrations keep working on the host even while servers are
//! down.

mod basis;
mod expiries;
mod local;
mod uplink;

pub use uplink::{INVENTORY_TIMEOUT_MS, Route};

use super::Agent;
use super::probes::OUTPUT_INTERVAL_MS;
use crate::catalog::{
    Check, HostChanges, HostStatus, Inventory, Name, Node, Operation, Query, Record, Refusal, Service,
    Status, Target,
};
use crate::node::catalog_message::{CatalogReply, CatalogRequest, Consistency, Probe};
use crate::node::{Message, Notice};
use basis::Basis;
use local::{Local, overridable, targets};
use quorate_machine::{Connection, Effect};
use serde::{Deserialize, Serialize};
use smol_str::StrExt;
use std::collections::BTreeSet;
use std::sync::Arc;
use uplink::Uplink;

/// The settings of a [`HostAgent`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct HostConfig {
    /// The host's catalog node. It needs a name, and an id that stays the same across restarts.
    pub node: Node,
    /// The number of servers. The agent calls server 0 first.
    pub servers: usize,
    /// The duration of one tick, in milliseconds.
    pub tick_ms: u32,
    /// The time without a heartbeat after which the cluster marks the host as failed. It must be longer than
    /// the servers' `ready_ticks`.
    pub timeout_ms: u64,
    /// The local catalog's indexes begin above this value. Pass the wall-clock time, so that a restarted
    /// agent does not reuse indexes.
    pub first_index: u64,
}

impl HostConfig {
    /// Creates the default settings: a tick of 100 ms, and a failure timeout of 10 s.
    pub fn new(node: Node, servers: usize) -> HostConfig {
        HostConfig { node, servers, tick_ms: 100, timeout_ms: 10_000, first_index: 1 }
    }
}

/// What a [`HostAgent`] keeps on disk. The serialized form must stay compatible across releases.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Registrations {
    /// The registered service instances, followed by the checks with their last results.
    records: Vec<Record>,
    /// The records that came from definition files, through [`HostAgent::declare`].
    declared: BTreeSet<Target>,
    /// The service instances whose locally registered tags must still overwrite the tags in the cluster.
    #[serde(default)]
    retagged: BTreeSet<Name>,
    /// Whether an update that the agent has sent may still be in flight.
    #[serde(default)]
    needs_fence: bool,
}

impl Registrations {
    /// The registered service instances, followed by the registered checks.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// The difference from `old`; `None` if they differ in more than their records.
    #[doc(hidden)]
    pub fn changes_since(&self, old: &Registrations) -> Option<HostChanges> {
        let is_comparable = self.declared == old.declared
            && self.retagged == old.retagged
            && self.needs_fence == old.needs_fence;
        is_comparable.then(|| HostChanges::between(&old.records, &self.records))
    }

    /// Applies successive results of [`Registrations::changes_since`].
    #[doc(hidden)]
    pub fn apply(&mut self, series: Vec<HostChanges>) {
        self.records = HostChanges::apply_all(std::mem::take(&mut self.records), series);
    }

    /// Reassigns all registrations to the catalog node with the name `node`.
    pub fn rename(&mut self, node: &str) {
        for record in &mut self.records {
            match record {
                Record::Service(service) => Arc::make_mut(service).node = node.into(),
                Record::Check(check) => Arc::make_mut(check).node = node.into(),
                _ => {}
            }
        }

        for mut target in std::mem::take(&mut self.declared) {
            if let Target::Service(owner, _) | Target::Check(owner, _) = &mut target {
                *owner = node.into();
            }
            self.declared.insert(target);
        }
    }
}

/// An action that the program hosting a [`HostAgent`] must carry out. Effects must be handled in order.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum HostEffect {
    /// Makes these registrations durable, before any later effect is carried out. If the calling program
    /// continues after a failed write, it may later restart with outdated check results; see
    /// [`HostAgent::void_old_results`].
    Store(Registrations),
    /// Replies to a local client.
    Reply(Connection, CatalogReply),
    /// Carries out a probe.
    Probe(Probe),
    /// Sends a request to a server. The calling program passes the reply to [`HostAgent::receive`]. When it
    /// starts a call, the program may cancel earlier calls that are still in flight. But if the new call is a
    /// heartbeat, the program should let a pending transaction finish. Otherwise every commit that takes
    /// longer than one heartbeat period would be retried needlessly.
    Call {
        /// The sequence number that identifies the call.
        number: u64,
        /// The index of the server.
        server: usize,
        /// The request.
        request: CatalogRequest,
    },
}

/// Whether the cluster has a host's registrations.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum SyncStatus {
    /// The cluster has the current registrations.
    Current,
    /// The registrations have not reached the cluster yet.
    Pending,
    /// The agent has tried every server since its last successful call, and all those calls have failed.
    CutOff,
    /// The cluster does not accept the host's name, or has no room for all of its registrations.
    Refused(Refusal),
    /// The host has [left](HostAgent::leave).
    Left,
}

/// The agent of an application host. After each input, the calling program carries out its
/// [`effects`](Self::effects).
///
/// ```
/// use quorate_core::catalog::Node;
/// use quorate_core::node::{HostAgent, HostConfig, HostEffect, Registrations};
///
/// let mut node = Node::new("web-1", "192.0.2.1");
/// node.id = "7d3f2c1e-0000-4000-8000-000000000001".into();
/// let mut agent = HostAgent::new(&HostConfig::new(node, 3), Registrations::default()).unwrap();
///
/// let Some(HostEffect::Call { number, server: 0, .. }) = agent.effects().pop() else { panic!() };
/// agent.receive(number, None);
/// assert!(matches!(agent.effects()[..], [HostEffect::Call { server: 1, .. }]));
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct HostAgent {
    local: Local,
    uplink: Uplink,
    timeout_ms: u64,
    /// The lower-case ids of the checks that have had no new result since the agent restarted or was paused.
    unconfirmed: BTreeSet<Name>,
    /// The version of the host's records in the cluster. The agent sends it with each update, and the cluster
    /// refuses the update if the version has changed, as in a compare-and-swap. `None` until a server has
    /// reported it.
    stamp: Option<u64>,
    /// The version of the local catalog that was last stored on disk. `sent` is the version that was last
    /// sent to the cluster.
    stored: Option<u64>,
    sent: u64,
    /// Identifies the last update of the host's services and checks that the cluster accepted. The first
    /// number is the local catalog's version that was sent. The second is the version that the cluster
    /// assigned (`stamp`).
    synced: Option<(u64, u64)>,
    basis: Basis,
    refusal: Option<Refusal>,
    is_leaving: bool,
    /// The milliseconds left until the agent sends its services and checks again, after the cluster has
    /// refused them.
    backoff_ms: u64,
    /// Whether a TTL may have restarted since the last call of `take_expiries`.
    has_new_expiries: bool,
    deferred: Option<Deferred>,
}

/// A range of local catalog versions that differ only in the outputs of checks. Sending such changes to the
/// cluster is delayed by up to `OUTPUT_INTERVAL_MS`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Deferred {
    first: u64,
    last: u64,
    age_ms: u64,
}

impl HostAgent {
    /// Creates an agent from the registrations that were stored on its disk.
    ///
    /// # Errors
    /// If the stored registrations belong to a catalog node with another name.
    pub fn new(config: &HostConfig, stored: Registrations) -> Result<HostAgent, Refusal> {
        let restore = |record| match record {
            Record::Check(check) if check.defined.is_some() => Operation::Define(check),
            other => Operation::put(other),
        };
        let operations: Vec<Operation> = stored.records.into_iter().map(restore).collect();
        let mut local = Local::new(&config.node, config.tick_ms, config.first_index);
        local.execute_without_limit(&operations.into()).map_err(first_refusal)?;
        local.declared = stored.declared;
        local.retag(&stored.retagged);

        // Probe at once, because the check results on disk may be outdated. If each probe waited for its
        // interval, an agent that keeps restarting would never notice a dead instance.
        local.agent.probe_healthy_checks();

        let mut agent = HostAgent {
            local,
            uplink: Uplink::new(config.servers, config.tick_ms, config.timeout_ms),
            timeout_ms: config.timeout_ms,
            unconfirmed: BTreeSet::new(),
            stamp: None,
            stored: None,
            sent: 0,
            synced: None,
            basis: Basis::new(stored.needs_fence),
            refusal: None,
            is_leaving: false,
            backoff_ms: 0,
            has_new_expiries: true,
            deferred: None,
        };
        agent.distrust_results();
        Ok(agent)
    }

    /// Handles a local client's request about this host's service instances and checks, or the result of a
    /// probe.
    pub fn call(&mut self, connection: Connection, mut request: CatalogRequest) {
        // The local catalog is the source of truth for this host, so every read can be answered without
        // contacting the cluster.
        if let CatalogRequest::Read { consistency, .. } | CatalogRequest::Execute(_, consistency) =
            &mut request
        {
            *consistency = Consistency::Stale;
        }

        let confirmed = match &request {
            CatalogRequest::Report { check, .. } => Some(check),
            // After a failed probe, the check stays in `unconfirmed`. Its status may still date from before
            // the agent's restart or pause, because the status changes only when the failure threshold is
            // reached.
            CatalogRequest::Probed(probe, status, _) if *status != Status::Critical => Some(&probe.check.id),
            _ => None,
        };
        if let Some(check) = confirmed {
            self.unconfirmed.remove(&check.to_ascii_lowercase_smolstr());
        }

        self.has_new_expiries |=
            matches!(request, CatalogRequest::Report { .. } | CatalogRequest::Execute(..));

        let keeps_status = self.keeps_status(&request);
        let version = self.version();
        let deferred = self.deferral().unwrap_or(Deferred { first: version, last: version, age_ms: 0 });
        let declared = self.local.declared.len();
        self.local.run(|agent, host| agent.call(connection, request, host));
        if self.local.declared.len() != declared {
            self.stored = None;
        }

        if keeps_status && self.version() != version {
            self.deferred = Some(Deferred { last: self.version(), ..deferred });
        }
    }

    /// Whether the request adds a new service instance, or a new check for this agent to run.
    pub fn is_new_registration(&self, request: &CatalogRequest) -> bool {
        let CatalogRequest::Execute(transaction, _) = request else { return false };
        let catalog = self.local.catalog();
        transaction.operations.iter().any(|operation| match operation {
            Operation::Put(Record::Service(new), _) => catalog.service(&new.node, &new.id).is_none(),
            Operation::Define(new) => catalog.check(&new.node, &new.id).is_none(),
            _ => false,
        })
    }

    /// The current registrations, in the form that [`HostEffect::Store`] carries.
    pub fn registrations(&self) -> Registrations {
        Registrations {
            records: self.records(),
            declared: self.local.declared.clone(),
            retagged: self.local.retagged.keys().cloned().collect(),
            needs_fence: self.basis.is_fence_due_at_start,
        }
    }

    /// Prepares for the end of the process. Unless an update is in flight, the next start then changes nothing in the
    /// cluster.
    #[doc(hidden)]
    pub fn close(&mut self) {
        self.basis.is_fence_due_at_start = self.basis.needs_fence();
        self.stored = None;
    }

    /// Sets to critical every check that has had no new result since the agent started, or since the process
    /// was last paused.
    pub fn void_old_results(&mut self) {
        let stale = std::mem::take(&mut self.unconfirmed);
        let is_stale = |check: &Check| stale.contains(&check.id.to_ascii_lowercase_smolstr());
        self.local.run(|agent, host| agent.void_results(is_stale, host));
    }

    /// Begins to remove the host from the cluster. The status is [`SyncStatus::Left`] once that is done. The
    /// host's registrations stay on disk, but their check results are invalidated.
    pub fn leave(&mut self) {
        if !std::mem::replace(&mut self.is_leaving, true) {
            self.local.run(|agent, host| agent.void_results(|_| true, host));
            self.synced = None;
            // An earlier update of the host's records may still be in flight. Reset `sent`, so that
            // `has_left` does not mistake the reply to that update for the reply to the request to leave.
            self.sent = 0;
        }
    }

    /// Forgets a local client's request.
    pub fn cancel(&mut self, connection: Connection) {
        self.local.run(|agent, _| agent.cancel(connection));
    }

    /// Applies the registrations from the host's definition files, and removes the registrations that came
    /// from files earlier but are no longer listed.
    ///
    /// # Errors
    /// If any registration is refused. In that case nothing is changed.
    pub fn declare(&mut self, registrations: Vec<Operation>) -> Result<(), Refusal> {
        let declared: BTreeSet<Target> = targets(&registrations).collect();

        // Overwrite an instance's tags in the cluster only if the file's tags have changed. Reloading an
        // unchanged file must not undo a tag change that was made in the cluster.
        let has_new_tags = |new: &&Arc<Service>| {
            self.local.catalog().service(&new.node, &new.id).is_none_or(|old| old.tags != new.tags)
        };
        let retagged: Vec<Name> =
            overridable(&registrations).filter(has_new_tags).map(|new| new.id.clone()).collect();

        let removals =
            self.local.declared.difference(&declared).map(|gone| Operation::Delete(gone.clone(), None));
        let operations: Vec<Operation> = removals.chain(registrations).collect();
        self.execute_keeping_deadlines(&operations.into()).map_err(first_refusal)?;

        self.local.retag(&retagged);
        self.has_new_expiries = true;
        self.local.declared = declared;
        self.stored = None;
        Ok(())
    }

    /// Advances the clock by one tick. `elapsed_ms` is the real time since the previous tick, from which the
    /// agent detects that the process was paused.
    pub fn tick(&mut self, elapsed_ms: u64) {
        if elapsed_ms >= self.timeout_ms / 2 {
            self.distrust_results();
        }

        if let Some(deferred) = &mut self.deferred {
            deferred.age_ms = deferred.age_ms.saturating_add(elapsed_ms);
        }
        self.deferred.take_if(|deferred| deferred.age_ms >= OUTPUT_INTERVAL_MS);

        self.backoff_ms = self.backoff_ms.saturating_sub(elapsed_ms);
        self.local.run(Agent::tick);
        if let Some(overdue) = self.uplink.tick() {
            self.receive(overdue, None);
        }
    }

    /// Whether the agent is still waiting for the reply to the call with this sequence number.
    #[doc(hidden)]
    pub fn awaits(&self, number: u64) -> bool {
        self.uplink.awaits(number)
    }

    /// Handles the reply to a [`HostEffect::Call`]. `reply` is `None` if the server could not be reached.
    pub fn receive(&mut self, number: u64, reply: Option<CatalogReply>) {
        if !self.uplink.awaits(number) {
            return;
        }

        match reply {
            Some(CatalogReply::Host(_)) if self.uplink.must_test_connection() => {
                self.uplink.pass_test();
                return;
            }
            // Ignore the host status in a heartbeat's reply while an update of the host's records (an
            // inventory) is in flight, because the status could be from before or after that update.
            Some(CatalogReply::Host(Ok(_))) if self.uplink.inventory().is_some() => {}
            Some(CatalogReply::Host(Ok(status))) => self.learn(status),
            Some(CatalogReply::Host(Err(refusal))) => {
                self.stamp = None;
                self.refusal = Some(refusal);
            }
            Some(CatalogReply::Executed(Ok(records))) => {
                self.stamp = records.first().map(|(_, node)| node.indexes().modified);
                self.synced = self.stamp.map(|stamp| (self.sent, stamp));
                // Only a server that takes updates returns more than the host's node.
                if let Some(stamp) = self.stamp.filter(|_| records.len() > 1) {
                    self.basis.confirm_inventory(stamp);
                }
                if self.local.retagged.extract_if(.., |_, index| *index <= self.sent).count() > 0 {
                    self.stored = None;
                }
                self.refusal = None;
                self.backoff_ms = 0;
            }
            Some(CatalogReply::HostVersion(version)) => self.finish_update(version),
            // An inventory gets further at the quota, because the server trims it.
            Some(CatalogReply::Executed(Err(_))) if self.basis.is_updating() => self.finish_update(None),
            // Back off instead of trying another server, because the quota is the same on every server.
            Some(CatalogReply::Executed(Err(refusals)))
                if matches!(refusals[..], [(_, Refusal::Quota(_))]) =>
            {
                self.stamp = None;
                self.refusal = Some(first_refusal(refusals));
                self.backoff_ms = self.timeout_ms / 2;
            }
            // After any other failure, try the next server, and ask it for the version of the host's records
            // (`stamp`). That version may have changed, or the failed server may be lagging.
            failure => {
                self.stamp = None;
                self.uplink.fail(failure.is_some());
                return;
            }
        }
        self.uplink.succeed(number);
    }

    /// Handles a server's outright rejection of a call, for example because the agent's token is invalid. The
    /// call counts as failed, but the agent still considers the cluster reachable, because the server may
    /// still accept the requests that the agent forwards for its clients.
    #[doc(hidden)]
    pub fn receive_rejection(&mut self, number: u64) {
        if self.uplink.inventory() == Some(number) {
            self.backoff_ms = self.uplink.route.period_ms;
        }
        // The server may run a release that takes no updates.
        self.basis.invalidate();
        self.uplink.note_contact();
        self.receive(number, Some(CatalogReply::Interrupted));
    }

    /// Returns the effects that the calling program must now carry out, in order.
    pub fn effects(&mut self) -> Vec<HostEffect> {
        // The first update changes what is stored, so the call is prepared first. It is still made last.
        let was_fence_due = self.basis.is_fence_due_at_start;
        let call = if self.has_left() { None } else { self.next_call() };

        let mut effects = Vec::new();
        let version = self.version();
        if self.stored.replace(version) != Some(version) || self.basis.is_fence_due_at_start != was_fence_due
        {
            effects.push(HostEffect::Store(self.registrations()));
        }

        for effect in self.local.effects.drain() {
            match effect {
                Effect::Send { message: Message::CatalogReply(connection, reply), .. } => {
                    effects.push(HostEffect::Reply(connection, reply));
                }
                Effect::Publish(Notice::Probe(probe)) => effects.push(HostEffect::Probe(probe)),
                _ => {}
            }
        }

        if let Some((number, request)) = call {
            effects.push(HostEffect::Call { number, server: self.uplink.target, request });
        }
        effects
    }

    /// The index of the server to which the requests of clients should go.
    pub fn server(&self) -> usize {
        self.uplink.route.preferred
    }

    /// Changes the number of servers. An index that no longer exists wraps around.
    #[doc(hidden)]
    pub fn set_servers(&mut self, servers: usize) {
        self.uplink.set_servers(servers);
    }

    /// The agent's current view of the servers, which decides how client requests are forwarded.
    #[doc(hidden)]
    pub fn route(&self) -> Route {
        self.uplink.route.clone()
    }

    /// Whether the cluster has the present registrations.
    pub fn sync_status(&self) -> SyncStatus {
        match &self.refusal {
            _ if self.has_left() => SyncStatus::Left,
            _ if self.uplink.is_cut_off() => SyncStatus::CutOff,
            Some(refusal) => SyncStatus::Refused(refusal.clone()),
            None if self.is_synced() => SyncStatus::Current,
            None => SyncStatus::Pending,
        }
    }

    /// Starts the next call to a server, if one is due. Changes to the host's services and checks are sent at
    /// once, without waiting for the next heartbeat.
    fn next_call(&mut self) -> Option<(u64, CatalogRequest)> {
        let is_backing_off = self.backoff_ms > 0 && self.sent == self.due_version();
        if let Some(stamp) = self.stamp
            && !is_backing_off
            && !self.is_synced()
            && let Some(number) = self.uplink.begin_inventory()
        {
            return Some((number, self.sync_request(stamp)));
        }

        let number = self.uplink.begin_heartbeat()?;
        let node = self.local.node();

        // To test the connection, send the heartbeat without the host's id. A server of any release answers
        // such a heartbeat, but does not take it as a sign that the host is alive.
        if self.uplink.must_test_connection() {
            return Some((
                number,
                CatalogRequest::HostHeartbeat { node: node.name.clone(), id: Name::default() },
            ));
        }

        let id = node.id.clone();
        let node = node.name.clone();
        let request = match (self.basis.version(), self.synced) {
            (Some(version), Some((_, stamp))) if version != stamp => {
                CatalogRequest::HostHeartbeatAt { node, id, version }
            }
            _ => CatalogRequest::HostHeartbeat { node, id },
        };
        Some((number, request))
    }

    fn finish_update(&mut self, version: Option<u64>) {
        self.basis.finish_update(version);
        self.synced = self.synced.filter(|_| version.is_some()).map(|(_, stamp)| (self.sent, stamp));
    }

    fn learn(&mut self, status: HostStatus) {
        self.refusal.take_if(|refusal| !matches!(refusal, Refusal::Quota(_)));
        self.stamp = Some(status.stamp);
        self.synced = self.synced.filter(|(_, stamp)| status.is_intact && *stamp == status.stamp);
        if self.synced.is_none() {
            self.basis.invalidate();
        }

        // If the cluster has marked the host as failed, invalidate the check results from before the restart
        // or pause, so that they cannot make an instance look healthy again. If the host was not marked as
        // failed, those results stay valid.
        if !status.is_alive {
            self.void_old_results();
        }
    }

    fn distrust_results(&mut self) {
        self.stamp = None;
        for record in self.records() {
            if let Record::Check(check) = record {
                self.unconfirmed.insert(check.id.to_ascii_lowercase_smolstr());
            }
        }
    }

    fn sync_request(&mut self, stamp: u64) -> CatalogRequest {
        self.sent = self.due_version();
        if let Some(update) = self.update_request() {
            return update;
        }

        self.basis.begin_inventory(self.records());
        let node = self.local.node();
        let sync = |records, timeout_ms| {
            Operation::SyncHost(Inventory::new(Arc::clone(node), records, timeout_ms).into(), stamp)
        };
        let operations = if self.is_leaving {
            // Send an empty inventory (the list of the host's services and checks) before deleting the
            // catalog node. If the catalog node now belongs to another agent, the cluster refuses the
            // inventory, and so aborts the deletion. Otherwise the inventory changes the version of the
            // host's records, so that a delayed earlier update cannot register the host again.
            vec![sync(Vec::new(), 0), Operation::Delete(Target::Node(node.name.clone()), None)]
        } else {
            vec![sync(self.published_records(), self.timeout_ms)]
        };
        let consistency =
            if self.basis.needs_fence() { Consistency::Consistent } else { Consistency::Default };
        CatalogRequest::Execute(operations.into(), consistency)
    }

    /// The request that sends only the changes; `None` if they need an inventory.
    fn update_request(&mut self) -> Option<CatalogRequest> {
        if self.is_leaving || !self.local.retagged.is_empty() {
            return None;
        }

        let (version, mut changes) = self.basis.begin_update(self.records())?;
        changes.written.iter_mut().for_each(strip_definition);
        let node = self.local.node();
        Some(CatalogRequest::HostUpdate { node: node.name.clone(), id: node.id.clone(), version, changes })
    }

    fn published_records(&self) -> Vec<Record> {
        let mut records = Vec::new();
        for mut record in self.records() {
            strip_definition(&mut record);

            // Send an instance twice if its tags must overwrite those in the cluster, because the cluster
            // ignores the tags of an instance that is sent with `tag_override` on. The first copy has
            // `tag_override` off, so the cluster takes its tags. The second copy turns the flag back on,
            // and keeps those tags.
            if let Record::Service(service) = &record
                && self.local.retagged.contains_key(&service.id.to_ascii_lowercase_smolstr())
            {
                records.push(Service { tag_override: false, ..Service::clone(service) }.into());
            }
            records.push(record);
        }
        records
    }

    /// Whether the host has finished leaving. If another catalog node holds this agent's name or id, the
    /// agent has nothing to remove from the cluster, and counts as having left at once.
    fn has_left(&self) -> bool {
        self.is_leaving
            && (matches!(self.refusal, Some(Refusal::Reserved(_)))
                || self.synced.is_some_and(|(version, _)| version > 0))
    }

    fn is_synced(&self) -> bool {
        self.synced.is_some_and(|(version, _)| version == self.due_version())
    }

    /// Whether the request is a result for a TTL check that leaves the check's status unchanged.
    fn keeps_status(&self, request: &CatalogRequest) -> bool {
        let CatalogRequest::Report { check, status, .. } = request else { return false };
        self.local
            .catalog()
            .check(&self.local.node().name, check)
            .is_some_and(|check| check.status == *status)
    }

    /// The newest versions of the local catalog, if they changed only the outputs of checks and so need not
    /// be sent to the cluster yet. Returns `None` once any other change has been made.
    fn deferral(&self) -> Option<Deferred> {
        self.deferred.filter(|deferred| deferred.last == self.version())
    }

    /// The version of the local catalog that the cluster should have by now: the newest version, excluding
    /// delayed output-only changes.
    fn due_version(&self) -> u64 {
        self.deferral().map_or_else(|| self.version(), |deferred| deferred.first)
    }

    /// The version of the local catalog: the index at which a service instance or a check last changed.
    fn version(&self) -> u64 {
        let catalog = self.local.catalog();
        catalog.index(&Query::Services).max(catalog.index(&Query::Checks)).max(self.local.last_retagged)
    }

    fn records(&self) -> Vec<Record> {
        self.local.catalog().records_of(&self.local.node().name)
    }
}

/// Only this agent runs a check, and its HTTP headers may contain secrets.
fn strip_definition(record: &mut Record) {
    if let Record::Check(check) = record {
        Arc::make_mut(check).definition = Arc::default();
    }
}

fn first_refusal(mut refusals: Vec<(u32, Refusal)>) -> Refusal {
    let (_, refusal) = refusals.swap_remove(0);
    refusal
}
