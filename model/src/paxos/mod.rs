//! Consensus: models of Paxos, from a broken tutorial version to a replicated log.
//!
//! The main model is [`log`]. To see how it comes about, read in this order:
//!
//! | model | content | what it shows |
//! |---|---|---|
//! | [`naive`] | Paxos as tutorials often describe it, in seven readings | five are refuted in at most ten steps; the two safe ones get stuck |
//! | [`single_decree`] | Lamport's `Paxos`: ballots, two phases, messages | what the naive readings lack |
//! | [`voting`] | Lamport's `Voting`: acceptors vote, without messages | why it is safe: an inductive invariant |
//! | [`log`] | one instance of Paxos per slot, with a common phase 1 | the specification of the production log |
//! | [`agreed`] | the log as its users see it: commands in one order, each executed once | the specification of the production server, and what a service on it may rely on |
//! | [`reconfiguration`] | one instance of Paxos per configuration, each ended by a stop entry | the specification of the node's membership changes |
//!
//! Production code has two layers, and each must refine a model of its own: the log (`Replica` in `impl/core/src/paxos`)
//! refines [`log`], and the server that executes it for clients (`Server`) refines [`agreed`].
//!
//! Four more models check liveness under fairness. Their retries and timers have no bound, so a livelock is a cycle:
//!
//! | model | what it shows |
//! |---|---|
//! | [`duel`] | proposers preempt each other forever, unless one becomes the stable leader |
//! | [`election`] | replicas settle on a leader, whichever links fail |
//! | [`replication`] | a stable leader fills holes, and gets commands chosen and answered |
//! | [`catch_up`] | a follower catches up with a log that keeps growing and being compacted |
//!
//! Each model lists its properties, with their sources. An id (`PX-S1`, …) stands for one idea in all models and
//! in all checks; each model states it in its own terms. `S` marks a safety property, `L` a liveness property, and `R` a
//! situation that a search must reach.
//!
//! # Known defects
//!
//! Each model is also searched with planted defects (`planted.rs`), and so is the production code. A defect
//! has the same id everywhere, except in `checks/mutants`, where each has a descriptive name:
//!
//! | id | what is wrong |
//! |---|---|
//! | P01 | a new leader ignores the votes that the promises report |
//! | P03 | a promise reports an old vote as if it were cast at the new ballot |
//! | P05 | an acceptor replies before its state is on disk |
//! | P07 | an acceptor lowers its promise |
//! | P09 | two quorums need not have an acceptor in common |
//! | P11 | two proposers use one ballot |
//! | P13 | replies are counted instead of the distinct acceptors that sent them |
//! | P15 | votes at different ballots are counted together |
//! | P17 | a hole in the log is not filled, or execution skips it |
//! | P19 | the client table fails: a command takes effect twice, or a retry gets a different reply |
//! | P21 | a snapshot, or an acceptor that has compacted its log, misstates what it holds |
//! | P23 | a read misses a command that was acknowledged before the read began |
//! | P27 | the acknowledgement of one slot counts for slots below it |
//! | P29 | there is no stable leader, so proposers duel |
//! | P31 | a repeated proposal is not acknowledged again |
//! | P33 | a retry is ignored as a duplicate, so a request stays unanswered after a lost reply |
//! | P35 | a replica that needs compacted slots is not sent a snapshot |
//! | P37 | a snapshot transfer starts again and again |
//! | P39 | a leader without a quorum does not step down |
//! | P41 | a replica campaigns without pre-votes, and deposes a healthy leader |
//! | P43 | a follower refuses pre-votes although its leader is gone |
//! | P45 | no proposal is resent to a replica whose report of a snapshot is lost |
//!
//! A suffix names one way to break that rule: with `P19-table`, a snapshot lacks the client table. In the
//! name of a check, such as `p01-duel`, the suffix is the scope. `quorate defects` shows which check finds
//! which defect.

pub mod agreed;
mod arrow;
pub mod catch_up;
pub mod duel;
pub mod election;
pub mod log;
pub mod naive;
mod ranks;
mod reasons;
pub mod reconfiguration;
pub mod replication;
pub mod single_decree;
pub mod voting;
