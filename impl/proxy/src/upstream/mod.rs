//! The connections to one instance.

mod endpoint;
mod expect;
mod http1;
mod http2;
mod inbound;
mod liveness;
mod pools;

pub(crate) use endpoint::Endpoint;
pub(crate) use pools::PrivatePools;

use crate::{UNPOISONED, upload::Upload};
use bytes::Bytes;
use http::{Request, Response, Version};
use hyper::body::{Body, Frame, Incoming, SizeHint};
use pools::Pools;
use quorate_tower::Replay;
use std::{
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll},
};
use tower::{BoxError, Service};

/// The service that sends requests to one instance, in the HTTP version that each request names.
#[derive(Clone)]
pub(crate) struct Upstream {
    pools: Arc<Mutex<Arc<Pools>>>,
}

impl Upstream {
    pub(crate) fn new(endpoint: Endpoint) -> Upstream {
        Upstream { pools: Arc::new(Mutex::new(Pools::shared(endpoint))) }
    }

    pub(crate) fn endpoint(&self) -> Endpoint {
        self.pools.lock().expect(UNPOISONED).endpoint.clone()
    }

    /// Sends later requests to `endpoint`. The connections to another one close after their requests.
    pub(crate) fn set_endpoint(&self, endpoint: Endpoint) {
        let mut pools = self.pools.lock().expect(UNPOISONED);
        if pools.endpoint != endpoint {
            *pools = Pools::shared(endpoint);
        }
    }
}

impl Service<Request<Replay<Upload>>> for Upstream {
    type Response = Response<Download>;
    type Error = BoxError;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, BoxError>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Replay<Upload>>) -> Self::Future {
        let shared = Arc::clone(&self.pools.lock().expect(UNPOISONED));
        let pools = match request.extensions().get::<PrivatePools>() {
            Some(private) => private.instead_of(&shared),
            None => shared,
        };

        if request.version() == Version::HTTP_2 {
            Box::pin(async move {
                let response = pools.http2.send(&pools.endpoint, request).await?;
                Ok(response.map(|stream| Download { source: Source::Http2(stream), pools }))
            })
        } else {
            Box::pin(async move {
                let (response, connection) = pools.http1.send(&pools.endpoint, request).await?;
                Ok(response.map(|body| Download { source: Source::Http1(body, Some(connection)), pools }))
            })
        }
    }
}

/// The body of an instance's response. Dropping it frees the connection or the stream.
pub(crate) struct Download {
    source: Source,
    pools: Arc<Pools>,
}

enum Source {
    Http1(Incoming, Option<http1::Connection>),
    Http2(http2::Stream),
}

impl Download {
    pub(crate) fn instance(&self) -> &str {
        &self.pools.endpoint.name
    }
}

impl Drop for Download {
    fn drop(&mut self) {
        if let Source::Http1(_, connection) = &mut self.source
            && let Some(connection) = connection.take()
        {
            self.pools.http1.put_back(connection);
        }
    }
}

impl Body for Download {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        match &mut self.source {
            Source::Http1(body, _) => Pin::new(body).poll_frame(context).map_err(Into::into),
            Source::Http2(stream) => stream.inbound.poll_frame(context).map_err(Into::into),
        }
    }

    fn is_end_stream(&self) -> bool {
        match &self.source {
            Source::Http1(body, _) => body.is_end_stream(),
            Source::Http2(stream) => stream.inbound.has_ended,
        }
    }

    fn size_hint(&self) -> SizeHint {
        match &self.source {
            Source::Http1(body, _) => body.size_hint(),
            Source::Http2(_) => SizeHint::new(),
        }
    }
}
