//! `Expect: 100-continue`. hyper sends `100 Continue` to the client when the request's body is first read, so the
//! body is not read until the instance has agreed. Over HTTP/2, hyper cannot send that response, so such a client must
//! send its body unasked.

use crate::upload::Upload;
use bytes::Bytes;
use http::{Request, header::EXPECT};
use hyper::body::{Body, Frame, SizeHint};
use quorate_tower::Replay;
use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::{sync::Notify, time::timeout};
use tower::BoxError;

/// After this time the body is sent anyway, because an instance may ignore the header (RFC 9110, section 10.1.1).
const CONTINUE_TIMEOUT: Duration = Duration::from_secs(1);

/// A request's body, which may have to wait for `100 Continue`.
pub(super) struct Gated {
    body: Replay<Upload>,
    gate: Option<Pin<Box<dyn Future<Output = ()> + Send>>>,
}

/// If the request expects `100 Continue`, its body waits for the returned signal.
pub(super) fn gate(request: Request<Replay<Upload>>) -> (Request<Gated>, Option<Arc<Notify>>) {
    let mut request = request.map(|body| Gated { body, gate: None });
    if request.body().is_end_stream() || !request.headers().contains_key(EXPECT) {
        return (request, None);
    }

    let continued = Arc::new(Notify::new());
    let signal = Arc::clone(&continued);
    request.body_mut().gate = Some(Box::pin(async move {
        let _ = timeout(CONTINUE_TIMEOUT, signal.notified()).await;
    }));
    (request, Some(continued))
}

impl Body for Gated {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        if let Some(gate) = &mut self.gate {
            ready!(gate.as_mut().poll(context));
            self.gate = None;
        }
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
