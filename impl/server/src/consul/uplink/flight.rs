//! The clock and the sockets of one forwarded request.

use super::pool::Pool;
use anyhow::Result;
use axum::http::{Request, Response};
use bytes::Bytes;
use quorate_core::node::timed::{Forwarding, Next, RequestKind, Route};
use std::ops::ControlFlow::{self, Break, Continue};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

pub(super) struct Flight {
    pub(super) plan: Forwarding,
    route: watch::Receiver<Route>,
    start: Instant,
}

impl Flight {
    pub(super) fn begin(kind: RequestKind, wait: Duration, mut route: watch::Receiver<Route>) -> Flight {
        let plan = Forwarding::new(kind, wait.as_millis() as u64, &route.borrow_and_update(), 0);
        Flight { plan, route, start: Instant::now() }
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    /// Sends the request to one server. Breaks if the plan abandons the attempt.
    pub(super) async fn attempt(
        &mut self,
        pool: &Pool,
        request: Request<Bytes>,
    ) -> ControlFlow<Next, Result<Response<Bytes>>> {
        match self.wait_for(pool.take()).await? {
            Ok(connection) => {
                self.plan.sent(self.now_ms());
                self.wait_for(pool.send(connection, request)).await
            }
            Err(error) => Continue(Err(error)),
        }
    }

    async fn wait_for<T>(&mut self, work: impl Future<Output = T>) -> ControlFlow<Next, T> {
        let mut work = std::pin::pin!(work);
        loop {
            tokio::select! {
                biased;
                result = &mut work => return Continue(result),
                Ok(()) = self.route.changed() => {}
                () = sleep_until(self.start + Duration::from_millis(self.plan.deadline())) => {}
            }

            let now_ms = self.now_ms();
            let next = self.plan.poll(&self.route.borrow_and_update(), now_ms);
            if next != Next::Wait {
                return Break(next);
            }
        }
    }
}
