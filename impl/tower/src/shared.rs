//! The state that the handles of a balancer share.

use crate::config::{Config, HostSettings};
use quorate_core::balance::{
    Assignment, Dispatcher, Ending, Host, HostId, Invalid, PickRequest, Refused, Retry,
};
use std::{
    collections::BTreeMap,
    panic::AssertUnwindSafe,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, Wake, Waker},
    time::Duration,
};
use tokio::{
    sync::{Notify, Semaphore, futures::OwnedNotified},
    task::JoinSet,
    time::Instant,
};
use tower::Service;

/// The task that probes a host. Dropping it ends the task.
type Probes = JoinSet<Option<()>>;

type OnEjection = Box<dyn Fn(&str, Option<&str>) + Send>;

/// A series of ejections ends after this many ticks without a new one. A failing host is tried sooner than that.
const SERIES_TICKS: u32 = 30;

pub(crate) struct Shared<S> {
    state: Mutex<State<S>>,
    /// Notified whenever a waiting request may find a host.
    pub(crate) changed: Arc<Notify>,
    /// Notifies `changed`. A service remembers only one waker, so all tasks poll the hosts with this one.
    waker: Waker,
    /// Waiting requests take turns with its one permit, so that a free host wakes only the oldest.
    pub(crate) queue: AssertUnwindSafe<Semaphore>,
    started: Instant,
}

pub(crate) struct State<S> {
    pub(crate) config: Config,
    pub(crate) dispatcher: Dispatcher,
    pub(crate) hosts: BTreeMap<HostId, Entry<S>>,
    /// Whether any list of hosts was published. Until then, requests wait.
    pub(crate) is_discovered: bool,
    /// A moving average of the response times of all hosts.
    pub(crate) latency: Duration,
    /// [`Entry::hung`] of the hosts that were hung at the last tick.
    hung: Vec<Arc<Notify>>,
    /// Starts the active check of a host.
    pub(crate) spawn_probes: Option<Box<dyn Fn(HostId) -> Probes + Send>>,
    pub(crate) on_ejection: OnEjection,
}

pub(crate) struct Entry<S> {
    pub(crate) service: S,
    pub(crate) name: Arc<str>,
    pub(crate) settings: HostSettings,
    pub(crate) answers: u64,
    pub(crate) failures: u64,
    pub(crate) ejections: u64,
    /// What is left of [`SERIES_TICKS`], during a series of ejections.
    pub(crate) series: Option<u32>,
    pub(crate) abandoned: u64,
    pub(crate) abandoned_since_answer: u64,
    /// The answers, of which each tick forgets a fifth.
    pub(crate) recent_answers: f64,
    /// Likewise the answers and failures together, and the share of the failures among them.
    pub(crate) recent_attempts: f64,
    pub(crate) failure_share: f64,
    pub(crate) last_failure: Option<String>,
    pub(crate) check_failure: Option<String>,
    pub(crate) probes: Option<Probes>,
    /// Whether a body has broken since the last complete response. The next head then does not count as an answer.
    pub(crate) is_cutting: bool,
    /// Notified after each probe and tick that finds the host hung.
    pub(crate) hung: Arc<Notify>,
}

impl<S> Entry<S> {
    pub(crate) fn new(service: S, name: String) -> Self {
        Entry {
            service,
            name: name.into(),
            settings: HostSettings::default(),
            answers: 0,
            failures: 0,
            ejections: 0,
            series: None,
            abandoned: 0,
            abandoned_since_answer: 0,
            recent_answers: 0.0,
            recent_attempts: 0.0,
            failure_share: 0.0,
            last_failure: None,
            check_failure: None,
            probes: None,
            is_cutting: false,
            hung: Arc::default(),
        }
    }

    fn update_failure_share(&mut self, has_failed: bool) {
        self.recent_attempts += 1.0;
        self.failure_share += (f64::from(has_failed) - self.failure_share) / self.recent_attempts;
    }

    /// Completes when a probe next finds the host hung. `None` without an active check.
    pub(crate) fn subscribe_to_hangs(&self) -> Option<OwnedNotified> {
        self.probes.is_some().then(|| Arc::clone(&self.hung).notified_owned())
    }
}

/// Wakes the waiting requests when it is woken or dropped.
#[derive(Debug)]
struct Signal(Arc<Notify>);

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.0.notify_waiters();
    }
}

impl Drop for Signal {
    fn drop(&mut self) {
        self.0.notify_waiters();
    }
}

/// Counts a request towards its host's load. The fields are dropped in order, so a woken request finds room.
#[derive(Debug)]
pub(crate) struct Lease {
    pub(crate) assignment: Assignment,
    pub(crate) name: Arc<str>,
    pub(crate) began: Instant,
    /// When the response's head arrived, if the attempt is reported later than that.
    pub(crate) answered: Option<Instant>,
    /// Without a limit, nobody waits for a lease. After a reload that sets one, ticks wake those who wait for older leases.
    _signal: Option<Signal>,
}

/// An attempt that has been assigned a host.
pub(crate) struct Started<S: Service<R>, R> {
    pub(crate) lease: Lease,
    /// The call to the host, or the error of that host's `poll_ready`.
    pub(crate) call: Result<S::Future, S::Error>,
    pub(crate) hung: Option<OwnedNotified>,
}

impl<S> Shared<S> {
    /// The state of a balancer without hosts. Fails if the configuration is invalid.
    pub(crate) fn new(config: Config) -> Result<Arc<Self>, Invalid> {
        let dispatcher = Dispatcher::new(config.balancer)?;
        let state = State {
            config,
            dispatcher,
            hosts: BTreeMap::new(),
            is_discovered: false,
            latency: Duration::ZERO,
            hung: Vec::new(),
            spawn_probes: None,
            on_ejection: Box::new(|_, _| {}),
        };

        // Every host is polled with this one waker, which wakes all requests that wait on
        // `changed`.
        let changed = Arc::new(Notify::new());
        let waker = Arc::new(Signal(Arc::clone(&changed))).into();
        // Waiting requests queue for the single permit, so that a free host goes to the oldest.
        let queue = AssertUnwindSafe(Semaphore::new(1));
        Ok(Arc::new(Shared { state: Mutex::new(state), changed, waker, queue, started: Instant::now() }))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, State<S>> {
        lock(&self.state)
    }

    /// Changes the state, and wakes the waiting requests.
    pub(crate) fn change<T>(&self, change: impl FnOnce(&mut State<S>) -> T) -> T {
        let result = change(&mut self.lock());
        self.changed.notify_waiters();
        result
    }

    /// The balancer's clock. It may wrap around.
    fn clock_ms(&self, now: Instant) -> u32 {
        (now - self.started).as_millis() as u32
    }

    /// Whether every eligible host is unready or at its limit.
    pub(crate) fn is_full<R>(&self) -> bool
    where
        S: Service<R>,
    {
        let State { dispatcher, hosts, .. } = &mut *self.lock();
        let mut context = Context::from_waker(&self.waker);
        dispatcher.is_full(|id| {
            hosts.get_mut(&id).is_some_and(|host| host.service.poll_ready(&mut context).is_ready())
        })
    }

    /// Picks a ready host, and calls it. `key` is for the hash policy, and `failed` lists the
    /// request's earlier attempts. The request is taken only if it is sent.
    pub(crate) fn start<R>(
        &self,
        state: &mut State<S>,
        now: Instant,
        key: u64,
        failed: &[(HostId, Ending)],
        request: &mut Option<R>,
    ) -> Result<Started<S, R>, Refused>
    where
        S: Service<R>,
    {
        let started = self.start_with(state, now, key, request, |dispatcher, pick, is_ready| {
            dispatcher.assign(pick, failed, is_ready)
        })?;

        // A request adds at most one retry to the budget, for which a read on a hung host may be waiting.
        for hung in &state.hung {
            hung.notify_one();
        }
        Ok(started)
    }

    /// Like [`Shared::start`], for a copy of an attempt on a hung host. `None` if the dispatcher allows none now.
    pub(crate) fn start_copy<R>(
        &self,
        state: &mut State<S>,
        key: u64,
        original: &Lease,
        retry: &mut Retry,
        request: R,
    ) -> Option<Started<S, R>>
    where
        S: Service<R>,
    {
        let started =
            self.start_with(state, Instant::now(), key, &mut Some(request), |dispatcher, pick, is_ready| {
                dispatcher.assign_copy(pick, &original.assignment, retry, is_ready).ok_or(())
            });
        started.ok()
    }

    fn start_with<R, E>(
        &self,
        state: &mut State<S>,
        now: Instant,
        key: u64,
        request: &mut Option<R>,
        assign: impl FnOnce(&mut Dispatcher, PickRequest, &mut dyn FnMut(HostId) -> bool) -> Result<Assignment, E>,
    ) -> Result<Started<S, R>, E>
    where
        S: Service<R>,
    {
        let pick = PickRequest { random: fastrand::u64(..), key, now_ms: self.clock_ms(now) };
        let mut context = Context::from_waker(&self.waker);
        let mut errors = BTreeMap::new();
        let State { dispatcher, hosts, config, .. } = state;

        let mut is_ready = |id| {
            let Some(host) = hosts.get_mut(&id) else { return false };
            match host.service.poll_ready(&mut context) {
                Poll::Pending => false,
                Poll::Ready(Ok(())) => true,
                // The host can still be picked, so that its error counts as a failed attempt.
                Poll::Ready(Err(error)) => {
                    errors.insert(id, error);
                    true
                }
            }
        };
        let assignment = assign(dispatcher, pick, &mut is_ready)?;

        let host = hosts.get_mut(&assignment.host()).expect("a ready host has a service");
        let call = match errors.remove(&assignment.host()) {
            Some(error) => Err(error),
            None => Ok(host.service.call(request.take().expect("an attempt has a request"))),
        };

        let signal = (config.balancer.limit > 0).then(|| Signal(Arc::clone(&self.changed)));
        let lease =
            Lease { assignment, name: Arc::clone(&host.name), began: now, answered: None, _signal: signal };
        Ok(Started { lease, call, hung: host.subscribe_to_hangs() })
    }

    /// Records the latency and the ending of an attempt, with the cause if it has failed.
    pub(crate) fn report(&self, lease: &Lease, ending: Ending, cause: Option<&str>) {
        let now = Instant::now();
        let elapsed = lease.answered.unwrap_or(now) - lease.began;

        let State { dispatcher, hosts, latency, on_ejection, .. } = &mut *self.lock();
        let id = lease.assignment.host();
        let may_eject = !ending.is_answer() && !is_ejected(dispatcher, id);
        dispatcher.report_timed(&lease.assignment, ending, elapsed, self.clock_ms(now));
        // The host may have been removed during the attempt.
        let Some(host) = hosts.get_mut(&id) else { return };

        if may_eject && is_ejected(dispatcher, id) {
            host.ejections += 1;
            if host.series.replace(SERIES_TICKS).is_none() {
                on_ejection(&host.name, cause.or(Some("its clients gave up")));
            }
        } else if host.series.take_if(|_| ending.is_answer() && !is_ejected(dispatcher, id)).is_some() {
            on_ejection(&host.name, None);
        }

        if ending == Ending::Answered {
            // An exponential moving average, in which the new sample weighs 1/16.
            *latency = (*latency * 15 + elapsed) / 16;
        }

        if ending.is_answer() {
            host.is_cutting = false;
            host.abandoned_since_answer = 0;
            host.answers += 1;
            host.recent_answers += 1.0;
            host.update_failure_share(false);
        } else if ending.is_host_failure() {
            host.is_cutting |= lease.answered.is_some();
            host.failures += 1;
            host.update_failure_share(true);
            host.last_failure = cause.map(str::to_owned);
        } else if ending == Ending::Abandoned {
            host.abandoned += 1;
            host.abandoned_since_answer += 1;
        }
    }

    pub(crate) fn is_cutting(&self, lease: &Lease) -> bool {
        self.lock().hosts.get(&lease.assignment.host()).is_some_and(|host| host.is_cutting)
    }
}

fn is_ejected(dispatcher: &mut Dispatcher, host: HostId) -> bool {
    dispatcher.publisher().members().get(host).is_some_and(|member| member.ejected > 0)
}

/// [`Shared::report`] without the type of the hosts, for the body of a response.
pub(crate) trait Report: Send + Sync {
    fn report(&self, lease: &Lease, ending: Ending, cause: Option<&str>);
}

impl<S: Send> Report for Shared<S> {
    fn report(&self, lease: &Lease, ending: Ending, cause: Option<&str>) {
        Shared::report(self, lease, ending, cause);
    }
}

impl<S> State<S> {
    /// Passes the hosts and their settings to the dispatcher, and starts the probes of new ones.
    pub(crate) fn publish(&mut self) {
        let mut hosts = Vec::with_capacity(self.hosts.len());
        for (&id, Entry { settings, probes, .. }) in &mut self.hosts {
            hosts.push((Host { id, weight: settings.weight, zone: settings.zone }, settings.condition()));
            if let Some(spawn) = &self.spawn_probes {
                probes.get_or_insert_with(|| spawn(id));
            }
        }

        self.dispatcher.set_hosts(&hosts);
    }

    /// Advances ejections and slow starts, and lets the recent answers decay.
    pub(crate) fn tick(&mut self) {
        self.dispatcher.publisher().tick();
        self.hung.clear();
        for (id, host) in &mut self.hosts {
            host.recent_answers *= 0.8;
            host.recent_attempts *= 0.8;

            host.series = host.series.map(|left| left.saturating_sub(1));
            if host.series.take_if(|left| *left == 0 && !is_ejected(&mut self.dispatcher, *id)).is_some() {
                (self.on_ejection)(&host.name, None);
            }

            // The budget may now allow a copy that it refused before.
            if self.dispatcher.is_hung(*id) {
                host.hung.notify_waiters();
                self.hung.push(Arc::clone(&host.hung));
            }
        }
    }

    pub(crate) fn reload(&mut self, config: Config) -> Result<(), Invalid> {
        self.dispatcher.publisher().reload(config.balancer)?;
        self.config = config;
        self.publish();
        Ok(())
    }
}

/// Locks a mutex and ignores poisoning, so that a host that panics fails only its own request.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
