//! One client connection. Every system is driven by this same loop.

use crate::protocol::{Frame, Protocol, Request};
use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const READ_BYTES: usize = 32 << 10;

pub(crate) struct Session {
    stream: TcpStream,
    protocol: Box<dyn Protocol>,
    input: Vec<u8>,
    output: Vec<u8>,
    /// The time at which each unanswered request was made, by the id of its reply.
    unanswered: BTreeMap<u32, Instant>,
    /// The latency of every answered request.
    latencies: Vec<Duration>,
}

impl Session {
    pub(crate) async fn open(address: SocketAddr, mut protocol: Box<dyn Protocol>) -> Result<Session> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let mut output = Vec::new();
        let unanswered = protocol.open(&mut output).map(|id| (id, Instant::now())).into_iter().collect();
        let mut session =
            Session { stream, protocol, input: Vec::new(), output, unanswered, latencies: Vec::new() };
        session.finish().await?;
        Ok(session)
    }

    /// Makes one request, and returns its latency.
    pub(crate) async fn call(&mut self, request: Request, key: &str) -> Result<Duration> {
        self.send(request, key);
        Ok(self.finish().await?.pop().unwrap_or_default())
    }

    /// Makes the request for each key, with at most `in_flight` unanswered. Returns the latencies.
    pub(crate) async fn run(
        &mut self,
        request: Request,
        keys: impl Iterator<Item = impl AsRef<str>>,
        in_flight: usize,
    ) -> Result<Vec<Duration>> {
        for key in keys {
            self.send(request, key.as_ref());
            while self.unanswered.len() >= in_flight {
                self.exchange().await?;
            }
        }
        self.finish().await
    }

    fn send(&mut self, request: Request, key: &str) {
        let now = Instant::now();
        if let Some(id) = self.protocol.send(request, key, &mut self.output) {
            self.unanswered.insert(id, now);
        }
    }

    async fn finish(&mut self) -> Result<Vec<Duration>> {
        while !self.unanswered.is_empty() {
            self.exchange().await?;
        }
        Ok(std::mem::take(&mut self.latencies))
    }

    /// Writes all that is queued, and handles what one read returns.
    async fn exchange(&mut self) -> Result<()> {
        self.stream.write_all(&self.output).await?;
        self.output.clear();
        self.input.reserve(READ_BYTES);
        ensure!(self.stream.read_buf(&mut self.input).await? > 0, "the server closed the connection");
        let (now, mut used) = (Instant::now(), 0);
        while let Some(Frame { bytes, reply }) =
            self.protocol.receive(&self.input[used..], &mut self.output)?
        {
            used += bytes;
            if let Some(id) = reply {
                self.latencies
                    .push(now - self.unanswered.remove(&id).context("got a reply without a request")?);
            }
        }
        self.input.drain(..used);
        Ok(())
    }
}
