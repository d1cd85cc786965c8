//! [`Summary`]: how the explorer's overview introduces a model, or a part of the production code.

use crate::judge::Identity;
use serde::Serialize;

/// The role of some code in the product.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Standing {
    Shipped,
    Library,
}

/// One sentence about the subject of some checks, and its position in the explorer's overview.
///
/// ```
/// use quorate::registry::{Registry, Summary};
///
/// let mut registry = Registry::new("my-checks", "Checks of a ticket server.");
/// registry.summarise([
///     Summary::code("tickets", "server", "the server that issues tickets; it refines `counter`"),
///     Summary::model("tickets", "counter", "a counter that survives crashes").start_at("hasty", "unique"),
/// ]);
/// ```
#[derive(Clone, Copy, Debug, Serialize)]
#[must_use]
pub struct Summary {
    protocol: &'static str,
    model: &'static str,
    runs_code: bool,
    says: &'static str,
    heading: Option<&'static str>,
    #[serde(skip)]
    pub(super) standing: Option<Standing>,
    pub(super) also_in: Option<&'static str>,
    pub(super) start: Option<(&'static str, &'static str)>,
}

impl Summary {
    /// Describes the subject of the checks of `model` that run no production code.
    pub const fn model(protocol: &'static str, model: &'static str, says: &'static str) -> Self {
        Summary {
            protocol,
            model,
            runs_code: false,
            says,
            heading: None,
            standing: None,
            also_in: None,
            start: None,
        }
    }

    /// Describes the production code that the checks with the model name `model` run.
    pub const fn code(protocol: &'static str, model: &'static str, says: &'static str) -> Self {
        Summary { runs_code: true, ..Summary::model(protocol, model, says) }
    }

    /// Lists the subject under `heading`, instead of "Models" or "Code".
    pub const fn under(self, heading: &'static str) -> Self {
        Summary { heading: Some(heading), ..self }
    }

    /// Labels the subject as code that the product runs. The command line prints it after the models.
    pub const fn shipped(self) -> Self {
        Summary { standing: Some(Standing::Shipped), ..self }
    }

    /// Labels the subject as a library that the product does not run. It is printed after the shipped code.
    pub const fn library(self) -> Self {
        Summary { standing: Some(Standing::Library), ..self }
    }

    pub(super) fn describes(&self, check: &Identity) -> bool {
        self.protocol == check.protocol && self.model == check.model && self.runs_code == check.runs_code
    }

    /// Lists the subject with a second protocol too. The name of that protocol then also selects its checks.
    pub const fn also_in(self, protocol: &'static str) -> Self {
        Summary { also_in: Some(protocol), ..self }
    }

    /// Recommends the trace of `property` in `scope` as the first one to read.
    pub const fn start_at(self, scope: &'static str, property: &'static str) -> Self {
        Summary { start: Some((scope, property)), ..self }
    }
}
