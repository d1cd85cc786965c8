//! Events and deviations in words and arrows.

use super::Kernel;
use super::events::Event;
use super::host::{Death, Status};
use super::net::Packet;
use super::threads::{Job, ThreadId};
use crate::simulation::run::{Bytes, Cut, Deviation, HostId, Length, Names, Sectors, Wait, plural, seconds};
use quorate::spec::{Diagram, DiagramMessage};

impl Kernel {
    fn name(&self, host: HostId) -> &str {
        &self.hosts[host].name
    }

    fn incoming(&self, index: usize) -> String {
        let Packet { route, body, .. } = &self.net.flight[index];
        format!("{body} from {}:{}", self.name(route.from), route.source.port())
    }

    pub(super) fn thread_name(&self, id: ThreadId) -> String {
        let thread = &self.threads.all[id];
        let host = thread.host.map_or("the test", |host| self.name(host));
        match thread.job {
            Job::Pool => format!("the blocking job of {host}"),
            Job::Main | Job::Runtime => format!("the main thread of {host}"),
            Job::Spawned => format!("thread {} of {host}", thread.number),
        }
    }

    /// The kind of an event, and a sentence.
    fn event_label(&self, event: Event) -> (&'static str, String) {
        let host = self.host_of(event).map_or("", |host| self.name(host));
        match event {
            Event::Start(_) => ("start", format!("{host} starts")),
            Event::Restart(_) => ("restart", format!("{host} restarts")),
            Event::Die(id) if matches!(self.hosts[id].status, Status::Dying(Death::Exit, _)) => {
                ("exit", format!("{host} exits"))
            }
            Event::Die(id) if let Status::Dying(Death::PowerCutOf(owner), _) = self.hosts[id].status => (
                "crash",
                format!("{host} loses power with {}, whose folder it has written to", self.name(owner)),
            ),
            Event::Die(_) => ("crash", format!("{host} crashes")),
            Event::Timer(_) => ("timer", format!("{host} wakes for a timer")),
            Event::Resume(_) => ("resume", format!("{host} continues")),
            Event::Thread(id) if self.threads.all[id].job == Job::Pool => {
                ("job", format!("{host} runs a blocking job"))
            }
            Event::Thread(id) => ("thread", format!("{} runs", self.thread_name(id))),
            Event::Deliver(index) | Event::DeliverCopy(index) => {
                ("deliver", format!("{host} receives {}", self.incoming(index)))
            }
            Event::DeliverPart(index, length) => {
                ("deliver", format!("{host} receives {} of {}", plural(length, "byte"), self.incoming(index)))
            }
            Event::GiveUp(index) => (
                "timer",
                format!("{host} times out, because {} is not answered", self.net.flight[index].body),
            ),
            Event::Heal(_) => ("heal", "the partition heals".to_owned()),
            Event::Idle => ("idle", "all hosts wait".to_owned()),
        }
    }

    pub(super) fn deviation_label(&self, deviation: Deviation, events: &[Event]) -> String {
        let subject = match events.first().copied() {
            Some(Event::Deliver(index)) => self.incoming(index),
            Some(Event::Thread(id)) => self.thread_name(id),
            Some(Event::Restart(host)) => format!("the restart of {}", self.name(host)),
            _ => String::new(),
        };
        match deviation {
            Deviation::First(index) => format!("first, {}", self.event_label(events[index]).1),
            Deviation::Delay(Wait::Quiet) => format!("{subject} waits for all other events"),
            Deviation::Delay(Wait::Timer) => format!("{subject} waits for the next timer"),
            Deviation::Delay(Wait::For(delay)) => format!("{subject} is delayed by {}", seconds(delay)),
            Deviation::Stall(host) => format!("the tasks of {} wait for all other events", self.name(host)),
            Deviation::Split(length) => format!("{subject} is split after {}", plural(length, "byte")),
            Deviation::Reset => format!("{subject} is lost, and its connection is reset"),
            Deviation::Lose => format!("{subject} is lost"),
            Deviation::Duplicate => format!("{subject} is duplicated"),
            Deviation::Partition(cut, duration) => {
                let (host, others) = match cut {
                    Cut::Link(host, other) => (host, self.name(other)),
                    Cut::FromAll(host) => (host, "all others"),
                    Cut::FromServers(host) => (host, "the other servers"),
                };
                format!("{} is cut off from {others} for {}", self.name(host), seconds(duration))
            }
            Deviation::Kill(host) => format!("{} is killed", self.name(host)),
            Deviation::KillInWrite(host, length) => {
                format!("{} is killed after {} of that write", self.name(host), plural(length, "byte"))
            }
            Deviation::PowerCut(host, names, bytes) => {
                format!("{} loses power{}", self.name(host), losses(names, bytes))
            }
            Deviation::Survive(names, bytes) => format!("that host loses its memory{}", losses(names, bytes)),
            Deviation::Pause(host, duration) => {
                format!("{} pauses for {}", self.name(host), seconds(duration))
            }
            Deviation::Yield => {
                format!("{} waits for all other events", self.thread_name(self.threads.running))
            }
            Deviation::Wake(id) => format!("that is {}", self.thread_name(id)),
            Deviation::Reverse => "the entries come in the opposite order".to_owned(),
            Deviation::Seed(_) => unreachable!("the journal labels the seeds"),
            Deviation::FailCall | Deviation::FailRead => "the disk fails the call".to_owned(),
            Deviation::FailHalf => "the disk fails after half of the bytes".to_owned(),
            Deviation::FillDisk(duration) => {
                format!("the disk fills up after half of the bytes, for {}", seconds(duration))
            }
            #[cfg(tokio_unstable)]
            Deviation::Preempt { .. } | Deviation::SkipDraws(_) => {
                unreachable!("a poll labels its own offers")
            }
        }
    }

    pub(super) fn arrow(&self, packet: &Packet) -> DiagramMessage {
        DiagramMessage {
            key: packet.id.to_string(),
            kind: packet.body.kind().to_owned(),
            label: packet.body.to_string(),
            from: self.name(packet.route.from).to_owned(),
            to: self.name(packet.route.to).to_owned(),
        }
    }

    pub(super) fn draw_event(&mut self, event: Event) {
        let (kind, label) = self.event_label(event);
        self.journal.diagram = Diagram {
            actor: self.host_of(event).map(|host| self.name(host).to_owned()),
            kind: kind.to_owned(),
            label,
            receives: match event {
                Event::Deliver(index) | Event::DeliverCopy(index) => {
                    Some(self.arrow(&self.net.flight[index]))
                }
                _ => None,
            },
            fault: matches!(kind, "crash" | "restart").then(|| kind.to_owned()),
            ..Diagram::default()
        };
    }

    pub(super) fn draw_sends(&mut self) {
        for packet in self.net.unsealed() {
            let arrow = self.arrow(packet);
            self.journal.note(|| format!("sends {} to {}", arrow.label, arrow.to));
            self.journal.diagram.sends.push(arrow);
        }
    }
}

fn losses(names: Names, bytes: Bytes) -> String {
    let names = match names {
        Names::Kept => "",
        Names::Lost => ", and its unsynced directory changes",
        Names::OnlyDeletions => ", and its unsynced directory changes except deletions",
    };
    let bytes = match bytes {
        Bytes::Kept => return names.to_owned(),
        Bytes::Lost => "its unsynced bytes",
        Bytes::LostIn(index) => &format!("the unsynced bytes of changed file {}", index + 1),
        Bytes::KeptIn(index) => &format!("the unsynced bytes of all but changed file {}", index + 1),
        Bytes::Torn(index, kept, length) => &format!("in changed file {} {}", index + 1, tear(kept, length)),
    };
    format!("{names}, and {bytes}")
}

fn tear(kept: Sectors, length: Length) -> String {
    let lost = match kept {
        Sectors::From(0) => "no sector".to_owned(),
        Sectors::Before(0) => "all unsynced sectors".to_owned(),
        Sectors::Before(end) => format!("the unsynced sectors after the first {end}"),
        Sectors::From(start) => format!("the first {start} unsynced sectors"),
        Sectors::Without(index) => format!("unsynced sector {}", index + 1),
        Sectors::Mask(bits) => format!("the unsynced sectors that are 0 in {:016b}", bits.reverse_bits()),
    };
    match length {
        Length::Current => format!("{lost}, but not the new length"),
        Length::Synced => format!("{lost}, with the new length"),
        Length::LastSector => format!("{lost}, and the file ends with the last one kept"),
    }
}
