//! What can happen instead of the default event.

use super::Kernel;
use super::delay::Delay;
use super::events::{Event, Work};
use super::host::Status;
use super::net::{Body, Errno};
use crate::simulation::run::{Cut, Deviation, Failure, Fault, HostId, Millis, Wait};

impl Kernel {
    pub(super) fn offer_deviations(&mut self, events: &[Event]) {
        let Some(place) = self.journal.place().filter(|_| !matches!(events[0], Event::Start(_))) else {
            return;
        };
        let has_rivals = events.len() > 1;

        let mut deviations: Vec<Deviation> = (1..events.len()).map(Deviation::First).collect();
        deviations.extend(self.waits(events[0], has_rivals).into_iter().map(Deviation::Delay));
        if let Some(host) = self.host_of(events[0]).filter(|host| self.hosts[*host].can_run())
            && (has_rivals || self.net.flight.len() > 1)
        {
            deviations.push(Deviation::Stall(host));
        }
        if let Event::Deliver(index) = events[0] {
            deviations.extend(self.packet_deviations(index));
            deviations.extend(self.partitions(index));
        }
        for host in 0..self.hosts.len() {
            deviations.extend(self.crashes(host));
        }

        for deviation in deviations {
            let host = match deviation {
                Deviation::Kill(host) | Deviation::PowerCut(host, ..) => Some(host),
                Deviation::First(index) => self.host_of(events[index]),
                Deviation::Partition(..) => None,
                _ => self.host_of(events[0]),
            };
            let label = self.journal.has_labels().then(|| self.deviation_label(deviation, events));
            self.journal.offer(place, deviation, host, || label.unwrap_or_default());
        }
    }

    fn delay_of(&mut self, event: Event) -> Option<&mut Delay> {
        match event {
            Event::Deliver(index) => Some(&mut self.net.flight[index].delay),
            Event::Jobs(host) => self.hosts[host].process.batches.front_mut(),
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
        if self.awaits_clients() && !matches!(delay.cause, Some(Wait::For(_))) {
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
        match &self.net.flight[index].body {
            Body::Data(bytes) if bytes.len() > 1 => {
                let mut lengths = vec![1, bytes.len() / 2, bytes.len() - 1];
                lengths.dedup();
                lengths.into_iter().map(Deviation::Split).chain([Deviation::Reset]).collect()
            }
            Body::Syn | Body::SynAck | Body::Data(_) | Body::Fin => vec![Deviation::Reset],
            Body::Datagram(_) => vec![Deviation::Lose, Deviation::Duplicate],
            Body::Unreachable => vec![Deviation::Lose],
            Body::Rst => Vec::new(),
        }
    }

    /// A partition begins just before the first packet that it stops.
    fn partitions(&mut self, index: usize) -> Vec<Deviation> {
        let route = self.net.flight[index].route;
        if route.from == route.to || !self.journal.allows(Fault::Partition) {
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
        if self.hosts[host].is_client() || self.hosts[host].status != Status::Up {
            return Vec::new();
        }
        let mut crashes = vec![Deviation::Kill(host)];
        if self.journal.allows(Fault::PowerCut) {
            let losses = self.on_disks(|disks| disks.distinct_losses(host));
            crashes.extend(losses.into_iter().map(|(names, bytes)| Deviation::PowerCut(host, names, bytes)));
        }
        crashes
    }

    pub(super) fn deviate(&mut self, deviation: Deviation, events: &[Event]) -> Work {
        if self.journal.has_labels() {
            self.journal.diagram.label = self.deviation_label(deviation, events);
        }
        match (deviation, events[0]) {
            (Deviation::First(index), _) => self.agenda.forced = Some(events[index]),
            (Deviation::Delay(wait), event) => {
                let longest = self.settings.longest_timer_wait();
                self.delay_of(event).expect("expected an event that can wait").extend(wait, longest);
            }
            (Deviation::Stall(host), _) => self.hosts[host].process.is_stalled = true,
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
                    // Only a delayed packet has surely left the host. A later power cut lets the others arrive.
                    // A lost RST would be sent again, in answer to a retransmission.
                    self.net.lose_all(|packet| {
                        packet.route.from == host
                            && packet.delay.cause.is_none()
                            && !matches!(packet.body, Body::Rst)
                    });
                }
                self.hosts[host].status = Status::Dying(deviation);
                return self.take(Event::Die(host));
            }
            _ => unreachable!("the digest covers the events"),
        }
        Work::Nothing
    }

    /// Lets the running host crash in the middle of a poll or a blocking job. What it has sent still arrives.
    pub(super) fn crash_point(&mut self, moment: &str) -> Result<(), Errno> {
        self.collect_panic();
        self.alive()?;
        let Some(host) = self.current else { return Ok(()) };

        match self.journal.next_point() {
            Some(crash @ (Deviation::Kill(_) | Deviation::PowerCut(..))) => {
                self.hosts[host].status = Status::Dying(crash);
                self.agenda.forced = Some(Event::Die(host));
            }
            Some(_) => self.journal.fail(Failure::nondeterminism()),
            None => {
                let Some(place) = self.journal.place() else { return self.alive() };
                for crash in self.crashes(host) {
                    let label = self.deviation_label(crash, &[]);
                    self.journal.offer(place, crash, Some(host), || format!("{moment}, {label}"));
                }
            }
        }
        self.alive()
    }
}
