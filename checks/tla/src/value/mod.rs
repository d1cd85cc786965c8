//! The values of TLA+.
//!
//! Each value has one form, so that equality and hashing can follow the structure: a set is sorted, a function on
//! `1..n` is a sequence, and a record is a function on strings. Collections are immutable, and share their parts.
//!
//! | file | contents |
//! |---|---|
//! | `kinds.rs` | the types |
//! | `name.rs`, `strings.rs` | strings and model values, ranked as TLC ranks them |
//! | `order.rs`, `digest.rs` | TLC's order, which decides `CHOOSE`; the hash that a collection carries |
//! | `table.rs` | a cache whose keys are those hashes |
//! | `set.rs`, `function.rs` | operations on collections |
//! | `shown.rs`, `text.rs` | values as traces and messages show them; as `ToString` writes them |
//! | `json.rs` | values as the module Json reads and writes them |

mod digest;
mod function;
mod json;
mod kinds;
mod name;
mod order;
mod set;
mod shown;
mod strings;
mod table;
mod text;

pub(crate) use digest::Digest;
pub(crate) use kinds::{Infinite, Sequence, Set, Value, Values};
pub(crate) use shown::Shown;
pub(crate) use strings::Strings;
pub(crate) use table::Table;
