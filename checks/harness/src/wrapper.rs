//! Wraps a machine in a layer that intercepts its inputs and effects. Use it to plant a defect, or to stub the
//! component that embeds the machine.
//!
//! The inner machine is the unchanged production code, with its own types. The driver, the network and the disk see
//! only the wrapper.
//!
//! ```
//! use quorate::wrapper::{Wrapper, Layer};
//! use quorate_machine::{Driver, Effects, Input, Machine, NodeId, Output, RequestId};
//! use serde::{Deserialize, Serialize};
//!
//! /// Answers each request with the number of requests before it.
//! #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
//! struct Counter(u8);
//!
//! impl Machine for Counter {
//!     type Config = ();
//!     type Message = ();
//!     type Write = ();
//!     type Durable = ();
//!     type Request = ();
//!     type Response = u8;
//!     type Notice = ();
//!     type TimerKind = ();
//!
//!     fn recover(_: &(), _: NodeId, _: &()) -> Counter {
//!         Counter(0)
//!     }
//!     fn handle(&mut self, input: Input<Counter>, effects: &mut Effects<Counter>) {
//!         if let Input::Request { id, .. } = input {
//!             effects.reply(id, self.0);
//!             self.0 += 1;
//!         }
//!     }
//!     fn persist(_: &mut (), _: &()) {}
//! }
//!
//! /// Drops every second input.
//! #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
//! struct Deaf(bool);
//!
//! impl Layer<Counter> for Deaf {
//!     type Config = ();
//!
//!     fn recover(config: &(), id: NodeId, durable: &()) -> (Counter, Deaf) {
//!         (Counter::recover(config, id, durable), Deaf(false))
//!     }
//!     fn handle(&mut self, inner: &mut Counter, input: Input<Counter>, effects: &mut Effects<Counter>) {
//!         if !self.0 {
//!             inner.handle(input, effects);
//!         }
//!         self.0 = !self.0;
//!     }
//! }
//!
//! let mut out = Vec::new();
//! let mut driver = Driver::<Wrapper<Counter, Deaf>>::start(&(), NodeId(0), &(), &mut out);
//! for id in 0..4 {
//!     driver.request(RequestId(id), (), &mut out);
//! }
//! assert_eq!(out, [Output::Reply { id: RequestId(1), response: 0 }, Output::Reply { id: RequestId(3), response: 1 }]);
//! ```

mod receiving;

pub use receiving::{Receiving, Seen};

use crate::logs::Interception;
use quorate_machine::{Connected, Connection, Effect, Effects, Input, Labelled, Machine, NodeId};
use serde::{Serialize, Serializer, ser::SerializeStruct};
use std::{fmt::Debug, hash::Hash};

/// A layer between a machine and its driver.
pub trait Layer<M: Machine>: Clone + Eq + Hash + Debug + Send + Sync + 'static {
    /// The configuration of the layer and of the inner machine.
    type Config: Clone + Debug + Send + Sync + 'static;

    /// Recovers the machine and the layer from the durable state.
    fn recover(config: &Self::Config, id: NodeId, durable: &M::Durable) -> (M, Self);

    /// Handles one input. Usually the layer passes it to `inner`, possibly modified, and may then modify the effects.
    fn handle(&mut self, inner: &mut M, input: Input<M>, effects: &mut Effects<M>);

    /// See [`Machine::check_invariants`].
    ///
    /// # Panics
    /// If an invariant of the machine or the layer does not hold.
    fn check_invariants(&self, inner: &M) {
        inner.check_invariants();
    }

    /// Whether the layer passes everything through unchanged. If so, traces show only the inner machine.
    fn is_bare(&self) -> bool {
        false
    }

    /// The words for `item` in traces. See [`Machine::trace_label`].
    #[doc(hidden)]
    fn label_in_traces(item: Labelled<'_, M>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
        M::trace_label(item, name_of)
    }
}

/// The machine `M`, wrapped in the layer `L`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Wrapper<M, L> {
    inner: M,
    layer: L,
}

impl<M, L> Wrapper<M, L> {
    /// The inner machine.
    pub fn inner(&self) -> &M {
        &self.inner
    }

    /// The wrapping layer.
    pub fn layer(&self) -> &L {
        &self.layer
    }
}

impl<M: Machine + Serialize, L: Layer<M> + Serialize> Serialize for Wrapper<M, L> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.layer.is_bare() {
            return self.inner.serialize(serializer);
        }
        let mut both = serializer.serialize_struct("Around", 2)?;
        both.serialize_field("inner", &self.inner)?;
        both.serialize_field("around", &self.layer)?;
        both.end()
    }
}

impl<M: Machine, L: Layer<M>> Machine for Wrapper<M, L> {
    type Config = L::Config;
    type Message = M::Message;
    type Write = M::Write;
    type Durable = M::Durable;
    type Request = M::Request;
    type Response = M::Response;
    type Notice = M::Notice;
    type TimerKind = M::TimerKind;

    const IS_REPLAYED: bool = M::IS_REPLAYED;

    fn recover(config: &L::Config, id: NodeId, durable: &M::Durable) -> Self {
        let (inner, layer) = L::recover(config, id, durable);
        Wrapper { inner, layer }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        intercept(effects, |inside| self.layer.handle(&mut self.inner, inward(input), inside));
    }

    fn persist(durable: &mut M::Durable, write: &M::Write) {
        M::persist(durable, write);
    }

    fn check_invariants(&self) {
        self.layer.check_invariants(&self.inner);
    }

    fn replay_caveats(&self) -> Vec<(&'static str, bool)> {
        self.inner.replay_caveats()
    }

    fn trace_label(item: Labelled<'_, Self>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
        let inner = match item {
            Labelled::Message(message) => Labelled::Message(message),
            Labelled::Request(request) => Labelled::Request(request),
            Labelled::Timer(kind) => Labelled::Timer(kind),
            Labelled::Response(response) => Labelled::Response(response),
            Labelled::Notice(notice) => Labelled::Notice(notice),
            _ => return None,
        };
        L::label_in_traces(inner, name_of)
    }

    fn byte_stream(message: &Self::Message) -> Option<u64> {
        M::byte_stream(message)
    }

    fn replay_conditions(&self) -> Option<String> {
        self.inner.replay_conditions()
    }
}

impl<M: Connected, L: Layer<M>> Connected for Wrapper<M, L> {
    fn connection(message: &M::Message) -> Option<Connection> {
        M::connection(message)
    }

    fn closed(connection: Connection) -> M::Message {
        M::closed(connection)
    }
}

/// Calls `layer`, which may drop or change the effects of a machine, and appends those that it leaves to `effects`. A
/// trace lists only these, each at the line at which the machine has requested it.
#[doc(hidden)]
pub fn intercept<M: Machine, W>(effects: &mut Effects<W>, layer: impl FnOnce(&mut Effects<M>))
where
    W: Machine<
            Message = M::Message,
            Write = M::Write,
            Response = M::Response,
            Notice = M::Notice,
            TimerKind = M::TimerKind,
        >,
{
    let interception = Interception::begin();
    let mut inside = Effects::default();
    layer(&mut inside);

    let mut forward = || {
        for effect in inside.drain() {
            outward(effect, effects, |notice| notice);
        }
    };
    match interception {
        Some(interception) => interception.end(&mut forward),
        None => forward(),
    }
}

/// Converts an input of the wrapper `W` to one of its inner machine.
fn inward<M: Machine, W>(input: Input<W>) -> Input<M>
where
    W: Machine<Message = M::Message, Request = M::Request, TimerKind = M::TimerKind>,
{
    match input {
        Input::Start => Input::Start,
        Input::Message { from, message } => Input::Message { from, message },
        Input::Timer(kind) => Input::Timer(kind),
        Input::Request { id, request } => Input::Request { id, request },
    }
}

/// Appends an effect of the inner machine to those of the wrapper `W`.
fn outward<M: Machine, W>(
    effect: Effect<M>,
    effects: &mut Effects<W>,
    convert: impl Fn(M::Notice) -> W::Notice,
) where
    W: Machine<Message = M::Message, Write = M::Write, Response = M::Response, TimerKind = M::TimerKind>,
{
    match effect {
        Effect::Send { to, message } => effects.send(to, message),
        Effect::Persist(write) => effects.persist(write),
        Effect::Barrier => effects.barrier(),
        Effect::Reply { id, response } => effects.reply(id, response),
        Effect::Publish(notice) => effects.publish(convert(notice)),
        Effect::SetTimer(kind) => effects.set_timer(kind),
        Effect::CancelTimer(kind) => effects.cancel_timer(kind),
    }
}
