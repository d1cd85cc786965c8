//! The memory of large replies that their clients have not read yet.
//!
//! Each protocol has a [`Budget`], each connection an [`Account`], and each large reply a [`Charge`].
//!
//! * While less than half of the budget is used, any reply may be built. Otherwise requests wait in turn.
//! * A reply that takes at most half of the free space need not wait, so huge replies do not hold up smaller ones.
//! * While a request waits, connections that hold replies and do not read are closed.

use bytes::Bytes;
use quorate_machine::Connection;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use tracing::warn;

/// A reply of up to this size is not charged, and never waits.
pub(crate) const SMALL_BYTES: u64 = 16 << 10;

/// In this time a client must read a sixteenth of a reply, and at least [`MIN_PROGRESS_BYTES`].
const GRACE: Duration = Duration::from_secs(2);
const MIN_PROGRESS_BYTES: u64 = 64 << 10;
/// The time between two searches for stalled connections.
const SWEEP_INTERVAL: Duration = Duration::from_millis(250);

/// Clones share the budget.
#[derive(Clone)]
pub(crate) struct Budget(Arc<Shared>);

struct Shared {
    limit: u64,
    ledger: Mutex<Ledger>,
    /// Held by the reservation that has waited longest.
    turn: tokio::sync::Mutex<()>,
    released: Notify,
}

#[derive(Default)]
struct Ledger {
    used: u64,
    next_id: u64,
    /// The oldest comes first.
    charges: BTreeMap<u64, Entry>,
    /// The sum of the charges of each kind.
    totals: BTreeMap<Kind, u64>,
    last_sweep: Option<Instant>,
    closed_connections: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// A reply that is being built.
    Reserved,
    /// A reply within a ZooKeeper session.
    Session(Connection),
    /// A buffer that many responses may share. It counts once.
    Buffer { address: usize, length: usize },
}

impl Kind {
    fn of(buffer: &Bytes) -> Kind {
        Kind::Buffer { address: buffer.as_ptr().addr(), length: buffer.len() }
    }

    /// The memory behind charges of this kind that sum to `total`.
    fn memory(self, total: u64) -> u64 {
        match self {
            Kind::Buffer { length, .. } => total.min(length as u64),
            Kind::Reserved | Kind::Session(_) => total,
        }
    }
}

struct Entry {
    kind: Kind,
    bytes: u64,
    socket: Arc<Socket>,
    /// When the client was last seen to make progress, and what it had read by then.
    progress_at: Instant,
    written: u64,
}

#[derive(Default)]
struct Socket {
    written: AtomicU64,
    close: Notify,
}

impl Ledger {
    fn total(&self, kind: Kind) -> u64 {
        self.totals.get(&kind).copied().unwrap_or(0)
    }

    fn set_total(&mut self, kind: Kind, total: u64) {
        self.used = self.used - kind.memory(self.total(kind)) + kind.memory(total);
        if total == 0 {
            self.totals.remove(&kind);
        } else {
            self.totals.insert(kind, total);
        }
    }

    fn remove(&mut self, id: u64) -> Option<Entry> {
        let entry = self.charges.remove(&id)?;
        self.set_total(entry.kind, self.total(entry.kind) - entry.bytes);
        Some(entry)
    }

    /// Closes connections that have made no progress for `grace`, longest first, until less than `target` is used.
    fn close_stalled(&mut self, target: u64, grace: Duration, now: Instant) {
        let mut stalled = Vec::new();
        for (id, entry) in &mut self.charges {
            let written = entry.socket.written.load(Relaxed);
            if written - entry.written >= MIN_PROGRESS_BYTES.max(entry.bytes / 16) {
                entry.written = written;
                entry.progress_at = now;
            }
            if entry.kind != Kind::Reserved && now - entry.progress_at >= grace {
                stalled.push((entry.progress_at, *id));
            }
        }
        stalled.sort_unstable();

        for (_, id) in stalled {
            if self.used < target {
                return;
            }
            if let Some(entry) = self.remove(id) {
                entry.socket.close.notify_one();
            }
        }
    }
}

impl Default for Budget {
    fn default() -> Budget {
        Budget::new(64 << 20)
    }
}

impl Budget {
    pub(crate) fn new(limit: u64) -> Budget {
        let turn = tokio::sync::Mutex::new(());
        Budget(Arc::new(Shared { limit, ledger: Mutex::default(), turn, released: Notify::new() }))
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.0.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn open_account(&self) -> Account {
        Account { budget: self.clone(), socket: Arc::default() }
    }

    pub(crate) fn used(&self) -> u64 {
        self.ledger().used
    }

    pub(crate) fn used_by(&self, connection: Connection) -> u64 {
        self.ledger().total(Kind::Session(connection))
    }

    /// The connections that were closed because they did not read.
    pub(crate) fn closed_connections(&self) -> u64 {
        self.ledger().closed_connections
    }

    /// Whether the request that has waited longest may be answered, whatever the size of its reply.
    pub(crate) fn has_room(&self) -> bool {
        self.used() < self.0.limit.div_ceil(2)
    }

    /// Whether a reply of this size may overtake those that wait.
    pub(crate) fn fits(&self, bytes: u64) -> bool {
        self.used() + 2 * bytes <= self.0.limit
    }

    /// Whether a reply that is already built may be sent at once.
    pub(crate) fn admits(&self, buffer: &Bytes) -> bool {
        let is_charged = self.ledger().total(Kind::of(buffer)) > 0;
        let is_next = self.0.turn.try_lock().is_ok();
        is_charged || self.fits(buffer.len() as u64) || (is_next && self.has_room())
    }

    /// Closes the connections that do not read. It is called while a request waits.
    pub(crate) fn make_room(&self, now: Instant) {
        let mut ledger = self.ledger();
        if ledger.last_sweep.is_none_or(|last| now - last >= SWEEP_INTERVAL) {
            ledger.last_sweep = Some(now);
            ledger.close_stalled(self.0.limit.div_ceil(2), GRACE, now);
        }
    }

    /// Returns once a charge has been released since the last call.
    pub(crate) async fn released(&self) {
        self.0.released.notified().await;
    }
}

/// The share of one connection. Clones share it.
#[derive(Clone)]
pub(crate) struct Account {
    pub(crate) budget: Budget,
    socket: Arc<Socket>,
}

impl Account {
    pub(crate) fn note_written(&self, bytes: usize) {
        self.socket.written.fetch_add(bytes as u64, Relaxed);
    }

    /// Returns when the connection must be closed.
    pub(crate) async fn evicted(&self) {
        self.socket.close.notified().await;

        self.budget.ledger().closed_connections += 1;
        warn!("closing a connection that does not read its replies, because other clients need the memory");
    }

    /// Charges a reply that the engine has admitted, unless it is small.
    pub(crate) fn charge_reply(&self, connection: Connection, bytes: u64) -> Option<Charge> {
        (bytes > SMALL_BYTES).then(|| self.charge(Kind::Session(connection), bytes))
    }

    /// Charges a buffer until the last clone of the result is dropped.
    ///
    /// The result of a write cannot wait for room. So at twice the limit, the slowest clients get no grace.
    pub(crate) fn charge_buffer(&self, buffer: Bytes) -> Bytes {
        let kind = Kind::of(&buffer);
        let ceiling = 2 * self.budget.0.limit;

        let mut ledger = self.budget.ledger();
        if ledger.used >= ceiling && ledger.total(kind) == 0 {
            ledger.close_stalled(ceiling, Duration::ZERO, Instant::now());
        }
        drop(ledger);

        let charge = self.charge(kind, buffer.len() as u64);
        Bytes::from_owner(ChargedBuffer { buffer, _charge: charge })
    }

    /// Waits until a reply of about this size may be built, and holds its place.
    pub(crate) async fn reserve(&self, bytes: u64) -> Charge {
        let budget = &self.budget;
        let in_turn = async {
            let _turn = budget.0.turn.lock().await;
            while !budget.has_room() {
                let _ = timeout(SWEEP_INTERVAL, budget.released()).await;
                budget.make_room(Instant::now());
            }
        };
        let overtaking = async {
            while !budget.fits(bytes) {
                sleep(GRACE).await;
            }
        };

        tokio::select! {
            () = in_turn => {}
            () = overtaking => {}
        }
        self.charge(Kind::Reserved, bytes)
    }

    fn charge(&self, kind: Kind, bytes: u64) -> Charge {
        let socket = Arc::clone(&self.socket);
        let written = socket.written.load(Relaxed);

        let mut ledger = self.budget.ledger();
        let id = ledger.next_id;
        ledger.next_id += 1;
        ledger.charges.insert(id, Entry { kind, bytes, socket, progress_at: Instant::now(), written });

        let total = ledger.total(kind) + bytes;
        ledger.set_total(kind, total);
        Charge { budget: self.budget.clone(), id }
    }
}

/// The memory of one reply, until this is dropped.
pub(crate) struct Charge {
    budget: Budget,
    id: u64,
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.budget.ledger().remove(self.id);
        self.budget.0.released.notify_one();
    }
}

struct ChargedBuffer {
    buffer: Bytes,
    _charge: Charge,
}

impl AsRef<[u8]> for ChargedBuffer {
    fn as_ref(&self) -> &[u8] {
        &self.buffer
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::pin::pin;
    use std::task::{Context, Waker};

    const MIB: u64 = 1 << 20;

    fn buffer(bytes: u64) -> Bytes {
        vec![0; bytes as usize].into()
    }

    fn is_evicted(account: &Account) -> bool {
        pin!(account.evicted()).poll(&mut Context::from_waker(Waker::noop())).is_ready()
    }

    #[test]
    fn a_shared_buffer_counts_once_until_its_last_reader_is_done() {
        let budget = Budget::new(MIB);
        let shared = buffer(MIB);
        let first = budget.open_account().charge_buffer(shared.clone());
        assert!(budget.admits(&shared));
        assert!(!budget.admits(&buffer(MIB)));

        let second = budget.open_account().charge_buffer(shared);
        assert_eq!(budget.used(), MIB);
        drop(first);
        assert_eq!(budget.used(), MIB);
        drop(second);
        assert_eq!(budget.used(), 0);
    }

    #[test]
    fn only_clients_that_read_too_little_are_closed_and_only_after_the_grace() {
        let start = Instant::now();
        let budget = Budget::new(2 * MIB);
        let accounts = [(); 3].map(|()| budget.open_account());
        let _replies = accounts.each_ref().map(|account| account.charge_buffer(buffer(MIB)));

        budget.make_room(start + GRACE / 2);
        assert_eq!(budget.used(), 3 * MIB);

        accounts[0].note_written(100_000);
        accounts[1].note_written(100);
        budget.make_room(Instant::now() + GRACE);
        assert_eq!(accounts.each_ref().map(is_evicted), [false, true, true]);
    }

    #[test]
    fn replies_that_cannot_wait_stay_within_twice_the_limit() {
        let budget = Budget::new(MIB);
        let accounts = [(); 4].map(|()| budget.open_account());
        let _replies = accounts.each_ref().map(|account| account.charge_buffer(buffer(MIB)));

        assert_eq!(budget.used(), 2 * MIB);
        assert_eq!(accounts.each_ref().map(is_evicted), [true, true, false, false]);
    }
}
