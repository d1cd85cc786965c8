//! Runs any machine: the handle that users hold, and its builder.

mod shell;
mod task;
mod timers;

use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::network::{Endpoint, Link, Network};
use crate::storage::{Initial, Layout, Recovered};
use quorate_core::channel::{self, Outcome};
use quorate_machine::{Machine, NodeId, Output};
use shell::{CheckNotice, Durations, NoStatus, OnNotice, RoomRequest, SystemShell, no_duration};
use std::fmt;
use std::future::poll_fn;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use task::{EndGuard, Shared, Started, Task};
use timers::Timers;
use tokio::sync::Semaphore;
use tokio::time::timeout;

/// The most calls in flight at one node. Further ones wait.
const WINDOW: usize = 1024;

const OUT_OF_SPACE: &str = "this node's volume is full";

/// A handle to a running [`Machine`]. It is cheap to clone, and the node stops when the last clone is dropped.
///
/// ```
/// use quorate_runtime::{Config, Error, Node, machine::Machine};
///
/// async fn ask<M: Machine + Send + 'static>(settings: M::Config, request: M::Request) -> Result<(), Error> {
///     let node = Node::<M>::builder(settings).start(Config::new("example", "data")).await?;
///     println!("{:?}", node.call(request).await?);
///     node.stop().await
/// }
/// ```
#[must_use = "the node stops when its last handle is dropped"]
pub struct Node<M: Machine> {
    inner: Arc<Inner<M>>,
}

struct Inner<M: Machine> {
    id: NodeId,
    channel: channel::Handle<NoStatus, M::Request, M::Response>,
    shared: Arc<Shared>,
    links: Vec<Arc<Link>>,
    log_bytes: Arc<AtomicU64>,
    timeout: Duration,
    runtime: tokio::runtime::Handle,
}

impl<M: Machine> Inner<M> {
    fn close(&self) {
        self.shared.is_closing.store(true, Ordering::Relaxed);
        self.channel.close();
    }
}

impl<M: Machine> Drop for Inner<M> {
    fn drop(&mut self) {
        self.close();
    }
}

impl<M: Machine> Clone for Node<M> {
    fn clone(&self) -> Self {
        Node { inner: Arc::clone(&self.inner) }
    }
}

impl<M: Machine> fmt::Debug for Node<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node").field("id", &self.inner.id).finish_non_exhaustive()
    }
}

impl<M: Machine> Node<M> {
    /// Begins a node whose machine has these settings.
    pub fn builder(settings: M::Config) -> NodeBuilder<M> {
        NodeBuilder {
            settings,
            initial: Initial::IfNew(M::Durable::default()),
            layout: Layout::plain(),
            room_request: None,
            durations: None,
            on_notice: Box::new(|_| {}),
            check_notice: Box::new(|_| Ok(())),
        }
    }

    /// Passes a request to the machine, and waits for its reply. If the future is dropped, the outcome is unknown.
    ///
    /// # Errors
    /// [`ErrorKind::OutcomeUnknown`] if the call times out or the node stops meanwhile, and
    /// [`ErrorKind::Unavailable`] if the machine never got the request.
    pub async fn call(&self, request: M::Request) -> Result<M::Response, Error> {
        let Inner { channel, shared, .. } = &*self.inner;
        let unavailable = |reason| Error::new(ErrorKind::Unavailable, reason);
        // Such a request would wait in the channel, and take effect when space returns.
        if shared.is_out_of_space.load(Ordering::Relaxed) && shared.is_congested.load(Ordering::Relaxed) {
            return Err(unavailable(OUT_OF_SPACE.to_owned()));
        }
        let mut is_submitted = false;

        let call = async {
            // The permit outlives the ticket, so the channel is never full.
            let _permit = shared.window.acquire().await.map_err(|_| unavailable(self.stop_reason()))?;
            let mut ticket = channel.try_submit(request).map_err(|_| unavailable(self.stop_reason()))?;
            is_submitted = true;
            match poll_fn(|context| ticket.poll_wait(context)).await {
                Outcome::Answered(response) => Ok(response),
                Outcome::Closed => Err(Error::outcome_unknown(self.stop_reason())),
            }
        };

        match timeout(self.inner.timeout, call).await {
            Ok(result) => result,
            Err(_) if is_submitted => Err(Error::outcome_unknown(self.timeout_reason())),
            Err(_) => {
                Err(unavailable(format!("the call timed out behind {WINDOW} others, and was not submitted")))
            }
        }
    }

    /// Like [`Node::call`], for a thread. The node's tokio runtime must keep running on another thread.
    ///
    /// # Panics
    /// In async code.
    pub fn blocking_call(&self, request: M::Request) -> Result<M::Response, Error> {
        self.block_on(self.call(request))
    }

    pub(crate) fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.inner.runtime.block_on(future)
    }

    /// Rejects new calls, syncs the pending writes, and releases the directory and the port. On a full volume it drops
    /// those writes, none of which was acknowledged.
    ///
    /// # Errors
    /// As for [`Node::stopped`].
    pub async fn stop(&self) -> Result<(), Error> {
        self.inner.close();
        self.stopped().await
    }

    /// Waits until the node has stopped.
    ///
    /// # Errors
    /// The failure that has stopped it, such as a failed sync or a panic of the machine.
    pub async fn stopped(&self) -> Result<(), Error> {
        let _closed = self.inner.shared.running.acquire().await;
        let result = self.inner.shared.result.get().cloned();
        result.unwrap_or_else(|| {
            Err(Error::new(ErrorKind::Unavailable, "the node's tokio runtime has shut down"))
        })
    }

    pub(crate) fn log_bytes(&self) -> u64 {
        self.inner.log_bytes.load(Ordering::Relaxed)
    }

    fn stop_reason(&self) -> String {
        match self.inner.shared.result.get() {
            Some(Err(error)) => format!("the node has stopped: {error}"),
            _ => "the node has stopped".to_owned(),
        }
    }

    fn timeout_reason(&self) -> String {
        let mut reasons = vec![format!("the call timed out after {:?}", self.inner.timeout)];
        if self.inner.shared.is_out_of_space.load(Ordering::Relaxed) {
            reasons.push(OUT_OF_SPACE.to_owned());
        }
        reasons.extend(self.inner.links.iter().filter_map(|link| link.problem()));
        reasons.join("; ")
    }
}

/// The settings of a [`Node`] that depend on its machine.
#[must_use]
pub struct NodeBuilder<M: Machine> {
    settings: M::Config,
    initial: Initial<M::Durable>,
    layout: Layout<M>,
    room_request: Option<RoomRequest<M::Request>>,
    durations: Option<Durations<M::TimerKind>>,
    on_notice: OnNotice<M::Notice>,
    check_notice: CheckNotice<M::Notice>,
}

impl<M: Machine + Send + 'static> NodeBuilder<M> {
    /// Gives the durations of the machine's timers. Each time that one is armed, its duration is drawn from the range.
    pub fn timers(
        mut self,
        durations: impl FnMut(M::TimerKind) -> RangeInclusive<Duration> + Send + 'static,
    ) -> Self {
        self.durations = Some(Box::new(durations));
        self
    }

    /// The state of a new directory, instead of the default.
    pub fn initial(mut self, durable: M::Durable) -> Self {
        self.initial = Initial::IfNew(durable);
        self
    }

    pub(crate) fn beginning_with(mut self, initial: Initial<M::Durable>) -> Self {
        self.initial = initial;
        self
    }

    /// Receives the machine's notices in order. The node waits for the callback, so it must not block.
    pub fn on_notice(mut self, callback: impl FnMut(M::Notice) + Send + 'static) -> Self {
        self.on_notice = Box::new(callback);
        self
    }

    pub(crate) fn layout(mut self, layout: Layout<M>) -> Self {
        self.layout = layout;
        self
    }

    pub(crate) fn reporting_room(mut self, request: RoomRequest<M::Request>) -> Self {
        self.room_request = Some(request);
        self
    }

    pub(crate) fn check_notice(
        mut self,
        check: impl Fn(&M::Notice) -> Result<(), Error> + Send + 'static,
    ) -> Self {
        self.check_notice = Box::new(check);
        self
    }

    /// Recovers the machine from its directory, and runs it on the current tokio runtime. Does not wait for peers.
    ///
    /// # Errors
    /// If a setting is invalid, the port is taken, or the directory is refused. A refused directory stays as it was.
    pub async fn start(self, config: Config) -> Result<Node<M>, Error> {
        let NodeBuilder { settings, initial, layout, room_request, durations, on_notice, check_notice } =
            self;
        let endpoint = Endpoint::new(&config)?;
        // A port that is taken often means a wrong id, which a new directory must not store.
        let listener = endpoint.bind().await?;
        let recovered = Recovered::read(&config, endpoint.identity.clone(), initial, layout).await?;

        // The directory changes only once the machine has accepted it, so that the previous program still opens it.
        let started = Started::<M>::new(&settings, config.id, recovered.durable())?;
        for output in &started.outputs {
            match output {
                Output::Publish(notice) => check_notice(notice)?,
                Output::SetTimer(kind) if durations.is_none() => return Err(no_duration(kind)),
                _ => {}
            }
        }
        let storage = recovered.open(&config).await?;
        let log_bytes = Arc::clone(&storage.log_bytes);

        let network = Network::start(endpoint, listener);
        let links = network.links();

        let (calls, channel) = channel::open(NoStatus, WINDOW);
        let shell = SystemShell {
            storage,
            network,
            calls,
            room_request,
            timers: Timers::new(),
            durations,
            on_notice,
            check_notice,
            failure: None,
        };
        let task = Task::start(started, shell).await?;

        let shared = Arc::new(Shared {
            window: Semaphore::new(WINDOW),
            running: Semaphore::new(0),
            result: OnceLock::new(),
            is_closing: AtomicBool::new(false),
            is_out_of_space: AtomicBool::new(false),
            is_congested: AtomicBool::new(false),
        });
        let runtime = tokio::runtime::Handle::current();
        runtime.spawn(task.run(EndGuard(Arc::clone(&shared))));

        let inner =
            Inner { id: config.id, channel, shared, links, log_bytes, timeout: config.timeout, runtime };
        Ok(Node { inner: Arc::new(inner) })
    }
}
