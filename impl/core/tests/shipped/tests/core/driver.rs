//! Tests of the driver. The number of effects that it holds until a write is durable must stay bounded,
//! because otherwise a state-space search with crashes would never end.

use quorate_machine::{Driver, Effects, Input, Machine, NodeId, Output, RequestId};
use std::sync::Arc;

/// A test machine that writes once, and then answers every message behind a barrier.
struct Answering;

impl Machine for Answering {
    type Config = ();
    type Message = u8;
    type Write = u8;
    type Durable = Vec<u8>;
    type Request = u8;
    type Response = u8;
    type Notice = u8;
    type TimerKind = u8;

    fn recover((): &(), _: NodeId, _: &Vec<u8>) -> Self {
        Answering
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.persist(0),
            Input::Message { from, message } => {
                effects.barrier();
                effects.send(from, message);
            }
            Input::Timer(_) | Input::Request { .. } => {}
        }
    }

    fn persist(durable: &mut Vec<u8>, write: &u8) {
        durable.push(*write);
    }
}

#[test]
fn duplicate_messages_are_held_once_while_the_disk_stalls() {
    let mut out = Vec::new();
    let mut driver = Driver::<Answering>::start(&(), NodeId(0), &Vec::new(), &mut out);
    out.clear();
    for message in [7, 7, 8, 7] {
        driver.message(NodeId(1), message, &mut out);
    }
    assert!(out.is_empty(), "nothing goes out before the write is durable");
    driver.persisted(1, &mut out);
    let sent: Vec<u8> = out
        .iter()
        .filter_map(|output| if let Output::Send { message, .. } = output { Some(*message) } else { None })
        .collect();
    assert_eq!(sent, [7, 8], "equal messages behind the same write are held once, in order");
}

/// A test machine that puts a clone of each request into every kind of effect, both before and after a barrier.
struct Sharing;

impl Machine for Sharing {
    type Config = ();
    type Message = Arc<u8>;
    type Write = Arc<u8>;
    type Durable = ();
    type Request = Arc<u8>;
    type Response = Arc<u8>;
    type Notice = Arc<u8>;
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Self {
        Sharing
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request } = input else { return };
        for _ in 0..2 {
            effects.persist(request.clone());
            [0, 1, 1].into_iter().for_each(|to| effects.send(NodeId(to), request.clone()));
            effects.reply(id, request.clone());
            effects.publish(request.clone());
            effects.barrier();
        }
    }

    fn persist((): &mut (), _: &Arc<u8>) {}
}

#[test]
fn the_driver_leaks_no_effect() {
    let (value, mut out) = (Arc::new(7), Vec::new());
    let mut driver = Driver::<Sharing>::start(&(), NodeId(0), &(), &mut out);
    driver.request(RequestId(0), value.clone(), &mut out);
    driver.persisted(2, &mut out);
    assert_eq!((out.len(), Arc::strong_count(&value)), (9, 10), "each output has one reference");
}

/// A test machine that shares its data with its durable state, and publishes the number of owners when it starts.
struct CountingOwners(Arc<u8>);

impl Machine for CountingOwners {
    type Config = ();
    type Message = u8;
    type Write = u8;
    type Durable = Arc<u8>;
    type Request = u8;
    type Response = u8;
    type Notice = usize;
    type TimerKind = u8;

    fn recover((): &(), _: NodeId, durable: &Arc<u8>) -> Self {
        CountingOwners(Arc::clone(durable))
    }

    fn handle(&mut self, _: Input<Self>, effects: &mut Effects<Self>) {
        effects.publish(Arc::strong_count(&self.0));
    }

    fn persist(durable: &mut Arc<u8>, write: &u8) {
        *durable = Arc::new(*write);
    }
}

#[test]
fn an_owned_durable_state_is_dropped_before_the_machine_starts() {
    let mut out = Vec::new();
    Driver::<CountingOwners>::start(&(), NodeId(0), &Arc::new(7), &mut out);
    Driver::<CountingOwners>::start_owned(&(), NodeId(0), Arc::new(7), &mut out);

    assert!(matches!(out[..], [Output::Publish(2), Output::Publish(1)]));
}
