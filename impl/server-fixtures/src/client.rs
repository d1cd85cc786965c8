//! A blocking ZooKeeper client on the raw protocol. It sends no pings, and never reconnects by itself.
//!
//! [`Client::try_call`], [`Client::flush`] and [`Client::receive`] return the errors of the connection; the other methods panic.

use crate::cluster::{DEADLINE, wait_for};
use quorate_wire::zookeeper::{
    Access, Connect, Connected, Decode, Event, Header, Input, Operation, Reply, Response, Stat, append_frame,
    frame, opcode, open,
};
use std::collections::VecDeque;
use std::io::{self, BufReader, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};

pub const EVENT_XID: i32 = -1;
pub const PING_XID: i32 = -2;

/// The modes of a creation.
pub const PERSISTENT: i32 = 0;
pub const EPHEMERAL: i32 = 1;

/// An access list with one entry.
pub fn acl(permissions: i32, scheme: &str, id: &str) -> Vec<Access> {
    vec![Access { permissions, scheme: scheme.to_owned(), id: id.to_owned() }]
}

/// Creates a node that is open to all. The reply has its stat.
pub fn create<'a>(path: &'a str, data: &'a [u8], mode: i32) -> Operation<'a> {
    let acl = acl(31, "world", "anyone");
    Operation::Create { opcode: opcode::CREATE2, path, data: Some(data), acl, mode, ttl_ms: 0 }
}

pub fn set<'a>(path: &'a str, data: &'a [u8]) -> Operation<'a> {
    Operation::SetData { path, data: Some(data), version: -1 }
}

pub fn delete(path: &str) -> Operation<'_> {
    Operation::Delete { path, version: -1 }
}

pub fn get(path: &str) -> Operation<'_> {
    Operation::GetData { path, watch: false }
}

pub fn exists(path: &str) -> Operation<'_> {
    Operation::Exists { path, watch: false }
}

pub fn children(path: &str) -> Operation<'_> {
    Operation::GetChildren { path, watch: false, with_stat: true }
}

/// The handshake for a new session with the longest timeout that the server grants.
pub fn new_session() -> Connect {
    Connect { timeout_ms: i32::MAX, password: vec![0; 16], ..Connect::default() }
}

/// A connection without a handshake.
pub fn dial(addr: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(addr)?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(DEADLINE))?;
    stream.set_write_timeout(Some(DEADLINE))?;
    Ok(stream)
}

/// Reads one frame, without its length.
pub fn read_frame(stream: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let mut frame = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut frame).map(|()| frame)
}

/// Waits until the server closes the connection. Panics if it sends more, or keeps it open.
#[track_caller]
pub fn expect_end(stream: &mut impl Read) {
    match stream.read(&mut [0]) {
        Ok(count) => assert_eq!(count, 0, "expected the end of the connection, got more bytes"),
        Err(error) => {
            assert_eq!(error.kind(), ErrorKind::ConnectionReset, "expected the end of the connection")
        }
    }
}

/// The answer to a four-letter word.
pub fn four_letters(addr: SocketAddr, word: &str) -> io::Result<String> {
    let (mut stream, mut answer) = (dial(addr)?, String::new());
    stream.write_all(word.as_bytes())?;
    stream.read_to_string(&mut answer).map(|_| answer)
}

/// A reply or a watch event.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Answer {
    pub header: Reply,
    /// The opcode of the request; 0 for an event.
    pub opcode: i32,
    pub body: Vec<u8>,
}

impl Answer {
    pub fn error(&self) -> i32 {
        self.header.error
    }

    #[track_caller]
    pub fn response(&self) -> Response<'_> {
        assert_eq!(self.error(), 0, "the error of a request with opcode {}", self.opcode);
        Response::decode(self.opcode, Input::new(&self.body)).unwrap()
    }

    #[track_caller]
    pub fn stat(&self) -> Stat {
        *self.response().stat().expect("the response has a stat")
    }

    #[track_caller]
    pub fn data(&self) -> Option<&[u8]> {
        let Response::Data(data, _) = self.response() else { panic!("expected data, got {self:?}") };
        data
    }

    #[track_caller]
    pub fn names(&self) -> Vec<&str> {
        match self.response() {
            Response::Names(names) | Response::Children(names, _) => names,
            other => panic!("expected names, got {other:?}"),
        }
    }

    pub fn event(&self) -> Option<Event> {
        (self.header.xid == EVENT_XID).then(|| Event::decode(&mut Input::new(&self.body)).unwrap())
    }
}

pub struct Client {
    pub stream: BufReader<TcpStream>,
    /// The server's answer to the handshake. Its timeout is 0 if the session has expired.
    pub session: Connected,
    /// The greatest zxid in a reply.
    pub last_zxid: i64,
    /// The events that [`Client::receive`] has passed over.
    pub events: Vec<Event>,
    next_xid: i32,
    /// The unanswered requests, without pings.
    unanswered: VecDeque<Header>,
    unsent: Vec<u8>,
}

impl Client {
    /// Opens a new session. Retries until the server is ready.
    #[track_caller]
    pub fn connect(addr: SocketAddr) -> Client {
        Client::connect_with(addr, &new_session())
    }

    /// Retries until the server answers this handshake.
    #[track_caller]
    pub fn connect_with(addr: SocketAddr, handshake: &Connect) -> Client {
        wait_for("an answer to a handshake", || Client::try_connect(addr, handshake).ok())
    }

    pub fn try_connect(addr: SocketAddr, handshake: &Connect) -> io::Result<Client> {
        Client::try_connect_on(dial(addr)?, handshake)
    }

    pub fn try_connect_on(stream: TcpStream, handshake: &Connect) -> io::Result<Client> {
        let mut stream = BufReader::new(stream);
        stream.get_mut().write_all(&frame(handshake))?;
        let (session, _) = open::<Connected>(&read_frame(&mut stream)?).unwrap();
        let (events, unanswered, unsent) = Default::default();
        Ok(Client {
            stream,
            session,
            last_zxid: handshake.last_zxid,
            events,
            next_xid: 1,
            unanswered,
            unsent,
        })
    }

    /// The handshake that resumes this session.
    pub fn resumption(&self) -> Connect {
        let Connected { timeout_ms, session, password, .. } = self.session.clone();
        Connect { last_zxid: self.last_zxid, timeout_ms, session, password, read_only: false }
    }

    /// Queues a request until the next [`Client::flush`] or [`Client::receive`].
    pub fn send(&mut self, operation: Operation<'_>) {
        let header = self.next_header(operation.opcode());
        append_frame(&(header, operation), &mut self.unsent);
    }

    /// Like [`Client::send`], with any bytes as the body.
    pub fn send_raw(&mut self, code: i32, body: &[u8]) {
        let header = self.next_header(code);
        let parts = [body.len() as i32 + 8, header.xid, code].map(i32::to_be_bytes);
        self.unsent.extend_from_slice(parts.as_flattened());
        self.unsent.extend_from_slice(body);
    }

    fn next_header(&mut self, code: i32) -> Header {
        if code == opcode::PING {
            return Header { xid: PING_XID, code };
        }
        let header = Header { xid: self.next_xid, code };
        self.next_xid += 1;
        self.unanswered.push_back(header);
        header
    }

    pub fn flush(&mut self) -> io::Result<()> {
        self.stream.get_mut().write_all(&std::mem::take(&mut self.unsent))
    }

    /// Writes the queued requests on another thread, for a burst that the server takes only as its replies are read.
    pub fn flush_in_background(&mut self) {
        let (mut stream, bytes) =
            (self.stream.get_ref().try_clone().unwrap(), std::mem::take(&mut self.unsent));
        std::thread::spawn(move || stream.write_all(&bytes));
    }

    /// The next reply or event. Panics if a reply is out of order.
    pub fn receive_any(&mut self) -> io::Result<Answer> {
        self.flush()?;
        let mut body = read_frame(&mut self.stream)?;
        let (header, _) = open::<Reply>(&body).unwrap();
        let opcode = match header.xid {
            EVENT_XID => 0,
            PING_XID => opcode::PING,
            xid => {
                let request = self.unanswered.pop_front();
                assert_eq!(
                    request.map(|request| request.xid),
                    Some(xid),
                    "replies keep the order of requests"
                );
                self.last_zxid = self.last_zxid.max(header.zxid);
                request.unwrap().code
            }
        };
        body.drain(..16);
        Ok(Answer { header, opcode, body })
    }

    /// The next reply. Events before it go to [`Client::events`].
    pub fn receive(&mut self) -> io::Result<Answer> {
        loop {
            let answer = self.receive_any()?;
            match answer.event() {
                Some(event) => self.events.push(event),
                None => return Ok(answer),
            }
        }
    }

    pub fn try_call(&mut self, operation: Operation<'_>) -> io::Result<Answer> {
        self.send(operation);
        self.receive()
    }

    /// Sends a request and returns its reply, which may have an error code.
    #[track_caller]
    pub fn call(&mut self, operation: Operation<'_>) -> Answer {
        self.try_call(operation).expect("the connection stays open")
    }

    /// Like [`Client::call`], for a request that must succeed.
    #[track_caller]
    pub fn ok(&mut self, operation: Operation<'_>) -> Answer {
        let answer = self.call(operation);
        assert_eq!(answer.error(), 0, "the error of a request with opcode {}", answer.opcode);
        answer
    }
}
