//! An in-process server for ZooKeeper clients: a front end on Paxos behind TCP sockets, plus one instance of
//! our own client.

use super::translate::{answer, client_request, event};
use quorate_core::{
    lock::{
        Service, SessionId,
        client::{self, Client, Config, Lock, Notice},
        frontend::{self, Call, ConnectRequest, ConnectResponse, Disk, Frontend, FrontendMessage},
    },
    paxos::{
        TimerKind,
        forwarder::{Forwarder, Timer},
        server,
    },
};
use quorate_machine::{Connection, Driver, Machine, NodeId, Output, RequestId};
use quorate_wire::zookeeper::{Connect, Connected, Header, Malformed, Request, frame, open};
use std::{
    collections::{BTreeMap, VecDeque},
    hash::{BuildHasher, RandomState},
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    sync::mpsc::{Receiver, Sender, channel},
    thread::{JoinHandle, spawn},
};

type Server = Frontend<Forwarder<Service>>;
type PeerMessage = <Forwarder<Service> as Machine>::Message;

/// The xid of a ping, which is answered out of order.
const PING: i32 = -2;

const SERVER: NodeId = NodeId(0);
/// The node id of all clients that connect over a socket.
const REMOTE: NodeId = NodeId(1);
/// The node id of our own client.
const OWN: NodeId = NodeId(2);

/// An input for the server thread.
enum Event {
    Opened(u32, TcpStream),
    Frame(u32, Vec<u8>),
    Gone(u32),
    Request(client::Request),
    Stop,
}

/// The running server, which stops on drop.
pub(super) struct TestServer {
    port: u16,
    events: Sender<Event>,
    /// The notices of our own client.
    pub(super) notices: Receiver<Notice>,
    threads: Vec<JoinHandle<()>>,
}

impl TestServer {
    /// Starts a server on a free port. Our own client uses the lock recipe under `folder`.
    pub(super) fn open(folder: &str) -> TestServer {
        let listener = TcpListener::bind(("127.0.0.1", 0)).expect("expected a free port");
        let port = listener.local_addr().expect("expected a bound listener").port();
        let ((events, inbox), (to_test, notices)) = (channel(), channel());
        let (folder, own, to_server) = (folder.to_owned(), events.clone(), events.clone());
        let threads = vec![
            spawn(move || EventLoop::new(&folder, own, to_test).run(&inbox)),
            spawn(move || {
                for (number, stream) in (0..).zip(listener.incoming()) {
                    let Ok(stream) = stream else { return };
                    if to_server.send(Event::Opened(number, stream)).is_err() {
                        return;
                    }
                }
            }),
        ];
        TestServer { port, events, notices, threads }
    }

    /// The address that ZooKeeper clients connect to.
    pub(super) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Sends a request to our own client.
    pub(super) fn request(&self, request: client::Request) {
        self.events.send(Event::Request(request)).expect("expected the server to run");
    }
}

impl Drop for TestServer {
    fn drop(&mut self) {
        // Stop the server thread, and then connect once to make the listener thread exit. Errors are ignored,
        // because either thread may already have panicked.
        let _ = self.events.send(Event::Stop);
        for thread in self.threads.drain(..) {
            let _ = TcpStream::connect(("127.0.0.1", self.port));
            let _ = thread.join();
        }
    }
}

/// A client that has connected over a socket.
struct Socket {
    stream: TcpStream,
    password: Vec<u8>,
    /// Whether the client has sent its handshake.
    has_handshake: bool,
    /// The client's unanswered requests, in order.
    asked: VecDeque<Request>,
}

/// The server, its sockets, and our own client.
struct EventLoop {
    server: Driver<Server>,
    client: Driver<Client<PeerMessage>>,
    sockets: BTreeMap<u32, Socket>,
    events: Sender<Event>,
    to_test: Sender<Notice>,
    from_server: Vec<Output<Server>>,
    from_client: Vec<Output<Client<PeerMessage>>>,
}

impl EventLoop {
    fn new(folder: &str, events: Sender<Event>, to_test: Sender<Notice>) -> EventLoop {
        let (mut from_server, mut from_client) = (Vec::new(), Vec::new());
        let config = frontend::Config {
            log: server::Config::new(1),
            queue: 1_000,
            greetings: 1_000,
            timeouts_ms: (4_000, 40_000),
        };
        let mut server = Driver::start_checked(&config, SERVER, &Disk::default(), &mut from_server);
        server.timer(Timer::Log(TimerKind::Election), &mut from_server);
        let lock = Lock::Queue { folder: folder.to_owned(), data: b"quorate".to_vec().into() };
        let config = Config { servers: vec![SERVER], timeout_ms: 10_000, password: [7; 16], lock };
        let client = Driver::start(&config, OWN, &(), &mut from_client);
        EventLoop { server, client, sockets: BTreeMap::new(), events, to_test, from_server, from_client }
    }

    fn run(mut self, inbox: &Receiver<Event>) {
        self.settle();
        while let Ok(event) = inbox.recv() {
            match event {
                Event::Stop => return,
                Event::Opened(number, stream) => self.admit(number, stream),
                Event::Gone(number) => self.disconnect(number),
                Event::Request(request) => self.client.request(RequestId(0), request, &mut self.from_client),
                Event::Frame(number, bytes) => {
                    if self.handle_frame(number, &bytes).is_err() {
                        self.disconnect(number);
                    }
                }
            }
            self.settle();
        }
    }

    /// Reads the frames of a new connection in a thread of its own, which ends with the connection.
    fn admit(&mut self, number: u32, stream: TcpStream) {
        let (Ok(mut reader), events) = (stream.try_clone(), self.events.clone()) else { return };
        let socket = Socket { stream, password: Vec::new(), has_handshake: false, asked: VecDeque::new() };
        self.sockets.insert(number, socket);
        spawn(move || {
            let mut length = [0; 4];
            while reader.read_exact(&mut length).is_ok() {
                let mut bytes = vec![0; u32::from_be_bytes(length).min(1 << 20) as usize];
                if reader.read_exact(&mut bytes).is_err() || events.send(Event::Frame(number, bytes)).is_err()
                {
                    return;
                }
            }
            // The server thread may already have stopped.
            let _ = events.send(Event::Gone(number));
        });
    }

    /// Closes a connection, and reports that to the front end.
    fn disconnect(&mut self, number: u32) {
        let Some(socket) = self.sockets.remove(&number) else { return };
        // The client may have closed it already.
        let _ = socket.stream.shutdown(std::net::Shutdown::Both);
        self.server.message(REMOTE, FrontendMessage::Closed(on(number)), &mut self.from_server);
    }

    fn handle_frame(&mut self, number: u32, bytes: &[u8]) -> Result<(), Malformed> {
        let Some(socket) = self.sockets.get_mut(&number) else { return Ok(()) };
        let message = if socket.has_handshake {
            let (header, rest) = open::<Header>(bytes)?;
            let request = Request::decode(header.code, rest.clone())?;
            let Some(translated) = client_request(&request) else {
                return rest.malformed("a request that these tests do not support");
            };
            // Pings are answered out of order, so they are not queued.
            if !matches!(request, Request::Ping) {
                socket.asked.push_back(request);
            }
            FrontendMessage::Call(on(number), Call { xid: header.xid, wish: translated })
        } else {
            let (connect, _) = open::<Connect>(bytes)?;
            socket.has_handshake = true;
            let session = (connect.session != 0).then_some(SessionId(connect.session as u64));
            let secret = || (0..2_u64).flat_map(|half| RandomState::new().hash_one(half).to_be_bytes());
            socket.password = if session.is_some() { connect.password } else { secret().collect() };
            let mut password = [0; 16];
            password.iter_mut().zip(&socket.password).for_each(|(to, from)| *to = *from);
            FrontendMessage::Hello(
                on(number),
                ConnectRequest { session, password, timeout_ms: connect.timeout_ms as u32 },
            )
        };
        self.server.message(REMOTE, message, &mut self.from_server);
        Ok(())
    }

    /// Delivers all pending messages, and treats every write as synced at once.
    fn settle(&mut self) {
        while !(self.from_server.is_empty() && self.from_client.is_empty() && self.server.unsynced() == 0) {
            for output in std::mem::take(&mut self.from_server) {
                match output {
                    Output::Send { to: OWN, message } => {
                        self.client.message(SERVER, message, &mut self.from_client);
                    }
                    Output::Send { message, .. } => self.write(message),
                    _ => {}
                }
            }
            for output in std::mem::take(&mut self.from_client) {
                match output {
                    Output::Send { message, .. } => self.server.message(OWN, message, &mut self.from_server),
                    // The test may have dropped the receiver.
                    Output::Publish(notice) => drop(self.to_test.send(notice)),
                    _ => {}
                }
            }
            self.server.persisted(self.server.unsynced(), &mut self.from_server);
        }
    }

    /// Writes a message to its client's socket.
    fn write(&mut self, message: FrontendMessage<PeerMessage>) {
        let Some(number) = message.connection().map(|on| on.number) else { return };
        let Some(socket) = self.sockets.get_mut(&number) else { return };
        let bytes = match message {
            FrontendMessage::Welcome(_, ConnectResponse::Open { session, timeout_ms }) => {
                Some(frame(&Connected {
                    timeout_ms: timeout_ms as i32,
                    session: session.0 as i64,
                    password: socket.password.clone(),
                    read_only: false,
                }))
            }
            FrontendMessage::Welcome(_, ConnectResponse::Over) => {
                Some(frame(&Connected { password: vec![0; 16], ..Connected::default() }))
            }
            FrontendMessage::Reply(_, reply) if reply.xid == PING => Some(answer(&Request::Ping, reply)),
            FrontendMessage::Reply(_, reply) => {
                socket.asked.pop_front().map(|request| answer(&request, reply))
            }
            FrontendMessage::Event(_, fired) => event(&fired),
            FrontendMessage::Closed(_) => return self.disconnect(number),
            _ => None,
        };
        // A write error is ignored, because the socket's reader thread reports the closed connection.
        let _ = socket.stream.write_all(&bytes.unwrap_or_default());
    }
}

fn on(number: u32) -> Connection {
    Connection { client: REMOTE, number }
}
