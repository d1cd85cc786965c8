//! What TLC's users set on its command line, and a run as they read it.

use super::search::Tla;
use crate::error::Error;
use crate::source::{Config, Modules, Sources};
use crate::stack::on_large_stack;
use crate::state::State;
use std::path::{Path, PathBuf};
use std::sync::Arc;

impl Tla {
    /// Like [`Tla::open_with`], and also looks for modules in these `folders`, in their order.
    ///
    /// # Errors
    /// If a file is missing or has a syntax error.
    pub fn open_in(
        module: impl AsRef<Path>,
        config: impl AsRef<Path>,
        folders: &[PathBuf],
    ) -> Result<Tla, Error> {
        on_large_stack(|| {
            let modules = Arc::new(Modules::read(module.as_ref(), folders)?);
            Ok(Tla::of(Sources { modules, config: Config::read(config.as_ref())? }))
        })
    }

    /// A copy whose search does not look for deadlock, as with `CHECK_DEADLOCK FALSE`.
    #[must_use]
    pub fn allow_deadlock(&self) -> Tla {
        self.configured(|config| config.check_deadlock = Some(false))
    }

    /// A copy in which `TLCGet("config").mode` is `"simulate"`.
    #[doc(hidden)]
    #[must_use]
    pub fn simulated(&self) -> Tla {
        self.configured(|config| config.is_simulated = true)
    }

    fn configured(&self, change: impl FnOnce(&mut Config)) -> Tla {
        let mut sources = self.sources.clone();
        change(&mut sources.config);
        let copy = Tla::of(sources);
        if self.is_safety_only { copy.safety_only() } else { copy }
    }

    /// For each state of a run, the lines that show it: the fields of the `ALIAS`, or else the variables that have
    /// changed.
    #[doc(hidden)]
    pub fn show_run(&self, states: &[&State]) -> Vec<Vec<String>> {
        let values = Vec::from_iter(states.iter().map(|state| state.values()));
        self.program().show_run(&values)
    }
}
