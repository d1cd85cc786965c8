//! The timers of a connection between two servers.

/// The period of keepalives.
pub const BEAT_MS: u64 = 1_000;

/// A connection is considered dead after this many keepalive periods in which no data arrived.
pub const SILENT_BEATS: u32 = 5;

/// The time allowed for connecting to each address of a peer.
pub const CONNECT_TIMEOUT_MS: u64 = 2_000;

/// The first pause before a peer is dialed again. It doubles with each failure.
pub const FIRST_BACKOFF_MS: u64 = 20;

/// The maximum pause before a peer is dialed again.
pub const MAX_BACKOFF_MS: u64 = 1_000;
