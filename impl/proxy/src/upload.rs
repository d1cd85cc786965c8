//! The body of a client's request.

use bytes::Bytes;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use std::{
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};
use tokio::time::{Sleep, sleep};

/// A body that fails if the client pauses for too long.
pub(crate) struct Upload {
    body: Incoming,
    timeout_ms: u32,
    pause: Option<Pin<Box<Sleep>>>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum UploadError {
    #[error("the request's body stalled")]
    Stalled,
    #[error("the request's body is malformed or incomplete")]
    Broken(#[source] hyper::Error),
}

impl Upload {
    pub(crate) fn new(body: Incoming, timeout_ms: u32) -> Upload {
        Upload { body, timeout_ms, pause: None }
    }
}

impl Body for Upload {
    type Data = Bytes;
    type Error = UploadError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, UploadError>>> {
        let Upload { body, timeout_ms, pause } = self.get_mut();
        let polled = Pin::new(body).poll_frame(context);
        if polled.is_ready() {
            *pause = None;
            return polled.map_err(UploadError::Broken);
        }
        let pause = pause.get_or_insert_with(|| Box::pin(sleep(Duration::from_millis((*timeout_ms).into()))));
        pause.as_mut().poll(context).map(|()| Some(Err(UploadError::Stalled)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
