//! Writes the files of `data/logs` to the directory that is its argument. Run it in a checkout of a release.

#![allow(deprecated, reason = "superseded modules keep their formats")]

mod cluster;
mod lock;
mod store;

use cluster::Replicas;
use quorate_compat::{LockNode, Record, StoreNode, config, encode, json_lines, replay, specimens, unwrap};
use quorate_core::balance::{queries, store::Store};
use quorate_core::lives::Disk;
use quorate_core::lock::{Service, door};
use quorate_core::paxos::forwarder::Timer;
use quorate_core::paxos::server::clients::{ClientId, Sequence, Stamp};
use quorate_core::paxos::server::{Request, Response, Server};
use quorate_machine::{Machine, Replicated};
use std::path::Path;
use std::{env, fs};

/// Submits commands one by one, and may use the reply to each.
type Workload<A> = fn(&mut dyn FnMut(<A as Replicated>::Command) -> <A as Replicated>::Output);

fn main() {
    let directory = env::args_os().nth(1).expect("expected the argument to name a directory");
    let directory = Path::new(&directory);
    write_specimens::<LockNode>(&directory.join("lock-specimens"));
    write_specimens::<StoreNode>(&directory.join("store-specimens"));
    run_server::<Service>(&directory.join("lock-server"), lock::workload);
    run_server::<Store>(&directory.join("store-server"), store::workload);

    let door = door::Config { log: config(), queue: 8, greetings: 8, timeouts_ms: (1_000, 9_000) };
    let mut locks = Replicas::<LockNode>::new(door, |log| Disk { log, lives: 0 }, Timer::Log);
    lock::workload(&mut |entry| locks.submit(door::Order::Propose(entry)));
    let (records, replies) = locks.finish();
    write_run::<Service>(
        &directory.join("lock-node"),
        &encode(&records),
        &unwrap(&records),
        &json_lines(&replies),
    );

    let mut stores = Replicas::<StoreNode>::new(config(), |log| Disk { log, lives: 0 }, Timer::Log);
    store::workload(&mut |command| {
        stores.submit(queries::Order::Execute(command)).expect("expected the command to be executed")
    });
    let (records, replies) = stores.finish();
    write_run::<Store>(
        &directory.join("store-node"),
        &encode(&records),
        &unwrap(&records),
        &json_lines(&replies),
    );
}

fn write(stem: &Path, extension: &str, contents: impl AsRef<[u8]>) {
    fs::write(stem.with_extension(extension), contents).expect("expected a writable directory");
}

fn write_specimens<M: Machine>(stem: &Path) {
    let records = specimens::<M::Write>();
    write(stem, "log", encode(&records));
    write(stem, "jsonl", json_lines(&records));
}

/// Runs a workload on bare Paxos servers. Every ninth command comes from a new client, so sessions are evicted.
fn run_server<A: Replicated>(stem: &Path, workload: Workload<A>) {
    let mut servers = Replicas::<Server<A>>::new(config(), |disk| disk, |timer| timer);
    let (mut client, mut count) = (ClientId(0), 0_u64);
    workload(&mut |command| {
        let sequence = count % 9;
        count += 1;
        if sequence == 0 {
            let Response::Opened { client: new } = servers.submit(Request::Open) else {
                panic!("no session")
            };
            client = new;
        }
        let stamp = Stamp {
            client,
            sequence: Sequence(sequence),
            acknowledged: Sequence(sequence.saturating_sub(2)),
        };
        match servers.submit(Request::Execute { stamp, command }) {
            Response::Done { output } => output,
            other => panic!("expected a reply, found {other:?}"),
        }
    });
    let output = |response| if let Response::Done { output } = response { Some(output) } else { None };
    let (records, responses) = servers.finish();
    let replies = Vec::from_iter(responses.into_iter().filter_map(output));
    write_run::<A>(stem, &encode(&records), &records, &json_lines(&replies));
}

/// Writes a log, what its replay yields, and a snapshot of the final state. `live` are the replies that the clients got.
fn write_run<A: Replicated>(stem: &Path, log: &[u8], records: &[Record<A>], live: &str) {
    let (executed, state) = replay::<A>(records);
    let replayed = json_lines(&Vec::from_iter(executed.iter().filter_map(|slot| slot.reply.as_ref())));
    let mut rest = live.lines();
    assert!(
        replayed.lines().all(|reply| rest.any(|given| given == reply)),
        "replayed:\n{replayed}live:\n{live}"
    );
    assert_eq!(rest.next(), None, "the replay reaches the last command");
    println!(
        "{}: {} records, {} of {} replies",
        stem.display(),
        records.len(),
        replayed.lines().count(),
        live.lines().count()
    );

    let view = state.view();
    write(stem, "log", log);
    write(stem, "jsonl", json_lines(&executed));
    write(stem, "snapshot", encode(&Vec::from_iter((0..A::chunks(&view)).map(|at| A::chunk(&view, at)))));
}
