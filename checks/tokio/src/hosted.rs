//! An async program as a `Machine`.

use crate::difference::assert_repeats;
use crate::history::{Entry, Event, EventOf, Origin};
use crate::instance::Instance;
use crate::packet::{Packet, with_content};
use crate::program::{Output, OutputOf, Program};
use quorate::machine::{Effects, Input, Labelled, Machine, NodeId};
use serde::{Deserialize, Serialize, Serializer};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// One step in this many is replayed even if it need not be, so that random runs test determinism too.
const REPLAY_ONE_IN: u64 = 32;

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
        };
        Hosted { origin: Arc::new(origin), history: Vec::new() }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let input = match input {
            Input::Start => Event::Start,
            Input::Timer(Tick) => Event::Tick,
            Input::Message { from, message } => Event::From(from, message),
            Input::Request { id, request } => Event::Request(id, request),
        };
        if matches!(input, Event::Start | Event::Tick) {
            effects.set_timer(Tick);
        }

        let outputs = self.step(input);
        self.emit(outputs, effects);
    }

    fn persist(durable: &mut P::Durable, write: &P::Write) {
        P::persist(durable, write);
    }

    fn replay_conditions(&self) -> Option<String> {
        Some(format!("ticks of {:?}, seed {}, one order of tasks", P::TICK, self.origin.seed))
    }

    /// Claims cannot read the program's memory, so a step also tells what the program replies and publishes.
    fn trace_label(item: Labelled<'_, Self>, _: &dyn Fn(NodeId) -> String) -> Option<String> {
        match item {
            Labelled::Message(packet) => Some(packet.label()),
            Labelled::Timer(Tick) => Some(format!("its clock advances by {:?}", P::TICK)),
            Labelled::Response(response) => Some(with_content("replies", " ", response)),
            Labelled::Notice(notice) => Some(with_content("publishes", " ", notice)),
            _ => None,
        }
    }
}

impl<P: Program> Hosted<P> {
    /// Gives `input` to the program, and appends it to the history.
    fn step(&mut self, input: EventOf<P>) -> Vec<OutputOf<P>> {
        let id = self.origin.id;
        let last = self.history.last();
        // A start has no predecessor that would remember its outputs, so the next step always replays it.
        let is_audited = last
            .is_some_and(|last| last.input == Event::Start || last.digest[0].is_multiple_of(REPLAY_ONE_IN));
        let (instance, replayed) = match last.and_then(Instance::unpark) {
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
                Output::Send(to, packet) => effects.send(to, packet),
                Output::Reply(id, response) => effects.reply(id, response),
                Output::Publish(notice) => effects.publish(notice),
                Output::Write(write) => effects.persist(write),
                Output::Sync(number) => {
                    effects.barrier();
                    effects.send(self.origin.id, Packet::Synced(number));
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
