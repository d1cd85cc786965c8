//! Calls, timers, and the connections between nodes.

use crate::{assert_fails, start_sum};
use quorate_runtime::ErrorKind::{Invalid, OutcomeUnknown, Panicked, Unavailable};
use quorate_runtime::machine::{Effects, Input, Machine, NodeId, RequestId};
use quorate_runtime::{Config, Node};
use quorate_server_fixtures::certificates::Certificates;
use quorate_server_fixtures::cluster::{DEADLINE, Port};
use std::time::{Duration, Instant};
use tempfile::tempdir;
use tokio::task::JoinSet;

/// Node 0 sends a request's text to node 1 until it comes back, and replies with the time that this took.
struct Ping {
    pending: Option<(RequestId, String, Duration)>,
}

impl Machine for Ping {
    type Config = ();
    type Message = String;
    type Write = ();
    type Durable = ();
    type Request = String;
    type Response = Duration;
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, (): &()) -> Ping {
        Ping { pending: None }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match (input, &self.pending) {
            (Input::Request { id, request }, _) => {
                self.pending = Some((id, request, effects.now()));
                effects.set_timer(());
            }
            (Input::Timer(()), Some((_, text, _))) => {
                effects.send(NodeId(1), text.clone());
                effects.set_timer(());
            }
            (Input::Message { from, message }, None) => effects.send(from, message),
            (Input::Message { message, .. }, Some((id, text, asked))) if message == *text => {
                effects.cancel_timer(());
                effects.reply(*id, effects.now() - *asked);
            }
            _ => {}
        }
    }
}

const PERIOD: Duration = Duration::from_millis(10);

/// Pings until that succeeds or, if a refusal is expected, until a timeout gives that reason.
async fn ping(adjust: impl Fn(u16, Config) -> Config, refusal: Option<&str>) {
    let directory = tempdir().unwrap();
    let ports = [Port::reserve(), Port::reserve()];
    let mut nodes = Vec::new();
    for id in 0..2 {
        let config = Config::new("test", directory.path().join(id.to_string()));
        let config = config.members(id, ports.iter().map(Port::addr)).timeout(PERIOD * 20);
        let builder = Node::<Ping>::builder(()).timers(|()| PERIOD..=PERIOD * 2);
        nodes.push(builder.start(adjust(id, config)).await.unwrap());
    }

    let started = Instant::now();
    loop {
        match (nodes[0].call("ping".into()).await, refusal) {
            (Ok(_), Some(reason)) => panic!("expected a refusal with {reason:?}"),
            (Ok(elapsed), None) => return assert!(!elapsed.is_zero()),
            (Err(error), Some(reason)) if error.to_string().contains(reason) => return,
            (Err(error), _) => assert!(started.elapsed() < DEADLINE, "{error}"),
        }
    }
}

#[tokio::test]
async fn peers_connect_only_if_their_settings_agree() {
    ping(|id, config| config.versions(1..=1 + u32::from(id)), None).await;
    ping(|id, config| config.versions(id.into()..=id.into()), Some("it has version 0")).await;
    ping(|id, config| config.fixed("shards", id), Some("`shards` is 0, but node 1 has 1")).await;
    ping(|_, config| config.max_message_bytes(5), None).await;
    ping(|_, config| config.max_message_bytes(4), Some("the outcome is unknown")).await;
}

#[tokio::test]
async fn tls_admits_only_a_trusted_certificate_for_the_members_host() {
    let Some(certificates) = Certificates::new() else { return quorate_skip::skip("OpenSSL") };
    certificates.issue("member", "ca", "subjectAltName=IP:127.0.0.1");
    certificates.issue("stranger", "stranger", "subjectAltName=IP:127.0.0.1");
    certificates.issue("neighbour", "ca", "subjectAltName=DNS:localhost");
    let file = |name| certificates.dir().join(format!("{name}.pem"));
    let tls = |config: Config, name| config.tls(file(name), file(name), file("ca"));

    ping(|_, config| tls(config, "member"), None).await;
    ping(|id, config| tls(config, ["stranger", "member"][usize::from(id)]), Some("handshake failed")).await;
    ping(|id, config| if id == 0 { config } else { tls(config, "member") }, Some("same TLS settings")).await;

    let ports = [Port::reserve(), Port::reserve()];
    let [first, second] = ports.each_ref().map(|port| port.addr().to_string());
    let impersonate = |id, config| match id {
        0 => tls(config, "neighbour").members(id, [&first.replace("127.0.0.1", "localhost"), &second]),
        _ => tls(config, "member").members(id, [&first, &second]),
    };
    ping(impersonate, Some("its certificate is not valid for 127.0.0.1")).await;
}

#[tokio::test]
async fn invalid_settings_are_refused_before_anything_is_created() {
    let directory = tempdir().unwrap();
    let port = Port::reserve();
    let config = || Config::new("test", directory.path().join("new"));
    for (config, reason) in [
        (config().members(0, ["member.invalid:7000"]), "not on loopback"),
        (config().members(1, [port.addr()]), "an id below 1"),
        (config().members(0, [port.addr(), port.addr()]), "a unique address"),
        (config().members(0, ["7000"]), "HOST:PORT"),
    ] {
        assert_fails(start_sum(&config).await, Invalid, reason);
    }
    assert!(!directory.path().join("new").exists());

    let node = Node::<Ping>::builder(()).start(config()).await.unwrap();
    assert_fails(node.call(String::new()).await, OutcomeUnknown, "the timer () has no duration");
}

#[tokio::test]
async fn tasks_and_threads_share_a_node_whose_log_shrinks() {
    let directory = tempdir().unwrap();
    let config = Config::new("test", directory.path()).checkpoint_bytes(0).timeout(DEADLINE);
    let node = start_sum(&config).await.unwrap();

    let mut calls = JoinSet::new();
    for index in 0..3000 {
        let node = node.clone();
        if index % 500 == 0 {
            calls.spawn_blocking(move || node.blocking_call(1).unwrap());
        } else {
            calls.spawn(async move { node.call(1).await.unwrap() });
        }
    }
    let mut sums = calls.join_all().await;
    sums.sort_unstable();
    assert!(sums.into_iter().eq(1..=3000));

    for _ in 0..10 {
        node.call(0).await.unwrap();
    }
    assert!(directory.path().join("log").metadata().unwrap().len() < 1000);
    node.stop().await.unwrap();
    assert_fails(node.call(1).await, Unavailable, "has stopped");
    assert_eq!(start_sum(&config).await.unwrap().call(0).await.unwrap(), 3000);
}

#[tokio::test]
async fn a_panic_stops_the_node_and_releases_its_directory() {
    let directory = tempdir().unwrap();
    let start = || {
        Node::<Ping>::builder(()).timers(|()| panic!("planted")).start(Config::new("test", directory.path()))
    };
    let node = start().await.unwrap();
    assert_fails(node.call(String::new()).await, OutcomeUnknown, "planted");
    assert_fails(node.stopped().await, Panicked, "planted");
    start().await.unwrap().stop().await.unwrap();
}

/// Stores its last request.
struct Register;

/// With `None`, postcard writes bytes that it cannot read.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize, serde::Deserialize)]
struct Sparse {
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<u8>,
}

impl Machine for Register {
    type Config = ();
    type Message = ();
    type Write = Sparse;
    type Durable = Sparse;
    type Request = Sparse;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), _: NodeId, _: &Sparse) -> Register {
        Register
    }

    fn persist(durable: &mut Sparse, write: &Sparse) {
        durable.clone_from(write);
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if let Input::Request { request, .. } = input {
            effects.persist(request);
        }
    }
}

#[tokio::test]
async fn a_value_that_could_not_be_read_back_never_reaches_the_disk() {
    let directory = tempdir().unwrap();
    let start = |value| {
        Node::<Register>::builder(()).initial(Sparse { value }).start(Config::new("test", directory.path()))
    };
    assert_fails(start(None).await, Invalid, "Sparse cannot be stored");

    let node = start(Some(1)).await.unwrap();
    assert_fails(node.call(Sparse::default()).await, OutcomeUnknown, "Sparse cannot be stored");
    start(None).await.unwrap().stop().await.unwrap();
}
