//! Multi-Paxos: a few replicas agree on a log of commands, although a minority of them may be down.
//!
//! The *log* is a sequence of *slots*. The leader proposes a command for a slot, and the command is *chosen*,
//! permanently, once a *quorum* (usually a majority) has its vote on disk. Each leader term has a unique number, its
//! *ballot*. A replica that has *promised* a ballot rejects lower ones, and a replica leads once a quorum has promised
//! its ballot. Each promise reports its sender's votes, and any two quorums share a replica. So a new leader hears of
//! every value that may have been chosen, and proposes it again.
//!
//! Read `acceptor.rs` for the promises and votes, `proposer.rs` for the election, and `step.rs` for all inputs.
//!
//! There are two layers. [`Replica`] agrees on the log, and its specification is `model/src/paxos/log`.
//! [`server::Server`] embeds a replica and executes the log for clients; its specification is `model/src/paxos/agreed`.
//! `checks/paxos` shows that both refine them, within the checked bounds.
//!
//! This code never blocks and does no I/O. Each layer is a machine that takes one input and returns ordered *effects*,
//! which a *shell* such as quorate-runtime performs. A *barrier* delays the later messages, replies and notices of the
//! same call until every write so far is on disk; it delays nothing else.
//!
//! Sources: Lamport, *Paxos Made Simple* (2001); van Renesse & Altinbuken, *Paxos Made Moderately Complex* (2015).
//!
//! # The path of a command
//!
//! ```text
//!   client thread         leader                                         each other replica
//!
//! 1 submit  ───────────►  2 3 look up the client table
//!                         4   admit or reject
//!                         5   propose for a slot  ────── Accept ────────►  6 vote
//!                         5 7 vote, and write the vote to disk             7 write the vote to disk
//!                         8   count votes  ◄───────── Accepted ──────────  7 the write is durable
//!                             quorum: the command is chosen
//!                         9   execute
//! 10 wait returns  ◄────  10  reply                  ─── Commit ────────►  8 9 learn that it is chosen, and execute
//! ```
//!
//! | step | where | what happens |
//! |---|---|---|
//! | 1, 2 | [`crate::channel`], `Driver::request` | a client thread queues the command with its id, and waits |
//! | 3 | `server.rs`: `handle_request` | a retry is answered from the client table, as a shortcut for step 9 |
//! | 4 | `leader.rs`: `admit`, `enqueue` | the command gets a slot, or `NotLeader` or `Full`; it may wait for a batch |
//! | 5 | `leader.rs`: `propose` | the leader sends before it votes, so all disks write in parallel |
//! | 6, 7 | `acceptor.rs`: `accept` | each replica writes its vote, and acknowledges it behind a barrier |
//! | 8 | `leader.rs`: `count_vote` | a quorum chooses the slot, possibly before it is on the leader's own disk |
//! | 9 | `server/executor.rs`: `execute` | every server executes the command, unless it is a duplicate |
//! | 10 | `server.rs`: `Answers::done` | the reply needs no barrier, because a quorum has the command on disk |
//!
//! A client that gets `NotLeader` or no reply cannot know whether its command was chosen. It retries with the same id,
//! and step 9 makes the command take effect once.
//!
//! | step | claims checked |
//! |---|---|
//! | 3 | PX-S14: a retry gets the first response |
//! | 5 | PX-S6: one value per ballot; `window`: no replica is sent more than a window of proposals |
//! | 6 | PX-S8: a promise is respected; PX-S9: the accepted ballot never decreases |
//! | 7 | PX-S16: acknowledged votes are durable; PX-S19: no unsynced state is sent |
//! | 8 | PX-S1: agreement; PX-S3: integrity |
//! | 9 | PX-S13: all servers execute the same prefix; PX-S14: a command takes effect at most once |
//! | 10 | PX-S17: client histories are linearizable |
//! | reads | PX-S20: a read is confirmed by a round of probes that began after it arrived |
//!
//! `quorate list --property PX-S14` prints what a claim means and where it is checked. Steps 1 and 2 are checked
//! under every thread interleaving (`checks/tests/loom/tests/channel.rs`).
//!
//! # Lost messages
//!
//! | message | what repeats it |
//! |---|---|
//! | a proposal or a vote | the resend timer; a peer acknowledges again what it has already voted for |
//! | a commit or catch-up data | each heartbeat has the end of the chosen prefix, and a lagging peer asks again |
//! | a peer's report that it has caught up | the resend timer, if a commit or a transfer waits: the peer gets a proposal to acknowledge |
//! | a probe | the heartbeat and the resend timer |
//! | `TimeoutNow` | the resend timer |
//! | a message of a campaign | nothing: the election timer starts a new campaign |
//! | a response | the client, which retries at any replica |
//!
//! # Files
//!
//! | file | contents |
//! |---|---|
//! | `message.rs` | ballots, slots, values, and the messages between replicas |
//! | `message/api.rs` | the log's requests, responses, notices and timers |
//! | `message/plausible.rs` | validation of incoming messages |
//! | `state.rs` | volatile state |
//! | `state/config.rs` | configuration, with a setting for each optional mechanism |
//! | `state/durable.rs` | durable state, and the records of the write-ahead log |
//! | `state/invariants.rs` | the invariants that hold between two inputs |
//! | `acceptor.rs` | promises and votes |
//! | `prevote.rs` | pre-votes |
//! | `proposer.rs` | phase 1: campaign, adopt the values of the highest ballots, fill holes, become leader |
//! | `leader.rs` | phase 2: propose, count votes, resend, apply backpressure |
//! | `flow.rs` | flow control for each peer; observers |
//! | `contact.rs` | the leader's quorum check |
//! | `admission.rs` | keeping a replica that lost its disk from voting again |
//! | `learner.rs` | the chosen prefix, and catch-up |
//! | `snapshot.rs` | compaction, and chunked capture and transfer of snapshots |
//! | `compaction.rs` | compaction in memory, between two snapshots on disk |
//! | `pins.rs` | keeping a snapshot until its transfer is complete |
//! | `reader.rs` | linearizable reads (read index) |
//! | `transfer.rs` | leadership transfer, and stopping |
//! | `succession.rs` | ending an instance of Paxos and beginning the next, for membership changes |
//! | `history.rs` | comparing the histories of two replicas, which a reverted disk can make diverge |
//! | `transit.rs` | suppressing retransmissions of data that is still in transit |
//! | `step.rs` | the dispatch of every input to its handler |
//! | `server.rs` | the replicated state machine: exactly-once commands, reads, and snapshots |
//! | `forwarder.rs` | a server that forwards proposals to the leader |
//! | `member/` | a forwarder that replaces lost disks, compares histories and paces large data |
//! | `service/` | a member that numbers commands and answers queries; the package quorate-runtime runs it |
//! | `counters.rs` | metrics |
//! | `status.rs` | the status that other threads can read |
//! | `log.rs` | a growing sequence of numbered slots with holes |
//! | `quorum.rs` | quorum sizes and vote counting |

mod acceptor;
mod admission;
#[allow(dead_code, reason = "only `node` uses all of it, and the build for loom omits that module")]
mod compaction;
mod contact;
pub mod counters;
mod error;
mod flow;
pub mod forwarder;
pub(crate) mod history;
mod leader;
mod learner;
pub mod log;
#[doc(hidden)]
pub mod member;
mod message;
mod pins;
mod prevote;
mod proposer;
pub mod quorum;
mod reader;
pub mod server;
pub mod service;
mod snapshot;
mod state;
mod status;
mod step;
#[allow(dead_code, reason = "only `node` uses all of it, and the build for loom omits that module")]
pub(crate) mod succession;
mod transfer;
pub(crate) mod transit;

pub(crate) use compaction::snapshot_threshold;
pub use counters::Counters;
pub use error::ConfigError;
pub use message::{
    Ballot, Chunk, Entry, Message, Notice, Payload, ReplicaRole, Request, Response, Slot, TimerKind, Value,
};
pub use state::{Config, Durable, Partial, Replica, Snapshot, Write};
pub use status::Status;
