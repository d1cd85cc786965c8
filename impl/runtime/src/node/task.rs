//! The task that owns the driver.

use super::shell::SystemShell;
use crate::error::{Error, ErrorKind};
use crate::system::System;
use quorate_machine::environment::{self, Environment};
use quorate_machine::{Driver, Machine, NodeId, Output, RequestId};
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use tokio::sync::Semaphore;
use tokio::task::coop::consume_budget;

/// The machine gets no more input once this many have arrived during one sync. That bounds the effects behind barriers.
const MAX_INPUTS_PER_SYNC: usize = 65_536;

/// The channel counts its ids from 0, and never reaches this one.
const ROOM: RequestId = RequestId(u64::MAX - 1);

/// What the handles share with the task, besides the channel.
pub(super) struct Shared {
    /// A permit for each place in the channel's window, for which a task can wait. It is closed at the end.
    pub(super) window: Semaphore,
    /// It has no permits, and is closed at the end.
    pub(super) running: Semaphore,
    pub(super) result: OnceLock<Result<(), Error>>,
    /// Whether the channel is closed. A congested task does not look at the channel itself.
    pub(super) is_closing: AtomicBool,
    pub(super) is_out_of_space: AtomicBool,
    /// Whether the task takes no input, because too much waits for the disk.
    pub(super) is_congested: AtomicBool,
}

/// Tells the handles that the node has ended, even if tokio drops its task.
pub(super) struct EndGuard(pub(super) Arc<Shared>);

impl Drop for EndGuard {
    fn drop(&mut self) {
        self.0.window.close();
        self.0.running.close();
    }
}

/// A machine that has started, but whose outputs are not yet performed.
pub(super) struct Started<M: Machine> {
    driver: Driver<M>,
    environment: Arc<dyn Environment>,
    pub(super) outputs: Vec<Output<M>>,
}

impl<M: Machine> Started<M> {
    pub(super) fn new(config: &M::Config, id: NodeId, durable: &M::Durable) -> Result<Self, Error> {
        let environment: Arc<dyn Environment> = Arc::new(System::new());
        let mut outputs = Vec::new();
        let driver = guarded(Arc::clone(&environment), || Driver::start(config, id, durable, &mut outputs))?;
        Ok(Started { driver, environment, outputs })
    }
}

pub(super) struct Task<M: Machine> {
    driver: Driver<M>,
    shell: SystemShell<M>,
    environment: Arc<dyn Environment>,
    inputs_since_sync: usize,
    /// The room of the directory, as the machine knows it.
    room: u64,
    /// Once the channel is closed: how many of the writes from before are not yet durable.
    writes_until_stop: Option<usize>,
}

impl<M: Machine + 'static> Task<M> {
    pub(super) async fn start(started: Started<M>, mut shell: SystemShell<M>) -> Result<Self, Error> {
        let Started { driver, environment, outputs } = started;
        let performed = guarded(Arc::clone(&environment), || {
            for output in outputs {
                shell.perform(output);
            }
        });

        match (performed, shell.failure.take()) {
            (Ok(()), None) => Ok(Task {
                driver,
                shell,
                environment,
                inputs_since_sync: 0,
                room: u64::MAX,
                writes_until_stop: None,
            }),
            (Err(error), _) | (_, Some(error)) => {
                shell.network.close().await;
                Err(error)
            }
        }
    }

    pub(super) async fn run(mut self, end: EndGuard) {
        let served = self.serve(&end.0).await;
        if let Err(error) = &served {
            tracing::error!("node {} stops: {error}", self.driver.id());
        }

        // The last messages leave while the log is sealed.
        let closed = self.shell.storage.close().await;
        self.shell.network.close().await;
        end.0.result.get_or_init(|| served.and(closed));
    }

    async fn serve(&mut self, shared: &Shared) -> Result<(), Error> {
        while self.writes_until_stop != Some(0) {
            poll_fn(|context| guarded(Arc::clone(&self.environment), || self.poll_turn(shared, context))?)
                .await?;
            consume_budget().await;
        }
        Ok(())
    }

    /// Takes what each source has ready, so that none can starve another. The writes of a turn share a commit.
    fn poll_turn(&mut self, shared: &Shared, context: &mut Context<'_>) -> Poll<Result<(), Error>> {
        if self.driver.unsynced() == 0 {
            self.inputs_since_sync = 0;
        }
        let is_congested = self.shell.storage.is_full() || self.inputs_since_sync >= MAX_INPUTS_PER_SYNC;
        let has_input = !is_congested && self.writes_until_stop.is_none() && self.take_inputs(context);
        self.check_failure()?;

        let synced = self.shell.storage.poll_synced(context)?;
        shared.is_congested.store(is_congested, Ordering::Relaxed);
        let has_input = self.watch_space(shared) || has_input;

        let Poll::Ready(writes) = synced else {
            return if has_input { Poll::Ready(Ok(())) } else { Poll::Pending };
        };
        self.driver.persisted(writes, &mut self.shell);
        if writes > 0 {
            self.inputs_since_sync = 0;
        }
        if let Some(left) = &mut self.writes_until_stop {
            *left = left.saturating_sub(writes);
        }
        Poll::Ready(self.check_failure())
    }

    /// Passes on the state of the volume. Returns whether that has left work for another turn.
    fn watch_space(&mut self, shared: &Shared) -> bool {
        let is_out_of_space = self.shell.storage.is_out_of_space();
        shared.is_out_of_space.store(is_out_of_space, Ordering::Relaxed);
        if is_out_of_space && shared.is_closing.load(Ordering::Relaxed) {
            self.writes_until_stop = Some(0);
            return true;
        }

        let room = self.shell.storage.room();
        let Some(request) = self.shell.room_request.filter(|_| room != self.room) else { return false };
        self.room = room;
        self.driver.request(ROOM, request(room), &mut self.shell);
        true
    }

    fn check_failure(&mut self) -> Result<(), Error> {
        match self.shell.failure.take() {
            Some(error) => Err(error),
            None => Ok(()),
        }
    }

    /// Returns whether there was any input. Messages come first, since they may restart a timer that is due.
    fn take_inputs(&mut self, context: &mut Context<'_>) -> bool {
        let Task { driver, shell, .. } = self;
        let mut inputs = 0;

        if let Poll::Ready(deliveries) = shell.network.poll_receive(context) {
            for (from, messages) in deliveries {
                inputs += messages.len();
                for message in messages {
                    driver.message(from, message, shell);
                }
            }
        }

        if let Poll::Ready(kind) = shell.timers.poll_expired(context) {
            inputs += 1;
            driver.timer(kind, shell);
        }

        match shell.calls.poll_take(context) {
            Poll::Ready(Some(requests)) => {
                inputs += requests.len();
                for (id, request) in requests {
                    driver.request(id, request, shell);
                }
            }
            Poll::Ready(None) => {
                inputs += 1;
                self.writes_until_stop = Some(driver.unsynced());
            }
            Poll::Pending => {}
        }

        self.inputs_since_sync += inputs;
        inputs > 0
    }
}

/// Runs the user's code in its environment. After a panic, the driver must not be used again.
fn guarded<T>(environment: Arc<dyn Environment>, work: impl FnOnce() -> T) -> Result<T, Error> {
    let _entered = environment::enter(environment);
    catch_unwind(AssertUnwindSafe(work)).map_err(|panic| {
        let text =
            panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        Error::new(
            ErrorKind::Panicked,
            format_args!("the machine panicked: {}", text.unwrap_or("no message")),
        )
    })
}
