//! Metrics: counts of a replica's inputs and outputs. The I/O shell updates them. They are kept outside the replica's
//! state, because otherwise a model checker would treat states that differ only in their counts as distinct.

use super::message::{Chunk, Message, Notice, Payload, ReplicaRole, Request, Response, TimerKind};
use super::state::{Replica, Write};
use quorate_machine::{Input, Output};
use serde::{Deserialize, Serialize};

/// Message counts by kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Kinds {
    /// `Message::Prepare`.
    pub prepare: u64,
    /// `Message::Promise`.
    pub promise: u64,
    /// `Message::Reject`.
    pub reject: u64,
    /// `Message::Accept`.
    pub accept: u64,
    /// `Message::Accepted`.
    pub accepted: u64,
    /// `Message::Commit`.
    pub commit: u64,
    /// `Message::CatchUp`.
    pub catch_up: u64,
    /// `Message::Learn`.
    pub learn: u64,
    /// `Message::Snapshot`.
    pub snapshot: u64,
    /// `Message::Fetch`.
    pub fetch: u64,
    /// `Message::Probe`.
    pub probe: u64,
    /// `Message::Alive`.
    pub alive: u64,
    /// `Message::PreVote`.
    pub pre_vote: u64,
    /// `Message::PreGrant`.
    pub pre_grant: u64,
    /// `Message::Introduce`.
    pub introduce: u64,
    /// `Message::Known`.
    pub known: u64,
    /// `Message::TimeoutNow`.
    pub timeout_now: u64,
}

impl Kinds {
    /// The sum over all kinds.
    pub fn total(&self) -> u64 {
        self.prepare
            + self.promise
            + self.reject
            + self.accept
            + self.accepted
            + self.commit
            + self.catch_up
            + self.learn
            + self.snapshot
            + self.fetch
            + self.probe
            + self.alive
            + self.pre_vote
            + self.pre_grant
            + self.introduce
            + self.known
            + self.timeout_now
    }

    fn count<C, S>(&mut self, message: &Message<C, S>) {
        let counter = match message {
            Message::Prepare { .. } => &mut self.prepare,
            Message::Promise { .. } => &mut self.promise,
            Message::Reject { .. } => &mut self.reject,
            Message::Accept { .. } => &mut self.accept,
            Message::Accepted { .. } => &mut self.accepted,
            Message::Commit { .. } => &mut self.commit,
            Message::CatchUp { .. } => &mut self.catch_up,
            Message::Learn { .. } => &mut self.learn,
            Message::Snapshot { .. } => &mut self.snapshot,
            Message::Fetch { .. } => &mut self.fetch,
            Message::Probe { .. } => &mut self.probe,
            Message::Alive { .. } => &mut self.alive,
            Message::PreVote { .. } => &mut self.pre_vote,
            Message::PreGrant { .. } => &mut self.pre_grant,
            Message::Introduce { .. } => &mut self.introduce,
            Message::Known { .. } => &mut self.known,
            Message::TimeoutNow { .. } => &mut self.timeout_now,
        };
        *counter += 1;
    }
}

/// A replica's event counts since these counters were created. Durations are left to the I/O shell to measure.
///
/// For a bare [`super::Replica`], call [`Counters::input`] and [`Counters::output`]. A layer with its own request
/// and response types calls the individual methods instead.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Counters {
    /// Messages from other replicas.
    pub received: Kinds,
    /// Messages to other replicas.
    pub sent: Kinds,
    /// Records for the write-ahead log.
    pub writes: u64,
    /// Writes that became durable.
    pub synced: u64,
    /// Disk syncs that released at least one output that was waiting for the disk.
    pub waited: u64,
    /// Values accepted. A value that is written again, at a higher ballot for example, counts again.
    pub accepted: u64,
    /// Slots announced as chosen.
    pub chosen: u64,
    /// Campaigns begun.
    pub elections: u64,
    /// Campaigns won.
    pub won: u64,
    /// Times that the replica stopped leading or campaigning: after a higher ballot, on request, or because the
    /// quorum check failed.
    pub step_downs: u64,
    /// Election timeouts.
    pub timeouts: u64,
    /// Expiries of the resend timer.
    pub resends: u64,
    /// Snapshots completed, captured here or received.
    pub snapshots: u64,
    /// Snapshots received from another replica; these are included in `snapshots`.
    pub installed: u64,
    /// Times that a partly received snapshot was abandoned for another.
    pub started_anew: u64,
    /// Incarnations in which a peer reported that this replica's disk was replaced ([`Notice::Refused`]).
    pub refused: u64,
    /// Chunks of snapshots written to disk.
    pub chunks: u64,
    /// Commands submitted by clients.
    pub submitted: u64,
    /// Commands that were assigned a slot.
    pub queued: u64,
    /// Reads requested.
    pub reads: u64,
    /// Reads that got their read index.
    pub confirmed: u64,
    /// Requests rejected because this replica is not the leader.
    pub not_leader: u64,
    /// Requests rejected because a queue was full.
    pub full: u64,
    /// Leadership transfers that succeeded.
    pub transferred: u64,
    /// Leadership transfers that failed.
    pub not_transferred: u64,
}

impl Counters {
    /// Counts an input of the replica.
    pub fn input<C: Payload, S: Chunk>(&mut self, input: &Input<Replica<C, S>>) {
        match input {
            Input::Start => {}
            Input::Message { message, .. } => self.message_in(message),
            Input::Timer(kind) => self.timer(*kind),
            Input::Request { request, .. } => self.request(request),
        }
    }

    /// Counts an output of the replica.
    pub fn output<C: Payload, S: Chunk>(&mut self, output: &Output<Replica<C, S>>) {
        match output {
            Output::Send { message, .. } => self.message_out(message),
            Output::Write(write) => self.write(write),
            Output::Reply { response, .. } => self.response(response),
            Output::Publish(notice) => self.notice(notice),
            Output::SetTimer(_) | Output::CancelTimer(_) => {}
        }
    }

    /// Counts a received message.
    pub fn message_in<C, S>(&mut self, message: &Message<C, S>) {
        self.received.count(message);
    }

    /// Counts a message sent to another replica.
    pub fn message_out<C, S>(&mut self, message: &Message<C, S>) {
        self.sent.count(message);
    }

    /// Counts the expiry of a timer.
    pub fn timer(&mut self, kind: TimerKind) {
        match kind {
            TimerKind::Election => self.timeouts += 1,
            TimerKind::Resend => self.resends += 1,
            TimerKind::Heartbeat | TimerKind::Capture => {}
        }
    }

    /// Counts a record for the write-ahead log.
    pub fn write<C, S>(&mut self, write: &Write<C, S>) {
        self.writes += 1;
        match write {
            Write::Accept { values, .. } => self.accepted += values.len() as u64,
            Write::Chunk { .. } => self.chunks += 1,
            Write::Snapshot { .. } => self.snapshots += 1,
            Write::Incarnation(_) | Write::Promise(_) | Write::Chosen(_) | Write::Learned { .. } => {}
            Write::Epoch(_) | Write::Known { .. } | Write::Admitted(_) => {}
        }
    }

    /// Counts a disk sync, which made `writes` records durable and released `released` waiting outputs.
    pub fn persisted(&mut self, writes: usize, released: usize) {
        self.synced += writes as u64;
        if released > 0 {
            self.waited += 1;
        }
    }

    /// Counts a published notice.
    pub fn notice<C>(&mut self, notice: &Notice<C>) {
        match notice {
            Notice::Chosen { values, .. } => self.chosen += values.len() as u64,
            Notice::Role(ReplicaRole::Candidate) => self.elections += 1,
            Notice::Role(ReplicaRole::Leader) => self.won += 1,
            Notice::Role(ReplicaRole::Follower) => self.step_downs += 1,
            Notice::Installed { .. } => self.installed += 1,
            Notice::StartedAnew { .. } => self.started_anew += 1,
            Notice::Refused { .. } => self.refused += 1,
            Notice::Stopped | Notice::Admitted => {}
        }
    }

    /// Counts a client's request.
    pub fn request<C>(&mut self, request: &Request<C>) {
        match request {
            Request::Submit(_) => self.submitted += 1,
            Request::Confirm => self.reads += 1,
            Request::Transfer { .. } | Request::Stop => {}
        }
    }

    /// Counts a response to a client.
    pub fn response(&mut self, response: &Response) {
        match response {
            Response::NotLeader { .. } => self.not_leader += 1,
            Response::Queued { .. } => self.queued += 1,
            Response::Full => self.full += 1,
            Response::Confirmed { .. } => self.confirmed += 1,
            Response::Transferred { .. } => self.transferred += 1,
            Response::NotTransferred => self.not_transferred += 1,
            Response::Stopping => {}
        }
    }
}
