//! Lockstep: runs the production code and the specification side by side.
//!
//! There are two directions. A [`LockstepTest`](crate::registry::LockstepTest) walks through the *specification* and makes
//! the code follow; it finds missing behaviour, which refinement cannot. A [`ProptestCheck`](crate::registry::ProptestCheck)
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
//! let refinement = || Refinement::new(scope.clone().world(), OnWorld(Mapped));
//! // The specification drives.
//! quorate::test::check(LockstepTest::new("tickets", "server", refinement()).steps(5));
//! // proptest drives.
//! quorate::test::check(ProptestCheck::new("tickets", "server", refinement(), Form::serde()));
//! ```

mod cases;
mod choice_walk;
mod choices;
mod claims;
mod kind_counts;
mod model_driven;

pub(crate) use cases::Family;
pub use choices::{Choices, choice_driven_for, follow};
pub(crate) use choices::{Failure, Passed, Trial, example};
pub use model_driven::Reach;
pub(crate) use model_driven::{Lockstep, Walks, walks};
