//! What hosted nodes send to each other.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A label shows this many bytes of a stream.
const SHOWN_BYTES: usize = 24;

/// Identifies a call or a stream between two nodes: how often its initiator had crashed, and a serial number.
pub(crate) type Id = (u16, u32);

/// A message of the world's network, as ghosts and traces see it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Packet<M, A> {
    /// A message of [`Io::send`](crate::Io::send).
    Message(M),
    /// A message of [`Io::call`](crate::Io::call), and the id of the call.
    Call(M, (u16, u32)),
    /// An answer, and the id of its call.
    Answer(A, (u16, u32)),
    /// A part of a byte stream.
    Segment(Segment),
    /// Tells a node that its sync with this number has completed. It never enters the network.
    Synced(u32),
}

impl<M: fmt::Debug, A: fmt::Debug> Packet<M, A> {
    /// The packet in a trace, without its wrapper.
    pub(crate) fn label(&self) -> String {
        match self {
            Packet::Message(message) => format!("{message:?}"),
            Packet::Call(message, (_, number)) => with_content(&format!("call {number}"), ": ", message),
            Packet::Answer(answer, (_, number)) => {
                with_content(&format!("the answer to call {number}"), ": ", answer)
            }
            Packet::Segment(segment) => segment.label(),
            Packet::Synced(number) => format!("the end of sync {number}"),
        }
    }
}

/// `words`, followed by `content` unless that is `()`.
pub(crate) fn with_content(words: &str, separator: &str, content: &dyn fmt::Debug) -> String {
    match format!("{content:?}").as_str() {
        "()" => words.to_owned(),
        content => format!("{words}{separator}{content}"),
    }
}

/// The bytes that one step writes to a stream, or the stream's end.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Segment {
    pub(crate) stream: Id,
    pub(crate) is_from_client: bool,
    /// The incarnation of the node that accepted the stream, if the sender knows it.
    pub(crate) server: Option<u16>,
    pub(crate) sequence: u32,
    pub(crate) bytes: Vec<u8>,
    pub(crate) end: Option<End>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum End {
    /// The sender will write no more.
    Finish,
    /// The sender has lost the stream in a crash.
    Reset,
}

impl Segment {
    /// Distinguishes its stream from the others between the same two nodes, whichever has opened them.
    pub(crate) fn stream_number(&self) -> u64 {
        let (incarnation, serial) = self.stream;
        (u64::from(self.is_from_client) << 48) | (u64::from(incarnation) << 32) | u64::from(serial)
    }

    fn label(&self) -> String {
        let (_, stream) = self.stream;
        let shown = self.bytes[..self.bytes.len().min(SHOWN_BYTES)].escape_ascii();
        let more = if self.bytes.len() > SHOWN_BYTES { "…" } else { "" };

        match self.end {
            Some(End::Reset) => format!("a reset of stream {stream}"),
            Some(End::Finish) if self.bytes.is_empty() => format!("the end of stream {stream}"),
            Some(End::Finish) => format!("the last bytes of stream {stream}: \"{shown}{more}\""),
            None => format!("bytes of stream {stream}: \"{shown}{more}\""),
        }
    }
}

impl fmt::Debug for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct(if self.is_from_client { "ToServer" } else { "ToClient" })
            .field("bytes", &self.bytes.escape_ascii().to_string())
            .field("end", &self.end)
            .field("stream", &self.stream)
            .field("sequence", &self.sequence)
            .field("server", &self.server)
            .finish()
    }
}
