//! A server for ZooKeeper's clients, in this process: a door on Paxos with bytes around it, and one client of our own.

use super::translate::{answer, event, wish};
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
type Word = <Forwarder<Service> as Machine>::Message;

/// The number of a ping, which is answered at once.
const PING: i32 = -2;

const SERVER: NodeId = NodeId(0);
/// Clients that come over a socket.
const GUEST: NodeId = NodeId(1);
/// The client of our own.
const OWN: NodeId = NodeId(2);

/// Something for the thread that has the server.
enum Event {
    Opened(u32, TcpStream),
    Frame(u32, Vec<u8>),
    Gone(u32),
    Demand(client::Request),
    Stop,
}

/// The running server. It ends with this value.
pub(super) struct House {
    port: u16,
    events: Sender<Event>,
    /// News for the user of our own client.
    pub(super) told: Receiver<Notice>,
    threads: Vec<JoinHandle<()>>,
}

impl House {
    /// A server on a free port, with a client that may take the lock of the recipe in this folder.
    pub(super) fn open(folder: &str) -> House {
        let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
        let port = listener.local_addr().expect("it is bound").port();
        let ((events, inbox), (news, told)) = (channel(), channel());
        let (folder, own, to_server) = (folder.to_owned(), events.clone(), events.clone());
        let threads = vec![
            spawn(move || Town::new(&folder, own, news).run(&inbox)),
            spawn(move || {
                for (number, stream) in (0..).zip(listener.incoming()) {
                    let Ok(stream) = stream else { return };
                    if to_server.send(Event::Opened(number, stream)).is_err() {
                        return;
                    }
                }
            }),
        ];
        House { port, events, told, threads }
    }

    /// Its address, for ZooKeeper's clients.
    pub(super) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Asks our own client.
    pub(super) fn demand(&self, demand: client::Request) {
        self.events.send(Event::Demand(demand)).expect("the server runs");
    }
}

impl Drop for House {
    fn drop(&mut self) {
        // The server ends; then the next connection finds it gone, and ends the listener. Both may have panicked already.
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
    /// It has sent its first frame.
    has_greeted: bool,
    /// Its requests that are not answered, in order.
    asked: VecDeque<Request>,
}

/// The server, its sockets, and our own client.
struct Town {
    server: Driver<Server>,
    client: Driver<Client<Word>>,
    sockets: BTreeMap<u32, Socket>,
    events: Sender<Event>,
    news: Sender<Notice>,
    from_server: Vec<Output<Server>>,
    from_client: Vec<Output<Client<Word>>>,
}

impl Town {
    fn new(folder: &str, events: Sender<Event>, news: Sender<Notice>) -> Town {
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
        Town { server, client, sockets: BTreeMap::new(), events, news, from_server, from_client }
    }

    fn run(mut self, inbox: &Receiver<Event>) {
        self.settle();
        while let Ok(event) = inbox.recv() {
            match event {
                Event::Stop => return,
                Event::Opened(number, stream) => self.admit(number, stream),
                Event::Gone(number) => self.part(number),
                Event::Demand(demand) => self.client.request(RequestId(0), demand, &mut self.from_client),
                Event::Frame(number, bytes) => {
                    if self.hear(number, &bytes).is_err() {
                        self.part(number);
                    }
                }
            }
            self.settle();
        }
    }

    /// Reads the frames of a new connection in a thread of its own, which ends with the connection.
    fn admit(&mut self, number: u32, stream: TcpStream) {
        let (Ok(mut reader), events) = (stream.try_clone(), self.events.clone()) else { return };
        let socket = Socket { stream, password: Vec::new(), has_greeted: false, asked: VecDeque::new() };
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
            // The server may have ended before.
            let _ = events.send(Event::Gone(number));
        });
    }

    /// A connection is gone, or is given up.
    fn part(&mut self, number: u32) {
        let Some(socket) = self.sockets.remove(&number) else { return };
        // The client may have closed it already.
        let _ = socket.stream.shutdown(std::net::Shutdown::Both);
        self.server.message(GUEST, FrontendMessage::Closed(on(number)), &mut self.from_server);
    }

    fn hear(&mut self, number: u32, bytes: &[u8]) -> Result<(), Malformed> {
        let Some(socket) = self.sockets.get_mut(&number) else { return Ok(()) };
        let line = if socket.has_greeted {
            let (header, rest) = open::<Header>(bytes)?;
            let request = Request::decode(header.code, rest.clone())?;
            let Some(wish) = wish(&request) else { return rest.malformed("no request of these tests") };
            // These are answered at once.
            if !matches!(request, Request::Ping) {
                socket.asked.push_back(request);
            }
            FrontendMessage::Call(on(number), Call { xid: header.xid, wish })
        } else {
            let (connect, _) = open::<Connect>(bytes)?;
            socket.has_greeted = true;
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
        self.server.message(GUEST, line, &mut self.from_server);
        Ok(())
    }

    /// Delivers everything. The disk of this server is its memory.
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
                    // The test may have heard enough.
                    Output::Publish(told) => drop(self.news.send(told)),
                    _ => {}
                }
            }
            self.server.persisted(self.server.unsynced(), &mut self.from_server);
        }
    }

    /// Writes a line for a client to its socket.
    fn write(&mut self, line: FrontendMessage<Word>) {
        let Some(number) = line.connection().map(|on| on.number) else { return };
        let Some(socket) = self.sockets.get_mut(&number) else { return };
        let bytes = match line {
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
            FrontendMessage::Event(_, news) => event(&news),
            FrontendMessage::Closed(_) => return self.part(number),
            _ => None,
        };
        // A socket that takes nothing more is reported by its reader.
        let _ = socket.stream.write_all(&bytes.unwrap_or_default());
    }
}

fn on(number: u32) -> Connection {
    Connection { client: GUEST, number }
}
