//! A program that is given as a closure.

use quorate::machine::Output;
use quorate::prelude::*;
use quorate_tokio::{Hosted, Io, Program};
use std::pin::Pin;

type Main = fn(Io<Script>) -> Pin<Box<dyn Future<Output = ()> + Send>>;

#[derive(Clone, Debug)]
pub(crate) struct Script {
    pub main: Main,
    pub seed: u64,
}

impl Script {
    pub(crate) fn new(main: Main) -> Self {
        Script { main, seed: 7 }
    }

    /// Starts one node, and returns it with its first notices.
    pub(crate) fn start(&self, id: u16) -> (Driver<Hosted<Script>>, Vec<String>) {
        let mut outputs = Vec::new();
        let driver = Driver::start(self, NodeId(id), &0, &mut outputs);
        (driver, notices(outputs))
    }
}

impl Program for Script {
    type Message = u8;
    type Answer = u8;
    type Write = u8;
    type Durable = u8;
    type Request = u8;
    type Response = u8;
    type Notice = String;

    async fn main(self, io: Io<Self>, _: u8) {
        (self.main)(io).await;
    }

    fn persist(durable: &mut u8, write: &u8) {
        *durable = *write;
    }

    fn seed(&self) -> u64 {
        self.seed
    }
}

pub(crate) fn notices(outputs: Vec<Output<Hosted<Script>>>) -> Vec<String> {
    let notice = |output| if let Output::Publish(notice) = output { Some(notice) } else { None };
    outputs.into_iter().filter_map(notice).collect()
}

/// Asserts that `run` panics with a message that contains all of `parts`, and returns the message.
#[track_caller]
pub(crate) fn assert_panics<T>(parts: &[&str], run: impl FnOnce() -> T) -> String {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(run)).err().expect("expected a panic");
    let message = match panic.downcast_ref::<&str>() {
        Some(message) => (*message).to_owned(),
        None => *panic.downcast::<String>().unwrap(),
    };
    for part in parts {
        assert!(message.contains(part), "expected {part:?} in: {message}");
    }
    message
}
