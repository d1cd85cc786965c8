//! The bodies of streamed requests and responses.

use crate::{
    grpc,
    shared::{Lease, Report, lock},
};
use bytes::{Buf, Bytes};
use http::{HeaderMap, Version};
use http_body::{Body, Frame, SizeHint};
use quorate_core::balance::Ending;
use std::{
    fmt,
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, ready},
};
use tokio::time::Instant;
use tower::BoxError;

/// The most bytes of a request's body that are kept for a retry.
const MAX_REPLAY_BYTES: usize = 64 << 10;

/// The same for HTTP/2, where much of a body may have been sent before the host declines its stream.
const MAX_HTTP2_REPLAY_BYTES: usize = 1 << 20;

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
/// 1 MiB if the request's version is HTTP/2.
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
    /// The body for the first attempt, which has number 0. Unless it is empty, a handle on its
    /// progress comes with it.
    pub(crate) fn new(body: B, version: Version) -> (Self, Option<Upload>)
    where
        B: Body,
    {
        if body.is_end_stream() {
            return (Replay::from_start(None, Some(0)), None);
        }

        let upload = Arc::new(Mutex::new(Progress::Moved(Instant::now())));
        let recording = Arc::new(Mutex::new(Recording {
            source: Some(Box::pin(body)),
            data: Some(Vec::new()),
            trailers: None,
            limit: if version == Version::HTTP_2 { MAX_HTTP2_REPLAY_BYTES } else { MAX_REPLAY_BYTES },
            attempt: 0,
            upload: Arc::clone(&upload),
        }));
        (Replay::from_start(Some(recording), Some(0)), Some(upload))
    }

    fn from_start(recording: Option<Arc<Mutex<Recording<B>>>>, attempt: Option<u32>) -> Self {
        Replay { recording, attempt, offset: 0, is_over: false }
    }

    /// Copying an attempt's body gives a spare, which is never read. Copying the spare gives the
    /// body of the next attempt, and makes further reads of the previous one fail. `None` if too
    /// much has been read for a replay.
    pub(crate) fn copy(&self) -> Option<Self> {
        let is_spare = self.attempt.is_none();
        let attempt = match &self.recording {
            Some(recording) if is_spare => Some(lock(recording).begin_attempt()?),
            _ => None,
        };
        Some(Replay::from_start(self.recording.clone(), attempt))
    }
}

impl<B> Recording<B> {
    /// Hands the body to the next attempt, and returns its number. `None` if the body cannot be replayed.
    fn begin_attempt(&mut self) -> Option<u32> {
        let can_replay = self.data.is_some();
        if !can_replay {
            return None;
        }

        // The new host is not waiting for the client yet, so its timeouts must run.
        let mut progress = lock(&self.upload);
        if *progress == Progress::Starved {
            *progress = Progress::Moved(Instant::now());
        }

        self.attempt += 1;
        Some(self.attempt)
    }

    /// Keeps the bytes for a retry, or gives up the recording if they exceed its limit.
    fn record(&mut self, bytes: &[u8]) {
        match &mut self.data {
            Some(data) if data.len() + bytes.len() <= self.limit => data.extend_from_slice(bytes),
            _ => self.data = None,
        }
    }

    fn recorded_from(&self, offset: usize) -> &[u8] {
        self.data.as_ref().and_then(|data| data.get(offset..)).unwrap_or_default()
    }
}

impl<B: Body<Error: Into<BoxError>>> Recording<B> {
    /// Reads and records the client's next data. `None` is the end of the data.
    fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<Bytes>, BoxError>> {
        let Some(source) = &mut self.source else { return Poll::Ready(Ok(None)) };
        let polled = source.as_mut().poll_frame(context);
        *lock(&self.upload) = match polled {
            Poll::Pending => Progress::Starved,
            Poll::Ready(Some(Err(_))) => Progress::Failed,
            Poll::Ready(_) => Progress::Moved(Instant::now()),
        };

        let frame = match ready!(polled) {
            Some(Ok(frame)) => frame,
            Some(Err(error)) => {
                // A broken body must not be replayed.
                self.data = None;
                return Poll::Ready(Err(error.into()));
            }
            None => {
                self.source = None;
                return Poll::Ready(Ok(None));
            }
        };

        match frame.into_data() {
            Ok(mut data) => {
                let bytes = data.copy_to_bytes(data.remaining());
                self.record(&bytes);
                Poll::Ready(Ok(Some(bytes)))
            }
            Err(last_frame) => {
                self.trailers = last_frame.into_trailers().ok();
                self.source = None;
                Poll::Ready(Ok(None))
            }
        }
    }
}

impl<B: Body<Error: Into<BoxError>>> Body for Replay<B> {
    type Data = Bytes;
    type Error = BoxError;

    /// Yields the recorded data, then the rest of the client's body, then its trailers. Fails once
    /// a later attempt has taken the body over.
    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let this = self.get_mut();
        let mut recording = match &this.recording {
            Some(recording) if !this.is_over => lock(recording),
            _ => return Poll::Ready(None),
        };
        if this.attempt != Some(recording.attempt) {
            return Poll::Ready(Some(Err("the request has moved to another host".into())));
        }

        // Once the spare is gone, no retry can follow.
        if this.recording.as_ref().is_some_and(|shared| Arc::strong_count(shared) == 1) {
            recording.limit = 0;
        }

        // A retry first gets what earlier attempts have read.
        let data = match recording.recorded_from(this.offset) {
            [] => ready!(recording.poll_data(context))?,
            recorded => Some(Bytes::copy_from_slice(recorded)),
        };
        this.offset = recording.data.as_ref().map_or(0, Vec::len);
        this.is_over = data.is_none();

        let frame = match data {
            Some(data) => Some(Frame::data(data)),
            None => recording.trailers.clone().map(Frame::trailers),
        };
        Poll::Ready(frame.map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        self.recording.is_none() || self.is_over
    }

    /// The recorded bytes still to replay plus those that the client has yet to send, if that
    /// number is known.
    fn size_hint(&self) -> SizeHint {
        let Some(recording) = self.recording.as_deref().map(lock) else { return SizeHint::with_exact(0) };

        let to_replay = recording.recorded_from(self.offset).len() as u64;
        let unread = match &recording.source {
            Some(source) => source.size_hint().exact(),
            None => Some(0),
        };

        match unread {
            // HTTP/1.1 can send trailers only with a body of unknown length.
            Some(unread) if recording.trailers.is_none() => SizeHint::with_exact(to_replay + unread),
            _ => SizeHint::new(),
        }
    }
}

impl<B> fmt::Debug for Replay<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replay").field("attempt", &self.attempt).finish_non_exhaustive()
    }
}

/// An attempt whose response has begun well. Dropping it reports what is still unreported.
pub(crate) struct Verdict {
    pub(crate) balancer: AssertUnwindSafe<Arc<dyn Report>>,
    pub(crate) lease: Lease,
    pub(crate) upload: Option<Upload>,
    pub(crate) is_grpc: bool,
    /// The ending, unless the body says otherwise. So a stream that its client ends counts as answered.
    pub(crate) unreported: Option<Ending>,
}

impl Verdict {
    fn report(&mut self, ending: Ending, cause: Option<&str>) {
        self.unreported = None;
        self.balancer.report(&self.lease, ending, cause);
    }

    fn read_trailers(&mut self, trailers: &HeaderMap) {
        if let Some(code) = grpc::status(trailers).filter(|code| self.is_grpc && *code != 0) {
            self.report(Ending::of_grpc_status(code), Some(&format!("gRPC status {code}")));
        }
    }

    /// Blames the host for a broken body, unless the client's own body has stalled or broken.
    fn break_off(&mut self) {
        let progress = self.upload.as_deref().map(|upload| *lock(upload));
        if !matches!(progress, Some(Progress::Starved | Progress::Failed)) {
            self.report(Ending::Disconnected, Some("the response broke off"));
        }
    }
}

impl Drop for Verdict {
    fn drop(&mut self) {
        if let Some(ending) = self.unreported {
            self.report(ending, None);
        }
    }
}

impl fmt::Debug for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Verdict").finish_non_exhaustive()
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
        verdict: Option<Box<Verdict>>,
    }
}

impl<B> Tracked<B> {
    pub(crate) fn new(body: B, lease: Option<Lease>) -> Self {
        Tracked { body, lease, verdict: None }
    }

    /// A body whose end counts for or against its host.
    pub(crate) fn judged(body: B, mut verdict: Verdict) -> Self {
        verdict.lease.answered = Some(Instant::now());
        Tracked { body, lease: None, verdict: Some(Box::new(verdict)) }
    }

    /// The host's body.
    pub fn get_ref(&self) -> &B {
        &self.body
    }
}

impl<B: Body> Body for Tracked<B> {
    type Data = B::Data;
    type Error = B::Error;

    /// Passes a frame on. At the end of the body, it drops the lease, so that the request stops
    /// counting towards the host's load.
    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let mut this = self.project();
        let frame = ready!(this.body.as_mut().poll_frame(context));

        if let Some(Ok(frame)) = &frame
            && let Some(trailers) = frame.trailers_ref()
            && let Some(mut verdict) = this.verdict.take()
        {
            verdict.read_trailers(trailers);
        }
        if let (Some(Err(_)), Some(verdict)) = (&frame, &mut this.verdict) {
            verdict.break_off();
        }

        let has_ended = matches!(frame, None | Some(Err(_))) || this.body.is_end_stream();
        if has_ended {
            *this.lease = None;
            *this.verdict = None;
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
