//! The connections under the dataflow, and the detection of lost processes.
//!
//! Timely panics if a connection breaks, and waits forever if it falls silent. So its bytes travel in frames, between
//! heartbeats, and it never sees an error: the loss is recorded in [`Links`], and the thread that met it is parked.

use crate::handshake::{cause, name};
use std::io::{self, IoSlice, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};
use timely::communication::allocator::zero_copy::stream::Stream;

/// The time between two heartbeats: a fraction of the shortest timeout.
const BEAT: Duration = Duration::from_millis(200);

/// A frame has a tag and a 32-bit argument. This one is followed by that many bytes of the dataflow.
const DATA: u8 = 0;
/// The argument is 1 if the sender was interrupted.
const HEARTBEAT: u8 = 1;
/// To the coordinator: the sender has lost the process with this index.
const LOST: u8 = 2;
/// From the coordinator: exit with this code.
const EXIT: u8 = 3;

/// The exit code of a worker whose cluster has lost a process.
const UNDECIDED: u8 = 3;

struct Connection {
    socket: TcpStream,
    writing: Mutex<()>,
    is_closed: AtomicBool,
}

/// This process's connections to all others.
pub(crate) struct Links {
    pub(crate) index: usize,
    pub(crate) interrupt: Arc<AtomicBool>,
    connections: Vec<Option<Connection>>,
    workers: Vec<String>,
    timeout: Duration,
    /// The first loss, as a phrase that names the process.
    loss: OnceLock<String>,
    /// The thread that runs the dataflow.
    owner: Thread,
}

impl Links {
    /// Starts the heartbeats. `sockets` has `None` at the index of this process.
    pub(crate) fn start(
        sockets: Vec<Option<TcpStream>>,
        workers: Vec<String>,
        timeout: Duration,
        interrupt: Arc<AtomicBool>,
    ) -> io::Result<Arc<Links>> {
        sockets.iter().flatten().try_for_each(|socket| socket.set_read_timeout(Some(timeout)))?;
        let index = sockets.iter().take_while(|socket| socket.is_some()).count();
        let open = |socket| Connection { socket, writing: Mutex::new(()), is_closed: AtomicBool::new(false) };
        let connections = sockets.into_iter().map(|socket| socket.map(open)).collect();
        let (loss, owner) = (OnceLock::new(), thread::current());
        let links = Arc::new(Links { index, interrupt, connections, workers, timeout, loss, owner });
        for Link { links, peer, .. } in links.streams().into_iter().flatten() {
            thread::Builder::new().spawn(move || {
                while links.send(peer, HEARTBEAT, links.interrupt.load(SeqCst).into(), &[]).is_ok() {
                    thread::sleep(BEAT);
                }
            })?;
        }
        Ok(links)
    }

    /// One stream to each other process.
    pub(crate) fn streams(self: &Arc<Self>) -> Vec<Option<Link>> {
        let link = |peer| (peer != self.index).then(|| Link { links: Arc::clone(self), peer, unread: 0 });
        (0..self.processes()).map(link).collect()
    }

    pub(crate) fn processes(&self) -> usize {
        self.connections.len()
    }

    pub(crate) fn loss(&self) -> Option<&String> {
        self.loss.get()
    }

    /// Records that `process` takes no further part.
    pub(crate) fn lose(&self, process: usize, why: &str) {
        let loss = format!("the loss of {}: {why}", name(&self.workers, process));
        if self.index > 0 {
            if process == 0 {
                // The main thread may be in the model's code for a long time. Standard error may be closed.
                drop(writeln!(io::stderr(), "error: the worker stops after {loss}"));
                std::process::exit(UNDECIDED.into());
            }
            // The worker stays until it is told to exit, or else the coordinator might name the wrong process.
            drop(self.send(0, LOST, process as u32, &[]));
        }
        self.loss.get_or_init(|| loss);
        self.owner.unpark();
    }

    /// Tells the workers to exit, and waits until they have.
    pub(crate) fn dismiss(&self) {
        let code = if self.loss().is_some() { UNDECIDED } else { 0 };
        (1..self.processes()).for_each(|peer| drop(self.send(peer, EXIT, code.into(), &[])));
        let deadline = Instant::now() + self.timeout;
        while Instant::now() < deadline
            && !self.connections.iter().flatten().all(|one| one.is_closed.load(SeqCst))
        {
            thread::park_timeout(BEAT);
        }
    }

    fn connection(&self, peer: usize) -> &Connection {
        self.connections[peer].as_ref().expect("expected the index of another process")
    }

    fn send(&self, peer: usize, tag: u8, argument: u32, data: &[u8]) -> io::Result<()> {
        let connection = self.connection(peer);
        let _writing = connection.writing.lock().unwrap_or_else(PoisonError::into_inner);
        let mut header = [tag; 5];
        header[1..].copy_from_slice(&argument.to_le_bytes());
        let mut parts = &mut [IoSlice::new(&header), IoSlice::new(data)][..];
        while !parts.is_empty() {
            match (&connection.socket).write_vectored(parts) {
                Ok(written) => IoSlice::advance_slices(&mut parts, written),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

/// One connection, as timely sees it.
pub(crate) struct Link {
    links: Arc<Links>,
    peer: usize,
    /// The bytes that are left of the current frame.
    unread: usize,
}

impl Link {
    fn try_read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut socket = &self.links.connection(self.peer).socket;
        while self.unread == 0 {
            let mut header = [0; 5];
            socket.read_exact(&mut header)?;
            let [tag, argument @ ..] = header;
            match (tag, u32::from_le_bytes(argument) as usize) {
                (DATA, length) => self.unread = length,
                (HEARTBEAT, 0) => {}
                (HEARTBEAT, _) => self.links.interrupt.store(true, SeqCst),
                (LOST, process) => {
                    self.links.lose(process, &format!("process {} has lost its connection to it", self.peer))
                }
                (EXIT, code) if self.peer == 0 => {
                    log(if code == 0 { "finished" } else { "stopped, because a process was lost" });
                    std::process::exit(code as i32)
                }
                _ => return Err(io::Error::other(format!("it sent a frame with the unknown tag {tag}"))),
            }
        }
        let length = self.unread.min(buffer.len());
        socket.read_exact(&mut buffer[..length])?;
        self.unread -= length;
        Ok(length)
    }
}

impl Read for Link {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.try_read(buffer).or_else(|error| {
            let connection = self.links.connection(self.peer);
            connection.is_closed.store(true, SeqCst);
            self.links.lose(self.peer, &cause(&error));
            // This also ends a write that waits for a silent process.
            drop(connection.socket.shutdown(Shutdown::Both));
            park_forever()
        })
    }
}

impl Write for Link {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        let data = &data[..data.len().min(1 << 30)];
        if self.links.send(self.peer, DATA, data.len() as u32, data).is_err() {
            // The reading thread reports the loss, after the frames that have already arrived.
            drop(self.links.connection(self.peer).socket.shutdown(Shutdown::Both));
            park_forever();
        }
        Ok(data.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Stream for Link {
    fn try_clone(&self) -> io::Result<Link> {
        Ok(Link { links: Arc::clone(&self.links), ..*self })
    }

    fn set_nonblocking(&self, nonblocking: bool) -> io::Result<()> {
        self.links.connection(self.peer).socket.set_nonblocking(nonblocking)
    }

    fn shutdown(&self, how: Shutdown) -> io::Result<()> {
        self.links.connection(self.peer).socket.shutdown(how)
    }
}

/// Prints a line about a worker's progress. Standard output may be closed.
pub(crate) fn log(line: &str) {
    drop(writeln!(io::stdout(), "{line}"));
}

/// Blocks this thread until the process exits.
pub(crate) fn park_forever() -> ! {
    loop {
        thread::park();
    }
}
