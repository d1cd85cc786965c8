//! A gRPC service that hands out numbered tickets, and its clients. Both use tonic's own transport, with hyper and h2.
//!
//! The method is wired by hand, as `tonic-build` would, so that the build needs no `protoc`.

use hyper_util::rt::TokioIo;
use quorate::prelude::*;
use quorate_tokio::{Io, Program};
use std::convert::Infallible;
use std::future::ready;
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc};
use tonic::codegen::http::{self, uri::PathAndQuery};
use tonic::codegen::tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status, body::Body};
use tonic_prost::ProstCodec;
use tower::service_fn;

pub(crate) const SERVER: NodeId = NodeId(0);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Tickets {
    Correct,
    /// A planted defect: the handler does not hold its lock while it waits for the disk.
    ReleasesLock,
    /// A planted defect: the handler does not wait for the disk.
    SkipsSync,
}

impl Program for Tickets {
    type Message = ();
    type Answer = ();
    type Write = u32;
    type Durable = u32;
    type Request = ();
    /// `None` if the call failed.
    type Response = Option<u32>;
    type Notice = ();

    fn persist(last: &mut u32, write: &u32) {
        *last = *write;
    }

    async fn main(self, io: Io<Self>, last: u32) {
        if io.id() == SERVER {
            serve(Arc::new(Counter { variant: self, io, last: Mutex::new(last) })).await;
        } else {
            run_client(io).await;
        }
    }
}

struct Counter {
    variant: Tickets,
    io: Io<Tickets>,
    last: Mutex<u32>,
}

impl Counter {
    async fn take(self: Arc<Self>, _: Request<()>) -> Result<Response<u32>, Status> {
        let mut last = self.last.lock().await;
        let ticket = *last + 1;
        self.io.write(ticket);

        match self.variant {
            Tickets::Correct => self.io.sync().await,
            Tickets::ReleasesLock => {
                drop(last);
                self.io.sync().await;
                last = self.last.lock().await;
            }
            Tickets::SkipsSync => {}
        }

        *last = ticket;
        Ok(Response::new(ticket))
    }
}

async fn serve(counter: Arc<Counter>) {
    let (accepted, incoming) = mpsc::unbounded_channel();
    let io = counter.io.clone();
    tokio::spawn(async move {
        loop {
            let (_, stream) = io.accept().await;
            accepted.send(Ok::<_, Infallible>(stream)).expect("expected the server to run");
        }
    });

    let service = service_fn(move |request: http::Request<Body>| {
        let counter = Arc::clone(&counter);
        let method = service_fn(move |request| Arc::clone(&counter).take(request));
        async move {
            Ok::<_, Infallible>(tonic::server::Grpc::new(ProstCodec::default()).unary(method, request).await)
        }
    });
    Server::builder().serve_with_incoming(service, UnboundedReceiverStream::new(incoming)).await.unwrap();
}

/// Makes a call for each request of the scope. The calls share a channel, and time out at the next tick.
async fn run_client(io: Io<Tickets>) {
    let network = io.clone();
    let connector = service_fn(move |_| ready(Ok::<_, Infallible>(TokioIo::new(network.connect(SERVER)))));
    let channel = Endpoint::from_static("http://localhost")
        .timeout(Tickets::TICK / 2)
        .connect_with_connector_lazy(connector);

    loop {
        let ((), responder) = io.next_request().await;
        let ticket = take(channel.clone());
        tokio::spawn(async move { responder.send(ticket.await) });
    }
}

async fn take(channel: Channel) -> Option<u32> {
    let mut client = tonic::client::Grpc::new(channel);
    client.ready().await.ok()?;

    let path = PathAndQuery::from_static("/tickets.Tickets/Take");
    let response = client.unary(Request::new(()), path, ProstCodec::default()).await.ok()?;
    Some(response.into_inner())
}
