//! The replicated state, and how each entry changes it.
//!
//! A *proposer* is one incarnation of a node, identified by node, disk and start count. A session numbers its
//! successive connections from 0, and `connection` here is such a number. An *ending* session has ended, but
//! still has ephemeral znodes. A *sweep* removes the next batch of an ended session's ephemeral znodes. A
//! *stop entry* changes the membership. `changes` collects the changes to znodes, which fire watches.

use super::access::{Caller, Rights};
use super::client::Body;
use super::config::Limits;
use super::entry::{Command, Entry, EntryKind, Proposal, ProposerId};
use super::history::History;
use super::membership::Membership;
use super::operation::{CONFIG, Operation, RESERVED};
use super::policy::{Policy, Setting};
use crate::catalog::{self, Catalog};
use crate::lock::{
    self, Change, Grant, Holder, Moment, Noted, Outcome, Output, Password, Path, Permissions, SessionId,
    Tree, Zxid,
};
use crate::pages::Pages;
use crate::paxos::{Ballot, Slot, Value};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The replicated state, which depends only on the log. Cloning is cheap, because clones share the tree's
/// pages.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    pub(super) head: Head,
    pub(super) tree: Tree,
    /// The znodes whose data is null. The tree holds empty data for them.
    pub(super) null_data: Pages<Path, ()>,
    #[serde(default)]
    pub(super) catalog: Catalog,
    #[serde(default)]
    pub(super) membership: Option<Arc<Membership>>,
    #[serde(default)]
    pub(super) history: History,
    #[serde(default)]
    pub(super) policy: Policy,
}

/// The small parts of the state. Stored as the first chunk of a snapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Head {
    /// Every slot before this one is executed.
    applied: Slot,
    /// The number of the current configuration, which each membership change increments.
    configuration: u64,
    /// The offset that is added to a slot number to give its zxid. It lets a restored or imported cluster
    /// continue the zxids of its source. No log entry changes it.
    zxid_offset: u64,
    /// The ballot of the latest leader. It changes when the entry that begins a leader's term is executed.
    ballot: Ballot,
    /// See [`Limits::sweep`].
    sweep: u32,
    /// Detects duplicate commands. Maps (node, disk id) to (start counter, next expected sequence number).
    /// Each restart of a node raises its start counter. Both values are replaced when the first command with
    /// a higher start counter is executed.
    proposers: BTreeMap<(NodeId, u64), (u32, u64)>,
    /// Sessions that have ended, and whose ephemeral znodes are not all removed yet.
    ending: BTreeSet<SessionId>,
}

/// The result of executing an entry, apart from its changes to znodes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Applied {
    /// No client needs a reply. The entry was a no-op, a duplicate, out of order or obsolete, or was an
    /// internal entry such as the removal of a TTL znode.
    Nothing,
    /// A leader has begun its term.
    Led(Ballot),
    /// The session was opened or resumed, and now belongs to the connection with this sequence number.
    Attached { session: SessionId, connection: u32, timeout_ms: u32 },
    /// The session has ended, and accepts no more requests. `is_gone` says whether all of its ephemeral
    /// znodes are removed.
    Ended { session: SessionId, is_gone: bool, has_expired: bool },
    /// The result of a write, or the refusal of any command.
    Answered(Body),
    /// The outcome of a catalog transaction, and the changes that it made to the catalog.
    Catalog(catalog::Outcome, Vec<catalog::Change>),
}

/// The state before the first entry. It is part of the stored format, because every log without a snapshot is
/// replayed from it.
impl Default for State {
    fn default() -> State {
        let mut tree = Tree::default();
        let limits = Limits::default();
        tree.set_limits(limits.tree);

        let read_only = vec![Grant { to: Holder::Anyone, permissions: Permissions::READ }];
        let [zookeeper, config, quota] = RESERVED;
        tree.preinstall(zookeeper, Grant::open(), 0);
        // The ACL version -1 matches what ZooKeeper reports for `/zookeeper/config`.
        tree.preinstall(config, read_only.into(), -1);
        tree.preinstall(quota, Grant::open(), 0);

        let head = Head {
            applied: Slot(0),
            configuration: 0,
            zxid_offset: 0,
            ballot: Ballot::ZERO,
            sweep: limits.sweep,
            proposers: BTreeMap::new(),
            ending: BTreeSet::new(),
        };
        State {
            head,
            tree,
            null_data: Pages::default(),
            catalog: Catalog::default(),
            membership: None,
            history: History::default(),
            policy: Policy::default(),
        }
    }
}

impl State {
    /// The initial state of a restored or imported cluster: slot 0 counts as executed, and has the given
    /// zxid. A node with an empty log is therefore behind, and receives this state as a snapshot.
    pub(super) fn after_first_slot(zxid: Zxid) -> State {
        let mut state = State::default();
        state.head.applied = Slot(1);
        state.head.zxid_offset = zxid.0 - 1;
        state
    }

    /// The znodes and the sessions.
    pub fn tree(&self) -> &Tree {
        &self.tree
    }

    /// The services, checks, keys and sessions of Consul's clients. The catalog uses zxids as Consul's
    /// indexes.
    pub fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    /// Every slot before this one is executed.
    pub fn applied(&self) -> Slot {
        self.head.applied
    }

    /// The zxid of the last executed slot. Every slot has a distinct zxid.
    pub fn zxid(&self) -> Zxid {
        Zxid(self.head.applied.0.saturating_add(self.head.zxid_offset))
    }

    /// The number of the current configuration, which each membership change increments.
    pub fn configuration(&self) -> u64 {
        self.head.configuration
    }

    /// The version of the format of entries, records and messages that the cluster uses: the newest version
    /// that every member is known to read. It is 0 until a log entry raises it, and is at most
    /// [`FORMAT`](super::FORMAT). No node stores data in a newer format, so a software upgrade can be rolled
    /// back until this value rises.
    pub fn format(&self) -> u32 {
        self.history.format
    }

    /// Whether the log records that the cluster was created by a release that supports format 2. A leader
    /// records this if its [`Config::is_new_cluster`](super::Config::is_new_cluster) is set.
    pub fn is_new_cluster(&self) -> bool {
        self.policy.has(Setting::NewCluster)
    }

    /// Whether the checks of access lists are turned off.
    pub fn skips_acl(&self) -> bool {
        self.policy.has(Setting::SkipAcl(true))
    }

    pub(super) fn rights<'a>(&self, caller: &'a Caller) -> Rights<'a> {
        Rights { caller, skips_acl: self.skips_acl() }
    }

    /// The ballot of [`State::leader`].
    pub(super) fn ballot(&self) -> Ballot {
        self.head.ballot
    }

    /// The current membership; `None` in the initial configuration, whose members the log does not record.
    pub fn membership(&self) -> Option<&Arc<Membership>> {
        self.membership.as_ref()
    }

    /// The latest leader of the current configuration. It changes when the entry that begins a leader's term
    /// is executed.
    pub fn leader(&self) -> Option<NodeId> {
        if self.head.ballot == Ballot::ZERO {
            return None;
        }

        // A ballot names a replica, whose id is its index among the members.
        let replica = self.head.ballot.node;
        match &self.membership {
            Some(membership) => membership.members.get(usize::from(replica.0)).map(|member| member.node),
            None => Some(replica),
        }
    }

    /// The approximate size of the state, in bytes.
    pub fn weight(&self) -> u64 {
        self.tree.weight() + self.null_data.weight() + self.catalog.weight()
    }

    /// The session, unless it has ended.
    pub fn session(&self, id: SessionId) -> Option<&lock::Session> {
        self.tree.session(id).filter(|_| !self.head.ending.contains(&id))
    }

    /// Executes the value of the next slot, and returns the resulting changes to znodes.
    pub fn apply(&mut self, value: &Value<Entry>) -> Vec<Change> {
        let mut changes = Vec::new();
        self.execute(value, &mut changes);
        changes.into_iter().map(|(change, _)| change).collect()
    }

    /// The sessions that have ended, but still have ephemeral znodes.
    pub(super) fn ending(&self) -> impl Iterator<Item = SessionId> {
        self.head.ending.iter().copied()
    }

    /// The highest start counter (which counts a node's process starts) among the executed commands that came
    /// from the same node and disk as `id`; 0 if there is no such command.
    pub(super) fn newest_start_of(&self, id: ProposerId) -> u32 {
        self.head.proposers.get(&(id.node, id.disk)).map_or(0, |(start, _)| *start)
    }

    /// The sequence number of the next command that the state accepts from this proposer; `None` if a later
    /// incarnation has superseded the proposer.
    pub(super) fn next_sequence(&self, id: ProposerId) -> Option<u64> {
        let (start, next) = self.head.proposers.get(&(id.node, id.disk)).copied().unwrap_or_default();
        match id.start.cmp(&start) {
            // The node has restarted, and a command of its newer process was executed. So the commands of
            // this older process are obsolete.
            Ordering::Less => None,
            Ordering::Equal => Some(next),
            // After each restart, a node numbers its commands from 0.
            Ordering::Greater => Some(0),
        }
    }

    /// Executes the value of the next slot. `changes` must be empty.
    pub(super) fn execute(&mut self, value: &Value<Entry>, changes: &mut Vec<Noted>) -> Applied {
        self.history.append(self.head.applied, value);
        self.head.applied = self.head.applied.after(1);
        let Value::Command(Entry(entry)) = value else { return Applied::Nothing };

        match entry {
            EntryKind::Client { proposal, at_ms } => self.execute_in_order(proposal, *at_ms, changes),
            EntryKind::Lead { ballot, limits } if *ballot > self.head.ballot => {
                self.head.ballot = *ballot;
                self.head.sweep = limits.sweep;
                self.tree.set_limits(limits.tree);
                Applied::Led(*ballot)
            }
            EntryKind::Expire { ballot, session, connection }
                if *ballot == self.head.ballot && self.check_connection(*session, *connection).is_ok() =>
            {
                let has_expired = true;
                self.end_session(*session, has_expired, changes)
            }
            EntryKind::Sweep { session } if self.head.ending.contains(session) => {
                // Do not report the session as expired here. If it expired, the entry that ended it has
                // already reported that.
                let has_expired = false;
                self.end_session(*session, has_expired, changes)
            }
            EntryKind::Reap { path, at_ms } => {
                self.tree.reap(Moment { zxid: self.zxid(), ms: *at_ms }, path, changes);
                self.forget_deleted(changes);
                Applied::Nothing
            }
            EntryKind::Set(setting) => {
                self.policy.set(*setting);
                Applied::Nothing
            }
            EntryKind::ListMembers { text, at_ms } => {
                if self.head.configuration == 0 {
                    self.list_members(text.clone(), Moment { zxid: self.zxid(), ms: *at_ms }, changes);
                }
                Applied::Nothing
            }
            // `History::append` has already applied the new format.
            EntryKind::Upgrade { .. } => Applied::Nothing,
            // The entry is obsolete: since it was proposed, a newer leader has taken over, or the session
            // that it names has reconnected or ended.
            EntryKind::Lead { .. } | EntryKind::Expire { .. } | EntryKind::Sweep { .. } => Applied::Nothing,
        }
    }

    /// Executes a proposal if it has the next sequence number expected from its proposer. A duplicate or an
    /// out-of-order proposal has no effect.
    fn execute_in_order(&mut self, proposal: &Proposal, at_ms: u64, changes: &mut Vec<Noted>) -> Applied {
        let Proposal { proposer, sequence, command } = proposal;
        if self.next_sequence(*proposer) != Some(*sequence) {
            return Applied::Nothing;
        }

        let next_sequence = sequence.saturating_add(1);
        self.head.proposers.insert((proposer.node, proposer.disk), (proposer.start, next_sequence));

        if let Some(refusal) = self.quota_refusal(command) {
            return refusal;
        }

        let now = Moment { zxid: self.zxid(), ms: at_ms };
        self.execute_command(command, now, changes).unwrap_or_else(|error| Applied::Answered(error.into()))
    }

    /// Executes a client's command. A close or a write is refused unless it comes from its session's newest
    /// connection.
    fn execute_command(
        &mut self,
        command: &Command,
        now: Moment,
        changes: &mut Vec<Noted>,
    ) -> Result<Applied, lock::Error> {
        match command {
            Command::Open { timeout_ms, password } => self.open_session(now.zxid, password, *timeout_ms),
            Command::Attach { session, password, timeout_ms } => {
                self.resume_session(*session, password, *timeout_ms)
            }
            Command::Close { session, connection } => {
                self.check_connection(*session, *connection)?;
                let has_expired = false;
                Ok(self.end_session(*session, has_expired, changes))
            }
            Command::Write { caller, operation } => {
                self.check_connection(caller.session, caller.connection)?;
                let outcome = self.tree.perform(now, &self.rights(caller), &operation.inner, changes)?;
                self.update_null_data(operation, &outcome);
                Ok(Applied::Answered(Body::Written(outcome)))
            }
            Command::Multi { caller, operations } => {
                self.check_connection(caller.session, caller.connection)?;
                Ok(Applied::Answered(self.execute_multi(now, caller, operations, changes)))
            }
            Command::Catalog(transaction) => {
                let mut catalog_changes = Vec::new();
                let outcome = self.catalog.execute(now.zxid.0, transaction, &mut catalog_changes);
                Ok(Applied::Catalog(outcome, catalog_changes))
            }
            Command::Stop(next) => Ok(self.reconfigure(next, now, changes)),
        }
    }

    /// Opens a session whose id is `zxid`. Its first connection has the number 0. Fails only if the session
    /// limit is reached.
    fn open_session(
        &mut self,
        zxid: Zxid,
        password: &Password,
        timeout_ms: u32,
    ) -> Result<Applied, lock::Error> {
        match self.tree.open(zxid, timeout_ms, *password) {
            Output::Opened(session) => Ok(Applied::Attached { session, connection: 0, timeout_ms }),
            _ => Err(lock::Error::QuotaExceeded),
        }
    }

    /// Moves a session to a new connection. A wrong password is reported as an expired session.
    fn resume_session(
        &mut self,
        session: SessionId,
        password: &Password,
        timeout_ms: u32,
    ) -> Result<Applied, lock::Error> {
        // An ended session stays in the tree until all of its ephemeral znodes are removed, so without this
        // check `attach` would let a client resume it.
        if self.session(session).is_none() {
            return Err(lock::Error::SessionExpired);
        }
        let Output::Attached { connection, .. } = self.tree.attach(session, password) else {
            return Err(lock::Error::SessionExpired);
        };

        self.tree.set_timeout(session, timeout_ms);
        Ok(Applied::Attached { session, connection, timeout_ms })
    }

    /// Executes a stop entry, which changes the membership. Writes the new members to `/zookeeper/config`,
    /// and removes the departed servers from the catalog.
    fn reconfigure(&mut self, proposed: &Membership, now: Moment, changes: &mut Vec<Noted>) -> Applied {
        // Ignore a stop entry that does not directly follow the current configuration. So if several
        // membership changes are proposed concurrently, only the first takes effect.
        let is_successor = proposed.number.checked_sub(1) == Some(self.head.configuration);
        if !is_successor || !proposed.is_valid() {
            return Applied::Nothing;
        }

        let next = Membership { version: now.zxid, ..proposed.clone() };
        self.head.configuration = next.number;
        // The new configuration has no leader yet, and its ballots begin anew.
        self.head.ballot = Ballot::ZERO;

        self.list_members(next.text(), now, changes);

        let mut departures = Vec::new();
        for node in (0..next.next_node).map(NodeId).filter(|node| next.has_removed(*node)) {
            self.catalog.remove_server(now.zxid.0, node, &mut departures);
        }

        self.membership = Some(Arc::new(next));
        Applied::Catalog(Ok(Vec::new()), departures)
    }

    /// Writes `/zookeeper/config`.
    fn list_members(&mut self, text: String, now: Moment, changes: &mut Vec<Noted>) {
        let operation = Operation::set(CONFIG.to_owned(), Some(text.into_bytes().into()), None);
        if let Ok(outcome) =
            self.tree.perform(now, &self.rights(&Caller::server()), &operation.inner, changes)
        {
            self.update_null_data(&operation, &outcome);
        }
    }

    /// Fails unless the session is open, and `connection` is the sequence number of its newest connection.
    pub(super) fn check_connection(&self, session: SessionId, connection: u32) -> Result<(), lock::Error> {
        let session = self.session(session).ok_or(lock::Error::SessionExpired)?;
        if session.connection == connection { Ok(()) } else { Err(lock::Error::SessionMoved) }
    }

    /// Executes all operations or none, and returns the reply to the client.
    fn execute_multi(
        &mut self,
        now: Moment,
        caller: &Caller,
        operations: &[Operation],
        changes: &mut Vec<Noted>,
    ) -> Body {
        match self.tree.perform_all(
            now,
            &self.rights(caller),
            operations.iter().map(Operation::on_tree),
            changes,
        ) {
            Ok(outcomes) => {
                for (operation, outcome) in operations.iter().zip(&outcomes) {
                    self.update_null_data(operation, outcome);
                }
                Body::Multi(outcomes)
            }
            Err((index, error)) => Body::MultiFailed(index, error.into()),
        }
    }

    /// Ends a session, and removes up to `Limits::sweep` of its ephemeral znodes. Later `Sweep` entries
    /// remove the rest.
    fn end_session(&mut self, session: SessionId, has_expired: bool, changes: &mut Vec<Noted>) -> Applied {
        let zxid = self.zxid();
        let limit = self.head.sweep.max(1) as usize;
        let paths: Vec<Path> = self.tree.ephemerals(session).take(limit).cloned().collect();
        for path in &paths {
            self.tree.remove(zxid, path.as_str(), changes);
        }
        self.forget_deleted(changes);

        let is_gone = self.tree.ephemerals(session).next().is_none();
        if is_gone {
            self.tree.end(zxid, session, changes);
            self.head.ending.remove(&session);
        } else {
            self.head.ending.insert(session);
        }
        Applied::Ended { session, is_gone, has_expired }
    }

    /// Records whether a successful operation left its znode with null data.
    fn update_null_data(&mut self, operation: &Operation, outcome: &Outcome) {
        // A sequential znode's full path is only in the outcome.
        let path = match (&operation.inner, outcome) {
            (_, Outcome::Created { path, .. })
            | (lock::Operation::Set { path, .. } | lock::Operation::Delete { path, .. }, _) => path,
            _ => return,
        };

        if !operation.is_null {
            self.null_data.remove_at(|other| other.order(path));
        } else if let Ok(path) = Path::try_from(path.clone()) {
            self.null_data.insert(path, ());
        }
    }

    /// Removes deleted znodes from the set of those with null data.
    fn forget_deleted(&mut self, changes: &[Noted]) {
        for (change, _) in changes {
            if let Change::Deleted(path) = change {
                self.null_data.remove_at(|other| other.order(path));
            }
        }
    }
}
