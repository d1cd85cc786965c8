//! The bodies of streamed requests and responses.

use crate::shared::{Lease, lock};
use bytes::{Buf, Bytes};
use http::HeaderMap;
use http_body::{Body, Frame, SizeHint};
use std::{
    fmt,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, ready},
};
use tokio::time::Instant;
use tower::BoxError;

/// The most bytes of an idempotent request's body that are kept for a retry.
const MAX_REPLAY_BYTES: usize = 64 << 10;

/// How far a client has got with its request body.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The host is waiting for the client.
    Starved,
    /// The host took its last frame at this time.
    Moved(Instant),
    /// The client's body ended with an error.
    Failed,
}

pub(crate) type Upload = Arc<Mutex<Progress>>;

/// The body of a request, as a host of an [`HttpBalance`](crate::HttpBalance) gets it.
///
/// It streams the client's body `B`. The request can be retried until a host has read more than 64 KiB, or
/// anything at all if the request is not idempotent.
pub struct Replay<B> {
    /// `None` for an empty body.
    recording: Option<Arc<Mutex<Recording<B>>>>,
    /// The attempt that reads this value; `None` for the spare from which retries are copied.
    attempt: Option<u32>,
    /// The number of recorded bytes that this attempt has read.
    offset: usize,
    is_over: bool,
}

struct Recording<B> {
    /// `None` once it has ended.
    source: Option<Pin<Box<B>>>,
    /// All data so far; `None` once that exceeds `limit`.
    data: Option<Vec<u8>>,
    trailers: Option<HeaderMap>,
    limit: usize,
    /// The only attempt that may still read.
    attempt: u32,
    upload: Upload,
}

impl<B> Replay<B> {
    pub(crate) fn new(body: B, is_idempotent: bool) -> (Self, Option<Upload>)
    where
        B: Body,
    {
        let upload = (!body.is_end_stream()).then(|| Arc::new(Mutex::new(Progress::Moved(Instant::now()))));
        let recording = upload.clone().map(|upload| {
            let source = Some(Box::pin(body));
            let limit = if is_idempotent { MAX_REPLAY_BYTES } else { 0 };
            Arc::new(Mutex::new(Recording {
                source,
                data: Some(Vec::new()),
                trailers: None,
                limit,
                attempt: 0,
                upload,
            }))
        });
        (Replay { recording, attempt: Some(0), offset: 0, is_over: false }, upload)
    }

    /// A copy of an attempt's body is a spare. A copy of a spare starts the next attempt, and cuts off the last.
    pub(crate) fn copy(&self) -> Option<Self> {
        let mut attempt = None;
        if let (Some(recording), None) = (&self.recording, self.attempt) {
            let mut recording = lock(recording);
            recording.data.as_ref()?;
            recording.attempt += 1;
            attempt = Some(recording.attempt);
            if let progress @ Progress::Starved = &mut *lock(&recording.upload) {
                *progress = Progress::Moved(Instant::now());
            }
        }
        Some(Replay { recording: self.recording.clone(), attempt, offset: 0, is_over: false })
    }
}

impl<B: Body<Error: Into<BoxError>>> Recording<B> {
    fn after(&self, offset: usize) -> &[u8] {
        self.data.as_ref().and_then(|data| data.get(offset..)).unwrap_or_default()
    }

    /// Reads and records the client's next data.
    fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<Bytes>, BoxError>> {
        let Some(source) = &mut self.source else { return Poll::Ready(Ok(None)) };
        let polled = source.as_mut().poll_frame(context);
        *lock(&self.upload) = match polled {
            Poll::Pending => Progress::Starved,
            Poll::Ready(Some(Err(_))) => Progress::Failed,
            Poll::Ready(_) => Progress::Moved(Instant::now()),
        };

        let frame = ready!(polled).transpose().inspect_err(|_| self.data = None).map_err(Into::into)?;
        match frame.map(Frame::into_data) {
            Some(Ok(mut data)) => {
                let bytes = data.copy_to_bytes(data.remaining());
                self.data.take_if(|kept| kept.len() + bytes.len() > self.limit);
                for kept in self.data.iter_mut() {
                    kept.extend_from_slice(&bytes);
                }
                return Poll::Ready(Ok(Some(bytes)));
            }
            Some(Err(frame)) => self.trailers = frame.into_trailers().ok(),
            None => {}
        }

        self.source = None;
        Poll::Ready(Ok(None))
    }
}

impl<B: Body<Error: Into<BoxError>>> Body for Replay<B> {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let Replay { recording: Some(recording), attempt, offset, is_over: is_over @ false } = self.get_mut()
        else {
            return Poll::Ready(None);
        };

        let mut recording = lock(recording);
        if *attempt != Some(recording.attempt) {
            return Poll::Ready(Some(Err("the request has moved to another host".into())));
        }

        let data = match recording.after(*offset) {
            [] => ready!(recording.poll_data(context))?,
            recorded => Some(Bytes::copy_from_slice(recorded)),
        };
        *offset = recording.after(0).len();
        *is_over = data.is_none();
        Poll::Ready(data.map(Frame::data).or_else(|| recording.trailers.clone().map(Frame::trailers)).map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        self.recording.is_none() || self.is_over
    }

    fn size_hint(&self) -> SizeHint {
        let Some(recording) = self.recording.as_deref().map(lock) else { return SizeHint::with_exact(0) };
        let rest = recording.source.as_ref().map_or(Some(0), |source| source.size_hint().exact());
        // HTTP/1.1 can send trailers only with a body of unknown length.
        let rest = rest.filter(|_| recording.trailers.is_none());
        rest.map_or_else(SizeHint::new, |rest| {
            SizeHint::with_exact(rest + recording.after(self.offset).len() as u64)
        })
    }
}

impl<B> fmt::Debug for Replay<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replay").field("attempt", &self.attempt).finish_non_exhaustive()
    }
}

pin_project_lite::pin_project! {
    /// The body of a response. Its request counts towards the host's load and limit until the body ends or is
    /// dropped. After `101 Switching Protocols`, keep it unread for as long as the connection is in use.
    #[derive(Debug)]
    pub struct Tracked<B> {
        #[pin]
        body: B,
        lease: Option<Lease>,
    }
}

impl<B> Tracked<B> {
    pub(crate) fn new(body: B, lease: Option<Lease>) -> Self {
        Tracked { body, lease }
    }

    /// The host's body.
    pub fn get_ref(&self) -> &B {
        &self.body
    }
}

impl<B: Body> Body for Tracked<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let mut this = self.project();
        let frame = ready!(this.body.as_mut().poll_frame(context));
        if !matches!(frame, Some(Ok(_))) || this.body.is_end_stream() {
            *this.lease = None;
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
