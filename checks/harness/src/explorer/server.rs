//! The server: one thread per listener accepts connections, and each connection has its own thread.

use super::http::{self, ReadError};
use super::library::Library;
use super::route::refuse;
use super::site::{HttpRequest, HttpResponse, Site};
use crate::registry::Registry;
use std::cell::Cell;
use std::io;
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::Scope;
use std::time::{Duration, Instant};

/// The maximum number of concurrent connections.
const MAX_CONNECTIONS: usize = 128;

/// How long a long-poll request waits for a change.
const LONG_POLL_TIMEOUT: Duration = Duration::from_secs(25);

/// How often the folder is scanned during a long poll.
const SCAN_INTERVAL: Duration = Duration::from_millis(400);

thread_local! {
    static IS_SERVING: Cell<bool> = const { Cell::new(false) };
}

/// Whether this thread answers a request. A simulation with fresh statics then tolerates the server's other threads.
#[doc(hidden)]
pub fn is_serving_thread() -> bool {
    IS_SERVING.get()
}

/// The settings of the server.
#[derive(Clone, Debug)]
pub struct Start {
    /// The folder of traces, or one trace file.
    pub place: PathBuf,
    /// The port; 0 picks a free one.
    pub port: u16,
    /// The file with the table of known defects, which need not exist yet.
    pub defects: Option<PathBuf>,
}

/// A server that is bound to its port, and serves requests once [`Server::run`] is called.
pub struct Server<'r> {
    /// The IPv4 loopback listener and, if available, the IPv6 one: `localhost` may resolve to either.
    listeners: Vec<TcpListener>,
    site: Site<'r>,
    port: u16,
    stopped: AtomicBool,
    connections: AtomicUsize,
}

impl<'r> Server<'r> {
    /// Listens on the loopback interface.
    ///
    /// # Errors
    /// If the port is taken.
    pub fn new(registry: &'r Registry, start: &Start) -> io::Result<Self> {
        let server = Server::lazy(registry, start)?;
        server.site.runs().refresh();
        Ok(server)
    }

    /// Like [`Server::new`], but reads the traces only when a page asks for their list.
    pub(crate) fn lazy(registry: &'r Registry, start: &Start) -> io::Result<Self> {
        let listener = TcpListener::bind(("127.0.0.1", start.port))?;
        let port = listener.local_addr()?.port();
        let library = Mutex::new(Library::unread(start.place.clone()));
        let site = Site { registry, library, defects: start.defects.clone() };
        let (stopped, connections) = (AtomicBool::new(false), AtomicUsize::new(0));
        let listeners = [Some(listener), TcpListener::bind(("::1", port)).ok()];
        let listeners = listeners.into_iter().flatten().collect();
        Ok(Server { listeners, site, port, stopped, connections })
    }

    /// Reads one trace now, so that its page need not wait for all the others.
    pub(crate) fn read_first(&self, file: &Path) {
        let mut runs = self.site.runs();
        if let Some(unread) = runs.scan().into_iter().find(|unread| unread.path == file) {
            let known = unread.read();
            runs.insert(unread, known);
        }
    }

    /// The address of the page.
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}/", self.port)
    }

    /// The stored runs and the models.
    pub fn site(&self) -> &Site<'r> {
        &self.site
    }

    /// If the server has exactly one run, the id of that run.
    pub fn only(&self) -> Option<String> {
        self.site.runs().only().map(str::to_owned)
    }

    /// Serves requests until [`Server::stop`] is called.
    pub fn run(&self) {
        std::thread::scope(|scope| {
            for listener in &self.listeners {
                scope.spawn(move || self.accept(listener, scope));
            }
        });
    }

    fn accept<'scope>(&'scope self, listener: &TcpListener, scope: &'scope Scope<'scope, '_>) {
        for connection in listener.incoming() {
            if self.stopped.load(Ordering::Relaxed) {
                break;
            }
            match connection {
                Ok(socket) => {
                    let serve = move || self.serve(&socket);
                    // If no thread can be started, the connection is closed.
                    drop(std::thread::Builder::new().spawn_scoped(scope, serve));
                }
                // The client disconnected, or file descriptors ran out. Back off while other connections close.
                Err(_) => std::thread::sleep(Duration::from_millis(10)),
            }
        }
    }

    /// Makes [`Server::run`] return once the responses in progress are sent.
    pub fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
        // Connect to each listener to wake its blocked `accept`. If connecting fails, that listener has already
        // stopped.
        for address in self.listeners.iter().filter_map(|listener| listener.local_addr().ok()) {
            drop(TcpStream::connect(address));
        }
    }

    fn serve(&self, socket: &TcpStream) {
        IS_SERVING.set(true);
        let others = self.connections.fetch_add(1, Ordering::Relaxed);
        let (answer, bare) = match (others < MAX_CONNECTIONS).then(|| http::read(socket)) {
            Some(Ok((request, bare))) => (Some(self.answer(&request)), bare),
            Some(Err(ReadError::Refused(answer))) => (Some(answer), false),
            Some(Err(ReadError::Gone)) => (None, false),
            None => (Some(HttpResponse::text(503, "Too many connections.")), false),
        };
        // The client may have gone; the error is ignored.
        drop(answer.map(|answer| http::write(socket, &answer, bare)));
        self.connections.fetch_sub(1, Ordering::Relaxed);
    }

    fn answer(&self, request: &HttpRequest) -> HttpResponse {
        let waits = request.url.strip_prefix("/api/events?after=").and_then(|after| after.parse().ok());
        match (waits, refuse(request)) {
            (Some(_), Some(refusal)) => refusal,
            (Some(after), None) => self.wait_for_change(after),
            (None, _) => self.site.answer(request, self.port),
        }
    }

    /// Long poll: waits until the library's version differs from `after`, or the time limit passes.
    fn wait_for_change(&self, after: u64) -> HttpResponse {
        let begin = Instant::now();
        loop {
            let version = {
                let mut runs = self.site.runs();
                runs.refresh_after(SCAN_INTERVAL);
                runs.version()
            };
            if version != after || begin.elapsed() > LONG_POLL_TIMEOUT || self.stopped.load(Ordering::Relaxed)
            {
                return HttpResponse::value(&serde_json::json!({ "version": version }));
            }
            std::thread::sleep(SCAN_INTERVAL);
        }
    }
}

/// Runs a server with the settings `start` until the process ends. Calls `ready` before serving, for example to
/// print the address.
///
/// # Errors
/// If the port is taken.
pub fn serve(registry: &Registry, start: &Start, ready: impl FnOnce(&Server<'_>)) -> io::Result<()> {
    let server = Server::new(registry, start)?;
    ready(&server);
    server.run();
    Ok(())
}
