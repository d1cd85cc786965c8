//! The retry state machine of one request. It retries on another host after a failure, and always replies to
//! the client.
//!
//! * **Another host.** A retry goes to a host that this request has not tried.
//! * **At most once.** A non-idempotent request is retried only if it did not reach its host.
//! * **Refused connections.** An attempt that did not reach its host does not count towards the limit.
//! * **Timeouts.** A host that does not answer costs one attempt timeout. The client gets the last failure.
//! * **Retry budget.** The balancer refuses retries when too many requests fail, see
//!   [`Retries`](super::Retries).
//! * **No leaks.** Each attempt ends exactly once, even if its client goes away, so the hosts' counters stay
//!   correct.
//!
//! Sources: Envoy's documentation of retries and of host predicates; finagle's documentation of retry
//! budgets; RFC 9110, section 9.2.2.
//!
//! ```
//! use quorate_core::balance::{HostId, requests::{BALANCER, Config, Failure, ClientInput, Repeat, Reply, Attempts, Attempt, AttemptMessage}};
//! use quorate_machine::{Driver, NodeId, Output, RequestId};
//!
//! let mut out = Vec::new();
//! let mut request = Driver::<Attempts>::start(&Config::default(), NodeId(1), &(), &mut out);
//! request.request(RequestId(0), ClientInput::Begin(Repeat::Safe), &mut out);
//! let wanted = AttemptMessage::Try { number: 1, tried: vec![] };
//! assert!(out.contains(&Output::Send { to: BALANCER, message: wanted }));
//!
//! // The I/O shell picks a host and reports it. The host then breaks the connection.
//! let first = Attempt { number: 1, host: HostId(7) };
//! request.message(BALANCER, AttemptMessage::Sent(first), &mut out);
//! request.message(BALANCER, AttemptMessage::Failed(first, Failure::Broken), &mut out);
//!
//! // So the request goes to any other host, and that one answers.
//! let wanted = AttemptMessage::Try { number: 2, tried: vec![HostId(7)] };
//! assert!(out.contains(&Output::Send { to: BALANCER, message: wanted }));
//! let second = Attempt { number: 2, host: HostId(8) };
//! request.message(BALANCER, AttemptMessage::Sent(second), &mut out);
//! request.message(BALANCER, AttemptMessage::Answered(second), &mut out);
//! assert!(out.contains(&Output::Reply { id: RequestId(0), response: Reply::Served(second) }));
//! ```

mod message;

pub use message::{
    Attempt, AttemptMessage, BALANCER, ClientInput, Config, Failure, Repeat, Reply, Stop, Timer,
};

use super::{HostId, Outcome};
use quorate_machine::{Effects, Input, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};

/// The retry state of one request. Nothing is persisted, because a request does not outlive its process.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Attempts {
    /// The settings. `tries` grows with each attempt that did not reach its host.
    config: Config,
    /// The client that waits, and whether its request may be executed twice.
    client: Option<(RequestId, Repeat)>,
    /// The number of the last attempt; 0 before the first.
    number: u8,
    /// Whether the last attempt is still in flight.
    is_running: bool,
    /// The hosts tried so far.
    tried: Vec<HostId>,
    /// The last failure.
    last: Option<(Attempt, Failure)>,
}

impl Attempts {
    /// The duration to set for `timer`, in milliseconds.
    pub fn delay_ms(&self, timer: Timer) -> u64 {
        match timer {
            Timer::Try => self.config.try_ms.into(),
            Timer::Total => self.config.total_ms.into(),
        }
    }

    /// Whether the client is still waiting for the reply.
    pub fn is_open(&self) -> bool {
        self.client.is_some()
    }

    /// Starts the request, unless it has been started before.
    fn begin(&mut self, id: RequestId, repeat: Repeat, effects: &mut Effects<Self>) {
        if self.number == 0 {
            self.client = Some((id, repeat));
            if self.config.total_ms > 0 {
                effects.set_timer(Timer::Total);
            }
            self.start_attempt(effects);
        }
    }

    /// Starts the next attempt by asking the balancer for a host.
    fn start_attempt(&mut self, effects: &mut Effects<Self>) {
        self.number += 1;
        self.is_running = true;
        effects.send(BALANCER, AttemptMessage::Try { number: self.number, tried: self.tried.clone() });
    }

    /// Records the host of the current attempt, and returns whether this is the first message to name it.
    /// Both `Sent` and `Failed` name the host, and either may arrive first.
    fn record_host(&mut self, host: HostId) -> bool {
        let is_new = self.tried.len() < usize::from(self.number);
        if is_new {
            self.tried.push(host);
        }
        is_new
    }

    /// The current attempt, if its host is known.
    fn running(&self) -> Option<Attempt> {
        let is_known = self.is_running && self.tried.len() == usize::from(self.number);
        if !is_known {
            return None;
        }
        let host = self.tried.last()?;
        Some(Attempt { number: self.number, host: *host })
    }

    /// Ends the current attempt.
    fn end(&mut self, outcome: Outcome, effects: &mut Effects<Self>) {
        if self.is_running {
            self.is_running = false;
            effects.cancel_timer(Timer::Try);
            effects.send(BALANCER, AttemptMessage::Over { number: self.number, outcome });
        }
    }

    /// Handles a failure of the current attempt: retries or gives up.
    fn fail(&mut self, failure: Failure, effects: &mut Effects<Self>) {
        let Some(running) = self.running() else { return };
        self.last = Some((running, failure));
        let outcome = if failure == Failure::Late { Outcome::Late } else { Outcome::Failed };
        self.end(outcome, effects);

        // An attempt that did not reach its host does not count towards the limit.
        if failure == Failure::Unreached {
            self.config.tries = self.config.tries.max(1).saturating_add(1);
        }

        // A non-idempotent request may already have taken effect, if it reached its host.
        let is_unsafe = self.client.is_some_and(|(_, repeat)| repeat == Repeat::Unsafe);
        if is_unsafe && failure != Failure::Unreached {
            self.give_up(Stop::Unsafe, effects);
        } else if self.number >= self.config.tries.max(1) {
            self.give_up(Stop::Tries, effects);
        } else {
            self.start_attempt(effects);
        }
    }

    fn give_up(&mut self, why: Stop, effects: &mut Effects<Self>) {
        self.reply(Reply::Failed { last: self.last, why }, effects);
    }

    #[track_caller]
    fn reply(&mut self, reply: Reply, effects: &mut Effects<Self>) {
        if let Some((id, _)) = self.client.take() {
            effects.cancel_timer(Timer::Total);
            effects.reply(id, reply);
        }
    }

    /// Handles a message about the current attempt. Messages about earlier attempts are ignored.
    fn on_message(&mut self, message: &AttemptMessage, effects: &mut Effects<Self>) {
        let (AttemptMessage::Sent(Attempt { number, .. })
        | AttemptMessage::Refused { number, .. }
        | AttemptMessage::Answered(Attempt { number, .. })
        | AttemptMessage::Failed(Attempt { number, .. }, _)) = message
        else {
            return;
        };
        if !self.is_running || *number != self.number {
            return;
        }

        match *message {
            AttemptMessage::Sent(Attempt { host, .. }) => {
                if self.record_host(host) {
                    effects.set_timer(Timer::Try);
                }
            }
            AttemptMessage::Refused { why, .. } => {
                // No host was picked, so the balancer has no attempt to end.
                self.is_running = false;
                self.give_up(Stop::Refused(why), effects);
            }
            AttemptMessage::Answered(answered) => {
                self.end(Outcome::Answered, effects);
                self.reply(Reply::Served(answered), effects);
            }
            AttemptMessage::Failed(Attempt { host, .. }, failure) => {
                self.record_host(host);
                self.fail(failure, effects);
            }
            AttemptMessage::Try { .. } | AttemptMessage::Over { .. } => {}
        }
    }
}

impl Machine for Attempts {
    type Config = Config;
    type Message = AttemptMessage;
    type Write = ();
    type Durable = ();
    type Request = ClientInput;
    type Response = Reply;
    type Notice = ();
    type TimerKind = Timer;

    fn recover(config: &Config, _: NodeId, (): &()) -> Self {
        Attempts {
            config: *config,
            client: None,
            number: 0,
            is_running: false,
            tried: Vec::new(),
            last: None,
        }
    }

    /// Dispatches an input. An attempt's timeout may lead to a retry; the total timeout, or the client's leaving, ends the request.
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { id, request: ClientInput::Begin(repeat) } => self.begin(id, repeat, effects),
            Input::Request { request: ClientInput::Leave, .. } => {
                if self.client.take().is_some() {
                    effects.cancel_timer(Timer::Total);
                    self.end(Outcome::Abandoned, effects);
                }
            }
            Input::Message { message, .. } => self.on_message(&message, effects),
            Input::Timer(Timer::Try) => self.fail(Failure::Late, effects),
            Input::Timer(Timer::Total) => {
                if let Some(running) = self.running() {
                    self.last = Some((running, Failure::Late));
                }
                self.end(Outcome::Late, effects);
                self.give_up(Stop::Time, effects);
            }
            Input::Start => {}
        }
    }

    fn persist((): &mut (), (): &()) {}

    fn check_invariants(&self) {
        let Attempts { client, is_running, tried, number, .. } = self;
        assert!(client.is_some() || !is_running, "attempt {number} is in flight without a client");
        assert!(tried.len() <= usize::from(*number), "{} hosts were tried in {number} attempts", tried.len());
    }
}
