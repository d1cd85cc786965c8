//! What searches, mappings and logs share: the type of their states, and the claims about those.

mod candidates;
mod claims;

pub use candidates::State;
pub(crate) use candidates::{Extras, Standing};
pub(crate) use claims::{add_claims, is_violated_in};
