//! What a simulated file descriptor can stand for.

use super::net::SocketId;
use crate::simulation::run::HostId;
use std::os::fd::RawFd;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Object {
    Socket(SocketId),
    /// An `epoll`, named by its first descriptor.
    Poller(RawFd),
    /// An `eventfd`.
    Counter(usize),
    /// The `eventfd` of the runtime that the simulation has built for this host.
    Waker(HostId),
    /// A copy of a real Unix socket, such as tokio's signal pipe. Nothing ever arrives on it.
    Inert,
}

pub(super) struct Watch {
    pub(super) poller: RawFd,
    pub(super) fd: RawFd,
    pub(super) host: Option<HostId>,
    pub(super) object: Object,
    pub(super) interest: u32,
    pub(super) token: u64,
    /// The object's version at its last report.
    pub(super) reported: Option<u64>,
}

pub(super) struct Counter {
    pub(super) value: u64,
    pub(super) version: u64,
    pub(super) is_blocking: bool,
}
