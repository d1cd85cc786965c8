//! How processes end and start again, and the faults that a client causes.
//!
//! In a crash, threads stop where they are, and an interrupted call never returns. If the host was between two polls,
//! its tasks are dropped. The writes of their destructors seem to succeed, but have no effect. Thread-local values are
//! lost, because each start of a host has a new thread.
//!
//! After a run, the idle threads of async hosts may wake up and end. They can still change memory, but cannot change a
//! file or send a packet.

use super::Kernel;
use super::delay::Delay;
use super::disks::Disks;
use super::events::{Event, Work};
use super::host::{Death, ProcessState, Status};
use super::net::{Body, Errno};
use super::threads::{DEAD, Job, WAIT};
use crate::simulation::run::{Bytes, Command, Deviation, Failure, HostId, Millis, Names};

impl Kernel {
    /// Stops the threads of `host`. The event [`Event::Die`] must follow.
    pub(super) fn doom(&mut self, host: HostId, death: Death, downtime: Option<Millis>) {
        self.hosts[host].status = Status::Dying(death, downtime);
        // Only the search gives a crash a downtime. A stop after a disk error is no sign of a failed recovery.
        self.hosts[host].was_crashed = match death {
            Death::Exit => self.hosts[host].was_crashed && !self.hosts[host].process.has_disk_error,
            _ => downtime.is_some(),
        };
        self.stop_threads(|thread| thread.host == Some(host));
        self.journal.run.has_crash |= death != Death::Exit || self.hosts[host].process.has_disk_error;
        if let Death::PowerCut(..) = death {
            self.doom_sharers(host, downtime);
        }
    }

    /// Dooms the host of a kill or a power cut.
    pub(super) fn crash(&mut self, crash: Deviation) -> Event {
        let (host, death) = match crash {
            Deviation::Kill(host) => (host, Death::Kill),
            Deviation::PowerCut(host, names, bytes) => (host, Death::PowerCut(names, bytes)),
            _ => unreachable!("expected a crash"),
        };
        self.doom(host, death, Some(self.settings.downtime));
        Event::Die(host)
    }

    /// Only a delayed packet has surely left a host that loses power. A later power cut lets the others arrive.
    pub(super) fn lose_unsent_packets(&mut self, host: HostId) {
        // A lost RST would be sent again, in answer to a retransmission.
        self.net.lose_all(|packet| {
            packet.route.from == host && packet.delay.cause.is_none() && !matches!(packet.body, Body::Rst)
        });
    }

    pub(super) fn die(&mut self, host: HostId) -> Work {
        // The sockets close first, so that destructors cannot say goodbye.
        self.net
            .crash(host, matches!(self.hosts[host].status, Status::Dying(death, _) if death.is_power_cut()));
        self.forget_descriptors(host);
        self.disks.release_locks(host);

        let runtime =
            self.hosts[host].process.runtime.filter(|thread| self.threads.all[*thread].is_resting());
        let Some(runtime) = runtime else { return Work::Nothing };
        self.threads.all[runtime].is_cleaning = true;
        self.on_disks(Disks::copy_mapped_files);
        Work::Run(runtime)
    }

    /// Completes [`Kernel::die`], once the destructors have run.
    pub(super) fn bury(&mut self, id: HostId) {
        let Status::Dying(death, downtime) = self.hosts[id].status else { return };
        self.on_disks(Disks::restore_mapped_files);
        if let Death::PowerCut(names, bytes) = death {
            let damage = self.on_disks(|disks| disks.cut_power(id, names, bytes));
            self.journal.explain(damage);
        }
        self.on_disks(|disks| disks.release_range_locks(id));

        let host = &mut self.hosts[id];
        host.status = Status::Down(death);
        // A server that keeps exiting would otherwise put the time limit off for ever.
        let is_self_inflicted = death == Death::Exit && host.exits.len() > 1 && !host.process.has_disk_error;
        host.process = ProcessState::default();
        host.restart =
            downtime.map(|downtime| Delay { is_self_inflicted, ..Delay::due_at(self.now + downtime) });
    }

    /// Ends the calling process. A server that fails is restarted, as by a supervisor.
    pub(crate) fn exit(&mut self, status: i32) -> Errno {
        let Some(host) = self.calling_host(&format!("calls `exit({status})`")) else { return DEAD };
        if self.hosts[host].is_client() {
            if status != 0 {
                let text = format!("{} exits with the status {status}", self.caller());
                self.journal.fail(Failure::Panic(text));
                return DEAD;
            }
            self.hosts[host].has_finished = true;
        }

        self.journal.note(|| format!("ends with the status {status}"));
        let downtime = (status != 0 && self.is_supervised(host)).then_some(self.settings.downtime);
        self.end_process(host, downtime, format!("`exit({status})`"))
    }

    /// A blocking `main` has returned, so its thread may still end as usual.
    pub(crate) fn leave_main(&mut self) {
        self.threads.current_mut().job = Job::Spawned;
        self.exit(0);
    }

    /// Replaces the calling process by a new start of the same program.
    pub(crate) fn reexecute(&mut self) -> Errno {
        let Some(host) = self.calling_host("calls `exec`") else { return DEAD };
        if self.hosts[host].is_client() {
            return self.refuse("calls `exec`", "only a server can start again");
        }
        self.journal.note(|| "executes itself again".to_owned());
        self.hosts[host].keeps_process_id = true;
        self.end_process(host, Some(0), "`exec`".to_owned())
    }

    pub(crate) fn abort(&mut self) -> Errno {
        self.collect_panic();
        if self.alive().is_ok() {
            self.fail_or_crash(format!("{} aborts", self.caller()));
        }
        DEAD
    }

    pub(crate) fn fatal_signal(&mut self, signal: &str) {
        self.collect_panic();
        if self.alive().is_ok() {
            self.journal.fail(Failure::Panic(format!("{} gets {signal}", self.caller())));
        }
    }

    /// The running thread has panicked or aborted. After a disk error, a server may do that on purpose.
    pub(super) fn fail_or_crash(&mut self, panic: String) {
        let host = self.threads.current().host.filter(|host| self.hosts[*host].process.has_disk_error);
        let Some(host) = host else { return self.journal.fail(Failure::Panic(panic)) };
        if !self.settings.is_fail_stop {
            let hint = "if it stops on purpose after its disk error, allow that with `fail_stop`";
            return self.journal.fail(Failure::Panic(format!("{panic} ({hint})")));
        }

        self.journal.run.features.has_deliberate_stop = true;
        self.journal.note(|| "stops after its disk error".to_owned());
        self.journal.explain(vec![panic]);
        self.doom(host, Death::Exit, self.awaits_clients().then_some(self.settings.downtime));
        self.agenda.forced = Some(Event::Die(host));
    }

    /// The host of a living caller that does `deed`.
    fn calling_host(&mut self, deed: &str) -> Option<HostId> {
        self.collect_panic();
        self.alive().ok()?;
        if self.current.is_none() {
            self.stop_check(&format!("{deed} outside a host"), "do that in a client");
        }
        self.current
    }

    /// A clause for each server that has exited more than once.
    pub(super) fn repeated_exits(&self) -> String {
        let mut text = String::new();
        for host in &self.hosts {
            if let [_, .., last] = &host.exits[..] {
                text += &format!("; {} has exited {} times, last with {last}", host.name, host.exits.len());
            }
        }
        text
    }

    fn end_process(&mut self, host: HostId, downtime: Option<Millis>, call: String) -> Errno {
        if downtime.is_some() && !self.hosts[host].process.has_disk_error {
            self.count_exit(host, call);
        }

        // A process that ends in good order holds no lock.
        let has_interrupted = self.threads.has_interrupted;
        self.doom(host, Death::Exit, downtime);
        self.threads.has_interrupted = has_interrupted;
        self.agenda.forced = Some(Event::Die(host));
        DEAD
    }

    /// Fails with `WAIT` if the caller must give up its turn, so that the command can take effect.
    pub(crate) fn command(&mut self, command: Command<&str>) -> Result<(), Errno> {
        self.calling_host("causes a fault").ok_or(DEAD)?;
        match command {
            Command::Kill(name) | Command::CutPower(name) => {
                let host = self.server_named(name)?;
                return self.take_down(host, matches!(command, Command::CutPower(_)));
            }
            Command::Restart(name) => {
                let named = self.server_named(name)?;
                for (id, host) in self.hosts.iter_mut().enumerate() {
                    if matches!(host.status, Status::Down(death) if id == named || death == Death::PowerCutOf(named))
                    {
                        host.restart = Some(Delay::due_at(self.now));
                    }
                }
            }
            Command::Partition(one, other) | Command::Heal(one, other) => {
                let mut link = [self.host_named(one), self.host_named(other)];
                link.sort_unstable();
                self.agenda.severed.retain(|severed| *severed != link);
                if matches!(command, Command::Partition(..)) {
                    self.agenda.severed.push(link);
                    self.journal.note(|| format!("cuts {one} off from {other}"));
                } else {
                    self.journal.note(|| format!("heals the link between {one} and {other}"));
                }
            }
        }
        self.alive()
    }

    fn server_named(&mut self, name: &str) -> Result<HostId, Errno> {
        let host = self.host_named(name);
        if self.hosts[host].is_client() {
            self.refuse(&format!("stops or starts the client {name}"), "add it with `host`");
        }
        self.alive().map(|()| host)
    }

    fn take_down(&mut self, host: HostId, cuts_power: bool) -> Result<(), Errno> {
        self.hosts[host].restart = None;
        match self.hosts[host].status {
            Status::Up => {}
            // The machine still has the unsynced data of its last process.
            Status::Down(Death::Kill | Death::Exit | Death::PowerCutOf(_)) if cuts_power => {}
            Status::Down(Death::Exit) => {
                // It now stays down until the client restarts it.
                self.hosts[host].status = Status::Down(Death::Kill);
                return Ok(());
            }
            _ => return Ok(()),
        }

        let mut death = Death::Kill;
        if cuts_power {
            let (names, bytes) = self.outage_point(host).unwrap_or((Names::Lost, Bytes::Lost));
            death = Death::PowerCut(names, bytes);
            self.lose_unsent_packets(host);
            self.journal.run.outages.insert(self.hosts[host].name.clone());
        }
        let name = &self.hosts[host].name;
        self.journal.note(|| format!("{} {name}", if cuts_power { "cuts the power of" } else { "kills" }));
        self.doom(host, death, None);
        self.agenda.forced = Some(Event::Die(host));

        self.alive()?;
        self.threads.make_ready(self.threads.running, self.now, false);
        self.agenda.commander = Some(self.threads.running);
        Err(WAIT)
    }
}
