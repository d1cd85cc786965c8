//! How an attempt ended: whose fault that is, and whether the request may have been executed.

use std::{io, time::Duration};

/// How an attempt ended.
///
/// ```
/// use quorate_core::balance::Ending;
///
/// assert!(Ending::of_http_status(503).is_host_failure());
/// assert!(Ending::Unprocessed.is_unsent() && !Ending::Unprocessed.is_host_failure());
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Ending {
    /// The host answered.
    Answered,
    /// The host answered with a server error, and another host may do better.
    ServerError,
    /// The request did not reach the host, for example because the connection was refused.
    Unreached,
    /// The host closed or reset the connection before its response was complete.
    Disconnected,
    /// The attempt's timeout expired.
    TimedOut,
    /// The client stopped waiting after an unusually long time. That is no failure of the host. But it
    /// counts when hosts are compared, so that a hang is found even if no client waits for the timeout.
    Abandoned,
    /// The host answered with a server error that the client gets without a retry, such as status 500.
    InternalError,
    /// The host answered that it gave up waiting for the result, as with status 504.
    GatewayTimeout,
    /// The network to the host failed, perhaps after the host had received the request.
    Lost,
    /// The host declined the request before processing it, as with HTTP/2's `GOAWAY` and `REFUSED_STREAM`.
    Unprocessed,
    /// The balancer's own process could not send the request, for example for lack of file descriptors.
    LocalError,
    /// The host closed the connection while it was waiting for the client's body.
    Starved,
    /// The client withdrew the request, or its body broke.
    Cancelled,
    /// The host answered that it gets too many requests, as with status 429. That is a cost, but no failure.
    Throttled,
    /// The host answered that the request is wrong, as with status 404. That is no failure, but a host that
    /// does so more often than the others gets no more than its share.
    Rejected,
}

/// Unix's `ENFILE` and `EMFILE`, which have no [`io::ErrorKind`].
const TOO_MANY_OPEN_FILES: [i32; 2] = [23, 24];

impl Ending {
    /// The ending of a response with this HTTP status.
    pub fn of_http_status(status: u16) -> Ending {
        match status {
            429 => Ending::Throttled,
            // Any client can provoke 501 and 505, with an unknown method or version.
            400..500 | 501 | 505 => Ending::Rejected,
            502 | 503 => Ending::ServerError,
            504 => Ending::GatewayTimeout,
            // An invalid status counts as a server error (RFC 9110, section 15).
            500.. => Ending::InternalError,
            _ => Ending::Answered,
        }
    }

    /// The ending of a call with this gRPC status code.
    pub fn of_grpc_status(code: u32) -> Ending {
        match code {
            0 => Ending::Answered,
            // UNKNOWN, INTERNAL, DATA_LOSS, and the codes that gRPC does not define.
            2 | 13 | 15 | 17.. => Ending::InternalError,
            // DEADLINE_EXCEEDED: the client has chosen the deadline.
            4 => Ending::Abandoned,
            // RESOURCE_EXHAUSTED.
            8 => Ending::Throttled,
            // The codes that correspond to a 4xx status, and UNIMPLEMENTED.
            1 | 3 | 5..=7 | 9..=12 | 16 => Ending::Rejected,
            // UNAVAILABLE.
            14 => Ending::ServerError,
        }
    }

    /// The ending that an I/O error implies, if any. "Host unreachable" does not show that the request was never
    /// sent, because it can also end an open connection.
    pub fn of_io_error(error: &io::Error) -> Option<Ending> {
        use io::ErrorKind::{ConnectionRefused, HostUnreachable, NetworkDown, NetworkUnreachable, TimedOut};
        match error.kind() {
            ConnectionRefused => Some(Ending::Unreached),
            TimedOut | HostUnreachable | NetworkUnreachable | NetworkDown => Some(Ending::Lost),
            _ if is_out_of_descriptors(error) => Some(Ending::LocalError),
            _ => None,
        }
    }

    /// The ending of an attempt that failed with this error while it was connecting.
    pub fn of_connect_error(error: &io::Error) -> Ending {
        let is_exhausted =
            matches!(error.kind(), io::ErrorKind::AddrNotAvailable | io::ErrorKind::OutOfMemory);
        if is_exhausted || is_out_of_descriptors(error) { Ending::LocalError } else { Ending::Unreached }
    }

    /// The ending of an attempt whose client left after `waited`. A wait is unusually long from twice the `usual`
    /// latency and at least 5 ms, or from a fiftieth of the attempt's `timeout` if that is less.
    pub fn of_departure(waited: Duration, usual: Duration, timeout: Duration) -> Ending {
        let long = usual.saturating_mul(2).max(Duration::from_millis(5)).min(timeout / 50);
        if waited >= long { Ending::Abandoned } else { Ending::Cancelled }
    }

    /// Whether the host gave a response that is no server error.
    pub fn is_answer(self) -> bool {
        matches!(self, Ending::Answered | Ending::Throttled | Ending::Rejected)
    }

    /// Whether the host has failed, as opposed to the client, the balancer's process or nobody.
    pub fn is_host_failure(self) -> bool {
        self.is_error_response()
            || matches!(self, Ending::Unreached | Ending::Disconnected | Ending::TimedOut | Ending::Lost)
    }

    /// Whether the host has certainly not begun to execute the request.
    pub fn is_unsent(self) -> bool {
        matches!(self, Ending::Unreached | Ending::Unprocessed | Ending::LocalError)
    }

    /// Whether the host may still be executing the request.
    pub(super) fn may_be_running(self) -> bool {
        matches!(self, Ending::TimedOut | Ending::GatewayTimeout | Ending::Lost)
    }

    pub(super) fn is_error_response(self) -> bool {
        matches!(self, Ending::ServerError | Ending::InternalError | Ending::GatewayTimeout)
    }
}

fn is_out_of_descriptors(error: &io::Error) -> bool {
    cfg!(unix) && error.raw_os_error().is_some_and(|code| TOO_MANY_OPEN_FILES.contains(&code))
}
