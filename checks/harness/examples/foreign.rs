//! Checks third-party code that can be neither cloned nor compared, by replaying its inputs. The code here is the
//! published crate `flate2`, which compresses the messages of a connection.
//!
//! ```sh
//! cargo run -p quorate --example foreign -- check   # searches the connection, and shows how a message never arrives
//! cargo test -p quorate --example foreign           # runs the same checks as tests
//! ```
//!
//! The planted defect: the sender flushes only if the connection is idle, so its last message can stay in the compressor.

use flate2::Compression;
use flate2::write::{DeflateDecoder, DeflateEncoder};
use quorate::foreign::{Foreign, Replayed};
use quorate::prelude::*;
use serde::Serialize;
use std::io::{self, Write};
use std::process::ExitCode;

const MESSAGES: [&str; 2] = ["lock;", "unlock;"];

/// The maximum number of packets that the network splits in two.
const SPLITS: usize = 2;

/// A sender, a receiver, and the bytes between them.
#[derive(Debug)]
struct Connection {
    is_lazy: bool,
}

/// The running system.
struct Live {
    /// The compressor. Its buffer holds the bytes in flight.
    sender: DeflateEncoder<Vec<u8>>,
    /// The decompressor. Its buffer holds the text that has arrived.
    receiver: DeflateDecoder<Vec<u8>>,
    done: Vec<Event>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
enum Event {
    Send,
    Deliver,
    DeliverHalf,
}

/// The projection: the part of the running system that a search compares and hashes as its state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Seen {
    received: String,
    /// The events so far. They stand in for the state of `flate2`, which is private.
    done: Vec<Event>,
}

impl Live {
    fn count(&self, event: Event) -> usize {
        self.done.iter().filter(|done| **done == event).count()
    }

    /// Compresses the next message. A lazy sender, the planted defect, flushes only if no bytes are
    /// in flight.
    fn send(&mut self, is_lazy: bool) -> io::Result<()> {
        let is_idle = self.sender.get_ref().is_empty();
        let message = MESSAGES[self.count(Event::Send)];
        self.sender.write_all(message.as_bytes())?;

        if is_idle || !is_lazy {
            self.sender.flush()?;
        }
        Ok(())
    }

    fn deliver(&mut self, bytes: usize) -> io::Result<()> {
        let packet = self.sender.get_mut().drain(..bytes);
        self.receiver.write_all(packet.as_slice())?;
        self.receiver.flush()
    }
}

impl Foreign for Connection {
    type Live = Live;
    type Event = Event;
    type Projection = Seen;

    fn start(&self) -> Live {
        let sender = DeflateEncoder::new(Vec::new(), Compression::fast());
        Live { sender, receiver: DeflateDecoder::new(Vec::new()), done: Vec::new() }
    }

    fn events(&self, live: &Live) -> Vec<Event> {
        let bytes_in_flight = live.sender.get_ref().len();

        let mut events = Vec::new();
        if live.count(Event::Send) < MESSAGES.len() {
            events.push(Event::Send);
        }
        if bytes_in_flight > 0 {
            events.push(Event::Deliver);
        }
        if bytes_in_flight > 1 && live.count(Event::DeliverHalf) < SPLITS {
            events.push(Event::DeliverHalf);
        }
        events
    }

    /// Performs `event` on the real compressor and decompressor, and records it for the projection.
    fn apply(&self, live: &mut Live, event: &Event) {
        let bytes = live.sender.get_ref().len();
        let result = match event {
            Event::Send => live.send(self.is_lazy),
            Event::Deliver => live.deliver(bytes),
            Event::DeliverHalf => live.deliver(bytes / 2),
        };

        // The search reports a panic with the run that leads to it.
        result.expect("expected a valid stream");
        live.done.push(*event);
    }

    fn project(&self, live: &Live) -> Seen {
        Seen { received: String::from_utf8_lossy(live.receiver.get_ref()).into(), done: live.done.clone() }
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("send"), Kind("deliver")]
    }

    fn kind(&self, event: &Event) -> Kind {
        match event {
            Event::Send => Kind("send"),
            Event::Deliver | Event::DeliverHalf => Kind("deliver"),
        }
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims.at_end("arrives", "every message arrives", |_, state| {
            let received = &state.projection().received;
            let sent = MESSAGES.concat();
            if *received == sent {
                return Ok(());
            }

            Err(format!(
                "the {} bytes that arrived are not the {} that were sent",
                received.len(),
                sent.len()
            ))
        });
    }
}

fn search(scope: &str, is_lazy: bool) -> Search<Replayed<Connection>> {
    let model = Replayed::new(Connection { is_lazy });
    Search::new("stream", "flate2", model, Form::serde()).scope(scope, "2 messages, 2 split packets")
}

/// Expects the planted defect to violate `arrives` in three steps.
fn lazy() -> Search<Replayed<Connection>> {
    search("lazy", true).planted("lazy").violated("arrives", 3)
}

fn main() -> ExitCode {
    let mut registry = Registry::new("foreign", "A connection that flate2 compresses");
    registry.add(search("careful", false)).add(lazy());
    quorate::cli::main(registry)
}

#[test]
fn every_message_arrives_however_the_packets_are_split() {
    quorate::test::complete(Replayed::new(Connection { is_lazy: false }));
}

#[test]
fn a_message_stays_in_the_compressor_without_a_flush() {
    quorate::test::check(lazy());
}
