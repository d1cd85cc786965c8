//! Classifying requests and responses, to decide on retries.

use crate::{
    body::Replay,
    error::{HostError, Unsent, causes, describe_error},
    grpc,
    hash::{self, HashKey},
};
use quorate_core::balance::{
    Ending, Safety,
    requests::{Failure, Repeat},
};
use std::error::Error;
use tokio::time::{Instant, error::Elapsed};

/// Tells a balancer which requests may be executed twice, and which answers mean that a host has failed.
///
/// ```
/// use quorate_tower::{Classify, Failure, Repeat};
///
/// /// Commands of a text protocol. Only reading may be repeated.
/// #[derive(Clone)]
/// struct Commands;
///
/// impl<E> Classify<String, String, E> for Commands {
///     fn copy(&self, command: &String) -> Option<String> {
///         Some(command.clone())
///     }
///     fn repeat(&self, command: &String) -> Repeat {
///         if command.starts_with("GET ") { Repeat::Safe } else { Repeat::Unsafe }
///     }
///     fn failure(&self, answer: Result<&String, &E>) -> Option<Failure> {
///         answer.is_err().then_some(Failure::Broken)
///     }
/// }
/// ```
pub trait Classify<Request, Response, Error> {
    /// A copy of the request for a retry. `None` if it can be sent only once, for example because its body is
    /// a stream.
    fn copy(&self, request: &Request) -> Option<Request>;

    /// Whether the request may be executed twice.
    fn repeat(&self, request: &Request) -> Repeat;

    /// Classifies a host's response or error as a failure of the host. `None` means success: the client gets
    /// this result.
    fn failure(&self, answer: Result<&Response, &Error>) -> Option<Failure>;

    /// Whether a response that is no [`failure`](Classify::failure) still counts towards its host's ejection. The
    /// client gets it without a retry.
    fn is_fault(&self, response: &Response) -> bool {
        let _ = response;
        false
    }

    /// Refines [`repeat`](Classify::repeat), for writes that must not be repeated while they may be running.
    fn safety(&self, request: &Request) -> Safety {
        self.repeat(request).into()
    }

    /// Refines [`failure`](Classify::failure) and [`is_fault`](Classify::is_fault), for example for errors that are
    /// not the host's fault.
    fn ending(&self, answer: Result<&Response, &Error>) -> Ending {
        match (self.failure(answer), answer) {
            (None, Ok(response)) if self.is_fault(response) => Ending::InternalError,
            (None, _) => Ending::Answered,
            (Some(Failure::Unreached), _) => Ending::Unreached,
            (Some(Failure::Late), _) => Ending::TimedOut,
            (Some(Failure::Broken), Ok(_)) => Ending::ServerError,
            (Some(Failure::Broken), Err(_)) => Ending::Disconnected,
        }
    }

    /// The hash key, such as a client or object id, for [`Policy::Hash`](crate::Policy::Hash).
    fn key(&self, request: &Request) -> u64 {
        let _ = request;
        0
    }
}

/// The classifier for HTTP. Idempotent methods may be retried (RFC 9110, section 9.2.2). Statuses 502, 503
/// and 504 count as host failures; if the last attempt gets one, the client receives that response. Other
/// 5xx statuses count too, except 501 and 505, but are not retried. The request extensions [`Repeat`] and [`HashKey`]
/// override the defaults.
/// PUT and DELETE are not retried after a timeout or status 504. A gRPC status counts like its HTTP equivalent.
///
/// A request whose connection is refused has not reached its host, so even a POST is then retried. That is
/// safe only if the hosts' services do not follow redirects, because the refusal could come from the
/// redirect's target. Follow redirects in a layer outside the balancer.
#[derive(Clone, Copy, Debug, Default)]
pub struct Http;

impl<B: Clone, C, E: Error + 'static> Classify<http::Request<B>, http::Response<C>, E> for Http {
    fn copy(&self, request: &http::Request<B>) -> Option<http::Request<B>> {
        Some(request.clone())
    }

    fn repeat(&self, request: &http::Request<B>) -> Repeat {
        safety(request).into()
    }

    fn safety(&self, request: &http::Request<B>) -> Safety {
        safety(request)
    }

    fn ending(&self, answer: Result<&http::Response<C>, &E>) -> Ending {
        ending(answer)
    }

    fn failure(&self, answer: Result<&http::Response<C>, &E>) -> Option<Failure> {
        failure(answer)
    }

    fn is_fault(&self, response: &http::Response<C>) -> bool {
        ending_of_response(response) == Ending::InternalError
    }

    /// The FNV-1a hash of the request's path, so that requests for the same path go to the same host.
    fn key(&self, request: &http::Request<B>) -> u64 {
        key(request)
    }
}

/// The rules of [`Http`], for a body that is replayed instead of cloned.
#[derive(Clone, Copy, Default)]
pub(crate) struct Streaming {
    /// The deadline of a gRPC call.
    pub(crate) deadline: Option<Instant>,
}

impl Streaming {
    /// Tells the host of a gRPC call how much time is left.
    pub(crate) fn set_remaining_time<B>(&self, request: &mut http::Request<B>) {
        if let Some(deadline) = self.deadline {
            grpc::set_timeout(request.headers_mut(), deadline - Instant::now());
        }
    }
}

impl<B, C> Classify<http::Request<Replay<B>>, http::Response<C>, HostError> for Streaming {
    fn copy(&self, request: &http::Request<Replay<B>>) -> Option<http::Request<Replay<B>>> {
        let mut copy = http::Request::new(request.body().copy()?);
        *copy.method_mut() = request.method().clone();
        *copy.uri_mut() = request.uri().clone();
        *copy.version_mut() = request.version();
        *copy.headers_mut() = request.headers().clone();
        *copy.extensions_mut() = request.extensions().clone();
        Some(copy)
    }

    fn repeat(&self, request: &http::Request<Replay<B>>) -> Repeat {
        safety(request).into()
    }

    fn safety(&self, request: &http::Request<Replay<B>>) -> Safety {
        safety(request)
    }

    fn ending(&self, answer: Result<&http::Response<C>, &HostError>) -> Ending {
        ending(answer)
    }

    fn failure(&self, answer: Result<&http::Response<C>, &HostError>) -> Option<Failure> {
        failure(answer)
    }

    fn key(&self, request: &http::Request<Replay<B>>) -> u64 {
        key(request)
    }
}

/// When a request may be sent again: as its extension says, or else by its method.
fn safety<B>(request: &http::Request<B>) -> Safety {
    match request.extensions().get::<Repeat>() {
        Some(repeat) => (*repeat).into(),
        None if request.method().is_safe() => Safety::Read,
        None if request.method().is_idempotent() => Safety::IdempotentWrite,
        None => Safety::Write,
    }
}

fn failure<C, E: Error + 'static>(answer: Result<&http::Response<C>, &E>) -> Option<Failure> {
    match ending(answer) {
        Ending::InternalError | Ending::Abandoned => None,
        ending if ending.is_answer() => None,
        ending if ending.is_unsent() => Some(Failure::Unreached),
        _ => Some(Failure::Broken),
    }
}

fn ending<C, E: Error + 'static>(answer: Result<&http::Response<C>, &E>) -> Ending {
    match answer {
        Ok(response) => ending_of_response(response),
        Err(error) => causes(error).find_map(ending_of_cause).unwrap_or(Ending::Disconnected),
    }
}

fn ending_of_response<C>(response: &http::Response<C>) -> Ending {
    match grpc_status(response) {
        Some(code) => Ending::of_grpc_status(code),
        None => Ending::of_http_status(response.status().as_u16()),
    }
}

fn ending_of_cause(cause: &(dyn Error + 'static)) -> Option<Ending> {
    if let Some(unsent) = cause.downcast_ref::<Unsent>() {
        Some(unsent.ending)
    } else if cause.is::<Elapsed>() {
        Some(Ending::Lost)
    } else {
        cause.downcast_ref().and_then(Ending::of_io_error)
    }
}

fn grpc_status<C>(response: &http::Response<C>) -> Option<u32> {
    let is_grpc = response.status().is_success() && grpc::is_grpc(response.headers());
    if is_grpc { grpc::status(response.headers()) } else { None }
}

/// The cause of a failure, as text.
pub(crate) fn describe<C>(answer: Result<&http::Response<C>, &HostError>) -> String {
    match answer {
        Ok(response) => match grpc_status(response) {
            Some(code) => format!("gRPC status {code}"),
            None => format!("status {}", response.status().as_u16()),
        },
        Err(error) => describe_error(error),
    }
}

/// The hash key in a request's extension, or else the hash of its path and query.
fn key<B>(request: &http::Request<B>) -> u64 {
    if let Some(HashKey(key)) = request.extensions().get() {
        return *key;
    }

    let path = request.uri().path_and_query().map_or("", |path| path.as_str());
    hash::of_bytes(path.as_bytes())
}
