//! The attempts of one request, with failures, timeouts and late messages.

use proptest::{collection::vec, prelude::*};
use quorate_core::balance::{
    HostId, Outcome, Refused,
    requests::{
        Attempt, AttemptMessage, Attempts, BALANCER, ClientInput, Config, Failure, Repeat, Reply, Stop, Timer,
    },
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{Kinds, check, mostly, one_of, reach};
use quorate_machine::{Driver, NodeId, Output, RequestId};

kinds!(ClientInput: ClientInput::Begin(Repeat::Safe), ClientInput::Begin(Repeat::Unsafe), ClientInput::Leave);
kinds!(Timer: Timer::Try, Timer::Total);
kinds!(AttemptMessage:
    AttemptMessage::Try { .. }, AttemptMessage::Over { .. }, AttemptMessage::Sent(_),
    AttemptMessage::Refused { .. }, AttemptMessage::Answered(_), AttemptMessage::Failed(_, Failure::Unreached),
    AttemptMessage::Failed(_, Failure::Broken), AttemptMessage::Failed(_, Failure::Late),
);
kinds!(Reply:
    Reply::Served(_), Reply::Failed { why: Stop::Tries, .. }, Reply::Failed { why: Stop::Unsafe, .. },
    Reply::Failed { why: Stop::Time, .. }, Reply::Failed { why: Stop::Refused(_), .. },
);

/// How an attempt ends.
#[derive(Clone, Copy, Debug)]
enum End {
    Answered,
    Failed(Failure),
    /// The failure arrives before the message that names the host.
    FailedEarly(Failure),
    Timeout(Timer),
    Refused(Refused),
    Left,
}

struct Run {
    config: Config,
    repeat: Repeat,
    request: Driver<Attempts>,
    out: Vec<Output<Attempts>>,
    tried: Vec<HostId>,
    /// The number of attempts that may have reached their host.
    reached: u8,
    last: Option<(Attempt, Failure)>,
}

impl Run {
    fn message(&mut self, message: AttemptMessage) {
        reach(&message);
        self.request.message(BALANCER, message, &mut self.out);
    }

    fn input(&mut self, id: u64, input: ClientInput) {
        reach(&input);
        self.request.request(RequestId(id), input, &mut self.out);
    }

    /// Takes the messages to the balancer and the replies to the client.
    fn take(&mut self) -> (Vec<AttemptMessage>, Vec<Reply>) {
        let (mut messages, mut replies) = (Vec::new(), Vec::new());
        for output in self.out.drain(..) {
            match output {
                Output::Send { to: BALANCER, message } => messages.push(message),
                Output::Reply { id: RequestId(0), response } => replies.push(response),
                Output::SetTimer(_) | Output::CancelTimer(_) => {}
                other => panic!("a request has no output {other:?}"),
            }
        }
        messages.iter().for_each(reach);
        replies.iter().for_each(reach);
        (messages, replies)
    }

    /// Repeats the client's request, and sends messages about every attempt that has ended.
    fn disturb(&mut self) {
        self.input(1, ClientInput::Begin(Repeat::Safe));
        for (number, host) in (1..=u8::MAX).zip(self.tried.clone()).rev().take(2) {
            let attempt = Attempt { number, host };
            self.message(AttemptMessage::Sent(attempt));
            self.message(AttemptMessage::Failed(attempt, Failure::Broken));
            self.message(AttemptMessage::Answered(attempt));
            self.message(AttemptMessage::Refused { number, why: Refused::Full });
        }
        assert_eq!(
            self.take(),
            (vec![], vec![]),
            "RB-S9: an attempt ends once, and late messages have no effect"
        );
    }

    fn end(&mut self, attempt: Attempt, end: End) {
        if !matches!(end, End::Refused(_) | End::FailedEarly(_)) {
            self.message(AttemptMessage::Sent(attempt));
            let Config { try_ms, total_ms, .. } = self.config;
            let delay_ms =
                |timer| self.request.armed().contains(&timer).then(|| self.request.machine().delay_ms(timer));
            let expected = [Some(try_ms.into()), (total_ms > 0).then_some(total_ms.into())];
            assert_eq!(
                [Timer::Try, Timer::Total].map(delay_ms),
                expected,
                "a request has its configured timeouts"
            );
        }
        match end {
            End::Answered => self.message(AttemptMessage::Answered(attempt)),
            End::Failed(failure) | End::FailedEarly(failure) => {
                self.message(AttemptMessage::Failed(attempt, failure))
            }
            End::Refused(why) => self.message(AttemptMessage::Refused { number: attempt.number, why }),
            End::Left => self.input(2, ClientInput::Leave),
            End::Timeout(timer) => {
                reach(&timer);
                self.request.timer(timer, &mut self.out);
            }
        }
    }

    /// The reference model: the outcome for the host, and the replies that may end the request.
    fn expect(&mut self, attempt: Attempt, end: End) -> (Option<Outcome>, Vec<Reply>) {
        let failure = match end {
            End::Answered => return (Some(Outcome::Answered), vec![Reply::Served(attempt)]),
            End::Refused(why) => {
                return (None, vec![Reply::Failed { last: self.last, why: Stop::Refused(why) }]);
            }
            End::Left => return (Some(Outcome::Abandoned), vec![]),
            End::Failed(failure) | End::FailedEarly(failure) => failure,
            End::Timeout(_) => Failure::Late,
        };
        self.last = Some((attempt, failure));
        self.reached += u8::from(failure != Failure::Unreached);
        let stops = [
            (matches!(end, End::Timeout(Timer::Total)), Stop::Time),
            (self.repeat == Repeat::Unsafe && failure != Failure::Unreached, Stop::Unsafe),
            (self.reached >= self.config.tries.max(1) || attempt.number == u8::MAX, Stop::Tries),
        ];
        let replies = stops
            .into_iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, why)| Reply::Failed { last: self.last, why });
        (Some(if failure == Failure::Late { Outcome::Late } else { Outcome::Failed }), replies.collect())
    }

    /// Performs one attempt, and returns whether another follows.
    fn attempt(&mut self, number: u8, end: End) -> bool {
        self.disturb();
        let end = if self.config.total_ms == 0 && matches!(end, End::Timeout(_)) {
            End::Timeout(Timer::Try)
        } else {
            end
        };
        let attempt = Attempt { number, host: HostId(1_000 - u64::from(number)) };
        self.end(attempt, end);
        self.tried.push(attempt.host);
        let (outcome, allowed) = self.expect(attempt, end);
        let goes_on = allowed.is_empty() && !matches!(end, End::Left);
        let mut expected = Vec::from_iter(outcome.map(|outcome| AttemptMessage::Over { number, outcome }));
        expected
            .extend(goes_on.then(|| AttemptMessage::Try { number: number + 1, tried: self.tried.clone() }));
        assert!(
            !self.out.contains(&Output::SetTimer(Timer::Total)),
            "a retry does not extend the total timeout"
        );
        assert!(!self.request.armed().contains(&Timer::Try), "an attempt's timeout ends with the attempt");
        let (messages, replies) = self.take();
        assert_eq!(
            messages, expected,
            "RB-S9, RB-S10: an attempt ends, and a permitted retry goes elsewhere"
        );
        let is_right =
            replies.len() == allowed.len().min(1) && replies.iter().all(|reply| allowed.contains(reply));
        assert!(is_right, "a client gets one reply; expected one of {allowed:?}, got {replies:?}");
        goes_on
    }
}

#[test]
fn a_request_behaves_like_its_model() {
    let ms = || one_of(&[0, 1, 4_999, 12_345, u32::MAX]);
    let config = (mostly(&[0, 1, 2, 3, 5], &[255]), ms(), ms())
        .prop_map(|(tries, try_ms, total_ms)| Config { tries, try_ms, total_ms });
    let failures = [Failure::Unreached, Failure::Broken, Failure::Late];
    let retried =
        [&failures.map(End::Failed)[..], &failures.map(End::FailedEarly), &[End::Timeout(Timer::Try)]]
            .concat();
    let last = [
        End::Answered,
        End::Timeout(Timer::Total),
        End::Refused(Refused::Spent),
        End::Refused(Refused::Tried),
        End::Left,
    ];
    let ends = vec(prop_oneof![2 => one_of(&retried), 1 => one_of(&last)], 1..6);
    let required = [ClientInput::ALL, Timer::ALL, AttemptMessage::ALL, Reply::ALL];
    check(
        600,
        &required,
        (config, one_of(&[Repeat::Safe, Repeat::Unsafe]), ends),
        |(config, repeat, ends)| {
            let request = Driver::start_checked(&config, NodeId(1), &(), &mut Vec::new());
            let mut run =
                Run { config, repeat, request, out: Vec::new(), tried: Vec::new(), reached: 0, last: None };
            run.input(0, ClientInput::Begin(repeat));
            assert_eq!(run.take(), (vec![AttemptMessage::Try { number: 1, tried: vec![] }], vec![]));
            let mut attempts = (1..=u8::MAX).zip(ends.into_iter().cycle());
            assert!(attempts.any(|(number, end)| !run.attempt(number, end)), "RB-S10: attempts are bounded");
            run.disturb();
            assert!(
                !run.request.machine().is_open() && run.request.armed().is_empty(),
                "a finished request is idle"
            );
        },
    );
}
