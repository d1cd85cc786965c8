//! Reads the files of a specification.
//!
//! `comments`, `syntax` and `precedence` turn text into the trees of `node`. `units` sorts a module's tree, and
//! `module` finds all modules. `words` has the order in which TLC would read their strings. `config` reads the `.cfg`
//! file.

mod comments;
mod config;
mod module;
mod node;
pub(crate) mod precedence;
mod syntax;
mod units;
mod words;

pub(crate) use comments::require_text;
pub(crate) use config::{Config, Literal, Replacement, Setting};
pub(crate) use module::{Modules, read};
pub(crate) use node::Node;
pub(crate) use syntax::formula;
pub(crate) use units::Units;

/// A specification with its configuration.
#[derive(Clone)]
pub(crate) struct Sources {
    pub modules: std::sync::Arc<Modules>,
    pub config: Config,
}
