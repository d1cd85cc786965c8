//! The request channel, with client threads at one end and a server at the other.

use crate::paxos::ledger::Ledger;
use crate::paxos::servers::{Answer, LedgerRequest, add, done, small, stamp};
use quorate_core::channel::{Handle, Outcome, Receiver, SubmitError, Ticket, open};
use quorate_core::paxos::server::{Config, Request, Response, Server};
use quorate_core::paxos::{self, Durable, Status, TimerKind};
use quorate_machine::{Driver, NodeId, Output};
use std::collections::BTreeSet;
use std::thread;

type Requests = Receiver<Status, LedgerRequest, Answer>;

/// The server of a single-node cluster, already elected as leader.
fn alone() -> Driver<Server<Ledger>> {
    elected(&Config { log: paxos::Config::bare(1, 64), ..small() })
}

fn elected(config: &Config) -> Driver<Server<Ledger>> {
    let mut driver = Driver::start(config, NodeId(0), &Durable::default(), &mut Vec::new());
    let mut out = Vec::new();
    driver.timer(TimerKind::Election, &mut out);
    settle(&mut driver, &mut out, None);
    driver
}

/// Syncs all writes and passes on the responses, until no outputs are left.
fn settle(
    driver: &mut Driver<Server<Ledger>>,
    out: &mut Vec<Output<Server<Ledger>>>,
    mut receiver: Option<&mut Requests>,
) {
    while !out.is_empty() {
        if let Some(receiver) = receiver.as_deref_mut() {
            receiver.publish(Status::of(driver.machine().replica()));
        }
        for output in out.drain(..) {
            if let (Output::Reply { id, response }, Some(receiver)) = (output, receiver.as_deref_mut()) {
                receiver.settle(id, response);
            }
        }
        driver.persisted(driver.unsynced(), out);
    }
}

/// Serves until the handle is closed and everything is answered.
fn serve(mut driver: Driver<Server<Ledger>>, mut receiver: Requests) -> Server<Ledger> {
    let mut out = Vec::new();
    while let Some(requests) = receiver.take_some() {
        for (id, request) in requests {
            driver.request(id, request, &mut out);
        }
        settle(&mut driver, &mut out, Some(&mut receiver));
    }
    driver.machine().clone()
}

/// Closes the channel on drop, so that the serving thread ends even if the test fails.
struct CloseOnDrop(Handle<Status, LedgerRequest, Answer>);

impl Drop for CloseOnDrop {
    fn drop(&mut self) {
        self.0.close();
    }
}

/// Also checks that after each response, the published status shows the client's command as chosen.
#[test]
fn concurrent_clients_get_their_responses_and_a_closed_handle_rejects_requests() {
    let driver = alone();
    let (receiver, handle) = open(Status::of(driver.machine().replica()), 4);
    thread::scope(|threads| {
        let closes = CloseOnDrop(handle.clone());
        let receiver = threads.spawn(move || serve(driver, receiver));
        let client = |client: u64| {
            let handle = handle.clone();
            threads.spawn(move || {
                let answer = |sequence| match handle.submit(add(client, sequence, 1)).map(Ticket::wait) {
                    Ok(Outcome::Answered(Response::Done { output })) => {
                        assert!(
                            handle.status().chosen > paxos::Slot(output),
                            "the status must show slot {output} as chosen"
                        );
                        output
                    }
                    other => panic!("client {client}, {sequence}: {other:?}"),
                };
                (0..50).map(answer).collect::<Vec<u64>>()
            })
        };
        let clients = [client(0), client(1)];
        let sums: BTreeSet<u64> = clients
            .into_iter()
            .flat_map(|client| client.join().expect("expected the client not to panic"))
            .collect();
        assert_eq!(sums, (0..100).collect(), "each fetch-and-add returns a different sum");
        assert_eq!(handle.status().chosen, paxos::Slot(100));
        drop(closes);
        assert_eq!(handle.submit(add(0, 50, 1)).map(drop), Err(SubmitError::Closed));
        assert_eq!(receiver.join().expect("expected the server not to panic").state().entries, [1; 100]);
    });
}

/// The channel admits more requests than fit into the leader's window. The excess requests get `Full`, and are retried.
#[test]
fn a_client_gets_full_from_a_busy_leader_and_its_retry_succeeds() {
    let config = Config { log: paxos::Config { window: 2, ..paxos::Config::bare(1, 2) }, ..small() };
    let mut driver = elected(&config);
    let (mut receiver, handle) = open(Status::of(driver.machine().replica()), 8);
    let send = |sequence| {
        let request = Request::Execute { stamp: stamp(0, sequence, 0), command: 1 };
        handle.submit(request).expect("expected an open channel")
    };
    let mut tickets: Vec<_> = (0..4).map(send).collect();
    let mut out = Vec::new();
    receiver.take().into_iter().for_each(|(id, request)| driver.request(id, request, &mut out));
    settle(&mut driver, &mut out, Some(&mut receiver));
    let outcomes: Vec<_> = tickets.drain(..).map(|ticket| ticket.try_wait().ok()).collect();
    let answered = |sum| Some(Outcome::Answered(done(sum)));
    let full = || Some(Outcome::Answered(Response::Full));
    assert_eq!(
        outcomes,
        [answered(0), answered(1), full(), full()],
        "every request gets an immediate response"
    );
    tickets.extend((2..4).map(send));
    receiver.take().into_iter().for_each(|(id, request)| driver.request(id, request, &mut out));
    settle(&mut driver, &mut out, Some(&mut receiver));
    let outcomes: Vec<_> = tickets.into_iter().map(|ticket| ticket.try_wait().ok()).collect();
    assert_eq!(outcomes, [answered(2), answered(3)]);
}

/// While the server's disk stalls, no client of the channel gets a response. When the disk recovers, all of them do.
#[test]
fn clients_of_the_request_channel_wait_while_the_disk_stalls() {
    let mut driver = alone();
    let (mut receiver, handle) = open(Status::of(driver.machine().replica()), 4);
    let tickets = [0, 1].map(|client| handle.submit(add(client, 0, 1)).expect("expected an open channel"));
    let mut out = Vec::new();
    receiver.take().into_iter().for_each(|(id, request)| driver.request(id, request, &mut out));
    assert!(!out.iter().any(|output| matches!(output, Output::Reply { .. })));
    let tickets =
        tickets.map(|ticket| ticket.try_wait().expect_err("expected an error, because nothing is on disk"));
    drop(handle.try_submit(add(0, 1, 1)).expect("the channel should have a free permit"));
    assert_eq!(receiver.waiting(), 2);
    settle(&mut driver, &mut out, Some(&mut receiver));
    assert_eq!(tickets.map(Ticket::wait), [0, 1].map(|sum| Outcome::Answered(done(sum))));
}

#[test]
fn try_wait_returns_a_ready_response_and_frees_the_permit() {
    let mut driver = alone();
    let (mut receiver, handle) = open(Status::of(driver.machine().replica()), 1);
    let ticket = handle.submit(add(0, 0, 5)).expect("expected an open channel");
    let ticket = ticket.try_wait().expect_err("expected no response from the server yet");
    assert_eq!(handle.try_submit(add(1, 0, 5)).map(drop), Err(SubmitError::Full));
    let mut out = Vec::new();
    receiver.take().into_iter().for_each(|(id, request)| driver.request(id, request, &mut out));
    settle(&mut driver, &mut out, Some(&mut receiver));
    assert_eq!(ticket.try_wait().ok(), Some(Outcome::Answered(done(0))));
    assert!(handle.try_submit(add(1, 0, 5)).is_ok(), "the permit is back");
}

#[test]
fn cancelled_requests_do_not_accumulate() {
    let driver = alone();
    let (mut receiver, handle) =
        open::<Status, LedgerRequest, Answer>(Status::of(driver.machine().replica()), 1);
    for sequence in 0..1000 {
        drop(handle.submit(add(0, sequence, 1)).expect("expected the permit to be released"));
    }
    assert_eq!((receiver.take().len(), receiver.waiting()), (0, 0));
    let ticket = handle.submit(add(0, 0, 1)).expect("expected an open channel");
    drop(receiver);
    assert_eq!(ticket.wait(), Outcome::Closed);
}
