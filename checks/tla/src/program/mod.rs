//! [`Program`]: a specification whose constants are fixed, and whose formulas are compiled.
//!
//! | file | contents |
//! |---|---|
//! | `settings.rs`, `load.rs` | compare the configuration with the modules; compile what it names |
//! | `temporal.rs`, `property.rs` | split a temporal formula; the parts of a `PROPERTY` that are checked |
//! | `actions.rs`, `steps.rs` | the actions of `Next`; the steps from a state, with their labels |
//! | `initial.rs`, `level.rs` | the initial states; the level of a state |
//! | `postcondition.rs`, `alias.rs` | `POSTCONDITION` and `ALIAS` |
//! | `follow.rs` | the steps that a formula of a mapping names, or the reason for a refusal |
//! | `reduction.rs`, `orbit.rs` | `SYMMETRY` and `VIEW`; the hash of all images of a state |

mod actions;
mod alias;
mod follow;
mod initial;
mod level;
mod load;
mod orbit;
mod postcondition;
mod property;
mod reduction;
mod settings;
mod steps;
mod temporal;

pub(crate) use crate::eval::Successor;
pub(crate) use actions::UNNAMED;
pub(crate) use follow::Refusal;
pub(crate) use load::{Predicate, Program};
pub(crate) use postcondition::Postconditions;
pub(crate) use property::{Breach, Unjudged, temporal_part};
pub(crate) use reduction::Reduction;
pub(crate) use settings::describe;
