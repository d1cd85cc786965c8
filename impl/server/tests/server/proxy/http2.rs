//! The pool of HTTP/2 connections.

use super::http2_client::Client;
use crate::zookeeper::installed::succeeds;
use h2::{
    Reason, RecvStream,
    server::{Builder, SendResponse},
};
use hyper::{Request, Response, body::Bytes};
use quorate_server_fixtures::proxy::{Process, route, wait_for, wait_past};
use quorate_server_fixtures::wire::{PATIENCE, POST, Wire, outcome};
use quorate_skip::require;
use std::{sync::mpsc, thread};
use tokio::{net::TcpListener, runtime::Runtime};

type Stream = (Request<RecvStream>, SendResponse<Bytes>);

/// A proxy in front of an HTTP/2 server, whose streams the test answers itself.
pub(super) struct Scripted {
    pub(super) proxy: Process,
    instance: String,
    streams: mpsc::Receiver<Stream>,
    pub(super) runtime: Runtime,
}

impl Scripted {
    fn start(max_streams: u32) -> Scripted {
        Scripted::with(max_streams, |route| route)
    }

    /// `configure` makes the proxy's configuration from that of the route.
    pub(super) fn with(max_streams: u32, configure: fn(String) -> String) -> Scripted {
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let instance = listener.local_addr().unwrap().to_string();
        let (sender, streams) = mpsc::channel();

        runtime.spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                let sender = sender.clone();
                let mut connection =
                    Builder::new().max_concurrent_streams(max_streams).handshake(socket).await.unwrap();
                tokio::spawn(async move {
                    while let Some(Ok((request, respond))) = connection.accept().await {
                        if request.uri().path() == "/crash" {
                            connection.abrupt_shutdown(Reason::INTERNAL_ERROR);
                        }
                        let _ = sender.send((request, respond));
                    }
                });
            }
        });

        let proxy = Process::proxy(&configure(route(&[&instance]) + "http2 = true\n"));
        Scripted { proxy, instance, streams, runtime }
    }

    pub(super) fn accept(&self) -> Stream {
        self.streams.recv_timeout(PATIENCE).unwrap()
    }

    fn open(&self, request: &str) -> (Wire, Stream) {
        let client = Wire::open(&self.proxy.address, request);
        (client, self.accept())
    }

    /// Answers a request with its body, which the client must get.
    fn assert_echoes(&self, (mut client, (mut request, mut respond)): (Wire, Stream)) {
        let reading = async { tokio::time::timeout(PATIENCE, request.body_mut().data()).await };
        let body = self.runtime.block_on(reading).expect("the body arrives").unwrap().unwrap();
        answer(&mut respond, body);
        assert_eq!(outcome(&client.message()), "pay");
    }
}

fn answer(respond: &mut SendResponse<Bytes>, body: Bytes) {
    let head = Response::builder().header("content-length", body.len()).body(()).unwrap();
    respond.send_response(head, false).unwrap().send_data(body, true).unwrap();
}

#[test]
fn paused_downloads_stall_no_other_request() {
    let server = Scripted::start(100);
    let large = Bytes::from(vec![0; 32 << 20]);
    let mut paused = [(); 8].map(|()| server.open(POST));
    for (_, (_, respond)) in &mut paused {
        answer(respond, large.clone());
    }

    // The buffers of the paused clients fill meanwhile.
    for _ in 0..15 {
        wait_past(100);
        server.assert_echoes(server.open(POST));
    }
}

#[test]
fn paused_streams_of_small_messages_cut_no_other_call() {
    const MESSAGE: &[u8] = b"twenty bytes of data";
    const COUNT: usize = 45_000;

    let server = Scripted::start(100);
    let other = server.open(POST);
    let client = Client::connect(&server.proxy.address);

    let paused = [(); 6].map(|()| {
        let response = client.send(Request::get("http://test/"));
        let (_, mut respond) = server.accept();
        let mut body = respond.send_response(Response::new(()), false).unwrap();
        for _ in 0..COUNT {
            body.send_data(Bytes::from_static(MESSAGE), false).unwrap();
        }

        // There is room for more once the send buffer is below its limit.
        body.reserve_capacity(1);
        wait_for(|| body.capacity() > 0);
        (response, body)
    });
    server.assert_echoes(other);

    for (response, mut body) in paused {
        body.send_data(Bytes::new(), true).unwrap();
        let received = client.read(client.wait(response).unwrap().body_mut()).unwrap();
        assert!(received == MESSAGE.repeat(COUNT), "got {} bytes", received.len());
    }
}

#[test]
fn an_upload_that_the_instance_does_not_read_stalls_no_later_request() {
    let server = Scripted::start(100);
    let large = format!("POST / HTTP/1.1\nhost: test\ncontent-length: 99000\n\n{}", "x".repeat(99_000));
    let (_client, (mut request, _respond)) = server.open(&large);
    wait_for(|| request.body_mut().flow_control().used_capacity() == 65_535);
    wait_past(100);

    server.assert_echoes(server.open(POST));
}

#[test]
fn a_request_beyond_the_limit_on_streams_gets_another_connection() {
    for limit in [1, 100] {
        let server = Scripted::start(limit);
        let open: Vec<_> = (0..limit).map(|_| server.open(POST)).collect();
        server.assert_echoes(server.open(POST));

        for earlier in open {
            server.assert_echoes(earlier);
        }
    }
}

/// The manual states this limit of hyper.
#[test]
fn an_http2_client_gets_no_100_continue_but_may_send_its_body_unasked() {
    let server = Scripted::start(100);
    let client = Client::connect(&server.proxy.address);
    let mut response = client.upload(Request::post("http://test/").header("expect", "100-continue"), "pay");

    let (mut request, mut respond) = server.accept();
    respond.send_informational(Response::builder().status(100).body(()).unwrap()).unwrap();
    answer(&mut respond, client.wait(request.body_mut().data()).unwrap().unwrap());

    assert!(client.wait(std::future::poll_fn(|context| response.poll_informational(context))).is_none());
    assert_eq!(client.read(client.wait(response).unwrap().body_mut()).unwrap(), b"pay");
}

#[test]
fn a_post_is_sent_again_only_if_it_was_not_processed() {
    let server = Scripted::start(100);
    let (client, (_request, mut respond)) = server.open(POST);
    respond.send_reset(Reason::REFUSED_STREAM);
    server.assert_echoes((client, server.accept()));
    assert_eq!(server.proxy.metric("instance_failures_total", &server.instance), 0);

    let (mut client, (_request, mut respond)) = server.open(POST);
    respond.send_reset(Reason::INTERNAL_ERROR);
    assert_eq!(outcome(&client.message()), "502");

    // This GOAWAY names the request's stream as processed.
    let (mut client, _stream) = server.open("POST /crash HTTP/1.1\nhost: test\n\n");
    assert_eq!(outcome(&client.message()), "502");
    assert!(server.streams.try_recv().is_err());
}

/// nginx sends GOAWAY after 1,000 requests on a connection.
#[test]
fn ten_thousand_posts_reach_a_stock_nginx_exactly_once() {
    if !require(succeeds("nginx", &["-v"]), "nginx") {
        return;
    }
    let nginx = Process::nginx("http2");
    let proxy = Process::proxy(&(route(&[&nginx.address]) + "http2 = true"));

    thread::scope(|scope| {
        for _ in 0..32 {
            scope.spawn(|| assert_eq!(proxy.outcomes(POST, 313), ["HTTP/2.0"]));
        }
    });
    wait_for(|| nginx.read("access").lines().count() == 32 * 313);
}
