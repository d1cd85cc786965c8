//! An async program, and the handle through which it does all its I/O.

use crate::packet::{Id, Packet};
use crate::streams::Streams;
use quorate::machine::{NodeId, Plain, RequestId};
use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::io::DuplexStream;
use tokio::sync::{mpsc, oneshot};

/// An async program that each node of a world runs; [the crate](crate) has an example. A value of this type is the
/// scope's configuration. Use `()` for the types that the program does not need.
pub trait Program: Clone + Debug + Send + Sync + 'static {
    /// A message or a call from one node to another.
    type Message: Plain + Ord;
    /// The answer to a call.
    type Answer: Plain + Ord;
    /// One write to the disk.
    type Write: Plain;
    /// The contents of the disk. Nothing else survives a crash.
    type Durable: Plain + Default;
    /// A request of a client.
    type Request: Plain;
    /// A response to a client.
    type Response: Plain;
    /// A fact that the program announces to ghosts and mappings.
    type Notice: Plain;

    /// How far a [`Tick`](crate::Tick) advances the clock of its node.
    const TICK: Duration = Duration::from_secs(1);

    /// How far any other input advances it, so that code which sleeps briefly, as for batching, needs no tick.
    ///
    /// A timed run uses neither constant: before each input, the program's clock catches up with that of its node.
    const STEP: Duration = Duration::from_millis(1);

    /// The real time after which a step, with its replay, counts as an endless loop and fails the check.
    const REAL_TIME_LIMIT: Duration = Duration::from_secs(30);

    /// Runs a node, at its first start and after each crash. The tasks that it spawns go on after it returns.
    fn main(self, io: Io<Self>, durable: Self::Durable) -> impl Future<Output = ()> + Send;

    /// Applies one write to the contents of the disk.
    fn persist(durable: &mut Self::Durable, write: &Self::Write);

    /// The seed of `select!` under `--cfg tokio_unstable`, and of the random numbers of
    /// [`intercept_system!`](crate::intercept_system). The default is `QUORATE_TOKIO_SEED`, or 0.
    ///
    /// A trace replays only with its own seed.
    ///
    /// # Panics
    /// If that variable is not an integer.
    fn seed(&self) -> u64 {
        let Some(text) = std::env::var_os("QUORATE_TOKIO_SEED") else { return 0 };
        let seed = text.to_str().and_then(|text| text.parse().ok());
        seed.unwrap_or_else(|| panic!("QUORATE_TOKIO_SEED expects an integer, got {text:?}"))
    }
}

pub(crate) type PacketOf<P> = Packet<<P as Program>::Message, <P as Program>::Answer>;
pub(crate) type OutputOf<P> =
    Output<PacketOf<P>, <P as Program>::Write, <P as Program>::Response, <P as Program>::Notice>;
type Call<P> = (NodeId, <P as Program>::Message, Responder<<P as Program>::Answer>);

/// One thing that a program does.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Output<M, W, R, N> {
    Send(NodeId, M),
    Write(W),
    Sync(u32),
    Reply(RequestId, R),
    Publish(N),
}

/// A node's network, disk and clients. Clone it for each task that needs it.
///
/// Messages, calls, streams and requests wait in four unbounded queues. The methods that read them are cancel safe.
#[derive(Clone)]
pub struct Io<P: Program>(Arc<Shared<P>>);

struct Shared<P: Program> {
    id: NodeId,
    incarnation: u16,
    messages: Queue<(NodeId, P::Message)>,
    calls: Queue<(NodeId, P::Message, Id)>,
    requests: Queue<(RequestId, P::Request)>,
    accepted: Queue<(NodeId, DuplexStream)>,
    state: Mutex<State<P>>,
}

struct State<P: Program> {
    outputs: Vec<OutputOf<P>>,
    /// The last serial number for each peer. One shared counter would make a peer's state depend on the calls to others.
    serials: BTreeMap<NodeId, u32>,
    callers: BTreeMap<(NodeId, Id), oneshot::Sender<P::Answer>>,
    syncs: BTreeMap<u32, oneshot::Sender<()>>,
    streams: Streams,
}

impl<P: Program> Io<P> {
    /// The id of this node.
    pub fn id(&self) -> NodeId {
        self.0.id
    }

    /// Sends a message, which `to` gets from [`Io::next_message`].
    pub fn send(&self, to: NodeId, message: P::Message) {
        self.emit(Output::Send(to, Packet::Message(message)));
    }

    /// Waits for a message, and returns it with its sender.
    pub async fn next_message(&self) -> (NodeId, P::Message) {
        self.0.messages.pop().await
    }

    /// Sends a call, which `to` gets from [`Io::next_call`], and waits for the answer. If that never comes, this waits
    /// forever, so use `tokio::time::timeout`. Cancelling the wait does not cancel the call.
    pub async fn call(&self, to: NodeId, message: P::Message) -> P::Answer {
        let id = self.next_id(to);
        let (sender, answer) = oneshot::channel();
        self.state().callers.insert((to, id), sender);
        self.emit(Output::Send(to, Packet::Call(message, id)));
        answer.await.expect("expected the node to keep a call until its answer")
    }

    /// Waits for a call, and returns its sender, its message, and the [`Responder`] for the answer.
    pub async fn next_call(&self) -> Call<P> {
        let (from, message, id) = self.0.calls.pop().await;
        (from, message, self.responder(move |answer| Output::Send(from, Packet::Answer(answer, id))))
    }

    /// Opens a byte stream, which `to` gets from [`Io::accept`]. Give the scope `.fifo(cuts)`, which has the fewest states.
    /// Separate streams are not ordered with each other.
    ///
    /// The bytes of one step travel as one message, and a lost message stalls its direction for good. A crash is silent, as
    /// a power failure is. If the peer had sent something before its crash, the next write to it ends the stream.
    pub fn connect(&self, to: NodeId) -> DuplexStream {
        let id = self.next_id(to);
        self.state().streams.connect(to, id)
    }

    /// Waits for a byte stream, and returns it with the node that opened it.
    pub async fn accept(&self) -> (NodeId, DuplexStream) {
        self.0.accepted.pop().await
    }

    /// Waits for a request of the scope's clients.
    pub async fn next_request(&self) -> (P::Request, Responder<P::Response>) {
        let (id, request) = self.0.requests.pop().await;
        (request, self.responder(move |response| Output::Reply(id, response)))
    }

    /// Starts a write. With `.slow_disk()`, a crash loses any suffix of the writes that are not synced.
    pub fn write(&self, write: P::Write) {
        self.emit(Output::Write(write));
    }

    /// Waits until all writes so far are durable. Cancelling the wait does not undo them.
    pub async fn sync(&self) {
        let (_, number) = self.next_id(self.id());
        let (sender, synced) = oneshot::channel();
        self.state().syncs.insert(number, sender);
        self.emit(Output::Sync(number));
        synced.await.expect("expected the node to keep a sync until it completes");
    }

    /// Announces a fact, which ghosts and mappings observe as `Published`.
    pub fn publish(&self, notice: P::Notice) {
        self.emit(Output::Publish(notice));
    }

    fn state(&self) -> MutexGuard<'_, State<P>> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn emit(&self, output: OutputOf<P>) {
        self.state().outputs.push(output);
    }

    fn next_id(&self, peer: NodeId) -> Id {
        let mut state = self.state();
        let serial = state.serials.entry(peer).or_default();
        *serial += 1;
        (self.0.incarnation, *serial)
    }

    fn responder<T>(&self, output: impl FnOnce(T) -> OutputOf<P> + Send + Sync + 'static) -> Responder<T> {
        let io = self.clone();
        Responder(Box::new(move |value| io.emit(output(value))))
    }
}

// The host's side.
impl<P: Program> Io<P> {
    pub(crate) fn new(id: NodeId, incarnation: u16) -> Self {
        let state = State {
            outputs: Vec::new(),
            serials: BTreeMap::new(),
            callers: BTreeMap::new(),
            syncs: BTreeMap::new(),
            streams: Streams::default(),
        };
        Io(Arc::new(Shared {
            id,
            incarnation,
            messages: Queue::new(),
            calls: Queue::new(),
            requests: Queue::new(),
            accepted: Queue::new(),
            state: Mutex::new(state),
        }))
    }

    pub(crate) fn deliver_request(&self, id: RequestId, request: P::Request) {
        self.0.requests.push((id, request));
    }

    /// Wakes the task that waits for `packet`, unless it has been cancelled.
    pub(crate) fn deliver(&self, from: NodeId, packet: PacketOf<P>) {
        match packet {
            Packet::Message(message) => self.0.messages.push((from, message)),
            Packet::Call(message, id) => self.0.calls.push((from, message, id)),
            Packet::Answer(answer, id) => {
                if let Some(caller) = self.state().callers.remove(&(from, id)) {
                    let _ = caller.send(answer);
                }
            }
            Packet::Segment(segment) => {
                if let Some(stream) = self.state().streams.receive(self.0.incarnation, from, segment) {
                    self.0.accepted.push((from, stream));
                }
            }
            Packet::Synced(number) => {
                if let Some(writer) = self.state().syncs.remove(&number) {
                    let _ = writer.send(());
                }
            }
        }
    }

    pub(crate) fn take_outputs(&self) -> Vec<OutputOf<P>> {
        let mut state = self.state();
        for (to, segment) in state.streams.flush() {
            state.outputs.push(Output::Send(to, Packet::Segment(segment)));
        }
        std::mem::take(&mut state.outputs)
    }
}

impl<P: Program> Debug for Io<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Io").field("id", &self.id()).finish_non_exhaustive()
    }
}

/// Answers one call or request. If it is dropped, no answer is sent.
pub struct Responder<T>(Box<dyn FnOnce(T) + Send + Sync>);

impl<T> Responder<T> {
    /// Sends the answer.
    pub fn send(self, answer: T) {
        (self.0)(answer);
    }
}

impl<T> Debug for Responder<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Responder").finish_non_exhaustive()
    }
}

/// A queue that any task may read. It owns both ends of its channel, which therefore never closes.
struct Queue<T> {
    sender: mpsc::UnboundedSender<T>,
    receiver: tokio::sync::Mutex<mpsc::UnboundedReceiver<T>>,
}

impl<T> Queue<T> {
    fn new() -> Self {
        let (sender, receiver) = mpsc::unbounded_channel();
        Queue { sender, receiver: receiver.into() }
    }

    fn push(&self, item: T) {
        self.sender.send(item).expect("expected an open channel");
    }

    async fn pop(&self) -> T {
        self.receiver.lock().await.recv().await.expect("expected an open channel")
    }
}
