//! Two workers share a work queue, and each task is done once: `cargo run -p quorate-core --example queue`.
//!
//! The tasks are sequential nodes. A worker takes the lock, lists the tasks, and deletes the first one with a
//! write that succeeds only while it holds the lock. If its connection breaks before the response, the worker
//! waits to learn that it still holds the lock, and lists the tasks again. No other worker can have taken the task.
//!
//! **The server in this example is deprecated code**: the superseded `frontend`, which `quorated` does not run.
//! A new program takes its locks from `quorated` with `quorate-runtime`, as `docs/libraries/locks.md` shows.

#![allow(deprecated, reason = "this example runs on superseded modules")]

use quorate_core::{
    lock::{
        Answer, Create, Grant, Lifetime, Operation, Operations, Query, Service,
        client::{Client, Config, Lock, Notice, Request, Response},
        frontend::{self, Body, Disk, Frontend, FrontendMessage},
    },
    paxos::{
        TimerKind,
        forwarder::{Forwarder, Timer},
        server,
    },
};
use quorate_machine::{Driver, Machine, NodeId, Output, RequestId};

type Log = Forwarder<Service>;
type Server = Frontend<Log>;
type User = Client<<Log as Machine>::Message>;

const SERVER: NodeId = NodeId(0);
const TASKS: &str = "/tasks";

/// A client, and the task that it is taking.
struct Worker {
    client: Driver<User>,
    out: Vec<Output<User>>,
    taking: Option<String>,
    done: Vec<String>,
    /// Whether this worker has found the queue empty.
    is_finished: bool,
}

impl Worker {
    fn new(id: u16) -> Worker {
        let lock = Lock::exclusive("tasks");
        let config = Config { servers: vec![SERVER], timeout_ms: 10_000, password: [id as u8; 16], lock };
        let mut out = Vec::new();
        let client = Driver::start(&config, NodeId(id), &(), &mut out);
        Worker { client, out, taking: None, done: Vec::new(), is_finished: false }
    }

    fn request(&mut self, request: Request) {
        self.client.request(RequestId(0), request, &mut self.out);
    }

    /// Takes the worker's next step: list the tasks under the lock, delete one, release the lock, and acquire it again.
    fn handle(&mut self, output: Output<User>) {
        match output {
            // `Holds` is also published after a reconnection. Listing the tasks then shows whether a deletion
            // in flight took effect.
            Output::Publish(Notice::Holds(_)) => {
                self.request(Request::Read(Query::Children(TASKS.to_owned())))
            }
            Output::Reply {
                response: Response::Answer(Body::Answer(Answer::Children(tasks, _))), ..
            } => {
                self.take_first(tasks);
            }
            // `Said` carries the result of a write. While `taking` names a task, that write is its deletion.
            Output::Reply { response: Response::Answer(Body::Said(_)), .. } => {
                if let Some(task) = self.taking.take() {
                    self.finish(task);
                }
            }
            // This worker no longer holds the lock, so it competes for the next task.
            Output::Publish(Notice::Free) if !self.is_finished => self.request(Request::Acquire),
            _ => {}
        }
    }

    /// Deletes the first of the listed tasks, under the lock.
    fn take_first(&mut self, tasks: Vec<String>) {
        // The response to an earlier deletion was lost. If that task is gone, this worker took it.
        if let Some(task) = self.taking.take()
            && !tasks.contains(&task)
        {
            self.finish(task);
            return;
        }

        let Some(task) = tasks.into_iter().min() else {
            self.is_finished = true;
            self.request(Request::Release);
            return;
        };

        let delete = Operation::Delete { path: format!("{TASKS}/{task}"), expected: None };
        self.taking = Some(task);
        self.request(Request::Guarded(Operations::One(delete)));
    }

    fn finish(&mut self, task: String) {
        self.done.push(task);
        self.request(Request::Release);
    }
}

/// One server and its clients, connected in memory.
struct Cluster {
    server: Driver<Server>,
    out: Vec<Output<Server>>,
    workers: Vec<Worker>,
    /// Whether the example still has to simulate its one broken connection.
    will_disconnect: bool,
}

impl Cluster {
    /// Starts a single server, makes it leader by firing its election timer, and creates the workers.
    fn new(workers: u16) -> Cluster {
        let log = server::Config::new(1);
        let config = frontend::Config { log, queue: 100, greetings: 1_000, timeouts_ms: (4_000, 40_000) };
        let mut out = Vec::new();
        let mut server = Driver::start(&config, SERVER, &Disk::default(), &mut out);
        server.timer(Timer::Log(TimerKind::Election), &mut out);
        Cluster { server, out, workers: (1..=workers).map(Worker::new).collect(), will_disconnect: true }
    }

    /// Delivers messages until none is left.
    fn run(&mut self) {
        loop {
            self.deliver_to_workers();
            self.deliver_to_server();

            // This server has no real disk, so every write counts as durable at once.
            self.server.persisted(self.server.unsynced(), &mut self.out);

            if self.out.is_empty() && self.workers.iter().all(|worker| worker.out.is_empty()) {
                return;
            }
        }
    }

    /// Delivers the server's messages, except that the first reply to a deletion is lost with its connection.
    fn deliver_to_workers(&mut self) {
        for output in std::mem::take(&mut self.out) {
            let Output::Send { to, mut message } = output else { continue };
            // The workers' ids begin at 1.
            let Some(index) = usize::from(to.0).checked_sub(1) else { continue };
            let worker = &mut self.workers[index];

            if self.will_disconnect
                && worker.taking.is_some()
                && let FrontendMessage::Reply(connection, _) = message
            {
                println!("A connection breaks before a worker learns that it has taken a task.");
                self.will_disconnect = false;
                self.server.message(to, FrontendMessage::Closed(connection), &mut self.out);
                message = FrontendMessage::Closed(connection);
            }

            worker.client.message(SERVER, message, &mut worker.out);
        }
    }

    /// Delivers the workers' messages, and lets each worker handle its other outputs.
    fn deliver_to_server(&mut self) {
        for (id, worker) in (1..).zip(&mut self.workers) {
            for output in std::mem::take(&mut worker.out) {
                match output {
                    Output::Send { message, .. } => {
                        self.server.message(NodeId(id), message, &mut self.out);
                    }
                    output => worker.handle(output),
                }
            }
        }
    }
}

fn create(path: &str, sequential: bool) -> Operation {
    let path = path.to_owned();
    let data = Vec::new().into();
    let acl = Grant::open();
    Operation::Create(Create { path, data, acl, lifetime: Lifetime::Persistent, sequential })
}

fn main() {
    let mut cluster = Cluster::new(3);
    cluster.run();

    // The first client fills the queue.
    cluster.workers[0].request(Request::Connect);
    cluster.run();

    let mut operations = vec![create(TASKS, false)];
    for _ in 0..6 {
        operations.push(create("/tasks/task-", true));
    }
    cluster.workers[0].request(Request::Write(Operations::Many(operations)));
    cluster.run();

    // The other two empty it.
    for worker in &mut cluster.workers[1..] {
        worker.request(Request::Acquire);
    }
    cluster.run();

    let mut all = Vec::new();
    for (id, worker) in (1..).zip(&cluster.workers[1..]) {
        println!("Worker {id} has done {}.", worker.done.join(", "));
        all.extend(&worker.done);
    }

    all.sort();
    assert!(all.len() == 6 && all.windows(2).all(|two| two[0] < two[1]), "each task is done once: {all:?}");
}
