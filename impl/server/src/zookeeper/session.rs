//! A connection after its handshake: requests go to the node as long as there is room, and replies go to the socket.
//!
//! A connection with no unanswered request always has room for one. So a connection that is paused waits only for its own replies,
//! and no client can keep another from being served.

use super::inbox::Inbox;
use super::outbox::{Outbox, xid};
use super::table::{Activity, Fault, Load, Row};
use super::{Port, request};
use crate::tls::Stream;
use quorate_core::node::{ClientRequest, ConnectRequest, Message};
use quorate_machine::Connection;
use std::fmt;
use std::time::Instant;
use tokio::io::AsyncWriteExt;

/// The most messages that are taken from the engine's queue in one call.
const BATCH: usize = 64;

/// When all connections together hold too much, one may keep only this fraction of `max_event_bytes`.
const EVENT_SHARE: u64 = 16;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Frames are delivered as they arrive.
    Open,
    /// A complete frame waits for room.
    Paused,
    /// No more frames are delivered, and the node is answering the earlier ones.
    Draining,
    /// The node has closed the connection. What is queued is still written.
    Closed,
}

struct Session<'a> {
    port: &'a Port,
    row: &'a Row,
    on: Connection,
    phase: Phase,
    inbox: Inbox,
    outbox: Outbox,
    /// The load of all other connections.
    others: Load,
    /// When the incomplete frame began; once the connection is closed, when the socket last took bytes.
    waiting_since: Option<Instant>,
    /// Whether the client has closed its side. The inbox may still hold frames.
    is_at_end: bool,
}

/// Returns when the connection has nothing more to send.
pub(super) async fn serve(
    stream: &mut Stream,
    inbox: Inbox,
    (request, has_flag): (ConnectRequest, bool),
    row: &Row,
    port: &Port,
) {
    let (on, mut messages) = port.engine.open();
    let outbox = Outbox::new(request.password, has_flag);
    let others = Load::default();
    let phase = Phase::Open;
    let waiting_since = None;
    let is_at_end = false;
    let mut session = Session { port, row, on, phase, inbox, outbox, others, waiting_since, is_at_end };
    port.engine.send(Message::Connect(on, request));

    let (mut reader, mut writer) = stream.split();
    let mut batch = Vec::new();
    while session.advance() {
        let deadline = session.waiting_since.map(|since| since + port.settings.frame_timeout);
        let may_read = !session.is_at_end && session.phase != Phase::Paused;
        tokio::select! {
            biased;
            count = messages.recv_many(&mut batch, BATCH), if session.phase != Phase::Closed => {
                let rest = std::iter::from_fn(|| messages.try_recv().ok());
                batch.drain(..).chain(rest).for_each(|message| session.receive(message));
                if count == 0 {
                    session.close();
                }
            }
            result = writer.write(session.outbox.bytes()), if !session.outbox.bytes().is_empty() => {
                session.note_written(result.ok());
            }
            is_open = session.inbox.fill(&mut reader), if may_read => session.is_at_end = !is_open,
            () = sleep_until(deadline) => {
                if !session.time_out() {
                    return;
                }
            }
        }
    }
}

async fn sleep_until(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline.into()).await,
        None => std::future::pending().await,
    }
}

impl Session<'_> {
    /// Does what needs no waiting. Returns false when the connection is finished.
    fn advance(&mut self) -> bool {
        let now = Instant::now();
        self.others = self.row.others();
        self.outbox.encode(now);
        if matches!(self.phase, Phase::Open | Phase::Paused) {
            self.deliver(now);
        }
        // The handshake of a client that has given up must not wait: it could take the session from a later connection.
        if self.phase == Phase::Draining && (self.outbox.load().requests == 0 || !self.outbox.has_session()) {
            self.close();
        }
        if matches!(self.phase, Phase::Draining | Phase::Closed) {
            self.inbox.clear();
        }

        self.row.update(Activity { is_paused: self.phase == Phase::Paused, ..self.outbox.activity() });
        !self.has_too_many_events() && (self.phase != Phase::Closed || !self.outbox.bytes().is_empty())
    }

    /// Hands complete frames to the node, as far as there is room.
    fn deliver(&mut self, now: Instant) {
        let settings = &self.port.settings;
        self.phase = Phase::Open;
        loop {
            let frame = match self.inbox.frame(settings.max_frame_bytes) {
                Ok(Some(frame)) => frame,
                Ok(None) if self.is_at_end => return self.drain(),
                Ok(None) => {
                    self.waiting_since = (!self.inbox.is_empty()).then(|| self.waiting_since.unwrap_or(now));
                    return;
                }
                Err(length) => {
                    let limit = settings.max_frame_bytes;
                    let what = format_args!("a frame of {length} bytes; max_frame_bytes is {limit}");
                    return self.refuse(Fault::Oversized, what);
                }
            };

            self.waiting_since = None;
            if !self.has_room() {
                self.phase = Phase::Paused;
                return;
            }

            let length = frame.len();
            let Ok(call) = request::translate(frame, settings) else {
                return self.refuse(
                    Fault::Malformed,
                    format_args!("a frame of {length} bytes, which has no header"),
                );
            };

            self.inbox.consume(length);
            if let Some((fault, message)) = &call.fault {
                self.row.report(*fault, format_args!("{message}"));
            }

            let (xid, request) = self.outbox.expect(call, length, now);
            self.port.engine.send(Message::Call { on: self.on, xid, request });
        }
    }

    fn has_room(&self) -> bool {
        let own = self.outbox.load();
        let settings = &self.port.settings;
        own.requests == 0
            || own.requests < settings.max_outstanding.into()
                && own.bytes < settings.max_buffered_bytes
                && own.requests + self.others.requests < settings.max_total_outstanding.into()
                && own.bytes + self.others.bytes < settings.max_total_buffered_bytes
    }

    /// Whether the client's unread watch events exceed the limit. The client is then disconnected, and keeps its session.
    fn has_too_many_events(&self) -> bool {
        let bytes = self.outbox.event_bytes();
        let settings = &self.port.settings;
        let is_server_full = self.outbox.load().bytes + self.others.bytes > settings.max_total_buffered_bytes;
        let limit = settings.max_event_bytes / if is_server_full { EVENT_SHARE } else { 1 };

        if bytes > limit {
            let message =
                format_args!("closing a connection that has not read {bytes} bytes of watch events");
            self.row.report(Fault::EventBacklog, message);
        }
        bytes > limit
    }

    fn receive(&mut self, message: Message) {
        match message {
            Message::Closed(_) => self.set_closed(),
            message => self.outbox.push(message),
        }
    }

    /// `None` is a failed write. The replies are then dropped, but the requests that have arrived are still delivered.
    fn note_written(&mut self, count: Option<usize>) {
        self.outbox.advance(count.unwrap_or(self.outbox.bytes().len()));
        match self.phase {
            Phase::Closed => self.waiting_since = Some(Instant::now()),
            // The client's pings wait behind its unread requests. It takes its replies, so it is alive.
            Phase::Paused if count.is_some() => {
                self.port.engine.send(Message::Call {
                    on: self.on,
                    xid: xid::KEEP_ALIVE,
                    request: ClientRequest::Ping,
                });
            }
            _ => {}
        }
    }

    /// Returns false if the connection is to be dropped at once.
    fn time_out(&mut self) -> bool {
        let patience = self.port.settings.frame_timeout;
        if self.phase == Phase::Closed {
            return false;
        }
        self.refuse(Fault::Timeout, format_args!("only a part of a frame in {patience:?}"));
        true
    }

    fn refuse(&mut self, fault: Fault, what: fmt::Arguments<'_>) {
        self.row.report(fault, format_args!("closing a connection that sent {what}"));
        self.drain();
    }

    fn drain(&mut self) {
        self.phase = Phase::Draining;
        self.waiting_since = None;
    }

    fn close(&mut self) {
        if self.phase != Phase::Closed {
            self.port.engine.send(Message::Closed(self.on));
            self.set_closed();
        }
    }

    fn set_closed(&mut self) {
        self.phase = Phase::Closed;
        self.waiting_since = Some(Instant::now());
    }
}

impl Drop for Session<'_> {
    fn drop(&mut self) {
        self.close();
        self.row.update(Activity { load: Load::default(), ..self.outbox.activity() });
    }
}
