//! Reports, proposing a stop entry, entering a configuration, and catching up with a later one.

use super::durable::{Configuration, Succession};
use super::message::{Message, Report, Statement};
use super::room::AMPLE;
use super::survey::Survey;
use super::{LogMessage, Member, Notice, Stop, Timer, Write};
use crate::paxos::forwarder::IGNORED;
use crate::paxos::server::clients::{ClientId, CommandId, Sequence};
use crate::paxos::server::{Command, Request};
use crate::paxos::{Slot, Value};
use quorate_machine::{Effects, Input, NodeId, Replicated};

/// A stop entry is a command of a client that never has a session, so executing it changes no state.
const NO_CLIENT: CommandId =
    CommandId { client: ClientId(u64::MAX), sequence: Sequence(0), acknowledged: Sequence(0) };

/// A catch-up gives up on its source after this many silent ticks. A chunk takes longer to send than entries do, and
/// another source would have to restart the transfer. On a slow link, so do entries.
const ENTRY_TICKS: u32 = 8;
const CHUNK_TICKS: u32 = 40;

impl<A: Replicated<Command: Stop>> Member<A> {
    pub(super) fn report(&self) -> Report {
        let replica = self.replica();
        // A process whose address has moved can still send, so only it can tell that its vote is of no use.
        let is_deaf = self.history.entered > 0 && replica.leading().is_none() && self.survey.misses_leader();
        Report {
            cluster: self.history.cluster(),
            configuration: self.history.entered,
            disk: replica.durable().epoch,
            votes: replica.is_admitted() && !replica.is_observer() && !is_deaf,
            has_data: replica.durable().end() > self.settings.origin,
            applied: self.server().applied(),
        }
    }

    pub(super) fn report_to_all(&self, effects: &mut Effects<Self>) {
        for peer in self.survey.nodes().filter(|peer| *peer != self.id()) {
            self.send_report(peer, effects);
        }
    }

    /// Sends a report to a peer whose message was dropped, at most once in a tick.
    pub(super) fn alert(&mut self, peer: NodeId, effects: &mut Effects<Self>) {
        if peer != self.id() && self.alerted.insert(peer) {
            self.send_report(peer, effects);
        }
    }

    pub(super) fn tick(&mut self, effects: &mut Effects<Self>) {
        effects.set_timer(Timer::Tick);
        self.survey.tick(&self.settings, self.server().applied(), self.replica().leading().is_some());
        self.readiness.tick();
        self.tick_audit();
        self.tick_room(effects);
        self.alerted.clear();
        self.report_to_all(effects);
        self.send_markers(effects);
        self.propose_change(effects);

        let is_slow = self.has_slow_source || self.replica().durable().partial.is_some();
        self.catch_up.tick(if is_slow { CHUNK_TICKS } else { ENTRY_TICKS });
        self.continue_catch_up(effects);

        if self.history.chosen.is_empty() && !self.replica().is_admitted() {
            self.drive_replica(|replica, effects| replica.introduce(effects), effects);
        }
        self.record_chosen(effects);
    }

    pub(super) fn receive_report(
        &mut self,
        from: NodeId,
        report: Report,
        statement: Option<&Statement>,
        effects: &mut Effects<Self>,
    ) {
        self.note_speaker(from, report);
        if self.history.is_foreign(report.cluster) {
            return self.stop_if_outvoted(effects);
        }

        let is_taken = self.compare(from, statement.map(|statement| &statement.evidence), effects);
        self.audit_report(from, report, effects);
        if !is_taken {
            return;
        }
        self.survey.note_report(from, report, self.history.current());
        self.rooms[usize::from(from.0)] = statement.map_or(AMPLE, |statement| statement.room);

        if report.configuration < self.history.entered {
            // A peer that has a hash takes configurations only after it has compared.
            if statement.is_some() {
                self.alert(from, effects);
            }
            let missed = &self.history.chosen[report.configuration as usize..self.history.entered as usize];
            effects.send(from, Message::Configurations(missed.to_vec()));
        }
    }

    /// Stores the configurations that a peer has entered, and catches up from that peer.
    pub(super) fn receive_configurations(
        &mut self,
        from: NodeId,
        configurations: Vec<(Slot, Configuration)>,
        effects: &mut Effects<Self>,
    ) {
        let Some(&(_, Configuration { cluster, number: latest, .. })) = configurations.last() else { return };
        if self.history.is_foreign(cluster) || !self.shares_history_with(from) {
            return;
        }
        if self.contradicts(&configurations[0]) {
            self.fail(effects);
            return;
        }

        for (first, configuration) in configurations {
            if self.history.is_next(&configuration) {
                self.record(Succession::Chosen(first, configuration), effects);
            }
        }

        // The peer's snapshot may end in any of its configurations, so they must all be known.
        if latest <= self.history.chosen.len() as u64 && !self.catch_up.is_running() {
            self.catch_up.begin(from, latest);
            self.continue_catch_up(effects);
        }
    }

    /// Whether this member is in configuration 0 of another cluster than the one that has chosen this configuration.
    /// Enough empty disks form a second cluster if they cannot reach the first. Catching up would then mix two logs.
    fn contradicts(&self, (first, configuration): &(Slot, Configuration)) -> bool {
        let own = self.report();
        if !self.history.chosen.is_empty()
            || configuration.number != 1
            || configuration.admits(self.id(), own.disk)
        {
            return false;
        }

        // Configuration 1 replaces no disk. A sole voter admits its own, so it forms a cluster even without data.
        let is_committed = own.votes && (own.has_data || self.settings.server.log.replicas == 1);
        let names_another = configuration.disk_of(self.id()).is_some();

        let origin = self.settings.origin;
        let begins_with_stop = matches!(
            self.replica().durable().log.get(origin.0),
            Some((_, Value::Command(Command::Execute { command, .. }))) if command.next().is_some()
        );
        let has_older_data = *first == origin.after(1) && own.has_data && !begins_with_stop;

        (is_committed && names_another) || has_older_data
    }

    /// Whether a peer that is no longer the source of the catch-up sends just what this member lacks next. Only data can show
    /// that a link is slow and not dead, because the peer's reports wait behind it.
    pub(super) fn is_late_answer(&self, from: NodeId, configuration: u64, message: &LogMessage<A>) -> bool {
        let is_known_successor =
            (self.history.entered + 1..=self.history.chosen.len() as u64).contains(&configuration);
        is_known_successor && !self.catch_up.is_from(from) && self.replica().needs_next(message)
    }

    fn continue_catch_up(&mut self, effects: &mut Effects<Self>) {
        if let Some(source) = self.catch_up.source(self.history.entered) {
            self.drive_replica(|replica, effects| replica.ask_successor(source, effects), effects);
        }
    }

    /// Proposes a stop entry if this member leads and one is due, at most once with each ballot.
    pub(super) fn propose_change(&mut self, effects: &mut Effects<Self>) {
        let Some((_, next_slot)) = self.replica().proposed() else { return };
        let ballot = self.replica().promised();
        if self.stopping_ballot == Some(ballot) || self.is_alone() {
            return;
        }

        self.survey.note_report(self.id(), self.report(), self.history.current());
        let disk = self.replica().durable();
        let first_disk = |node| disk.known.get(&node).copied();
        let next = match self.history.current() {
            Some(current) => self.survey.replacement(&self.settings, current),
            None if next_slot == self.settings.origin => {
                self.survey.founding(&self.settings, disk.epoch, first_disk)
            }
            None => self.survey.upgrade(&self.settings, disk.epoch, first_disk),
        };

        if let Some(next) = next
            && self.replica().admit(1).is_ok()
        {
            self.stopping_ballot = Some(ballot);
            let request = Request::Execute { stamp: NO_CLIENT, command: A::Command::stop(next) };
            self.drive_server(Input::Request { id: IGNORED, request }, effects);
        }
    }

    /// Enters the latest configuration that has begun within the executed slots, unless this member is in it.
    /// `stop` is the stop entry at which execution has just halted, if any.
    pub(super) fn enter_if_due(&mut self, stop: Option<Configuration>, effects: &mut Effects<Self>) {
        let upto = self.server().applied();
        if let Some(next) = stop.filter(|next| self.history.is_next(next)) {
            self.record(Succession::Chosen(upto, next), effects);
        }
        let number = self.history.deciding(upto);
        if number <= self.history.entered {
            return;
        }

        let (_, next) = self.history.chosen[number as usize - 1].clone();
        let admitted = next.admits(self.id(), self.replica().durable().epoch);
        self.record(Succession::Entered { number, upto, admitted }, effects);
        self.survey = Survey::new(&self.settings, upto);
        self.stopping_ballot = None;
        self.has_slow_source &= number < self.history.chosen.len() as u64;
        self.term_ballot = None;

        // The leader campaigns at once, so that commands need not wait for an election timeout.
        let was_leader = self.replica().leading().is_some();
        self.forwarder.server_mut().succeed(next.quorums, admitted);
        self.forwarder.start_over(&mut self.effects);
        self.report_to_all(effects);
        effects.publish(Notice::Entered(next));

        let campaign = |replica: &mut super::LogOf<A>, effects: &mut Effects<_>| {
            if was_leader {
                replica.campaign(effects);
            }
        };
        self.drive_replica(campaign, effects);
        self.continue_catch_up(effects);
    }

    fn record(&mut self, record: Succession, effects: &mut Effects<Self>) {
        self.history.apply(&record);
        effects.persist(Write::Succession(record));
    }
}
