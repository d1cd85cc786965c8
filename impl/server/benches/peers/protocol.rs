//! What the load generator needs of a wire protocol.

use anyhow::Result;

/// The value of an ordinary write.
pub(crate) const VALUE: [u8; 100] = [b'v'; 100];

pub(crate) static LARGE_VALUE: [u8; 100_000] = [b'v'; 100_000];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Request {
    Create,
    CreateEphemeral,
    /// Replaces the value of a key that exists.
    Write,
    /// Like `Write`, with this many bytes of [`LARGE_VALUE`].
    WriteLarge(usize),
    /// Reads a value from the state of the connected server.
    Read,
    /// Lists the children of a node.
    List,
    /// Ends the session.
    Close,
}

/// The client's side of one connection, without its socket. Bytes to send are appended to `output`.
pub(crate) trait Protocol: Send {
    /// Begins the connection. Returns the id of the reply that must arrive before the first request, if there is one.
    fn open(&mut self, output: &mut Vec<u8>) -> Option<u32>;

    /// Encodes a request, and returns the id of its reply. Returns `None` if the protocol needs no such request.
    fn send(&mut self, request: Request, key: &str, output: &mut Vec<u8>) -> Option<u32>;

    /// Handles the first frame of `input`, and returns it; `None` if it is incomplete.
    ///
    /// # Errors
    /// If a request has failed. Only successes may be counted.
    fn receive(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<Option<Frame>>;
}

pub(crate) struct Frame {
    pub(crate) bytes: usize,
    /// The id of the reply that this frame completes.
    pub(crate) reply: Option<u32>,
}
