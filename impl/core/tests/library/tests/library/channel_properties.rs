//! The request channel agrees with a sequential model. Loom explores the interleavings of its threads.

use quorate_core::channel::{Handle, Outcome, Receiver, Status, SubmitError, Ticket, Window, open};
use quorate_core_tests::runner::{Draw, Record, check, variant, words};
use quorate_machine::RequestId;
use std::collections::BTreeMap;
use std::task::{Context, Poll, Waker};

#[derive(Clone, Copy, PartialEq, Debug)]
struct Words([u64; 2]);

impl Status for Words {
    type Words = [u64; 2];

    fn to_words(self) -> [u64; 2] {
        self.0
    }

    fn from_words(words: [u64; 2]) -> Self {
        Words(words)
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    Queued,
    Taken,
    Ended(Outcome<u64>),
}

struct Run {
    receiver: Option<Receiver<Words, u64, u64>>,
    handle: Handle<Words, u64, u64>,
    /// Each request is its own number.
    tickets: BTreeMap<u64, (Ticket<u64, u64>, Phase)>,
    next: u64,
    window: usize,
    is_open: bool,
    status: Words,
}

impl Run {
    fn submit(&mut self, record: &Record, draw: &mut Draw<'_>) {
        let full = (self.tickets.len() == self.window).then_some(SubmitError::Full);
        let expected = if self.is_open { full } else { Some(SubmitError::Closed) };
        let may_block = expected != Some(SubmitError::Full) && draw.one_in(2);
        let found =
            if may_block { self.handle.clone().submit(self.next) } else { self.handle.try_submit(self.next) };
        assert_eq!(found.as_ref().err(), expected.as_ref(), "an open channel admits a window of requests");
        match found {
            Ok(ticket) => {
                self.tickets.insert(self.next, (ticket, Phase::Queued));
                self.next += 1;
            }
            Err(error) => record.reach(&variant(&error), true),
        }
    }

    fn take(&mut self, draw: &mut Draw<'_>) {
        let Some(receiver) = &mut self.receiver else { return };
        let mut expected = Vec::new();
        for (id, (_, phase)) in self.tickets.iter_mut().filter(|(_, (_, phase))| *phase == Phase::Queued) {
            *phase = Phase::Taken;
            expected.push((RequestId(*id), *id));
        }

        let would_block = self.is_open && expected.is_empty();
        if draw.one_in(3) {
            let ready = Poll::Ready((!expected.is_empty()).then(|| expected.into()));
            let found = receiver.poll_take(&mut Context::from_waker(Waker::noop()));
            assert_eq!(found, if would_block { Poll::Pending } else { ready });
        } else if would_block || draw.one_in(2) {
            assert_eq!(
                receiver.take(),
                expected,
                "requests arrive once and in order, unless they are cancelled"
            );
        } else {
            assert_eq!(receiver.take_some(), (!expected.is_empty()).then(|| expected.into()));
        }
    }

    fn answer(&mut self, draw: &mut Draw<'_>) {
        let Some(receiver) = &mut self.receiver else { return };
        let (id, response) = (self.next.saturating_sub(draw.below(5) as u64), draw.below(999) as u64);
        self.status = Words([id, response]);
        receiver.publish(self.status);
        match self.tickets.get_mut(&id) {
            Some((_, Phase::Queued)) => return,
            Some((_, phase @ Phase::Taken)) => *phase = Phase::Ended(Outcome::Answered(response)),
            _ => {}
        }
        receiver.settle(RequestId(id), response);
    }

    fn wait_or_cancel(&mut self, record: &Record, draw: &mut Draw<'_>) {
        let Some(id) = draw.among(self.tickets.keys().copied()) else { return };
        match (draw.below(4), self.tickets.remove(&id).expect("the ticket exists")) {
            (0, _) => {}
            (3, (mut ticket, phase)) => {
                let found = ticket.poll_wait(&mut Context::from_waker(Waker::noop()));
                if let Phase::Ended(outcome) = phase {
                    assert_eq!(found, Poll::Ready(outcome));
                } else {
                    assert_eq!(found, Poll::Pending);
                    self.tickets.insert(id, (ticket, phase));
                }
            }
            (way, (ticket, Phase::Ended(outcome))) => {
                record.reach(&variant(&outcome), true);
                assert_eq!(
                    if way == 1 { Some(ticket.wait()) } else { ticket.try_wait().ok() },
                    Some(outcome)
                );
            }
            (_, (ticket, phase)) => drop(
                self.tickets.insert(id, (ticket.try_wait().expect_err("there is no outcome yet"), phase)),
            ),
        }
    }

    fn unanswered(&mut self) -> impl Iterator<Item = &mut Phase> {
        self.tickets.values_mut().map(|(_, phase)| phase).filter(|phase| !matches!(phase, Phase::Ended(_)))
    }
}

#[test]
fn the_channel_agrees_with_its_model() {
    check(100, 50, &[&words("Full Closed Answered")], |record, settings, steps| {
        let (window, status) = (settings.below(5), Words([7, 9]));
        let (receiver, handle) = open(status, window);
        let mut run = Run {
            receiver: Some(receiver),
            handle,
            tickets: BTreeMap::new(),
            next: 0,
            window,
            is_open: true,
            status,
        };
        for step in steps {
            let draw = &mut Draw::new(step);
            match draw.below(32) {
                0..9 => run.submit(record, draw),
                9..15 => run.take(draw),
                15..23 => run.answer(draw),
                23..30 => run.wait_or_cancel(record, draw),
                30 => {
                    run.handle.close();
                    run.is_open = false;
                }
                _ => {
                    (run.receiver, run.is_open) = (None, false);
                    run.unanswered().for_each(|phase| *phase = Phase::Ended(Outcome::Closed));
                }
            }
            assert_eq!(run.handle.status(), run.status, "a handle reads the newest status");
            assert_eq!(run.receiver.as_ref().map_or(0, Receiver::waiting), run.unanswered().count());
        }
        Ok(())
    });
}

#[test]
fn a_window_counts_its_permits() {
    check(20, 0, &[], |_, draw, _| {
        let (spare, taken) = (draw.below(4), draw.below(4));
        let window = Window::new(spare + taken);
        let permits: Vec<_> = (0..taken).map(|_| window.try_acquire()).collect();
        assert_eq!(window.left(), Some(spare));
        drop(permits);
        assert_eq!(window.left(), Some(spare + taken));
        window.close();
        assert_eq!(window.left(), None);
        Ok(())
    });
}

#[test]
fn each_blocked_thread_gets_its_own_response() {
    check(5, 0, &[], |_, draw, _| {
        let (mut receiver, handle) = open::<_, u64, u64>(Words([0; 2]), 1 + draw.below(3));
        let server = std::thread::spawn(move || {
            while let Some(requests) = receiver.take_some() {
                requests.into_iter().for_each(|(id, request)| receiver.settle(id, !request));
            }
        });
        let call =
            |request| assert_eq!(handle.submit(request).map(Ticket::wait), Ok(Outcome::Answered(!request)));
        std::thread::scope(|scope| {
            (0..4).for_each(|client| drop(scope.spawn(move || (client * 9..client * 9 + 9).for_each(call))))
        });
        handle.close();
        server.join().map_err(|_| "the receiver panicked".to_owned())
    });
}
