//! The tower `Service` that balances requests.

use crate::{
    attempts::{Call, InFlightRequest, Served},
    classify::{Classify, Http},
    error::Error,
    shared::Shared,
};
use quorate_core::balance::Refused;
use std::{
    convert::identity,
    fmt,
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::{
    runtime::Handle,
    sync::futures::OwnedNotified,
    time::{Sleep, sleep},
};
use tower::Service;

/// A timeout of `poll_ready` that expired this long ago belongs to a caller who has stopped waiting.
const STALE_TIMEOUT: Duration = Duration::from_secs(1);

/// A service that sends each request to one of many hosts. Clone it for each thread or connection.
///
/// A request is in flight until its host's future completes. [`HttpBalance`](crate::HttpBalance) also counts the
/// response's body.
///
/// The service is not ready while every eligible host is unready or at its limit. A request that finds them so,
/// or that arrives before the first host is discovered, waits within its total timeout. If all hosts are down, a
/// request fails at once with the reason. The hosts' `poll_ready` and `call` run under a lock, and must not block.
///
/// `poll_ready` also waits only for the total timeout. It then succeeds, so that the service stays usable, and the
/// next call fails at once unless a host is free.
pub struct Balance<S, C = Http> {
    pub(crate) shared: Arc<Shared<S>>,
    classify: C,
    changed: Option<AssertUnwindSafe<Pin<Box<OwnedNotified>>>>,
    /// Runs while `poll_ready` waits, and stays until the next call.
    timeout: Option<AssertUnwindSafe<Pin<Box<Sleep>>>>,
}

impl<S, C> Balance<S, C> {
    pub(crate) fn new(shared: Arc<Shared<S>>, classify: C) -> Self {
        Balance { shared, classify, changed: None, timeout: None }
    }

    /// Pending while every eligible host is unready or at its limit.
    pub(crate) fn poll_capacity<R>(&mut self, context: &mut Context<'_>) -> Poll<()>
    where
        S: Service<R>,
    {
        // The hosts are polled once more after subscribing, so that no change is missed.
        while self.shared.is_full() {
            if self.poll_timeout(context).is_ready() {
                return Poll::Ready(());
            }

            if let Some(AssertUnwindSafe(changed)) = &mut self.changed {
                ready!(changed.as_mut().poll(context));

                // A host may wake its waker each time it is polled, so yield instead of looping.
                self.changed = None;
                context.waker().wake_by_ref();
                return Poll::Pending;
            }

            let changed = Arc::clone(&self.shared.changed).notified_owned();
            self.changed = Some(AssertUnwindSafe(Box::pin(changed)));
        }

        self.changed = None;
        self.timeout = None;
        Poll::Ready(())
    }

    fn poll_timeout(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let total_ms = self.shared.lock().config.requests.total_ms;
        if total_ms == 0 || Handle::try_current().is_err() {
            return Poll::Pending;
        }

        self.timeout.take_if(|timeout| timeout.deadline().elapsed() > STALE_TIMEOUT);
        let start = || AssertUnwindSafe(Box::pin(sleep(Duration::from_millis(total_ms.into()))));
        self.timeout.get_or_insert_with(start).as_mut().poll(context)
    }

    /// Whether the next request has spent its total timeout in `poll_ready`.
    pub(crate) fn take_timeout(&mut self) -> bool {
        self.timeout
            .take()
            .is_some_and(|timeout| timeout.is_elapsed() && timeout.deadline().elapsed() <= STALE_TIMEOUT)
    }
}

impl<S, C: Clone> Clone for Balance<S, C> {
    /// All clones share one round-robin position. So the order in which hosts are picked does not depend on
    /// how middleware clones the service.
    fn clone(&self) -> Self {
        Balance::new(Arc::clone(&self.shared), self.classify.clone())
    }
}

impl<S, C> fmt::Debug for Balance<S, C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Balance").finish_non_exhaustive()
    }
}

impl<S, C, Request> Service<Request> for Balance<S, C>
where
    S: Service<Request> + Clone + Send + 'static,
    S::Future: Send,
    S::Response: Send,
    S::Error: Send,
    C: Classify<Request, S::Response, S::Error> + Clone + Send + 'static,
    Request: Send + 'static,
{
    type Response = S::Response;
    type Error = Error<S::Error>;
    type Future = Call<S::Response, Error<S::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.poll_capacity(context).map(Ok)
    }

    /// Starts the first attempt at once if a host is free, so that the next `poll_ready` counts it.
    /// The future waits for the response, and makes any retries.
    fn call(&mut self, request: Request) -> Self::Future {
        if self.take_timeout() && self.shared.is_full() {
            return Box::pin(async { Err(Error::Refused(Refused::Full)) });
        }

        // Host errors keep their type, and there is no streamed body whose progress could extend
        // the timeouts.
        let convert_error = identity;
        let upload = None;
        let mut in_flight = InFlightRequest::new(
            Arc::clone(&self.shared),
            self.classify.clone(),
            convert_error,
            request,
            upload,
        );

        Box::pin(async move {
            // Responses and errors of any type cannot be described, and only named hosts have a status that shows causes.
            let Served { response, lease, unreported } = in_flight.run(|_| String::new(), &mut drop).await?;
            if let Some((lease, ending)) = lease.zip(unreported) {
                in_flight.shared.report(&lease, ending, None);
            }
            Ok(response)
        })
    }
}
