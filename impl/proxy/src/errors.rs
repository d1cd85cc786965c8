//! Counts the requests of a route that got no complete response from an instance, and notes which path gets
//! internal errors.

use crate::UNPOISONED;
use http::{StatusCode, Uri};
use quorate_core::balance::Ending;
use std::{
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::{Duration, Instant},
};

const STATUSES: [StatusCode; 3] =
    [StatusCode::BAD_GATEWAY, StatusCode::SERVICE_UNAVAILABLE, StatusCode::GATEWAY_TIMEOUT];
const RECENT: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct Errors {
    own_responses: [AtomicU64; STATUSES.len()],
    broken_responses: AtomicU64,
    latest: Mutex<Option<Instant>>,
    internal: Mutex<Option<InternalError>>,
}

/// The latest response that [is an internal error](is_internal_error).
struct InternalError {
    path: String,
    time: Instant,
    /// When a request for another path last got that status.
    other_time: Option<Instant>,
}

impl Errors {
    /// Counts a response that the proxy gave itself, unless the client was at fault.
    pub(crate) fn record_own(&self, status: StatusCode) {
        if let Some(index) = STATUSES.iter().position(|counted| *counted == status) {
            self.record(&self.own_responses[index]);
        }
    }

    pub(crate) fn record_broken(&self) {
        self.record(&self.broken_responses);
    }

    /// Notes that an instance has answered a request for `target` with an internal error.
    pub(crate) fn record_internal(&self, target: &Uri) {
        let mut internal = self.internal.lock().expect(UNPOISONED);
        let other_time = match &*internal {
            Some(last) if last.path == target.path() => last.other_time,
            Some(last) => Some(last.time),
            None => None,
        };
        *internal = Some(InternalError { path: target.path().to_owned(), time: Instant::now(), other_time });
    }

    /// The path that last got an internal error, unless another got one shortly before.
    pub(crate) fn only_failing_path(&self) -> Option<String> {
        let internal = self.internal.lock().expect(UNPOISONED);
        let last = internal.as_ref()?;
        last.other_time.is_none_or(|other| last.time - other >= RECENT).then(|| last.path.clone())
    }

    fn record(&self, counter: &AtomicU64) {
        counter.fetch_add(1, Relaxed);
        *self.latest.lock().expect(UNPOISONED) = Some(Instant::now());
    }

    pub(crate) fn own(&self) -> impl Iterator<Item = (StatusCode, u64)> {
        STATUSES.into_iter().zip(self.own_responses.iter().map(|count| count.load(Relaxed)))
    }

    pub(crate) fn broken(&self) -> u64 {
        self.broken_responses.load(Relaxed)
    }

    pub(crate) fn has_recent(&self) -> bool {
        self.latest.lock().expect(UNPOISONED).is_some_and(|latest| latest.elapsed() < RECENT)
    }
}

/// Whether the balancer treats this status like 500.
pub(crate) fn is_internal_error(status: u16) -> bool {
    Ending::of_http_status(status) == Ending::InternalError
}
