//! Compiles syntax trees into the expressions of `expr`.
//!
//! `scope` says what a name means at a place, and `resolve` looks it up through modules, instances and the
//! configuration. `form` compiles the forms of the language, `call` the applications of operators, and `standard` those
//! of the operators that no module defines. `definition` compiles a definition when it is first used, and `selector`
//! finds its parts. `parameter` marks the variables of an instance for `ENABLED`.
//! `names` looks for undefined names, also in the definitions that nothing uses.

mod call;
mod compiler;
mod definition;
mod form;
mod names;
mod parameter;
mod resolve;
mod scope;
mod selector;
mod standard;

pub(crate) use names::check_names;
pub(crate) use resolve::Resolver;
pub(crate) use scope::Meaning;
