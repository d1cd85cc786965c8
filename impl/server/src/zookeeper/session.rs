//! A connection after its handshake: requests go to the node as long as there is room, and replies go to the socket.
//!
//! A connection with no unanswered request always has room for one. So a connection that is paused waits only for its own replies,
//! and no client can keep another from being served.

use super::auth::Login;
use super::inbox::Inbox;
use super::outbox::Outbox;
use super::request::ClientHandshake;
use super::table::{Activity, Fault, Load, Row};
use super::{Port, request};
use crate::engine::keep_alive;
use crate::system::tls::Stream;
use quorate_core::node::{Body, Error, Message};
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
    connection: Connection,
    login: Login,
    phase: Phase,
    inbox: Inbox,
    outbox: Outbox,
    /// The load of all other connections.
    other_load: Load,
    /// When the incomplete frame began; once the connection is closed, when the socket last took bytes.
    waiting_since: Option<Instant>,
    /// Whether the client has closed its side. The inbox may still hold frames.
    is_at_end: bool,
}

/// Passes the handshake to the node, and then moves requests and replies until the connection has
/// nothing more to send.
pub(super) async fn serve(
    stream: &mut Stream,
    inbox: Inbox,
    mut handshake: ClientHandshake,
    row: &Row,
    port: &Port,
) {
    if let Some(certificate) = stream.peer_certificate() {
        handshake.request.identity =
            port.settings.authentication.certified_identity(certificate).map(Box::new);
    }

    let (connection, mut messages) = port.engine.open();
    let mut session = Session {
        port,
        row,
        connection,
        login: Login::new(handshake.request.identity.is_some()),
        phase: Phase::Open,
        inbox,
        outbox: Outbox::new(handshake.request.password, handshake.has_read_only_flag, row.account.clone()),
        other_load: Load::default(),
        waiting_since: None,
        is_at_end: false,
    };
    port.engine.send(Message::Connect(connection, handshake.request));

    let (mut reader, mut writer) = stream.split();
    let mut batch = Vec::new();
    while session.advance() {
        let deadline = session.waiting_since.map(|since| since + port.settings.frame_timeout);
        let may_read = !session.is_at_end && session.phase != Phase::Paused;

        tokio::select! {
            biased;
            count = messages.recv_many(&mut batch, BATCH), if session.phase != Phase::Closed => {
                for message in batch.drain(..) {
                    session.receive(message);
                }
                while let Ok(message) = messages.try_recv() {
                    session.receive(message);
                }
                // No message at all means that the engine has stopped.
                if count == 0 {
                    session.close();
                }
            }
            result = writer.write(session.outbox.bytes()), if !session.outbox.bytes().is_empty() => {
                session.note_written(result.ok());
            }
            is_open = session.inbox.fill(&mut reader), if may_read => session.is_at_end = !is_open,
            () = sleep_until(deadline) => {
                // A closed connection timed out on its last replies, and an open one on an
                // incomplete frame.
                if session.phase == Phase::Closed {
                    return;
                }
                session.refuse_slow_frame();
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
    /// Encodes replies, delivers complete frames and publishes the connection's load, without
    /// waiting. Returns false when the connection is finished.
    fn advance(&mut self) -> bool {
        let now = Instant::now();
        self.other_load = self.row.other_load();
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
        if self.has_too_many_events() {
            return false;
        }
        self.phase != Phase::Closed || !self.outbox.bytes().is_empty()
    }

    /// Hands complete frames to the node, as far as there is room.
    fn deliver(&mut self, now: Instant) {
        let settings = &self.port.settings;
        self.phase = Phase::Open;
        loop {
            let frame = match self.inbox.frame(settings.max_frame_bytes) {
                Ok(Some(frame)) => frame,
                Ok(None) => {
                    self.await_frame(now);
                    return;
                }
                Err(length) => {
                    let limit = settings.max_frame_bytes;
                    let what = format_args!("a frame of {length} bytes; max_frame_bytes is {limit}");
                    self.close_for_fault(Fault::Oversized, what);
                    return;
                }
            };

            self.waiting_since = None;
            if !self.has_room() {
                self.phase = Phase::Paused;
                return;
            }

            let length = frame.len();
            let Ok(call) = request::translate(frame, settings, &mut self.login) else {
                self.close_for_fault(
                    Fault::Malformed,
                    format_args!("a frame of {length} bytes, which has no header"),
                );
                return;
            };

            if call.is_misdirected {
                self.close_for_fault(Fault::Authentication, format_args!("the name of another ensemble"));
                return;
            }

            self.inbox.consume(length);
            if let Some((fault, message)) = &call.fault {
                self.row.report(*fault, format_args!("{message}"));
            }

            let (xid, request) = self.outbox.track_request(call, length, now);
            self.port.engine.send(Message::Call { on: self.connection, xid, request });
        }
    }

    /// Handles an inbox without a complete frame. The timeout runs from a frame's first byte.
    fn await_frame(&mut self, now: Instant) {
        if self.is_at_end {
            self.stop_delivering();
        } else if self.inbox.is_empty() {
            self.waiting_since = None;
        } else {
            self.waiting_since.get_or_insert(now);
        }
    }

    /// Whether the limits allow another request.
    fn has_room(&self) -> bool {
        let load = self.outbox.load();
        // One request is always allowed, so that other clients cannot starve this one.
        if load.requests == 0 {
            return true;
        }

        let settings = &self.port.settings;
        let connection_has_room =
            load.requests < settings.max_outstanding.into() && load.bytes < settings.max_buffered_bytes;
        let server_has_room = load.requests + self.other_load.requests
            < settings.max_total_outstanding.into()
            && load.bytes + self.other_load.bytes < settings.max_total_buffered_bytes;
        connection_has_room && server_has_room
    }

    /// Whether the client's unread watch events exceed the limit. The client is then disconnected, and keeps its session.
    fn has_too_many_events(&self) -> bool {
        let bytes = self.outbox.event_bytes();
        let settings = &self.port.settings;
        let is_server_full =
            self.outbox.load().bytes + self.other_load.bytes > settings.max_total_buffered_bytes;
        let limit =
            if is_server_full { settings.max_event_bytes / EVENT_SHARE } else { settings.max_event_bytes };
        if bytes <= limit {
            return false;
        }

        let message = format_args!("closing a connection that has not read {bytes} bytes of watch events");
        self.row.report(Fault::EventBacklog, message);
        true
    }

    fn receive(&mut self, message: Message) {
        if let Message::Reply { body: Body::Refused(Error::AuthenticationRequired), .. } = message {
            self.row.report(
                Fault::Authentication,
                format_args!("closing a connection that has not authenticated"),
            );
        }

        match message {
            Message::Closed(_) => self.set_closed(),
            message => self.outbox.push(message),
        }
    }

    /// Records that the socket took `count` bytes. After a failed write (`None`) the replies are
    /// dropped, but the requests that have arrived are still delivered.
    fn note_written(&mut self, count: Option<usize>) {
        self.outbox.advance(count.unwrap_or(self.outbox.bytes().len()));
        match self.phase {
            Phase::Closed => self.waiting_since = Some(Instant::now()),
            // The client's pings wait behind its unread requests. It takes its replies, so it is alive.
            Phase::Paused if count.is_some() => self.port.engine.send(keep_alive(self.connection)),
            _ => {}
        }
    }

    fn refuse_slow_frame(&mut self) {
        let timeout = self.port.settings.frame_timeout;
        self.close_for_fault(Fault::Timeout, format_args!("only a part of a frame in {timeout:?}"));
    }

    fn close_for_fault(&mut self, fault: Fault, what: fmt::Arguments<'_>) {
        self.row.report(fault, format_args!("closing a connection that sent {what}"));
        self.stop_delivering();
    }

    fn stop_delivering(&mut self) {
        self.phase = Phase::Draining;
        self.waiting_since = None;
    }

    fn close(&mut self) {
        if self.phase != Phase::Closed {
            self.port.engine.send(Message::Closed(self.connection));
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
