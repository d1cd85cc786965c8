//! How each system is started and asked for its role. All keep their default settings, with fsync on, and listen only on loopback.

use crate::protocol::Protocol;
use crate::{etcd, zookeeper};
use anyhow::{Context, Result, ensure};
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The heap that ZooKeeper's `zkServer.sh` sets. The second option keeps a killed JVM from leaving a file behind.
const JVM_OPTIONS: [&str; 2] = ["-Xmx1000m", "-XX:+PerfDisableSharedMem"];

/// While it starts, ZooKeeper may accept a connection and never answer.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum System {
    Quorated,
    ZooKeeper,
    Etcd,
    Consul,
}

/// The addresses of one server.
#[derive(Clone, Copy)]
pub(crate) struct Addresses {
    /// Consul uses it for gossip.
    pub(crate) client: SocketAddr,
    pub(crate) peer: SocketAddr,
    /// HTTP for `quorated` and Consul, and elections for ZooKeeper.
    pub(crate) extra: SocketAddr,
    pub(crate) dns: SocketAddr,
}

impl System {
    /// Those that have a [`System::client`].
    pub(crate) const ALL: [System; 3] = [System::Quorated, System::ZooKeeper, System::Etcd];

    pub(crate) fn name(self) -> &'static str {
        match self {
            System::Quorated => "quorated",
            System::ZooKeeper => "ZooKeeper",
            System::Etcd => "etcd",
            System::Consul => "Consul",
        }
    }

    /// The name with the installed version of a peer. The error says what is missing.
    pub(crate) fn title(self) -> Result<String> {
        let (mut command, missing) = match self {
            System::Quorated => return Ok(self.name().to_owned()),
            System::ZooKeeper => (
                java("version.VersionInfoMain"),
                "`java` or its jar is missing (apt-get install zookeeper, or set ZOOKEEPER_CLASSPATH)",
            ),
            System::Etcd => (Command::new("etcd"), "`etcd` is missing (apt-get install etcd-server)"),
            System::Consul => (Command::new("consul"), "`consul` is missing (conda-forge has it)"),
        };
        let output = command.arg("--version").output().context(missing)?;
        ensure!(output.status.success(), missing);
        let text = String::from_utf8_lossy(&output.stdout);
        let version = text.split(|c: char| !c.is_ascii_digit() && c != '.').find(|word| word.contains('.'));
        Ok(format!("{} {}", self.name(), version.context("it prints no version")?))
    }

    pub(crate) fn client(self) -> Box<dyn Protocol> {
        match self {
            System::Quorated | System::ZooKeeper => Box::new(zookeeper::Client::default()),
            System::Etcd => Box::new(etcd::Client::default()),
            System::Consul => unreachable!("Consul is measured only through HTTP and DNS"),
        }
    }

    /// Like [`System::configure`], for an agent of Consul or of `quorated` that joins `server`.
    pub(crate) fn configure_agent(self, own: Addresses, server: Addresses, dir: &Path) -> Result<Command> {
        let Addresses { client, extra, dns, .. } = own;
        if !matches!(self, System::Consul) {
            let flags =
                format!("--node-name host --servers {} --http-addr {extra} --dns-addr {dns}", server.extra);
            let mut command = quorated()?;
            command.arg("agent").args(flags.split(' '));
            return Ok(command);
        }

        let config = serde_json::json!({
            "node_name": "host", "data_dir": "data", "disable_update_check": true,
            "bind_addr": client.ip(), "client_addr": client.ip(), "retry_join": [server.client],
            "ports": {"http": extra.port(), "dns": dns.port(), "serf_lan": client.port()},
        });
        fs::write(dir.join("consul.json"), config.to_string())?;
        let mut command = Command::new("consul");
        command.args(["agent", "-config-file", "consul.json"]).env("CHECKPOINT_DISABLE", "1");
        Ok(command)
    }

    /// Writes the configuration of the server at `index` into its working directory, and returns its command.
    pub(crate) fn configure(self, all: &[Addresses], index: usize, dir: &Path) -> Result<Command> {
        let (id, Addresses { client, peer, extra, dns }) = (index + 1, all[index]);
        let members = |line: fn(usize, &Addresses) -> String| -> Vec<String> {
            all.iter().zip(1..).map(|(member, id)| line(id, member)).collect()
        };
        let mut command;
        match self {
            System::Quorated => {
                let members =
                    members(|id, at| format!("[[member]]\nid = {id}\npeer_addr = \"{}\"\n", at.peer));
                let own = format!(
                    "id = {id}\nzk_addr = \"{client}\"\nhttp_addr = \"{extra}\"\ndns_addr = \"{dns}\"\n"
                );
                fs::write(dir.join("quorated.toml"), own + &members.concat())?;
                command = quorated()?;
                command.args(["--config", "quorated.toml"]);
            }
            System::ZooKeeper => {
                let members = members(|id, at| format!("server.{id}={}:{}\n", at.peer, at.extra.port()));
                let own = format!(
                    "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=./data\nclientPortAddress={}\nclientPort={}\n\
                     maxClientCnxns=0\nadmin.enableServer=false\n",
                    client.ip(),
                    client.port()
                );
                fs::write(dir.join("zoo.cfg"), own + &members.concat())?;
                fs::create_dir(dir.join("data"))?;
                fs::write(dir.join("data/myid"), id.to_string())?;
                command = java("server.quorum.QuorumPeerMain");
                command.arg("./zoo.cfg");
            }
            System::Consul => {
                let config = serde_json::json!({
                    "server": true, "bootstrap_expect": all.len(), "node_name": format!("server-{id}"), "data_dir": "data",
                    "bind_addr": peer.ip(), "client_addr": peer.ip(), "retry_join": [all[0].client], "retry_interval": "200ms",
                    "ports": {"http": extra.port(), "dns": dns.port(), "server": peer.port(), "serf_lan": client.port(), "serf_wan": -1},
                    "disable_update_check": true, "performance": {"raft_multiplier": 1}, "limits": {"http_max_conns_per_client": 10_000},
                });
                fs::write(dir.join("consul.json"), config.to_string())?;
                command = Command::new("consul");
                command.args(["agent", "-config-file", "consul.json"]).env("CHECKPOINT_DISABLE", "1");
            }
            System::Etcd => {
                let members = members(|id, at| format!("{id}=http://{}", at.peer)).join(",");
                command = Command::new("etcd");
                command.args([
                    format!("--name={id}"),
                    "--data-dir=data".to_owned(),
                    format!("--listen-client-urls=http://{client}"),
                    format!("--advertise-client-urls=http://{client}"),
                    format!("--listen-peer-urls=http://{peer}"),
                    format!("--initial-advertise-peer-urls=http://{peer}"),
                    format!("--initial-cluster={members}"),
                ]);
            }
        }
        Ok(command)
    }

    /// Whether this server leads; `None` while it does not serve.
    pub(crate) async fn is_leader(self, server: Addresses) -> Option<bool> {
        if self == System::Consul {
            let answer = query(server.extra, "GET /v1/status/leader HTTP/1.0\r\n\r\n").await.ok()?;
            return answer.contains("127.0.0.1").then(|| answer.contains(&server.peer.to_string()));
        }
        if self == System::Etcd {
            let metrics = Metrics::get(server.client).await.ok()?;
            (metrics.value("etcd_server_has_leader").ok()? == 1).then_some(())?;
            return Some(metrics.value("etcd_server_is_leader").ok()? == 1);
        }
        let answer = query(server.client, "srvr").await.ok()?;
        Some(answer.lines().find_map(|line| line.strip_prefix("Mode: "))? == "leader")
    }
}

/// The program that `QUORATE_PROGRAM` names, or else the one that cargo has built with this bench.
pub(crate) fn quorated() -> Result<Command> {
    let program = std::env::var("QUORATE_PROGRAM").unwrap_or(env!("CARGO_BIN_EXE_quorated").to_owned());
    let path = fs::canonicalize(&program).with_context(|| format!("cannot find the program {program}"))?;
    Ok(Command::new(path))
}

fn java(class: &str) -> Command {
    let classpath = std::env::var_os("ZOOKEEPER_CLASSPATH").unwrap_or("/usr/share/java/zookeeper.jar".into());
    let mut command = Command::new("java");
    command.args(JVM_OPTIONS).arg("-cp").arg(classpath).arg(format!("org.apache.zookeeper.{class}"));
    command
}

/// Sends a text, and reads until the server closes the connection.
async fn query(address: SocketAddr, text: &str) -> Result<String> {
    let exchange = async {
        let (mut stream, mut answer) = (TcpStream::connect(address).await?, String::new());
        stream.write_all(text.as_bytes()).await?;
        stream.read_to_string(&mut answer).await?;
        Ok(answer)
    };
    tokio::time::timeout(QUERY_TIMEOUT, exchange).await?
}

/// A page in Prometheus's text format.
pub(crate) struct Metrics(String);

impl Metrics {
    pub(crate) async fn get(address: SocketAddr) -> Result<Metrics> {
        query(address, "GET /metrics HTTP/1.0\r\n\r\n").await.map(Metrics)
    }

    pub(crate) fn value(&self, name: &str) -> Result<u64> {
        let value = self.0.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        Ok(value.with_context(|| format!("the metric {name} is missing"))?.parse()?)
    }
}
