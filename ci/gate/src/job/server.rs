//! Runs a command that serves until it is stopped: starts it, probes it, and kills it.

use super::Job;
use anyhow::{Result, ensure};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::time::{Duration, Instant};

/// The time in which a server must print its address. It includes the build if the command is `cargo run`.
const START_TIMEOUT: Duration = Duration::from_secs(40 * 60);
/// The time in which a server must answer after it has printed its address.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The protocol that a server speaks.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Protocol {
    /// The server must answer `GET /` with a page.
    Http,
    /// The server must answer the four-letter word `ruok` with `imok`.
    ZooKeeper,
    /// The server must store a key through Consul's API, and return it.
    Consul,
}

impl Protocol {
    /// The text that the server prints in front of its port.
    fn prefix(self) -> &'static str {
        match self {
            Protocol::Http => "http://127.0.0.1:",
            Protocol::ZooKeeper => "listening zookeeper=127.0.0.1:",
            Protocol::Consul => " http=127.0.0.1:",
        }
    }

    fn probe(self, port: u16) -> Result<()> {
        match self {
            Protocol::Http => fetch(port, "GET /", "").map(drop),
            Protocol::Consul => {
                fetch(port, "PUT /v1/kv/probe", "stored")?;
                let value = fetch(port, "GET /v1/kv/probe?raw", "")?;
                ensure!(value == "stored", "expected \"stored\", got {value:?}");
                Ok(())
            }
            Protocol::ZooKeeper => {
                let answer = exchange(port, "ruok")?;
                ensure!(answer == "imok", "expected \"imok\", got {answer:?}");
                Ok(())
            }
        }
    }
}

impl Job<'_> {
    /// Starts a server, probes the loopback address that it prints, and stops it.
    ///
    /// The command must start the server with `exec`, because only the shell's own process is killed
    /// afterwards.
    pub(crate) fn serve(&mut self, line: &str, protocol: Protocol) -> Result<()> {
        let mut process = self.spawn(self.direct_command("bash")?, line)?;
        let start = Instant::now();
        loop {
            let has_exited = process.child.try_wait()?.is_some();
            let text = self.output(&process)?;
            if let Some(port) = printed_port(&text, protocol).filter(|_| !has_exited) {
                return protocol
                    .probe(port)
                    .map_err(|error| self.failure(&format!("port {port}: {error}"), line, &text));
            }
            if has_exited || start.elapsed() > START_TIMEOUT {
                let problem = format!("expected a running server that prints {}PORT", protocol.prefix());
                return Err(self.failure(&problem, line, &text));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

fn printed_port(text: &str, protocol: Protocol) -> Option<u16> {
    let (_, rest) = text.split_once(protocol.prefix())?;
    rest.split_once(|c: char| !c.is_ascii_digit())?.0.parse().ok()
}

/// Sends a request, and reads until the server closes the connection.
fn exchange(port: u16, request: &str) -> Result<String> {
    let start = Instant::now();
    let mut stream = loop {
        match TcpStream::connect((Ipv4Addr::LOCALHOST, port)) {
            // A server may print its address before it listens.
            Err(_) if start.elapsed() < ANSWER_TIMEOUT => std::thread::sleep(POLL_INTERVAL),
            result => break result?,
        }
    };
    stream.set_read_timeout(Some(ANSWER_TIMEOUT))?;
    stream.write_all(request.as_bytes())?;
    let mut response = Vec::new();
    stream.read_to_end(&mut response)?;
    Ok(String::from_utf8_lossy(&response).into_owned())
}

/// Sends an HTTP request, which is a method and a path. Returns the body of the response.
fn fetch(port: u16, request: &str, content: &str) -> Result<String> {
    let headers = format!("Host: 127.0.0.1:{port}\r\nContent-Length: {}\r\nConnection: close", content.len());
    let response = exchange(port, &format!("{request} HTTP/1.1\r\n{headers}\r\n\r\n{content}"))?;

    let (head, body) = response.split_once("\r\n\r\n").unwrap_or((&response, ""));
    let status = head.lines().next().unwrap_or_default();
    ensure!(
        status.split(' ').nth(1) == Some("200") && !body.is_empty(),
        "expected status 200 with a body, got {status:?} with {} bytes",
        body.len()
    );
    Ok(body.to_owned())
}
