//! Consensus: Paxos, from a tutorial's version that is not Paxos to a log of slots.
//!
//! Read in this order:
//!
//! | model | content | lesson |
//! |---|---|---|
//! | [`naive`] | Paxos as tutorials often describe it, in seven readings | five are refuted in at most ten steps; the two safe ones get stuck |
//! | [`single_decree`] | Lamport's `Paxos`: ballots, two phases, messages | what the naive readings lack |
//! | [`voting`] | Lamport's `Voting`: acceptors vote, without messages | why it is safe: an inductive invariant |
//! | [`log`] | one instance of Paxos per slot, with a common phase 1 | the specification of the production log |
//! | [`agreed`] | the purpose of the log: commands in one order, each once | the specification of the production server, and what a service on it may rely on |
//!
//! Production code has two layers, and each must refine a model of its own: the log (`Replica` in `impl/core/src/paxos`)
//! refines [`log`], and the server that executes it for clients (`Server`) refines [`agreed`].
//!
//! Each model lists its properties, with their sources. An id (`PX-S1`, …) stands for one idea in all models and
//! in all checks; each model states it in its own terms. `S` marks a safety property, `L` a liveness property, and `R` a
//! situation that a search must reach.
//!
//! # Known defects
//!
//! Each model is also searched with defects planted in it (`planted.rs`), and so is the production code. A defect has the
//! same id everywhere but in `checks/kills`, where each has a name:
//!
//! | id | what is wrong |
//! |---|---|
//! | P01 | a new leader ignores the votes that the promises report |
//! | P03 | a promise reports an old vote as if it were cast at the new ballot |
//! | P05 | what an acceptor has answered is not on its disk |
//! | P07 | an acceptor lowers its promise |
//! | P09 | two quorums need not have an acceptor in common |
//! | P11 | two proposers use one ballot |
//! | P13 | answers are counted, and not the acceptors that sent them |
//! | P15 | votes at different ballots are counted together |
//! | P17 | a hole in the log is not filled, or not waited for |
//! | P19 | the client table fails: a command takes effect twice, or a retry gets another answer |
//! | P21 | a snapshot, or an acceptor that has compacted its log, misstates what it holds |
//! | P23 | a read misses a command that was answered before it |
//! | P27 | the acknowledgement of one slot counts for slots below it |
//!
//! A word after the number names one way to break that rule: with `P19-table`, a snapshot lacks the client table. In the name
//! of a check, such as `p01-duel`, the scope follows the number.
//! `quorate defects` shows which check finds which defect.

pub mod agreed;
pub mod log;
pub mod naive;
pub mod single_decree;
pub mod voting;
