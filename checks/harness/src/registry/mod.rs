//! The list of a program's checks, with what introduces them and sums them up.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let mut registry = Registry::new("my-checks", "Models of counters.");
//! let search = Search::new("counting", "count", Count, Form::serde());
//! registry.add(search.scope("eight", "one counter, modulo 8").violated("small", 7));
//! assert_eq!(registry.checks()[0].identity().scope, "eight");
//! ```
//!
//! [`cli::main`](crate::cli::main) turns a registry into a command line, and [`test::main`](crate::test::main) into
//! tests. [The module `check`](crate::check) has the kinds of check and their options.
//!
//! # Files
//!
//! | file | contents |
//! |---|---|
//! | `stored_names.rs` | the earlier names of models and scopes in stored traces |
//! | `launcher.rs` | the hook for checks on several processes |
//! | `last_run.rs`, `other_programs.rs`, `summary.rs` | the stored results and the descriptions that the explorer's overview shows |
//! | `grouping.rs`, `counts.rs` | how summaries group checks by protocol, and count their properties |
//! | `matrix.rs`, `measurement.rs` | the matrix of evidence, and the figures that benchmarks store for it |
//! | `recorded.rs` | recorded results of source mutants |

mod counts;
mod grouping;
mod last_run;
pub(crate) mod launcher;
mod matrix;
mod measurement;
mod other_programs;
mod recorded;
mod stored_names;
mod summary;

pub use crate::check::{Check, Search, TimedRuns};
pub(crate) use counts::Counts;
pub(crate) use last_run::LastRun;
pub(crate) use measurement::Measurement;
pub use recorded::Recorded;
pub use summary::Summary;

use crate::check::LiveModel;
use crate::escape::file_name;
use crate::judge::Identity;
use crate::trace::{CheckInfo, digest};
use crate::validate::Validator;
use std::sync::Arc;
use stored_names::Part;

/// A registered protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Protocol {
    /// Its name.
    pub name: String,
    /// The protocol in one sentence.
    pub says: String,
}

/// A few words on what a model is.
struct Description {
    protocol: String,
    model: String,
    text: String,
}

/// A row of the summary of `check` that stands for several models.
struct SharedRow {
    protocol: String,
    models: Vec<String>,
    name: String,
}

/// All checks of a program.
pub struct Registry {
    program: &'static str,
    about: &'static str,
    pub(crate) version: &'static str,
    protocols: Vec<Protocol>,
    checks: Vec<Check>,
    recorded: Vec<Recorded>,
    descriptions: Vec<Description>,
    shared_rows: Vec<SharedRow>,
    summaries: Vec<Summary>,
    pub(crate) matrix: Vec<matrix::Cell>,
    omitted: Vec<String>,
    pub(crate) folds_delegated: bool,
    pub(crate) validators: Vec<Validator>,
    /// The command that runs the checks, if this is a test program, which has no `check`.
    pub(crate) test_command: Option<String>,
    launcher: Option<&'static dyn launcher::Launcher>,
}

impl Registry {
    /// An empty registry for the program with this name.
    pub fn new(program: &'static str, about: &'static str) -> Self {
        Registry {
            program,
            about,
            version: env!("CARGO_PKG_VERSION"),
            protocols: Vec::new(),
            checks: Vec::new(),
            recorded: Vec::new(),
            descriptions: Vec::new(),
            shared_rows: Vec::new(),
            summaries: Vec::new(),
            matrix: Vec::new(),
            omitted: Vec::new(),
            folds_delegated: false,
            validators: Vec::new(),
            test_command: None,
            launcher: None,
        }
    }

    /// Sets the text that `--version` prints after the program's name. The default is the version of the harness.
    pub fn set_version(&mut self, version: &'static str) -> &mut Self {
        self.version = version;
        self
    }

    /// Adds a protocol, or replaces its description.
    pub fn protocol(&mut self, name: &str, says: &str) -> &mut Self {
        let protocol = Protocol { name: name.to_owned(), says: says.to_owned() };
        match self.protocols.iter_mut().find(|known| known.name == name) {
            Some(known) => *known = protocol,
            None => self.protocols.push(protocol),
        }
        self
    }

    /// Says in a few words what `model` of `protocol` is. The summary of `check` prints them in the model's row.
    pub fn describe(&mut self, protocol: &str, model: &str, text: &str) -> &mut Self {
        let description =
            Description { protocol: protocol.to_owned(), model: model.to_owned(), text: text.to_owned() };
        self.descriptions.push(description);
        self
    }

    /// The latest text that [`Registry::describe`] was given for this model.
    pub fn description(&self, protocol: &str, model: &str) -> Option<&str> {
        let found =
            self.descriptions.iter().rfind(|known| known.protocol == protocol && known.model == model);
        found.map(|description| description.text.as_str())
    }

    /// Sums up these `models` of `protocol` in one row of the summary of `check`, after all protocols. The row's `name`
    /// takes the place of the model in [`Registry::describe`].
    pub fn share_row(&mut self, protocol: &str, models: &[&str], name: &str) -> &mut Self {
        let models = models.iter().map(|model| (*model).to_owned()).collect();
        self.shared_rows.push(SharedRow { protocol: protocol.to_owned(), models, name: name.to_owned() });
        self
    }

    /// The name of the row that `check` shares with other models, if it does.
    pub(crate) fn shared_row(&self, check: &Check) -> Option<&str> {
        let Identity { protocol, model, .. } = &check.identity;
        let row = self.shared_rows.iter().find(|row| row.protocol == *protocol && row.models.contains(model));
        row.map(|row| row.name.as_str())
    }

    /// Makes the summary of [`test::main`](crate::test::main) count in one line what the checks delegate: claims that
    /// they need not trigger, properties that they leave to another check of this registry, and the checks of higher
    /// tiers. `--show-output` lists them. All other caveats are still printed.
    pub fn fold_delegated(&mut self) -> &mut Self {
        self.folds_delegated = true;
        self
    }

    /// Introduces models and production code in the explorer's overview, which lists them in this order. A subject
    /// without checks is shown as not run.
    pub fn summarise(&mut self, summaries: impl IntoIterator<Item = Summary>) -> &mut Self {
        self.summaries.extend(summaries);
        self
    }

    pub(crate) fn summaries(&self) -> &[Summary] {
        &self.summaries
    }

    /// Adds a check of [any kind](crate::check).
    ///
    /// # Panics
    /// If a check with the same protocol, kind, model and scope exists; if the check does not name its protocol and
    /// model; if one of its properties has no id, or the same id as another.
    pub fn add(&mut self, check: impl Into<Check>) -> &mut Self {
        self.add_check(check.into())
    }

    fn add_check(&mut self, check: Check) -> &mut Self {
        let Identity { protocol, kind, model, scope, .. } = &check.identity;
        let known = self.checks.iter().any(|other| other.identity.is(protocol, kind, model, scope));
        assert!(
            !known,
            "{protocol} {model} {kind} {scope} is registered twice: give each check its own `.scope(name, says)`"
        );
        let named = !protocol.trim().is_empty() && !model.trim().is_empty();
        assert!(named, "a check needs a protocol name and a model name, got {:?}", check.identity);
        for (index, property) in check.properties.iter().enumerate() {
            let id = &property.id;
            assert!(
                !id.trim().is_empty(),
                "{protocol} {model} {kind} {scope}: a property needs an id, got {property:?}"
            );
            let twin = check.properties[..index].iter().find(|other| other.id == *id);
            assert!(twin.is_none(), "{protocol} {model} {kind} {scope}: two properties are named {id:?}");
        }
        if !self.protocols.iter().any(|known| known.name == *protocol) {
            self.protocols.push(Protocol { name: protocol.clone(), says: String::new() });
        }
        self.checks.push(check);
        self
    }

    /// Offers `validator` as `validate --model NAME`. The model of a check is offered without this.
    pub fn validator(&mut self, name: &str, validator: Validator) -> &mut Self {
        self.validators.push(validator.named(name));
        self
    }

    /// Adds the recorded results of source mutants to the table of defects.
    pub fn record(&mut self, recorded: impl IntoIterator<Item = Recorded>) -> &mut Self {
        self.recorded.extend(recorded);
        self
    }

    /// Declares a group of `checks` that this program does not contain, and the `command` that runs them. The
    /// `check` command prints both under "Not run:".
    pub fn omits(&mut self, checks: &str, command: &str) -> &mut Self {
        self.omitted.push(format!("{checks}: `{command}`"));
        self
    }

    /// The lines that [`Registry::omits`] has added.
    pub(crate) fn omitted(&self) -> &[String] {
        &self.omitted
    }

    /// The recorded source mutants, in order.
    pub fn recorded(&self) -> &[Recorded] {
        &self.recorded
    }

    /// The program's name as it appears in printed commands. If the program was started by a path, this is that
    /// path.
    pub fn program(&self) -> &'static str {
        self.program
    }

    /// Records the path by which the program was started, so that printed commands can be pasted into a shell. A
    /// path with whitespace would need quoting, so the plain name is kept in that case.
    pub(crate) fn started_as(&mut self, path: &std::path::Path) {
        if path.display().to_string().contains(char::is_whitespace) {
            return;
        }
        if path.components().count() > 1 || path.file_stem().is_some_and(|stem| stem != self.program) {
            let here = std::env::current_dir().unwrap_or_default();
            let short = path.strip_prefix(here).unwrap_or(path);
            let prefix = if short.components().count() == 1 && path.is_absolute() { "./" } else { "" };
            // This runs once per process, so the leak is bounded.
            self.program = Box::leak(format!("{prefix}{}", short.display()).into_boxed_str());
        }
    }

    /// The description of the program.
    pub fn about(&self) -> &'static str {
        self.about
    }

    /// The protocols, in order.
    pub fn protocols(&self) -> &[Protocol] {
        &self.protocols
    }

    /// The checks, in order.
    pub fn checks(&self) -> &[Check] {
        &self.checks
    }

    /// The prefix for the names of a check's files: its protocol and model, plus further names if needed for
    /// uniqueness.
    pub fn stem(&self, check: &Check) -> String {
        let stem = self.short_stem(check);
        let is_other = |other: &&Check| other.identity != check.identity;
        if self.checks.iter().filter(is_other).all(|other| self.short_stem(other) != stem) {
            return stem;
        }
        // The joined names are ambiguous: (`a-b`, `c`) and (`a`, `b-c`) both give `a-b-c`. Append a hash.
        let Identity { protocol, kind, model, scope, .. } = &check.identity;
        file_name(&[&stem, &digest(&format!("{protocol:?} {kind:?} {model:?} {scope:?}"))[..8]])
    }

    fn short_stem(&self, check: &Check) -> String {
        let own = &check.identity;
        let like =
            |other: &&Check| other.identity.protocol == own.protocol && other.identity.model == own.model;
        let others: Vec<&Check> = self.checks.iter().filter(like).collect();
        let mut parts = vec![own.protocol.as_str(), &own.model];
        if own.kind != "exhaustive" {
            parts.push(&own.kind);
        }
        if others.iter().filter(|other| other.identity.kind == own.kind).count() > 1 {
            parts.push(&own.scope);
        }
        file_name(&parts)
    }

    /// Whether some check has stored its results beside the folder `traces`.
    pub(crate) fn has_results(&self, traces: &std::path::Path) -> bool {
        let stored = LastRun::load_all(traces);
        self.checks.iter().any(|check| stored.iter().any(|run| run.name == check.identity.full_name()))
    }

    /// The models that can be explored, in order.
    pub fn models(&self) -> impl Iterator<Item = &Arc<dyn LiveModel>> {
        self.checks.iter().filter_map(Check::live)
    }

    /// The registered model that can replay a trace with the origin `about`.
    pub fn model_of(&self, about: &CheckInfo) -> Option<&Arc<dyn LiveModel>> {
        let CheckInfo { protocol, kind, model, scope, .. } = about;
        let named =
            |model, scope| self.models().find(|live| live.identity().is(protocol, kind, model, scope));
        // Another program may use one of the earlier names for a check of its own.
        named(model, scope).or_else(|| {
            let model = stored_names::current(protocol, Part::Model, model);
            named(model, stored_names::current(protocol, Part::Scope, scope))
        })
    }

    /// Looks up a model by a short or full name: `naive-n1`, `paxos/naive-n3/one-crash` or
    /// `paxos/exhaustive/naive-n3/one-crash`. A protocol's name selects its first model. If several models
    /// match, returns the first.
    pub fn model_named(&self, name: &str) -> Option<&Arc<dyn LiveModel>> {
        let fits = |live: &&Arc<dyn LiveModel>| {
            let Identity { protocol, kind, model, scope, .. } = live.identity();
            let names = [
                model.clone(),
                format!("{protocol}/{model}"),
                format!("{protocol}/{model}/{scope}"),
                format!("{protocol}/{kind}/{model}/{scope}"),
            ];
            names.iter().any(|known| known == name)
        };
        self.models().find(fits).or_else(|| self.models().find(|live| live.identity().protocol == name))
    }
}
