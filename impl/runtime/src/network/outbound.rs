//! Sends messages to one peer, and reconnects.

use super::endpoint::{Endpoint, Stream, send};
use super::{DISPLACED, SILENCE_LIMIT, frame};
use quorate_machine::{NodeId, Plain};
use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{io, mem};
use tokio::io::AsyncReadExt;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

/// Further messages are dropped while this much waits for a peer.
const MAX_QUEUED_BYTES: usize = 64 << 20;

const MIN_BACKOFF: Duration = Duration::from_millis(20);
const MAX_BACKOFF: Duration = Duration::from_millis(320);

pub(crate) struct Link {
    endpoint: Arc<Endpoint>,
    peer: NodeId,
    state: Mutex<State>,
    queued: Notify,
}

#[derive(Default)]
struct State {
    frames: Vec<u8>,
    /// Why the last connection failed; `None` while one is open.
    problem: Option<String>,
}

impl Link {
    pub(super) fn new(endpoint: Arc<Endpoint>, peer: NodeId) -> Link {
        Link { endpoint, peer, state: Mutex::default(), queued: Notify::new() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic in a message's `Serialize` leaves the queue empty.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn problem(&self) -> Option<String> {
        self.state().problem.clone()
    }

    pub(super) fn push(&self, message: &impl Plain) {
        let frames = &mut self.state().frames;
        if frames.len() >= MAX_QUEUED_BYTES {
            return;
        }
        match frame::append(message, self.endpoint.max_message_bytes, frames) {
            Ok(()) => self.queued.notify_one(),
            Err(error) => tracing::error!("dropping a message to node {}: {error}", self.peer),
        }
    }

    pub(super) async fn run(self: Arc<Link>) {
        let mut backoff = MIN_BACKOFF;
        loop {
            let error = match timeout(SILENCE_LIMIT, self.endpoint.dial(self.peer)).await {
                Ok(Ok(stream)) => {
                    tracing::info!("connected to node {}", self.peer);
                    self.state().problem = None;
                    backoff = MIN_BACKOFF;
                    let Err(error) = self.transmit(stream).await;
                    error
                }
                Ok(Err(error)) => error,
                Err(elapsed) => elapsed.into(),
            };

            self.note_failure(&error);
            let is_displaced = error.kind() == io::ErrorKind::AlreadyExists;
            sleep(if is_displaced { self.endpoint.displaced_backoff } else { backoff }).await;
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
    }

    /// Drops the queued messages, which would be stale when the peer returns.
    fn note_failure(&self, error: &io::Error) {
        let address = &self.endpoint.members[usize::from(self.peer.0)];
        let problem = format!("cannot reach node {} at {address}: {error}", self.peer);
        if self.problem().as_ref() != Some(&problem) {
            tracing::warn!("{problem}");
        }
        *self.state() = State { frames: Vec::new(), problem: Some(problem) };
    }

    async fn transmit(&self, stream: Stream) -> io::Result<Infallible> {
        let (mut reader, mut writer) = tokio::io::split(stream);
        let keepalives = async {
            loop {
                if timeout(SILENCE_LIMIT, reader.read_u8()).await?? == DISPLACED {
                    let reason =
                        format!("another process has connected to it with the id {}", self.endpoint.id);
                    return Err(io::Error::new(io::ErrorKind::AlreadyExists, reason));
                }
            }
        };
        let messages = async {
            loop {
                self.queued.notified().await;
                let frames = mem::take(&mut self.state().frames);
                send(&mut writer, &frames).await?;
            }
        };

        tokio::select! {
            biased;
            failure = keepalives => failure,
            failure = messages => failure,
        }
    }
}
