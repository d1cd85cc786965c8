//! The open connections, with what the limits, the four-letter words and the metrics need to know of them.

use super::settings::Settings;
use crate::engine::replies::{Account, Budget};
use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};
use tracing::warn;

/// Each kind of fault is logged at most once in this time, so that clients cannot flood the log.
const LOG_INTERVAL: Duration = Duration::from_secs(1);

/// Something that went wrong with a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fault {
    Accept,
    ConnectionLimit,
    Oversized,
    Malformed,
    Timeout,
    EventBacklog,
    Authentication,
    Sasl,
    Tls,
    UnknownOpcode,
}

/// The label of each [`Fault`] in the metrics.
const LABELS: [&str; Fault::UnknownOpcode as usize + 1] = [
    "accept",
    "connection_limit",
    "oversized",
    "malformed",
    "timeout",
    "event_backlog",
    "authentication",
    "sasl",
    "tls",
    "unknown_opcode",
];

/// The unanswered requests and the buffered bytes of one or more connections.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Load {
    pub(super) requests: u64,
    pub(super) bytes: u64,
}

/// The frames of connections, and the latencies of their requests.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Traffic {
    pub(super) received: u64,
    pub(super) sent: u64,
    pub(super) received_bytes: u64,
    pub(super) sent_bytes: u64,
    answered: u64,
    total: Duration,
    min: Option<Duration>,
    max: Duration,
}

impl Traffic {
    pub(super) fn record(&mut self, latency: Duration) {
        self.add(&Traffic {
            answered: 1,
            total: latency,
            min: Some(latency),
            max: latency,
            ..Traffic::default()
        });
    }

    fn add(&mut self, other: &Traffic) {
        self.received += other.received;
        self.sent += other.sent;
        self.received_bytes += other.received_bytes;
        self.sent_bytes += other.sent_bytes;
        self.answered += other.answered;
        self.total += other.total;
        self.min = self.min.into_iter().chain(other.min).min();
        self.max = self.max.max(other.max);
    }

    /// The least, the mean and the greatest latency, in milliseconds.
    pub(super) fn latencies_ms(&self) -> (u128, f64, u128) {
        let mean = self.total.as_secs_f64() * 1e3 / self.answered.max(1) as f64;
        (self.min.unwrap_or_default().as_millis(), mean, self.max.as_millis())
    }
}

/// The last request that was answered.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastReply {
    pub(super) opcode: i32,
    pub(super) xid: i32,
    pub(super) zxid: u64,
    pub(super) sent_at: Instant,
    pub(super) latency: Duration,
}

/// The changing facts about one connection.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Activity {
    /// The session, with its timeout in milliseconds.
    pub(super) session: Option<(u64, u32)>,
    pub(super) load: Load,
    pub(super) traffic: Traffic,
    pub(super) last: Option<LastReply>,
    /// Whether back-pressure keeps the connection from being read.
    pub(super) is_paused: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    pub(super) peer: SocketAddr,
    /// Whether it came to the port that requires TLS.
    pub(super) is_secure: bool,
    pub(super) established: SystemTime,
    pub(super) activity: Activity,
}

/// The table of connections. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Table {
    rows: Arc<Mutex<Rows>>,
    pub(crate) replies: Budget,
}

#[derive(Default)]
struct Rows {
    next: u64,
    open: BTreeMap<u64, Entry>,
    per_ip: BTreeMap<IpAddr, u32>,
    /// The sum over the open connections.
    load: Load,
    /// The sum over the closed connections.
    closed: Traffic,
    /// Indexed by [`Fault`].
    faults: [FaultCounter; LABELS.len()],
}

#[derive(Clone, Copy, Default)]
struct FaultCounter {
    count: u64,
    last_logged: Option<Instant>,
}

impl Rows {
    /// The name and value of a setting that forbids another connection from this address.
    fn reached_limit(&self, ip: IpAddr, settings: &Settings) -> Option<(&'static str, u32)> {
        let is_reached = |limit: u32, count: u32| limit != 0 && count >= limit;
        let from_ip = self.per_ip.get(&ip).copied().unwrap_or(0);

        if is_reached(settings.max_connections, self.open.len() as u32) {
            Some(("max_connections", settings.max_connections))
        } else if is_reached(settings.max_connections_per_ip, from_ip) {
            Some(("max_connections_per_ip", settings.max_connections_per_ip))
        } else {
            None
        }
    }

    fn replace_load(&mut self, old: Load, new: Load) {
        self.load.requests = self.load.requests - old.requests + new.requests;
        self.load.bytes = self.load.bytes - old.bytes + new.bytes;
    }
}

impl Table {
    pub(crate) fn new(replies: Budget) -> Table {
        Table { rows: Arc::default(), replies }
    }

    fn rows(&self) -> MutexGuard<'_, Rows> {
        self.rows.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Enters a new connection, unless a limit is reached.
    pub(super) fn admit(&self, peer: SocketAddr, is_secure: bool, settings: &Settings) -> Option<Row> {
        // An IPv4 client on an IPv6 socket counts under its IPv4 address.
        let peer = SocketAddr::new(peer.ip().to_canonical(), peer.port());
        let mut rows = self.rows();
        if let Some((name, limit)) = rows.reached_limit(peer.ip(), settings) {
            // Reporting takes the lock again.
            drop(rows);
            self.report(
                Fault::ConnectionLimit,
                Some(peer),
                format_args!("refused a client: {name} is {limit}"),
            );
            return None;
        }

        let id = rows.next;
        rows.next += 1;
        *rows.per_ip.entry(peer.ip()).or_default() += 1;
        rows.open.insert(
            id,
            Entry { peer, is_secure, established: SystemTime::now(), activity: Activity::default() },
        );
        Some(Row { table: self.clone(), id, peer, account: self.replies.open_account() })
    }

    /// Counts a fault, and logs it. A text of the client must be escaped.
    pub(super) fn report(&self, fault: Fault, client: Option<SocketAddr>, message: fmt::Arguments<'_>) {
        let mut rows = self.rows();
        let counter = &mut rows.faults[fault as usize];
        counter.count += 1;

        if counter.last_logged.is_none_or(|time| time.elapsed() >= LOG_INTERVAL) {
            counter.last_logged = Some(Instant::now());
            warn!(client = client.map(tracing::field::display), count = counter.count, "{message}");
        }
    }

    pub(super) fn entries(&self) -> Vec<Entry> {
        self.rows().open.values().copied().collect()
    }

    /// The client's address for each session that is connected to this server.
    pub(crate) fn clients(&self) -> BTreeMap<u64, SocketAddr> {
        self.rows().open.values().filter_map(|entry| Some((entry.activity.session?.0, entry.peer))).collect()
    }

    pub(super) fn connections(&self) -> u64 {
        self.rows().open.len() as u64
    }

    pub(super) fn count(&self, fault: Fault) -> u64 {
        self.rows().faults[fault as usize].count
    }

    /// The traffic of all connections since the start.
    pub(super) fn traffic(&self) -> Traffic {
        let rows = self.rows();
        let mut traffic = rows.closed;
        for entry in rows.open.values() {
            traffic.add(&entry.activity.traffic);
        }
        traffic
    }

    /// The count of each kind of fault, by its label.
    pub(crate) fn faults(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        LABELS.into_iter().zip(self.rows().faults.map(|counter| counter.count))
    }

    /// The bytes of unanswered requests and of unsent replies and events.
    pub(crate) fn buffered_bytes(&self) -> u64 {
        self.rows().load.bytes
    }

    /// The connections that back-pressure keeps from being read.
    pub(crate) fn paused(&self) -> u64 {
        self.rows().open.values().filter(|entry| entry.activity.is_paused).count() as u64
    }
}

/// The place of one connection in the table. Dropping it removes the connection.
pub(super) struct Row {
    table: Table,
    id: u64,
    pub(super) peer: SocketAddr,
    pub(super) account: Account,
}

impl Row {
    pub(super) fn update(&self, activity: Activity) {
        let mut rows = self.table.rows();
        let Some(entry) = rows.open.get_mut(&self.id) else { return };
        let old = std::mem::replace(&mut entry.activity, activity).load;
        rows.replace_load(old, activity.load);
    }

    /// The load of all other connections.
    pub(super) fn other_load(&self) -> Load {
        let rows = self.table.rows();
        let own = rows.open.get(&self.id).map(|entry| entry.activity.load).unwrap_or_default();
        Load { requests: rows.load.requests - own.requests, bytes: rows.load.bytes - own.bytes }
    }

    pub(super) fn report(&self, fault: Fault, message: fmt::Arguments<'_>) {
        self.table.report(fault, Some(self.peer), message);
    }
}

impl Drop for Row {
    /// Removes the connection and its load, and keeps its traffic in the totals.
    fn drop(&mut self) {
        let mut rows = self.table.rows();
        let Some(entry) = rows.open.remove(&self.id) else { return };
        rows.replace_load(entry.activity.load, Load::default());
        rows.closed.add(&entry.activity.traffic);

        match rows.per_ip.get_mut(&self.peer.ip()) {
            Some(count) if *count > 1 => *count -= 1,
            _ => {
                rows.per_ip.remove(&self.peer.ip());
            }
        }
    }
}
