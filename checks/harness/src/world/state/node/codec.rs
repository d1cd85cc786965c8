//! Codecs, which make a world run the production serialization and log recovery code as part of the check.
//!
//! A world with a codec encodes and decodes every message, and stores each disk as the bytes of its log. A
//! crash then truncates bytes instead of records, and the production recovery code runs.

use quorate_machine::Machine;
use quorate_wire::Records;

/// Turns messages and log records into bytes and back.
///
/// The decoders must accept arbitrary bytes without panicking.
pub trait Codec<M: Machine>: Send + Sync {
    /// Encodes a message.
    fn encode_message(&self, message: &M::Message) -> Vec<u8>;
    /// Decodes a message; `None` unless `bytes` hold exactly one.
    fn decode_message(&self, bytes: &[u8]) -> Option<M::Message>;
    /// Appends the record of one write to a log.
    fn append(&self, log: &mut Vec<u8>, write: &M::Write);
    /// Returns the writes of all complete records, and their length in bytes. The rest of `log` is a torn
    /// tail.
    fn recover(&self, log: &[u8]) -> (Vec<M::Write>, usize);
}

/// The production encoding: see [`quorate_wire`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Postcard;

impl<M: Machine> Codec<M> for Postcard {
    fn encode_message(&self, message: &M::Message) -> Vec<u8> {
        let mut bytes = Vec::new();
        quorate_wire::encode(message, &mut bytes);
        bytes
    }

    fn decode_message(&self, bytes: &[u8]) -> Option<M::Message> {
        quorate_wire::decode(bytes)
    }

    fn append(&self, log: &mut Vec<u8>, write: &M::Write) {
        quorate_wire::append(write, log);
    }

    fn recover(&self, log: &[u8]) -> (Vec<M::Write>, usize) {
        let mut records = Records::new(log);
        let writes = records.by_ref().collect();
        (writes, records.whole())
    }
}
