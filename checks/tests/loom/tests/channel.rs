//! loom tests of the request channel and the status that a replica shares between threads.
//!
//! loom runs each scenario once for every order in which its threads can reach a lock or an atomic, and for
//! every value that a load may return under the memory model. Each test states its bound, and asserts a
//! minimum number of interleavings, so that a scenario that has become trivial fails. The last tests plant
//! defects, with which the same scenarios must fail.

use crate::planted::failure_message;
use crate::task::block_on;
use loom::sync::atomic::{AtomicUsize, Ordering};
use loom::{model::Builder, thread};
use quorate_core_loom::Defect;
use quorate_core_loom::channel::{Outcome, SubmitError, Window, open, seqlock};
use quorate_core_loom::paxos::{Ballot, ReplicaRole, Slot, Status};
use quorate_machine::NodeId;
use std::collections::BTreeSet;
use std::sync::{Arc, atomic::AtomicUsize as Counter};

/// Runs `scenario` in every interleaving with at most `preemptions` pre-emptions. Returns the number of
/// interleavings.
fn interleavings(preemptions: Option<usize>, scenario: impl Fn() + Send + Sync + 'static) -> usize {
    let count = Arc::new(Counter::new(0));
    let counted = Arc::clone(&count);
    let mut builder = Builder::new();
    builder.preemption_bound = preemptions;
    builder.check(move || {
        counted.fetch_add(1, Ordering::Relaxed);
        scenario();
    });
    count.load(Ordering::Relaxed)
}

/// A status with `number` in every field, so that a torn read is recognisable.
fn numbered(number: u16) -> Status {
    let promised = Ballot { round: number.into(), node: NodeId(number), incarnation: number.into() };
    let leader = Some(NodeId(number));
    Status { chosen: Slot(number.into()), leader, standing: ReplicaRole::Leader, promised }
}

/// One thread publishes the statuses up to `last`, while another reads the status `reads` times. No read may
/// be torn, or older than the previous read.
fn publish_and_read(last: u16, reads: usize) {
    let (mut publisher, reader) = seqlock(numbered(0));
    let publisher = thread::spawn(move || (1..=last).for_each(|number| publisher.publish(numbered(number))));
    let mut newest = 0;
    for _ in 0..reads {
        let status = reader.read();
        let number = u16::try_from(status.chosen.0).expect("expected the slot to fit in a u16");
        assert_eq!(status, numbered(number), "a status is torn");
        assert!(newest <= number, "status {number} was read after {newest}");
        newest = number;
    }
    publisher.join().expect("expected the publisher to end");
}

/// Two threads acquire the only permit twice each. They must never hold it together, and it must be free at
/// the end.
fn contend_for_permit() {
    let window = Window::new(1);
    let inside = Arc::new(AtomicUsize::new(0));
    let work = |window: Window, inside: Arc<AtomicUsize>| {
        for _ in 0..2 {
            let permit = window.acquire().expect("expected an open window");
            let others = inside.fetch_add(1, Ordering::Relaxed);
            assert_eq!(others, 0, "two threads hold the only permit");
            inside.fetch_sub(1, Ordering::Relaxed);
            drop(permit);
        }
    };
    let other = {
        let (window, inside) = (window.clone(), Arc::clone(&inside));
        thread::spawn(move || work(window, inside))
    };
    work(window.clone(), inside);
    other.join().expect("expected the other thread to end");
    assert_eq!(window.left(), Some(1), "the number of permits has changed");
}

#[test]
fn a_status_read_is_never_torn() {
    let count = interleavings(None, || publish_and_read(1, 1));
    assert!(count >= 15, "exhaustive at 2 threads, 1 status: {count} interleavings");
}

/// The second status is written to the buffer that the reader may still be reading.
#[test]
fn a_status_read_is_not_torn_when_its_buffer_is_reused() {
    let count = interleavings(None, || publish_and_read(2, 1));
    assert!(count >= 20_000, "exhaustive at 2 threads, 2 statuses: {count} interleavings");
}

#[test]
fn status_reads_are_monotonic() {
    let count = interleavings(None, || publish_and_read(1, 2));
    assert!(count >= 50, "exhaustive at 2 threads, 2 reads: {count} interleavings");
}

#[test]
fn a_permit_is_exclusive_and_is_returned() {
    let count = interleavings(None, contend_for_permit);
    assert!(count >= 500, "exhaustive at 2 threads: {count} interleavings");
}

#[test]
fn closing_wakes_every_thread_that_waits_for_a_permit() {
    let count = interleavings(None, || {
        let window = Window::new(0);
        let waiting = |window: Window| thread::spawn(move || window.acquire().map(drop));
        let (first, second) = (waiting(window.clone()), waiting(window.clone()));
        window.close();
        for waited in [first, second] {
            assert_eq!(waited.join().expect("expected the client thread to end"), Err(SubmitError::Closed));
        }
        assert_eq!(window.try_acquire().map(drop), Err(SubmitError::Closed));
    });
    assert!(count >= 20, "exhaustive at 3 threads: {count} interleavings");
}

/// The calls of `quorate-runtime`. The first request is answered, and the node stops before it answers the second.
#[test]
fn tasks_are_woken_by_a_request_a_response_a_close_and_a_stop() {
    let count = interleavings(Some(3), || {
        let (mut receiver, handle) = open::<Status, u16, u16>(numbered(0), 1);
        let client = thread::spawn(move || {
            for (request, outcome) in [(1, Outcome::Answered(10)), (2, Outcome::Closed)] {
                let mut ticket = handle.try_submit(request).expect("expected a free permit");
                if outcome == Outcome::Closed {
                    handle.close();
                }
                assert_eq!(block_on(|context| ticket.poll_wait(context)), outcome);
            }
        });

        while let Some(requests) = block_on(|context| receiver.poll_take(context)) {
            if let (id, 1) = requests[0] {
                receiver.settle(id, 10);
            }
        }
        drop(receiver);
        client.join().expect("expected the client to end");
    });
    assert!(count >= 100, "2 threads, 3 pre-emptions: {count} interleavings");
}

/// Two clients share a single in-flight permit. Each must get the slot of its own command, and then read a
/// status in which that slot is chosen.
#[test]
fn every_client_gets_the_outcome_of_its_command() {
    let count = interleavings(Some(3), || {
        let (mut receiver, handle) = open::<Status, u16, Slot>(numbered(0), 1);
        let submit = |command: u16| {
            let handle = handle.clone();
            thread::spawn(move || {
                let outcome = handle.submit(command).expect("expected an open channel").wait();
                let Outcome::Answered(slot) = outcome else {
                    panic!("command {command} was not answered: {outcome:?}")
                };
                assert!(handle.status().chosen > slot, "the status is behind slot {}", slot.0);
                slot
            })
        };
        let clients = [submit(1), submit(2)];
        let mut chosen = 0;
        while chosen < 2 {
            for (id, _) in receiver.take_some().expect("expected an open channel") {
                chosen += 1;
                receiver.publish(numbered(chosen));
                receiver.settle(id, Slot(u64::from(chosen) - 1));
            }
        }
        let slots: BTreeSet<_> =
            clients.map(|client| client.join().expect("expected the client thread to end")).into();
        assert_eq!(slots, BTreeSet::from([Slot(0), Slot(1)]));
    });
    assert!(count >= 10_000, "3 threads, 3 pre-emptions: {count} interleavings");
}

#[test]
fn a_client_gets_closed_when_the_receiver_is_dropped() {
    let count = interleavings(None, || {
        let (receiver, handle) = open::<Status, u16, Slot>(numbered(0), 1);
        let client = thread::spawn(move || handle.submit(1).map(|ticket| ticket.wait()));
        drop(receiver);
        let outcome = client.join().expect("expected the client thread to end");
        assert!(matches!(outcome, Ok(Outcome::Closed) | Err(SubmitError::Closed)), "{outcome:?}");
    });
    assert!(count >= 10, "exhaustive at 2 threads: {count} interleavings");
}

#[test]
fn closing_wakes_the_receiver_and_lets_it_answer_queued_requests() {
    let count = interleavings(None, || {
        let (mut receiver, handle) = open::<Status, u16, Slot>(numbered(0), 1);
        let client = thread::spawn(move || {
            let ticket = handle.try_submit(7).expect("expected a free permit");
            handle.close();
            assert_eq!(handle.try_submit(8).map(drop), Err(SubmitError::Closed));
            ticket.wait()
        });
        let mut taken = Vec::new();
        while let Some(submitted) = receiver.take_some() {
            taken.extend(submitted);
        }
        assert_eq!(taken.iter().map(|(_, command)| *command).collect::<Vec<_>>(), [7]);
        taken.into_iter().for_each(|(id, _)| receiver.settle(id, Slot(0)));
        assert_eq!(client.join().expect("expected the client thread to end"), Outcome::Answered(Slot(0)));
    });
    assert!(count >= 20, "exhaustive at 2 threads: {count} interleavings");
}

/// The channel has a single in-flight permit. The first client cancels its request by dropping the ticket,
/// while a second client waits for the permit. The receiver must see only the second request.
fn cancel() {
    let (mut receiver, handle) = open::<Status, u16, Slot>(numbered(0), 1);
    let given_up = handle.submit(1).expect("expected an open channel");
    let client = thread::spawn(move || handle.submit(2).expect("expected the permit to be released").wait());
    drop(given_up);
    let taken = receiver.take_some().expect("expected an open channel");
    assert_eq!(
        taken.iter().map(|(_, command)| *command).collect::<Vec<_>>(),
        [2],
        "the receiver took a cancelled request"
    );
    taken.into_iter().for_each(|(id, command)| receiver.settle(id, Slot(command.into())));
    assert_eq!(client.join().expect("expected the client thread to end"), Outcome::Answered(Slot(2)));
    assert_eq!(receiver.waiting(), 0, "a request is still pending");
}

#[test]
fn a_cancelled_request_frees_its_permit_and_never_reaches_the_receiver() {
    let count = interleavings(None, cancel);
    assert!(count >= 40, "exhaustive at 2 threads: {count} interleavings");
}

/// A client cancels its request while the receiver takes and answers it. In either order, no request stays
/// pending, the permit is returned, and the next request is served.
#[test]
fn cancelling_a_request_while_it_is_answered_leaks_neither_request_nor_permit() {
    let count = interleavings(None, || {
        let (mut receiver, handle) = open::<Status, u16, Slot>(numbered(0), 1);
        let ticket = handle.submit(1).expect("expected an open channel");
        let client = thread::spawn(move || {
            drop(ticket);
            handle.try_submit(2).expect("expected the permit to be released").wait()
        });
        let mut answered = BTreeSet::new();
        while !answered.contains(&2) {
            for (id, command) in receiver.take_some().expect("expected an open channel") {
                answered.insert(command);
                receiver.settle(id, Slot(command.into()));
            }
        }
        assert_eq!(client.join().expect("expected the client thread to end"), Outcome::Answered(Slot(2)));
        assert_eq!(receiver.waiting(), 0, "a request is still pending");
    });
    assert!(count >= 60, "exhaustive at 2 threads: {count} interleavings");
}

/// Two clients each have a request in flight, and are answered in reverse order. Each gets its own answer.
fn answer_in_reverse_order() {
    let (mut receiver, handle) = open::<Status, u16, Slot>(numbered(0), 2);
    let tickets = [1, 2].map(|command| handle.submit(command).expect("expected a free permit"));
    let clients = tickets.map(|ticket| thread::spawn(move || ticket.wait()));
    for (id, command) in receiver.take().into_iter().rev() {
        receiver.settle(id, Slot(command.into()));
    }
    let outcomes = clients.map(|client| client.join().expect("expected the client thread to end"));
    assert_eq!(outcomes, [Outcome::Answered(Slot(1)), Outcome::Answered(Slot(2))]);
}

#[test]
fn an_answer_wakes_its_client() {
    let count = interleavings(None, answer_in_reverse_order);
    assert!(count >= 1000, "exhaustive at 3 threads: {count} interleavings");
}

/// One client submits a request and another closes the channel, while the receiver serves until the channel
/// is drained. The request must be either answered or refused at submission.
#[test]
fn a_request_submitted_while_the_channel_closes_is_answered_or_refused() {
    let (answered, refused) = (Arc::new(Counter::new(0)), Arc::new(Counter::new(0)));
    let seen = (Arc::clone(&answered), Arc::clone(&refused));
    let count = interleavings(None, move || {
        let (mut receiver, handle) = open::<Status, u16, Slot>(numbered(0), 1);
        let client = {
            let handle = handle.clone();
            thread::spawn(move || handle.submit(7).map(|ticket| ticket.wait()))
        };
        let closing = thread::spawn(move || handle.close());
        while let Some(submitted) = receiver.take_some() {
            submitted.into_iter().for_each(|(id, command)| receiver.settle(id, Slot(command.into())));
        }
        closing.join().expect("expected the closing thread to end");
        match client.join().expect("expected the client thread to end") {
            Ok(outcome) => {
                assert_eq!(outcome, Outcome::Answered(Slot(7)));
                seen.0.fetch_add(1, Ordering::Relaxed);
            }
            Err(error) => {
                assert_eq!(error, SubmitError::Closed);
                seen.1.fetch_add(1, Ordering::Relaxed);
            }
        }
    });
    assert!(count >= 40_000, "exhaustive at 3 threads: {count} interleavings");
    let both = (answered.load(Ordering::Relaxed), refused.load(Ordering::Relaxed));
    assert!(both.0 > 0 && both.1 > 0, "expected both outcomes, got (answered, refused) = {both:?}");
}

#[test]
fn planted_c01_a_relaxed_publish_is_caught() {
    let message = failure_message(Defect::RelaxedPublish, || publish_and_read(1, 1));
    assert!(message.contains("a status is torn"), "{message}");
}

#[test]
fn planted_c01_a_relaxed_read_is_caught() {
    let message = failure_message(Defect::RelaxedRead, || publish_and_read(1, 1));
    assert!(message.contains("a status is torn"), "{message}");
}

#[test]
fn planted_c05_a_permit_released_twice_is_caught() {
    let message = failure_message(Defect::ReleasesTwice, contend_for_permit);
    assert!(
        message.contains("two threads hold the only permit") || message.contains("number of permits"),
        "{message}"
    );
}

#[test]
fn a_planted_lost_wake_up_after_an_answer_is_caught() {
    let message = failure_message(Defect::ReplyWakesNobody, answer_in_reverse_order);
    assert!(message.contains("deadlock"), "{message}");
}

#[test]
fn a_planted_defect_that_delivers_a_cancelled_request_is_caught() {
    let message = failure_message(Defect::CancelledStaysQueued, cancel);
    assert!(message.contains("the receiver took a cancelled request"), "{message}");
}

#[test]
fn a_planted_lost_wake_up_after_a_permit_is_returned_is_caught() {
    let message = failure_message(Defect::PermitWakesNobody, contend_for_permit);
    assert!(message.contains("deadlock"), "{message}");
}
