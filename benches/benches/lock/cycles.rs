//! The cost of acquiring and releasing a native lock, on one state machine and through three Paxos servers.

use crate::timing::each;
use criterion::{Criterion, Throughput};
use quorate_benches::rounding::rounded;
use quorate_benches::{applied::Applied, clock, trio::Trio};
use quorate_core::lock::{
    Caller, Command, Demand, Entry, LockReply, LockRequest, Output, Service, ServiceOutput, SessionId, Zxid,
};
use quorate_machine::Replicated;

pub(crate) fn locks(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("lock/cycles");
    group.sample_size(10).throughput(Throughput::Elements(1_000));
    group.bench_function("one state machine, 8 sessions contending", |bencher| {
        bencher.iter(|| cycle_cost(8, 1_000));
    });
    group.bench_function("three servers, 64 clients", |bencher| bencher.iter(|| through_servers(64, 1_000)));
    group.finish();
}

pub(crate) fn summary() {
    println!("\n| acquire and release | |\n|--|--:|");
    println!("| uncontended, one state machine | {:.0} ns |", rounded(cycle_cost(1, 200_000)));
    println!("| 8 sessions contending, one state machine | {:.0} ns |", rounded(cycle_cost(8, 200_000)));
    for clients in [1, 64, 256] {
        let rate = rounded(through_servers(clients, 200_000));
        println!(
            "| clients with a lock each: {clients}, three servers in one thread | {rate:.0} per second |"
        );
    }
}

/// Nanoseconds per acquire-release cycle on one state machine, with `sessions` sessions competing for the
/// lock.
fn cycle_cost(sessions: u64, cycles: u64) -> f64 {
    let mut service = Service::default();
    let mut next_index = 0;
    let mut apply = |entry: &Entry| {
        let output = service.apply(next_index, entry);
        next_index += 1;
        output
    };

    for _ in 0..sessions {
        apply(&Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] }));
    }
    let sessions: Vec<SessionId> = (1..=sessions).map(SessionId).collect();
    for session in &sessions {
        apply(&lock_entry(*session, 0, acquire()));
    }

    // The first holder's fencing token is the zxid of its acquire request. Each later holder's token is the
    // zxid of the release that passed the lock on.
    let mut token = Zxid(sessions.len() as u64 + 1);
    let mut at = 2 * sessions.len() as u64;
    let is_contended = sessions.len() > 1;
    each(cycles, |cycle| {
        let session = sessions[cycle as usize % sessions.len()];
        assert_eq!(
            apply(&lock_entry(session, 0, LockRequest::Release(token))),
            ServiceOutput::Lock(LockReply::Free)
        );
        apply(&lock_entry(session, 0, acquire()));
        token = Zxid(if is_contended { at + 1 } else { at + 2 });
        at += 2;
    })
}

/// Acquire-release cycles per second on three servers that run in this thread. Each client has its own lock.
fn through_servers(clients: usize, cycles: usize) -> f64 {
    let mut trio = Applied::<Service>::start(clients);
    let mut sessions = vec![SessionId(0); clients];
    while trio.send(Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] })).is_some() {}
    while sessions.contains(&SessionId(0)) {
        trio.exchange();
        for (client, output) in trio.host.answered.drain(..) {
            let ServiceOutput::Tree(Output::Opened(session)) = output else { panic!("{output:?}") };
            sessions[client as usize] = session;
        }
    }

    let mut held = vec![None; clients];
    let mut done = 0;
    let start = clock::now();
    while done < cycles {
        let next = |client: u32| {
            let what = held[client as usize].map_or_else(acquire, LockRequest::Release);
            lock_entry(sessions[client as usize], client, what)
        };
        while trio.send_from(next).is_some() {}
        trio.exchange();
        for (client, output) in &trio.host.answered {
            held[*client as usize] = match output {
                ServiceOutput::Lock(LockReply::Holds(token)) => Some(*token),
                ServiceOutput::Lock(LockReply::Free) => None,
                other => panic!("{other:?}"),
            };
            if held[*client as usize].is_none() {
                done += 1;
            }
        }
    }

    let elapsed = clock::now() - start;
    cycles as f64 / elapsed.as_secs_f64()
}

/// The log entry for a session's request to a lock.
fn lock_entry(session: SessionId, lock: u32, request: LockRequest) -> Entry {
    let caller = Caller { session, connection: 0, identities: Vec::new() };
    Entry::Lock { caller, name: format!("lock-{lock}"), request }
}

fn acquire() -> LockRequest {
    LockRequest::Acquire(Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 0, asked_ms: 0 })
}
