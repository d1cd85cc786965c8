//! Byte streams over the world's messages.
//!
//! The program has one half of a pipe, and this module the other. Segments are numbered, so that a reader sees a prefix of
//! the written bytes on any network. Nothing is retransmitted: a lost segment stalls its direction.

use crate::packet::{End, Id, Segment};
use quorate::machine::NodeId;
use std::collections::BTreeMap;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    peer: NodeId,
    stream: Id,
    /// Whether this node opened the stream.
    is_client: bool,
}

#[derive(Default)]
struct Endpoint {
    /// `None` after a reset.
    pipe: Option<DuplexStream>,
    server: Option<u16>,
    sent: u32,
    has_finished: bool,
    received: u32,
    /// Segments that wait for an earlier one, by sequence number.
    waiting: BTreeMap<u32, Segment>,
}

/// The streams of one incarnation of a node.
#[derive(Default)]
pub(crate) struct Streams {
    endpoints: BTreeMap<Key, Endpoint>,
    resets: Vec<(NodeId, Segment)>,
}

impl Streams {
    pub(crate) fn connect(&mut self, peer: NodeId, stream: Id) -> DuplexStream {
        self.open(Key { peer, stream, is_client: true }, None)
    }

    fn open(&mut self, key: Key, server: Option<u16>) -> DuplexStream {
        let (ours, theirs) = tokio::io::duplex(usize::MAX);
        self.endpoints.insert(key, Endpoint { pipe: Some(ours), server, ..Endpoint::default() });
        theirs
    }

    /// Passes a segment to its reader. Returns the stream if it is new.
    pub(crate) fn receive(
        &mut self,
        incarnation: u16,
        peer: NodeId,
        segment: Segment,
    ) -> Option<DuplexStream> {
        let key = Key { peer, stream: segment.stream, is_client: !segment.is_from_client };
        if segment.end == Some(End::Reset) {
            self.endpoints.get_mut(&key)?.pipe = None;
            return None;
        }

        let is_new = !key.is_client && segment.server.is_none() && !self.endpoints.contains_key(&key);
        let accepted = is_new.then(|| self.open(key, Some(incarnation)));
        match self.endpoints.get_mut(&key) {
            Some(endpoint) if endpoint.is_for(&segment) => endpoint.receive(segment),
            _ => {
                let reset = Segment {
                    is_from_client: key.is_client,
                    bytes: Vec::new(),
                    end: Some(End::Reset),
                    ..segment
                };
                self.resets.push((peer, reset));
            }
        }
        accepted
    }

    /// Takes what the program has written, as one segment for each stream.
    pub(crate) fn flush(&mut self) -> Vec<(NodeId, Segment)> {
        let mut segments = std::mem::take(&mut self.resets);
        for (key, endpoint) in &mut self.endpoints {
            if let Some(segment) = endpoint.flush(*key) {
                segments.push((key.peer, segment));
            }
        }
        segments
    }
}

impl Endpoint {
    /// Whether both ends mean the same incarnation of the server, as far as they know it.
    fn is_for(&self, segment: &Segment) -> bool {
        self.server.zip(segment.server).is_none_or(|(ours, theirs)| ours == theirs)
    }

    fn receive(&mut self, segment: Segment) {
        let Some(pipe) = &mut self.pipe else { return };
        self.server = self.server.or(segment.server);
        self.waiting.insert(segment.sequence, segment);

        while let Some(next) = self.waiting.remove(&self.received) {
            self.received += 1;
            // The pipe is unbounded, so this fails only if the program has dropped its half.
            let _ = poll_once(pipe.write_all(&next.bytes));
            if next.end.is_some() {
                let _ = poll_once(pipe.shutdown());
            }
        }
    }

    fn flush(&mut self, key: Key) -> Option<Segment> {
        let pipe = self.pipe.as_mut().filter(|_| !self.has_finished)?;
        let mut bytes = Vec::new();
        while !self.has_finished
            && let Poll::Ready(read) = poll_once(pipe.read_buf(&mut bytes))
        {
            self.has_finished = !matches!(read, Ok(1..));
        }

        let is_opening = key.is_client && self.sent == 0;
        if bytes.is_empty() && !self.has_finished && !is_opening {
            return None;
        }

        let sequence = self.sent;
        self.sent += 1;
        let end = self.has_finished.then_some(End::Finish);
        Some(Segment {
            stream: key.stream,
            is_from_client: key.is_client,
            server: self.server,
            sequence,
            bytes,
            end,
        })
    }
}

fn poll_once<F: Future>(future: F) -> Poll<F::Output> {
    pin!(future).poll(&mut Context::from_waker(Waker::noop()))
}
