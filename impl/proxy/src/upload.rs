//! The body of a client's request.

use crate::client::Client;
use bytes::Bytes;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use std::{
    pin::Pin,
    sync::{Arc, Weak},
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::time::{Sleep, sleep};

/// A body that fails if the client pauses for too long before the response begins. After that, the connection's
/// timeout applies, for which data in either direction counts.
pub(crate) struct Upload {
    body: Incoming,
    client: Weak<Client>,
    unanswered: Weak<Unanswered>,
    timeout: Duration,
    /// Runs while the client sends nothing.
    stall_timer: Option<Pin<Box<Sleep>>>,
}

/// Exists until the response to an upload begins.
pub(crate) struct Unanswered;

#[derive(Debug, thiserror::Error)]
pub(crate) enum UploadError {
    #[error("the request's body stalled")]
    Stalled,
    #[error("the request's body is malformed or incomplete")]
    Broken(#[source] hyper::Error),
}

impl Upload {
    pub(crate) fn new(
        body: Incoming,
        client: &Arc<Client>,
        timeout: Duration,
    ) -> (Upload, Option<Arc<Unanswered>>) {
        let mut upload =
            Upload { body, client: Weak::new(), unanswered: Weak::new(), timeout, stall_timer: None };
        if upload.is_end_stream() {
            return (upload, None);
        }

        let unanswered = Arc::new(Unanswered);
        upload.client = Arc::downgrade(client);
        upload.unanswered = Arc::downgrade(&unanswered);
        (upload, Some(unanswered))
    }
}

impl Body for Upload {
    type Data = Bytes;
    type Error = UploadError;

    /// Passes a frame on, or fails once the client has sent nothing for the whole timeout.
    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, UploadError>>> {
        let polled = Pin::new(&mut self.body).poll_frame(context);
        if polled.is_ready() {
            self.stall_timer = None;
            if let Some(client) = self.client.upgrade() {
                client.advance();
            }
            return polled.map_err(UploadError::Broken);
        }

        if self.unanswered.strong_count() == 0 {
            return Poll::Pending;
        }

        let timeout = self.timeout;
        let timer = self.stall_timer.get_or_insert_with(|| Box::pin(sleep(timeout)));
        ready!(timer.as_mut().poll(context));
        Poll::Ready(Some(Err(UploadError::Stalled)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
