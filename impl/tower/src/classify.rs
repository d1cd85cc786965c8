//! Classifying requests and responses, to decide on retries.

use crate::{
    body::Replay,
    error::HostError,
    hash::{self, HashKey},
};
use quorate_core::balance::requests::{Failure, Repeat};
use std::{error::Error, io};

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

    /// The hash key, such as a client or object id, for [`Policy::Hash`](crate::Policy::Hash).
    fn key(&self, request: &Request) -> u64 {
        let _ = request;
        0
    }
}

/// The classifier for HTTP. Idempotent methods may be retried (RFC 9110, section 9.2.2). Statuses 502, 503
/// and 504 count as host failures; if the last attempt gets one, the client receives that response. Status
/// 500 counts too, but is not retried. The request extensions [`Repeat`] and [`HashKey`] override the defaults.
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
        repeat(request)
    }

    fn failure(&self, answer: Result<&http::Response<C>, &E>) -> Option<Failure> {
        failure(answer)
    }

    fn is_fault(&self, response: &http::Response<C>) -> bool {
        is_fault(response)
    }

    /// The FNV-1a hash of the request's path, so that requests for the same path go to the same host.
    fn key(&self, request: &http::Request<B>) -> u64 {
        key(request)
    }
}

/// The rules of [`Http`], for a body that is replayed instead of cloned.
#[derive(Clone, Copy)]
pub(crate) struct Streaming;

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
        repeat(request)
    }

    fn failure(&self, answer: Result<&http::Response<C>, &HostError>) -> Option<Failure> {
        failure(answer)
    }

    fn is_fault(&self, response: &http::Response<C>) -> bool {
        is_fault(response)
    }

    fn key(&self, request: &http::Request<Replay<B>>) -> u64 {
        key(request)
    }
}

/// Whether a request may be executed twice: as its extension says, or else by its method.
pub(crate) fn repeat<B>(request: &http::Request<B>) -> Repeat {
    match request.extensions().get::<Repeat>() {
        Some(repeat) => *repeat,
        None if request.method().is_idempotent() => Repeat::Safe,
        None => Repeat::Unsafe,
    }
}

/// A gateway status (502 to 504) or any error is a failure of the host. Only a refused connection
/// shows that the request did not reach it.
fn failure<C, E: Error + 'static>(answer: Result<&http::Response<C>, &E>) -> Option<Failure> {
    match answer {
        Ok(response) if matches!(response.status().as_u16(), 502..=504) => Some(Failure::Broken),
        Ok(_) => None,
        Err(error) if is_unreached(error) => Some(Failure::Unreached),
        Err(_) => Some(Failure::Broken),
    }
}

fn is_fault<C>(response: &http::Response<C>) -> bool {
    response.status() == http::StatusCode::INTERNAL_SERVER_ERROR
}

/// The hash key in a request's extension, or else the hash of its path and query.
fn key<B>(request: &http::Request<B>) -> u64 {
    if let Some(HashKey(key)) = request.extensions().get() {
        return *key;
    }

    let path = request.uri().path_and_query().map_or("", |path| path.as_str());
    hash::of_bytes(path.as_bytes())
}

/// Whether the error or one of its sources is a refused connection, which proves that the request was not
/// sent. "Host unreachable" and "network unreachable" prove nothing: they can also end an open connection
/// after the host has received the request.
fn is_unreached(error: &(dyn Error + 'static)) -> bool {
    std::iter::successors(Some(error), |error| (*error).source())
        .filter_map(|error| error.downcast_ref::<io::Error>())
        .any(|error| error.kind() == io::ErrorKind::ConnectionRefused)
}
