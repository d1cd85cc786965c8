//! Two workers share a work queue, and each task is done once: `cargo run -p quorate-core --example queue`.
//!
//! The tasks are sequential nodes. A worker takes the lock, lists the tasks, and deletes the first one with a
//! write that succeeds only while it holds the lock. If its connection breaks before the response, the worker
//! waits to learn that it still holds the lock, and lists the tasks again. No other worker can have taken the task.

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
                // The response to the deletion was lost. If the task is gone, this worker took it.
                if let Some(task) = self.taking.take().filter(|task| !tasks.contains(task)) {
                    self.done.push(task);
                    return self.request(Request::Release);
                }

                match tasks.into_iter().min() {
                    Some(task) => {
                        let path = format!("{TASKS}/{task}");
                        self.taking = Some(task);
                        let delete = Operation::Delete { path, expected: None };
                        self.request(Request::Guarded(Operations::One(delete)));
                    }
                    None => {
                        self.is_finished = true;
                        self.request(Request::Release);
                    }
                }
            }
            Output::Reply { response: Response::Answer(Body::Said(_)), .. } if self.taking.is_some() => {
                self.done.extend(self.taking.take());
                self.request(Request::Release);
            }
            Output::Publish(Notice::Free) if !self.is_finished => self.request(Request::Acquire),
            _ => {}
        }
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
        let mut is_quiet = false;
        while !is_quiet {
            for output in std::mem::take(&mut self.out) {
                if let Output::Send { to, message } = output
                    && let Some(worker) = self.workers.get_mut(usize::from(to.0).wrapping_sub(1))
                {
                    let is_answer = matches!(message, FrontendMessage::Reply(..)) && worker.taking.is_some();
                    let message = match message.connection() {
                        Some(on) if is_answer && std::mem::take(&mut self.will_disconnect) => {
                            println!("A connection breaks before a worker learns that it has taken a task.");
                            self.server.message(to, FrontendMessage::Closed(on), &mut self.out);
                            FrontendMessage::Closed(on)
                        }
                        _ => message,
                    };
                    worker.client.message(SERVER, message, &mut worker.out);
                }
            }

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

            // This server has no real disk, so every write counts as durable at once.
            self.server.persisted(self.server.unsynced(), &mut self.out);
            is_quiet = self.out.is_empty() && self.workers.iter().all(|worker| worker.out.is_empty());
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
    let [producer, ..] = &mut cluster.workers[..] else { unreachable!("there are three clients") };

    producer.request(Request::Connect);
    cluster.run();
    let tasks = (0..6).map(|_| create("/tasks/task-", true));
    let tasks = Operations::Many([create(TASKS, false)].into_iter().chain(tasks).collect());
    cluster.workers[0].request(Request::Write(tasks));
    cluster.run();

    for worker in cluster.workers[1..].iter_mut() {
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

#[test]
fn the_example_runs() {
    main();
}
