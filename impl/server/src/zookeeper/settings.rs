//! The settings of the client port.

use super::auth::Authentication;
use crate::cluster::peers;
use std::time::Duration;

/// The defaults are at or above ZooKeeper's.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    /// 0 for as many as the limit on open files allows.
    pub(crate) max_connections: u32,
    /// 0 for no limit.
    pub(crate) max_connections_per_ip: u32,
    /// The longest request, without its length field. A longer one closes the connection.
    pub(crate) max_frame_bytes: u32,
    /// The time in which a handshake must arrive, and any other frame once it has begun. A closed connection gets as long for each
    /// write of its last replies.
    pub(crate) frame_timeout: Duration,
    /// The unanswered requests at which a connection is no longer read.
    pub(crate) max_outstanding: u32,
    /// The bytes of unanswered requests and unsent replies at which a connection is no longer read.
    pub(crate) max_buffered_bytes: u64,
    /// Like `max_outstanding`, for all connections together. Beyond it, each connection has one request at a time.
    pub(crate) max_total_outstanding: u32,
    /// Like `max_buffered_bytes`, for all connections together.
    pub(crate) max_total_buffered_bytes: u64,
    /// The bytes of unsent watch events at which a connection is closed. Other clients cause them, so they cannot be slowed down.
    pub(crate) max_event_bytes: u64,
    /// The identity to which no access list applies, as `user:digest`.
    pub(crate) super_digest: Option<String>,
    pub(crate) authentication: Authentication,
    /// If `reconfig` is enabled: the settings that decide which peer addresses it may name.
    pub(crate) reconfig: Option<peers::Settings>,
    /// The four-letter words that are answered; `*` for all.
    pub(crate) four_letter_words: Vec<String>,
    /// The path below which the admin port has its commands, without a slash at the end.
    pub(crate) commands_path: String,
    /// The settings of the rest of the server that `conf` shows, under ZooKeeper's names.
    pub(crate) shown: Vec<(String, String)>,
}

impl Settings {
    /// The configured or the default words. A read-only client asks `isro` to find a server that has a quorum.
    pub(crate) fn allowed_words(configured: Option<Vec<String>>, has_read_only_mode: bool) -> Vec<String> {
        let mut words = configured.unwrap_or_else(|| Settings::default().four_letter_words);
        if has_read_only_mode {
            words.push("isro".to_owned());
        }
        words
    }

    pub(super) fn shown_value(&self, key: &str) -> Option<&str> {
        self.shown.iter().find(|(name, _)| name == key).map(|(_, value)| value.as_str())
    }

    /// The bytes of large replies that the clients of one protocol may leave unread.
    pub(crate) fn reply_budget(&self) -> u64 {
        self.max_total_buffered_bytes.div_ceil(4)
    }
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            max_connections: 0,
            max_connections_per_ip: 2000,
            // ZooKeeper's `jute.maxbuffer`. Its Java client refuses longer replies, so a higher limit would admit unreadable nodes.
            max_frame_bytes: 0xf_ffff,
            frame_timeout: Duration::from_secs(20),
            max_outstanding: 4096,
            max_buffered_bytes: 8 << 20,
            max_total_outstanding: 65_536,
            max_total_buffered_bytes: 256 << 20,
            max_event_bytes: 64 << 20,
            super_digest: None,
            authentication: Authentication::default(),
            reconfig: None,
            // The others would show the addresses, sessions and paths of clients to anybody.
            four_letter_words: ["ruok", "srvr", "mntr", "conf", "envi", "isro"].map(str::to_owned).into(),
            commands_path: "/commands".to_owned(),
            shown: Vec::new(),
        }
    }
}
