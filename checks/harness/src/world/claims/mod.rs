//! Ready-made claims that apply to any machine.

pub(super) mod bounded_liveness;
pub(super) mod calls;
pub(super) mod fairness;
pub(super) mod step;

use super::{Calls, Checkable, Event, Ghost, Observation, Scope, Step, World};
use crate::linear::{Sequential, check};
use quorate_machine::Machine;
use quorate_spec::words::plural;
use quorate_spec::{Claims, Violation};

/// Adds the claim `suffix-lost`: a crash loses exactly a suffix of the unsynced writes. The claim is triggered
/// only by a crash that loses a write, so it fails as vacuous in a scope without such a crash.
pub fn suffix_lost<M: Checkable, G: Ghost<M>>(claims: &mut Claims<Scope<M, G>>) {
    claims
        .every_step("suffix-lost", "a crash loses only unsynced writes", loses_the_suffix)
        .because(why_not_the_suffix)
        .on(some_suffix_is_lost);
}

fn some_suffix_is_lost<M: Checkable, G: Ghost<M>>(step: &Step<M, G>) -> bool {
    matches!(step.event, Event::Crash { node, keep } if *keep < step.before.node(*node).unsynced().len())
}

/// Whether the disk after a crash holds exactly its earlier contents, the first `keep` unsynced
/// writes, and what the restart wrote. True for any other event.
fn loses_the_suffix<M: Checkable, G: Ghost<M>>(step: &Step<M, G>) -> bool {
    let Event::Crash { node, keep } = step.event else { return true };
    let persist = step.model.persist;

    let mut expected = <M as Machine>::Durable::clone(step.before.node(*node).durable());
    for write in step.before.node(*node).unsynced().iter().take(*keep) {
        persist(&mut expected, write);
    }

    // The disk may also hold what the replica wrote when it restarted.
    let observations = step.seen();
    for seen in observations.iter().skip_while(|seen| !matches!(seen, Observation::Restarted)) {
        if let Observation::Durable(write) = seen {
            persist(&mut expected, write);
        }
    }
    **step.after.node(*node).durable() == expected
}

/// The maximum number of configurations in one linearizability check. Exceeding it violates the claim.
const BUDGET: u64 = 100_000;

/// The claim that replies are linearizable, for worlds with [`Calls`] in their history.
///
/// In this example two replicas hold copies of a value. The planted defect: a write is acknowledged before
/// the other replica has it.
///
/// ```
/// use quorate::{engine::{Options, search}, linear::Sequential, prelude::*};
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Clone, PartialEq, Eq, Hash, Debug)]
/// struct Replica { other: NodeId, value: u8 }
///
/// #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
/// enum Ask { Write(u8), Read }
///
/// impl Machine for Replica {
///     type Config = ();
///     type Message = u8;
///     type Write = ();
///     type Durable = ();
///     type Request = Ask;
///     type Response = u8;
///     type Notice = ();
///     type TimerKind = ();
///
///     fn recover((): &(), id: NodeId, (): &()) -> Self {
///         Replica { other: NodeId(1 - id.0), value: 0 }
///     }
///
///     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
///         match input {
///             Input::Request { id, request } => {
///                 if let Ask::Write(value) = request {
///                     self.value = value;
///                     effects.send(self.other, value);
///                 }
///                 effects.reply(id, self.value);
///             }
///             Input::Message { message, .. } => self.value = message,
///             Input::Start | Input::Timer(()) => {}
///         }
///     }
///
///     fn persist((): &mut (), (): &()) {}
/// }
///
/// /// The object that clients expect: one value.
/// #[derive(Default)]
/// struct Register;
///
/// impl Sequential for Register {
///     type State = u8;
///     type Operation = Ask;
///     type Response = u8;
///     type Key = ();
///
///     fn init(&self) -> u8 { 0 }
///
///     fn step(&self, value: &u8, ask: &Ask, response: Option<&u8>) -> impl IntoIterator<Item = u8> {
///         let after = if let Ask::Write(new) = ask { *new } else { *value };
///         response.is_none_or(|response| *response == after).then_some(after)
///     }
/// }
///
/// let world = Scope::<Replica, Calls<Ask, u8>>::new("copies", 2, ())
///     .requests([Ask::Write(7), Ask::Read])
///     .claim(|claims| { claims.linearizable::<Register>(); });
/// let report = search(&world, &Options::single());
/// let finding = report.finding("linearizable").expect("expected a finding for the claim");
/// let run = finding.verdict.run().expect("expected the other replica to serve a stale read");
/// let why = finding.claim.why(&world, run.last()).expect("expected a reason");
/// assert_eq!(why.text, "Read returned 0, although Write(7) completed (with 7) before it was invoked");
/// ```
pub trait Linearizable<M: Machine> {
    /// Adds the claim `linearizable`: the replies match some order of the requests, as if `S` had handled them
    /// one at a time. The claim is triggered once any request has a reply. If a request gets several different
    /// replies, each must be linearizable. Each later reply is checked together with the first replies to all
    /// other requests.
    ///
    /// For a rejected request, which has no effect, [`Sequential::step`] should return the state unchanged.
    /// If some replies are indeterminate, such as "timed out", write the claim with [`Calls::history`],
    /// [`Calls::alternatives`] and [`Linearizability::explained`](crate::linear::Linearizability::explained).
    fn linearizable<S>(&mut self) -> &mut Self
    where
        S: Sequential<Operation = M::Request, Response = M::Response> + Default;
}

impl<M, G> Linearizable<M> for Claims<Scope<M, G>>
where
    M: Checkable,
    G: Ghost<M> + AsRef<Calls<M::Request, M::Response>>,
{
    fn linearizable<S>(&mut self) -> &mut Self
    where
        S: Sequential<Operation = M::Request, Response = M::Response> + Default,
    {
        self.always("linearizable", LINEARIZABLE, explains_replies::<_, M, G, S>).when(has_replied)
    }
}

const LINEARIZABLE: &str = "some order of the requests explains every reply";

fn explains_replies<W, M, G, S>(_: &W, world: &World<M, G>) -> Result<(), String>
where
    M: Checkable,
    G: Ghost<M> + AsRef<Calls<M::Request, M::Response>>,
    S: Sequential<Operation = M::Request, Response = M::Response> + Default,
{
    let explain = |calls: &Calls<_, _>| {
        // No reply counts as indeterminate.
        let history = calls.history(|_| false);
        check(&S::default(), &history, BUDGET).explained(&history)
    };

    let calls = G::as_ref(world.ghost());
    explain(calls)?;
    for alternative in calls.alternatives() {
        if let Err(why) = explain(&alternative) {
            return Err(format!("a request was answered twice, and with the later reply: {why}"));
        }
    }
    Ok(())
}

fn has_replied<W, M, G>(_: &W, world: &World<M, G>) -> bool
where
    M: Checkable,
    G: Ghost<M> + AsRef<Calls<M::Request, M::Response>>,
{
    G::as_ref(world.ghost()).iter().any(|(_, reply)| reply.is_some())
}

/// Describes a violation of `suffix-lost`.
fn why_not_the_suffix<M: Checkable, G: Ghost<M>>(run: &Violation<Scope<M, G>>) -> Option<String> {
    let step = &run.step()?;
    let Event::Crash { node, keep } = step.event else { return None };
    let name = run.model.name_of(*node);
    let unsynced = step.before.node(*node).unsynced().len();
    Some(format!(
        "the disk of {name} should keep exactly {keep} of {}, but holds something else",
        plural(unsynced, "unsynced write")
    ))
}
