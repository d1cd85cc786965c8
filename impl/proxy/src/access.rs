//! The access log. A thread writes it, so that a slow disk delays no request.

use serde::Serialize;
use std::{
    fs::File,
    io::{self, BufWriter, Write},
    net::IpAddr,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
        mpsc,
    },
    time::{Duration, Instant, SystemTime},
};

/// The most lines that wait for the disk. Further ones are dropped and counted.
const QUEUE: usize = 8_192;

enum Message {
    Open(Box<dyn Write + Send>),
    Line(Box<Line>),
    /// The sender is dropped once all earlier lines are written.
    Flush(mpsc::Sender<()>),
}

#[derive(Clone)]
pub(crate) struct AccessLog {
    queue: mpsc::SyncSender<Message>,
    pub(crate) dropped: Arc<AtomicU64>,
}

#[derive(Default, Serialize)]
pub(crate) struct Line {
    time_ms: u64,
    client: Option<IpAddr>,
    method: String,
    host: String,
    target: String,
    pub(crate) status: u16,
    pub(crate) bytes: u64,
    duration_us: u64,
    pub(crate) route: Option<String>,
    pub(crate) instance: Option<String>,
    pub(crate) error: Option<String>,
}

/// The line of a request in flight. It is logged when it is dropped.
pub(crate) struct Entry {
    pub(crate) line: Box<Line>,
    began: Instant,
    log: AccessLog,
}

impl AccessLog {
    pub(crate) fn start() -> AccessLog {
        let (queue, messages) = mpsc::sync_channel(QUEUE);
        let dropped = Arc::<AtomicU64>::default();
        let log = AccessLog { queue, dropped: Arc::clone(&dropped) };
        std::thread::spawn(move || {
            let mut out = BufWriter::new(Box::new(io::sink()) as Box<dyn Write + Send>);
            for first in &messages {
                for message in [first].into_iter().chain(messages.try_iter()) {
                    match message {
                        Message::Open(file) => out = BufWriter::new(file),
                        Message::Line(line) => {
                            let text = serde_json::to_string(&line)
                                .expect("a line has only strings and numbers")
                                + "\n";
                            dropped.fetch_add(out.write_all(text.as_bytes()).is_err().into(), Relaxed);
                        }
                        Message::Flush(_done) => drop(out.flush()),
                    }
                }

                // After an error the lines stay in the buffer, until that is full.
                drop(out.flush());
            }
        });
        log
    }

    pub(crate) fn open(&self, path: Option<&Path>) -> Result<(), String> {
        let append = |path| File::options().append(true).create(true).open(path);
        let out: Box<dyn Write + Send> = match path {
            None => Box::new(io::sink()),
            Some(path) if path == "-" => Box::new(io::stdout()),
            Some(path) => Box::new(append(path).map_err(|error| format!("{}: {error}", path.display()))?),
        };
        self.queue.try_send(Message::Open(out)).map_err(|_| "the access log is not keeping up".to_owned())
    }

    /// Waits up to two seconds for the queued lines.
    pub(crate) fn flush(&self) {
        let (done, waiting) = mpsc::channel();
        drop(self.queue.try_send(Message::Flush(done)));
        let _ = waiting.recv_timeout(Duration::from_secs(2));
    }

    pub(crate) fn begin<B>(&self, request: &http::Request<B>, client: IpAddr) -> Entry {
        let host = || request.headers().get(http::header::HOST)?.to_str().ok();
        let line = Line {
            time_ms: SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64,
            client: Some(client),
            method: request.method().to_string(),
            host: request
                .uri()
                .authority()
                .map(|it| it.as_str())
                .or_else(host)
                .unwrap_or_default()
                .to_owned(),
            target: request.uri().path_and_query().map(ToString::to_string).unwrap_or_default(),
            // As in nginx, this status means that the client left before the response.
            status: 499,
            ..Line::default()
        };
        Entry { line: Box::new(line), began: Instant::now(), log: self.clone() }
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.line.duration_us = self.began.elapsed().as_micros() as u64;
        if self.log.queue.try_send(Message::Line(std::mem::take(&mut self.line))).is_err() {
            self.log.dropped.fetch_add(1, Relaxed);
        }
    }
}
