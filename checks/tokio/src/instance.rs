//! A running program, on a thread of its own.

use crate::history::{Entry, Event, EventOf, Origin, hash};
use crate::panics;
use crate::program::{Io, OutputOf, Program};
use crate::runtime::PausedRuntime;
use quorate::logs::{self, Logs};
use std::any::Any;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::Duration;
use tokio::sync::oneshot;

/// The number of instances that each searching thread keeps. A random run needs one for each node.
const MAX_PARKED: usize = 12;

thread_local! {
    /// Values of the type [`Parked`], oldest first.
    static PARKED: RefCell<VecDeque<Box<dyn Any>>> = const { RefCell::new(VecDeque::new()) };
}

/// An instance, and the last step that it took.
type Parked<P> = (Instance<P>, Arc<Entry<P>>);

/// The outputs of a step, or the panic of a task.
pub(crate) type Outcome<P> = Result<Vec<OutputOf<P>>, String>;

/// Dropping this handle ends the thread.
pub(crate) struct Instance<P: Program> {
    inputs: Sender<(Vec<EventOf<P>>, Logs)>,
    outcomes: Receiver<Vec<Outcome<P>>>,
    /// Whether every step so far was captured. Otherwise a task may be in a span whose fields nobody has read.
    knows_spans: bool,
    _alive: oneshot::Receiver<()>,
}

impl<P: Program> Instance<P> {
    pub(crate) fn new(origin: Arc<Origin<P>>) -> Self {
        let (inputs, batches) = channel::<(Vec<EventOf<P>>, Logs)>();
        let (results, outcomes) = channel();
        let (mut handle, alive) = oneshot::channel();

        std::thread::spawn(move || {
            panics::record_on_this_thread();
            let _silence = logs::silence();
            let seed = hash(&(origin.seed, origin.id, origin.incarnation));
            let runtime = PausedRuntime::new(seed, origin.incarnation);
            let io = Io::new(origin.id, origin.incarnation);

            let mut step = |input| {
                let duration = match input {
                    Event::Elapsed(duration) => duration,
                    _ if origin.started.is_some() => Duration::ZERO,
                    Event::Tick => P::TICK,
                    _ => P::STEP,
                };
                match input {
                    Event::Start => runtime.spawn(main(Arc::clone(&origin), io.clone())),
                    Event::Tick | Event::Elapsed(_) => {}
                    Event::From(from, packet) => io.deliver(from, packet),
                    Event::Request(id, request) => io.deliver_request(id, request),
                }
                runtime.run_for(duration, handle.closed());
                panics::take().map_or_else(|| Ok(io.take_outputs()), Err)
            };
            for (mut batch, logs) in batches {
                let last = batch.pop();
                let replay = if batch.is_empty() { None } else { logs.for_replay() };
                let entered = replay.as_ref().map(Logs::enter);
                let mut outcomes: Vec<_> = batch.into_iter().map(&mut step).collect();
                drop(entered);

                let entered = logs.enter();
                outcomes.extend(last.map(&mut step));
                drop(entered);
                let _ = results.send(outcomes);
            }
        });
        Instance { inputs, outcomes, knows_spans: true, _alive: alive }
    }

    /// Takes one step for each input. The last logs where the caller does; the others are a replay, and log nothing.
    pub(crate) fn run(&mut self, inputs: Vec<EventOf<P>>) -> Vec<Outcome<P>> {
        self.knows_spans &= Logs::current().is_captured();
        let _ = self.inputs.send((inputs, Logs::current()));
        match self.outcomes.recv_timeout(P::REAL_TIME_LIMIT) {
            Ok(outcomes) => outcomes,
            Err(RecvTimeoutError::Timeout) => panic!(
                "the tasks do not come to wait within `Program::REAL_TIME_LIMIT`, {:?}: one loops, or blocks its thread",
                P::REAL_TIME_LIMIT
            ),
            Err(RecvTimeoutError::Disconnected) => {
                panic!("the thread of an async node panics outside its tasks")
            }
        }
    }

    /// Keeps this instance for a while, so that the first step after `last` needs no replay.
    pub(crate) fn park(self, last: Arc<Entry<P>>) {
        PARKED.with_borrow_mut(|parked| {
            if parked.len() == MAX_PARKED {
                parked.pop_front();
            }
            parked.push_back(Box::<Parked<P>>::new((self, last)));
        });
    }

    /// Takes the instance that was parked after `last`, if it is still there and fit for the next step.
    pub(crate) fn unpark(last: &Arc<Entry<P>>) -> Option<Self> {
        PARKED.with_borrow_mut(|parked| {
            let index = parked.iter().position(|any| {
                any.downcast_ref::<Parked<P>>().is_some_and(|(_, entry)| Arc::ptr_eq(entry, last))
            })?;
            let (instance, _) = *parked.remove(index)?.downcast::<Parked<P>>().ok()?;
            (instance.knows_spans || !Logs::current().is_captured()).then_some(instance)
        })
    }
}

async fn main<P: Program>(origin: Arc<Origin<P>>, io: Io<P>) {
    origin.program.clone().main(io, origin.durable.clone()).await;
}
