//! The variants of every command and reply.
//!
//! Each list expands to an exhaustive `match`. So a new variant does not compile until it is listed here, and then fails the tests until
//! a generator produces it.

use crate::runner::Kinds;
use quorate_core::lock::{
    Answer, Change, Chunk, Command, Entry, Error, Holder, Lifetime, LockReply, LockRequest, Operation,
    Operations, Outcome, Output, Query, ServiceChunk, ServiceEvent, ServiceOutput,
    client::{Lock, Notice, Request, Response, Timer},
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

/// What the test of the clients must reach.
pub const CLIENTS: &[&[&str]] = &[Lock::ALL, Request::ALL, Response::ALL, Notice::ALL, Timer::ALL];
