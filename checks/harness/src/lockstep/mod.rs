//! Lockstep: runs the production code and the specification side by side.
//!
//! There are two directions. A [`LockstepTest`](crate::check::LockstepTest) walks through the *specification* and makes
//! the code follow; it finds missing behaviour, which refinement cannot. A [`ProptestCheck`](crate::check::ProptestCheck)
//! lets proptest choose the *code's* events, evaluates the refinement claims after each, and shrinks a failing run.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/tickets.rs")]
//!
#![doc = include_str!("../../snippets/mapping.rs")]
//!
//! let scope = World::of::<Tickets>(1).ghost::<Issued>().requests(vec![Take; 5]);
//! let refinement = || scope.clone().refining(Mapped);
//! // The specification drives.
//! quorate::test::check(LockstepTest::new("tickets", "server", refinement()).steps(5));
//! // proptest drives.
//! quorate::test::check(ProptestCheck::new("tickets", "server", refinement(), Form::serde()));
//! ```
//!
//! # What a lockstep test shows
//!
//! A lockstep test judges claims as random runs do, and also fails if the code can never perform some kind of action.
//! If
//! the code performs an action only with certain arguments, the result lists the other cases as `never followed`. That
//! is normal, because a model usually allows more than the code does.
//!
//! A walk takes a fault only if an action of the model needs it. So the test also fails if its scope has a kind of
//! fault that no walk takes. Remove that fault from the scope, or list the required kinds of event with
//! `.exercised(&[…])`.
//!
//! A disagreement or a panic is reported like the counterexample of a search, with its steps, their source lines and a
//! page.
//!
//! A pass says only that the code performed each kind of action at least once. So give the test enough `.seeds` to try
//! each kind often, and enough `.steps` to send every request. If one step of the code performs several actions, only
//! the first counts as performed, so an action that never comes first cannot be tested.
//!
//! If two roles can perform the same action, give the model a separate `Kind` of action for each role. Suppose that a
//! primary and a backup both serve reads. With a single kind `Read`, a primary that refuses every read passes, because
//! the backup's reads count for both.

mod model_driven;

pub use model_driven::Reach;
pub(crate) use model_driven::{Lockstep, Walks, walks};
