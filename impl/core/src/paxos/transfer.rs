//! Leadership transfer: a leader hands over to another replica, on request or because it stops.
//!
//! The leader rejects new commands, finishes those in flight, waits until its successor has caught up, and tells the
//! successor to campaign immediately. No election timeout is needed, and phase 1 finds nothing to repair.
//!
//! The successor has *caught up* when it has reported, by a vote or a catch-up request, that its disk holds every
//! slot from the ballot's *floor* on. The floor is the first slot that the leader's ballot proposes. Slots sent as
//! catch-up count only once the successor reports them, because those messages may be lost. If the report is
//! lost instead, the resend timer asks for it with the last proposal. A leader whose compacted log is empty has none,
//! and cannot hand over to that successor before its next command.
//!
//! The leader does not track the slots below the floor. They were chosen before its term, and the successor may lack
//! some. It then learns them from the promises in its own campaign. If it lacks compacted slots, or more than fit into
//! one message, the others send it catch-up data before they promise, and the campaign takes longer.
//!
//! A stopping leader picks its successor. In an idle cluster, a dead peer has every slot too. So with the quorum check,
//! the leader probes its peers, and picks the first that replies and has caught up.
//!
//! Source: Ongaro, *Consensus: Bridging Theory and Practice* (2014), section 3.10.

use super::message::{Ballot, Chunk, Message, Notice, Payload, ReplicaRole, Response, TimerKind};
use super::state::{Leader, Replica, Role, Transfer};
use quorate_machine::{Effects, NodeId, RequestId};
use std::cmp::Reverse;

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Handles a request to transfer leadership to `to`.
    pub(super) fn transfer(&mut self, id: RequestId, to: NodeId, effects: &mut Effects<Self>) {
        let hint = self.leader();
        let is_other_voter = self.config.members().votes(to) && to != self.id;
        let Role::Leader(leader) = &mut self.role else {
            effects.reply(id, Response::NotLeader { leader: hint });
            return;
        };
        // Without progress records (`peers`), the leader cannot tell when the successor has caught up.
        if !is_other_voter || leader.transfer.is_some() || leader.peers.is_empty() {
            effects.reply(id, Response::NotTransferred);
            return;
        }

        leader.transfer = Some(Transfer { to: Some(to), id: Some(id), is_timeout_now_sent: false });
        // On a leader, the election timer is also the timeout of the transfer.
        effects.set_timer(TimerKind::Election);
        self.hand_over(effects);
    }

    /// Handles a request to stop. A leader first finishes its commands and hands over; any other replica stops now.
    pub(super) fn stop(&mut self, id: RequestId, effects: &mut Effects<Self>) {
        effects.reply(id, Response::Stopping);
        if self.stopped {
            return;
        }

        self.stopped = true;
        self.poll = None;

        if let Role::Leader(leader) = &mut self.role {
            // Unless a transfer is in progress, the successor is picked once the last command is chosen.
            leader.transfer.get_or_insert(Transfer { to: None, id: None, is_timeout_now_sent: false });
            effects.set_timer(TimerKind::Election);
            self.hand_over(effects);
        } else {
            self.step_down(None, effects);
            effects.publish(Notice::Stopped);
        }
    }

    /// Tells the successor to take over, once all commands are chosen and the successor has caught up.
    #[inline]
    pub(super) fn hand_over(&mut self, effects: &mut Effects<Self>) {
        if self.leading().is_some_and(|leader| leader.transfer.is_some()) {
            if self.seeks_successor() {
                self.probe_successors(effects);
            } else {
                self.hand_over_if_finished(effects);
            }
        }
    }

    /// Whether this is a stopping leader that has finished its commands, and waits for a peer's reply to a probe.
    fn seeks_successor(&self) -> bool {
        let Some(Leader { next, queue, transfer: Some(Transfer { to: None, .. }), .. }) = self.leading()
        else {
            return false;
        };
        self.config.quorum_check && *next == self.chosen && queue.is_empty() && self.successor().is_some()
    }

    fn probe_successors(&self, effects: &mut Effects<Self>) {
        let ballot = self.promised();
        for peer in self.peers() {
            effects.send(peer, Message::Probe { ballot, round: 0 });
        }
    }

    /// Hands over to a peer that has replied to a probe, if it has caught up. Only a peer with a vote replies.
    pub(super) fn consider_successor(&mut self, peer: NodeId, ballot: Ballot, effects: &mut Effects<Self>) {
        if self.seeks_successor()
            && ballot == self.promised()
            && self.peers().any(|voter| voter == peer)
            && let Role::Leader(Leader { next, peers, transfer: Some(transfer), .. }) = &mut self.role
            && peers[usize::from(peer.0)].holds == *next
        {
            transfer.to = Some(peer);
            self.hand_over_if_finished(effects);
        }
    }

    /// The slow path of [`Replica::hand_over`]. Once all commands are chosen, it fixes the successor, and sends it `TimeoutNow`
    /// if it has every proposed slot on disk. Without any successor, the leader steps down.
    fn hand_over_if_finished(&mut self, effects: &mut Effects<Self>) {
        let ballot = self.promised();
        let successor = self.successor();
        let Role::Leader(Leader { next, queue, peers, transfer: Some(transfer), .. }) = &mut self.role else {
            return;
        };
        // The slots `chosen..next` are proposed, but not yet chosen.
        if *next > self.chosen || !queue.is_empty() || transfer.is_timeout_now_sent {
            return;
        }
        let Some(to) = transfer.to.or(successor) else {
            self.step_down(None, effects);
            return;
        };

        transfer.to = Some(to);
        if peers[usize::from(to.0)].holds >= *next {
            transfer.is_timeout_now_sent = true;
            effects.send(to, Message::TimeoutNow { ballot });
        }
    }

    /// Sends `TimeoutNow` again when the resend timer fires, because it may have been lost.
    pub(super) fn hand_over_again(&mut self, effects: &mut Effects<Self>) {
        if let Role::Leader(Leader { transfer: Some(transfer), .. }) = &mut self.role {
            transfer.is_timeout_now_sent = false;
            self.hand_over(effects);
        }
    }

    /// The best successor: the peer with the most slots on disk. `None` if there is no peer, or if peers'
    /// progress is not tracked.
    pub(crate) fn successor(&self) -> Option<NodeId> {
        let leader = self.leading().filter(|leader| !leader.peers.is_empty())?;
        self.peers().max_by_key(|peer| (leader.peers[usize::from(peer.0)].holds, Reverse(*peer)))
    }

    /// Abandons a transfer that has timed out. A stopping leader steps down if all its commands are chosen, and
    /// otherwise keeps trying.
    pub(super) fn give_up_transfer(&mut self, effects: &mut Effects<Self>) {
        let chosen = self.chosen();
        let stopped = self.stopped;
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(transfer) = leader.transfer.take() else { return };

        if let Some(id) = transfer.id {
            effects.reply(id, Response::NotTransferred);
        }
        if stopped && leader.next == chosen && leader.queue.is_empty() {
            self.step_down(None, effects);
        } else if stopped {
            // Start over, and pick the successor anew.
            leader.transfer = Some(Transfer { to: None, id: None, is_timeout_now_sent: false });
            effects.set_timer(TimerKind::Election);
        }
    }

    /// Handles `Message::TimeoutNow`: the leader of `ballot` wants this replica to campaign.
    pub(super) fn timeout_now(&mut self, ballot: Ballot, effects: &mut Effects<Self>) {
        if ballot < self.promised() {
            self.reject(ballot.node, effects);
            return;
        }

        self.observe_ballot(ballot, effects);
        if self.standing() == ReplicaRole::Follower {
            self.campaign(effects);
        }
    }
}
