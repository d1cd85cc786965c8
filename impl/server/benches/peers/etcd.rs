//! A minimal etcd client: the gRPC calls `Put` and `Range`, on HTTP/2 (RFC 9113) with HPACK (RFC 7541).
//!
//! It has no tasks or locks, so it costs as little as the ZooKeeper client. It decodes no headers: a call that fails ends its stream
//! without a message.

use crate::protocol::{Frame, Protocol, Request, VALUE};
use anyhow::{Context, Result, bail, ensure};
use std::collections::{BTreeMap, VecDeque};

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const FRAME_HEADER_BYTES: usize = 9;

/// The types of frames.
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;

/// The flags of frames.
const END_STREAM: u8 = 1;
const ACK: u8 = 1;
const END_HEADERS: u8 = 4;

/// The flow-control window with which a connection begins. No single call fills the window of its stream.
const FIRST_WINDOW: usize = 65_535;
/// The server's window is extended by this much, whenever it has used as much.
const WINDOW_STEP: usize = 16 << 20;

/// `:method POST` and `:scheme http`, as indices into HPACK's static table.
const POST_HTTP: [u8; 2] = [0x83, 0x86];
/// The four newest entries of HPACK's dynamic table, oldest first.
const SAME_HEADERS: [u8; 4] = [0x80 | 65, 0x80 | 64, 0x80 | 63, 0x80 | 62];
/// Begins a header that is given in full, and enters the dynamic table.
const NEW_HEADER: u8 = 0x40;

/// The tags of the protobuf fields `key`, `PutRequest.value` and `RangeRequest.serializable`.
const KEY_TAG: u8 = 1 << 3 | 2;
const VALUE_TAG: u8 = 2 << 3 | 2;
const SERIALIZABLE_TAG: u8 = 7 << 3;

#[derive(Default)]
pub(crate) struct Client {
    streams: u32,
    /// The method of the last call, whose headers are in the dynamic table.
    method: &'static str,
    /// The bytes of messages that the server has room for.
    window: usize,
    /// The frames that wait for that room, and the lengths of each call among them: its message, and all its frames.
    queued: Vec<u8>,
    queued_calls: VecDeque<(usize, usize)>,
    /// The bytes of messages received since the server's window was last extended.
    received: usize,
    /// The bytes that the reply on each open stream still lacks, at least.
    missing: BTreeMap<u32, usize>,
}

fn append_frame(kind: u8, flags: u8, stream: u32, payload: &[&[u8]], output: &mut Vec<u8>) {
    let length = payload.iter().map(|part| part.len() as u32).sum::<u32>();
    output.extend_from_slice(&length.to_be_bytes()[1..]);
    output.extend_from_slice(&[kind, flags]);
    output.extend_from_slice(&stream.to_be_bytes());
    payload.iter().for_each(|part| output.extend_from_slice(part));
}

/// The length of a short text, which is one byte in both HPACK and protobuf.
fn short_length(bytes: &[u8]) -> u8 {
    assert!(bytes.len() < 127, "expected at most 126 bytes, got {}", bytes.len());
    bytes.len() as u8
}

fn extend_window(output: &mut Vec<u8>) {
    append_frame(WINDOW_UPDATE, 0, 0, &[&(WINDOW_STEP as u32).to_be_bytes()], output);
}

impl Client {
    fn queue_headers(&mut self, stream: u32, method: &'static str) {
        if std::mem::replace(&mut self.method, method) == method {
            return append_frame(
                HEADERS,
                END_HEADERS,
                stream,
                &[&POST_HTTP, &SAME_HEADERS],
                &mut self.queued,
            );
        }
        let mut block = POST_HTTP.to_vec();
        for header in [
            [":path", method],
            [":authority", "localhost"],
            ["content-type", "application/grpc"],
            ["te", "trailers"],
        ] {
            block.push(NEW_HEADER);
            for text in header.map(str::as_bytes) {
                block.push(short_length(text));
                block.extend_from_slice(text);
            }
        }
        append_frame(HEADERS, END_HEADERS, stream, &[&block], &mut self.queued);
    }

    /// Sends the queued calls for which the server has room.
    fn flush(&mut self, output: &mut Vec<u8>) {
        let mut bytes = 0;
        while let Some((message, frames)) =
            self.queued_calls.pop_front_if(|(message, _)| *message <= self.window)
        {
            self.window -= message;
            bytes += frames;
        }
        output.extend_from_slice(&self.queued[..bytes]);
        self.queued.drain(..bytes);
    }

    fn receive_data(&mut self, stream: u32, bytes: usize, output: &mut Vec<u8>) {
        self.missing.entry(stream).and_modify(|missing| *missing = missing.saturating_sub(bytes));
        self.received += bytes;
        if self.received >= WINDOW_STEP {
            self.received -= WINDOW_STEP;
            extend_window(output);
        }
    }
}

impl Protocol for Client {
    fn open(&mut self, output: &mut Vec<u8>) -> Option<u32> {
        self.window = FIRST_WINDOW;
        output.extend_from_slice(PREFACE);
        append_frame(SETTINGS, 0, 0, &[], output);
        extend_window(output);
        None
    }

    fn send(&mut self, request: Request, key: &str, output: &mut Vec<u8>) -> Option<u32> {
        let (method, field, value, reply_bytes): (_, _, &[u8], _) = match request {
            Request::Create | Request::CreateEphemeral | Request::Write => {
                ("/etcdserverpb.KV/Put", [VALUE_TAG, short_length(&VALUE)], &VALUE, 1)
            }
            Request::Read => ("/etcdserverpb.KV/Range", [SERIALIZABLE_TAG, 1], &[], VALUE.len()),
            Request::Close => return None,
            Request::WriteLarge(_) | Request::List => {
                unreachable!("only ZooKeeper is compared on {request:?}")
            }
        };
        let (stream, start, key) = (2 * self.streams + 1, self.queued.len(), key.as_bytes());
        self.streams += 1;
        self.queue_headers(stream, method);
        // A gRPC message is a flag for compression, a length, and the protobuf.
        let length = (2 + key.len() + field.len() + value.len()) as u32;
        let message = [&[0][..], &length.to_be_bytes(), &[KEY_TAG, short_length(key)], key, &field, value];
        append_frame(DATA, END_STREAM, stream, &message, &mut self.queued);
        self.queued_calls.push_back((5 + length as usize, self.queued.len() - start));
        self.missing.insert(stream, reply_bytes);
        self.flush(output);
        Some(stream)
    }

    fn receive(&mut self, input: &[u8], output: &mut Vec<u8>) -> Result<Option<Frame>> {
        let Some((&[a, b, c, kind, flags, stream @ ..], rest)) =
            input.split_first_chunk::<FRAME_HEADER_BYTES>()
        else {
            return Ok(None);
        };
        let Some(payload) = rest.get(..u32::from_be_bytes([0, a, b, c]) as usize) else { return Ok(None) };
        let (stream, mut reply) = (u32::from_be_bytes(stream), None);
        match kind {
            DATA => self.receive_data(stream, payload.len(), output),
            HEADERS if flags & END_STREAM != 0 => {
                ensure!(
                    self.missing.remove(&stream) == Some(0),
                    "a call failed, or a read returned no value"
                );
                reply = Some(stream);
            }
            SETTINGS if flags & ACK == 0 => append_frame(SETTINGS, ACK, 0, &[], output),
            PING if flags & ACK == 0 => append_frame(PING, ACK, 0, &[payload], output),
            WINDOW_UPDATE if stream == 0 => {
                self.window +=
                    u32::from_be_bytes(*payload.first_chunk().context("a frame is cut short")?) as usize;
                self.flush(output);
            }
            RST_STREAM if self.missing.contains_key(&stream) => bail!("the server cancelled a call"),
            GOAWAY => bail!("the server ended the connection: {}", payload.escape_ascii()),
            _ => {}
        }
        Ok(Some(Frame { bytes: FRAME_HEADER_BYTES + payload.len(), reply }))
    }
}
