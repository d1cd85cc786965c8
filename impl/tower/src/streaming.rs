//! The balancer for HTTP requests with streaming bodies.

use crate::{
    attempts::{Call, InFlightRequest},
    body::{Replay, Tracked},
    classify::{Streaming, repeat},
    config::Config,
    error::HostError,
    hosts::Hosts,
    service::Balance,
    shared::Shared,
};
use http::{Request, Response, StatusCode};
use http_body::Body;
use quorate_core::balance::{Invalid, requests::Repeat};
use std::{
    fmt,
    sync::Arc,
    task::{Context, Poll},
};
use tower::{BoxError, Service};

/// Like [`Balance`] with the rules of [`Http`](crate::Http), for any request body and any host error.
///
/// ```
/// use quorate_tower::{Config, HostSettings, HttpBalance};
/// use tower::{BoxError, ServiceExt, service_fn};
///
/// #[tokio::main(flavor = "current_thread")]
/// async fn main() -> Result<(), BoxError> {
///     let (balance, hosts) = HttpBalance::new(Config::default())?;
///     let list = [("a".to_owned(), HostSettings::default().with_weight(9)), ("b".to_owned(), HostSettings::default())];
///     hosts.replace(list, |_name| service_fn(|_| async { std::io::Result::Ok(http::Response::new(String::new())) }));
///     assert_eq!(balance.oneshot(http::Request::new(String::new())).await?.status(), 200);
///     Ok(())
/// }
/// ```
///
/// A response counts towards its host's load until its body ends. The timeouts run from the last progress of the
/// request's body to the response's head, so limit slow bodies in another layer.
pub struct HttpBalance<S>(Balance<S, Streaming>);

impl<S> HttpBalance<S> {
    /// A balancer, and the handle that sets its hosts. Requests wait for the first list. A background task
    /// advances ejections and slow starts until both are dropped.
    ///
    /// # Errors
    /// If the configuration is invalid.
    ///
    /// # Panics
    /// Outside a tokio runtime.
    pub fn new(config: Config) -> Result<(Self, Hosts<S>), Invalid>
    where
        S: Send + 'static,
    {
        let shared = Shared::new(config)?;
        Ok((HttpBalance::from_shared(Arc::clone(&shared)), Hosts::spawn(shared)))
    }

    pub(crate) fn from_shared(shared: Arc<Shared<S>>) -> Self {
        HttpBalance(Balance::new(shared, Streaming))
    }
}

impl<S> Clone for HttpBalance<S> {
    fn clone(&self) -> Self {
        HttpBalance(self.0.clone())
    }
}

impl<S> fmt::Debug for HttpBalance<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpBalance").finish_non_exhaustive()
    }
}

impl<S, B, R> Service<Request<B>> for HttpBalance<S>
where
    S: Service<Request<Replay<B>>, Response = Response<R>> + Send + 'static,
    S::Future: Send,
    S::Error: Into<BoxError> + Send,
    B: Body + Send + 'static,
    R: Body + Send + 'static,
{
    type Response = Response<Tracked<R>>;
    type Error = BoxError;
    type Future = Call<Self::Response, BoxError>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.0.poll_capacity(context).map(Ok)
    }

    /// Makes the request's body replayable, and starts the first attempt at once if a host is free.
    /// The future makes any retries. The response's body then holds the lease, which counts the
    /// request towards its host's load.
    fn call(&mut self, request: Request<B>) -> Self::Future {
        let is_idempotent = repeat(&request) == Repeat::Safe;
        let (head, body) = request.into_parts();
        let (body, upload) = Replay::new(body, is_idempotent);
        let request = Request::from_parts(head, body);

        let shared = Arc::clone(&self.0.shared);
        let mut in_flight =
            InFlightRequest::new(shared, Streaming, |error| HostError(error.into()), request, upload);

        Box::pin(async move {
            let (response, lease) = in_flight.run().await?;

            // The host stays busy while the body streams, or while an upgraded connection is in use.
            let keeps_host_busy =
                !response.body().is_end_stream() || response.status() == StatusCode::SWITCHING_PROTOCOLS;
            let lease = if keeps_host_busy { lease } else { None };
            Ok(response.map(|body| Tracked::new(body, lease)))
        })
    }
}
