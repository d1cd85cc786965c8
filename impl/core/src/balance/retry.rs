//! Decides from an attempt's [`Ending`] whether its request is sent again.

use super::ending::Ending;
use super::message::HostId;
use super::requests::{
    Attempt, AttemptMessage, Attempts, BALANCER, ClientInput, Config, Failure, Repeat, Reply, Stop,
};
use quorate_machine::{Driver, NodeId, Output, RequestId};

/// When a request that has reached a host may be sent again.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Safety {
    /// After any failure, like GET.
    Read,
    /// Only once its host has answered or closed the connection, like PUT. An attempt that is still running could
    /// otherwise overwrite the client's next write.
    IdempotentWrite,
    /// Never, like POST.
    Write,
}

impl From<Repeat> for Safety {
    fn from(repeat: Repeat) -> Safety {
        match repeat {
            Repeat::Safe => Safety::Read,
            Repeat::Unsafe => Safety::Write,
        }
    }
}

impl From<Safety> for Repeat {
    fn from(safety: Safety) -> Repeat {
        if safety == Safety::Write { Repeat::Unsafe } else { Repeat::Safe }
    }
}

/// The failed attempts of one request. The caller keeps the timeouts.
///
/// ```
/// use quorate_core::balance::{Ending, HostId, Retry, Safety, requests::{Config, Stop}};
///
/// let mut put = Retry::new(Config::default(), Safety::IdempotentWrite);
/// assert_eq!(put.after(HostId(1), Ending::Unreached), Ok(()));
/// assert_eq!(put.after(HostId(2), Ending::TimedOut), Err(Stop::Unsafe));
/// ```
#[derive(Clone, Debug)]
pub struct Retry {
    config: Config,
    safety: Safety,
    failed: Vec<(HostId, Ending)>,
    is_copied: bool,
    /// It starts at the first failure, so that a request that succeeds allocates nothing.
    machine: Option<Box<Driver<Attempts>>>,
}

impl Retry {
    /// A request before its first attempt.
    pub fn new(config: Config, safety: Safety) -> Retry {
        Retry { config, safety, failed: Vec::new(), is_copied: false, machine: None }
    }

    /// The attempts so far, for [`Dispatcher::assign`](super::Dispatcher::assign).
    pub fn failed(&self) -> &[(HostId, Ending)] {
        &self.failed
    }

    /// The request once its attempt on `host` has a copy, which uses up an attempt. `None` if it may not have one.
    pub(super) fn with_copy(&self, host: HostId) -> Option<Retry> {
        let mut copied = Retry { is_copied: true, ..self.clone() };
        (!self.is_copied && copied.after(host, Ending::TimedOut).is_ok()).then_some(copied)
    }

    /// Records the end of an attempt, and allows another one.
    ///
    /// # Errors
    /// If the client must get the result of this attempt. The request is then over.
    pub fn after(&mut self, host: HostId, ending: Ending) -> Result<(), Stop> {
        let failure = match ending {
            _ if ending.is_answer() || ending == Ending::InternalError => return Err(Stop::Tries),
            Ending::Abandoned | Ending::Cancelled => return Err(Stop::Unsafe),
            _ if ending.may_be_running() && self.safety != Safety::Read => return Err(Stop::Unsafe),
            _ if ending.is_unsent() => Failure::Unreached,
            _ => Failure::Broken,
        };
        self.failed.push((host, ending));

        let machine = self.machine.get_or_insert_with(|| start(&self.config, self.safety));
        let number = u8::try_from(self.failed.len()).map_err(|_| Stop::Tries)?;
        let mut outputs = Vec::new();
        machine.message(BALANCER, AttemptMessage::Failed(Attempt { number, host }, failure), &mut outputs);

        match outputs.pop() {
            Some(Output::Send { message: AttemptMessage::Try { .. }, .. }) => Ok(()),
            Some(Output::Reply { response: Reply::Failed { why, .. }, .. }) => Err(why),
            _ => Err(Stop::Tries),
        }
    }
}

/// The state machine of a request whose first attempt is in flight.
fn start(config: &Config, safety: Safety) -> Box<Driver<Attempts>> {
    let mut outputs = Vec::new();
    let mut machine = Driver::start(config, NodeId(1), &(), &mut outputs);
    machine.request(RequestId(0), ClientInput::Begin(safety.into()), &mut outputs);
    Box::new(machine)
}
