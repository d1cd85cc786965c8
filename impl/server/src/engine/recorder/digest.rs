//! Stand-ins for users' data: digests of values and names, and the kinds of messages.

use quorate_core::node::Message;
use serde::Serialize;
use std::fmt::{self, Write};

/// Keyed by the cluster id, which all servers share and no recording holds.
#[derive(Clone, Copy)]
pub(super) struct Digests([u8; 32]);

impl Digests {
    pub(super) fn new(cluster: &[u8]) -> Digests {
        Digests(blake3::derive_key("quorated trace-events digests", cluster))
    }

    /// 64 bits, in hexadecimal.
    pub(super) fn of(self, value: &(impl Serialize + ?Sized)) -> String {
        let bytes = postcard::to_vec(value).expect("every message and entry has an encoding");
        blake3::keyed_hash(&self.0, &bytes).to_hex()[..16].to_owned()
    }

    /// The path with a digest for each name, so that a child's path still begins with its parent's.
    pub(super) fn path(self, path: &str) -> String {
        match path.strip_prefix('/') {
            Some("") => path.to_owned(),
            Some(names) => names.split('/').flat_map(|name| ["/".to_owned(), self.of(name)]).collect(),
            None => self.of(path),
        }
    }
}

/// The name of a message's variant, such as `Accept` or `Heartbeat`.
pub(super) fn kind_of(message: &Message) -> String {
    let mut name = FirstName(String::new());
    // The writer fails once it has the name, so no contents are formatted.
    let _ = match message.paxos() {
        Some((_, message)) => write!(name, "{message:?}"),
        None => write!(name, "{message:?}"),
    };
    name.0
}

/// Takes the first name that a derived `Debug` writes, apart from wrappers.
struct FirstName(String);

impl Write for FirstName {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if matches!(text, "Peer" | "PeerMessage" | "(" | "") {
            return Ok(());
        }

        self.0.push_str(text);
        Err(fmt::Error)
    }
}
