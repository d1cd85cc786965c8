//! A count with its noun, for generated sentences.

pub(crate) use quorate_spec::words::plural;
