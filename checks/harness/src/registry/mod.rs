//! The registry of checks: protocols, their models, and the expected results.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::registry::Context;
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let mut registry = Registry::new("my-checks", "Models of counters.");
//! let search = Search::new("counting", "count", Count, Form::serde());
//! registry.add(search.scope("eight", "one counter, modulo 8").violated("small", 7));
//! let context = Context { traces: None, ..Context::default() };
//! let found = registry.checks()[0].run(&context, "counting-count");
//! assert_eq!(found.results[0].trace_steps, Some(7));
//! ```
//!
//! [`crate::cli::main`] turns a registry into a command line.
//!
//! `Registry::add` and `test::check` accept a `Search`, `Sampling`, `TimedRuns`, `LockstepTest`, `ProptestCheck`,
//! `Inductive` or `Demonstration`. These are their most common options:
//!
//! | method | meaning |
//! |---|---|
//! | `.scope(name, text)` | Names the scope. Two checks of the same type on the same code need different scope names. |
//! | `.in_tier(Tier::Full)` | Sets the tier. The default is quick. `test::main` runs the tiers up to `QUORATE_TIER`. |
//! | `.planted(id)` | Declares a planted defect, which the check must find. |
//! | `.planted_at(file, text)` | Links the traces to that defect: to the last line of `file` that contains `text`. |
//! | `.violated(id, steps)` | Expects a search to violate this claim in `steps` steps, or in any number with `None`. Name every claim that the defect violates. |
//! | `.only(&[id])` | Makes a search report only these claims and those with an expectation, for example because the defect keeps the others from being triggered. |
//! | `.stop(Stop::FirstViolation)` | Ends a search at its first violation. Use it with `.only`, because the other claims stay undecided. |
//! | `.waive(kind, reason)` | Lets a search pass although it never takes this kind of action. |
//! | `.may_be_cut(reason)` | Lets a search pass if its claims hold in the states before a limit. |
//! | `.uncompared(&[field])` | Tells `--audit` that `Hash` and `Eq` omit these fields on purpose. |
//!
//! # Files
//!
//! | file | contents |
//! |---|---|
//! | `check.rs`, `identity.rs`, `naming.rs` | a check of any kind, its identity, and the setters that all builders share |
//! | `search.rs`, `running.rs` | exhaustive search: its builder, and the code that runs it |
//! | `omitted.rs` | the part of an audit that finds fields that both `Hash` and `Eq` omit |
//! | `sampling.rs`, `proptest_check.rs` | checks by seeded random runs, and by proptest |
//! | `obligations.rs` | the claims and actions that those two require, and those that they excuse |
//! | `induction.rs`, `lockstep_test.rs`, `demonstration.rs` | inductive invariants, lockstep tests, and example runs |
//! | `timed_runs.rs` | checks by timed runs |
//! | `stored_names.rs` | the earlier names of models and scopes in stored traces |
//! | `launcher.rs` | the hook for checks on several processes |
//! | `context.rs` | the settings that all checks of one run share |
//! | `result.rs` | the result of one property in one check, and whether it was expected |
//! | `untraced.rs` | the list of failures that have no trace |
//! | `last_run.rs`, `summary.rs` | the stored results and the descriptions that the explorer's overview shows |
//! | `evidence.rs`, `counts.rs` | how summaries group checks by protocol, and count their properties |
//! | `matrix.rs`, `measurement.rs` | the matrix of evidence, and the figures that benchmarks store for it |
//! | `recorded.rs` | recorded results of source mutants |
//!
//! A registered model is used in two ways. A search needs the model's concrete types for speed. The code that
//! replays, shortens, draws and exports runs does not, so it is compiled once for all models. A *live* model is
//! a type-erased model that this code can execute:
//!
//! | file | contents |
//! |---|---|
//! | `live_model.rs` | `LiveModel`: the operations on a registered model of any type |
//! | `any_live.rs`, `shorten.rs`, `nearest.rs` | `AnyLive`: the only implementation of `LiveModel` |
//! | `untyped.rs` | `Untyped`: the type-erased model on which `AnyLive` is built |
//! | `live.rs` | `Live<M>`: an `AnyLive` together with the typed model, for custom checks |
//! | `lent.rs` | `Lent`: an `AnyLive` for the model of a test |
//! | `stateright.rs` | an adapter that shows any model in stateright's Explorer |
//! | `small_search.rs`, `risk.rs` | searches and random runs from one state, for the explorer |
//! | `falsify.rs` | random runs that find out which claims a defect breaks |

mod after_cut;
mod any_live;
mod check;
mod context;
mod counts;
mod demonstration;
mod evidence;
mod falsify;
mod identity;
mod induction;
mod last_run;
pub(crate) mod launcher;
mod lent;
mod live;
mod live_model;
mod lockstep_test;
mod matrix;
mod measurement;
mod naming;
mod nearest;
mod obligations;
mod omitted;
mod other_programs;
mod proptest_check;
mod recorded;
mod result;
mod risk;
mod running;
mod sampling;
mod search;
mod searched;
mod shorten;
mod small_search;
mod stateright;
mod stored_names;
mod summary;
mod timed_runs;
mod untraced;
mod untyped;

pub(crate) use after_cut::{AfterCut, Beginning};
pub use check::{Check, Outcome, Property};
pub use context::{Context, TRACES};
pub(crate) use counts::Counts;
pub use demonstration::{Demonstration, SelectedRun, find};
pub use identity::Identity;
pub use induction::{FromAnywhere, Inductive};
pub(crate) use last_run::LastRun;
pub(crate) use lent::{Lent, TEST};
pub use live::Live;
pub use live_model::{ClaimInfo, LiveModel, Walk};
pub use lockstep_test::LockstepTest;
pub(crate) use measurement::Measurement;
pub use proptest_check::ProptestCheck;
pub use recorded::Recorded;
pub use result::{Conclusion, Expect, Judgement, PropertyResult};
pub use sampling::Sampling;
pub use search::{Remarks, Search};
pub use small_search::{Edge, Found, Goal, Graph, Node};
pub use summary::Summary;
pub use timed_runs::TimedRuns;
pub use untraced::Untraced;
pub(crate) use untyped::{Action, State, Untyped};

use crate::escape::file_name;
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

    /// Adds a check: a [`Search`], [`Sampling`], [`ProptestCheck`], [`LockstepTest`], [`Inductive`] or [`Demonstration`].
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
