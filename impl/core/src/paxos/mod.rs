//! Multi-Paxos: one replicated log.
//!
//! There are two layers. [`Replica`] agrees on the log: `state.rs` defines it, and `step.rs` handles its inputs. Its
//! specification is `model/src/paxos/log`. [`server::Server`] embeds a replica and executes the log for clients; its
//! specification is `model/src/paxos/agreed`. `checks/paxos` shows that both refine them, within the checked bounds.
//!
//! Sources: Lamport, *Paxos Made Simple* (2001); van Renesse & Altinbuken, *Paxos Made Moderately Complex* (2015).
//!
//! # The path of a command: overview
//!
//! * A client thread submits a command to a request [channel](crate::channel), and waits (step 1).
//! * The replica's thread passes it to the `Driver`, which calls `Server::handle` (2).
//! * The server answers a retry from its client table, and passes a new command to the log (3).
//! * The leader assigns it a slot, batches it (4), and sends `Accept` to the other replicas (5).
//! * Each replica votes (6), and sends `Accepted` once the vote is on its disk (7).
//! * With a quorum of votes the command is chosen, and the leader tells the others (8).
//! * Every server executes the command, unless the client table shows it to be a duplicate (9).
//! * The leader replies, which wakes the client thread (10).
//! * `Server::handle` makes every decision. The channel, the driver and the shell, which does the I/O, only carry
//!   its inputs and effects.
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
//! | `transit.rs` | suppressing retransmissions of data that is still in transit |
//! | `step.rs` | the dispatch of every input to its handler |
//! | `server.rs` | the replicated state machine: exactly-once commands, reads, and snapshots |
//! | `forwarder.rs` | a server that forwards proposals to the leader |
//! | `member/` | a forwarder that replaces lost disks and paces large data; the package quorate-runtime runs it |
//! | `counters.rs` | metrics |
//! | `status.rs` | the status that other threads can read |
//! | `log.rs` | a growing sequence of numbered slots with holes |
//! | `quorum.rs` | quorum sizes and vote counting |
//!
//! # The path of a command, step by step
//!
//! The *log* is a sequence of *slots*. A few *replicas*, each with a disk, agree on the value of each slot. The *leader*
//! proposes commands for slots, and the replicas *vote*. A command is *chosen*, permanently, once a *quorum* (usually a
//! majority) has its vote on disk. Each leader term has a unique number, its *ballot*. A replica that has *promised* a
//! ballot rejects lower ones, and a replica leads once a quorum has promised its ballot. An *observer* learns the log
//! but never votes. The *weight* of a command is roughly its size in bytes.
//!
//! This code never blocks and does no I/O. A *machine* takes one input and returns ordered *effects*: messages, writes,
//! replies, notices, timers and *barriers*. A barrier delays the later messages, replies and notices of the same call
//! until every write so far is on disk; it delays nothing else. The *shell* around the machine performs the effects.
//! The package quorate-runtime is such a shell. The machine
//! here is a `Server`, which embeds a `Replica`.
//!
//! Each function below is in the file that was named last. Files are in this folder or its subfolders, except that
//! `handle.rs` and `window.rs` are in the channel module, and `driver.rs`, `shell.rs` and `replicated.rs` are in the
//! package quorate-machine. The server's `Request`, `Response` and `Notice` are in `command.rs`. The log has types of
//! the same names in `api.rs`, and the server translates between them. Messages are in `message.rs`, disk records in
//! `durable.rs`, and command ids and refusals in `replies.rs`.
//!
//! 1. **Submit.** The client calls `handle.rs`, `Handle::submit` with a `Request::Execute`. That holds the command and a
//!    `CommandId`: the client's session and the command's sequence number. (The client has opened the *session* by a
//!    `Request::Open`, which takes the same path.) The call blocks until a permit is free (`window.rs`,
//!    `Window::acquire`). Then `handle.rs`, `Handle::enqueue` numbers and queues the request, and returns a `Ticket`. The
//!    client blocks in `Ticket::wait`.
//!    *Errors:* `SubmitError::Closed` after `Handle::close`, or once the `Receiver` is dropped; `SubmitError::Full` from
//!    `Handle::try_submit`, which does not block.
//! 2. **Receive.** The replica's thread gets the request from `handle.rs`, `Receiver::take_some`, and calls `driver.rs`,
//!    `Driver::request`. `Driver::step` runs the machine on the input, and performs its effects in order.
//! 3. **Deduplicate.** `server.rs`, `Server::handle` calls `Server::handle_request`. `Server::known` answers an already executed
//!    command from the *client table*, which caches each session's responses while the client may retry. This is only
//!    a shortcut: step 9 decides whether a command takes effect. Any other command becomes a `Command::Execute`, which
//!    `Server::submit` passes to the embedded replica.
//!    (A `Request::Open` skips the table. The server handles `TimerKind::Capture` itself. While its snapshot is
//!    unreadable, it passes `TimerKind::Election` to `prevote.rs`, `Replica::abstain`, and drops messages that could
//!    make it leader. Every other input goes to `step.rs`, `Replica::handle`, which dispatches it.)
//!    The replica's effects are collected in a separate list, which `server.rs`, `Server::perform` then processes.
//!    Replies go to `Server::respond`, notices go to `Server::announce`, and everything else passes unchanged.
//!    *Errors:* `Refusal::Stale` from `Server::known` if the client has already acknowledged the response;
//!    `Response::NotLeader` from `Server::handle_request` if the server's snapshot is unreadable (`Server::is_blind`).
//! 4. **Admit and batch.** `leader.rs`, `Replica::admit` picks the next free slot. `server.rs`, `Server::submit` records
//!    that the request waits for it (`waiters.rs`, `Waiters::add`). Then `leader.rs`, `Replica::enqueue` proposes the
//!    command immediately (`Replica::propose_one`) if three conditions hold: the queue is empty, the window has space,
//!    and either no slot is in flight or the batch size is 1. (`Replica::free_slots` limits both the slots in flight and
//!    those not yet on the leader's disk.) Otherwise the command is queued until a batch is full by count or weight,
//!    another slot is chosen, or the leader's disk has caught up. `Replica::flush` then proposes as much of the queue as
//!    the window allows. (Without a server, `Replica::submit` admits and enqueues the command, and returns its slot in
//!    `Response::Queued`.)
//!    *Errors:* `Response::NotLeader` if this replica does not lead or is transferring leadership, with the current or
//!    next leader if known; `Response::Full` if the queue is full by count or weight.
//! 5. **Propose.** `leader.rs`, `Replica::next_proposal` assigns the slots. `flow.rs`, `Replica::send_to_peers` sends a
//!    `Message::Accept` to each peer that was sent all earlier slots and has space in its window. A peer that has
//!    acknowledged everything always has space. The other peers get the proposal from `Replica::send_backlog` after
//!    their next acknowledgement (`Replica::note_progress`). In the same call the leader votes, by `acceptor.rs`,
//!    `Replica::accept` (step 6). It sends before it votes, so the vote's barrier does not delay the proposal, and all
//!    disks write in parallel. Anything sent later in the same call does wait for that barrier.
//! 6. **Vote.** On each peer the shell calls `driver.rs`, `Driver::message`. The proposal passes through `server.rs`,
//!    `Server::handle` to `step.rs`, `Replica::handle`, which validates it with `plausible.rs`, `Message::is_plausible`
//!    and passes it to `step.rs`, `Replica::receive`. `acceptor.rs`, `Replica::accept` votes by writing a
//!    `Write::Accept` (`Replica::write`), which also promises the ballot. Behind a **barrier** it sends the leader a
//!    cumulative `Message::Accepted`, which covers the contiguous slots that this replica has voted for or knows to be
//!    chosen (`Replica::extend_acknowledged`).
//!    *Errors:* if a higher ballot was promised, `Replica::reject` replies, also behind a **barrier**. The leader then
//!    steps down (`Replica::observe_ballot`, `Replica::step_down`), and `server.rs`, `Server::announce` sends
//!    `Response::NotLeader` to every waiting client. The command may still be chosen, or may be already, so the client
//!    retries at the next leader with the same `CommandId`. A proposal far past the end of the log is silently dropped.
//! 7. **Persist.** `driver.rs`, `Driver::step` passes the write to the shell (`shell.rs`, `Shell::write`), and holds the
//!    vote (`driver.rs`, `hold`). The shell appends the write to its log, syncs when it chooses, and reports the number
//!    of durable writes by `Driver::persisted`. The driver then sends the vote (`release`). The leader's own vote
//!    bypasses the network (`Driver::deliver_own`).
//! 8. **Choose.** `leader.rs`, `Replica::accepted` and `Replica::count_vote` count the votes. With a quorum (`quorum.rs`,
//!    `reached_by`) the slot is chosen, possibly before it is on the leader's own disk. `learner.rs`, `Replica::choose`
//!    publishes `Notice::Chosen` (`Replica::announce`). The peers find out from the next proposal, or from a
//!    `Message::Commit` if there is none (`leader.rs`, `Replica::after_choosing`), or from the next heartbeat if
//!    commands are waiting for the window. A peer that voted for the slot announces it too (`learner.rs`,
//!    `Replica::commit`, `Replica::learn_from_votes`). Any other peer that gets the `Message::Commit` requests the
//!    missing slots behind a **barrier** (`Replica::request_missing`). It receives them in a `Message::Learn`
//!    (`Replica::send_catch_up`), and writes and announces them (`Replica::learn`). Observers get chosen values without
//!    asking (`flow.rs`, `Replica::push_to_observers`).
//! 9. **Execute.** On every server whose state is up to date, `server.rs`, `Server::announce` calls `Server::execute` and
//!    `Server::execute_all`. For each slot, `executor.rs`, `Executor::execute` checks the client table (`clients.rs`,
//!    `Table::execute`). Only a new command reaches the state machine (`replicated.rs`, `Replicated::apply_noting`,
//!    which by default calls `apply`). A command that was chosen twice gets its cached response the second time. No-ops
//!    are skipped.
//!    *Errors:* `Refusal::NoSession` if the client has no session. `replies.rs`, `Client::reply_of` returns
//!    `Refusal::Stale` as above, or `Refusal::TooFar` if the client has too many commands in flight.
//! 10. **Reply.** `executor.rs`, `Executor::execute` calls `server.rs`, `Answers::done` or `Answers::refused`. If a request
//!     waits for the slot on this server (`waiters.rs`, `Waiters::take`), it gets `Response::Done` or
//!     `Response::Refused`. No barrier is needed, because a quorum has the command on disk. `driver.rs`, `Driver::step`
//!     passes the response to the shell (`shell.rs`, `Shell::reply`), which calls `handle.rs`, `Receiver::settle`. That
//!     stores the response and wakes only its client (`ReplySlot::settle`). `Ticket::wait` returns, and the ticket's
//!     permit is released (`window.rs`, `Permit::drop`). If the `Receiver` is dropped first, the client gets
//!     `Outcome::Closed`, and the command may or may not have taken effect.
//!
//! **Forwarding.** A service whose clients may use any server wraps the `Server` in a `Forwarder` (`forwarder.rs`). The
//! forwarder issues the `Request::Execute` of step 3 at the leader, ignores the reply of step 10, and responds once its
//! own server has executed the command.
//!
//! **Lost messages** are handled as follows.
//!
//! * Proposals and votes: on each `TimerKind::Resend` (`leader.rs`, `Replica::resend`), a peer that has made no progress
//!   is sent its first unacknowledged proposal and a `Message::Commit` (`flow.rs`, `Replica::resend_within_windows`). It
//!   acknowledges again what it has already voted for.
//! * Commits and catch-up: each heartbeat repeats the end of the chosen prefix (`leader.rs`, `Replica::heartbeat`), and a
//!   lagging peer then repeats its request.
//! * Probes are repeated with each heartbeat and each `TimerKind::Resend`. The latter also repeats
//!   `Message::TimeoutNow` (`transfer.rs`, `Replica::hand_over_again`).
//! * Campaign messages are not repeated: the election timer starts a new campaign.
//! * Responses to clients: the client retries at any replica, with the same `CommandId`.
//!
//! **Reads** branch off in step 3. `server.rs`, `Server::handle_request` stores the query and asks the log for a read index.
//! `reader.rs`, `Replica::confirm` takes the end of the chosen prefix, or of the slots found in phase 1 if that
//! is later. It then confirms its leadership: `Replica::begin_round` and `Replica::send_probes` send a
//! `Message::Probe`. Each peer that has promised no higher ballot replies with `Message::Alive`, behind a
//! **barrier** (`Replica::probe`). Waiting reads share a round; a read that arrives during a round waits for
//! the next. `Replica::alive` counts the replies. Once there is a quorum (`Replica::count_alive`) and the slots
//! before the read index are chosen (`Replica::answer_reads`), `server.rs`, `Server::respond` answers from its
//! state. A read uses no slot and no write. *Errors:* `Response::NotLeader`, also if the leader steps down
//! meanwhile (`acceptor.rs`, `Replica::step_down`); `Response::Full` if too many reads are waiting.
//!
//! **Snapshots** branch off in step 9. At a fixed interval of slots, `snapshots.rs`, `Server::begin_capture` takes a
//! copy-on-write view of the state and the client table. On each `TimerKind::Capture`, `server.rs`, `Server::capture`
//! passes one chunk to `snapshot.rs`, `Replica::capture`, which writes it. After the last chunk,
//! `Replica::finish_snapshot` marks the snapshot complete and truncates the log, except for the retained slots.
//!
//! A replica that requests truncated slots is sent the first chunks instead (`Replica::offer_snapshot`). It writes the
//! chunks in order (`Replica::receive_chunk`), and resumes after a restart. It requests each further group behind a
//! **barrier** (`Replica::request_chunks`, served by `Replica::fetch`). Once it has all chunks, `server.rs`,
//! `Server::install` replaces its state. Commands and new snapshots continue meanwhile. The sender keeps the snapshot
//! and the log above it (`pins.rs`, `Replica::pin`, `Replica::pinned_cut`) until the receiver has caught up, or until
//! that log exceeds its limit.
//!
//! **Elections** start when a replica's election timer fires. A new promise, a `Message::Commit` and a `Message::Probe`
//! each restart that timer. `prevote.rs`, `Replica::election_timeout` first holds a pre-vote
//! (`Replica::request_pre_votes`). A peer grants it if its own timer has fired since it last heard from a
//! leader (`Replica::pre_vote`). With a quorum of grants (`Replica::pre_grant`), `proposer.rs`,
//! `Replica::campaign` writes a new ballot, and sends `Message::Prepare` to all replicas behind a **barrier**.
//!
//! `acceptor.rs`, `Replica::prepare` promises, and reports its votes behind a **barrier**. A large report takes several
//! messages, each requested by the candidate (`Replica::report`). An acceptor does not promise if it has promised a
//! higher ballot (`Replica::reject`). Nor does it if the candidate lacks truncated slots, or more chosen slots than
//! fit into one message (`Replica::needs_catch_up`); it sends catch-up data instead. With a quorum of promises
//! (`proposer.rs`, `Replica::promise`) the candidate becomes leader (`Replica::lead`). For each slot that may have been
//! chosen, it proposes the value with the highest ballot, or a no-op if there is none, from step 5 on. This preserves
//! every chosen value.
//!
//! **Stepping down.** A leader steps down, and tells its clients, if no quorum has responded for one period of its
//! election timer (`contact.rs`, `Replica::end_period`). A leader that is asked to hand over or to stop (`transfer.rs`,
//! `Replica::transfer`, `Replica::stop`) finishes its commands. It waits until its successor reports having every slot
//! of this term, and then sends it `Message::TimeoutNow` to campaign immediately (`Replica::hand_over`,
//! `Replica::timeout_now`).
//!
//! **Lost disks.** A replica that returns with an empty disk has forgotten its votes, and must not vote again. To detect
//! this, the shell writes a random `Write::Epoch` as the first record of each empty disk. The replica sends its epoch
//! to the others in `Message::Introduce` (`admission.rs`, `Replica::introduce`). Each of them records the first epoch
//! that it hears from a replica, and replies with that epoch behind a **barrier** (`Replica::introduced`). The replica
//! may vote once enough of the others know this disk as its first (`Replica::admit_if_known`); with up to five
//! replicas, that is a majority of them. Until then `step.rs`, `Replica::receive` ignores every request for a vote, and
//! each election timeout repeats the introduction. No heartbeat restarts that timer meanwhile.

mod acceptor;
mod admission;
#[allow(dead_code, reason = "only `node` uses all of it, and the build for loom omits that module")]
mod compaction;
mod contact;
pub mod counters;
mod error;
mod flow;
pub mod forwarder;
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

#[doc(hidden)]
pub use crate::renamed::paxos::*;
