//! The variants of every command and reply.
//!
//! Each list expands to an exhaustive `match`. So a new variant does not compile until it is listed here, and then fails the tests until
//! a generator produces it.

#![allow(deprecated, reason = "tests superseded code")]

use crate::runner::Kinds;
use quorate_core::lock::{
    Answer, Change, Chunk, Command, Entry, Error, Event as ExpiryEvent, ExpiryMessage, ExpiryRequest, Holder,
    Lifetime, LockReply, LockRequest, Notice as ExpiryNotice, Operation, Operations, Outcome, Output, Query,
    ServiceChunk, ServiceEvent, ServiceOutput, SessionStatus,
    client::{Lock, Notice, Request, Response, Timer},
    frontend::{Body, ClientRequest, ConnectResponse, Event, FrontendRequest},
    watches::Interest,
};

/// Marks the implementations of [`Kinds`] in this file.
pub struct Test;

macro_rules! kinds {
    ($($name:ident: $($variant:ident)+;)+) => {$(
        impl Kinds<Test> for $name {
            const ALL: &[&str] = &[$(concat!(stringify!($name), "::", stringify!($variant))),+];

            fn kind(&self) -> &'static str {
                match self {
                    $($name::$variant { .. } => concat!(stringify!($name), "::", stringify!($variant))),+
                }
            }
        }
    )+};
}

kinds! {
    Entry: Tree Lock Guarded Elapsed;
    Command: Open Attach Close Write Reap Lead Expire Limit;
    Operations: One Many;
    Operation: Create Delete Set SetAcl Check;
    Lifetime: Persistent Ephemeral Container Ttl;
    Holder: Anyone Digest Caller;
    LockRequest: Acquire Release Cancel;
    Query: Exists Data Children Acl Ephemerals;
    ServiceOutput: Tree Lock NotHeld;
    Output: Opened Attached One Many Refused RefusedAt Done Void;
    Outcome: Created Deleted Set Checked;
    LockReply: Holds Waits Free Unfit;
    Answer: Exists Data Children Acl Paths Refused;
    Error: MarshallingError BadArguments NoNode NoAuth BadVersion NoChildrenForEphemerals NodeExists NotEmpty
        SessionExpired InvalidAcl AuthFailed SessionMoved QuotaExceeded;
    ServiceEvent: Node Settled Owned;
    Change: Created Deleted Data Children;
    ServiceChunk: Tree Locks;
    Chunk: Head Sessions Nodes;

    ExpiryRequest: Life Log;
    ExpiryEvent: Opened Wrote Ended Alone Led;
    ExpiryMessage: Life Counted;
    ExpiryNotice: Expire Drop Counted;
    SessionStatus: Lives Over;

    FrontendRequest: Propose Time;
    ClientRequest: Write Read Lock Guarded Sync Ping Identify Arm Rearm Disarm Close;
    Interest: Data Birth Children Lasting Below;
    ConnectResponse: Open Over;
    Body: Said Answer Done NoWatch;
    Event: Changed Settled;

    Lock: Queue Share;
    Request: Acquire Release Connect Read Write Guarded Sync;
    Response: Noted Answer Unknown Suspended NotHeld;
    Notice: Connected Suspended Lost Holds Free Failed;
    Timer: Connect Welcome Ping;
}

/// What the tests of the service must reach.
pub const SERVICE: &[&[&str]] = &[
    Entry::ALL,
    Command::ALL,
    Operations::ALL,
    Operation::ALL,
    Lifetime::ALL,
    Holder::ALL,
    LockRequest::ALL,
    Query::ALL,
    ServiceOutput::ALL,
    Output::ALL,
    Outcome::ALL,
    LockReply::ALL,
    Answer::ALL,
    Error::ALL,
    ServiceEvent::ALL,
    Change::ALL,
    ServiceChunk::ALL,
    Chunk::ALL,
];

/// What the test of the session timers must reach.
pub const EXPIRY: &[&[&str]] =
    &[ExpiryRequest::ALL, ExpiryEvent::ALL, ExpiryMessage::ALL, ExpiryNotice::ALL, SessionStatus::ALL];

/// What the test of the front end must reach.
pub const FRONTEND: &[&[&str]] = &[
    FrontendRequest::ALL,
    ClientRequest::ALL,
    Interest::ALL,
    ConnectResponse::ALL,
    Body::ALL,
    Event::ALL,
    Change::ALL,
    Answer::ALL,
    ServiceOutput::ALL,
    LockReply::ALL,
];

/// What the test of the clients must reach.
pub const CLIENTS: &[&[&str]] = &[Lock::ALL, Request::ALL, Response::ALL, Notice::ALL, Timer::ALL];
