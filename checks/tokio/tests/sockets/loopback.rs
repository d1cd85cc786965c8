//! Compares simulated TCP and UDP with Linux's loopback, on drawn sequences of calls.
//!
//! After each call, both must have the same result, and the same readiness of every socket. Every real packet goes
//! to a port that the sequence itself holds.

#![allow(unsafe_code, reason = "calls the C library's `poll`")]

use crate::alone;
use crate::programs::{SECOND, pause};
use fastrand::Rng;
use socket2::{Domain, Socket, Type};
use std::fmt::Debug;
use std::io::{self, IoSlice, Read, Write};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpStream, UdpSocket};
use std::os::fd::AsRawFd;
use std::sync::mpsc;
use std::time::Duration;

const SEQUENCES: u64 = 10_000;
const CALLS: usize = 24;
const BATCH: u64 = 250;

fn show(call: &str, result: io::Result<impl Debug>) -> String {
    format!("{call}: {:?}", result.map_err(|error| error.raw_os_error()))
}

fn readiness(socket: &impl AsRawFd) -> i16 {
    let events = libc::POLLIN | libc::POLLOUT | libc::POLLRDHUP;
    let mut entry = libc::pollfd { fd: socket.as_raw_fd(), events, revents: 0 };
    // SAFETY: there is one entry.
    assert!(unsafe { libc::poll(&raw mut entry, 1, 0) } >= 0);
    entry.revents
}

fn payload(random: &mut Rng) -> Vec<u8> {
    (0..random.usize(..6)).map(|_| random.u8(..)).collect()
}

fn open(address: SocketAddr) -> Socket {
    Socket::new(Domain::for_address(address), Type::STREAM.nonblocking(), None).unwrap()
}

fn bind(address: SocketAddr, reuses: bool) -> io::Result<Socket> {
    let socket = open(address);
    socket.set_reuse_address(reuses)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

struct Tcp {
    address: SocketAddr,
    /// Holds the port while nothing listens.
    _reservation: Socket,
    listener: Option<Socket>,
    streams: Vec<TcpStream>,
}

impl Tcp {
    fn new(ip: IpAddr) -> Tcp {
        let reservation = bind((ip, 0).into(), true).unwrap();
        let address = reservation.local_addr().unwrap().as_socket().unwrap();
        let mut tcp = Tcp { address, _reservation: reservation, listener: None, streams: Vec::new() };
        tcp.listen(true).unwrap();
        tcp
    }

    fn listen(&mut self, reuses: bool) -> io::Result<()> {
        self.listener.insert(bind(self.address, reuses)?).listen(64)
    }

    fn add(&mut self, socket: Socket) {
        socket.set_nonblocking(true).unwrap();
        socket.set_tcp_nodelay(true).unwrap();
        self.streams.push(socket.into());
    }

    fn call(&mut self, random: &mut Rng) -> String {
        let range = [1, 10, 40][self.streams.len().min(2)];
        match (random.u8(..range), &self.listener) {
            (0, _) => {
                let socket = open(self.address);
                let result = socket.connect(&self.address.into());
                self.add(socket);
                show("connect", result)
            }
            (1..=4, Some(listener)) => show("accept", listener.accept().map(|(socket, _)| self.add(socket))),
            (1..=5, _) => show("listen", self.listen(random.bool())),
            (6, _) => format!("stop listening: {}", self.listener.take().is_some()),
            _ => {
                let index = random.usize(..self.streams.len());
                format!("{index} {}", self.stream_call(index, random))
            }
        }
    }

    fn stream_call(&mut self, index: usize, random: &mut Rng) -> String {
        let stream = &mut self.streams[index];
        let mut buffer = vec![0; random.usize(1..8)];
        match random.u8(..18) {
            0..=3 => show("write", stream.write(&payload(random))),
            4 => show("writev", stream.write_vectored(&[IoSlice::new(&payload(random)), IoSlice::new(b"x")])),
            5..=8 => show("read", stream.read(&mut buffer).map(|length| &buffer[..length])),
            9 => show("peek", stream.peek(&mut buffer).map(|length| &buffer[..length])),
            10 | 11 => {
                let how = random
                    .choice([Shutdown::Write, Shutdown::Write, Shutdown::Read, Shutdown::Both])
                    .unwrap();
                show(&format!("shutdown {how:?}"), stream.shutdown(how))
            }
            12 => show("error", stream.take_error().map(|error| error.map(|error| error.kind()))),
            13 => show("peer", stream.peer_addr().map(|peer| (peer.ip(), peer == self.address))),
            14 => show("linger", socket2::SockRef::from(&*stream).set_linger(Some(Duration::ZERO))),
            15 => show("duplicate", stream.try_clone().map(|copy| *stream = copy)),
            _ => {
                self.streams.remove(index);
                "close".to_owned()
            }
        }
    }
}

impl Drop for Tcp {
    /// Resets the connections, so that their ports are free at once.
    fn drop(&mut self) {
        for stream in &self.streams {
            let _ = socket2::SockRef::from(stream).set_linger(Some(Duration::ZERO));
        }
    }
}

/// A connected socket refuses all other senders, as a closed port does.
fn udp_call(sockets: &[UdpSocket], random: &mut Rng) -> String {
    let [index, other] = [(); 2].map(|()| random.usize(..sockets.len()));
    let socket = &sockets[index];
    let target = sockets[other].local_addr().unwrap();
    let owner = |address| sockets.iter().position(|socket| socket.local_addr().unwrap() == address);
    let mut buffer = vec![0; random.usize(1..8)];

    let result = match random.u8(..16) {
        0..=3 => show("send to", socket.send_to(&payload(random), target)),
        4 | 5 => show("send", socket.send(&payload(random))),
        6..=8 => show("receive", socket.recv_from(&mut buffer).map(|(length, from)| (length, owner(from)))),
        9 => show("peek", socket.peek_from(&mut buffer).map(|(length, from)| (length, owner(from)))),
        10 | 11 => show("connect", socket.connect(target)),
        12 => show("error", socket.take_error().map(|error| error.map(|error| error.kind()))),
        13 => show("peer", socket.peer_addr().map(owner)),
        14 => show("bind", UdpSocket::bind(target).map(drop)),
        _ => show("send too much", socket.send_to(&vec![0; 65_528], target)),
    };
    format!("{index} {other} {result} {buffer:?}")
}

async fn transcript(seed: u64, ips: &[IpAddr], settle: impl AsyncFn()) -> Vec<String> {
    let mut random = Rng::with_seed(seed);
    let ip = *random.choice(ips).unwrap();
    let mut lines = Vec::new();

    if random.u8(..4) == 0 {
        let sockets = [(); 3].map(|()| UdpSocket::bind((ip, 0)).unwrap());
        sockets.iter().try_for_each(|socket| socket.set_nonblocking(true)).unwrap();
        for _ in 0..CALLS {
            let result = udp_call(&sockets, &mut random);
            settle().await;
            lines.push(format!("{result} {:x?}", sockets.each_ref().map(readiness)));
        }
    } else {
        let mut tcp = Tcp::new(ip);
        for _ in 0..CALLS {
            let result = tcp.call(&mut random);
            settle().await;
            let ready = tcp.streams.iter().map(readiness).chain(tcp.listener.iter().map(readiness));
            lines.push(format!("{result} {:x?}", Vec::from_iter(ready)));
        }
    }
    lines
}

#[test]
fn tcp_and_udp_agree_with_linux() {
    let first =
        std::env::var("QUORATE_SEED").map_or(fastrand::u32(..).into(), |seed| seed.parse::<u64>().unwrap());
    let count = if quorate::test::tier() == quorate::prelude::Tier::Quick { 2 * BATCH } else { SEQUENCES };
    let has_ipv6 = UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).is_ok();
    let ips = &[IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::LOCALHOST)];
    let ips = if has_ipv6 { *ips } else { [ips[0]; 2] };
    println!("{count} sequences from QUORATE_SEED={first}, on {ips:?}");
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();

    for start in (first..first + count).step_by(BATCH as usize) {
        let (sender, transcripts) = mpsc::channel();
        let sender = std::sync::Mutex::new(Some(sender));
        let simulation = alone(move || {
            // A check repeats its default run, and once is enough here.
            let sender = sender.lock().unwrap().take();
            async move {
                let Some(sender) = sender else { return };
                for seed in start..start + BATCH {
                    sender.send(transcript(seed, &ips, async || pause(SECOND / 1000).await).await).unwrap();
                }
            }
        });
        assert_eq!(crate::outcome(simulation).results[0].deviations(), Some(0));

        for seed in start..start + BATCH {
            let simulated = transcripts.recv().unwrap();
            let real = || runtime.block_on(transcript(seed, &ips, async || ()));
            // Linux delivers on loopback within the call, except when it defers that work under load.
            if (0..3).all(|_| real() != simulated) {
                let pairs =
                    real().into_iter().zip(simulated).map(|(real, ours)| format!("{real:60} {ours}\n"));
                panic!("QUORATE_SEED={seed}: Linux, and the simulation:\n{}", String::from_iter(pairs));
            }
        }
    }
}
