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
    pub(crate) upload: Option<Upload>,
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
    /// The ending of an answer. The caller reports it, because the body may still say otherwise.
    pub(crate) unreported: Option<Ending>,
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

/// The result of an attempt, and what it means.
struct Ended<T, E> {
    outcome: Result<Result<T, E>, Interruption>,
    ending: Ending,
}

impl<T, E> Ended<T, E> {
    /// Whether the client gets this result, even if another attempt is still running.
    fn is_final(&self) -> bool {
        self.ending.is_answer() || self.ending == Ending::InternalError
    }
}

/// What ends the wait for a single attempt.
enum Waited<S: Service<R>, R> {
    Over(Result<Result<S::Response, S::Error>, Interruption>),
    Copied(Box<Started<S, R>>),
}

/// Gives the cause of a failure, for `on_failure` and the host's status.
type Describe<T, E> = fn(Result<&T, &E>) -> String;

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

    /// The first timeout of an attempt that has been waiting since then.
    fn deadline(&self, since: Instant) -> (Instant, Interruption) {
        let attempt_deadline = since + ms(self.config.try_ms);
        match self.total_deadline() {
            Some(total) if total <= attempt_deadline => (total, Interruption::TotalTimeout),
            _ => (attempt_deadline, Interruption::AttemptTimeout),
        }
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

    /// Tries one host after another until the request is answered or may not be retried.
    pub(crate) async fn run(
        &mut self,
        describe: Describe<S::Response, E>,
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
            let mut newest_host = lease.assignment.host();
            self.running = Some(lease);

            let ended = match call {
                Ok(call) => {
                    let mut call = pin!(call);
                    match self.wait(call.as_mut(), began, hung).await {
                        Waited::Over(outcome) => self.ended(outcome, is_immediate),
                        Waited::Copied(copy) => {
                            newest_host = copy.lease.assignment.host();
                            Box::pin(self.race(call, began, *copy, describe, on_failure)).await
                        }
                    }
                }
                Err(error) => self.unready(error),
            };
            let lease = self.running.take().expect("the attempt is in flight");

            if ended.ending.is_answer()
                && let Ok(Ok(response)) = ended.outcome
            {
                return Ok(Served { response, lease: Some(lease), unreported: Some(ended.ending) });
            }

            let ending = self.report_failure(&lease, &ended, describe, on_failure);
            if matches!(ended.outcome, Err(Interruption::TotalTimeout)) {
                return Err(Error::Late(Stop::Time));
            }

            last_result = ended.outcome.ok();
            match self.retry.after(newest_host, ending) {
                Ok(()) => {}
                Err(why) if ending == Ending::TimedOut => return Err(Error::Late(why)),
                Err(why) => return finish(last_result, Some(lease), why),
            }
        }
    }

    /// Waits for an attempt and its copy. Returns the first final result, or else the later failure, and leaves the
    /// lease of that attempt in `running`.
    async fn race(
        &mut self,
        original: Pin<&mut S::Future>,
        began: Instant,
        Started { lease: copy_lease, call, .. }: Started<S, R>,
        describe: Describe<S::Response, E>,
        on_failure: &mut impl FnMut(FailedAttempt),
    ) -> Ended<S::Response, E> {
        let mut original = pin!(within(self.deadline(began), original));
        let mut copy = pin!(match call {
            Ok(call) => within(self.deadline(copy_lease.began), call),
            Err(error) => {
                self.report_failure(&copy_lease, &self.unready(error), describe, on_failure);
                drop(copy_lease);
                let outcome = original.await;
                return self.ended(outcome, false);
            }
        });

        let (outcome, is_copy_first) = tokio::select! {
            biased;
            outcome = &mut original => (outcome, false),
            outcome = &mut copy => (outcome, true),
        };
        let first = self.ended(outcome, false);

        // The copy decides if it answers first, or if the original fails first.
        let loser = if is_copy_first == first.is_final() {
            self.running.replace(copy_lease).expect("the attempt is in flight")
        } else {
            copy_lease
        };
        if first.is_final() {
            if is_copy_first {
                self.report_failure(
                    &loser,
                    &self.ended(Err(Interruption::Hung), false),
                    describe,
                    on_failure,
                );
            }
            return first;
        }

        self.report_failure(&loser, &first, describe, on_failure);
        drop((loser, first));
        let outcome = if is_copy_first { original.await } else { copy.await };
        self.ended(outcome, false)
    }

    /// Classifies the outcome of a call. An immediate attempt has had all of the total timeout.
    fn ended(
        &self,
        outcome: Result<Result<S::Response, S::Error>, Interruption>,
        is_immediate: bool,
    ) -> Ended<S::Response, E> {
        let outcome = outcome.map(|result| result.map_err(self.convert_error));
        let ending = match &outcome {
            Ok(result) => self.classify.ending(result.as_ref()),
            Err(Interruption::TotalTimeout) if !is_immediate => Ending::Abandoned,
            Err(_) => Ending::TimedOut,
        };
        Ended { outcome, ending }
    }

    /// The end of an attempt whose host failed in `poll_ready`.
    fn unready(&self, error: S::Error) -> Ended<S::Response, E> {
        Ended { outcome: Ok(Err((self.convert_error)(error))), ending: Ending::Unreached }
    }

    /// Tells the dispatcher and the caller of a failure. Returns the ending that was reported.
    fn report_failure(
        &self,
        lease: &Lease,
        ended: &Ended<S::Response, E>,
        describe: Describe<S::Response, E>,
        on_failure: &mut impl FnMut(FailedAttempt),
    ) -> Ending {
        let cause = match &ended.outcome {
            Ok(result) => describe(result.as_ref()),
            Err(interruption) => interruption.to_string(),
        };

        let ending = self.attribute(ended.ending);
        self.shared.report(lease, ending, Some(&cause));
        on_failure(FailedAttempt::new(&lease.name, ending, cause));
        ending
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
    async fn wait(
        &mut self,
        mut call: Pin<&mut S::Future>,
        mut since: Instant,
        hung: Option<OwnedNotified>,
    ) -> Waited<S, R> {
        // Only one attempt at a time can read a body, so a request with one gets no copy.
        let mut hung = pin!(hung.filter(|_| self.upload.is_none()));

        loop {
            let deadline = self.deadline(since);
            tokio::select! {
                biased;
                outcome = within(deadline, call.as_mut()) => {
                    let restart = if outcome.is_err() { self.restart_timeouts(since) } else { None };
                    let Some(restart) = restart else { return Waited::Over(outcome) };
                    since = restart;
                }
                () = notified(hung.as_mut()) => {
                    if let Some(copy) = self.start_copy(hung.as_mut()) {
                        return Waited::Copied(Box::new(copy));
                    }
                }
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

    /// Starts a copy of the attempt on a hung host, if the dispatcher allows one, and renews the subscription.
    fn start_copy(&mut self, mut hung: Pin<&mut Option<OwnedNotified>>) -> Option<Started<S, R>> {
        let mut request = self.spare.as_ref().and_then(|spare| self.classify.copy(spare));
        if let Some(request) = &mut request {
            (self.refresh)(&self.classify, request);
        }

        let original = self.running.as_ref().expect("the attempt is in flight");
        let mut state = self.shared.lock();
        hung.set(state.hosts.get(&original.assignment.host()).and_then(|host| host.subscribe_to_hangs()));
        self.shared.start_copy(&mut state, self.key, original, &mut self.retry, request?)
    }
}

async fn within<F: Future>(
    (deadline, timeout): (Instant, Interruption),
    call: F,
) -> Result<F::Output, Interruption> {
    timeout_at(deadline, call).await.map_err(|_| timeout)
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
        Some(Ok(response)) => Ok(Served { response, lease, unreported: None }),
        Some(Err(error)) => Err(Error::Host(error, why)),
        None => Err(Error::Late(why)),
    }
}
