//! The tower `Service` that balances requests.

use crate::{
    attempts::{Call, InFlightRequest},
    classify::{Classify, Http},
    error::Error,
    shared::Shared,
};
use std::{
    convert::identity,
    fmt,
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};
use tokio::sync::futures::OwnedNotified;
use tower::Service;

/// A service that sends each request to one of many hosts. Clone it for each thread or connection.
///
/// A request is in flight until its host's future completes. [`HttpBalance`](crate::HttpBalance) also counts the
/// response's body.
///
/// The service is not ready while every eligible host is unready or at its limit. A request that finds them so,
/// or that arrives before the first host is discovered, waits within its total timeout. If all hosts are down, a
/// request fails at once with the reason. The hosts' `poll_ready` and `call` run under a lock, and must not block.
pub struct Balance<S, C = Http> {
    pub(crate) shared: Arc<Shared<S>>,
    classify: C,
    changed: Option<AssertUnwindSafe<Pin<Box<OwnedNotified>>>>,
}

impl<S, C> Balance<S, C> {
    pub(crate) fn new(shared: Arc<Shared<S>>, classify: C) -> Self {
        Balance { shared, classify, changed: None }
    }

    /// Pending while every eligible host is unready or at its limit.
    pub(crate) fn poll_capacity<R>(&mut self, context: &mut Context<'_>) -> Poll<()>
    where
        S: Service<R>,
    {
        // The hosts are polled once more after subscribing, so that no change is missed.
        while self.shared.is_full() {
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
        Poll::Ready(())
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
            // Dropping the lease takes the request off its host's load.
            let (response, _lease) = in_flight.run().await?;
            Ok(response)
        })
    }
}
