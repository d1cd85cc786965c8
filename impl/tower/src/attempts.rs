//! Runs one request with its retries. The core's [`Retry`] decides whether to retry, its dispatcher decides where,
//! and this module performs their decisions and keeps the time.

use crate::{
    body::{Progress, Upload},
    classify::Classify,
    error::{Error, FailedAttempt},
    shared::{Lease, Shared, Started, lock},
};
use quorate_core::balance::{
    Ending, Refused, Retry,
    requests::{Config, Stop},
};
use std::{
    pin::{Pin, pin},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::futures::OwnedNotified,
    time::{Instant, timeout_at},
};
use tower::Service;

/// The future of a service's response.
pub(crate) type Call<T, E> = Pin<Box<dyn Future<Output = Result<T, E>> + Send>>;

/// A request in flight. Dropping it cancels the call to the host.
pub(crate) struct InFlightRequest<S: Service<R>, C, R, E> {
    pub(crate) shared: Arc<Shared<S>>,
    classify: C,
    convert_error: fn(S::Error) -> E,
    /// Updates the request before an attempt that did not start at once.
    pub(crate) refresh: fn(&C, &mut R),
    config: Config,
    key: u64,
    retry: Retry,
    /// The request for the next attempt, and the copy from which later ones are made.
    request: Option<R>,
    spare: Option<R>,
    upload: Option<Upload>,
    /// The start of the total timeout.
    began: Instant,
    /// The first attempt starts at once, so that the balancer's next `poll_ready` counts it.
    first: Option<Started<S, R>>,
    pub(crate) running: Option<Lease>,
}

/// The response for the client.
pub(crate) struct Served<T> {
    pub(crate) response: T,
    /// Counts towards the host's load until it is dropped.
    pub(crate) lease: Option<Lease>,
    /// Whether the attempt has succeeded so far. The caller reports that, because the body may still say otherwise.
    pub(crate) is_success: bool,
}

/// Why an attempt has no result.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
enum Interruption {
    #[error("no response within the attempt's timeout")]
    AttemptTimeout,
    #[error("no response within the total timeout")]
    TotalTimeout,
    #[error("no response, and the health check timed out")]
    Hung,
}

fn ms(count: u32) -> Duration {
    Duration::from_millis(count.into())
}

impl<S: Service<R>, C, R, E> InFlightRequest<S, C, R, E> {
    fn progress(&self) -> Option<Progress> {
        self.upload.as_deref().map(|upload| *lock(upload))
    }

    /// Lengthens the timeouts, so that neither expires within `wait`.
    pub(crate) fn allow(&mut self, wait: Duration) {
        // With the extra second the caller's deadline comes first, for which no host is blamed.
        let wait_ms = u32::try_from(wait.as_millis() + 1_000).unwrap_or(u32::MAX);
        self.config.try_ms = self.config.try_ms.max(wait_ms);
        if self.config.total_ms > 0 {
            self.config.total_ms = self.config.total_ms.max(wait_ms);
        }
    }

    fn total_deadline(&self) -> Option<Instant> {
        (self.config.total_ms > 0).then(|| self.began + ms(self.config.total_ms))
    }
}

impl<S: Service<R>, C, R, E> Drop for InFlightRequest<S, C, R, E> {
    /// Reports how long the client has waited, so that a hanging host is found under a short outer timeout too.
    fn drop(&mut self) {
        let Some(lease) = &self.running else { return };
        let waited = match self.progress() {
            // The client has caused the delay.
            Some(Progress::Starved | Progress::Failed) => return,
            Some(Progress::Moved(moved_at)) => lease.began.max(moved_at).elapsed(),
            None => lease.began.elapsed(),
        };

        if !std::thread::panicking() {
            let usual = self.shared.lock().latency;
            self.shared.report(lease, Ending::of_departure(waited, usual, ms(self.config.try_ms)), None);
        }
    }
}

impl<S: Service<R>, C: Classify<R, S::Response, E>, R, E> InFlightRequest<S, C, R, E> {
    /// Starts the first attempt if a host is free. Otherwise `run` waits for one.
    pub(crate) fn new(
        shared: Arc<Shared<S>>,
        classify: C,
        convert_error: fn(S::Error) -> E,
        request: R,
        upload: Option<Upload>,
    ) -> Self {
        let key = classify.key(&request);
        let safety = classify.safety(&request);
        let spare = classify.copy(&request);
        let began = Instant::now();

        let mut request = Some(request);
        let mut state = shared.lock();
        let config = state.config.requests;
        // If no host is free, `request` stays in place for `run`.
        let first = shared.start(&mut state, began, key, &[], &mut request).ok();
        drop(state);

        let retry = Retry::new(config, safety);
        InFlightRequest {
            shared,
            classify,
            convert_error,
            refresh: |_, _| {},
            config,
            key,
            retry,
            request,
            spare,
            upload,
            began,
            first,
            running: None,
        }
    }

    /// Tries one host after another until the request is answered or may not be retried. `describe` gives the cause
    /// of a failure, for `on_failure` and the host's status.
    pub(crate) async fn run(
        &mut self,
        describe: fn(Result<&S::Response, &E>) -> String,
        on_failure: &mut impl FnMut(FailedAttempt),
    ) -> Result<Served<S::Response>, Error<E>> {
        // The result of the last attempt, unless that timed out.
        let mut last_result = None;
        loop {
            let is_immediate = self.first.is_some();
            let Started { lease, call, hung } = match self.first.take() {
                Some(first) => first,
                // This future is large, and most requests do not need it.
                None => match Box::pin(self.start_attempt()).await {
                    Ok(started) => started,
                    Err(Stop::Refused(why)) if self.retry.failed().is_empty() => {
                        return Err(Error::Refused(why));
                    }
                    Err(why) => return finish(last_result, None, why),
                },
            };

            // The previous response may hold a connection, and is no longer needed.
            drop(last_result.take());
            let began = lease.began;
            self.running = Some(lease);

            let is_sent = call.is_ok();
            let outcome = match call {
                Ok(call) => self.wait(pin!(call), began, hung).await,
                Err(not_ready) => Ok(Err(not_ready)),
            };
            let outcome = outcome.map(|result| result.map_err(self.convert_error));
            let lease = self.running.take().expect("the attempt is in flight");

            let ending = match &outcome {
                Ok(_) if !is_sent => Ending::Unreached,
                Ok(result) => self.classify.ending(result.as_ref()),
                // Earlier attempts may have left this host hardly any of the total time.
                Err(Interruption::TotalTimeout) if !is_immediate => Ending::Abandoned,
                Err(_) => Ending::TimedOut,
            };
            let cause = match outcome {
                Ok(Ok(response)) if ending == Ending::Answered => {
                    return Ok(Served { response, lease: Some(lease), is_success: true });
                }
                Ok(ref result) => describe(result.as_ref()),
                Err(interruption) => interruption.to_string(),
            };

            let ending = self.attribute(ending);
            self.shared.report(&lease, ending, Some(&cause));
            on_failure(FailedAttempt::new(&lease.name, ending, cause));
            if matches!(outcome, Err(Interruption::TotalTimeout)) {
                return Err(Error::Late(Stop::Time));
            }

            last_result = outcome.ok();
            match self.retry.after(lease.assignment.host(), ending) {
                Ok(()) => {}
                Err(why) if ending == Ending::TimedOut => return Err(Error::Late(why)),
                Err(why) => return finish(last_result, Some(lease), why),
            }
        }
    }

    /// Adds what the state of the client's body says about a failure.
    fn attribute(&self, ending: Ending) -> Ending {
        match self.progress() {
            Some(Progress::Failed) => Ending::Cancelled,
            Some(Progress::Starved) if ending == Ending::Disconnected => Ending::Starved,
            _ => ending,
        }
    }

    /// Starts an attempt. Waits until the total deadline if the hosts are full, or if none was discovered yet.
    async fn start_attempt(&mut self) -> Result<Started<S, R>, Stop> {
        // The last attempt consumed the request. Without a copy, no attempt is left.
        if self.request.is_none() {
            let copy = self.spare.as_ref().and_then(|spare| self.classify.copy(spare));
            self.request = Some(copy.ok_or(Stop::Tries)?);
        }

        let deadline = self.total_deadline().unwrap_or_else(|| Instant::now() + ms(self.config.try_ms));
        let failed = self.retry.failed();
        let shared = &*self.shared;
        let mut queue_permit = None;

        loop {
            // Subscribe before picking, so that no change is missed.
            let changed = shared.changed.notified();
            let is_discovered = shared.lock().is_discovered;
            let now = Instant::now();

            if let Some(request) = &mut self.request {
                (self.refresh)(&self.classify, request);
            }
            let refusal = match shared.start(&mut shared.lock(), now, self.key, failed, &mut self.request) {
                Ok(started) => return Ok(started),
                Err(refusal) => refusal,
            };
            let stop = Stop::Refused(refusal);
            let is_worth_waiting = refusal == Refused::Full || !is_discovered;
            if !is_worth_waiting || now >= deadline {
                return Err(stop);
            }

            // A first attempt queues behind older ones. A retry may be waiting for one particular host, so it must not
            // hold up that queue.
            if failed.is_empty() && queue_permit.is_none() {
                queue_permit = Some(timeout_at(deadline, shared.queue.acquire()).await.map_err(|_| stop)?);
            } else {
                timeout_at(deadline, changed).await.map_err(|_| stop)?;
                // A host may signal a change each time it is polled, so let other tasks run.
                tokio::task::coop::consume_budget().await;
            }
        }
    }

    /// Waits for a call. A result that is ready wins even after the deadline. The timeouts restart whenever the
    /// request body moves, and stand still while the host waits for the client.
    async fn wait<F: Future>(
        &mut self,
        mut call: Pin<&mut F>,
        mut since: Instant,
        hung: Option<OwnedNotified>,
    ) -> Result<F::Output, Interruption> {
        // A body may outgrow its recording, so only a request without one is sure to get its next attempt.
        let mut hung = pin!(hung.filter(|_| self.upload.is_none()));

        loop {
            let attempt_deadline = since + ms(self.config.try_ms);
            let (deadline, timeout) = match self.total_deadline() {
                Some(total) if total <= attempt_deadline => (total, Interruption::TotalTimeout),
                _ => (attempt_deadline, Interruption::AttemptTimeout),
            };

            tokio::select! {
                biased;
                result = timeout_at(deadline, call.as_mut()) => match result {
                    Ok(result) => return Ok(result),
                    Err(_) => since = self.restart_timeouts(since).ok_or(timeout)?,
                },
                () = notified(hung.as_mut()) => hung.set(self.keep_waiting()?),
            }
        }
    }

    /// Moves the start of both timeouts to the body's last progress, and returns the new start of the attempt's.
    /// `None` if that changes nothing.
    fn restart_timeouts(&mut self, since: Instant) -> Option<Instant> {
        let moved_at = match self.progress()? {
            // The extra millisecond moves even a timeout of zero into the future.
            Progress::Starved => Instant::now() + ms(1),
            Progress::Moved(moved_at) => moved_at,
            Progress::Failed => return None,
        };
        if moved_at <= self.began {
            return None;
        }

        self.began = moved_at;
        Some(since.max(moved_at))
    }

    /// Asks the dispatcher whether to leave a hung host. If not, subscribes to that host's next probe timeout.
    fn keep_waiting(&self) -> Result<Option<OwnedNotified>, Interruption> {
        let Lease { assignment, .. } = self.running.as_ref().expect("the attempt is in flight");
        let state = self.shared.lock();
        if state.dispatcher.should_recall(assignment, &self.retry) {
            return Err(Interruption::Hung);
        }
        Ok(state.hosts.get(&assignment.host()).and_then(|host| host.subscribe_to_hangs()))
    }
}

async fn notified(subscription: Pin<&mut Option<OwnedNotified>>) {
    match subscription.as_pin_mut() {
        Some(subscription) => subscription.await,
        None => std::future::pending().await,
    }
}

/// The result for the client. It is the last response, even if that counted as a host failure. If there was
/// no response, it is an error that says why.
fn finish<T, E>(
    last_result: Option<Result<T, E>>,
    lease: Option<Lease>,
    why: Stop,
) -> Result<Served<T>, Error<E>> {
    match last_result {
        Some(Ok(response)) => Ok(Served { response, lease, is_success: false }),
        Some(Err(error)) => Err(Error::Host(error, why)),
        None => Err(Error::Late(why)),
    }
}
