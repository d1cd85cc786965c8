//! Multi-Paxos: one replicated log.
//!
//! There are two layers. [`Replica`] agrees on the log, and its specification is `model/src/paxos/log`. [`server::Server`]
//! contains a replica and executes the log for clients; its specification is `model/src/paxos/agreed`. `checks/src/paxos`
//! checks that both do what their specifications allow.
//!
//! Sources: Lamport, *Paxos Made Simple* (2001); van Renesse & Altinbuken, *Paxos Made Moderately Complex* (2015).
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | ballots, slots, values, and what replicas say to each other |
//! | `message/above.rs` | what the log says and hears above itself |
//! | `message/plausible.rs` | which messages could have been sent; the others are ignored |
//! | `state.rs` | what is in memory |
//! | `state/config.rs` | configuration: what is optional is a value |
//! | `state/durable.rs` | what is on disk, and what each record of the log does to it |
//! | `state/invariants.rs` | what must hold between two inputs |
//! | `acceptor.rs` | promises and votes |
//! | `prevote.rs` | asking before campaigning |
//! | `proposer.rs` | phase 1: campaign, adopt the values of the highest ballots, fill holes, lead |
//! | `leader.rs` | phase 2: propose, count votes, repeat, push back |
//! | `flow.rs` | windows per peer: what a slow or absent member costs; observers |
//! | `contact.rs` | whether a leader still hears a quorum |
//! | `admission.rs` | whoever lost a disk does not vote again |
//! | `learner.rs` | the chosen prefix, and catching up |
//! | `snapshot.rs` | compaction, and snapshots that are captured, sent and received a chunk at a time |
//! | `pins.rs` | a snapshot that somebody receives stays until it is there |
//! | `reader.rs` | linearizable reads by a round of probes |
//! | `transfer.rs` | handing over leadership, and stopping |
//! | `step.rs` | every input, and who deals with it |
//! | `server.rs` | clients' commands executed once, reads, and snapshots, on top of the log |
//! | `forwarder.rs` | a server that proposes for clients of its own, whoever leads |
//! | `counters.rs` | what a server wants to show |
//! | `status.rs` | what a replica shows to every thread |
//! | `log.rs` | a growing sequence of numbered slots with holes |
//! | `quorum.rs` | how many replicas are enough, as data |
//!
//! # The way of a command, in short
//!
//! ```text
//!   client's thread       the leader                                     each other replica
//!
//! 1 submit  ───────────►  2 3 look into the client table
//!                         4   take it, or refuse it
//!                         5   propose it for a slot  ─── Accept ────────►  6 vote
//!                         5 7 vote, and write the vote to the disk         7 write the vote to the disk
//!                         8   count votes  ◄───────── Accepted ──────────  7 the disk has it
//!                             a quorum: the command is chosen
//!                         9   execute it
//! 10 wait ends  ◄───────  10  reply                  ─── Commit ────────►  8 9 learn that it is chosen, and execute it
//! ```
//!
//! Every decision on the way is made in `Server::handle`, which is called once for each input. Three parts only carry inputs to
//! it and effects from it: the [desk](crate::channel), where client threads queue requests through a `Handle`; the `Driver`, which
//! calls the server; and the program around them, which does the I/O. The numbers are those of the steps below.
//!
//! | step | the claims about it |
//! |---|---|
//! | 3 | PX-S14: a retry gets the first answer |
//! | 5 | PX-S6: one value per ballot; `window`: no replica is sent more than a window of proposals |
//! | 6 | PX-S8: a promise is respected; PX-S9: the accepted ballot never falls |
//! | 7 | PX-S16: what is acknowledged is durable; PX-S19: no unsynced state is sent |
//! | 8 | PX-S1: agreement; PX-S3: integrity |
//! | 9 | PX-S13: all servers execute the same prefix; PX-S14: a command takes effect at most once |
//! | 10 | PX-S17: client histories are linearizable |
//! | reads | PX-S20: a read is answered by a round of probes that began after it |
//!
//! `quorate list --property PX-S14` says what a claim means, and where it is checked. Steps 1 and 2 are checked with every
//! interleaving of their threads (`checks/tests/paxos/threads.rs`).
//!
//! # The way of a command, step by step
//!
//! The *log* is a sequence of *slots*. A few *replicas*, each with a disk, agree on what stands in each slot. One of
//! them *leads*: it puts commands into slots and asks all of them to *vote*, and a command is *chosen* once a *quorum*,
//! usually a majority, has its vote for it on disk. Every leadership has a number of its own, its *ballot*. A replica
//! that has *promised* a ballot does nothing for a lower one, and a leader is one whom a quorum has promised its
//! ballot. Chosen is for ever; then each replica executes the command, and the leader answers the client. An *observer*
//! learns the log and never votes. The *weight* of a command is roughly its size in bytes.
//!
//! Nothing here waits or calls the network or the disk. A *machine* is told something and says what it wants done, in
//! order: messages, writes, replies, notices, timers and *barriers*, together its *effects*. The messages, replies and
//! notices that one call says after a barrier are kept back until every write so far is on disk; nothing else is. The
//! program around the machine does what is wanted. In this crate's `lib.rs`, the function `work` is such a program, as
//! small as it can be; one for production is still to come. The machine here is a `Server`, which contains a `Replica`:
//! the log alone.
//!
//! Files are in this folder or its subfolders message, server, server/clients and state; `handle.rs` and `window.rs` in
//! the folder desk beside it; `driver.rs`, `shell.rs` and `replicated.rs` in the sources of the package
//! quorate-machine. What clients say and hear stands in `command.rs`, what the log says and hears above itself in
//! `above.rs`, what replicas say to each other in `message.rs`, what they write in `durable.rs`, stamps and refusals
//! in `replies.rs`. Both `command.rs` and `above.rs` have a `Request`, a `Response` and a `Notice`; the server translates.
//!
//! 1. **The client's thread.** `handle.rs`, `Handle::submit`: the client has a `Request::Execute`, with the command and
//!    a `Stamp`, which says in which session it is given and which of that session's commands it is. (A *session* is
//!    opened before, by a `Request::Open`, which goes the way that a command goes.) It waits here while all permits of
//!    the handle are out (`window.rs`, `Window::acquire`). Then `handle.rs`, `Handle::enter` numbers the request,
//!    queues it, and returns a `Ticket`, and the client sleeps in `Ticket::wait`.
//!    *Refused:* `SubmitError::Closed` after `Handle::close`, or once the desk is dropped; `SubmitError::Full` if it
//!    would not wait and came by `Handle::try_submit`.
//! 2. **The replica's thread.** `handle.rs`, `Receiver::take_some` hands it the request; it calls `driver.rs`,
//!    `Driver::request`. `Driver::step` runs the machine on the input and deals with what that wants done, one effect
//!    after the other.
//! 3. **The server.** `server.rs`, `Server::handle` leads to `Server::request`. A command that was executed before is
//!    answered right here (`Server::known`) from the *client table*, which holds, by session, the answers that a client
//!    may still ask for. That is only a shortcut: step 9 decides whether a command takes effect.
//!    Any other becomes a `Command::Execute`, and `Server::submit` gives it to the replica inside.
//!    (A `Request::Open` goes the same way, without the table. `TimerKind::Capture` stays in the server. While the server lacks
//!    the state to execute anything, `TimerKind::Election` goes to `prevote.rs`, `Replica::abstain`, and messages that could
//!    make it lead are dropped. Every other input goes by `step.rs`, `Replica::handle`, which finds who deals with it.)
//!    The replica's effects go into a list of their own, which `server.rs`, `Server::perform` goes through afterwards:
//!    replies go to `Server::respond`, notices to `Server::announce`, and everything else passes unchanged.
//!    *Refused:* `Refusal::Stale` by `server.rs`, `Server::known` if the client has said that it needs the answer no
//!    more; `Response::NotLeader` by `Server::request` if this server lacks the state to execute anything
//!    (`Server::is_blind`).
//! 4. **The leader takes it.** `leader.rs`, `Replica::admit`: it will have the next free slot. `server.rs`,
//!    `Server::submit` notes who waits for which slot (`waiters.rs`, `Waiters::add`). Then `leader.rs`,
//!    `Replica::enqueue` proposes the command at once (`Replica::propose_one`) if three conditions hold: the queue is empty,
//!    there is room, and either no slot is in flight or the batch size is 1. (`Replica::room` limits the slots in flight, and
//!    the slots that are not on the leader's own disk.) Otherwise the command waits in the queue: until a batch is full, by
//!    count or by weight, until another slot is chosen, or until the leader's own disk has caught up. Then `Replica::flush`
//!    proposes as much of the queue as there is room for. (Without a server, `Replica::submit` admits and enqueues the
//!    command, and tells the client the slot by `Response::Queued`.)
//!    *Refused:* `Response::NotLeader` if this replica does not lead, or is handing over (it names who leads or
//!    will, if it knows); `Response::Full` if the queue is full, by count or by weight.
//! 5. **The proposal.** `leader.rs`, `Replica::next_proposal` gives out the slots. `flow.rs`, `Replica::send_to_peers`
//!    sends a `Message::Accept` to each of the others that was sent everything before it and has room in its window; one
//!    that has acknowledged everything always has room. Those that were left out get it by `Replica::feed`, once they acknowledge
//!    something (`Replica::note_progress`). In the same call the leader votes itself, by `acceptor.rs`,
//!    `Replica::accept`, which step 6 describes. The message goes before the vote, so no barrier of this proposal holds it,
//!    and all disks write at the same time; what is sent later in the same call waits behind the barrier of that vote.
//! 6. **The votes.** At another replica the program calls `driver.rs`, `Driver::message`, and by `server.rs`,
//!    `Server::handle` the proposal comes to `step.rs`, `Replica::handle`, which drops it unless `plausible.rs`,
//!    `Message::is_plausible` says that a replica could have sent it, and then to `step.rs`, `Replica::receive`.
//!    `acceptor.rs`, `Replica::accept` votes: a `Write::Accept` goes to the disk (`Replica::write`), which promises the
//!    ballot as well, and behind a **barrier** a `Message::Accepted` to the leader, which says before which slot this
//!    replica has voted for everything, or knows it to be chosen (`Replica::extend_acknowledged`).
//!    *Refused:* if a higher ballot was promised, by `Replica::reject`, behind a **barrier** too; the leader that hears
//!    of it gives up (`Replica::hear`, `Replica::step_down`), and `server.rs`, `Server::announce` answers everybody who
//!    waits with `Response::NotLeader`. The command may be chosen all the same, later or already: the client asks the
//!    next leader, with the same stamp. A proposal far past the end of the log is dropped without a word.
//! 7. **The disk.** `driver.rs`, `Driver::step` hands the write to the program (`shell.rs`, `Shell::write`) and keeps the
//!    vote (`driver.rs`, `hold`). The program appends the write to its log, syncs when it suits, and says by
//!    `Driver::persisted` how many of the oldest writes are on disk; now the vote leaves (`release`). The leader's own
//!    vote never sees the network: `Driver::deliver_own` brings it to the leader.
//! 8. **Chosen.** `leader.rs`, `Replica::accepted` and `Replica::count_vote`: once a quorum has voted (`quorum.rs`,
//!    `reached_by`) the slot is chosen, perhaps before the leader's own disk has it. `learner.rs`, `Replica::choose`
//!    announces it by `Notice::Chosen` (`Replica::announce`). The other replicas hear of it with the next proposal, or
//!    by `Message::Commit` if there is none (`leader.rs`, `Replica::after_choosing`; the next heartbeat, if commands
//!    wait for room). If they voted for it they announce it too (`learner.rs`, `Replica::commit`, `Replica::settle`).
//!    If not, those that hear a `Message::Commit` ask, behind a **barrier**, for what they miss
//!    (`Replica::ask_for_more`), are sent it (`Replica::teach`, by `Message::Learn`), write it and announce it
//!    (`Replica::learn`). Observers are sent it unasked (`flow.rs`, `Replica::push_to_observers`).
//! 9. **Executed.** `server.rs`, `Server::announce` leads to `Server::execute` and `Server::execute_all`: on every server that has
//!    the state before it, slot by slot, `executor.rs`, `Executor::execute` looks into the client table (`clients.rs`,
//!    `Table::execute`). Only a command that is not there reaches the state machine (`replicated.rs`,
//!    `Replicated::apply_noting`, which by default calls `apply`). A command that was chosen twice is found in the table the
//!    second time, and gets its first answer again. A no-op is skipped.
//!    *Refused:* `replies.rs`, `Refusal::NoSession` if the client has no session, or no longer; `Refusal::Stale` as
//!    above, and `Refusal::TooFar` if the client has too much under way, both by `replies.rs`, `Client::reply_of`.
//! 10. **The reply.** At the server that proposed it somebody may wait for the slot: `executor.rs`, `Executor::execute`
//!     calls `server.rs`, `Answers::done` or `Answers::refused`, which looks there (`waiters.rs`, `Waiters::take`) and
//!     answers by `command.rs`, `Response::Done`, or by `Response::Refused`. No barrier holds that back: a quorum's
//!     disks have the command. `driver.rs`, `Driver::step` gives the answer to the program (`shell.rs`,
//!     `Shell::reply`), which calls `handle.rs`, `Receiver::settle`: it puts the answer into the client's place and wakes
//!     that client alone (`Place::settle`). `Ticket::wait` returns, and with the ticket the permit (`window.rs`,
//!     `Permit::drop`). If the desk is dropped first, the client hears `Outcome::Closed`: done or not, nobody can say.
//!
//! **Through a forwarder.** A service whose clients may ask any server has a `Forwarder` around the `Server` (`forwarder.rs`). It
//! makes the `Request::Execute` of step 3 at the leader, ignores the reply of step 10, and answers once its own server has
//! executed the command.
//!
//! **Loss.** A proposal or a vote: each period of `TimerKind::Resend` (`leader.rs`, `Replica::resend`) a replica that
//! has said nothing new is sent the first proposal that it has not acknowledged, and told what is chosen (`flow.rs`,
//! `Replica::resend_within_windows`); what was voted for already is acknowledged again. What is chosen: told again by
//! each heartbeat (`leader.rs`, `Replica::heartbeat`), and then what is missing is asked for again. A probe and its
//! answer: with the heartbeat and with `TimerKind::Resend`, and with the latter `Message::TimeoutNow` (`transfer.rs`,
//! `Replica::hand_over_again`). What belongs to a campaign is not repeated: the election timer begins another. The
//! answer to a client: it asks again, of any replica, with the same stamp.
//!
//! **Reads** branch off in step 3. `server.rs`, `Server::request` keeps the query and asks the log which slots the
//! answer must have seen. `reader.rs`, `Replica::confirm` takes the end of what is chosen, or of what the leader found
//! when it began to lead if that is later, and makes sure that it still leads: `Replica::begin_round` and
//! `Replica::ask_who_lives` send a `Message::Probe`, which the others answer by `Message::Alive` behind a **barrier**
//! (`Replica::probe`), unless they have promised more. Reads that wait share a round; one that comes during a round
//! waits for the next. At the leader `Replica::alive` counts, and with a quorum (`Replica::count_alive`), once that
//! much is chosen (`Replica::answer_reads`), `server.rs`, `Server::respond` answers from its state. No slot and no
//! write is used. *Refused:* `Response::NotLeader`, also by a leader that steps down meanwhile (`acceptor.rs`,
//! `Replica::step_down`), and `Response::Full` if too many reads wait.
//!
//! **Snapshots** branch off in step 9. At a fixed interval of slots `snapshots.rs`, `Server::begin_capture` takes a view of
//! the state and the client table, which copies nothing. Each time that `TimerKind::Capture` fires, `server.rs`, `Server::capture`
//! hands one chunk to `snapshot.rs`, `Replica::capture`, which writes it; after the last one `Replica::finish_snapshot`
//! writes that it is whole and cuts off the log before it, except for the last slots that the configuration retains. A
//! replica that asks for slots that were cut off is sent the first chunks instead (`Replica::offer_snapshot`). It
//! writes each that is the next in order (`Replica::receive_chunk`), asks for more after each group behind a
//! **barrier** (`Replica::ask_for_chunks`, answered by `Replica::fetch`), and goes on where it was after a restart;
//! once it has them all, `server.rs`, `Server::install` takes the state over. Commands go on meanwhile, and so do
//! snapshots: the one that is being received, and the log above it, stay where they are (`pins.rs`, `Replica::pin`,
//! `Replica::pinned_cut`) until its receiver has caught up, or until that would keep too much.
//!
//! **Another leader** comes when the election timer of a replica fires; a new promise, `Message::Commit` and
//! `Message::Probe` start it anew. `prevote.rs`, `Replica::election_timeout` first asks whether others miss the leader too
//! (`Replica::ask_for_grants`); another says so if its own timer has fired since it heard of one (`Replica::pre_vote`).
//! If a quorum does (`Replica::pre_grant`), `proposer.rs`, `Replica::campaign` makes a ballot, writes it, and behind a
//! **barrier** asks all for their promise by `Message::Prepare`. `acceptor.rs`, `Replica::prepare` promises, and tells
//! behind a **barrier** what it has voted for, in several messages if it is much (`Replica::report`; the candidate asks
//! for each); unless it has promised more (`Replica::reject`), or the candidate lags too far behind what is chosen
//! (`Replica::must_teach`: by more than one message can teach, or by what is cut off) and is taught first. With a
//! quorum of promises (`proposer.rs`, `Replica::promise`) it leads (`Replica::lead`): for each slot that may have been
//! chosen it proposes again what was voted for at the highest ballot, and a no-op where nothing was, from step 5 on;
//! whatever was chosen is among that. A leader that a quorum has not answered for a period of its own election timer
//! steps down (`contact.rs`, `Replica::end_period`), and its clients are told so. One that is asked to hand over or to
//! stop (`transfer.rs`, `Replica::transfer`, `Replica::stop`) finishes, waits until its successor says that it has
//! everything from the leader's first slot on, and tells it by `Message::TimeoutNow` to campaign at once
//! (`Replica::hand_over`, `Replica::timeout_now`).
//!
//! **A lost disk.** A replica that comes back with an empty disk has forgotten its votes, and must not vote again. A
//! shell that wants this to be noticed writes `Write::Epoch`, with a number drawn at random, before anything else to
//! each disk that it finds empty. Such a replica tells the others by `Message::Introduce` which disk it has
//! (`admission.rs`, `Replica::introduce`); each writes the first epoch that it hears of a replica, and behind a
//! **barrier** answers which one that was (`Replica::introduced`). A majority of the others that know this disk as the
//! first one lets it vote (`Replica::vote_if_known`); until then `step.rs`, `Replica::receive` leaves alone whatever
//! asks for a vote.

mod acceptor;
mod admission;
mod contact;
pub mod counters;
mod error;
mod flow;
pub mod forwarder;
mod leader;
mod learner;
pub mod log;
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
mod transfer;

pub use counters::Counters;
pub use error::ConfigError;
pub use message::{
    Ballot, Chunk, Entry, Message, Notice, Payload, ReplicaRole, Request, Response, Slot, TimerKind, Value,
};
pub use state::{Config, Durable, Partial, Replica, Snapshot, Write};
pub use status::Status;

#[doc(hidden)]
pub use crate::renamed::paxos::*;
