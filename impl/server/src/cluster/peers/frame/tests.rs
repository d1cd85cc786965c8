use super::*;
use quorate_core::node::{self, ConnectRequest, Durable, Node, Timer, Write};
use quorate_machine::{Connection, Driver, NodeId, Output};

const CLIENT: Connection = Connection { client: NodeId(9), number: 0 };

/// What a lone voter sends to its observer when a client connects, with its votes and snapshot chunks as messages too.
fn samples() -> Vec<Message> {
    let mut config = node::Config::new(1);
    (config.log.observers, config.snapshot_bytes, config.snapshot_percent) = (1, 1, 0);
    let mut outputs: Vec<Output<Node>> = Vec::new();
    let mut driver = Driver::start(&config, NodeId(0), &Durable::default(), &mut outputs);
    driver.timer(Timer::Log(paxos::TimerKind::Election), &mut outputs);
    driver.message(
        CLIENT.client,
        Message::Connect(CLIENT, ConnectRequest::new(None, [1; 16], 0)),
        &mut outputs,
    );
    while driver.unsynced() > 0 {
        driver.persisted(driver.unsynced(), &mut outputs);
    }
    let message = |output| match output {
        Output::Send { to: NodeId(1), message } => Some(message),
        Output::Write(Write::Log(paxos::Write::Chunk { upto, at, of, chunk })) => {
            Some(Message::Paxos(paxos::Message::Snapshot { upto, at, of, chunk }))
        }
        Output::Write(Write::Log(paxos::Write::Accept { ballot, first, values })) => {
            Some(Message::Paxos(paxos::Message::Accept {
                ballot,
                floor: first,
                first,
                values,
                chosen: first,
            }))
        }
        _ => None,
    };
    let samples: Vec<Message> = outputs.into_iter().filter_map(message).collect();
    assert!(samples.iter().any(Message::is_bulk) && samples.len() > 5, "{samples:?}");
    samples
}

fn frames(messages: &[Message]) -> Vec<u8> {
    let mut bytes = Vec::new();
    messages.iter().for_each(|message| encode(message.clone(), &mut bytes));
    bytes
}

fn frame_of(payload: &[u8]) -> Vec<u8> {
    [&(payload.len() as u32).to_le_bytes(), &crc32fast::hash(payload).to_le_bytes(), payload].concat()
}

#[test]
fn messages_survive_a_cut_at_any_byte() {
    let samples = samples();
    let bytes = [&KEEPALIVE, frames(&samples).as_slice(), &KEEPALIVE].concat();
    for cut in 0..bytes.len() {
        let (first, used) = decode(&bytes[..cut]).unwrap();
        let (second, rest) = decode(&bytes[used..]).unwrap();
        assert_eq!(([first, second].concat(), used + rest), (samples.clone(), bytes.len()));
    }
}

#[test]
fn the_message_of_a_client_is_neither_sent_nor_accepted() {
    assert_eq!(frames(&[Message::Closed(CLIENT)]), b"");
    let mut bytes = Vec::new();
    quorate_wire::append(&Message::Closed(CLIENT), &mut bytes);
    assert_eq!(decode(&bytes), Err(FrameError::Malformed));
}

#[test]
fn a_flipped_bit_never_yields_a_message() {
    let frame = frames(&samples()[..1]);
    for bit in 0..frame.len() * 8 {
        let mut bytes = frame.clone();
        bytes[bit / 8] ^= 1 << (bit % 8);
        assert!(!decode(&bytes).is_ok_and(|(messages, _)| !messages.is_empty()), "bit {bit}");
    }
}

#[test]
fn an_oversized_frame_is_refused_by_its_header() {
    let error = FrameError::TooLong { length: u32::MAX, limit: MAX_FRAME_BYTES };
    assert_eq!(decode(&[0xff; HEADER_BYTES]), Err(error));
}

/// The checksum is made to fit, so that the damage reaches the decoder of messages.
#[test]
fn a_garbled_payload_is_refused_or_is_a_message_between_servers() {
    let seed = std::env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    let rounds =
        if std::env::var("QUORATE_TIER").is_ok_and(|tier| tier == "full") { 2_000_000 } else { 20_000 };
    let (mut random, samples, mut decoded) = (fastrand::Rng::with_seed(seed), samples(), 0);
    for _ in 0..rounds {
        let mut payload = frames(&samples[random.usize(..samples.len())..][..1]).split_off(HEADER_BYTES);
        for _ in 0..random.usize(1..4) {
            let at = random.usize(..payload.len());
            match random.u8(..3) {
                0 => payload[at] = random.u8(..),
                1 => drop(payload.splice(at..=at, [0xff, 0xff, 0xff, 0xff, 0x0f])),
                _ => payload.insert(at, random.u8(..8)),
            }
        }
        if let Ok((messages, _)) = decode(&frame_of(&payload)) {
            assert_eq!(messages.iter().map(Message::connection).collect::<Vec<_>>(), [None]);
            decoded += 1;
        }
    }
    assert!(0 < decoded && decoded < rounds, "{decoded} of {rounds} payloads were decoded");
}
