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
struct Agenda {
    config: Config,
    now: Instant,
    /// The number of the attempt to make.
    number: u8,
    reply: Option<Reply>,
    /// The deadlines of the current attempt and of the whole request.
    one: Instant,
    total: Option<Instant>,
}

impl Agenda {
    fn deadline(&self) -> (Instant, Timer) {
        self.total
            .filter(|total| *total <= self.one)
            .map_or((self.one, Timer::Try), |total| (total, Timer::Total))
    }
}

fn ms(count: u32) -> Duration {
    Duration::from_millis(count.into())
}

impl Shell<Attempts> for Agenda {
    fn send(&mut self, _: NodeId, message: AttemptMessage) {
        if let AttemptMessage::Try { number, .. } = message {
            self.number = number;
        }
    }

    fn reply(&mut self, _: RequestId, reply: Reply) {
        self.reply = Some(reply);
    }

    fn set_timer(&mut self, timer: Timer) {
        match timer {
            Timer::Try => self.one = self.now + ms(self.config.try_ms),
            Timer::Total => self.total = Some(self.now + ms(self.config.total_ms)),
        }
    }

    /// Nothing waits for a deadline between the end of an attempt and its next `set_timer`.
    fn cancel_timer(&mut self, _: Timer) {}

    fn write(&mut self, (): ()) {}

    fn publish(&mut self, (): ()) {}
}

/// A request in flight. Dropping it cancels the call to the host.
pub(crate) struct Serving<S: Service<R>, C, R, E> {
    shared: Arc<Shared<S>>,
    classify: C,
    convert: fn(S::Error) -> E,
    key: u64,
    repeat: Repeat,
    /// The request for the next attempt, and the copy from which later ones are made.
    request: Option<R>,
    spare: Option<R>,
    upload: Option<Upload>,
    failed: Vec<(HostId, Ending)>,
    /// The first attempt starts at once, so that the balancer's next `poll_ready` counts it.
    first: Option<(Lease, Started<S, R>)>,
    /// The attempt in flight, and when it began.
    running: Option<(Lease, Instant)>,
}

impl<S: Service<R>, C, R, E> Serving<S, C, R, E> {
    fn progress(&self) -> Option<Progress> {
        self.upload.as_deref().map(|upload| *lock(upload))
    }

    /// Ends the attempt in flight. It stays counted until the result is dropped.
    fn end(&mut self, ending: Ending) -> Option<Lease> {
        let (lease, since) = self.running.take()?;
        self.shared.report(&lease, ending, since);
        self.failed.extend((ending != Ending::Answered).then_some((lease.assignment.host(), ending)));
        Some(lease)
    }
}

impl<S: Service<R>, C, R, E> Drop for Serving<S, C, R, E> {
    /// A dropped request counts as a failure of its host if it has waited twice as long as usual and at least 5 ms,
    /// or for a fiftieth of the attempt timeout. So an outer timeout ejects a hanging host.
    fn drop(&mut self) {
        let Some((_, since)) = self.running else { return };
        let since = match self.progress() {
            Some(Progress::Starved | Progress::Failed) => return,
            Some(Progress::Moved(at)) => since.max(at),
            None => since,
        };

        let state = self.shared.lock();
        let patience = (2 * state.latency).max(ms(5)).min(ms(state.config.requests.try_ms) / 50);
        drop(state);
        if since.elapsed() >= patience && !std::thread::panicking() {
            self.end(Ending::Abandoned);
        }
    }
}

impl<S: Service<R>, C: Classify<R, S::Response, E>, R, E> Serving<S, C, R, E> {
    pub(crate) fn new(
        shared: Arc<Shared<S>>,
        classify: C,
        convert: fn(S::Error) -> E,
        request: R,
        upload: Option<Upload>,
    ) -> Self {
        let key = classify.key(&request);
        let repeat = classify.repeat(&request);
        let spare = classify.copy(&request);
        let mut request = Some(request);
        let first = shared.start(key, &[], &mut request).ok();

        Serving {
            shared,
            classify,
            convert,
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

    /// Tries one host after another until the request is answered or may not be retried.
    pub(crate) async fn run(&mut self) -> Result<(S::Response, Option<Lease>), Error<E>> {
        let config = self.shared.lock().config.requests;
        let now = Instant::now();
        let agenda = &mut Agenda { config, now, number: 0, reply: None, one: now, total: None };
        let mut attempts = Driver::<Attempts>::start(&config, NodeId(1), &(), agenda);
        attempts.request(RequestId(0), ClientInput::Begin(self.repeat), agenda);

        // The result of the last attempt, unless that timed out.
        let mut answer = None;
        loop {
            let (lease, started) = match self.first.take() {
                Some(first) => first,
                // This future is large, and most requests do not need it.
                None => match Box::pin(self.start(agenda)).await {
                    Ok(started) => started,
                    Err(Stop::Refused(why)) if self.failed.is_empty() => return Err(Error::Refused(why)),
                    Err(why) => return finish(answer, None, why),
                },
            };

            let to = Attempt { number: agenda.number, host: lease.assignment.host() };
            drop(answer.take());
            self.running = Some((lease, agenda.now));
            attempts.message(BALANCER, AttemptMessage::Sent(to), agenda);

            let (is_sent, result) = match started {
                Ok(call) => (true, self.within_deadlines(pin!(call), agenda).await),
                Err(error) => (false, Ok(Err(error))),
            };
            let ending = match result {
                Ok(result) => {
                    let result = answer.insert(result.map_err(self.convert));
                    let (failure, ending) = self.judge(is_sent, result.as_ref());
                    let message =
                        failure.map_or(AttemptMessage::Answered(to), |it| AttemptMessage::Failed(to, it));
                    attempts.message(BALANCER, message, agenda);
                    ending
                }
                Err(timer) => {
                    attempts.timer(timer, agenda);
                    // Earlier attempts may have left this host hardly any of the total time.
                    let is_cut_short = timer == Timer::Total && agenda.now > now;
                    if is_cut_short { Ending::Abandoned } else { Ending::TimedOut }
                }
            };
            if self.progress() == Some(Progress::Failed) {
                return finish(answer, None, Stop::Unsafe);
            }

            match (self.end(ending), agenda.reply) {
                (_, Some(Reply::Failed { last: Some((_, Failure::Late)), why })) => {
                    return Err(Error::Late(why));
                }
                (lease, Some(Reply::Failed { why, .. })) => return finish(answer, lease, why),
                (lease, Some(Reply::Served(_))) => return finish(answer, lease, Stop::Tries),
                (_, None) => {}
            }
        }
    }

    /// What a result means for the request, and for its host.
    fn judge(&self, is_sent: bool, result: Result<&S::Response, &E>) -> (Option<Failure>, Ending) {
        let failure = if is_sent { self.classify.failure(result) } else { Some(Failure::Unreached) };
        let ending = match (failure, result) {
            (None, Ok(response)) if self.classify.is_fault(response) => Ending::ServerError,
            (None, _) => Ending::Answered,
            (Some(Failure::Unreached), _) => Ending::Unreached,
            (Some(Failure::Late), _) => Ending::TimedOut,
            (Some(Failure::Broken), Ok(_)) => Ending::ServerError,
            (Some(Failure::Broken), Err(_)) => Ending::Disconnected,
        };
        (failure, ending)
    }

    /// Starts an attempt. Waits until the total deadline if the hosts are full, or if none was discovered yet.
    async fn start(&mut self, agenda: &mut Agenda) -> Result<(Lease, Started<S, R>), Stop> {
        if self.request.is_none() {
            self.request =
                Some(self.spare.as_ref().and_then(|spare| self.classify.copy(spare)).ok_or(Stop::Tries)?);
        }

        let deadline = agenda.total.unwrap_or_else(|| Instant::now() + ms(agenda.config.try_ms));
        let shared = &*self.shared;
        let mut turn = None;
        loop {
            let changed = shared.changed.notified();
            let is_discovered = shared.lock().is_discovered;
            agenda.now = Instant::now();

            let why = match shared.start(self.key, &self.failed, &mut self.request) {
                Err(why) if (why == Refused::Full || !is_discovered) && agenda.now < deadline => {
                    Stop::Refused(why)
                }
                result => return result.map_err(Stop::Refused),
            };

            // A retry may be waiting for one particular host, so it must not hold up the queue.
            if turn.is_none() && self.failed.is_empty() {
                turn = Some(timeout_at(deadline, shared.queue.acquire()).await.map_err(|_| why)?);
            } else {
                timeout_at(deadline, changed).await.map_err(|_| why)?;
                tokio::task::coop::consume_budget().await;
            }
        }
    }

    /// Waits for a call. A result that is ready wins even after the deadline. The timeouts restart whenever the
    /// request body moves, and stand still while the host waits for the client.
    async fn within_deadlines<F: Future>(
        &mut self,
        mut call: Pin<&mut F>,
        agenda: &mut Agenda,
    ) -> Result<F::Output, Timer> {
        loop {
            let (deadline, timer) = agenda.deadline();
            if let Ok(result) = timeout_at(deadline, call.as_mut()).await {
                return Ok(result);
            }

            let moved = match self.progress() {
                Some(Progress::Starved) => Instant::now() + ms(1),
                Some(Progress::Moved(at)) => at,
                Some(Progress::Failed) | None => return Err(timer),
            };

            agenda.one = agenda.one.max(moved + ms(agenda.config.try_ms));
            agenda.total = agenda.total.map(|total| total.max(moved + ms(agenda.config.total_ms)));
            if agenda.deadline().0 == deadline {
                return Err(timer);
            }
        }
    }
}

/// The result for the client. It is the last response, even if that counted as a host failure. If there was
/// no response, it is an error that says why.
fn finish<T, E>(
    answer: Option<Result<T, E>>,
    lease: Option<Lease>,
    why: Stop,
) -> Result<(T, Option<Lease>), Error<E>> {
    let response = answer.ok_or(Error::Late(why))?.map_err(|error| Error::Host(error, why))?;
    Ok((response, lease))
}
