//! Checks a program with its own sockets and files, on a simulated system below tokio.
//!
//! A run is a function of its plan, which is a list of deviations (`run`). `linux` executes one plan, and reports
//! the choices that could extend it. `search` enumerates plans, a `guide` draws one while it is executed, and
//! `shrink` shortens that. `check` hands the evidence to the harness's rule. `features` and `pools` add the bounds that
//! the program has met, and `gaps` what has had no effect. `model` presents runs to traces and the explorer.

#![cfg_attr(
    not(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64"))),
    allow(dead_code, reason = "nothing runs on this platform")
)]

mod check;
pub(crate) mod control;
mod features;
mod gaps;
mod guide;
mod model;
mod pools;
mod replay;

mod run;
mod search;
mod settings;
mod setup;
mod shrink;

#[cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod linux;
#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
use linux as platform;

#[cfg(not(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
)))]
mod unsupported;
#[cfg(not(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
)))]
use unsupported as platform;

pub use platform::calls;
pub use setup::Setup;

use check::Expectations;
use quorate::check::Check;
use quorate::judge::{Identity, Outcome};
use run::{FOREVER, Fault, Millis};
use setup::Subject;
use std::fmt::Display;
use std::net::IpAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// Lets a [`Simulation`] replace the sockets, files, clocks and random numbers of its hosts.
///
/// ```standalone_crate
/// quorate_tokio::intercept_io!();
///
/// fn main() {}
/// ```
///
/// Invoke it once in a test program, and never in one that ships. It includes
/// [`intercept_system!`](crate::intercept_system), so do not invoke both. It defines functions of the C library for
/// the whole program, with `unsafe` code. Threads outside a simulation get the real functions. The tests
/// of the program then run one at a time, unless `--test-threads` or `RUST_TEST_THREADS` asks for more.
///
/// # Fresh statics
///
/// In that form, all hosts share the program's statics, which also survive a crash. So a check with a crash has
/// the gap `statics`. This form gives each start of each host the Rust statics as
/// they were before `main`:
///
/// ```standalone_crate
/// use std::sync::atomic::{AtomicU8, Ordering::SeqCst};
/// use std::time::Duration;
/// use tokio::time::sleep;
///
/// // SAFETY: no reference into a static leaves its host.
/// quorate_tokio::intercept_io!(unsafe fresh_statics);
///
/// static STARTS: AtomicU8 = AtomicU8::new(0);
///
/// fn main() {
/// #   if cfg!(not(target_os = "linux")) { return }
///     let simulation = quorate_tokio::Simulation::new(|sim| {
///         sim.host("db", || async {
///             assert_eq!(STARTS.fetch_add(1, SeqCst), 0);
///             std::future::pending::<()>().await
///         });
///         sim.client("app", async {
///             sleep(Duration::from_secs(1)).await;
///             quorate_tokio::kill("db");
///             quorate_tokio::restart("db");
///             sleep(Duration::from_secs(1)).await;
///             assert_eq!(STARTS.load(SeqCst), 0);
///         });
///     });
///     simulation.check();
/// }
/// ```
///
/// The test's own statics are not shared with its hosts either, so share a value through an `Arc`. No other
/// thread may run beside a check. `docs/reference/simulation.md` has the details.
///
/// # Shared statics
///
/// Without `fresh_statics`, all runs share the statics too. A global thread pool or runtime then loses its threads at
/// the end of the first run.
///
/// * If nobody waits for the lost threads, as with a background logger, the check goes on, and its verdict names them.
///   To a later check in the same test program, a lost pool may look like a slow server.
/// * A pool that has started before the check is not simulated. If a host wakes it, the verdict says so.
/// * A run that initialises a lazy static may differ from its replay, so such a random run starts again. The check
///   stops if the difference recurs, or if the program has failed in that replay.
/// * What later runs write to a file that a static keeps open is discarded. Of such files whose names differ only in
///   numbers, a check keeps up to 16. Beyond that, it keeps the first, the latest, and any that a later run has written
///   to. A write to another one fails with "Bad file descriptor", so give each static a file with a name of its own.
/// * The macro sets `RUST_TEST_THREADS=1`; nextest still runs tests in parallel, each in its own process. You may ask
///   for more threads, but the tests then share their statics too. A lock that they hold only briefly does no harm, but
///   a lazy static that takes milliseconds to initialise can fail a correct test. The message of a check that stops or
///   hangs names the other threads.
/// * If a simulation has only async hosts and no threads, a host may block until a thread outside wakes it. So a guard
///   of `std` that is held across an `await` counts as a deadlock only once all outside threads are blocked too, or
///   after the `stall_limit`.
///
/// # Safety
///
/// With `fresh_statics`, no reference into a static may pass between the test and a host, between hosts, or
/// between two starts of a host, unless that static never changes. This includes references inside other
/// values, such as the guard of a static lock. Nor may a host change heap memory that a static has owned
/// since before `main`.
#[macro_export]
macro_rules! intercept_io {
    () => {
        $crate::intercept_system!();
        $crate::define_c_functions!();
    };
    (unsafe fresh_statics) => {
        $crate::intercept_io!();
        $crate::define_fresh_statics!();
    };
}

/// A check of servers and clients that use sockets, files, timers and threads as they do in production.
///
/// ```standalone_crate
/// use quorate_tokio::Simulation;
/// use tokio::io::{AsyncReadExt, AsyncWriteExt};
/// use tokio::net::{TcpListener, TcpStream};
///
/// quorate_tokio::intercept_io!();
///
/// fn main() {
/// #   if cfg!(not(target_os = "linux")) { return }
///     let simulation = Simulation::new(|sim| {
///         sim.host("db", || async {
///             let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
///             let (mut stream, _) = listener.accept().await.unwrap();
///             stream.write_all(b"hello").await.unwrap();
///         });
///         sim.client("app", async {
///             let mut stream = TcpStream::connect("db:80").await.unwrap();
///             assert_eq!(stream.read(&mut [0; 5]).await.unwrap(), 5, "a short read");
///         });
///     });
///     simulation.deviations(1).fails_with("a short read").check();
/// }
/// ```
///
/// In the default run, every packet arrives at once and nothing fails. A *deviation* reorders, delays or splits
/// something, or is a fault. A run fails if a task or thread panics, a client never finishes, or a server keeps
/// exiting.
///
/// A fault that is allowed must strike in some run. Otherwise the check has a gap, which it must [waive](Self::waive).
///
/// It needs Linux with glibc, on x86-64 or AArch64, and fails elsewhere. System calls in assembly escape, so it is no
/// sandbox.
#[derive(Clone)]
#[must_use = "a simulation runs only in `check`, or in a registry"]
pub struct Simulation {
    subject: Subject,
    identity: Identity,
    expectations: Expectations,
}

impl Simulation {
    /// `setup` is called at the start of every run. Create all state inside it, so that runs share nothing.
    #[track_caller]
    pub fn new(setup: impl Fn(&mut Setup) + Send + Sync + 'static) -> Self {
        Simulation {
            subject: Subject::new(setup),
            identity: Identity::new("tokio", "simulation", "hosts"),
            expectations: Expectations::default(),
        }
    }

    /// Tries every run with at most this many deviations, fewest first. The default is 2.
    pub fn deviations(mut self, max: u8) -> Self {
        self.subject.settings.deviations = max;
        self
    }

    /// After the search, makes one random run for each seed. The seed decides which kinds of deviations occur,
    /// and how often: from a few in a run to one for nearly every packet. A run that fails is shrunk.
    ///
    /// Unless [`Simulation::seed`] is set, each seed then gets a second run, in which the program's own random
    /// numbers differ too. A fault whose budget no run has used gets up to three runs of its own. Neither kind of
    /// run counts towards [`Simulation::max_runs`].
    ///
    /// The second run has one of 1,000 other seeds, which a counterexample shows as its first deviation. If a shrunk
    /// run is still long and has many deviations, the message lists its last steps, and there is no trace.
    ///
    /// The environment variable `QUORATE_SEED` replaces the start of `seeds`, except with
    /// [`Simulation::fails_with`], in a [replay](Simulation::replay) and in an exported test.
    pub fn random_runs(mut self, seeds: Range<u64>) -> Self {
        self.subject.settings.random_runs = seeds;
        self
    }

    /// Allows this many resets, losses, duplicates, partitions, kills and power cuts in a run, of each kind.
    /// The default is 0. Every fault also counts as a deviation. It is enough that one of these kinds strikes.
    /// The method of a single kind overrides this one, in either order.
    pub fn faults(mut self, max: u8) -> Self {
        let settings = &mut self.subject.settings;
        for fault in Fault::COMMON.into_iter().filter(|fault| !settings.named_faults.contains(fault)) {
            settings.budgets[fault as usize] = max;
        }
        self
    }

    /// Allows this many TCP connections to be reset. Their bytes in flight are lost.
    pub fn resets(self, max: u8) -> Self {
        self.budget(Fault::Reset, max)
    }

    /// Allows this many UDP datagrams to be lost.
    pub fn losses(self, max: u8) -> Self {
        self.budget(Fault::Loss, max)
    }

    /// Allows this many UDP datagrams to arrive twice.
    pub fn duplicates(self, max: u8) -> Self {
        self.budget(Fault::Duplicate, max)
    }

    /// Allows this many partitions, each as long as a delay. TCP waits for the end, and datagrams are lost.
    pub fn partitions(self, max: u8) -> Self {
        self.budget(Fault::Partition, max)
    }

    /// Allows this many kills of a server's process. Its connections close, and its files stay as they are. A
    /// write in progress may end at a page boundary.
    pub fn kills(self, max: u8) -> Self {
        self.budget(Fault::Kill, max)
    }

    /// Allows this many power cuts of a server. Its peers are not told, and it may lose what it has not synced, also in a
    /// temporary folder. Other servers that have written to its [`folder`] stop with it.
    pub fn power_cuts(self, max: u8) -> Self {
        self.budget(Fault::PowerCut, max)
    }

    /// Allows this many pauses of a server or a client, each as long as a delay. Its clock keeps running.
    pub fn pauses(self, max: u8) -> Self {
        self.budget(Fault::Pause, max)
    }

    /// Allows this many writes or syncs of a server to fail with `EIO`. A write may leave half of its bytes. As
    /// on Linux, a later sync does not save the bytes of a failed one.
    pub fn disk_errors(self, max: u8) -> Self {
        self.budget(Fault::DiskError, max)
    }

    /// Allows this many calls of a server that read or open a file, or open a directory, to fail with `EIO`.
    pub fn read_errors(self, max: u8) -> Self {
        self.budget(Fault::ReadError, max)
    }

    /// Allows a server's disk to fill up this many times, each as long as a delay. Meanwhile, a write that would
    /// extend a file fails with `ENOSPC`.
    pub fn full_disks(self, max: u8) -> Self {
        self.budget(Fault::FullDisk, max)
    }

    /// Lets a server stop on purpose when its disk fails. If a call has failed with `EIO` or `ENOSPC` since its
    /// start, its panic or `abort` is a crash, after which it restarts. By default, that fails the run. The panic of
    /// any thread or task ends the whole process, as with `panic = "abort"`.
    pub fn fail_stop(mut self) -> Self {
        self.subject.settings.is_fail_stop = true;
        self
    }

    fn budget(mut self, fault: Fault, max: u8) -> Self {
        self.subject.settings.budgets[fault as usize] = max;
        self.subject.settings.named_faults.push(fault);
        self
    }

    /// Limits each delay and partition. The search tries this length, its half, its quarter and so on, and a
    /// wait for the next timer. By default, the lengths begin at 64 s, and that wait may take an hour.
    pub fn max_delay(mut self, delay: Duration) -> Self {
        self.subject.settings.max_delay = Some(millis(delay));
        self
    }

    /// Sets the time from a crash to the restart, which a deviation may delay further. The default is 1 s.
    pub fn downtime(mut self, downtime: Duration) -> Self {
        self.subject.settings.downtime = millis(downtime);
        self
    }

    /// Sets the virtual time in which the clients must finish, counted from the end of the last delay or fault.
    /// The default is 10 minutes.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.subject.settings.time_limit = millis(limit);
        self
    }

    /// Sets the real time for which one poll or one turn of a thread may run. The default is 30 s.
    pub fn stall_limit(mut self, limit: Duration) -> Self {
        self.subject.settings.stall_limit = limit;
        self
    }

    /// Sets the number of runs after which the check is cut, and so does not pass. The default is a million.
    ///
    /// On a terminal, a check prints its number of runs and of deviations every ten seconds.
    pub fn max_runs(mut self, runs: u64) -> Self {
        self.subject.settings.max_runs = runs;
        self
    }

    /// Sets how many bytes a TCP socket can write before its peer reads. The default is 64 KiB.
    ///
    /// # Panics
    /// If `bytes` is 0.
    pub fn window(mut self, bytes: usize) -> Self {
        assert!(bytes > 0, "the window must be at least 1 byte");
        self.subject.settings.window = bytes;
        self
    }

    /// Sets the unit that a power cut keeps or loses whole. The default is 512 bytes, and 1 tears anywhere.
    ///
    /// # Panics
    /// Unless `bytes` is a power of two, and at most 4,096.
    pub fn sector_size(mut self, bytes: usize) -> Self {
        assert!(bytes.is_power_of_two() && bytes <= 4096, "expected a power of two up to 4096, got {bytes}");
        self.subject.settings.sector_size = bytes;
        self
    }

    /// Sets the time at which every run starts, for example to make a certificate valid. The default is
    /// 14 November 2023.
    ///
    /// # Panics
    /// If `time` is before 1970.
    pub fn start_time(mut self, time: SystemTime) -> Self {
        let start = time.duration_since(SystemTime::UNIX_EPOCH);
        self.subject.settings.start = start.expect("expected a start time from 1970 on");
        self
    }

    /// Keeps tokio's order of tasks and its choices in `select!`, even with `--cfg tokio_unstable`. It waives the gap
    /// `tasks`, which a check without that flag has if several tasks are ready at once.
    pub fn fixed_task_order(mut self) -> Self {
        self.subject.settings.steers_tasks = false;
        self.waive(gaps::TASKS, "their order is fixed")
    }

    /// Tries every first branch of a `select!` with up to this many branches. The default is 4.
    ///
    /// # Panics
    /// Unless `branches` is from 1 to 16.
    pub fn select_branches(mut self, branches: u8) -> Self {
        assert!((1..=16).contains(&branches), "expected 1 to 16 branches, got {branches}");
        self.subject.settings.select_branches = branches;
        self
    }

    /// Seeds the program's own random numbers and hash maps, alike in every run. By default, the search has the
    /// seed 0, and [random runs](Simulation::random_runs) also try up to 1,000 others.
    pub fn seed(mut self, seed: u64) -> Self {
        self.subject.settings.seed = seed;
        self.subject.settings.is_seed_fixed = true;
        self
    }

    /// Requires some run to call [`reached`] with `goal`. This shows that the assertions are not vacuous.
    pub fn sometimes(mut self, goal: &str) -> Self {
        self.expectations.goals.push(goal.to_owned());
        self
    }

    /// Lets the check pass although it has the gap of this name, such as a fault that never strikes. The result prints
    /// `reason`. `docs/reference/simulation.md` lists the gaps.
    pub fn waive(mut self, name: &str, reason: &str) -> Self {
        self.expectations.waivers.push((name.to_owned(), reason.to_owned()));
        self
    }

    /// Waives the gap `calls to SERVER`: the server refuses the default run at a port on which it listens, and no run
    /// connects to it. That is usually a mistake, such as a server that binds `127.0.0.1`.
    pub fn allow_unreached(self, server: &str) -> Self {
        self.waive(&gaps::name_with_host("calls to", server), "it may refuse every client")
    }

    /// Waives the gap `statics`: servers crash under the plain `intercept_io!()`, where their statics survive. The
    /// check then cannot notice data that is kept only in a static, so prefer fresh statics.
    pub fn allow_shared_statics(self) -> Self {
        self.waive(gaps::STATICS, "they survive a simulated crash")
    }

    /// Waives the gap `files of HOST`: the check has power cuts, and none can reach a file that the program writes, as
    /// when only a client writes any.
    pub fn scratch_files(self, host: &str) -> Self {
        self.waive(&gaps::name_with_host("files of", host), "they need not survive")
    }

    /// Expects a violation whose message contains `text`, as for a planted defect.
    pub fn fails_with(mut self, text: &str) -> Self {
        self.expectations.failure = Some(text.to_owned());
        self
    }

    /// Sets the names by which a [`Registry`](quorate::registry::Registry) and traces know this check.
    pub fn named(mut self, protocol: &str, model: &str) -> Self {
        self.identity = Identity::new(protocol, "simulation", model);
        self
    }

    /// Runs the check, as [`quorate::test::check`] does.
    ///
    /// # Panics
    /// If a run fails, a goal is not reached, the check has a gap, the search is cut, or the program or the
    /// platform cannot be simulated.
    #[track_caller]
    pub fn check(self) -> Outcome {
        quorate::test::check(self)
    }

    /// Repeats the deviations of a saved trace, without a search. If that run passes, but its steps are not
    /// those of the trace, it searches for another run that fails.
    ///
    /// # Panics
    /// If a run fails, or `trace` is not the trace of a simulation.
    #[track_caller]
    pub fn replay(self, trace: impl AsRef<Path>) {
        let file = trace.as_ref();
        if check::replay(&self.subject, file) {
            return;
        }

        // A check removes the traces that its test has written earlier, and this may be one of them.
        let stored = std::fs::read(file);
        let expectations =
            Expectations { failure: None, goals: Vec::new(), is_replay: true, ..self.expectations };
        Simulation { expectations, ..self }.check();
        if let Ok(stored) = stored
            && !file.exists()
        {
            std::fs::write(file, stored).expect("expected to keep the trace");
        }
    }
}

impl From<Simulation> for Check {
    fn from(simulation: Simulation) -> Check {
        check::build(simulation.subject, simulation.identity, simulation.expectations)
    }
}

/// Rounds up.
fn millis(duration: Duration) -> Millis {
    duration.as_nanos().div_ceil(1_000_000).min(FOREVER.into()) as Millis
}

/// The IPv4 address of a host or client, which may be added later. Its name also resolves to an IPv6 address.
///
/// # Panics
/// Outside a [`Simulation`].
pub fn address(host: &str) -> IpAddr {
    platform::address(host).expect("expected `address` to be called inside a simulation")
}

/// The disk of a host or client: a folder that is empty at the start of each run, and survives crashes. What the
/// closure of [`Simulation::new`] writes there counts as synced.
///
/// # Panics
/// Outside a [`Simulation`], or if the folder cannot be created.
pub fn folder(host: &str) -> PathBuf {
    let folder = platform::folder(host).expect("expected `folder` to be called inside a simulation");
    folder.unwrap_or_else(|error| panic!("cannot create the folder of {host}: {error}"))
}

/// Records that this run reaches a goal of [`Simulation::sometimes`]. It does nothing outside a simulation.
pub fn reached(goal: &str) {
    platform::reached(goal);
}

/// Adds `text` to the current step of a counterexample. It does nothing outside a simulation.
pub fn note(text: impl Display) {
    platform::note(&text.to_string());
}
