//! The loads. Clients are spread evenly over the servers, and every response is verified.

use crate::cluster::{Cluster, SERVERS, poller};
use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::{Request, Response, client::conn::http1};
use hyper_util::rt::TokioIo;
use simple_dns::{CLASS, Name, Packet, Question, TYPE, header_buffer, rdata::OPT};
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::net::{TcpStream, UdpSocket};
use tokio::task::JoinSet;

pub(super) const SERVICES: usize = 20;
pub(super) const INSTANCES: usize = 5;
const CLIENTS: usize = 64;
const WATCHERS: usize = 1000;
const MAX_REQUESTS: usize = 10_000_000;

#[derive(Clone, Copy)]
pub(super) enum Load {
    Writes,
    Health,
    /// Each request has a parameter of its own, so that no encoded result can be reused.
    UncachedHealth,
    Dns,
}

pub(super) struct Client(http1::SendRequest<Full<Bytes>>);

impl Client {
    /// Consecutive indices go round the servers.
    pub(super) async fn connect(cluster: &Cluster, index: usize) -> Result<Client> {
        Client::connect_to(cluster.servers[index % SERVERS].addresses.extra).await
    }

    pub(super) async fn connect_to(address: SocketAddr) -> Result<Client> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(Client(sender))
    }

    pub(super) async fn call(&mut self, method: &str, path: &str, body: &str) -> Result<Response<Bytes>> {
        self.send(method, &format!("/v1/{path}"), body.into()).await
    }

    pub(super) async fn send(&mut self, method: &str, path: &str, body: Vec<u8>) -> Result<Response<Bytes>> {
        let request = Request::builder().method(method).uri(path).header("host", "localhost");
        self.0.ready().await?;
        let (head, body) = self.0.send_request(request.body(body.into())?).await?.into_parts();
        let response = Response::from_parts(head, body.collect().await?.to_bytes());
        ensure!(response.status() == 200, "{path}: {response:?}");
        Ok(response)
    }
}

/// Runs a closed loop for this long. Returns the requests per second.
pub(super) async fn run(load: Load, cluster: &Cluster, duration: Duration) -> Result<f64> {
    let mut connections = Vec::new();
    for index in 0..CLIENTS {
        let socket = UdpSocket::bind("127.0.0.1:0").await?;
        socket.connect(cluster.servers[index % SERVERS].addresses.dns).await?;
        connections.push((Client::connect(cluster, index).await?, socket));
    }
    let (mut clients, start) = (JoinSet::new(), Instant::now());
    for (mut client, socket) in connections {
        clients.spawn(async move {
            let mut count = 0;
            while start.elapsed() < duration && count < MAX_REQUESTS / CLIENTS {
                let number = fastrand::usize(..);
                let health = |more: &str| format!("health/service/s{}?passing{more}", number % SERVICES);
                let is_right = match load {
                    Load::Writes => {
                        client
                            .call("PUT", &format!("kv/k{}", number % 1024), &format!("{number:100}"))
                            .await?
                            .body()
                            == "true"
                    }
                    Load::Health => client.call("GET", &health(""), "").await?.body().len() > 900 * INSTANCES,
                    Load::UncachedHealth => {
                        client.call("GET", &health(&format!("&n={number}")), "").await?.body().len()
                            > 900 * INSTANCES
                    }
                    Load::Dns => resolve(&socket, number).await? == INSTANCES,
                };
                ensure!(is_right, "a response is incomplete");
                count += 1;
            }
            Ok(count)
        });
    }
    Ok(clients.join_all().await.into_iter().sum::<Result<usize>>()? as f64 / start.elapsed().as_secs_f64())
}

/// Returns the number of addresses.
async fn resolve(socket: &UdpSocket, number: usize) -> Result<usize> {
    let (name, mut answer) = (format!("s{}.service.consul", number % SERVICES), [0; 1232]);
    let mut query = Packet::new_query(number as u16);
    query.questions.push(Question::new(Name::new_unchecked(&name), TYPE::A.into(), CLASS::IN.into(), false));
    *query.opt_mut() = Some(OPT { opt_codes: Vec::new(), udp_packet_size: 1232, version: 0, flags: 0 });
    socket.send(&query.build_bytes_vec()?).await?;
    socket.recv(&mut answer).await?;
    Ok(header_buffer::answers(&answer)?.into())
}

/// The milliseconds from the start of a write until the last of 1,000 blocking queries has returned its value.
pub(super) async fn wake(cluster: &Cluster) -> Result<f64> {
    let (mut writer, mut watchers) = (Client::connect(cluster, 0).await?, JoinSet::new());
    writer.call("PUT", "kv/watched", "old").await?;
    for index in 0..WATCHERS {
        let mut client = Client::connect(cluster, index).await?;
        let path = format!(
            "kv/watched?raw&index={}",
            client.call("GET", "kv/watched", "").await?.headers()["x-consul-index"].to_str()?
        );
        watchers.spawn(async move {
            ensure!(client.call("GET", &path, "").await?.body() == "new", "a watcher woke without a change");
            Ok((Instant::now(), client))
        });
    }
    // Every query is blocked once the servers have been idle for five polls.
    let (mut poller, mut times) = (poller(), Vec::new());
    while !matches!(times[..], [.., earlier, _, _, _, _, last] if earlier == last) {
        poller.tick().await;
        times.push(cluster.cpu_time()?);
    }
    let start = Instant::now();
    writer.call("PUT", "kv/watched", "new").await?;
    let ends: Vec<_> = watchers.join_all().await.into_iter().collect::<Result<_>>()?;
    Ok(ends.iter().map(|(end, _)| *end - start).max().context("no watcher")?.as_secs_f64() * 1e3)
}
