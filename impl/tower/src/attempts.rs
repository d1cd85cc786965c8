//! Runs one request with its retries. The state machine [`Attempts`] decides when to retry or give up, the
//! dispatcher decides where, and this module performs their decisions.

use crate::{
    body::{Progress, Upload},
    classify::Classify,
    error::Error,
    shared::{Lease, Shared, Started, lock},
};
use quorate_core::balance::{
    Ending, HostId, Refused,
    requests::{
        Attempt, AttemptMessage, Attempts, BALANCER, ClientInput, Config, Failure, Repeat, Reply, Stop, Timer,
    },
};
use quorate_machine::{Driver, NodeId, RequestId, Shell};
use std::{
    pin::{Pin, pin},
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, timeout_at};
use tower::Service;

/// The future of a service's response.
pub(crate) type Call<T, E> = Pin<Box<dyn Future<Output = Result<T, E>> + Send>>;

/// The effects of the state machine that are still to be performed.
struct PendingEffects {
    config: Config,
    /// When the current attempt began. Timers run from here.
    attempt_began: Instant,
    attempt_number: u8,
    reply: Option<Reply>,
    attempt_deadline: Instant,
    total_deadline: Option<Instant>,
}

impl PendingEffects {
    fn new(config: Config, now: Instant) -> PendingEffects {
        PendingEffects {
            config,
            attempt_began: now,
            attempt_number: 0,
            reply: None,
            attempt_deadline: now,
            total_deadline: None,
        }
    }

    /// The earlier of the two deadlines, and its timer.
    fn next_deadline(&self) -> (Instant, Timer) {
        match self.total_deadline {
            Some(total) if total <= self.attempt_deadline => (total, Timer::Total),
            _ => (self.attempt_deadline, Timer::Try),
        }
    }

    /// Restarts both timeouts at `start`, unless that would shorten them.
    fn extend_deadlines(&mut self, start: Instant) {
        self.attempt_deadline = self.attempt_deadline.max(start + ms(self.config.try_ms));
        self.total_deadline = self.total_deadline.map(|total| total.max(start + ms(self.config.total_ms)));
    }
}

fn ms(count: u32) -> Duration {
    Duration::from_millis(count.into())
}

impl Shell<Attempts> for PendingEffects {
    fn send(&mut self, _: NodeId, message: AttemptMessage) {
        if let AttemptMessage::Try { number, .. } = message {
            self.attempt_number = number;
        }
    }

    fn reply(&mut self, _: RequestId, reply: Reply) {
        self.reply = Some(reply);
    }

    fn set_timer(&mut self, timer: Timer) {
        match timer {
            Timer::Try => self.attempt_deadline = self.attempt_began + ms(self.config.try_ms),
            Timer::Total => self.total_deadline = Some(self.attempt_began + ms(self.config.total_ms)),
        }
    }

    /// Nothing waits for a deadline between the end of an attempt and its next `set_timer`.
    fn cancel_timer(&mut self, _: Timer) {}

    fn write(&mut self, (): ()) {}

    fn publish(&mut self, (): ()) {}
}

/// A request in flight. Dropping it cancels the call to the host.
pub(crate) struct InFlightRequest<S: Service<R>, C, R, E> {
    shared: Arc<Shared<S>>,
    classify: C,
    convert_error: fn(S::Error) -> E,
    key: u64,
    repeat: Repeat,
    /// The request for the next attempt, and the copy from which later ones are made.
    request: Option<R>,
    spare: Option<R>,
    upload: Option<Upload>,
    failed: Vec<(HostId, Ending)>,
    /// The first attempt starts at once, so that the balancer's next `poll_ready` counts it.
    first: Option<Started<S, R>>,
    running: Option<RunningAttempt>,
}

struct RunningAttempt {
    lease: Lease,
    began: Instant,
}

impl<S: Service<R>, C, R, E> InFlightRequest<S, C, R, E> {
    fn progress(&self) -> Option<Progress> {
        self.upload.as_deref().map(|upload| *lock(upload))
    }

    /// Reports how the attempt in flight ended, and remembers a failed host for the next pick.
    /// Returns the lease, which counts towards the host's load until it is dropped.
    fn end_attempt(&mut self, ending: Ending) -> Option<Lease> {
        let RunningAttempt { lease, began } = self.running.take()?;
        self.shared.report(&lease, ending, began);

        if ending != Ending::Answered {
            self.failed.push((lease.assignment.host(), ending));
        }
        Some(lease)
    }

    /// The wait after which a dropped request counts against its host: twice the usual latency and at least 5 ms, or
    /// a fiftieth of the attempt timeout if that is less.
    fn abandonment_threshold(&self) -> Duration {
        let state = self.shared.lock();
        let unusually_slow = (2 * state.latency).max(ms(5));
        unusually_slow.min(ms(state.config.requests.try_ms) / 50)
    }
}

impl<S: Service<R>, C, R, E> Drop for InFlightRequest<S, C, R, E> {
    /// A request that is dropped after a long wait counts as a failure of its host. So an outer timeout ejects a
    /// hanging host.
    fn drop(&mut self) {
        let Some(running) = &self.running else { return };
        let waiting_since = match self.progress() {
            // The client has caused the delay.
            Some(Progress::Starved | Progress::Failed) => return,
            Some(Progress::Moved(moved_at)) => running.began.max(moved_at),
            None => running.began,
        };

        let threshold = self.abandonment_threshold();
        if waiting_since.elapsed() >= threshold && !std::thread::panicking() {
            self.end_attempt(Ending::Abandoned);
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
        let repeat = classify.repeat(&request);
        let spare = classify.copy(&request);

        let mut request = Some(request);
        // No host has failed yet. If none is free, `request` stays in place for `run`.
        let first = shared.start(key, &[], &mut request).ok();

        InFlightRequest {
            shared,
            classify,
            convert_error,
            key,
            repeat,
            request,
            spare,
            upload,
            failed: Vec::new(),
            first,
            running: None,
        }
    }

    /// Tries one host after another until the request is answered or may not be retried. The
    /// returned lease counts towards the host's load until it is dropped.
    pub(crate) async fn run(&mut self) -> Result<(S::Response, Option<Lease>), Error<E>> {
        let config = self.shared.lock().config.requests;
        let began = Instant::now();
        let effects = &mut PendingEffects::new(config, began);
        // The machine serves only this request, and `PendingEffects` ignores node and request ids.
        let mut machine = Driver::<Attempts>::start(&config, NodeId(1), &(), effects);
        machine.request(RequestId(0), ClientInput::Begin(self.repeat), effects);

        // The result of the last attempt, unless that timed out.
        let mut last_result = None;
        loop {
            let Started { lease, call } = match self.first.take() {
                Some(first) => first,
                // This future is large, and most requests do not need it.
                None => match Box::pin(self.start_attempt(effects)).await {
                    Ok(started) => started,
                    Err(Stop::Refused(why)) if self.failed.is_empty() => return Err(Error::Refused(why)),
                    Err(why) => return finish(last_result, None, why),
                },
            };

            // The previous response may hold a connection, and is no longer needed.
            last_result = None;
            let attempt = Attempt { number: effects.attempt_number, host: lease.assignment.host() };
            self.running = Some(RunningAttempt { lease, began: effects.attempt_began });
            machine.message(BALANCER, AttemptMessage::Sent(attempt), effects);

            let is_sent = call.is_ok();
            let result_or_timer = match call {
                Ok(call) => self.within_deadlines(pin!(call), effects).await,
                Err(not_ready) => Ok(Err(not_ready)),
            };

            let ending = match result_or_timer {
                Ok(result) => {
                    let result = result.map_err(self.convert_error);
                    let (message, ending) = self.classify_result(attempt, is_sent, result.as_ref());
                    machine.message(BALANCER, message, effects);
                    last_result = Some(result);
                    ending
                }
                Err(timer) => {
                    machine.timer(timer, effects);
                    // Earlier attempts may have left this host hardly any of the total time.
                    let is_cut_short = timer == Timer::Total && effects.attempt_began > began;
                    if is_cut_short { Ending::Abandoned } else { Ending::TimedOut }
                }
            };

            // A broken request body cannot be retried, and is not the host's fault.
            if self.progress() == Some(Progress::Failed) {
                return finish(last_result, None, Stop::Unsafe);
            }

            let lease = self.end_attempt(ending);
            // The state machine replies once it wants no further attempt.
            let Some(reply) = effects.reply else { continue };
            return match reply {
                Reply::Failed { last: Some((_, Failure::Late)), why } => Err(Error::Late(why)),
                Reply::Failed { why, .. } => finish(last_result, lease, why),
                // A served request normally has a response, which needs no reason to stop.
                Reply::Served(_) => finish(last_result, lease, Stop::Tries),
            };
        }
    }

    /// Translates a result into a message for the state machine, and an ending for the host's record.
    fn classify_result(
        &self,
        attempt: Attempt,
        is_sent: bool,
        result: Result<&S::Response, &E>,
    ) -> (AttemptMessage, Ending) {
        let failure = if is_sent { self.classify.failure(result) } else { Some(Failure::Unreached) };

        let message = match failure {
            Some(failure) => AttemptMessage::Failed(attempt, failure),
            None => AttemptMessage::Answered(attempt),
        };
        let ending = match (failure, result) {
            (None, Ok(response)) if self.classify.is_fault(response) => Ending::ServerError,
            (None, _) => Ending::Answered,
            (Some(Failure::Unreached), _) => Ending::Unreached,
            (Some(Failure::Late), _) => Ending::TimedOut,
            (Some(Failure::Broken), Ok(_)) => Ending::ServerError,
            (Some(Failure::Broken), Err(_)) => Ending::Disconnected,
        };
        (message, ending)
    }

    /// Starts an attempt. Waits until the total deadline if the hosts are full, or if none was discovered yet.
    async fn start_attempt(&mut self, effects: &mut PendingEffects) -> Result<Started<S, R>, Stop> {
        // The last attempt consumed the request. Without a copy, no attempt is left.
        if self.request.is_none() {
            let copy = self.spare.as_ref().and_then(|spare| self.classify.copy(spare));
            self.request = Some(copy.ok_or(Stop::Tries)?);
        }

        let deadline = effects.total_deadline.unwrap_or_else(|| Instant::now() + ms(effects.config.try_ms));
        let is_retry = !self.failed.is_empty();
        let shared = &*self.shared;
        let mut queue_permit = None;

        loop {
            // Subscribe before picking, so that no change is missed.
            let changed = shared.changed.notified();
            let is_discovered = shared.lock().is_discovered;
            effects.attempt_began = Instant::now();

            let refusal = match shared.start(self.key, &self.failed, &mut self.request) {
                Ok(started) => return Ok(started),
                Err(refusal) => refusal,
            };
            let stop = Stop::Refused(refusal);
            let is_worth_waiting = refusal == Refused::Full || !is_discovered;
            if !is_worth_waiting || effects.attempt_began >= deadline {
                return Err(stop);
            }

            // A first attempt queues behind older ones. A retry may be waiting for one particular host, so it must not
            // hold up that queue.
            if !is_retry && queue_permit.is_none() {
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
    async fn within_deadlines<F: Future>(
        &mut self,
        mut call: Pin<&mut F>,
        effects: &mut PendingEffects,
    ) -> Result<F::Output, Timer> {
        loop {
            let (deadline, timer) = effects.next_deadline();
            if let Ok(result) = timeout_at(deadline, call.as_mut()).await {
                return Ok(result);
            }

            let last_progress = match self.progress() {
                // The extra millisecond moves even a timeout of zero into the future.
                Some(Progress::Starved) => Instant::now() + ms(1),
                Some(Progress::Moved(moved_at)) => moved_at,
                Some(Progress::Failed) | None => return Err(timer),
            };

            effects.extend_deadlines(last_progress);
            // An unchanged deadline means that the body has not moved for a whole timeout.
            let (extended, _) = effects.next_deadline();
            if extended == deadline {
                return Err(timer);
            }
        }
    }
}

/// The result for the client. It is the last response, even if that counted as a host failure. If there was
/// no response, it is an error that says why.
fn finish<T, E>(
    last_result: Option<Result<T, E>>,
    lease: Option<Lease>,
    why: Stop,
) -> Result<(T, Option<Lease>), Error<E>> {
    match last_result {
        Some(Ok(response)) => Ok((response, lease)),
        Some(Err(error)) => Err(Error::Host(error, why)),
        None => Err(Error::Late(why)),
    }
}
