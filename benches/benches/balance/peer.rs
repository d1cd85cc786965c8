//! The balancer that ours is compared with: `tower`'s power of two choices.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use tower::balance::p2c::Balance;
use tower::discover::ServiceList;
use tower::load::{CompleteOnResponse, PendingRequests};
use tower::{Service, service_fn};

/// A `tower` service that responds immediately.
type Answering =
    PendingRequests<tower::util::ServiceFn<fn(()) -> Ready<Result<(), Infallible>>>, CompleteOnResponse>;

/// `tower`'s power-of-two-choices balancer over `hosts` services.
pub(crate) fn balancer(hosts: u64) -> Balance<ServiceList<Vec<Answering>>, ()> {
    let answer: fn(()) -> Ready<Result<(), Infallible>> = |()| ready(Ok(()));
    let service = |_| PendingRequests::new(service_fn(answer), CompleteOnResponse::default());
    Balance::new(ServiceList::new((0..hosts).map(service).collect()))
}

/// Sends a request through `tower`. It completes immediately.
#[inline]
pub(crate) fn send(balance: &mut Balance<ServiceList<Vec<Answering>>, ()>) {
    let mut context = Context::from_waker(Waker::noop());
    while !matches!(balance.poll_ready(&mut context), Poll::Ready(Ok(()))) {}
    let answer = pin!(balance.call(()));
    assert!(answer.poll(&mut context).is_ready());
}
