//! The messages that set up a cluster.
//!
//! Both ends of a new connection send their [`Build`], and close the connection if the two differ. The caller then says
//! who it is. Once the coordinator has reached every worker, it sends each a [`Plan`]. A worker calls the workers before
//! it, accepts those after it, and replies with the result.

use quorate::registry::Registry;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use socket2::SockRef;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::time::{Duration, Instant};

/// The first bytes on a connection. They and the two digests after them must stay the same in all releases.
const MAGIC: &[u8; 16] = b"quorate cluster\n";
/// The largest message of the handshake, in bytes.
const MAX_MESSAGE: u32 = 1 << 20;
/// The pause between two attempts to connect or to accept.
pub(crate) const RETRY: Duration = Duration::from_millis(20);
/// How many attempts to connect may fail before the user is told.
const QUIET_ATTEMPTS: usize = 5;

/// Digests of the executable and of the registered checks, which may depend on the environment.
pub(crate) struct Build([blake3::Hash; 2]);

/// The role of the process that opened a connection.
#[derive(Serialize, Deserialize)]
pub(crate) enum Caller {
    Coordinator { timeout: Duration },
    Worker { cluster: u64, index: usize },
}

/// A worker's place in a cluster.
#[derive(Serialize, Deserialize)]
pub(crate) struct Plan {
    /// A random number that identifies the cluster.
    pub(crate) cluster: u64,
    pub(crate) index: usize,
    /// The addresses of processes 1, 2 and so on.
    pub(crate) workers: Vec<String>,
}

/// The name of a process in messages.
pub(crate) fn name(workers: &[String], process: usize) -> String {
    let address = process.checked_sub(1).and_then(|worker| workers.get(worker));
    format!("process {process} ({})", address.map_or("the coordinator", String::as_str))
}

/// The cause of a failed read or write, as a phrase.
pub(crate) fn cause(error: &io::Error) -> String {
    match error.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut => "it did not answer in time".to_owned(),
        ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::BrokenPipe => {
            "it closed the connection".to_owned()
        }
        ErrorKind::ConnectionRefused => {
            "nothing listens there; start this program's `worker` command".to_owned()
        }
        _ => error.to_string(),
    }
}

impl Build {
    pub(crate) fn of(registry: &Registry) -> Result<Build, String> {
        let [mut program, mut checks] = [blake3::Hasher::new(), blake3::Hasher::new()];
        // On Linux this is the running code even if a rebuild has replaced the file.
        let file = File::open("/proc/self/exe").or_else(|_| File::open(std::env::current_exe()?));
        file.and_then(|file| program.update_reader(file))
            .map_err(|error| format!("cannot read this program to identify its build: {error}"))?;
        for check in registry.checks() {
            checks.update(format!("{:?} {:?}\n", check.identity(), check.properties()).as_bytes());
        }
        Ok(Build([program.finalize(), checks.finalize()]))
    }

    /// Exchanges builds with the other end, and fails unless they are equal.
    pub(crate) fn compare(&self, mut socket: &TcpStream, timeout: Duration) -> io::Result<()> {
        socket.set_nonblocking(false)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(timeout))?;
        socket.write_all(&[&MAGIC[..], self.0[0].as_bytes(), self.0[1].as_bytes()].concat())?;
        let (mut magic, mut digests) = ([0; MAGIC.len()], [[0; blake3::OUT_LEN]; 2]);
        socket.read_exact(&mut magic)?;
        if magic != *MAGIC {
            return Err(io::Error::other("it is not a Quorate process"));
        }
        socket.read_exact(digests.as_flattened_mut())?;
        if self.0[0] != digests[0] {
            let (own, other) = (self.0[0].to_hex(), blake3::Hash::from(digests[0]).to_hex());
            let builds = format!("it runs a different build: expected {own:.12}, found {other:.12}");
            return Err(io::Error::other(builds + "; copy one executable to every machine"));
        }
        if self.0[1] != digests[1] {
            return Err(io::Error::other("it runs the same build, but has registered different checks"));
        }
        Ok(())
    }

    /// Connects to a worker, which may still be starting.
    pub(crate) fn call(&self, address: &str, caller: &Caller, deadline: Instant) -> io::Result<TcpStream> {
        let left = || deadline.saturating_duration_since(Instant::now()).max(RETRY);
        for (attempt, target) in address.to_socket_addrs()?.cycle().enumerate() {
            match connect(target, left()) {
                Ok(socket) => {
                    self.compare(&socket, left())?;
                    return send(&socket, caller).map(|()| socket);
                }
                Err(error) if Instant::now() >= deadline => return Err(error),
                Err(_) => {
                    if attempt == QUIET_ATTEMPTS {
                        eprintln!("waiting up to {:.0} s for a worker at {address}", left().as_secs_f64());
                    }
                    std::thread::sleep(RETRY);
                }
            }
        }
        Err(io::Error::other("its name has no address"))
    }
}

/// Opens a connection to another process.
///
/// If nothing listens on a local port, the kernel may choose that port as the source. The socket then connects to
/// itself, and would accept its own handshake.
fn connect(target: SocketAddr, timeout: Duration) -> io::Result<TcpStream> {
    let socket = TcpStream::connect_timeout(&target, timeout)?;

    if socket.local_addr()? == socket.peer_addr()? {
        // An orderly close would hold the worker's port in TIME_WAIT.
        SockRef::from(&socket).set_linger(Some(Duration::ZERO))?;
        return Err(ErrorKind::ConnectionRefused.into());
    }

    Ok(socket)
}

pub(crate) fn send(mut socket: &TcpStream, message: &impl Serialize) -> io::Result<()> {
    let bytes = postcard::to_vec(message).map_err(io::Error::other)?;
    socket.write_all(&[&(bytes.len() as u32).to_le_bytes()[..], &bytes].concat())
}

pub(crate) fn receive<T: DeserializeOwned>(mut socket: &TcpStream, timeout: Duration) -> io::Result<T> {
    socket.set_read_timeout(Some(timeout))?;
    let mut length = [0; 4];
    socket.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length > MAX_MESSAGE {
        return Err(io::Error::other(format!("expected at most {MAX_MESSAGE} bytes, found {length}")));
    }
    let mut bytes = vec![0; length as usize];
    socket.read_exact(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(io::Error::other)
}
