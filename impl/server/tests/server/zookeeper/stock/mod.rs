//! Stock clients at three servers, whose leader is killed while they work.

mod shared_lock;

use super::installed::{Process, QUICK_JVM, ZOOKEEPER_JAR, succeeds};
use quorate_server_fixtures::cluster::{Cluster, DEADLINE, wait_for};
use quorate_skip::require;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver};

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/server/zookeeper/stock");

/// A client program that talks to the test in lines. Its errors go to the test's standard error.
pub(crate) struct Program {
    process: Process,
    lines: Receiver<String>,
}

impl Program {
    pub(crate) fn start(command: &mut Command) -> Program {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let (stdout, (sender, lines)) = (child.stdout.take().unwrap(), mpsc::channel());
        std::thread::spawn(move || {
            BufReader::new(stdout).lines().map_while(Result::ok).try_for_each(|it| sender.send(it))
        });
        Program { process: Process(child), lines }
    }

    pub(crate) fn say(&mut self, line: &str) {
        writeln!(self.process.0.stdin.as_ref().unwrap(), "{line}").unwrap();
    }

    #[track_caller]
    pub(crate) fn expect(&self, line: &str) {
        assert_eq!(self.lines.recv_timeout(3 * DEADLINE).as_deref(), Ok(line));
    }
}

/// A Python that has kazoo.
pub(crate) fn python() -> Option<Command> {
    let python = ["python3", "/usr/bin/python3"].into_iter().find(|it| succeeds(it, &["-c", "import kazoo"]));
    require(python.is_some(), "python3-kazoo").then_some(())?;
    python.map(Command::new)
}

pub(crate) fn kazoo() -> Option<Command> {
    let mut command = python()?;
    command.arg(format!("{SOURCES}/recipes.py"));
    Some(command)
}

pub(crate) fn curator() -> Option<Command> {
    let jars = ["curator-client", "curator-framework", "curator-recipes", "guava", "slf4j-api", "slf4j-nop"];
    let jars: Vec<String> = jars.iter().map(|jar| format!("/usr/share/java/{jar}.jar")).collect();
    require(jars.iter().all(|jar| Path::new(jar).exists()), "libcurator-recipes-java").then_some(())?;
    require(succeeds("javac", &["-version"]), "default-jdk-headless").then_some(())?;
    let mut command = Command::new("java");
    command.args(QUICK_JVM).args(["-cp", &format!("{}:{ZOOKEEPER_JAR}", jars.join(":"))]);
    command.arg(format!("{SOURCES}/Recipes.java"));
    Some(command)
}

fn hosts(cluster: &Cluster) -> String {
    cluster.servers.iter().map(|server| server.zk_addr().to_string()).collect::<Vec<_>>().join(",")
}

/// The program has clients at every server. It asks for the kill once its locks are held and its watches are set.
fn run_recipes(mut command: Command, recipes: &[&str]) {
    let mut cluster = Cluster::start_with(3, "max_session_timeout_ms = 120000");
    let mut program = Program::start(command.args([&hosts(&cluster), "recipes"]));
    program.expect("kill");
    let leader = cluster.leader();
    cluster[leader].kill();
    program.say("killed");
    recipes.iter().for_each(|recipe| program.expect(&format!("works: {recipe}")));
    program.expect("done");
}

/// The example runs as it is printed, except for its port.
#[test]
fn the_readmes_example_takes_a_lock_with_a_greater_token_each_time() {
    const DEFAULT_ADDRESS: &str = "127.0.0.1:2181";
    let readme = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../README.md")).unwrap();
    let (_, rest) = readme.split_once("```python\n").expect("the README has a Python example");
    let (example, _) = rest.split_once("```").unwrap();
    assert!(example.contains(DEFAULT_ADDRESS), "expected {DEFAULT_ADDRESS} in {example}");
    let Some(mut command) = python() else { return };
    let cluster = Cluster::start(1);
    command.args(["-c", &example.replace(DEFAULT_ADDRESS, &hosts(&cluster))]);
    let tokens = [(); 2].map(|()| {
        let mut program = Program::start(&mut command);
        let line = program.lines.recv_timeout(DEADLINE).expect("the example prints a line");
        assert!(wait_for("the example to end", || program.process.0.try_wait().unwrap()).success());
        line.strip_prefix("fencing token: ").and_then(|token| token.parse::<u64>().ok()).expect(&line)
    });
    assert!(tokens[0] < tokens[1], "{tokens:?}");
}

#[test]
fn kazoos_recipes_survive_a_killed_leader() {
    let recipes = "contended_lock read_write_lock semaphore election barrier double_barrier counter queue locking_queue party \
                   watchers tree_cache fencing_token server_version";
    if let Some(command) = kazoo() {
        run_recipes(command, &recipes.split(' ').collect::<Vec<_>>());
    }
}

#[test]
fn curators_recipes_survive_a_killed_leader() {
    if let Some(command) = curator() {
        run_recipes(command, &["mutex", "semaphore", "CuratorCache", "LeaderLatch", "getConfig"]);
    }
}

#[test]
fn zkcli_reads_after_a_kill_what_it_wrote_before() {
    const SCRIPT: &str = "/usr/share/zookeeper/bin/zkCli.sh";
    if !require(Path::new(SCRIPT).exists(), "zookeeper") {
        return;
    }
    let mut cluster = Cluster::start(3);
    let run = |cluster: &Cluster, commands: &str, expected: &[&str]| {
        let mut command = Command::new("bash");
        command.args([
            "-c",
            "exec \"$0\" \"$@\" 2>&1",
            SCRIPT,
            "-server",
            &hosts(cluster),
            "-waitforconnection",
        ]);
        let mut program = Program::start(command.env("CLIENT_JVMFLAGS", QUICK_JVM.join(" ")));
        program.say(&format!("{commands}\nquit"));
        let output: Vec<String> = std::iter::from_fn(|| program.lines.recv_timeout(DEADLINE).ok()).collect();
        let mut rest = output.iter();
        for line in expected {
            assert!(rest.any(|printed| printed == line), "expected {line:?} in its turn in {output:#?}");
        }
    };
    let writes = "create /app hello\ncreate -s /app/job- x\ncreate -e /app/own\ncreate -c /app/box\ncreate -t 9999999 /app/ttl\n\
                  getEphemerals\naddauth digest alice:one\ncreate /secret s auth::cdrwa\nget -w /app\nset /app again";
    let event = "WatchedEvent state:SyncConnected type:NodeDataChanged path:/app";
    run(
        &cluster,
        writes,
        &["Created /app/job-0000000000", "Created /app/ttl", "[/app/own]", "Created /secret", "hello", event],
    );
    let leader = cluster.leader();
    cluster[leader].kill();
    cluster.leader();
    let reads = "sync /\nget /app\nls /app\ngetAllChildrenNumber /app\nget /secret\naddauth digest alice:one\nwhoami\nget /secret\n\
                 deleteall /app\nls /";
    let refusal = "Insufficient permission : /secret";
    run(
        &cluster,
        reads,
        &["again", "[box, job-0000000000, ttl]", "3", refusal, "digest: alice", "s", "[secret, zookeeper]"],
    );
}

#[test]
fn kazoo_changes_the_membership_and_reads_without_a_quorum() {
    let Some(mut command) = python() else { return };
    let mut cluster = Cluster::start_with(3, super::reconfig::ENABLED);
    let mut program =
        Program::start(command.args([format!("{SOURCES}/operations.py"), cluster[0].zk_addr().to_string()]));
    program.expect("members: server.1 server.2 version");
    cluster[1].kill();
    program.expect("read-only: kept");
    cluster[1].start();
    program.say("started");
    program.expect("written");
}
