//! One judge and one rule, for every kind of check.
//!
//! ```text
//! runs ─────────────────► judge ───────────► evidence ─► rule ─► outcome
//! search, random, timed,  sees each state,   counts,
//! lockstep, oracle, log   step and end       bounds, gaps
//! ```
//!
//! A kind of check only produces runs. The judge evaluates the claims along them, and counts triggers and kinds of step.
//! The engine's parallel loop and the candidates of an oracle or a log have their own evaluation, but deliver the same
//! evidence. The rule then compares the evidence with the check's terms:
//!
//! * A claim is violated, decided, left to another kind of check by [the table](Method::ability), or undecided.
//! * A [`Gap`] keeps the check from passing, unless a waiver has its name.
//! * A [`Bound`] is only named.
//!
//! A kind of check in another crate fills an [`Evidence`], and calls [`decide`].
//!
//! ```
//! use quorate::judge::Gap;
//! use quorate::prelude::*;
//! use quorate::check::{Check, Context};
//!
#![doc = include_str!("../../snippets/tickets.rs")]
//!
//! // A single server sends no message that the network could lose.
//! let scope = || World::of::<Tickets>(1).requests([Take]).lossy(1, 0);
//! let search = || Search::new("tickets", "server", scope(), Form::debug());
//! let outcome = Check::from(search()).run(&Context { traces: None, ..Context::default() }, "tickets");
//! assert!(outcome.gaps().eq([&Gap::Untaken(Kind("drop"))]));
//!
//! quorate::test::check(search().waive("drop", "there is only one server"));
//! ```

// In the order of the diagram: `run` is the judge, which fills `counts`. `evidence` holds those, and `searched` makes it
// from the engine's report. `rule` applies the `terms` and the `table`, and gives an `outcome` with each `result`.
// `glance` words it.
mod counts;
mod evidence;
mod glance;
mod identity;
mod outcome;
mod result;
mod rule;
mod run;
mod searched;
mod table;
mod terms;
mod uncaptured;
mod wait;

pub(crate) use counts::{Counts, Ending};
pub use evidence::{Effort, Evidence, Extent, Tested};
pub(crate) use glance::{Glance, TIMED_STEPS, labelled};
pub use identity::Identity;
pub(crate) use identity::{DEVIATIONS, UNNAMED};
pub use outcome::Outcome;
pub(crate) use outcome::Saved;
pub(crate) use outcome::exit_code;
pub use quorate_spec::{Bound, Gap, Reduction};
pub use result::{Conclusion, Expect, Judgement, PropertyResult};
pub use rule::decide;
pub(crate) use run::Judge;
pub use table::{Ability, ClaimKind, Method};
pub use terms::Terms;
pub(crate) use terms::{Waivers, is_selected};
pub(crate) use uncaptured::{show_caveats, show_now};
pub(crate) use wait::Wait;
