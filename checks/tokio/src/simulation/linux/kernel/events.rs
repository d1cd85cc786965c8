//! The default run: which events are enabled, their order, and what each does.

use super::Kernel;
use super::delay::Delay;
use super::host::{Host, Status};
use super::net::{Body, Packet};
use super::threads::{Job, State, Thread, ThreadId};
use super::turns::Turns;
use crate::simulation::features::or_fresh_statics;
use crate::simulation::run::{Cut, Failure, Fault, HostId, Millis, Wait, seconds};

/// After this many steps without a pause, steps take time. Otherwise a loop that retries without sleeping would stop
/// the clock.
const BUSY_STEPS: u64 = 1_000;

/// This many such steps take a millisecond. That is a little faster than Linux, so that no timeout fires here that
/// would not fire there.
const STEPS_PER_MILLI: u64 = 250;

/// After this many, the hosts are taken to poll, and each step takes a millisecond. So does a refusal at any time.
const POLLING_STEPS: u64 = 100_000;

/// A run with more steps and polls than this counts as a livelock.
const MAX_PROGRESS: u64 = 2_000_000;

/// So does a run in which a server exits this often. Each exit leaves threads behind, and a short downtime
/// would exhaust them before the time limit.
pub(super) const MAX_EXITS: usize = 1_000;

/// Packets and partitions are named by their index.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Event {
    Start(HostId),
    Restart(HostId),
    Die(HostId),
    Timer(HostId),
    Resume(HostId),
    Thread(ThreadId),
    Deliver(usize),
    DeliverPart(usize, usize),
    DeliverCopy(usize),
    Heal(usize),
    /// Nothing happens, but a server could crash before the clock jumps.
    Idle,
    /// The socket that waits for this packet to get through times out.
    GiveUp(usize),
}

/// The code that runs in a step.
#[derive(Clone, Copy)]
pub(super) enum Work {
    Nothing,
    Start(HostId),
    Run(ThreadId),
}

#[derive(Default)]
pub(super) struct Agenda {
    /// The event that a deviation has chosen for the next step.
    pub(super) forced: Option<Event>,
    /// The thread that has crashed a host, and continues as soon as that is down.
    pub(super) commander: Option<ThreadId>,
    /// The thread that continues the current step.
    pub(super) sequel: Option<ThreadId>,
    /// The links that a client has cut.
    pub(super) severed: Vec<[HostId; 2]>,
    /// Each partition, with its end.
    pub(super) partitions: Vec<(Cut, Millis)>,
    /// Whether a packet or a file has changed since the last [`Event::Idle`].
    pub(super) has_changed: bool,
    taken: Option<Event>,
    is_timer_due: bool,
    /// Whether the step is the turn of a thread whose wait has timed out.
    has_timed_out: bool,
    steps_without_pause: u64,
    /// Whether the last step has told a host that nobody listens.
    was_refused: bool,
    /// The end of the last delay or fault.
    pub(super) calm_since: Millis,
    /// The latest time at which a client had not finished.
    pub(super) awaited_until: Millis,
}

impl Kernel {
    /// Takes the next event or deviation. Returns `None` at the end of the run.
    pub(super) fn begin_step(&mut self) -> Option<Work> {
        if self.journal.run.failure.is_some() || self.has_ended {
            return None;
        }
        self.current = None;
        self.turns = Turns::default();
        self.progress += 1;

        let dying = self.hosts.iter().position(Host::is_dying).map(Event::Die);
        let forced = self.agenda.forced.take().or(dying);
        let forced = forced.or_else(|| self.agenda.commander.take().map(Event::Thread));
        let events = match forced {
            Some(event) => vec![event],
            None => self.await_events()?,
        };
        self.journal.observe((self.now, &events));

        let mut deviation = self.journal.next_step();
        if deviation.is_none() && forced.is_none() {
            deviation = self.step_point(&events);
        }
        let Some(deviation) = deviation else { return Some(self.take(events[0])) };
        self.agenda.calm_since = self.now;
        Some(self.deviate(deviation, &events))
    }

    /// Lets time pass until an event is enabled.
    fn await_events(&mut self) -> Option<Vec<Event>> {
        self.agenda.steps_without_pause += 1;
        let was_refused = std::mem::take(&mut self.agenda.was_refused);
        if self.is_busy() {
            let is_over = !self.awaits_clients() && !self.has_probation_at(self.now);
            if is_over && self.agenda.steps_without_pause > 2 * BUSY_STEPS {
                return None;
            }
            self.resume_one();

            let steps = self.agenda.steps_without_pause;
            self.journal.run.features.has_hurried_clock |= steps > POLLING_STEPS;
            let ends_milli = was_refused || steps > POLLING_STEPS || steps.is_multiple_of(STEPS_PER_MILLI);
            self.pass_time(self.now + Millis::from(ends_milli))?;
        }

        loop {
            self.wake_threads();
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
            if std::mem::take(&mut self.agenda.has_changed) && self.most_crashes() > 0 {
                return Some(vec![Event::Idle]);
            }

            self.agenda.steps_without_pause = 0;
            match self.next_wake() {
                Some(time) if self.awaits_clients() || self.has_probation_at(time) => self.pass_time(time)?,
                None if self.awaits_clients() => {
                    return self.give_up("every task waits, and no packet or timer is pending");
                }
                _ => self.hurry()?,
            }
        }
    }

    fn most_crashes(&self) -> u8 {
        self.settings.budget(Fault::Kill).max(self.settings.budget(Fault::PowerCut))
    }

    fn next_wake(&mut self) -> Option<Millis> {
        let timeouts = (0..self.net.flight.len()).filter_map(|index| self.timeout_of(index));
        timeouts.chain(self.next_timer()).min().into_iter().chain(self.next_release()).min()
    }

    /// When TCP gives up on the packet with this index. A mere delay stands for retransmissions that succeed.
    fn timeout_of(&self, index: usize) -> Option<Millis> {
        let packet = &self.net.flight[index];
        self.net.timeout_of(packet).filter(|_| self.is_blocked(packet))
    }

    fn is_busy(&self) -> bool {
        self.agenda.steps_without_pause > BUSY_STEPS
    }

    pub(super) fn awaits_clients(&self) -> bool {
        self.hosts.iter().any(Host::is_awaited)
    }

    fn have_clients_started(&self) -> bool {
        self.hosts.iter().any(|host| host.is_client() && !host.is_new())
    }

    /// The clients wait for the servers' threads, because their work often precedes `bind`.
    fn next_to_start(&self) -> Option<HostId> {
        let first = self.hosts.iter().position(Host::is_new)?;
        let server = self.hosts.iter().position(|host| host.is_new() && !host.is_client());

        let is_starting = |host: &Host| {
            let process = &host.process;
            host.restart.is_some()
                || process.is_woken && self.has_resting_runtime(host)
                || process.is_stalled
                || process.paused_until > self.now
                || !process.preempted.is_empty()
        };
        let is_calm = !self.hosts.iter().any(is_starting) && !self.living_threads().any(Thread::is_ready);
        let may_start = self.have_clients_started() || self.is_busy() || is_calm;
        server.or(may_start.then_some(first))
    }

    /// Whether a host would start if the running thread stepped aside. The first client would wait for that thread.
    pub(super) fn is_any_host_due(&self) -> bool {
        self.hosts.iter().any(|host| host.is_new() && (!host.is_client() || self.have_clients_started()))
    }

    /// The enabled events. The first is the default.
    pub(super) fn enabled_events(&self) -> Vec<Event> {
        let mut events = Vec::new();
        events.extend(self.agenda.partitions.iter().position(|(_, end)| *end <= self.now).map(Event::Heal));

        for (id, host) in self.hosts.iter().enumerate() {
            if host.restart.is_some_and(|restart| restart.is_over(self.now)) {
                events.push(Event::Restart(id));
            }
            if self.idle_runtime(id).is_none() {
                continue;
            }
            if self.is_timer_due(id) {
                events.push(Event::Timer(id));
            } else if host.process.is_woken || self.has_ready_sockets(id) {
                events.push(Event::Resume(id));
            }
        }
        let mut turns = self.thread_turns();

        // A disk is slower than the network, so one power cut exposes a reply that does not wait for its sync.
        if self.is_busy() || !self.have_clients_started() {
            events.append(&mut turns);
        }
        for index in self.net.next_in_turn() {
            let packet = &self.net.flight[index];
            if packet.delay.is_over(self.now) && !self.is_blocked(packet) {
                events.push(Event::Deliver(index));
            }
        }
        let expired = (0..self.net.flight.len()).find(|index| self.is_past(self.timeout_of(*index)));
        events.extend(expired.map(Event::GiveUp));
        events.append(&mut turns);
        events
    }

    pub(super) fn living_threads(&self) -> impl Iterator<Item = &Thread> {
        self.threads.all.iter().filter(|thread| !thread.is_dead)
    }

    /// The threads that can run, in the order in which they became ready.
    pub(super) fn thread_turns(&self) -> Vec<Event> {
        let mut ready = Vec::new();
        for (id, thread) in self.threads.all.iter().enumerate() {
            if let State::Ready(delay) = &thread.state
                && !thread.is_dead
                && delay.is_over(self.now)
                && thread.host.is_none_or(|host| self.hosts[host].can_run(self.now))
            {
                let place = ready.partition_point(|(ticket, _)| *ticket < thread.ticket);
                ready.insert(place, (thread.ticket, Event::Thread(id)));
            }
        }
        ready.into_iter().map(|(_, event)| event).collect()
    }

    fn has_resting_runtime(&self, host: &Host) -> bool {
        host.process.runtime.is_some_and(|thread| self.threads.all[thread].is_resting())
    }

    /// The thread of the host's runtime, if that can poll its tasks now.
    pub(super) fn idle_runtime(&self, host: HostId) -> Option<ThreadId> {
        let host = &self.hosts[host];
        let thread = host.process.runtime?;
        (host.can_run(self.now) && self.threads.all[thread].is_resting()).then_some(thread)
    }

    #[cfg(tokio_unstable)]
    pub(crate) fn has_pending_events(&self) -> bool {
        let is_own = |event: &Event| matches!(event, Event::Timer(host) if Some(*host) == self.current);
        self.enabled_events().iter().any(|event| !is_own(event)) || self.hosts.iter().any(Host::is_new)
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
        self.hosts[packet.route.to].is_powered_off()
            || !packet.route.is_unix()
                && self.agenda.severed.contains(&[ends[0].min(ends[1]), ends[0].max(ends[1])])
            || ends[0] != ends[1]
                && !packet.route.is_unix()
                && self.agenda.partitions.iter().any(|(cut, _)| separates(*cut))
    }

    fn delays(&mut self) -> impl Iterator<Item = &mut Delay> {
        let restarts = self.hosts.iter_mut().filter_map(|host| host.restart.as_mut());
        let turns = self.threads.all.iter_mut().filter_map(|thread| match &mut thread.state {
            State::Ready(delay) if !thread.is_dead => Some(delay),
            _ => None,
        });
        self.net.flight.iter_mut().map(|packet| &mut packet.delay).chain(turns).chain(restarts)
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
        // A runtime whose poll blocks, or whose host is paused, looks at its timers when it continues.
        let is_awake = |host: &&Host| self.has_resting_runtime(host) && host.process.paused_until <= self.now;
        let runtimes = self.hosts.iter().filter(is_awake).filter_map(|host| host.process.timer);
        runtimes.chain(self.living_threads().filter_map(|thread| thread.until)).min()
    }

    /// The next end of a delay, a downtime, or a fault that lasts.
    pub(super) fn next_release(&mut self) -> Option<Millis> {
        self.next_release_among(|_| true)
    }

    fn next_release_among(&mut self, counts: fn(&Delay) -> bool) -> Option<Millis> {
        let now = self.now;
        let faults = self.hosts.iter().flat_map(|host| [host.process.paused_until, host.full_until]);
        let faults = faults.chain(self.agenda.partitions.iter().map(|(_, end)| *end));
        let recovery = faults.filter(|time| *time > now).min();
        let delays = self.delays().filter(|delay| counts(delay));
        delays.map(|delay| delay.until).chain(recovery).filter(|time| *time > now).min()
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
        for host in &mut self.hosts {
            host.process.paused_until = 0;
            host.full_until = 0;
        }
        Some(())
    }

    fn pass_time(&mut self, time: Millis) -> Option<()> {
        if self.next_release_among(|delay| !delay.is_self_inflicted).is_some() {
            self.agenda.calm_since = time;
        }
        if self.awaits_clients() {
            self.agenda.awaited_until = time;
        }

        let limit = self.settings.time_limit;
        if self.awaits_clients() && time > self.agenda.calm_since + limit {
            return self.give_up(&format!("the `time_limit` of {} is over", seconds(limit)));
        }
        if self.awaits_clients() && self.hosts.iter().any(|host| host.exits.len() >= MAX_EXITS) {
            return self.give_up(&format!("the limit of {MAX_EXITS} exits is reached"));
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
        if let Some(host) = self.host_behind_dead_lock() {
            self.current = Some(host);
            self.stop_check(
                "waits for a lock that a thread may have held when its host crashed",
                &or_fresh_statics(
                    "statics and shared memory survive a simulated crash, so create the lock inside the host",
                ),
            );
        }

        let others: String =
            self.waiting_clients().iter().skip(1).map(|name| format!(", nor does {name}")).collect();
        self.log_waiters();
        let text = format!("{} never finishes{others}: {reason}{}", self.caller(), self.repeated_exits());
        self.journal.fail(Failure::Unfinished(text));
        None
    }

    /// A host that waits for a mutex which may have outlived its owner.
    fn host_behind_dead_lock(&self) -> Option<HostId> {
        /// The state of a contended `std::sync::Mutex`.
        const CONTENDED: u32 = 2;
        let is_suspect = |thread: &&Thread| {
            let has_restarted = thread.host.is_some_and(|host| self.hosts[host].starts > 1);
            thread.until.is_none()
                && thread.futex().is_some_and(|futex| {
                    let may_be_shared = futex.is_static || has_restarted && thread.job != Job::Pool;
                    futex.value == CONTENDED && may_be_shared && !futex.is_swapped
                })
        };
        self.living_threads().find(is_suspect).filter(|_| self.threads.has_interrupted)?.host
    }

    pub(super) fn host_of(&self, event: Event) -> Option<HostId> {
        match event {
            Event::Start(host) | Event::Restart(host) | Event::Die(host) => Some(host),
            Event::Timer(host) | Event::Resume(host) => Some(host),
            Event::Thread(thread) => self.threads.all[thread].host,
            Event::Deliver(index) | Event::DeliverPart(index, _) | Event::DeliverCopy(index) => {
                Some(self.net.flight[index].route.to)
            }
            Event::GiveUp(index) => self.net.flight[index].waiter().map(|id| self.net.sockets[id].host),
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
                host.started_at = self.now;
                self.assign_process_id(id);
                return Work::Start(id);
            }
            Event::Die(host) => return self.die(host),
            Event::Timer(host) | Event::Resume(host) => return self.run_tasks(host),
            Event::Thread(id) => {
                self.agenda.has_timed_out = self.threads.all[id].has_timed_out;
                return Work::Run(id);
            }
            Event::Deliver(index) => {
                self.note_dial(index);
                self.agenda.was_refused =
                    matches!(self.net.flight[index].body, Body::Rst | Body::Unreachable);
                self.net.deliver(index);
            }
            Event::DeliverPart(index, length) => self.net.deliver_part(index, length),
            Event::DeliverCopy(index) => self.net.deliver_copy(index),
            Event::Heal(index) => drop(self.agenda.partitions.remove(index)),
            Event::GiveUp(index) => self.net.give_up(index),
            Event::Idle => {}
        }
        match self.current {
            Some(reader) if self.has_ready_sockets(reader) => self.run_tasks(reader),
            _ => Work::Nothing,
        }
    }

    fn run_tasks(&self, host: HostId) -> Work {
        self.idle_runtime(host).map_or(Work::Nothing, Work::Run)
    }

    pub(super) fn end_step(&mut self) {
        // A poll that blocks or crashes has not been counted.
        let is_interrupted = !self.threads.current().is_resting();
        match self.agenda.taken.take() {
            Some(Event::Timer(_) | Event::Resume(_)) if self.turns.polls == 0 && !is_interrupted => {
                return self.journal.discard_step();
            }
            Some(Event::Die(host)) => self.bury(host),
            Some(Event::Deliver(_)) => self.agenda.has_changed = true,
            // A second crash needs a chance, even if the server does nothing at its start.
            Some(Event::Restart(_)) => self.agenda.has_changed |= self.most_crashes() > 1,
            _ => {}
        }
        if std::mem::take(&mut self.agenda.has_timed_out) || self.agenda.is_timer_due && self.turns.polls > 0
        {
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
        // A deviation names the packet of the next step by its index.
        if !matches!(
            self.agenda.forced,
            Some(Event::Deliver(_) | Event::DeliverPart(..) | Event::DeliverCopy(_))
        ) {
            self.lose_blocked_datagrams();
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

    fn lose_blocked_datagrams(&mut self) {
        for index in (0..self.net.flight.len()).rev() {
            let packet = &self.net.flight[index];
            if matches!(packet.body, Body::Datagram(_))
                && packet.delay.is_over(self.now)
                && self.is_blocked(packet)
            {
                self.net.lose(index);
            }
        }
    }
}
