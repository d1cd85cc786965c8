//! The default run: which events are enabled, their order, and what each does.

use super::Kernel;
use super::delay::Delay;
use super::host::{Host, Status};
use super::net::{Body, Packet};
use super::turns::Turns;
use crate::simulation::run::{Cut, Deviation, Failure, Fault, HostId, Millis, Wait, seconds};

/// After this many steps without a pause, each takes a millisecond. Otherwise a loop that retries without
/// sleeping would stop the clock.
const BUSY_STEPS: u64 = 1_000;

/// A run with more steps and polls than this counts as a livelock.
const MAX_PROGRESS: u64 = 2_000_000;

/// Packets and partitions are named by their index.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Event {
    Start(HostId),
    Restart(HostId),
    Die(HostId),
    Timer(HostId),
    Resume(HostId),
    Jobs(HostId),
    Deliver(usize),
    DeliverPart(usize, usize),
    DeliverCopy(usize),
    Heal(usize),
    /// Nothing happens, but a server could crash before the clock jumps.
    Idle,
}

/// What the scheduler must do in a step.
#[derive(Clone, Copy)]
pub(crate) enum Work {
    Nothing,
    Start(HostId),
    Tasks(HostId),
    Jobs(HostId),
    Stop(HostId),
}

#[derive(Default)]
pub(super) struct Agenda {
    /// The event that a deviation has chosen for the next step.
    pub(super) forced: Option<Event>,
    /// Each partition, with its end.
    pub(super) partitions: Vec<(Cut, Millis)>,
    /// Whether a packet or a file has changed since the last [`Event::Idle`].
    pub(super) has_changed: bool,
    taken: Option<Event>,
    is_timer_due: bool,
    steps_without_pause: u64,
    /// The end of the last delay or fault.
    calm_since: Millis,
}

impl Kernel {
    /// Takes the next event or deviation. Returns `None` at the end of the run.
    pub(crate) fn begin_step(&mut self) -> Option<Work> {
        if self.journal.run.failure.is_some() {
            return None;
        }
        self.current = None;
        self.turns = Turns::default();
        self.progress += 1;

        let forced = self.agenda.forced.take();
        let events = match forced {
            Some(event) => vec![event],
            None => self.await_events()?,
        };
        self.journal.observe((self.now, &events));

        if let Some(deviation) = self.journal.next_step() {
            self.agenda.calm_since = self.now;
            return Some(self.deviate(deviation, &events));
        }
        if forced.is_none() {
            self.offer_deviations(&events);
        }
        Some(self.take(events[0]))
    }

    /// Lets time pass until an event is enabled.
    fn await_events(&mut self) -> Option<Vec<Event>> {
        self.agenda.steps_without_pause += 1;
        if self.is_busy() {
            if !self.awaits_clients() && self.agenda.steps_without_pause > 2 * BUSY_STEPS {
                return None;
            }
            self.resume_one();
            self.pass_time(self.now + 1)?;
        }

        loop {
            if let Some(host) = self.next_to_start() {
                return Some(vec![Event::Start(host)]);
            }
            let events = self.enabled_events();
            if !events.is_empty() {
                return Some(events);
            }
            if self.resume_one() {
                continue;
            }
            let may_crash =
                self.settings.budget(Fault::Kill) > 0 || self.settings.budget(Fault::PowerCut) > 0;
            if std::mem::take(&mut self.agenda.has_changed) && may_crash {
                return Some(vec![Event::Idle]);
            }

            self.agenda.steps_without_pause = 0;
            if !self.awaits_clients() {
                self.hurry()?;
            } else if let Some(time) = self.next_timer().into_iter().chain(self.next_release()).min() {
                self.pass_time(time)?;
            } else {
                return self.give_up("every task waits, and no packet or timer is pending");
            }
        }
    }

    fn is_busy(&self) -> bool {
        self.agenda.steps_without_pause > BUSY_STEPS
    }

    pub(super) fn awaits_clients(&self) -> bool {
        self.hosts.iter().any(Host::is_awaited)
    }

    fn have_clients_started(&self) -> bool {
        self.hosts.iter().any(|host| host.is_client() && host.status != Status::New)
    }

    /// The clients wait for the servers' first blocking jobs, because those often precede `bind`.
    fn next_to_start(&self) -> Option<HostId> {
        let is_new = |host: &Host| host.status == Status::New;
        let first = self.hosts.iter().position(is_new)?;
        let server = self.hosts.iter().position(|host| is_new(host) && !host.is_client());

        let is_starting = |host: &Host| {
            let process = &host.process;
            host.restart.is_some()
                || process.is_woken
                || process.is_stalled
                || !process.batches.is_empty()
                || !process.preempted.is_empty()
        };
        let may_start = self.have_clients_started() || self.is_busy() || !self.hosts.iter().any(is_starting);
        server.or(may_start.then_some(first))
    }

    /// The enabled events. The first is the default.
    fn enabled_events(&self) -> Vec<Event> {
        let mut events = Vec::new();
        let mut jobs = Vec::new();
        events.extend(self.agenda.partitions.iter().position(|(_, end)| *end <= self.now).map(Event::Heal));

        for (id, host) in self.hosts.iter().enumerate() {
            if host.restart.is_some_and(|restart| restart.is_over(self.now)) {
                events.push(Event::Restart(id));
            }
            if !host.can_run() {
                continue;
            }
            if self.is_timer_due(id) {
                events.push(Event::Timer(id));
            } else if host.process.is_woken || self.has_ready_sockets(id) {
                events.push(Event::Resume(id));
            }
            if host.process.batches.front().is_some_and(|batch| batch.is_over(self.now)) {
                jobs.push(Event::Jobs(id));
            }
        }

        // A disk is slower than the network, so one power cut exposes a reply that does not wait for its sync.
        if self.is_busy() || !self.have_clients_started() {
            events.append(&mut jobs);
        }
        for (index, packet) in self.net.flight.iter().enumerate() {
            if packet.delay.is_over(self.now) && self.net.is_in_turn(index) && !self.is_blocked(packet) {
                events.push(Event::Deliver(index));
            }
        }
        events.append(&mut jobs);
        events
    }

    #[cfg(tokio_unstable)]
    pub(crate) fn has_pending_events(&self) -> bool {
        let is_own = |event: &Event| matches!(event, Event::Timer(host) if Some(*host) == self.current);
        self.enabled_events().iter().any(|event| !is_own(event))
            || self.hosts.iter().any(|host| host.status == Status::New || host.process.has_new_jobs)
    }

    fn is_timer_due(&self, host: HostId) -> bool {
        self.hosts[host].process.timer.is_some_and(|timer| timer <= self.now)
    }

    fn is_blocked(&self, packet: &Packet) -> bool {
        let ends = [packet.route.from, packet.route.to];
        let separates = |cut: Cut| match cut {
            Cut::Link(one, other) => ends.contains(&one) && ends.contains(&other),
            Cut::FromAll(host) => ends.contains(&host),
            Cut::FromServers(host) => {
                ends.contains(&host) && ends.iter().all(|end| !self.hosts[*end].is_client())
            }
        };
        self.hosts[packet.route.to].status == Status::PoweredOff
            || ends[0] != ends[1] && self.agenda.partitions.iter().any(|(cut, _)| separates(*cut))
    }

    fn delays(&mut self) -> impl Iterator<Item = &mut Delay> {
        let hosts =
            self.hosts.iter_mut().flat_map(|host| host.process.batches.iter_mut().chain(&mut host.restart));
        self.net.flight.iter_mut().map(|packet| &mut packet.delay).chain(hosts)
    }

    /// Releases one thing that waits for all other events. Returns whether there was one.
    fn resume_one(&mut self) -> bool {
        if self.delays().any(|delay| std::mem::take(&mut delay.waits_for_quiet)) {
            return true;
        }
        for host in &mut self.hosts {
            let process = &mut host.process;
            if std::mem::take(&mut process.is_stalled) || process.preempted.pop().is_some() {
                process.is_woken = true;
                return true;
            }
        }
        false
    }

    pub(super) fn next_timer(&self) -> Option<Millis> {
        self.hosts.iter().filter_map(|host| host.process.timer).min()
    }

    /// The next end of a delay, a downtime or a partition.
    pub(super) fn next_release(&mut self) -> Option<Millis> {
        let now = self.now;
        let healing = self.agenda.partitions.iter().map(|(_, end)| *end).min();
        self.delays().map(|delay| delay.until).chain(healing).filter(|time| *time > now).min()
    }

    /// Ends all delays at once, since no client is left to wait for them. Returns `None` if there is none.
    fn hurry(&mut self) -> Option<()> {
        self.next_release()?;
        for delay in self.delays() {
            delay.until = 0;
        }
        for (_, end) in &mut self.agenda.partitions {
            *end = 0;
        }
        Some(())
    }

    fn pass_time(&mut self, time: Millis) -> Option<()> {
        if self.next_release().is_some() {
            self.agenda.calm_since = time;
        }
        let limit = self.settings.time_limit;
        if self.awaits_clients() && time > self.agenda.calm_since + limit {
            return self.give_up(&format!("the `time_limit` of {} is over", seconds(limit)));
        }
        if self.awaits_clients() && self.progress > MAX_PROGRESS {
            if self.next_release().is_some() {
                self.stop_check("takes too many steps during one delay", "lower `max_delay`");
            }
            return self.give_up(&format!("the run has taken {MAX_PROGRESS} steps and polls"));
        }
        self.advance_to(time);
        Some(())
    }

    fn give_up<T>(&mut self, reason: &str) -> Option<T> {
        self.current = self.hosts.iter().position(Host::is_awaited);
        self.journal.fail(Failure::Unfinished(format!("{} never finishes: {reason}", self.caller())));
        None
    }

    pub(super) fn host_of(&self, event: Event) -> Option<HostId> {
        match event {
            Event::Start(host) | Event::Restart(host) | Event::Die(host) => Some(host),
            Event::Timer(host) | Event::Resume(host) | Event::Jobs(host) => Some(host),
            Event::Deliver(index) | Event::DeliverPart(index, _) | Event::DeliverCopy(index) => {
                Some(self.net.flight[index].route.to)
            }
            Event::Heal(_) | Event::Idle => None,
        }
    }

    pub(super) fn take(&mut self, event: Event) -> Work {
        self.current = self.host_of(event);
        self.agenda.taken = Some(event);
        self.agenda.is_timer_due = self.current.is_some_and(|host| self.is_timer_due(host));
        if self.journal.has_labels() {
            self.draw_event(event);
        }

        match event {
            Event::Start(id) | Event::Restart(id) => {
                let host = &mut self.hosts[id];
                host.status = Status::Up;
                host.restart = None;
                host.starts += 1;
                return Work::Start(id);
            }
            Event::Die(host) => {
                // The sockets close first, so that destructors cannot say goodbye.
                let is_silent = matches!(self.hosts[host].status, Status::Dying(Deviation::PowerCut(..)));
                self.net.crash(host, is_silent);
                self.forget_descriptors(host);
                self.disks.unlock_all(host);
                return Work::Stop(host);
            }
            Event::Timer(host) | Event::Resume(host) => return Work::Tasks(host),
            Event::Jobs(host) => {
                self.hosts[host].process.batches.pop_front();
                return Work::Jobs(host);
            }
            Event::Deliver(index) => self.net.deliver(index),
            Event::DeliverPart(index, length) => self.net.deliver_part(index, length),
            Event::DeliverCopy(index) => self.net.deliver_copy(index),
            Event::Heal(index) => drop(self.agenda.partitions.remove(index)),
            Event::Idle => {}
        }
        let reader = self.current.filter(|host| self.hosts[*host].can_run() && self.has_ready_sockets(*host));
        reader.map_or(Work::Nothing, Work::Tasks)
    }

    pub(crate) fn end_step(&mut self) {
        self.collect_panic();
        match self.agenda.taken.take() {
            Some(Event::Timer(_) | Event::Resume(_)) if self.turns.polls == 0 => {
                return self.journal.discard_step();
            }
            Some(Event::Die(host)) => self.bury(host),
            Some(Event::Deliver(_)) => self.agenda.has_changed = true,
            _ => {}
        }
        if self.agenda.is_timer_due && self.turns.polls > 0 {
            for delay in self.delays().filter(|delay| delay.cause == Some(Wait::Timer)) {
                delay.until = 0;
            }
        }

        for packet in self.net.unsealed() {
            self.journal.observe((packet.route, &packet.body));
        }
        if self.journal.has_labels() {
            self.draw_sends();
        }
        self.net.seal();
        for index in (0..self.net.flight.len()).rev() {
            let packet = &self.net.flight[index];
            if matches!(packet.body, Body::Datagram(_))
                && packet.delay.is_over(self.now)
                && self.is_blocked(packet)
            {
                self.net.lose(index);
            }
        }

        self.journal.run.length += 1;
        let lost = std::mem::take(&mut self.net.lost);
        if self.journal.has_labels() {
            self.journal.diagram.drops = lost.iter().map(|packet| self.arrow(packet)).collect();
            self.journal.record_step(self.view());
        } else {
            self.journal.unrecorded_steps += 1;
        }
    }

    /// Completes a crash, once no destructor can touch the disk any more.
    fn bury(&mut self, host: HostId) {
        let status = std::mem::replace(&mut self.hosts[host].status, Status::Killed);
        if let Status::Dying(Deviation::PowerCut(_, names, bytes)) = status {
            self.hosts[host].status = Status::PoweredOff;
            self.on_disks(|disks| disks.cut_power(host, names, bytes));
        }
        self.hosts[host].restart = Some(Delay::due_at(self.now + self.settings.downtime));
    }
}
