//! The client table: a client's command takes effect once, however often it is sent or chosen.
//!
//! Sources: Liskov & Cowling, *Viewstamped Replication Revisited* (2012), section 4.1 (the client table); Ongaro,
//! *Consensus: Bridging Theory and Practice* (2014), section 6.3 (sessions opened through the log, and their expiry);
//! van Renesse & Altinbuken, *Paxos Made Moderately Complex* (2015), section 2.1 (a command chosen in two slots is
//! performed in the first).
//!
//! The table is part of the replicated state. It changes only when a command is executed, as a function of the slot
//! and the command. So it is the same on every replica at the same slot, and it is included in snapshots. Duplicates
//! are detected on *execution*, not on proposal, because two leaders can each get the same command chosen.
//!
//! A client is in the table for the duration of its *session*: from the slot that opens it until it is evicted.
//! A client can rely on the following:
//!
//! * A session is opened through the log, and its [`ClientId`] is unique. A lost response to `Open` leaves an unused
//!   session. [`Limits::sessions`] says when unused sessions are evicted first.
//! * A client numbers its commands from 0. Each command says which earlier replies the client no longer needs
//!   ([`CommandId::acknowledged`]). At most [`Limits::pipeline`] sequence numbers from there on may be in flight.
//! * Concurrent commands of one client each take effect once, in log order. That is the order in which they were
//!   sent if one leader received them all.
//! * After its session is evicted, a client gets [`Refusal::NoSession`] and cannot learn the outcome of its
//!   unanswered commands. [`Opened::evicted`] names the evicted client on every replica.

mod replies;
mod shard;

pub use replies::{Client, ClientId, CommandId, CommandStatus, Refusal, Sequence};

use quorate_machine::Plain;
use serde::{Deserialize, Serialize};
use shard::Shard;

/// The size limits of the client table. The same on every replica.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Limits {
    /// The number of static clients. Their ids are `0..residents`; they need no `Open` and are never evicted.
    pub residents: u32,
    /// The maximum number of open sessions, not counting static clients. Opening one more evicts a session. If at least
    /// an eighth of the sessions have never sent a command, the oldest of those is evicted; with fewer than 16
    /// sessions, one such session is enough. Otherwise the least recently active of the other sessions is evicted.
    pub sessions: u32,
    /// The maximum number of commands that one client may have in flight. It also limits the client's cached replies.
    pub pipeline: u32,
}

impl Default for Limits {
    /// No static clients, up to 4096 sessions, and up to 64 commands in flight per client.
    fn default() -> Self {
        Limits { residents: 0, sessions: 4096, pipeline: 64 }
    }
}

/// A session that was opened.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Opened {
    /// The id of the new session's client.
    pub client: ClientId,
    /// The client whose session was evicted to make space for the new one, if any.
    pub evicted: Option<ClientId>,
}

/// The client table: every client that has a session. [`Table::view`] makes a cheap copy-on-write copy.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "O: Plain")]
pub struct Table<O: Plain> {
    limits: Limits,
    /// The number of open sessions, not counting static clients.
    open: u32,
    /// The shards of the table. The first ones hold the static clients in id order, so that an id gives the position
    /// directly. The other clients are hashed by id into the remaining shards, whose number is a power of two.
    shards: Vec<Shard<O>>,
}

/// The number of clients in each shard of static clients, and the average in the other shards when the table
/// is full. The first write to a shard after [`Table::view`] copies this many clients.
const CLIENTS_PER_SHARD: u64 = 64;
/// The number of shards in one chunk of a snapshot.
const SHARDS_PER_CHUNK: usize = 16;

impl<O: Plain> Table<O> {
    /// Creates a table that holds only the static clients.
    pub fn new(limits: Limits) -> Self {
        Self::restore(limits, [])
    }

    /// The limits of this table.
    pub fn limits(&self) -> Limits {
        self.limits
    }

    /// The number of clients, including static ones.
    pub fn len(&self) -> usize {
        self.limits.residents as usize + self.open as usize
    }

    /// Whether there is no client at all.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The id of every client, in shard order.
    pub fn clients(&self) -> impl Iterator<Item = ClientId> {
        self.shards.iter().flat_map(|shard| shard.iter().map(|client| client.id))
    }

    /// Opens a session for the `Open` command chosen at `index`, and evicts one if the table is full.
    ///
    /// # Errors
    /// [`Refusal::NoSession`] if [`Limits::sessions`] is 0.
    pub fn open(&mut self, index: u64) -> Result<Opened, Refusal> {
        if self.limits.sessions == 0 {
            return Err(Refusal::NoSession);
        }

        let evicted = if self.open < self.limits.sessions { None } else { self.evict() };
        // The ids below `residents` belong to the static clients, which need no `Open`.
        let client = ClientId(index.saturating_add(self.limits.residents.into()));
        self.insert(Client::new(client, index));
        Ok(Opened { client, evicted })
    }

    /// Looks up a command in the table without executing it, so that a retry can be answered from the cached reply.
    #[inline(always)]
    pub fn known(&self, stamp: &CommandId) -> CommandStatus<'_, O> {
        let shard = &self.shards[self.shard_of(stamp.client)];
        let client = if self.is_static(stamp.client) {
            shard.get_at(static_index(stamp.client), stamp.client)
        } else {
            shard.get(stamp.client)
        };
        // An unknown client's session may be in a slot that is not executed yet, so only execution may refuse it.
        let Some(client) = client else { return CommandStatus::New };
        client.known(stamp.sequence)
    }

    /// Executes the command chosen at `index` unless it is a duplicate, and returns the reply of its first execution.
    ///
    /// # Errors
    /// The [`Refusal`] that says why the command was not executed.
    #[inline(always)]
    pub fn execute(&mut self, index: u64, stamp: &CommandId, run: impl FnOnce() -> O) -> Result<&O, Refusal> {
        let shard_index = self.shard_of(stamp.client);
        let is_static = self.is_static(stamp.client);
        let shard = &mut self.shards[shard_index];
        let client = if is_static {
            shard.get_at_mut(static_index(stamp.client), stamp.client)
        } else {
            shard.get_mut(stamp.client)
        };

        let client = client.ok_or(Refusal::NoSession)?;
        // Even a command that is refused below counts as activity, and acknowledges earlier replies.
        client.active = index;
        client.acknowledge(stamp.acknowledged.min(stamp.sequence));

        let reply = client.reply_of(stamp.sequence, self.limits.pipeline)?;
        Ok(reply.get_or_insert_with(run))
    }

    /// A copy-on-write copy of the table, made in time proportional to the number of shards. A later change copies
    /// only the affected shard.
    pub fn view(&mut self) -> Self {
        let shards = self.shards.iter_mut().map(Shard::share).collect();
        Table { shards, ..*self }
    }

    /// How many chunks a snapshot of the table has: at least 1.
    pub fn chunks(&self) -> u32 {
        self.shards.len().div_ceil(SHARDS_PER_CHUNK) as u32
    }

    /// The clients in the chunk at index `at`; empty past the last chunk.
    pub fn chunk(&self, at: u32) -> impl Iterator<Item = &Client<O>> {
        let shards = self.shards.chunks(SHARDS_PER_CHUNK).nth(at as usize).unwrap_or_default();
        shards.iter().flat_map(|shard| shard.iter())
    }

    /// Builds a table from the clients in a snapshot, and adds any missing static client. The input comes
    /// from a disk or a peer and may be invalid, so clients that exceed `limits` are left out.
    pub fn restore<'a>(limits: Limits, clients: impl IntoIterator<Item = &'a Client<O>>) -> Self {
        let static_shards = u64::from(limits.residents).div_ceil(CLIENTS_PER_SHARD);
        let hashed_shards = u64::from(limits.sessions).div_ceil(CLIENTS_PER_SHARD).max(1).next_power_of_two();
        let shards = (0..static_shards + hashed_shards).map(|_| Shard::default()).collect();
        let mut table = Table { limits, open: 0, shards };

        for client in clients {
            let is_full = table.open == limits.sessions && !table.is_static(client.id);
            if !is_full && client.fits(limits.pipeline) {
                table.insert(client.clone());
            }
        }

        // `insert` keeps a static client that the snapshot had. A missing one has no activity yet: index 0.
        for client in 0..limits.residents {
            table.insert(Client::new(ClientId(client.into()), 0));
        }
        table
    }

    #[inline]
    fn is_static(&self, client: ClientId) -> bool {
        client.0 < u64::from(self.limits.residents)
    }

    /// Whether a non-static client has sent a command since it opened its session. The client's id gives the
    /// slot in which the session was opened.
    fn is_used(&self, client: &Client<O>) -> bool {
        let opened_at = client.id.0.saturating_sub(self.limits.residents.into());
        client.active > opened_at
    }

    /// The index of a client's shard. Non-static ids are slot numbers with an unknown pattern, so they are hashed
    /// (Knuth, *The Art of Computer Programming*, section 6.4: multiplicative hashing).
    #[inline]
    fn shard_of(&self, client: ClientId) -> usize {
        if self.is_static(client) {
            return (client.0 / CLIENTS_PER_SHARD) as usize;
        }

        let static_shards = u64::from(self.limits.residents).div_ceil(CLIENTS_PER_SHARD) as usize;
        let hashed_shards = self.shards.len() - static_shards;
        let hash = (client.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) as usize;
        static_shards + (hash & (hashed_shards - 1))
    }

    /// Adds a client, unless it is already present.
    fn insert(&mut self, client: Client<O>) {
        let shard = self.shard_of(client.id);
        let is_static = self.is_static(client.id);
        let is_added = self.shards[shard].insert(client);
        if is_added && !is_static {
            self.open += 1;
        }
    }

    /// Evicts one non-static session, which is found by a full scan. A session is unused if it has never sent
    /// a command. If at least an eighth of the sessions are unused (or one, with fewer than 16 sessions), the
    /// oldest unused one is evicted. So a client that keeps reopening its session, because the responses are
    /// lost, displaces at most that share. Otherwise the least recently active used session is evicted, so
    /// that clients that arrive together do not evict each other before their first command.
    fn evict(&mut self) -> Option<ClientId> {
        let all = self.shards.iter().flat_map(|shard| shard.iter());
        let sessions: Vec<&Client<O>> = all.filter(|client| !self.is_static(client.id)).collect();
        let unused = sessions.iter().filter(|client| !self.is_used(client)).count() as u32;
        let evicts_unused = unused >= (self.limits.sessions / 8).max(1);

        let victim = sessions.iter().min_by_key(|client| {
            let is_spared = if evicts_unused { self.is_used(client) } else { !self.is_used(client) };
            (is_spared, client.active, client.id)
        })?;
        let client = victim.id;

        let shard = self.shard_of(client);
        if self.shards[shard].remove(client) {
            self.open -= 1;
        }
        Some(client)
    }
}

/// The index of a static client in its shard.
#[inline]
fn static_index(resident: ClientId) -> usize {
    (resident.0 % CLIENTS_PER_SHARD) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stamp(client: u64, sequence: u64, acknowledged: u64) -> CommandId {
        CommandId {
            client: ClientId(client),
            sequence: Sequence(sequence),
            acknowledged: Sequence(acknowledged),
        }
    }

    fn table(residents: u32, sessions: u32, pipeline: u32) -> Table<u64> {
        Table::new(Limits { residents, sessions, pipeline })
    }

    #[test]
    fn a_duplicate_command_is_not_executed_and_gets_the_first_reply() {
        let mut table = table(1, 0, 4);
        let command = stamp(0, 0, 0);
        assert_eq!(table.known(&command), CommandStatus::New);
        assert_eq!(table.execute(0, &command, || 10), Ok(&10));
        assert_eq!(table.execute(1, &command, || panic!("executed twice")), Ok(&10));
        assert_eq!(table.known(&command), CommandStatus::Executed(&10));
    }

    #[test]
    fn pipelined_commands_execute_in_any_order_and_keep_separate_replies() {
        let mut table = table(1, 0, 3);
        for (index, sequence) in (0..).zip([2, 0, 1]) {
            assert_eq!(table.execute(index, &stamp(0, sequence, 0), || sequence * 10), Ok(&(sequence * 10)));
        }
        assert_eq!(table.execute(3, &stamp(0, 3, 0), || 30), Err(Refusal::TooFar));
        assert_eq!(table.execute(4, &stamp(0, 3, 2), || 30), Ok(&30));
        assert_eq!(table.execute(5, &stamp(0, 1, 0), || 11), Err(Refusal::Stale));
        assert_eq!(table.known(&stamp(0, 1, 0)), CommandStatus::Stale);
        assert_eq!(table.known(&stamp(0, 2, 0)), CommandStatus::Executed(&20));
    }

    #[test]
    fn out_of_range_acknowledgements_and_ids_are_harmless() {
        let mut table = table(1, 0, 2);
        assert_eq!(
            table.execute(0, &stamp(0, 0, u64::MAX), || 1),
            Ok(&1),
            "`acknowledged` is capped at `sequence`"
        );
        assert_eq!(table.execute(1, &stamp(0, u64::MAX, 0), || 2), Err(Refusal::TooFar));
        assert_eq!(table.execute(2, &stamp(0, u64::MAX, u64::MAX), || 3), Ok(&3));
        assert_eq!(table.execute(3, &stamp(7, 0, 0), || 4), Err(Refusal::NoSession));
    }

    #[test]
    fn clients_that_arrive_together_keep_their_sessions() {
        let mut table = table(0, 64, 1);
        let open = |table: &mut Table<u64>, index| table.open(index).expect("there is room").client;
        for index in 0..64 {
            let client = open(&mut table, 2 * index);
            assert_eq!(table.execute(2 * index + 1, &stamp(client.0, 0, 0), || 1), Ok(&1));
        }
        let (first, second) = (open(&mut table, 200), open(&mut table, 201));
        assert_eq!(table.execute(202, &stamp(first.0, 0, 0), || 2), Ok(&2));
        assert_eq!(table.execute(203, &stamp(second.0, 0, 0), || 3), Ok(&3));
        // A client that keeps opening new sessions displaces at most an eighth of the existing ones.
        let kept = (0..40).map(|again| open(&mut table, 300 + again)).last().expect("40 were opened");
        assert_eq!(table.execute(400, &stamp(first.0, 0, 0), || 0), Ok(&2));
        assert_eq!(table.execute(401, &stamp(kept.0, 0, 0), || 4), Ok(&4));
    }

    #[test]
    fn the_least_recently_active_session_is_evicted_and_static_clients_stay() {
        let mut table = table(2, 2, 1);
        let opened = |client, evicted: Option<u64>| {
            Ok(Opened { client: ClientId(client), evicted: evicted.map(ClientId) })
        };
        assert_eq!(table.open(0), opened(2, None));
        assert_eq!(table.open(1), opened(3, None));
        assert_eq!(table.execute(2, &stamp(2, 0, 0), || 5), Ok(&5));
        assert_eq!(table.open(3), opened(5, Some(3)));
        assert_eq!(table.execute(4, &stamp(3, 0, 0), || 6), Err(Refusal::NoSession));
        assert_eq!(table.execute(5, &stamp(2, 0, 0), || 7), Ok(&5), "a retry counts as activity");
        assert_eq!(table.open(6), opened(8, Some(5)));
        assert_eq!((table.len(), table.is_empty()), (4, false));
        let mut clients: Vec<_> = table.clients().map(|client| client.0).collect();
        clients.sort_unstable();
        assert_eq!(clients, [0, 1, 2, 8]);
    }

    #[test]
    fn repeated_opens_evict_no_session_in_use() {
        let mut table = table(1, 3, 1);
        let living: Vec<_> = (0..2).map(|index| table.open(index).expect("there is room").client).collect();
        let used = |table: &mut Table<u64>, index, sequence| {
            for client in &living {
                let stamp = CommandId { client: *client, ..stamp(0, sequence, sequence) };
                assert_eq!(table.execute(index, &stamp, || sequence), Ok(&sequence));
            }
        };
        used(&mut table, 2, 0);
        for index in 3..20 {
            let evicted = table.open(index).expect("sessions are allowed").evicted;
            assert!(
                evicted.is_none_or(|client| !living.contains(&client)),
                "{evicted:?} was evicted while in use"
            );
        }
        used(&mut table, 20, 1);
    }

    #[test]
    fn a_table_is_restored_from_its_chunks() {
        let mut table = table(3, 2000, 2);
        for index in 0..3000 {
            let client = table.open(index).expect("sessions are allowed").client;
            assert!(table.execute(index, &CommandId { client, ..stamp(0, 0, 0) }, || index).is_ok());
        }
        let view = table.view();
        assert!(table.execute(3000, &stamp(0, 0, 0), || 9).is_ok());
        assert!(view.chunks() > 1);
        let chunks: Vec<Vec<_>> = (0..=view.chunks()).map(|at| view.chunk(at).cloned().collect()).collect();
        assert_eq!(chunks.last(), Some(&Vec::new()), "nothing past the last chunk");
        let restored = Table::restore(view.limits(), chunks.iter().flatten());
        assert_eq!(restored, view);
        assert_ne!(restored, table, "a view does not change");
    }

    #[test]
    fn restore_drops_duplicates_and_clients_beyond_the_limits() {
        let mut donor = table(0, 3, 2);
        (0..3).for_each(|index| assert!(donor.open(index).is_ok()));
        assert!(donor.execute(3, &stamp(1, 1, 0), || 1).is_ok());
        let twice: Vec<_> = [0, 0].into_iter().flat_map(|at| donor.chunk(at)).collect();
        let limits = Limits { residents: 1, sessions: 1, pipeline: 1 };
        let restored = Table::restore(limits, twice);
        assert_eq!(restored.clients().collect::<Vec<_>>(), [ClientId(0), ClientId(2)]);
        assert_eq!(Table::<u64>::restore(limits, []), Table::new(limits));
    }
}
