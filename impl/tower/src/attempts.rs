//! The way of one request. Its decisions are those of [`Attempts`]; this does what it wants done.

use crate::{
    Classify, Error,
    shared::{Shared, lock},
};
use quorate_core::balance::{
    HostId, Outcome, Pick, PickRequest, Refused,
    requests::{
        Attempt, AttemptMessage, Attempts, BALANCER, ClientInput, Failure, Repeat, Reply, Stop, Timer,
    },
};
use quorate_machine::{Driver, NodeId, Output, RequestId};
use std::{future::Future, pin::Pin, sync::LazyLock, time::Duration};
use tokio::time::{Instant, sleep_until};
use tower::{Service, ServiceExt};

/// How often a host may be gone when its service is looked up, before that counts as a failure.
const MOST_GONE: u8 = 3;

/// The answer of a service that is still to come.
pub(crate) type Call<T, E> = Pin<Box<dyn Future<Output = Result<T, E>> + Send>>;

/// A host that has the request.
struct Running<S: Service<R>, R> {
    to: Attempt,
    pick: Pick,
    since: Instant,
    call: Call<S::Response, S::Error>,
}

/// The times at which the two timers run out.
#[derive(Default)]
struct Deadlines {
    one: Option<Instant>,
    total: Option<Instant>,
}

impl Deadlines {
    fn of(&mut self, timer: Timer) -> &mut Option<Instant> {
        match timer {
            Timer::Try => &mut self.one,
            Timer::Total => &mut self.total,
        }
    }

    /// The first one that runs out.
    async fn next(&self) -> Timer {
        let both = [(self.one, Timer::Try), (self.total, Timer::Total)];
        let armed = both.into_iter().filter_map(|(at, timer)| Some((at?, timer)));
        match armed.min_by_key(|(at, _)| *at) {
            Some((at, timer)) => {
                sleep_until(at).await;
                timer
            }
            None => std::future::pending().await,
        }
    }
}

/// A request on its way. If it is dropped, so is the call, and the host is no longer charged with it.
pub(crate) struct Serving<S: Service<R>, C, R> {
    shared: Shared<S, C>,
    /// The number of the client or the object.
    key: u64,
    /// The request, until it is sent.
    request: Option<R>,
    /// Its copy for other tries.
    spare: Option<R>,
    running: Option<Running<S, R>>,
    /// The last answer.
    answer: Option<Result<S::Response, S::Error>>,
    deadlines: Deadlines,
}

/// Of the time that a host has for a try, the part for which somebody must have waited to speak against it by giving up.
const PATIENCE: u32 = 50;

impl<S: Service<R>, C, R> Drop for Serving<S, C, R> {
    /// A client that leaves at once says nothing about the host; one that has waited does.
    fn drop(&mut self) {
        if let Some(Running { pick, since, .. }) = self.running.take() {
            let patience = Duration::from_millis(self.shared.bounds.try_ms.into()) / PATIENCE;
            let is_hasty = since.elapsed() < patience || std::thread::panicking();
            pick.end(if is_hasty { Outcome::Cancelled } else { Outcome::Abandoned });
        }
    }
}

impl<S, C, R> Serving<S, C, R>
where
    S: Service<R> + Clone + Send + 'static,
    S::Future: Send,
    C: Classify<R, S::Response, S::Error>,
    R: Send + 'static,
{
    pub(crate) fn new(shared: Shared<S, C>, request: R) -> Self {
        let (key, spare) = (shared.classify.key(&request), shared.classify.copy(&request));
        let request = Some(request);
        Serving { shared, key, request, spare, running: None, answer: None, deadlines: Deadlines::default() }
    }

    /// Sends the request to one host after the other, until it has an answer or must give up.
    pub(crate) async fn run(mut self) -> Result<S::Response, Error<S::Error>> {
        let repeat =
            self.request.as_ref().map_or(Repeat::Unsafe, |request| self.shared.classify.repeat(request));
        let mut bounds = self.shared.bounds;
        if self.spare.is_none() {
            bounds.tries = 1;
        }
        let mut wanted = Vec::new();
        let mut tries = Driver::<Attempts>::start(&bounds, NodeId(1), &(), &mut wanted);
        tries.request(RequestId(0), ClientInput::Begin(repeat), &mut wanted);
        loop {
            while !wanted.is_empty() {
                for output in std::mem::take(&mut wanted) {
                    if let Output::Reply { response, .. } = output {
                        return finish(response, self.answer.take());
                    }
                    self.perform(output, &mut tries, &mut wanted);
                }
            }
            tokio::select! {
                // An answer that is there counts, even if this task was held up until its time was over.
                biased;
                (to, answer) = hear(&mut self.running) => {
                    let word = match self.shared.classify.failure(answer.as_ref()) {
                        Some(failure) => AttemptMessage::Failed(to, failure),
                        None => AttemptMessage::Answered(to),
                    };
                    self.answer = Some(answer);
                    tries.message(BALANCER, word, &mut wanted);
                }
                timer = self.deadlines.next() => {
                    *self.deadlines.of(timer) = None;
                    tries.timer(timer, &mut wanted);
                }
            }
        }
    }

    /// Does one thing that the request wants done.
    fn perform(
        &mut self,
        output: Output<Attempts>,
        tries: &mut Driver<Attempts>,
        wanted: &mut Vec<Output<Attempts>>,
    ) {
        match output {
            Output::Send { message: AttemptMessage::Try { number, tried }, .. } => {
                let word = self.send(number, &tried);
                tries.message(BALANCER, word, wanted);
            }
            Output::Send { message: AttemptMessage::Over { outcome, .. }, .. } => {
                if let Some(Running { pick, since, .. }) = self.running.take() {
                    let us = since.elapsed().as_micros().try_into().unwrap_or(u32::MAX);
                    let most = self.shared.bounds.try_ms.saturating_mul(1_000);
                    match outcome {
                        Outcome::Answered | Outcome::Late => pick.took(us, now_ms()),
                        // A host that refuses at once is not a fast one.
                        Outcome::Failed => pick.took(us.max(most), now_ms()),
                        Outcome::Cancelled | Outcome::Abandoned => {}
                    }
                    pick.end(outcome);
                }
            }
            Output::SetTimer(timer) => {
                let delay = Duration::from_millis(tries.machine().delay_ms(timer));
                *self.deadlines.of(timer) = Some(Instant::now() + delay);
            }
            Output::CancelTimer(timer) => *self.deadlines.of(timer) = None,
            Output::Reply { .. } | Output::Send { .. } | Output::Publish(()) | Output::Write(()) => {}
        }
    }

    /// Picks a host, and finds its service.
    fn pick(&self, number: u8, tried: &[HostId]) -> Result<(Pick, Option<S>), Refused> {
        let mut gone = 0;
        loop {
            let ask = PickRequest { random: fastrand::u64(..), key: self.key, now_ms: now_ms() };
            let mut picker = lock(&self.shared.picker);
            let pick = if number == 1 { picker.pick(ask) } else { picker.retry(ask, tried) }?;
            drop(picker);
            let service = self.shared.hosts.lock().get(&pick.host()).cloned();
            if service.is_some() || gone == MOST_GONE {
                return Ok((pick, service));
            }
            // The host has gone since the snapshot was published, and there is a newer one.
            pick.end(Outcome::Cancelled);
            gone += 1;
        }
    }

    /// Picks a host, and sends it the request.
    fn send(&mut self, number: u8, tried: &[HostId]) -> AttemptMessage {
        let (pick, service) = match self.pick(number, tried) {
            Ok(found) => found,
            Err(why) => return AttemptMessage::Refused { number, why },
        };
        let to = Attempt { number, host: pick.host() };
        let copy = || self.shared.classify.copy(self.spare.as_ref()?);
        let request = if service.is_some() { self.request.take().or_else(copy) } else { None };
        let Some((service, request)) = service.zip(request) else {
            // Hosts come and go all the time, so nothing is sent.
            pick.end(Outcome::Cancelled);
            return AttemptMessage::Failed(to, Failure::Unreached);
        };
        let call = Box::pin(service.oneshot(request));
        self.running = Some(Running { to, pick, since: Instant::now(), call });
        AttemptMessage::Sent(to)
    }
}

/// Waits for the answer of the host, if there is one.
async fn hear<S: Service<R>, R>(
    running: &mut Option<Running<S, R>>,
) -> (Attempt, Result<S::Response, S::Error>) {
    match running {
        Some(Running { to, call, .. }) => (*to, call.await),
        None => std::future::pending().await,
    }
}

/// The client gets the last answer, even if it is the failure of a host, or the reason why there is none.
fn finish<T, E>(reply: Reply, answer: Option<Result<T, E>>) -> Result<T, Error<E>> {
    let why = match reply {
        Reply::Failed { last: Some((_, Failure::Late)), why } => return Err(Error::Late(why)),
        Reply::Failed { last: None, why: Stop::Refused(why) } => return Err(Error::Refused(why)),
        Reply::Failed { why, .. } => why,
        Reply::Served(_) => Stop::Tries,
    };
    match answer {
        Some(answer) => answer.map_err(|error| Error::Host(error, why)),
        // Every host had gone when its turn came.
        None => Err(Error::Refused(Refused::NoHosts)),
    }
}

/// Milliseconds since the first request of this process; it may wrap.
fn now_ms() -> u32 {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed().as_millis() as u32
}
