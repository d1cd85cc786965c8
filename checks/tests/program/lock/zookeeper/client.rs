//! A minimal ZooKeeper client that exposes every field of a reply.

use super::server::Server;
use quorate_wire::zookeeper::{Body, Connect, Connected, Decode, Event, Header, Reply, Request, frame, open};
use std::{
    io::{Read, Write},
    net::TcpStream,
};

/// The session timeout that clients request. It is long, so that no session expires on a busy machine.
pub(crate) const LONG_MS: i32 = 10_000;
/// The session timeout of a client whose session is meant to expire.
pub(crate) const SHORT_MS: i32 = 1_000;

/// A ZooKeeper client: a TCP connection, and the session opened on it.
pub(crate) struct Client {
    stream: TcpStream,
    /// The session; 0 if the server says that it has expired.
    pub(crate) session: i64,
    pub(crate) password: Vec<u8>,
    pub(crate) timeout_ms: i32,
    /// The last zxid that the client has seen.
    pub(crate) seen: i64,
    sent: i32,
}

impl Client {
    /// Opens a session, or resumes the given one.
    pub(crate) fn connect(server: &Server, session: Option<(i64, Vec<u8>)>, timeout_ms: i32) -> Client {
        let mut stream = server.connect().expect("expected the server to listen");
        let (session, password) = session.unwrap_or((0, vec![0; 16]));
        let connect = Connect { timeout_ms, session, password, ..Connect::default() };
        stream.write_all(&frame(&connect)).expect("expected the server to read");
        let bytes = receive(&mut stream);
        let (connected, _) = open::<Connected>(&bytes).expect("expected ZooKeeper's frames to be valid");
        let Connected { timeout_ms, session, password, .. } = connected;
        Client { stream, session, password, timeout_ms, seen: 0, sent: 0 }
    }

    /// Sends the requests together, and returns the reply to each.
    pub(crate) fn ask(&mut self, requests: &[Request]) -> Vec<(Reply, Option<Body>)> {
        let mut frames = Vec::new();
        for request in requests {
            self.sent += 1;
            let header = Header { xid: self.sent, code: request.code() };
            frames.extend(frame(&(header, request.clone())));
        }
        self.stream.write_all(&frames).expect("expected the server to read");
        let first = self.sent - requests.len() as i32 + 1;
        (first..).zip(requests).map(|(xid, request)| self.reply(xid, request)).collect()
    }

    /// Sends a request. Returns the watch events that precede its reply, and the reply's error code.
    pub(crate) fn ask_noting(&mut self, request: &Request) -> (Vec<Event>, i32) {
        self.sent += 1;
        let header = Header { xid: self.sent, code: request.code() };
        self.stream.write_all(&frame(&(header, request.clone()))).expect("expected the server to read");
        let mut events = Vec::new();
        loop {
            let bytes = receive(&mut self.stream);
            let (reply, mut rest) = open::<Reply>(&bytes).expect("expected ZooKeeper's frames to be valid");
            if reply.xid == self.sent {
                self.seen = reply.zxid;
                return (events, reply.error);
            }
            assert_eq!(reply.xid, -1, "expected a watch event, got the reply to another request");
            events.push(Event::decode(&mut rest).expect("expected ZooKeeper's events to be valid"));
        }
    }

    fn reply(&mut self, xid: i32, request: &Request) -> (Reply, Option<Body>) {
        let bytes = receive(&mut self.stream);
        let (reply, rest) = open::<Reply>(&bytes).expect("expected ZooKeeper's frames to be valid");
        assert_eq!(reply.xid, xid, "replies come in the order of the requests");
        // The reply to a multi has a result for each operation, even if the multi failed.
        let has_body = reply.error == 0 || (matches!(request, Request::Multi(_)) && !rest.is_empty());
        let body = has_body.then(|| Body::decode(request, rest));
        (reply, body.map(|body| body.unwrap_or_else(|error| panic!("the answer to {request:?}: {error}"))))
    }
}

/// One frame, without its length.
fn receive(stream: &mut TcpStream) -> Vec<u8> {
    let mut length = [0; 4];
    stream.read_exact(&mut length).expect("expected the server to answer");
    let mut frame = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut frame).expect("expected the whole frame to arrive");
    frame
}
