//! The machine that `quorated` runs: a write, a lock's hand-over, a registration and a blocking query's wake-up on three nodes.
//!
//! Clients use the followers. A round begins one operation for each client, and ends when no message is left. With one client, its time
//! is the latency that the three nodes' code adds to that of network and disk.

mod cluster;

pub use cluster::Cluster;
use cluster::{FOLLOWERS, Session};
use quorate_core::catalog::{self, Check, Query, Service, Status};
use quorate_core::lock::{Data, Lifetime, Outcome, Permissions};
use quorate_core::node::{
    AclEntry, Body, CatalogReply, CatalogRequest, ClientRequest, Consistency, Message, Operation, Read,
};
use std::time::{Duration, Instant};

/// Runs one round, and returns the time of its measured part.
pub type Round = Box<dyn FnMut(&mut Cluster) -> Duration>;

/// Prepares the rounds for a number of clients.
pub type Workload = fn(&mut Cluster, usize) -> Round;

/// Every workload, with its name.
pub const WORKLOADS: [(&str, Workload); 4] = [
    ("write", writes),
    ("lock hand-over", hand_overs),
    ("registration", registrations),
    ("wake-up", wake_ups),
];

/// Runs the cluster, whose clients must get `count` messages of the wanted kind.
fn expect(cluster: &mut Cluster, count: usize, is_wanted: fn(&Message) -> bool) {
    let received = cluster.run();
    assert_eq!(received.iter().filter(|message| is_wanted(message)).count(), count, "got {received:?}");
}

/// Creates a sequential node, and returns its path.
fn create(cluster: &mut Cluster, session: Session, prefix: &str, lifetime: Lifetime) -> String {
    let acl = [AclEntry::new(Permissions::ALL, "world", "anyone")];
    let operation = Operation::create(prefix.to_owned(), None, &acl, lifetime, true);

    match cluster.ask(session, ClientRequest::Write(operation)) {
        Body::Written(Outcome::Created { path, .. }) => path,
        other => panic!("expected a created node, got {other:?}"),
    }
}

/// Each client replaces the 100 bytes of its own node.
fn writes(cluster: &mut Cluster, clients: usize) -> Round {
    let data: Data = vec![0; 100].into();
    let mut writers = Vec::new();
    for server in FOLLOWERS.into_iter().cycle().take(clients) {
        let session = cluster.connect(server);
        writers.push((session, create(cluster, session, "/key-", Lifetime::Persistent)));
    }

    Box::new(move |cluster| {
        let start = Instant::now();
        for (session, path) in &writers {
            cluster
                .call(*session, ClientRequest::Write(Operation::set(path.clone(), Some(data.clone()), None)));
        }
        expect(cluster, clients, |message| matches!(message, Message::Reply { body: Body::Written(_), .. }));
        start.elapsed()
    })
}

/// A lock of ZooKeeper's recipe, which two sessions at different servers take in turn.
struct Lock {
    path: String,
    holder: Session,
    waiter: Session,
    /// The newest node in its queue.
    last: String,
}

impl Lock {
    fn new(cluster: &mut Cluster) -> Lock {
        let [holder, waiter] = FOLLOWERS.map(|server| cluster.connect(server));
        let path = create(cluster, holder, "/lock-", Lifetime::Persistent);
        let last = create(cluster, holder, &format!("{path}/n-"), Lifetime::Ephemeral);
        Lock { path, holder, waiter, last }
    }

    /// The waiter joins the queue, and watches the holder's node. Returns the path of that node.
    fn enqueue(&mut self, cluster: &mut Cluster) -> String {
        let own = create(cluster, self.waiter, &format!("{}/n-", self.path), Lifetime::Ephemeral);
        cluster.ask(
            self.waiter,
            ClientRequest::Read { read: Read::Exists, path: self.last.clone(), watch: true },
        );
        std::mem::replace(&mut self.last, own)
    }
}

/// From the holder's release until the waiter has its event, and has listed the queue.
pub fn hand_overs(cluster: &mut Cluster, clients: usize) -> Round {
    let mut locks: Vec<Lock> = (0..clients).map(|_| Lock::new(cluster)).collect();

    Box::new(move |cluster| {
        let held: Vec<String> = locks.iter_mut().map(|lock| lock.enqueue(cluster)).collect();

        let start = Instant::now();
        for (lock, node) in locks.iter().zip(held) {
            cluster.call(lock.holder, ClientRequest::Write(Operation::delete(node, None)));
        }
        expect(cluster, clients, |message| matches!(message, Message::Event(..)));

        for lock in &mut locks {
            cluster.call(
                lock.waiter,
                ClientRequest::Read { read: Read::Children, path: lock.path.clone(), watch: false },
            );
            std::mem::swap(&mut lock.holder, &mut lock.waiter);
        }
        expect(
            cluster,
            clients,
            |message| matches!(message, Message::Reply { body: Body::Children(queue, _), .. } if queue.len() == 1),
        );
        start.elapsed()
    })
}

fn service_name(client: usize) -> String {
    format!("service-{client}")
}

/// Each client registers an instance with a check. The port is new in each round, so the catalog changes and does not grow.
fn register(cluster: &mut Cluster, clients: usize, port: &mut u16) {
    *port = port.wrapping_add(1);
    let node = FOLLOWERS[0].to_string();

    for name in (0..clients).map(service_name) {
        let mut service = Service::new(&node, &name, &name);
        service.port = *port;
        let check = Check::new(&node, &name, &name, Status::Passing);

        let operations = vec![catalog::Operation::put(service), catalog::Operation::put(check)];
        cluster.call_catalog(FOLLOWERS[0], CatalogRequest::Execute(operations.into(), Consistency::Default));
    }
}

fn registrations(_: &mut Cluster, clients: usize) -> Round {
    let mut port = 0;

    Box::new(move |cluster| {
        let start = Instant::now();
        register(cluster, clients, &mut port);
        expect(cluster, clients, |message| {
            matches!(message, Message::CatalogReply(_, CatalogReply::Executed(Ok(_))))
        });
        start.elapsed()
    })
}

/// From a registration at one follower until the other has answered a blocking query for the service's health.
fn wake_ups(_: &mut Cluster, clients: usize) -> Round {
    let mut port = 0;

    Box::new(move |cluster| {
        for name in (0..clients).map(service_name) {
            let query = Query::Health(name.as_str().into());
            let index = cluster.index(FOLLOWERS[1], query.clone());
            cluster.call_catalog(FOLLOWERS[1], CatalogRequest::Watch(query, Consistency::Default, index));
            expect(cluster, 0, |_| true);
        }

        let start = Instant::now();
        register(cluster, clients, &mut port);
        expect(cluster, clients, |message| {
            matches!(message, Message::CatalogReply(_, CatalogReply::Found(..)))
        });
        start.elapsed()
    })
}
