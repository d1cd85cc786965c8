//! What can happen instead of the default event.

use super::Kernel;
use super::delay::Delay;
use super::events::{Event, Work};
use super::net::{Body, Errno};
use super::sectors::PAGE;
use super::threads::{DEAD, Job, State, ThreadId};
use crate::simulation::run::{Bytes, Cut, Deviation, Failure, Fault, HostId, Millis, Names, Site, Wait};
use std::hash::Hash;
use std::mem::discriminant;

/// A moment within a file operation.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Moment {
    BeforeChange,
    BeforeWrite {
        start: u64,
        length: usize,
    },
    BeforeSync,
    /// A part of the call is done, so it cannot be repeated.
    Within,
    BeforeRead,
}

impl Kernel {
    /// Passes a place at which the plan has no deviation. It offers the `possible` ones to a search, or lets
    /// the guide take one. `subject` tells the place from others, and `describe` gives a host and a label.
    fn branch(
        &mut self,
        site: Site,
        subject: impl Hash,
        possible: impl FnOnce(&mut Kernel) -> Vec<Deviation>,
        describe: impl Fn(&Kernel, Deviation) -> (Option<HostId>, String),
    ) -> Option<Deviation> {
        if self.journal.consult(site, subject) {
            let possible = possible(self);
            return self.journal.improvise(possible);
        }

        let place = self.journal.place().filter(|_| !self.journal.is_guided())?;
        for deviation in possible(self) {
            let (host, label) =
                if self.journal.has_labels() { describe(self, deviation) } else { (None, String::new()) };
            self.journal.offer(place, deviation, host, || label);
        }
        None
    }

    /// The place before the first of the enabled `events`.
    pub(super) fn step_point(&mut self, events: &[Event]) -> Option<Deviation> {
        let (site, source) = match events[0] {
            Event::Start(_) => return None,
            Event::Deliver(index) => {
                let packet = &self.net.flight[index];
                (Site::Packet, (packet.route.from, packet.body.head()))
            }
            Event::Thread(id) => (Site::Thread, (self.threads.all[id].number, 0)),
            _ => (Site::Other, (0, 0)),
        };
        let was_delayed = self.delay_of(events[0]).is_some_and(|delay| delay.cause.is_some());
        let subject = (discriminant(&events[0]), self.host_of(events[0]), source, was_delayed);

        let describe = |kernel: &Kernel, deviation| {
            let host = match deviation {
                Deviation::Kill(host) | Deviation::PowerCut(host, ..) => Some(host),
                Deviation::First(index) => kernel.host_of(events[index]),
                Deviation::Partition(..) => None,
                _ => kernel.host_of(events[0]),
            };
            (host, kernel.deviation_label(deviation, events))
        };
        self.branch(site, subject, |kernel| kernel.step_deviations(events), describe)
    }

    fn step_deviations(&mut self, events: &[Event]) -> Vec<Deviation> {
        let has_rivals = events.len() > 1;
        let mut deviations: Vec<Deviation> = (1..events.len()).map(Deviation::First).collect();
        deviations.extend(self.waits(events[0], has_rivals).into_iter().map(Deviation::Delay));

        if let Some(host) = self.host_of(events[0]).filter(|host| self.hosts[*host].can_run(self.now)) {
            if has_rivals || self.net.flight.len() > 1 {
                deviations.push(Deviation::Stall(host));
            }
            if self.journal.allows(Fault::Pause) {
                deviations
                    .extend(self.durations(self.now).into_iter().map(|time| Deviation::Pause(host, time)));
            }
        }
        if let Event::Deliver(index) = events[0] {
            deviations.extend(self.packet_deviations(index));
            deviations.extend(self.partitions(index));
        }
        for host in 0..self.hosts.len() {
            deviations.extend(self.crashes(host));
        }
        deviations
    }

    fn delay_of(&mut self, event: Event) -> Option<&mut Delay> {
        match event {
            Event::Deliver(index) => Some(&mut self.net.flight[index].delay),
            Event::Thread(id) => match &mut self.threads.all[id].state {
                State::Ready(delay) => Some(delay),
                _ => None,
            },
            Event::Restart(host) => self.hosts[host].restart.as_mut(),
            _ => None,
        }
    }

    fn waits(&mut self, event: Event, has_rivals: bool) -> Vec<Wait> {
        let mut waits = Vec::new();
        let Some(delay) = self.delay_of(event).copied() else { return waits };
        if has_rivals {
            waits.push(Wait::Quiet);
        }
        let may_be_slow = match event {
            Event::Thread(id) => self.threads.all[id].may_be_slow,
            _ => true,
        };
        if may_be_slow && self.awaits_clients() && !matches!(delay.cause, Some(Wait::For(_))) {
            let may_have_timer = has_rivals || self.next_timer().is_some();
            if may_have_timer && delay.since + self.settings.longest_timer_wait() > self.now {
                waits.push(Wait::Timer);
            }
            waits.extend(self.durations(delay.since).into_iter().map(Wait::For));
        }
        waits
    }

    /// The longest delay, and those of its halvings that outlast a pending timer; shortest first.
    ///
    /// For every timeout, one of them is long enough to trigger it once, and too short to trigger it twice. The
    /// wait for the next timer is not enough, because that timer may be an unrelated one.
    fn durations(&mut self, since: Millis) -> Vec<Millis> {
        let next = self.next_timer().into_iter().chain(self.next_release()).min();
        let mut durations = Vec::new();
        let mut duration = self.settings.longest_delay();
        while since + duration > self.now {
            durations.insert(0, duration);
            if duration == 1 || next.is_none_or(|next| since + duration.div_ceil(2) < next) {
                break;
            }
            duration = duration.div_ceil(2);
        }
        durations
    }

    fn packet_deviations(&self, index: usize) -> Vec<Deviation> {
        let packet = &self.net.flight[index];
        let reset = (!packet.route.is_unix()).then_some(Deviation::Reset);
        match &packet.body {
            Body::Data(bytes) if bytes.len() > 1 => {
                let mut lengths = vec![1, bytes.len() / 2, bytes.len() - 1];
                lengths.dedup();
                lengths.into_iter().map(Deviation::Split).chain(reset).collect()
            }
            Body::Syn | Body::SynAck | Body::Data(_) | Body::Fin => Vec::from_iter(reset),
            Body::Datagram(_) => vec![Deviation::Lose, Deviation::Duplicate],
            Body::Unreachable => vec![Deviation::Lose],
            Body::Rst => Vec::new(),
        }
    }

    /// A partition begins just before the first packet that it stops.
    fn partitions(&mut self, index: usize) -> Vec<Deviation> {
        let route = self.net.flight[index].route;
        if route.from == route.to || route.is_unix() || !self.journal.allows(Fault::Partition) {
            return Vec::new();
        }

        let ends = [route.from, route.to];
        let mut cuts = vec![Cut::Link(route.from, route.to)];
        if self.hosts.len() > 2 {
            cuts.extend(ends.map(Cut::FromAll));
        }
        let servers = self.hosts.iter().filter(|host| !host.is_client()).count();
        if servers > 2 && ends.iter().all(|end| !self.hosts[*end].is_client()) {
            cuts.extend(ends.map(Cut::FromServers));
        }

        let durations = self.durations(self.now).into_iter();
        durations
            .flat_map(|duration| cuts.iter().map(move |cut| Deviation::Partition(*cut, duration)))
            .collect()
    }

    fn crashes(&mut self, host: HostId) -> Vec<Deviation> {
        let is_up = self.hosts[host].is_up();
        if self.hosts[host].is_client() || !(is_up || self.hosts[host].has_exited_for_good()) {
            return Vec::new();
        }

        let mut crashes = Vec::from_iter(is_up.then_some(Deviation::Kill(host)));
        if self.journal.allows(Fault::PowerCut) {
            let losses = self.on_disks(|disks| disks.distinct_losses(host));
            // Unsynced data outlives its process. The first outcome loses nothing.
            if is_up || losses.len() > 1 {
                crashes
                    .extend(losses.into_iter().map(|(names, bytes)| Deviation::PowerCut(host, names, bytes)));
            }
        }
        crashes
    }

    pub(super) fn deviate(&mut self, deviation: Deviation, events: &[Event]) -> Work {
        let label = self.deviation_label(deviation, events);
        if self.journal.has_labels() {
            self.journal.diagram.label.clone_from(&label);
        }
        self.journal.last_deviation = Some(label);
        match (deviation, events[0]) {
            (Deviation::First(index), _) => self.agenda.forced = Some(events[index]),
            (Deviation::Delay(wait), event) => {
                let longest = self.settings.longest_timer_wait();
                self.delay_of(event).expect("expected an event that can wait").extend(wait, longest);
            }
            (Deviation::Stall(host), _) => self.hosts[host].process.is_stalled = true,
            (Deviation::Pause(host, duration), _) => {
                self.hosts[host].process.paused_until = self.now + duration
            }
            (Deviation::Split(length), Event::Deliver(index)) => {
                self.agenda.forced = Some(Event::DeliverPart(index, length));
            }
            (Deviation::Duplicate, Event::Deliver(index)) => {
                self.agenda.forced = Some(Event::DeliverCopy(index))
            }
            (Deviation::Lose, Event::Deliver(index)) => self.net.lose(index),
            (Deviation::Reset, Event::Deliver(index)) => self.net.break_connection(index),
            (Deviation::Partition(cut, duration), _) => {
                self.agenda.partitions.push((cut, self.now + duration))
            }
            (Deviation::Kill(host) | Deviation::PowerCut(host, ..), _) => {
                if matches!(deviation, Deviation::PowerCut(..)) {
                    self.lose_unsent_packets(host);
                }
                let event = self.crash(deviation);
                return self.take(event);
            }
            _ => unreachable!("the digest covers the events"),
        }
        Work::Nothing
    }

    /// A place in the middle of a poll or of a thread's turn. `when` begins the label of each deviation.
    fn point(
        &mut self,
        site: Site,
        subject: impl Hash,
        when: &str,
        possible: impl FnOnce(&mut Kernel) -> Vec<Deviation>,
    ) -> Option<Deviation> {
        let planned = match site {
            Site::Call => self.journal.next_call(),
            Site::Listing => self.journal.next_listing(),
            _ => self.journal.next_point(),
        };
        let label =
            |kernel: &Kernel, deviation| format!("{when}, {}", kernel.deviation_label(deviation, &[]));
        let describe = |kernel: &Kernel, deviation| (kernel.current, label(kernel, deviation));
        let deviation = planned.or_else(|| self.branch(site, (self.current, subject), possible, describe))?;
        // A replay that differs may find a poll's deviation here, which has no such label.
        if deviation == Deviation::Yield || deviation.fault().is_some() {
            self.journal.last_deviation = Some(label(self, deviation));
        }
        Some(deviation)
    }

    /// The place of a read or a wake.
    pub(super) fn call_point(
        &mut self,
        when: &str,
        possible: impl FnOnce(&mut Kernel) -> Vec<Deviation>,
    ) -> Option<Deviation> {
        self.point(Site::Call, when, when, possible)
    }

    /// Lets the running host crash, or the thread step aside. What the host has sent still arrives. Returns a
    /// deviation that makes the operation fail.
    pub(super) fn file_point(&mut self, moment: Moment, when: &str) -> Result<Option<Deviation>, Errno> {
        self.collect_panic();
        self.alive()?;
        let Some(host) = self.current else { return Ok(None) };
        let is_guarded = self.threads.current().holds_static_lock && moment != Moment::BeforeRead;
        self.journal.run.features.has_guarded_change |= is_guarded;

        let possible = |kernel: &mut Kernel| kernel.file_deviations(host, moment);
        match self.point(Site::File, discriminant(&moment), when, possible) {
            Some(crash @ (Deviation::Kill(_) | Deviation::PowerCut(..))) => {
                self.agenda.forced = Some(self.crash(crash));
                Err(DEAD)
            }
            Some(Deviation::Yield) => Err(self.step_aside()),
            Some(
                fault @ (Deviation::FailCall
                | Deviation::FailRead
                | Deviation::FailHalf
                | Deviation::FillDisk(_)
                | Deviation::KillInWrite(..)),
            ) => Ok(Some(fault)),
            Some(_) => Err(self.diverge()),
            None => self.alive().map(|()| None),
        }
    }

    fn file_deviations(&mut self, host: HostId, moment: Moment) -> Vec<Deviation> {
        // A crash or a switch here would have the same effect as one before the next change.
        if moment == Moment::BeforeRead {
            return vec![Deviation::FailRead];
        }

        let mut deviations =
            if self.threads.current().holds_static_lock { Vec::new() } else { self.crashes(host) };
        if moment != Moment::Within && (self.may_yield() || self.may_yield_to_host()) {
            deviations.push(Deviation::Yield);
        }
        if self.hosts[host].is_client() {
            return deviations;
        }

        match moment {
            Moment::BeforeSync => deviations.push(Deviation::FailCall),
            Moment::BeforeWrite { start, length } => {
                deviations.extend(self.kills_in_write(host, start, length));
                deviations.push(Deviation::FailCall);
                deviations.extend((length > 1).then_some(Deviation::FailHalf));
                if self.journal.allows(Fault::FullDisk) && self.hosts[host].full_until <= self.now {
                    deviations.extend(self.durations(self.now).into_iter().map(Deviation::FillDisk));
                }
            }
            Moment::BeforeChange | Moment::Within | Moment::BeforeRead => {}
        }
        deviations
    }

    /// Linux copies a write page by page, and looks for a fatal signal in between. This offers the first, a middle and
    /// the last of those moments.
    fn kills_in_write(&self, host: HostId, start: u64, length: usize) -> Vec<Deviation> {
        let first = start / PAGE + 1;
        let last = (start + length as u64).saturating_sub(1) / PAGE;
        let may_fail = self.hosts[host].process.fails_next_write || self.has_full_disk();
        if first > last || may_fail || self.threads.current().holds_static_lock {
            return Vec::new();
        }

        let mut pages = vec![first, first.midpoint(last), last];
        pages.dedup();
        pages.into_iter().map(|page| Deviation::KillInWrite(host, (page * PAGE - start) as usize)).collect()
    }

    /// Whether anything could overtake the running thread. A poll gives way only to threads.
    pub(super) fn may_yield(&self) -> bool {
        let rivals = if self.threads.current().job == Job::Runtime {
            self.thread_turns()
        } else {
            self.enabled_events()
        };
        !rivals.is_empty() && !self.threads.current().holds_static_lock
    }

    /// Whether another host could overtake the running thread: one that is about to start, or one with an event.
    fn may_yield_to_host(&self) -> bool {
        let is_of_other_host = |event: &Event| self.host_of(*event) != self.current;
        let has_rival = || self.is_any_host_due() || self.enabled_events().iter().any(is_of_other_host);
        !self.threads.current().holds_static_lock && has_rival()
    }

    /// Lets a thread that it has just started or woken overtake the running one.
    pub(crate) fn thread_point(&mut self, when: &str) -> Result<(), Errno> {
        // Tasks are preempted by other means.
        let thread = self.threads.current();
        if self.alive().is_err() || thread.host.is_none() || thread.job == Job::Runtime {
            return Ok(());
        }
        let possible = Vec::from_iter((!thread.holds_static_lock).then_some(Deviation::Yield));
        match self.point(Site::Other, when, when, |_| possible) {
            Some(Deviation::Yield) => Err(self.step_aside()),
            Some(_) => Err(self.diverge()),
            None => Ok(()),
        }
    }

    /// Which of the `waiters` a wake of one thread reaches, if not the first. The threads of a pool are all alike.
    pub(super) fn wake_point(&mut self, waiters: &[ThreadId]) -> Option<ThreadId> {
        let are_alike = waiters.iter().all(|id| self.threads.all[*id].is_idle);
        if waiters.len() < 2 || are_alike || self.alive().is_err() || self.threads.current().host.is_none() {
            return None;
        }

        let possible = |_: &mut Kernel| waiters[1..].iter().copied().map(Deviation::Wake).collect();
        match self.call_point("when it wakes one of several threads", possible)? {
            Deviation::Wake(id) if waiters.contains(&id) => return Some(id),
            _ => self.diverge(),
        };
        None
    }

    /// Whether the order of the entries of `directory` is reversed from this listing on.
    pub(super) fn listing_point(&mut self, directory: &str) -> bool {
        let when = format!("when it lists {directory}");
        match self.point(Site::Listing, &when, &when, |_| vec![Deviation::Reverse]) {
            Some(Deviation::Reverse) => return true,
            Some(_) => self.diverge(),
            None => return false,
        };
        false
    }

    /// What survives a power cut that a client causes, if that is more than what was synced.
    pub(super) fn outage_point(&mut self, host: HostId) -> Option<(Names, Bytes)> {
        let possible = |kernel: &mut Kernel| {
            let losses = kernel.on_disks(|disks| disks.distinct_losses(host));
            // The first one loses nothing, so a disk with no other has nothing to lose.
            let others =
                losses.iter().filter(|loss| losses.len() > 1 && **loss != (Names::Lost, Bytes::Lost));
            others.map(|(names, bytes)| Deviation::Survive(*names, *bytes)).collect()
        };
        let when = format!("when it cuts the power of {}", self.hosts[host].name);
        match self.point(Site::Outage, host, &when, possible)? {
            Deviation::Survive(names, bytes) => return Some((names, bytes)),
            _ => self.diverge(),
        };
        None
    }

    /// The plan has a deviation here that is not possible here.
    pub(super) fn diverge(&mut self) -> Errno {
        self.journal.fail(Failure::nondeterminism());
        DEAD
    }
}
