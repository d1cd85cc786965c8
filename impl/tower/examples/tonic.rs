//! A tonic client for three servers, of which one is unavailable: `cargo run -p quorate-tower --example tonic`.
//!
//! The servers run in this process and the messages are plain bytes, so the example needs no `protoc`. In
//! your program each server is a `Channel`, and `channel` goes to the generated client:
//! `GreeterClient::new(channel)`.

use bytes::{Buf, BufMut, Bytes};
use http::{Request, Response};
use http_body_util::{BodyExt, Full};
use quorate_tower::{Classify, Config, Failure, Repeat, balance_with};
use std::convert::Infallible;
use tonic::{
    Code, Status,
    body::Body,
    codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder},
};
use tower::{BoxError, ServiceExt, discover::ServiceList, service_fn};

/// A call with a buffered body, so that it can be retried.
type Call = Request<Full<Bytes>>;

const SAY_HELLO: &str = "/hello.Greeter/SayHello";

/// Every gRPC call is a POST, and errors have HTTP status 200. So gRPC needs its own classifier.
#[derive(Clone)]
struct Grpc;

impl<E> Classify<Call, Response<Body>, E> for Grpc {
    fn copy(&self, call: &Call) -> Option<Call> {
        Some(call.clone())
    }

    /// List your idempotent methods here.
    fn repeat(&self, call: &Call) -> Repeat {
        if call.uri().path() == SAY_HELLO { Repeat::Safe } else { Repeat::Unsafe }
    }

    /// Reads the gRPC status from the response headers, where a server puts it if it fails before its first message.
    fn failure(&self, answer: Result<&Response<Body>, &E>) -> Option<Failure> {
        let Ok(response) = answer else { return Some(Failure::Broken) };
        let status = Status::from_header_map(response.headers())?;
        (status.code() == Code::Unavailable).then_some(Failure::Broken)
    }
}

/// Makes six calls through a balancer over three servers. A call to the unavailable one is retried
/// on another.
#[tokio::main]
async fn main() -> Result<(), BoxError> {
    let servers = [1, 2, 3].map(|number| service_fn(move |request| serve(number, request)));
    let hosts = servers.map(|server| server.map_request(|call: Call| call.map(Body::new)));
    let (balance, discovery) = balance_with(ServiceList::new::<Call>(hosts), Config::default(), Grpc)?;
    tokio::spawn(discovery.run(|never| match never {}));

    // This buffers each request body, so it does not suit client-streaming methods.
    let channel = service_fn(move |request: Request<Body>| {
        let balance = balance.clone();
        async move {
            let (head, body) = request.into_parts();
            let bytes = body.collect().await?.to_bytes();
            let call = Call::from_parts(head, Full::new(bytes));
            balance.oneshot(call).await.map_err(|error| Status::unavailable(error.to_string()))
        }
    });

    let mut client = tonic::client::Grpc::new(channel);
    for _ in 0..6 {
        client.ready().await?;
        let response = client.unary(tonic::Request::new(Bytes::new()), SAY_HELLO.parse()?, Plain).await?;
        println!("{}", str::from_utf8(response.get_ref())?);
    }
    Ok(())
}

/// Stands in for a generated server. Server 1 is unavailable.
async fn serve(number: u8, request: Request<Body>) -> Result<Response<Body>, Infallible> {
    let say_hello = service_fn(move |_: tonic::Request<Bytes>| async move {
        match number {
            1 => Err(Status::unavailable("it is shutting down")),
            _ => Ok(tonic::Response::new(Bytes::from(format!("hello from server {number}")))),
        }
    });
    Ok(tonic::server::Grpc::new(Plain).unary(say_hello, request).await)
}

/// Stands in for the Protocol Buffers codec.
struct Plain;

impl Codec for Plain {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Plain;
    type Decoder = Plain;

    fn encoder(&mut self) -> Plain {
        Plain
    }

    fn decoder(&mut self) -> Plain {
        Plain
    }
}

impl Encoder for Plain {
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, message: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put(message);
        Ok(())
    }
}

impl Decoder for Plain {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

#[test]
fn the_example_runs() {
    main().expect("expected every request to be answered");
}
