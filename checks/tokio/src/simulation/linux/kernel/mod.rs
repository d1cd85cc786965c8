//! A safe model of the operating systems of all hosts, and of the network between them.
//!
//! `net` and `disks` hold the state, which a program reaches through `descriptors` and `files`. `events` says what
//! happens next by default, `deviations` what could happen instead, and `journal` records both. `threads` and
//! `futexes` say what each thread waits for, `dispatch` which one runs, `sharing` where threads race for a file, and
//! `lifecycle` how a process ends. `waiters` names those who wait when a run does not finish, `dials` the servers that
//! nobody reaches, and `supervision` those that do not come back.
//! `clock`, `environment`, `listings` and `process_ids` hide the real machine, and
//! `origins` finds the program's code behind a call. `writers` says whose changes a power cut reaches.
//!
//! A host sees these simulated values:
//!
//! * A directory lists its newest entry first. The opposite order is a deviation, if two or more entries have changed
//!   since the last listing.
//! * The times of a file are those of the simulated wall clock, which `gettimeofday` and `time` read too. Changes in
//!   quick succession may have the same time, and reading sets none.
//! * Each start has a new process id above 5,000,000, which `/proc/sys/kernel/pid_max` admits. `exec` keeps it, and no
//!   id is used again.
//! * `kill(id, 0)`, `getpgid`, `getsid` and `/proc/ID` find a process if it is the current one of any host.
//! * The host name is the one that the test has given.
//! * There are at most two processors, so pools have the same size on most machines.

mod clock;
mod delay;
mod descriptors;
mod deviations;
mod dials;
mod disks;
mod dispatch;
mod environment;
mod events;
mod files;
mod futexes;
mod host;
mod journal;
mod labels;
mod lifecycle;
mod listings;
mod net;
mod objects;
mod origins;
mod polling;
mod process_ids;
mod sectors;
mod sharing;
mod supervision;
mod threads;
mod turns;
mod waiters;
mod writers;

pub(super) use disks::{Times, file_id, path_of};
#[cfg(tokio_unstable)]
pub(super) use journal::Place;
pub(super) use net::{Errno, SocketId, addresses};
pub(super) use objects::Object;
pub(super) use process_ids::SUPERVISOR_ID;
pub(super) use sharing::Access;
pub(super) use threads::{DEAD, Futex, Job, TEST, ThreadId, WAIT};
pub(super) use turns::Interruption;

use crate::simulation::guide::Guide;
use crate::simulation::run::{Choice, Detail, Deviation, Failure, HostId, Millis, Run, View, plural};
use crate::simulation::settings::Settings;
use crate::{panics, system};
use descriptors::Descriptors;
use dials::Refusal;
use disks::Disks;
use dispatch::Dispatch;
use environment::Variables;
use events::Agenda;
use host::{Host, Role};
use journal::Journal;
use listings::Listings;
use net::{MAX_HOSTS, Network};
use origins::Origins;
use quorate::spec::Actor;
use sharing::Sharing;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::CString;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;
use std::time::Duration;
use threads::Threads;
use turns::Turns;

/// Parts of the panics with which `tracing`, `log` and `env_logger` refuse a second logger.
const SECOND_LOGGER: [&str; 5] = [
    "SetGlobalDefaultError",
    "global default trace dispatcher has already been set",
    "SetLoggerError",
    "after the logging system was already initialized",
    "should not be called after logger initialized",
];

/// Parts of the panics of code that cannot run in the single-threaded runtime of an async host.
const OWN_RUNTIME: [&str; 3] = [
    "cannot call `block_in_place`",
    "can call blocking only when running on the multi-threaded",
    "Cannot start a runtime from within a runtime",
];

pub(super) struct Kernel {
    pub(super) settings: Settings,
    pub(super) hosts: Vec<Host>,
    pub(super) net: Network,
    pub(super) disks: Disks,
    pub(super) journal: Journal,
    pub(super) turns: Turns,
    pub(super) threads: Threads,
    /// The number of steps and polls so far.
    pub(super) progress: u64,
    /// Whether the running thread waits for one outside, and how many such waits have failed. Neither is a stall.
    pub(super) awaits_outsider: bool,
    pub(super) outside_waits: u64,
    pub(super) is_building_runtime: bool,
    /// The strings to which the program has pointers.
    pub(super) strings: Vec<CString>,
    /// The test's own values of the variables that hosts have changed.
    pub(super) variables_of_test: Variables,
    descriptors: Descriptors,
    sharing: Sharing,
    /// What the hosts have created or changed, and which of them.
    written: BTreeSet<(PathBuf, HostId)>,
    /// The first refusal at each port of each server.
    refusals: BTreeMap<(HostId, u16), Refusal>,
    agenda: Agenda,
    dispatch: Dispatch,
    listings: Listings,
    /// `None` unless the run is logged.
    origins: Option<Origins>,
    now: Millis,
    /// How often the wall clock was read since `now` last moved.
    clock_readings: u64,
    /// How far loops that wait for a clock have taken `Instant` beyond `now`. It is less than a millisecond.
    spun: Duration,
    /// The host whose code runs; `None` in the test's own closures.
    current: Option<HostId>,
    has_ended: bool,
}

impl Kernel {
    pub(super) fn new(
        mut settings: Settings,
        plan: &[Choice],
        detail: Detail,
        guide: Option<Guide>,
    ) -> Kernel {
        // The setup already draws random numbers.
        if let Some(Choice { deviation: Deviation::Seed(seed), .. }) = plan.first() {
            settings.seed = *seed;
        }

        let journal = Journal::new(&settings, plan, detail, guide);
        let origins = journal.is_logged().then(Origins::new);
        Kernel {
            hosts: Vec::new(),
            net: Network::new(settings.window),
            disks: Disks::new(&settings),
            journal,
            turns: Turns::default(),
            threads: Threads::new(settings.seed),
            progress: 0,
            awaits_outsider: false,
            outside_waits: 0,
            is_building_runtime: false,
            strings: Vec::new(),
            variables_of_test: Variables::new(),
            descriptors: Descriptors::default(),
            sharing: Sharing::default(),
            written: BTreeSet::new(),
            refusals: BTreeMap::new(),
            agenda: Agenda::default(),
            dispatch: Dispatch::default(),
            listings: Listings::default(),
            origins,
            now: 0,
            clock_readings: 0,
            spun: Duration::ZERO,
            current: None,
            has_ended: false,
            settings,
        }
    }

    fn find_host(&self, name: &str) -> Option<HostId> {
        self.hosts.iter().position(|host| host.name.eq_ignore_ascii_case(name))
    }

    /// A host gets its id when it is first mentioned, which may be before it is defined.
    pub(super) fn host_named(&mut self, name: &str) -> HostId {
        self.find_host(name).unwrap_or_else(|| {
            self.hosts.push(Host::new(name));
            if self.progress > 0 {
                self.check_hosts();
            }
            self.hosts.len() - 1
        })
    }

    pub(super) fn define(&mut self, name: &str, is_client: bool, is_blocking: bool) -> HostId {
        if name.is_empty() || name.eq_ignore_ascii_case("localhost") || name.parse::<IpAddr>().is_ok() {
            self.refuse(
                &format!("names a host {name:?}"),
                "use a name such as \"db\", and `address` for its IP",
            );
        }
        let host = self.host_named(name);
        self.hosts[host].is_blocking = is_blocking;
        if self.hosts[host].role.replace(if is_client { Role::Client } else { Role::Server }).is_some() {
            self.refuse(&format!("adds two hosts named {name}"), "give each its own name");
        }
        host
    }

    fn check_hosts(&mut self) {
        if let Some(unknown) = self.hosts.iter().find(|host| host.role.is_none()) {
            self.refuse(
                &format!("mentions the unknown host {}", unknown.name),
                "add it with `host` or `client`",
            );
        } else if !self.hosts.iter().any(Host::is_client) {
            self.refuse("has no client", "add one, because a run ends when its clients have finished");
        } else if self.hosts.len() > MAX_HOSTS {
            self.refuse(&format!("has {} hosts", self.hosts.len()), &format!("the limit is {MAX_HOSTS}"));
        }
    }

    /// Ends the setup.
    pub(super) fn boot(&mut self) {
        self.check_hosts();
        self.net.hosts = self.hosts.len();
        self.on_disks(Disks::sync_everything);
        self.begin_steps();

        if self.journal.has_labels() {
            self.journal.run.initial = self.view();
            for host in &self.hosts {
                let role = if host.is_client() { "client" } else { "server" }.to_owned();
                self.journal.run.actors.push(Actor { id: host.name.clone(), name: host.name.clone(), role });
            }
        }
    }

    pub(super) fn end(&mut self) {
        self.has_ended = true;
        self.journal.run.work.packets = self.net.packets_sent();
        self.journal.run.work.end = self.now;
        self.explain_refusals();
        self.list_written_files();
        self.list_lapsed_servers();
        self.stop_all_threads();
        if self.journal.detail != Detail::Verdict {
            let is_unfinished = matches!(self.journal.run.failure, Some(Failure::Unfinished(_)));
            let clients = self.waiting_clients();
            let has_several_waiters = is_unfinished && clients.len() > 1;

            let mut label = match &self.journal.run.failure {
                None => "the run ends".to_owned(),
                Some(Failure::Panic(_)) => format!("{} panics", self.caller()),
                Some(Failure::Unfinished(_)) if clients.is_empty() => {
                    format!("{} exits again", self.caller())
                }
                Some(Failure::Unfinished(_)) if has_several_waiters => {
                    format!("{} are still not finished", clients.join(" and "))
                }
                Some(Failure::Unfinished(_)) => format!("{} is still not finished", self.caller()),
                Some(Failure::Unsupported(_)) => "the simulation stops".to_owned(),
            };
            if self.journal.unrecorded_steps > 0 {
                label = format!("{label}, {} later,", plural(self.journal.unrecorded_steps, "step"));
            }
            let actor =
                self.current.filter(|_| !has_several_waiters).map(|host| self.hosts[host].name.clone());
            self.journal.record_end(actor, &label, self.view());
        }
    }

    pub(super) fn take_run(&mut self) -> Run {
        self.has_ended = true;
        self.disks = Disks::new(&self.settings);
        self.journal.withdraw(&self.sharing.unnoticed_positions());
        self.journal.take_run()
    }

    /// The running thread has entered a runtime that the simulation has not built.
    pub(super) fn note_own_runtime(&mut self) {
        let name = self.threads.current().host.map_or("the test", |host| &self.hosts[host].name);
        let hosts = &mut self.journal.run.features.own_runtimes;
        if !hosts.contains(name) {
            hosts.insert(name.to_owned());
        }
    }

    /// The running thread is in a runtime with this many workers.
    pub(super) fn note_workers(&mut self, count: usize) {
        if self.journal.run.features.workers.as_ref().is_none_or(|(most, _)| *most < count) {
            self.journal.run.features.workers = Some((count, self.caller().to_owned()));
        }
    }

    fn view(&self) -> View {
        let hosts = self.hosts.iter().map(|host| (host.name.clone(), host.state(self.now)));
        View { time_ms: self.now, hosts: hosts.collect() }
    }

    fn caller(&self) -> &str {
        self.current.map_or("the test", |host| &self.hosts[host].name)
    }

    /// Fails if the caller's process or the run has ended.
    pub(super) fn alive(&self) -> Result<(), Errno> {
        if self.threads.current().is_dead || self.has_ended || self.journal.run.failure.is_some() {
            Err(DEAD)
        } else {
            Ok(())
        }
    }

    /// The resource limits that the calling process has set.
    pub(super) fn limits(&mut self) -> Option<&mut BTreeMap<u32, [u64; 2]>> {
        self.current.map(|host| &mut self.hosts[host].process.limits)
    }

    /// Stops the check, because the caller does something that is not simulated.
    pub(super) fn refuse(&mut self, deed: &str, remedy: &str) -> Errno {
        self.collect_panic();
        if self.alive().is_ok() {
            self.stop_check(deed, remedy);
        }
        libc::EPERM
    }

    pub(super) fn stop_check(&mut self, deed: &str, remedy: &str) {
        self.journal.fail(Failure::Unsupported(format!("{} {deed}: {remedy}", self.caller())));
    }

    /// Fails the run if this thread has panicked.
    pub(super) fn collect_panic(&mut self) {
        let Some(panic) = panics::take().filter(|_| self.alive().is_ok()) else { return };
        let mentions = |signs: &[&str]| signs.iter().any(|sign| panic.contains(sign));

        if mentions(&SECOND_LOGGER) {
            self.stop_check(
                &format!("installs a global logger that is already there ({panic})"),
                "statics outlive a run, so use `try_init` and ignore its error, or call the code behind `main`",
            );
        } else if self.threads.current().job == Job::Runtime && mentions(&OWN_RUNTIME) {
            self.stop_check(
                &format!("needs a runtime of its own ({panic})"),
                "add it with `blocking_host` or `blocking_client`, and build the runtime there",
            );
        } else {
            self.fail_or_crash(self.disks.without_root(&panic));
        }
    }

    /// Sets the clocks of this thread.
    pub(super) fn publish_time(&self) {
        system::set_uptime(self.uptime());
    }

    fn advance_to(&mut self, time: Millis) {
        if time != self.now {
            self.clock_readings = 0;
            self.spun = Duration::ZERO;
        }
        self.now = time;
        self.net.now = time;
        self.publish_time();
    }

    /// The addresses of a host name or a numeric address. No resolver is asked.
    pub(super) fn resolve(&mut self, name: &str) -> Vec<IpAddr> {
        self.journal.note(|| format!("looks up {name}"));
        let name = name.strip_suffix('.').unwrap_or(name);
        if name.eq_ignore_ascii_case("localhost") {
            return vec![Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
        }
        self.find_host(name).into_iter().flat_map(addresses).chain(name.parse().ok()).collect()
    }
}
