//! Tests of the production replica and server against the invariants in *Paxos Made Moderately Complex* (van Renesse &
//! Altinbuken, 2015). The paper's replica, leader and acceptor are one process here. The paper's `slot_out` is a
//! server's applied index, its `decisions` are the chosen values, and its scout and commander are phases 1 and 2.
//!
//! # Statements without a test here
//!
//! * §2.1: A command that changes the configuration takes effect WINDOW slots after it was decided.
//!   Not implemented: the members are fixed for a cluster's lifetime.
//! * §2.1: Clients tell every replica of a request, and every replica answers.
//!   Not used: a client sends to one server, which responds or redirects to the leader.
//! * §2.5: The proof that the invariants imply agreement.
//!   Checked in the models: the invariant of Voting is inductive, and the core refines the log model.
//! * §3: A preempted leader monitors the new leader with pings, and adapts its timeouts.
//!   Belongs to the shell, which chooses the duration of each timer. The core has no clock.
//! * §4.2: An acceptor drops slots that more than f replicas have performed, and f of the replicas may be
//!   lost.
//!   Not used: each process keeps its own snapshot on the disk that holds its votes, and loses both or
//!   neither.
//! * §4.3: An acceptor that lost its disk must not take part.
//!   Tested in admission.rs: with disk epochs, a replica that lost its disk does not vote.
//! * §4.5: With leases, a read needs no round trip to a quorum.
//!   Not used: a lease assumes bounded clock drift.

mod pragmatic;
mod replicas;
mod synod;
