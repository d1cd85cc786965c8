//! The tests that need fresh statics.

mod guards;
mod statics;
