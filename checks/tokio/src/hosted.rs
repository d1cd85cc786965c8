//! An async program as a `Machine`.

use crate::difference::assert_repeats;
use crate::history::{Entry, Event, EventOf, Origin};
use crate::instance::Instance;
use crate::packet::{Packet, with_content};
use crate::program::{Output, OutputOf, Program};
use quorate::machine::{Effect, Effects, Input, Labelled, Machine, NodeId};
use quorate::world::timed::step_time;
use serde::{Deserialize, Serialize, Serializer};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

/// One step in this many is replayed even if it need not be, so that random runs test determinism too.
const REPLAY_ONE_IN: u64 = 32;

const IDLE_TICKS: &str = "timeouts (no tick woke a task that then sent, wrote, replied or published: raise \
                          `Program::TICK` or the budget of `Tick`)";
const LATE_WAKEUPS: &str =
    "punctual timeouts (a sleeping task wakes only at its node's next input or `Tick`)";
const PERFECT_STREAMS: &str = "split reads, failed reads, refused connections and full buffers \
                               (the streams of `Io` have none of these)";

/// The timer of a hosted node, which advances its clock by [`Program::TICK`]. Every scope needs a budget for it, such as
/// `.timer(Tick, 2)`, or `.timer(Tick, 0)` to leave timeouts out.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Tick;

/// The machine that runs the program `P`, as in `World::of::<Hosted<P>>(3)`.
///
/// Claims cannot read the program's memory. They read its disk, and a ghost that observes its messages, replies and
/// [notices](crate::Io::publish). The machine panics if a task does, or if a replay differs.
#[derive(Clone)]
pub struct Hosted<P: Program> {
    origin: Arc<Origin<P>>,
    history: Vec<Arc<Entry<P>>>,
    /// The sum of the history's [`Event::Elapsed`].
    elapsed: Duration,
}

impl<P: Program> Machine for Hosted<P> {
    type Config = P;
    type Message = Packet<P::Message, P::Answer>;
    type Write = P::Write;
    type Durable = P::Durable;
    type Request = P::Request;
    type Response = P::Response;
    type Notice = P::Notice;
    type TimerKind = Tick;

    const IS_REPLAYED: bool = true;

    fn recover(program: &P, id: NodeId, durable: &P::Durable) -> Self {
        let origin = Origin {
            program: program.clone(),
            seed: program.seed(),
            id,
            incarnation: quorate::world::starting_incarnation(),
            durable: durable.clone(),
            started: step_time(),
        };
        Hosted { origin: Arc::new(origin), history: Vec::new(), elapsed: Duration::ZERO }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let input = match input {
            Input::Start => Event::Start,
            Input::Timer(Tick) => Event::Tick,
            Input::Message { from, message } => Event::From(from, message),
            Input::Request { id, request } => Event::Request(id, request),
        };
        if matches!(input, Event::Start | Event::Tick) {
            effects.push(Effect::SetTimer(Tick));
        }

        let mut outputs = self.catch_up();
        outputs.extend(self.step(input));
        self.emit(outputs, effects);
    }

    fn persist(durable: &mut P::Durable, write: &P::Write) {
        P::persist(durable, write);
    }

    fn replay_conditions(&self) -> Option<String> {
        Some(format!("ticks of {:?}, seed {}, one order of tasks", P::TICK, self.origin.seed))
    }

    fn replay_caveats(&self) -> Vec<(&'static str, bool)> {
        let mut caveats = Vec::new();
        let mut ticks = self.history.iter().filter(|entry| entry.input == Event::Tick).peekable();
        if self.origin.started.is_some() {
            caveats.push((LATE_WAKEUPS, false));
        } else if ticks.peek().is_some() {
            caveats.push((IDLE_TICKS, ticks.any(|tick| !tick.outputs.is_empty())));
        }

        let mut outputs = self.history.iter().flat_map(|entry| &entry.outputs);
        let mut inputs = self.history.iter().map(|entry| &entry.input);
        if outputs.any(|output| matches!(output, Output::Send(_, Packet::Segment(_))))
            || inputs.any(|input| matches!(input, Event::From(_, Packet::Segment(_))))
        {
            caveats.push((PERFECT_STREAMS, false));
        }
        caveats
    }

    fn byte_stream(packet: &Self::Message) -> Option<u64> {
        if let Packet::Segment(segment) = packet { Some(segment.stream_number()) } else { None }
    }

    /// Claims cannot read the program's memory, so a step also tells what the program replies and publishes.
    fn trace_label(item: Labelled<'_, Self>, _: &dyn Fn(NodeId) -> String) -> Option<String> {
        match item {
            Labelled::Message(packet) => Some(packet.label()),
            Labelled::Timer(Tick) if step_time().is_some() => Some("its clock advances".to_owned()),
            Labelled::Timer(Tick) => Some(format!("its clock advances by {:?}", P::TICK)),
            Labelled::Response(response) => Some(with_content("replies", " ", response)),
            Labelled::Notice(notice) => Some(with_content("publishes", " ", notice)),
            _ => None,
        }
    }
}

impl<P: Program> Hosted<P> {
    /// In a timed run, advances the program's clock to that of its node.
    fn catch_up(&mut self) -> Vec<OutputOf<P>> {
        let Some((started, now)) = self.origin.started.zip(step_time()) else { return Vec::new() };

        // tokio rounds a sleep up to whole milliseconds, which would make a busy node's clock gain.
        let lag = Duration::from_millis(now.saturating_sub(started + self.elapsed).as_millis() as u64);
        self.elapsed += lag;
        if lag.is_zero() { Vec::new() } else { self.step(Event::Elapsed(lag)) }
    }

    /// Gives `input` to the program, and appends it to the history.
    fn step(&mut self, input: EventOf<P>) -> Vec<OutputOf<P>> {
        let id = self.origin.id;
        let last = self.history.last();
        // A start has no predecessor that would remember its outputs, so the next step always replays it.
        let is_audited = last
            .is_some_and(|last| last.input == Event::Start || last.digest[0].is_multiple_of(REPLAY_ONE_IN));
        let (mut instance, replayed) = match last.and_then(Instance::unpark) {
            Some(instance) if !is_audited => (instance, &[][..]),
            _ => (Instance::new(Arc::clone(&self.origin)), &self.history[..]),
        };

        let inputs = replayed.iter().map(|entry| &entry.input).chain([&input]);
        let outcomes = instance.run(inputs.cloned().collect());
        for (index, entry) in replayed.iter().enumerate() {
            assert_repeats(id, index, entry, &outcomes[index]);
        }

        let outcome = &outcomes[replayed.len()];
        let outputs = outcome.clone().unwrap_or_else(|panic| panic!("a task of node {id} panics at {panic}"));
        let entry = Entry::after(last.map(Arc::as_ref), input, &outputs);
        assert_repeats(id, self.history.len(), &entry, outcome);

        instance.park(Arc::clone(&entry));
        self.history.push(entry);
        outputs
    }

    /// Turns outputs into effects. A sync is a message from the node to itself, behind a barrier.
    fn emit(&self, mut outputs: Vec<OutputOf<P>>, effects: &mut Effects<Self>) {
        // A barrier holds back all later messages, and the program did not. So they overtake the disk operations.
        if let Some(first) = outputs.iter().position(|output| matches!(output, Output::Sync(_))) {
            outputs[first..].sort_by_key(|output| matches!(output, Output::Write(_) | Output::Sync(_)));
        }

        for output in outputs {
            match output {
                Output::Send(to, packet) => effects.push(Effect::Send { to, message: packet }),
                Output::Reply(id, response) => effects.push(Effect::Reply { id, response }),
                Output::Publish(notice) => effects.push(Effect::Publish(notice)),
                Output::Write(write) => effects.push(Effect::Persist(write)),
                Output::Sync(number) => {
                    effects.push(Effect::Barrier);
                    effects.push(Effect::Send { to: self.origin.id, message: Packet::Synced(number) });
                }
            }
        }
    }

    /// Identifies the state among those of one program.
    fn key(&self) -> impl Eq + Hash {
        let Origin { id, incarnation, durable, .. } = &*self.origin;
        (self.history.last().map(|last| last.digest), id, incarnation, durable)
    }

    /// The state as traces show it.
    fn shown(&self) -> impl Debug + Serialize {
        #[derive(Debug, Serialize)]
        struct Hosted<D, I> {
            crashes: u16,
            recovered: D,
            inputs: Vec<I>,
        }

        let inputs = self.history.iter().map(|entry| &entry.input).collect();
        Hosted { crashes: self.origin.incarnation, recovered: &self.origin.durable, inputs }
    }
}

impl<P: Program> PartialEq for Hosted<P> {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key() && self.history == other.history
    }
}

impl<P: Program> Eq for Hosted<P> {}

impl<P: Program> Hash for Hosted<P> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.key().hash(state);
    }
}

impl<P: Program> Debug for Hosted<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shown().fmt(f)
    }
}

impl<P: Program> Serialize for Hosted<P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.shown().serialize(serializer)
    }
}
