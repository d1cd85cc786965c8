//! The behaviour of a quarantined node. It does not vote, serve clients or learn new entries, so its state is
//! preserved for an operator to save. It still answers audit statements and requests to list the members.

use crate::node::message::{Peer, PeerMessage};
use crate::node::{CatalogReply, Fault, Message, Node, Notice, Request, Timer, Write};
use crate::paxos;
use quorate_machine::{Effects, Input, Machine, NodeId};

impl Node {
    /// The reason why this node is quarantined, if it is.
    pub fn fault(&self) -> Option<Fault> {
        self.fault
    }

    /// Quarantines this node, and closes its client connections. If the node is already quarantined, the
    /// original reason is kept, and `fault` is ignored.
    pub(in crate::node) fn quarantine(&mut self, fault: Fault, effects: &mut Effects<Node>) {
        if self.fault.is_some() {
            return;
        }

        self.fault = Some(fault);
        self.close_all(effects);
        self.heartbeats.stop(effects);
        effects.publish(Notice::Quarantined(fault));
    }

    /// Makes a quarantined node step down, and persists its commit position and the reason for the quarantine
    /// (`fault`). A restart then neither loses executed entries nor ends the quarantine. The reason is not
    /// persisted while the cluster can still be downgraded to a release that reads only log format 0, because
    /// such a release could not read that record.
    pub(in crate::node) fn record_fault(&mut self, fault: Fault, effects: &mut Effects<Node>) {
        self.replica.step_down(None, &mut self.from_log);
        self.replica.record_chosen(&mut self.from_log);
        self.drain_log(effects);

        if self.state.format() > 0 || self.config.is_new_cluster {
            self.deferred.persist(Write::Quarantined(fault));
        }
    }

    pub(in crate::node) fn handle_quarantined(
        &mut self,
        fault: Fault,
        input: Input<Node>,
        effects: &mut Effects<Node>,
    ) {
        match input {
            Input::Start => {
                // Replay the log to rebuild the state, but discard the resulting writes, so that the disk
                // stays unchanged.
                self.replica.handle(Input::Start, &mut self.from_log);
                self.drain_log(effects);
                self.deferred = Effects::default();

                effects.set_timer(Timer::Tick);
                effects.publish(Notice::Quarantined(fault));
            }
            Input::Timer(Timer::Tick) => {
                self.now += 1;
                effects.set_timer(Timer::Tick);
                self.tick_audit();
            }
            Input::Message { from, message } => self.receive_quarantined(from, message, effects),
            Input::Request { request: Request::PeerFormat(peer, format), .. } => {
                self.note_format(peer, format)
            }
            Input::Request { request: Request::Stop, .. } => {
                effects.publish(Notice::Log(paxos::Notice::Stopped))
            }
            Input::Timer(_) | Input::Request { .. } => {}
        }

        self.advance_requests(effects);
    }

    fn receive_quarantined(&mut self, from: NodeId, message: Message, effects: &mut Effects<Node>) {
        match message {
            Message::Peer(PeerMessage(Peer::Statement(statement))) => {
                self.receive_statement(from, *statement, effects)
            }
            // Members poll each other for their progress in the log. A quarantined node accepts replies to
            // its own polls. It ignores the polls of other nodes, so that no membership change counts it as
            // available.
            Message::Peer(PeerMessage(Peer::Report(report))) if report.is_reply => {
                self.record_reply(from, &report)
            }
            Message::MembershipCall(connection, request) => self.call_cluster(connection, *request, effects),
            Message::Closed(connection) => self.cluster.cancel(connection),
            Message::Connect(connection, _) => effects.send(connection.client, Message::Closed(connection)),
            Message::CatalogCall(connection, _) => {
                effects.send(connection.client, Message::CatalogReply(connection, CatalogReply::Interrupted));
            }
            _ => {}
        }
    }
}
