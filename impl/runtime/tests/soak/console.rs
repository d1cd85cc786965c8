//! A replica in a process of its own, which answers one question for each line of its input.

use super::cluster::Process;
use super::{ELECTION_TIMEOUT, Put, Store, this_program};
use quorate_runtime::{Config, ErrorKind, Replica};
use quorate_server_fixtures::cluster::{DEADLINE, wait_until};
use quorate_server_fixtures::slow_disk::SlowDisk;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{ChildStdout, Command, Stdio};
use tempfile::TempDir;

/// The variable that makes this program such a replica.
pub(super) const ROLE: &str = "QUORATE_SOAK_CONSOLE";

pub(super) fn serve(role: &[&str]) {
    let [id, directory, listen, name, export, may_found, timeouts, members @ ..] = role else {
        panic!("invalid role {role:?}")
    };
    tracing_subscriber::fmt().with_writer(io::stderr).init();

    // A fourth member is an observer.
    let voters = members.len().min(3) as u16;
    let observers = members.len() as u16 - voters;
    let mut builder = Replica::<Store>::builder()
        .election_timeout(ELECTION_TIMEOUT * timeouts.parse().unwrap())
        .paxos(move |paxos| {
            paxos.log.replicas = voters;
            paxos.log.observers = observers;
        });
    builder = builder.may_found(may_found.parse().unwrap());
    if !export.is_empty() {
        builder = builder.found_from(export);
    }

    let runtime = tokio::runtime::Runtime::new().unwrap();
    let config = Config::new(*name, directory).members(id.parse().unwrap(), members).listen(listen);
    let store = match runtime.block_on(builder.start(config.timeout(DEADLINE))) {
        Ok(store) => store,
        Err(error) => return println!("{:?}: {error}", error.kind()),
    };
    for line in io::stdin().lines() {
        println!("{}", runtime.block_on(answer(&store, &line.unwrap())));
    }
}

async fn answer(store: &Replica<Store>, question: &str) -> String {
    let put = Put { key: "key".into(), value: "value".into() };
    match question.split_once(' ').unwrap_or((question, "")) {
        ("put", _) => store.execute(put).await.unwrap().to_string(),
        ("begin-put", _) => {
            let store = store.clone();
            tokio::spawn(async move { store.execute(put).await }).id().to_string()
        }
        ("version", _) => store.query(put.key).await.unwrap().unwrap_or_default().version.to_string(),
        ("local-version", _) => match store.query_local(put.key).await {
            Ok(found) => found.unwrap_or_default().version.to_string(),
            Err(error) => format!("{:?}", error.kind()),
        },
        ("versions", count) => {
            let mut queries = tokio::task::JoinSet::new();
            for _ in 0..count.parse().unwrap() {
                let store = store.clone();
                queries.spawn(async move { store.query("key".into()).await.unwrap() });
                tokio::task::yield_now().await;
            }
            queries.join_all().await.len().to_string()
        }
        ("set", arguments) => {
            let [key, bytes] = numbers(arguments);
            match store.execute(put_of(key, bytes)).await {
                Ok(version) => version.to_string(),
                Err(error) => format!("{:?}: {error}", error.kind()),
            }
        }
        ("get", key) => store.query(key.into()).await.unwrap().unwrap_or_default().version.to_string(),
        ("try-get", key) => match store.query(key.into()).await {
            Ok(found) => found.unwrap_or_default().version.to_string(),
            Err(error) => error.to_string(),
        },
        ("local-writes", keys) => {
            let mut writes = 0;
            for key in 0..keys.parse::<usize>().unwrap() {
                writes += store.query_local(key.to_string()).await.unwrap().unwrap_or_default().version;
            }
            writes.to_string()
        }
        ("burst", arguments) => burst(store, numbers(arguments)).await,
        ("diverged", _) => store.status().await.unwrap().has_diverged.to_string(),
        ("stop", _) => format!("{:?}", store.stop().await),
        ("export", path) => format!("{:?}", store.export(path).await.unwrap()),
        ("leader", _) => format!("{:?}", store.status().await.unwrap().leader),
        ("applied", _) => store.status().await.unwrap().applied.to_string(),
        ("votes", _) => store.status().await.unwrap().is_voter.to_string(),
        ("voting-peers", _) => {
            store.status().await.unwrap().peers.iter().filter(|peer| peer.is_voter).count().to_string()
        }
        ("stopped", _) => format!("{:?}", tokio::time::timeout(DEADLINE, store.stopped()).await),
        _ => panic!("invalid question {question:?}"),
    }
}

fn numbers<const N: usize>(text: &str) -> [usize; N] {
    Vec::from_iter(text.split(' ').map(|number| number.parse().unwrap())).try_into().unwrap()
}

fn put_of(key: usize, bytes: usize) -> Put {
    Put { key: key.to_string(), value: "x".repeat(bytes) }
}

/// Sends all writes at once. Returns `+` for each that is confirmed, `-` for each without effect, and `?` for the others.
async fn burst(store: &Replica<Store>, [writes, keys, bytes]: [usize; 3]) -> String {
    let mut calls = tokio::task::JoinSet::new();
    for number in 0..writes {
        let store = store.clone();
        calls.spawn(async move {
            match store.execute(put_of(number % keys, bytes)).await {
                Ok(_) => '+',
                Err(error) if error.kind() == ErrorKind::Unavailable => '-',
                Err(_) => '?',
            }
        });
    }
    String::from_iter(calls.join_all().await)
}

/// The test's side of such a process, which begins with an empty directory.
pub(super) struct Console {
    process: Process,
    answers: BufReader<ChildStdout>,
    home: TempDir,
    role: String,
}

impl Console {
    pub(super) fn start(
        id: usize,
        listen: SocketAddr,
        members: &[SocketAddr],
        export: Option<&Path>,
    ) -> Console {
        let name = if export.is_some() { "restored" } else { "first" };
        let export = export.unwrap_or(Path::new("")).display();
        Console::with_origin(id, listen, members, &format!("{name}\n{export}\ntrue\n2"))
    }

    /// Kills the process, and starts another whose syncs this disk can delay.
    pub(super) fn restart_on(self, disk: &SlowDisk) -> Console {
        drop(self.process);
        Console::spawn_with(disk.command(this_program()), self.home, self.role)
    }

    /// A member of the named cluster that has no export, and may not found.
    pub(super) fn join(id: usize, members: &[SocketAddr], name: &str) -> Console {
        Console::with_origin(id, members[id], members, &format!("{name}\n\nfalse\n2"))
    }

    fn with_origin(id: usize, listen: SocketAddr, members: &[SocketAddr], origin: &str) -> Console {
        let home = TempDir::new().unwrap();
        Console::in_directory(&home.path().join("data"), home, id, listen, members, origin)
    }

    /// Its election timeout is long, because an unoptimised program is slow to encode a large state.
    pub(super) fn on_volume(id: usize, members: &[SocketAddr], volume: &Path) -> Console {
        Console::in_directory(
            &volume.join("data"),
            TempDir::new().unwrap(),
            id,
            members[id],
            members,
            "first\n\ntrue\n12",
        )
    }

    fn in_directory(
        directory: &Path,
        home: TempDir,
        id: usize,
        listen: SocketAddr,
        members: &[SocketAddr],
        origin: &str,
    ) -> Console {
        let members = Vec::from_iter(members.iter().map(SocketAddr::to_string)).join("\n");
        Console::spawn(home, format!("{id}\n{}\n{listen}\n{origin}\n{members}", directory.display()))
    }

    fn spawn(home: TempDir, role: String) -> Console {
        Console::spawn_with(Command::new(this_program()), home, role)
    }

    fn spawn_with(mut command: Command, home: TempDir, role: String) -> Console {
        command.env(ROLE, &role).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.stderr(File::create(home.path().join("log")).unwrap()).spawn().unwrap();
        let answers = BufReader::new(child.stdout.take().unwrap());
        Console { process: Process(child), answers, home, role }
    }

    /// Kills the process, and starts another on its directory.
    pub(super) fn restart(self) -> Console {
        drop(self.process);
        Console::spawn(self.home, self.role)
    }

    pub(super) fn ask(&mut self, question: &str) -> String {
        let _ = writeln!(self.process.0.stdin.as_mut().unwrap(), "{question}");
        let mut answer = String::new();
        self.answers.read_line(&mut answer).unwrap();
        assert!(!answer.is_empty(), "no answer to {question:?}:\n{}", self.log());
        answer.trim_end().to_owned()
    }

    #[track_caller]
    pub(super) fn wait_for(&mut self, question: &str, answer: &str) {
        wait_until(&format!("the answer {answer} to {question}"), || self.ask(question) == answer);
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(self.home.path().join("log")).unwrap()
    }
}
