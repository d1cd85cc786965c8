//! Patroni elects a PostgreSQL primary through three servers, keeps it while their leader is killed, and then fails over:
//! once as a client of ZooKeeper, and once as one of Consul. Then it switches over between two hosts with agents, and DNS follows.
//!
//! This is a program of its own, which only `cargo test --workspace --test patroni` builds. It needs Debian's `patroni`, `postgresql`,
//! `bind9-dnsutils`, `python3-kazoo` and `python3-consul`. Everything listens on loopback, and lives in temporary directories.

use quorate_server_fixtures::client::{Client, get};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, http_get, wait_for, wait_until};
use quorate_server_fixtures::rest::Rest;
use quorate_wire::zookeeper::Operation;
use rustix::process::{Pid, Signal, geteuid, kill_process, test_kill_process};
use std::fs::{self, File};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

/// The ephemeral node that holds the primary's name.
const LEADER_KEY: &str = "/service/test/leader";
/// The node in which the primary publishes its position in the log.
const STATUS_KEY: &str = "/service/test/status";

/// A Patroni with its PostgreSQL. Dropping it ends both, and prints their log if the test fails.
struct Database {
    name: &'static str,
    password: String,
    dir: TempDir,
    api: Port,
    sql: Port,
    patroni: Option<Child>,
}

/// The directory with the programs of an installed PostgreSQL.
fn programs() -> PathBuf {
    let versions = fs::read_dir("/usr/lib/postgresql").expect("postgresql is installed");
    let directories = versions.map(|entry| entry.unwrap().path().join("bin"));
    directories.filter(|path| path.join("initdb").exists()).max().expect("postgresql is installed")
}

/// The user and the group to change to. PostgreSQL refuses to run as root.
fn unprivileged() -> Option<(u32, u32)> {
    let id = |flag| {
        let output = Command::new("id").args([flag, "postgres"]).output().unwrap();
        String::from_utf8_lossy(&output.stdout).trim().parse().expect("the user postgres exists")
    };
    geteuid().is_root().then(|| (id("-u"), id("-g")))
}

/// A command without the caller's `PG…` and `PATRONI_…` variables, which could point it at another database.
fn isolated(program: impl AsRef<Path>) -> Command {
    let mut command = Command::new(program.as_ref());
    command.env_clear().env("PATH", "/usr/bin:/bin").stdin(Stdio::null());
    command
}

impl Database {
    fn new(name: &'static str, password: &str, store: &str) -> Database {
        let (dir, api, sql) = (TempDir::new().unwrap(), Port::reserve(), Port::reserve());
        let config = format!(
            r#"
scope: test
name: {name}
{store}
restapi: {{listen: "{api}", connect_address: "{api}"}}
watchdog: {{mode: "off"}}
bootstrap:
  dcs: {{ttl: 20, loop_wait: 2, retry_timeout: 8, postgresql: {{use_pg_rewind: true}}}}
  initdb: [no-sync, data-checksums]
postgresql:
  listen: "{sql}"
  connect_address: "{sql}"
  bin_dir: {programs:?}
  data_dir: "{home}/data"
  pgpass: "{home}/pgpass"
  parameters: {{unix_socket_directories: "{home}", shared_buffers: 16MB}}
  pg_hba: [host all all 127.0.0.1/32 md5, host replication all 127.0.0.1/32 md5]
  authentication:
    superuser: {{username: postgres, password: "{password}"}}
    replication: {{username: replicator, password: "{password}"}}
"#,
            api = api.addr(),
            sql = sql.addr(),
            programs = programs(),
            home = dir.path().display(),
        );
        fs::write(dir.path().join("patroni.yml"), config).unwrap();
        Database { name, password: password.to_owned(), dir, api, sql, patroni: None }
    }

    fn start(&mut self) {
        let home = self.dir.path();
        let log = File::options().create(true).append(true).open(home.join("log")).unwrap();
        let mut command = isolated("patroni");
        command
            .arg("patroni.yml")
            .current_dir(home)
            .env("HOME", home)
            .stdout(log.try_clone().unwrap())
            .stderr(log);
        if let Some((user, group)) = unprivileged() {
            for path in [home, &home.join("patroni.yml")] {
                std::os::unix::fs::chown(path, Some(user), Some(group)).unwrap();
            }
            command.uid(user).gid(group);
        }
        self.patroni = Some(command.spawn().expect("patroni is installed"));
    }

    /// Kills Patroni, so that it cannot release its lock, and then stops PostgreSQL without a checkpoint.
    fn crash(&mut self) {
        let Some(mut patroni) = self.patroni.take() else { return };
        patroni.kill().unwrap();
        patroni.wait().unwrap();
        let file = self.dir.path().join("data/postmaster.pid");
        let text = fs::read_to_string(&file).unwrap_or_default();
        if let Some(pid) = text.lines().next().and_then(|line| Pid::from_raw(line.parse::<i32>().ok()?.abs()))
        {
            let _ = kill_process(pid, Signal::QUIT);
            wait_until("PostgreSQL to stop", || !file.exists() || test_kill_process(pid).is_err());
        }
    }

    /// Whether Patroni reports this role: `primary` or `replica`.
    fn is(&self, role: &str) -> bool {
        http_get(self.api.addr(), &format!("/{role}")).is_some_and(|(status, _)| status == 200)
    }

    /// The output of a statement; `None` if it fails.
    fn query(&self, statement: &str) -> Option<String> {
        let mut psql = isolated(programs().join("psql"));
        psql.args(["-XAtw", "-h", "127.0.0.1", "-p", &self.sql.addr().port().to_string(), "-U", "postgres"]);
        let output = psql.args(["-c", statement]).env("PGPASSWORD", &self.password).output().unwrap();
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
    }

    /// Inserts a row, and waits until the replica has the rows from 1 up to that one.
    fn replicate(&self, row: u32, replica: &Database) {
        self.query(&format!("insert into numbers values ({row})")).expect("the primary takes writes");
        let count = || replica.query("select count(*) from numbers");
        wait_until("the replica to have every row", || count() == Some(row.to_string()));
        assert_eq!(
            replica.query("select pg_is_in_recovery()").as_deref(),
            Some("t"),
            "there are two primaries"
        );
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        self.crash();
        if std::thread::panicking() {
            let log = fs::read_to_string(self.dir.path().join("log")).unwrap_or_default();
            eprintln!("---- the log of {} ----\n{log}", self.name);
        }
    }
}

/// A key's value, its fencing token, and the index of its last change.
type Key = (String, u64, u64);

/// How Patroni reaches the cluster, and how the test reads its keys.
struct Store {
    settings: fn(&Cluster) -> String,
    read: fn(&Cluster, &str) -> Key,
}

const ZOOKEEPER: Store = Store {
    settings: |cluster| {
        let hosts: Vec<String> = cluster.servers.iter().map(|server| server.zk_addr().to_string()).collect();
        format!("zookeeper: {{hosts: {hosts:?}}}")
    },
    read: |cluster, path| {
        let mut client = Client::connect(cluster[cluster.leader()].zk_addr());
        client.ok(Operation::Sync("/"));
        let answer = client.ok(get(path));
        (
            String::from_utf8_lossy(answer.data().unwrap()).into_owned(),
            answer.stat().czxid as u64,
            answer.stat().mzxid as u64,
        )
    },
};

/// A client of Consul knows one agent, so that must be a server that stays up.
const CONSUL: Store = Store {
    settings: |cluster| {
        format!(
            "consul: {{host: '{}', register_service: true}}",
            cluster[(cluster.leader() + 1) % 3].http_addr()
        )
    },
    read: |cluster, path| {
        let mut client = Rest::new(cluster[cluster.leader()].http_addr());
        let created = client.get(&format!("kv{path}"))[0]["CreateIndex"].as_u64().unwrap();
        let raw = client.call("GET", &format!("kv{path}?raw"), "");
        (raw.body.clone(), created, raw.index())
    },
};

fn main() {
    [ZOOKEEPER, CONSUL].iter().for_each(fail_over);
    switch_over();
}

fn start_agent(cluster: &Cluster, id: u64) -> Server {
    let mut agent = Server::new(id);
    let line = format!(
        "agent --servers {} --node-name host-{id} --http-addr {} --dns-addr 127.0.0.1:0",
        cluster[0].http_addr(),
        agent.http_addr()
    );
    agent.args = line.split(' ').map(str::to_owned).collect();
    agent.start();
    agent.wait_until_ready();
    agent
}

/// The ports in the SRV records of a role.
fn ports_of(agent: &Server, role: &str) -> Vec<u16> {
    let line = format!("-r @127.0.0.1 -p {} +short {role}.test.service.consul SRV", agent.dns_addr().port());
    let output = isolated("dig").args(line.split(' ')).output().expect("dig is installed");
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .filter_map(|line| line.split(' ').nth(2)?.parse().ok())
        .collect()
}

fn switch_over() {
    let cluster = Cluster::start(1);
    let agents = [1, 2].map(|id| start_agent(&cluster, id));
    let password = format!("{:032x}", fastrand::u128(..));
    let mut databases = [("first", &agents[0]), ("second", &agents[1])].map(|(name, agent)| {
        let settings = format!("consul: {{host: '{}', register_service: true}}", agent.http_addr());
        Database::new(name, &password, &settings)
    });
    databases.iter_mut().for_each(Database::start);

    let elected = wait_for("a primary", || databases.iter().position(|database| database.is("primary")));
    databases.swap(0, elected);
    let [old, new] = &databases;
    let expect = |role, database: &Database| {
        wait_until(&format!("DNS to name the {role}"), || {
            ports_of(&agents[0], role) == [database.sql.addr().port()]
        });
    };
    expect("primary", old);
    expect("replica", new);
    assert_eq!(
        Rest::new(agents[0].http_addr()).get("catalog/service/test")[0]["ServiceEnableTagOverride"],
        true
    );

    let mut command = isolated("patronictl");
    command.args(["-c", "patroni.yml", "switchover", "--force", "--candidate", new.name]);
    let output = command.current_dir(&old.dir).output().unwrap();
    assert!(output.status.success(), "{output:?}");

    expect("primary", new);
    expect("replica", old);
    println!("DNS names {} as the primary after a switchover", new.name);
}

fn fail_over(Store { settings, read }: &Store) {
    let mut cluster = Cluster::start(3);
    let password = format!("{:032x}", fastrand::u128(..));
    let mut databases = ["first", "second"].map(|name| Database::new(name, &password, &settings(&cluster)));
    databases.iter_mut().for_each(Database::start);
    let elected = wait_for("a primary", || databases.iter().position(|database| database.is("primary")));
    databases.swap(0, elected);
    let [old, new] = &mut databases;
    wait_until("a replica", || new.is("replica"));
    old.query("create table numbers (number int)").expect("the primary takes writes");
    old.replicate(1, new);
    let first_key = read(&cluster, LEADER_KEY);
    assert_eq!(first_key.0, old.name);
    println!("{} is the primary, and {} replicates it", old.name, new.name);

    let killed = cluster.leader();
    cluster[killed].kill();
    let since = read(&cluster, STATUS_KEY).2;
    old.replicate(2, new);
    wait_until("the primary to publish its status", || read(&cluster, STATUS_KEY).2 > since);
    assert_eq!(read(&cluster, LEADER_KEY), first_key, "the primary keeps its session and its lock");
    println!("{} is still the primary after the leader of quorated was killed", old.name);

    old.crash();
    wait_until("the failover", || new.is("primary"));
    wait_until("the promotion", || new.query("select pg_is_in_recovery()").as_deref() == Some("f"));
    let second_key = read(&cluster, LEADER_KEY);
    assert_eq!(second_key.0, new.name);
    assert!(second_key.1 > first_key.1, "the fencing token rises");
    println!("{} has taken over, with two servers of quorated", new.name);

    cluster.start_all();
    old.start();
    wait_until("the old primary to follow", || old.is("replica"));
    new.replicate(3, old);
    println!("{} has rejoined as a replica", old.name);
}
