//! Three server processes of one system, each in a temporary directory.

use crate::protocol::Request;
use crate::session::Session;
use crate::system::{Addresses, System};
use anyhow::{Context, Result, bail};
use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::TcpSocket;
use tokio::task::JoinSet;
use tokio::time::{Interval, MissedTickBehavior};

pub(crate) const SERVERS: usize = 3;

/// The longest time for any one step of the bench.
const DEADLINE: Duration = Duration::from_secs(300);

/// Linux reports CPU time in hundredths of a second.
const CPU_TICK: Duration = Duration::from_millis(10);

/// The time between two writes that keep ZooKeeper from stalling.
const WAKE_INTERVAL: Duration = Duration::from_secs(1);

/// Ticks every 10 ms, the first time at once.
pub(crate) fn poller() -> Interval {
    let mut interval = tokio::time::interval(Duration::from_millis(10));
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    interval
}

/// Fails if the step does not finish in time, so that no fault of a server makes the bench hang.
pub(crate) async fn bounded<T>(what: &str, step: impl Future<Output = Result<T>>) -> Result<T> {
    let result = tokio::time::timeout(DEADLINE, step).await;
    result.unwrap_or_else(|timeout| Err(timeout.into())).with_context(|| format!("while {what}"))
}

/// Dropping a server kills its process, and then deletes its directory.
pub(crate) struct Server {
    pub(crate) addresses: Addresses,
    command: Command,
    process: Child,
    dir: TempDir,
}

impl Server {
    fn start(addresses: Addresses, configure: impl FnOnce(&Path) -> Result<Command>) -> Result<Server> {
        // The system's temporary directory may be in memory, where a sync costs nothing.
        fs::create_dir_all(env!("CARGO_TARGET_TMPDIR"))?;
        let dir = TempDir::with_prefix_in("peers-", env!("CARGO_TARGET_TMPDIR"))?;
        let mut command = configure(dir.path())?;
        let log = File::create(dir.path().join("log"))?;
        command.current_dir(&dir).stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        Ok(Server { addresses, process: command.spawn()?, command, dir })
    }

    /// Sends SIGKILL, and does not wait.
    pub(crate) fn kill(&mut self) -> Result<()> {
        Ok(self.process.kill()?)
    }

    /// Waits until the killed process has ended.
    pub(crate) fn reap(&mut self) -> Result<()> {
        Ok(self.process.wait().map(drop)?)
    }

    pub(crate) fn restart(&mut self) -> Result<()> {
        self.reap()?;
        self.process = self.command.spawn()?;
        Ok(())
    }

    fn check_running(&mut self) -> Result<()> {
        let Some(status) = self.process.try_wait()? else { return Ok(()) };
        let log = fs::read_to_string(self.dir.path().join("log"))?;
        let lines: Vec<&str> = log.lines().collect();
        bail!("a server has ended ({status}):\n{}", lines[lines.len().saturating_sub(20)..].join("\n"))
    }

    pub(crate) fn cpu_time(&self) -> Result<Duration> {
        cpu_time(self.process.id())
    }

    /// The resident memory, in units of 10^6 bytes.
    pub(crate) fn resident_mb(&self) -> Result<f64> {
        self.memory_mb("VmRSS:")
    }

    /// The most resident memory that the process has had.
    pub(crate) fn peak_mb(&self) -> Result<f64> {
        self.memory_mb("VmHWM:")
    }

    fn memory_mb(&self, field: &str) -> Result<f64> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.process.id()))?;
        let kib = status.lines().find_map(|line| line.strip_prefix(field)?.strip_suffix("kB"));
        Ok(kib.context("a server has ended")?.trim().parse::<f64>()? * 1024.0 / 1e6)
    }
}

/// The time that all threads of a process have run, in user mode and in the kernel.
pub(crate) fn cpu_time(process: u32) -> Result<Duration> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat"))?;
    // `utime` and `stime` are the fields 14 and 15, and the name in parentheses is field 2.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    fields.skip(11).take(2).map(|ticks| Ok(CPU_TICK * ticks.parse()?)).sum()
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.kill().and_then(|()| self.reap());
    }
}

pub(crate) struct Cluster {
    pub(crate) system: System,
    pub(crate) servers: Vec<Server>,
    /// These sockets are bound and do not listen. Linux then gives their ports only to a server that names them.
    reserved: Vec<TcpSocket>,
    /// These tasks end with the cluster.
    background: JoinSet<()>,
}

/// ZooKeeper 3.8.0 can leave a write unanswered until the next one is committed (ZOOKEEPER-4537). At the end of a round
/// no other follows, so the session would expire. The start of a session is such a write, and reaches every server.
async fn keep_zookeeper_awake(all: Vec<Addresses>) {
    for server in all.iter().cycle() {
        tokio::time::sleep(WAKE_INTERVAL).await;
        let visit = async {
            let mut session = Session::open(server.client, System::ZooKeeper.client()).await?;
            session.call(Request::Close, "").await
        };

        // The bench may have killed this server.
        let _ = tokio::time::timeout(WAKE_INTERVAL, visit).await;
    }
}

impl Cluster {
    /// Returns once all servers serve.
    pub(crate) async fn start(system: System) -> Result<Cluster> {
        let mut cluster =
            Cluster { system, servers: Vec::new(), reserved: Vec::new(), background: JoinSet::new() };
        let all: Vec<Addresses> = (0..SERVERS).map(|_| cluster.reserve()).collect::<Result<_>>()?;
        for (index, addresses) in all.iter().enumerate() {
            cluster.servers.push(Server::start(*addresses, |dir| system.configure(&all, index, dir))?);
        }
        cluster.leader().await?;

        if system == System::ZooKeeper {
            cluster.background.spawn(keep_zookeeper_awake(all));
        }
        Ok(cluster)
    }

    fn reserve(&mut self) -> Result<Addresses> {
        let mut reserve = || {
            let socket = self.reserved.push_mut(TcpSocket::new_v4()?);
            socket.set_reuseaddr(true)?;
            socket.bind(([127, 0, 0, 1], 0).into())?;
            socket.local_addr()
        };
        Ok(Addresses { client: reserve()?, peer: reserve()?, extra: reserve()?, dns: reserve()? })
    }

    /// Starts the agent of an application host, and does not wait for it.
    pub(crate) fn start_agent(&mut self) -> Result<Server> {
        let own = self.reserve()?;
        Server::start(own, |dir| self.system.configure_agent(own, self.servers[0].addresses, dir))
    }

    /// Waits until all servers serve and one of them leads, and returns its index.
    pub(crate) async fn leader(&mut self) -> Result<usize> {
        bounded(&format!("waiting for a leader of {}", self.system.name()), async {
            loop {
                let mut leaders = Vec::new();
                for index in 0..SERVERS {
                    leaders.extend(self.wait_until_serving(index).await?.then_some(index));
                }
                if let [leader] = leaders[..] {
                    return Ok(leader);
                }
            }
        })
        .await
    }

    /// Returns whether the server leads.
    pub(crate) async fn wait_until_serving(&mut self, index: usize) -> Result<bool> {
        let (server, mut poller) = (&mut self.servers[index], poller());
        loop {
            poller.tick().await;
            server.check_running()?;
            if let Some(is_leader) = self.system.is_leader(server.addresses).await {
                return Ok(is_leader);
            }
        }
    }

    /// Opens a session. Consecutive indices go round the servers.
    pub(crate) fn connect(&self, index: usize) -> impl Future<Output = Result<Session>> + use<> {
        Session::open(self.servers[index % SERVERS].addresses.client, self.system.client())
    }

    /// The CPU time of all servers together.
    pub(crate) fn cpu_time(&self) -> Result<Duration> {
        self.servers.iter().map(|server| cpu_time(server.process.id())).sum()
    }

    /// Waits, for five seconds at most, until snapshots and garbage collection would no longer slow another cluster down.
    pub(crate) async fn wait_until_idle(&self) -> Result<()> {
        let mut poller = poller();
        for _ in 0..50 {
            let before = self.cpu_time()?;
            poller.reset_after(10 * CPU_TICK);
            poller.tick().await;
            if self.cpu_time()? - before <= CPU_TICK {
                break;
            }
        }
        Ok(())
    }

    /// A number that rises with each snapshot on the disk of a server.
    pub(crate) fn newest_snapshot(&self, index: usize) -> Result<Option<u64>> {
        let (folder, prefix) = match self.system {
            System::ZooKeeper => ("data/version-2", "snapshot."),
            _ => ("quorated-data", "snapshot-"),
        };

        let mut newest = None;
        for file in fs::read_dir(self.servers[index].dir.path().join(folder))? {
            if let Some(number) = file?.file_name().to_string_lossy().strip_prefix(prefix) {
                newest = newest.max(u64::from_str_radix(number, 16).ok());
            }
        }
        Ok(newest)
    }

    /// The most resident memory that any server has had.
    pub(crate) fn peak_mb(&self) -> Result<f64> {
        self.servers.iter().try_fold(0.0, |peak, server| Ok(server.peak_mb()?.max(peak)))
    }

    /// The mean resident memory of a server.
    pub(crate) fn resident_mb(&self) -> Result<f64> {
        Ok(self.servers.iter().map(Server::resident_mb).sum::<Result<f64>>()? / SERVERS as f64)
    }
}
