//! The balancer for HTTP requests with streaming bodies.

use crate::{
    attempts::{Call, InFlightRequest, Served},
    body::{Replay, Tracked, Upload, Verdict},
    classify::{Streaming, describe},
    config::Config,
    error::{Error, FailedAttempt, HostError},
    grpc::{self, GrpcTimeout},
    hosts::Hosts,
    service::Balance,
    shared::Shared,
};
use http::{Request, Response, StatusCode};
use http_body::Body;
use quorate_core::balance::{Ending, Invalid, Refused, requests::Stop};
use std::{
    fmt,
    panic::AssertUnwindSafe,
    sync::Arc,
    task::{Context, Poll},
};
use tokio::time::{Instant, timeout_at};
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
/// request's body to the response's head, so limit slow bodies in another layer. A gRPC call also stops waiting
/// for that head at its own deadline, and the status in its trailers counts for its host. [`GrpcTimeout`] lets it
/// wait for a deadline beyond the timeouts.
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
        HttpBalance(Balance::new(shared, Streaming::default()))
    }

    /// Like [`Service::call`], without boxing, and without the need for `poll_ready`. `on_failure` is called for
    /// each attempt that fails before the response's body.
    ///
    /// # Errors
    /// If no host gives a response.
    pub fn send<B, R, F>(
        &self,
        request: Request<B>,
        mut on_failure: F,
    ) -> impl Future<Output = Result<Response<Tracked<R>>, Error<HostError>>> + Send + use<S, B, R, F>
    where
        S: Service<Request<Replay<B>>, Response = Response<R>> + Send + 'static,
        S::Future: Send,
        S::Error: Into<BoxError> + Send,
        B: Body + Send + 'static,
        R: Body + Send + 'static,
        F: FnMut(FailedAttempt) + Send,
    {
        let (head, body) = request.into_parts();
        let is_grpc = grpc::is_grpc(&head.headers);
        let timeout = if is_grpc { grpc::timeout(&head.headers) } else { None };
        let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        let allowed = head.extensions.get::<GrpcTimeout>().copied();

        let (body, upload) = Replay::new(body, head.version);
        let request = Request::from_parts(head, body);
        let shared = Arc::clone(&self.0.shared);
        let mut in_flight = InFlightRequest::new(
            shared,
            Streaming { deadline },
            |error| HostError(error.into()),
            request,
            upload,
        );
        in_flight.refresh = Streaming::set_remaining_time;
        if let Some(allowed) = allowed {
            in_flight.allow(allowed.duration);
        }

        async move {
            let result = match deadline {
                Some(deadline) => timeout_at(deadline, in_flight.run(describe, &mut on_failure)).await,
                None => Ok(in_flight.run(describe, &mut on_failure).await),
            };
            if let Ok(served) = result {
                return Ok(track(served?, is_grpc, in_flight.upload.take(), &in_flight.shared));
            }

            if let Some(lease) = &in_flight.running {
                let cause = "no response within the call's deadline".to_owned();
                on_failure(FailedAttempt::new(&lease.name, Ending::Abandoned, cause));
            }
            Err(Error::Late(Stop::Time))
        }
    }
}

/// Hands the lease to the response's body. An answer is reported at once, because a body may stream for hours,
/// unless it is that of a gRPC call or of a host whose last body broke.
fn track<S: Send + 'static, R: Body>(
    served: Served<Response<R>>,
    is_grpc: bool,
    upload: Option<Upload>,
    shared: &Arc<Shared<S>>,
) -> Response<Tracked<R>> {
    let Served { response, mut lease, mut unreported } = served;
    let has_body = !response.body().is_end_stream();
    let is_judged = has_body && unreported.is_some();

    if let Some(lease) = &lease {
        let awaits_body = is_judged && (is_grpc || shared.is_cutting(lease));
        if let Some(ending) = unreported.take_if(|_| !awaits_body) {
            shared.report(lease, ending, None);
        }
    }
    if let Some(lease) = lease.take_if(|_| is_judged) {
        let balancer = AssertUnwindSafe(Arc::clone(shared) as _);
        return response
            .map(|body| Tracked::judged(body, Verdict { balancer, lease, upload, is_grpc, unreported }));
    }

    // The host stays busy while the body streams, or while an upgraded connection is in use.
    let keeps_host_busy = has_body || response.status() == StatusCode::SWITCHING_PROTOCOLS;
    response.map(|body| Tracked::new(body, lease.filter(|_| keeps_host_busy)))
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
        if self.0.take_timeout() && self.0.shared.is_full() {
            return Box::pin(async { Err(Error::<HostError>::Refused(Refused::Full).into()) });
        }

        let sending = self.send(request, drop);
        Box::pin(async move { Ok(sending.await?) })
    }
}
