//! The trait that adapts a replicated state machine to the server's history and claims.

use quorate::{linear::Sequential, wrapper::Layer};
use quorate_core::paxos::server::Server;
use quorate_machine::Replicated;

/// An operation of the sequential specification of `A`.
pub type Operation<A> = <<A as Workload>::Object as Sequential>::Operation;

/// A response of that specification.
pub type Returned<A> = <<A as Workload>::Object as Sequential>::Response;

/// A replicated state machine, with the commands that clients send to it and the responses that they expect.
pub trait Workload: Replicated {
    /// The layer around each server, in which a scope may plant a defect.
    type Layer: Layer<Server<Self>>;

    /// The type of [`Workload::OBJECT`].
    type Object: Sequential;

    /// The sequential specification, with which client histories must be linearizable.
    const OBJECT: Self::Object;

    /// Whether commands report changes to watchers. If not, a server must announce no changes.
    const NOTES_CHANGES: bool;

    /// The command with this number. The commands of one run have different numbers.
    fn command(number: u64) -> Self::Command;

    /// A command in the terms of the specification, with its output if it has one yet.
    fn as_write(
        command: &Self::Command,
        output: Option<&Self::Output>,
    ) -> (Operation<Self>, Option<Returned<Self>>);

    /// A query and its answer in the terms of the specification.
    fn as_read(query: &Self::Query, answer: &Self::Answer) -> (Operation<Self>, Returned<Self>);

    /// Names a command that took effect twice, if this state shows one.
    fn executed_twice(&self) -> Option<String>;
}
