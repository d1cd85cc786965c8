//! The same node code in a world of Quorate and in an actor model of stateright, each with its default settings.

pub(crate) mod protocols;

use protocols::{Outbox, Protocol, Size};
use quorate::engine::{Options, search};
use quorate::prelude::{Effects, Input, Machine, NodeId, World};
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};
use stateright::{Checker, Expectation, Model};
use std::borrow::Cow;

/// The guarantees of the network. Both checkers offer all three.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Net {
    /// Each message arrives any number of times, in any order.
    Repeating,
    /// Each message arrives once, in any order.
    Once,
    /// Each message arrives once, in the order of its link.
    Fifo,
}

/// A node, as a machine and as an actor.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Node<P> {
    id: u8,
    state: P,
}

impl<P: Protocol> Node<P> {
    /// Handles a message, or else the timer. Returns what goes to other nodes: a node's own messages arrive at once.
    fn step(&mut self, received: Option<(u8, P::Message)>) -> Outbox<P::Message> {
        let mut outbox = Vec::new();
        match received {
            Some((from, message)) => self.state.on_message(from, message, &mut outbox),
            None => self.state.on_timer(&mut outbox),
        }

        while let Some(index) = outbox.iter().position(|(to, _)| *to == self.id) {
            let (_, message) = outbox.remove(index);
            self.state.on_message(self.id, message, &mut outbox);
        }
        outbox
    }

    /// A step as an actor. An unchanged state stays borrowed, so that stateright can skip the step.
    fn act(state: &mut Cow<'_, Self>, received: Option<(u8, P::Message)>, out: &mut Out<Self>) {
        let mut node = **state;
        for (to, message) in node.step(received) {
            out.send(Id::from(usize::from(to)), message);
        }
        if node != **state {
            *state = Cow::Owned(node);
        }
    }
}

impl<P: Protocol> Machine for Node<P> {
    type Config = Size;
    type Message = P::Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(size: &Size, id: NodeId, (): &()) -> Self {
        Node { id: id.0 as u8, state: P::new(id.0 as u8, *size) }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let received = match input {
            Input::Start if self.state.has_timer() => return effects.set_timer(()),
            Input::Start | Input::Request { .. } => return,
            Input::Timer(()) => None,
            Input::Message { from, message } => Some((from.0 as u8, message)),
        };
        for (to, message) in self.step(received) {
            effects.send(NodeId(to.into()), message);
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl<P: Protocol> Actor for Node<P> {
    type Msg = P::Message;
    type State = Self;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Self {
        if self.state.has_timer() {
            out.set_timer((), model_timeout());
        }
        *self
    }

    fn on_msg(&self, _: Id, state: &mut Cow<'_, Self>, from: Id, message: P::Message, out: &mut Out<Self>) {
        Self::act(state, Some((usize::from(from) as u8, message)), out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<'_, Self>, (): &(), out: &mut Out<Self>) {
        Self::act(state, None, out);
    }
}

/// Checks the invariant with Quorate, and returns the number of states.
pub(crate) fn ours<P: Protocol>(size: Size, net: Net, threads: usize, has_graph: bool) -> u64 {
    let scope = quorate::world::Scope::<Node<P>>::new("race", size.nodes.into(), size).timer((), size.active);
    let scope = match net {
        Net::Repeating => scope,
        Net::Once => scope.lossy(0, 0),
        Net::Fifo => scope.fifo(0),
    };
    let world = if has_graph { scope } else { scope.without_local_graph() };
    let model = world.claim(|claims| {
        claims.always("safe", "the invariant holds", |_, world: &World<Node<P>>| {
            P::is_safe(world.nodes().iter().filter_map(|node| Some(&node.driver()?.machine().state)))
        });
    });

    let report = search(&model, &Options { threads, ..Options::default() });
    assert!(report.is_green(), "{:?}", report.failures());
    report.unique_states
}

/// Checks the invariant with stateright, and returns the number of states.
pub(crate) fn theirs<P: Protocol>(size: Size, net: Net, threads: usize) -> u64 {
    let network = match net {
        Net::Repeating => Network::new_unordered_duplicating([]),
        Net::Once => Network::new_unordered_nonduplicating([]),
        Net::Fifo => Network::new_ordered([]),
    };
    let model = ActorModel::new((), ())
        .actors((0..size.nodes).map(|id| Node { id, state: P::new(id, size) }))
        .init_network(network)
        .property(Expectation::Always, "safe", |_, state| {
            P::is_safe(state.actor_states.iter().map(|node| &node.state))
        });

    let checker = model.checker().threads(threads).spawn_bfs().join();
    checker.assert_properties();
    checker.unique_state_count() as u64
}
