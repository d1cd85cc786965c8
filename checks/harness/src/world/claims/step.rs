//! The argument type of a world's step claims.

use crate::world::{Checkable, Event, Ghost, Observation, Scope, World};
use quorate_spec::Observable;

/// One step of a world: the worlds `before` and `after` it, its `event`, and the observations that were
/// [`seen`](quorate_spec::Step::seen).
///
/// ```
/// use quorate::{engine::{Options, search}, prelude::*};
///
/// /// Issues tickets. The planted defect: its counter is not persisted.
/// #[derive(Clone, PartialEq, Eq, Hash, Debug)]
/// struct Dispenser { next: u64 }
///
/// impl Machine for Dispenser {
///     type Config = ();
///     type Message = ();
///     type Write = ();
///     type Durable = ();
///     type Request = ();
///     type Response = u64;
///     type Notice = ();
///     type TimerKind = ();
///
///     fn recover((): &(), _: NodeId, (): &()) -> Self {
///         Dispenser { next: 0 }
///     }
///
///     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
///         if let Input::Request { id, .. } = input {
///             effects.reply(id, self.next);
///             self.next += 1;
///         }
///     }
///
///     fn persist((): &mut (), (): &()) {}
/// }
///
/// fn restarts(step: &Step<Dispenser>) -> bool {
///     step.seen().contains(&Observation::Restarted)
/// }
///
/// fn keeps_count(step: &Step<Dispenser>) -> Result<(), String> {
///     let next = |world: &World<Dispenser, ()>| world.machine(NodeId(0)).map_or(0, |dispenser| dispenser.next);
///     let before = next(step.before);
///     let after = next(step.after);
///     if before == after { Ok(()) } else { Err(format!("the count goes from {before} to {after}")) }
/// }
///
/// let world = Scope::<Dispenser>::new("one-crash", 1, ()).requests([()]).crashes(1).claim(|claims| {
///     claims.every_step("count", "a restart keeps the count", keeps_count).on(restarts);
/// });
/// let report = search(&world, &Options::single());
/// let finding = report.finding("count").expect("expected a finding for the claim");
/// let [(_, asked), (crash, restarted)] = &finding.verdict.run().expect("expected a violation").steps[..] else { panic!() };
/// let why = finding.claim.why_step(&world, asked, crash, restarted).expect("expected a reason");
/// assert_eq!(why.text, "the count goes from 1 to 0");
/// ```
pub type Step<'a, M, G = ()> = quorate_spec::Step<'a, Scope<M, G>>;

impl<M: Checkable, G: Ghost<M>> Observable for Scope<M, G> {
    type Observation = Observation<M>;

    fn seen(&self, before: &World<M, G>, event: &Event<M>) -> Vec<Observation<M>> {
        self.observations(before, event)
    }
}
