//! Reads the body of an HTTP/2 response as it arrives, also while its client pauses.
//!
//! Flow control counts only data, but `h2` needs about 256 bytes for each frame that it holds. Merging the frames
//! keeps the memory of a stream of small messages near its window.

use super::liveness::Liveness;
use bytes::{Bytes, BytesMut};
use h2::{Reason, RecvStream};
use hyper::body::Frame;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use tokio::{sync::mpsc, task::JoinHandle};

const MAX_CHUNK_BYTES: usize = 64 << 10;

/// `None` is the end of a body without trailers.
type Next = Option<Result<Frame<Bytes>, h2::Error>>;

/// Dropping it cancels the rest of the body.
pub(super) struct Inbound {
    frames: mpsc::Receiver<Next>,
    task: JoinHandle<()>,
    pub(super) has_ended: bool,
}

impl Inbound {
    pub(super) fn start(stream: RecvStream, liveness: Arc<Liveness>) -> Inbound {
        let has_ended = stream.is_end_stream();
        let (sender, frames) = mpsc::channel(2);
        Inbound { frames, task: tokio::spawn(merge(stream, sender, liveness)), has_ended }
    }

    pub(super) fn poll_frame(&mut self, context: &mut Context<'_>) -> Poll<Next> {
        if self.has_ended {
            return Poll::Ready(None);
        }

        // If the task is cancelled by a shutdown, the body must not seem complete.
        let next = ready!(self.frames.poll_recv(context)).unwrap_or_else(|| Some(Err(Reason::CANCEL.into())));
        self.has_ended = !matches!(&next, Some(Ok(frame)) if frame.is_data());
        Poll::Ready(next)
    }
}

impl Drop for Inbound {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The window reopens only for data that is passed on, which bounds the buffer.
async fn merge(mut stream: RecvStream, frames: mpsc::Sender<Next>, liveness: Arc<Liveness>) {
    let mut buffer = BytesMut::new();
    let last = loop {
        tokio::select! {
            biased;
            data = stream.data() => match data {
                Some(Ok(data)) => {
                    liveness.record_frame();
                    buffer.extend_from_slice(&data);
                }
                Some(Err(error)) => break Err(error),
                None => break stream.trailers().await,
            },
            Ok(permit) = frames.reserve(), if !buffer.is_empty() => {
                let chunk = buffer.split_to(buffer.len().min(MAX_CHUNK_BYTES));
                let _ = stream.flow_control().release_capacity(chunk.len());
                permit.send(Some(Ok(Frame::data(chunk.freeze()))));
            }
        }
    };

    if !buffer.is_empty() {
        let _ = stream.flow_control().release_capacity(buffer.len());
        let _ = frames.send(Some(Ok(Frame::data(buffer.freeze())))).await;
    }
    let _ = frames.send(last.map(|trailers| trailers.map(Frame::trailers)).transpose()).await;
}
