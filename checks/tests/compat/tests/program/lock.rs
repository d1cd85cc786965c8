//! The lock service on Paxos: behind a bare server, behind its front end, and between threads.

#![allow(deprecated, reason = "superseded modules keep their formats")]

use quorate_core::desk::{self, Desk, Handle, Outcome};
use quorate_core::lives::{Disk, Write};
use quorate_core::lock::door::{self, Door, Order};
use quorate_core::lock::{Ask, Caller, Command, Demand, EVERYBODY, Entry, Output, Said, Service, Told};
use quorate_core::paxos::forwarder::{Forwarder, Timer};
use quorate_core::paxos::server::clients::{Known, Sequence, Stamp};
use quorate_core::paxos::server::{Config, Request, Response, Server};
use quorate_core::paxos::{Standing, Status, TimerKind};
use quorate_machine::cluster::{Cluster, Letter};
use quorate_machine::{Machine, NodeId};
use quorate_wire::{Records, append, decode, encode};

const OPEN: Entry = Entry::Tree(Command::Open { timeout_ms: 4_000, password: [7; 16] });

fn config() -> Config {
    let mut config = Config::new(3);
    config.log.pre_vote = false;
    config
}

fn servers() -> Cluster<Server<Service>> {
    let mut cluster = Cluster::new(config(), 3);
    cluster.timer(0, TimerKind::Election);
    cluster.deliver_all();
    cluster
}

#[test]
fn a_command_that_is_sent_twice_is_executed_once() {
    let mut cluster = servers();
    let Response::Opened { client } = cluster.answer(0, Request::Open) else { panic!("no client") };
    let stamp = Stamp { client, sequence: Sequence(0), acknowledged: Sequence(0) };
    let first = cluster.answer(0, Request::Execute { stamp, command: OPEN });
    assert_eq!(cluster.answer(0, Request::Execute { stamp, command: OPEN }), first);
    match cluster.machine(0).clients().known(&stamp) {
        Known::Executed(output) => assert_eq!(Response::Done { output: output.clone() }, first),
        Known::New | Known::Stale => panic!("the reply is not kept"),
    }

    let (from, _, message): &Letter<Server<Service>> = &cluster.sent[0];
    let mut bytes = Vec::new();
    encode(message, &mut bytes);
    assert_eq!((*from, decode(&bytes).as_ref()), (NodeId(0), Some(message)));
}

#[test]
fn a_lock_is_taken_through_a_door_whose_log_restores_its_disk() {
    type Node = Door<Forwarder<Service>>;
    let config = door::Config { log: config(), queue: 4, greetings: 4, timeouts_ms: (1_000, 9_000) };
    let mut cluster = Cluster::<Node>::new(config, 3);
    cluster.timer(0, Timer::Log(TimerKind::Election));
    cluster.deliver_all();
    let Said::Tree(Output::Opened(session)) = cluster.answer(1, Order::Propose(OPEN)) else {
        panic!("no session")
    };
    let caller = Caller { session, connection: 0, identities: Vec::new() };
    let demand = Demand { share: EVERYBODY, capacity: EVERYBODY, until_ms: None, delay_ms: 0, asked_ms: 0 };
    match cluster
        .answer(1, Order::Propose(Entry::Lock { caller, name: "a".into(), ask: Ask::Acquire(demand) }))
    {
        Said::Lock(Told::Holds(token)) => assert!(token.0 > session.0),
        other @ (Said::Lock(Told::Waits | Told::Free | Told::Unfit) | Said::Tree(_) | Said::NotHeld) => {
            panic!("{other:?}")
        }
    }

    let mut log = Vec::new();
    cluster.written.iter().filter(|(node, _)| *node == 1).for_each(|(_, write)| append(write, &mut log));
    let mut disk = Disk { log: Default::default(), lives: 0 };
    Records::<Write<_>>::new(&log).for_each(|write| Node::persist(&mut disk, &write));
    assert_eq!(disk, cluster.disks[1]);
}

#[test]
fn a_desk_answers_a_request_from_a_handle() {
    let status = Status::of(servers().machine(0).replica());
    let (mut desk, handle): (Desk<Status, u8, u8>, Handle<Status, u8, u8>) = desk::open(status, 2);
    let ticket = handle.submit(20).unwrap();
    for (id, request) in desk.take() {
        desk.settle(id, request + 1);
    }
    match (ticket.wait(), handle.status().standing) {
        (Outcome::Answered(answer), Standing::Leader) => assert_eq!(answer, 21),
        (Outcome::Closed, _) | (_, Standing::Candidate | Standing::Follower) => {
            panic!("no answer from a leader")
        }
    }
}
