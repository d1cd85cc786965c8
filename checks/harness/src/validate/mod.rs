//! Trace validation: checks that a recorded run of a real system is a run of its model.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::validate::Validator;
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let file = tempfile::NamedTempFile::new().unwrap();
//! std::fs::write(&file, r#"{"state": 3}"#).unwrap();
//!
//! // Three steps that were not logged explain the observed state.
//! let kinds = Count.kinds().into_iter().map(|kind| kind.0);
//! quorate::test::validates(&Validator::new(Count).unlogged(kinds), [&file]);
//! ```
//!
//! Each process writes one file, with a JSON object on each line. In the repository, `docs/check/logs.md` describes them.
//!
//! | file | contents |
//! |---|---|
//! | `line.rs`, `recording.rs`, `causality.rs` | read a line; read the files; order their events by cause |
//! | `pattern.rs`, `arguments.rs`, `value.rs` | compare an event with an action and a state |
//! | `rules.rs`, `matcher.rs` | one step of a model, with its claims; the steps that explain an event |
//! | `search.rs`, `nearest.rs` | the search for a run that explains all events; why an event does not fit |
//! | `misnamed.rs`, `reserved.rs` | whether an argument is misnamed; whether a reserved field is |
//! | `garbled.rs` | whether a skipped line is a damaged event |
//! | `independence.rs` | whether other orders of the events need to be tried |
//! | `mapping.rs`, `unlogged.rs` | validation by code that names each event's actions; its unlogged steps |
//! | `reader.rs` | validation by a model that finds the steps of an event itself |
//! | `outcome.rs`, `report.rs`, `bounds.rs`, `trace.rs` | the result; its text; its caveats; its trace for the explorer |

mod arguments;
mod causality;

mod bounds;
mod garbled;
mod independence;
mod line;
mod mapping;
mod matcher;
mod misnamed;
mod nearest;
mod outcome;
mod pattern;
mod reader;
mod recording;
mod report;
mod reserved;
mod rules;
mod search;
mod trace;
mod unlogged;
mod value;

pub use mapping::EventMapping;
#[doc(hidden)]
pub use reader::{Discrepancy, EventReader, Fields, Gaps, is_logged_as};
pub use recording::InputError;
pub use report::{LogVerdict, Unexplained, Validation};
pub use rules::{Objection, Rules, Taken};
pub(crate) use trace::{Rejection, TRACE_KIND, TraceBuilder};
pub use unlogged::UnloggedSteps;

use crate::judge::Waivers;
use crate::trace::Form;
use matcher::{Matcher, Subject};
use outcome::Outcome;
use quorate_spec::Spec;
use recording::Recording;
use std::fmt::Debug;
use std::hash::Hash;
use std::path::Path;
use std::sync::Arc;

/// The default budget is this many states, and [`STATES_PER_EVENT`] more for each event.
const BASE_BUDGET: u64 = 1_000_000;
const STATES_PER_EVENT: u64 = 100;

/// Validates a recording, with the settings of a validator.
type Method = dyn Fn(&Recording, &Validator) -> Result<Outcome, InputError> + Send + Sync;

/// A model, and the settings with which runs are validated against it.
#[derive(Clone)]
#[must_use]
pub struct Validator {
    name: String,
    method: Arc<Method>,
    unlogged: Vec<String>,
    waivers: Waivers,
    budget: Option<u64>,
    reads_every_line: bool,
}

impl Validator {
    /// Matches each event with the actions that `model` lists, by their kind and by the fields that `Debug` shows.
    pub fn new<M>(model: M) -> Self
    where
        M: Spec<State: Clone + Hash + Debug, Action: Clone + Debug> + Send + Sync + 'static,
    {
        Validator::with_form(model, Form::debug())
    }

    pub(crate) fn with_form<M>(model: M, form: Form<M>) -> Self
    where
        M: Spec<State: Clone + Hash, Action: Clone + Debug> + Send + Sync + 'static,
    {
        match model.hooks().own_validator().and_then(|own| own.downcast().ok()) {
            Some(own) => *own,
            None => Validator::searching(Subject { rules: Rules::new(model), form, reader: None }),
        }
    }

    /// Lets `reader` find the steps of each event.
    #[doc(hidden)]
    pub fn with_reader<M>(name: &str, model: M, reader: impl EventReader<M> + 'static) -> Self
    where
        M: Spec<State: Clone + Hash + Debug, Action: Clone + Debug> + Send + Sync + 'static,
    {
        let reads_every_line = reader.reads_every_line();
        let subject =
            Subject { rules: Rules::new(model), form: Form::debug(), reader: Some(Box::new(reader)) };
        Validator { reads_every_line, ..Validator::searching(subject).named(name) }
    }

    fn searching<M>(subject: Subject<M>) -> Self
    where
        M: Spec<State: Clone + Hash, Action: Clone + Debug> + Send + Sync + 'static,
    {
        Validator::of::<M>(Arc::new(move |recording, settings| {
            let matcher = Matcher::new(&subject, recording, &settings.unlogged)?;
            search::validate(&matcher, settings.budget_for(recording), settings.budget.is_some())
        }))
    }

    /// Lets a mapping name the actions of each event. It begins as its `Default`.
    pub fn mapped<M: EventMapping + 'static>() -> Self {
        Validator::of::<M>(Arc::new(|recording, settings| {
            mapping::validate::<M>(recording, &settings.unlogged, settings.budget_for(recording))
        }))
    }

    /// A validator that is named after the type `T`.
    fn of<T>(method: Arc<Method>) -> Self {
        let path = std::any::type_name::<T>().split('<').next().unwrap_or_default();
        let name = path.rsplit("::").next().unwrap_or_default().to_owned();
        Validator {
            name,
            method,
            unlogged: Vec::new(),
            waivers: Waivers::default(),
            budget: None,
            reads_every_line: false,
        }
    }

    pub(crate) fn named(mut self, name: &str) -> Self {
        self.name = name.to_owned();
        self
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Allows any number of steps of these kinds before each event.
    pub fn unlogged(mut self, kinds: impl IntoIterator<Item: Into<String>>) -> Self {
        self.unlogged.extend(kinds.into_iter().map(Into::into));
        self
    }

    /// Declares that these fields of the log mean nothing to the model. A log is otherwise [undecided](LogVerdict::Unknown)
    /// if an unknown field may stand for one that its line lacks: an argument, `action`, `receive` or a part of `state`.
    pub fn extra_fields(mut self, fields: impl IntoIterator<Item: Into<String>>) -> Self {
        self.waivers.add_extra_fields(fields);
        self
    }

    /// Accepts the [gap](crate::judge::Gap) with this name, such as `files` for a file without events, or `lines` for one
    /// with a damaged line. The `reason` is printed with the result.
    pub fn waive(mut self, name: &str, reason: &str) -> Self {
        self.waivers.add(name, reason);
        self
    }

    /// Ends with [`LogVerdict::Unknown`] after so many states. The default is a million, plus 100 for each event.
    ///
    /// With an explicit budget, the search does not give up early, even if the order of events appears not to matter.
    pub fn budget(mut self, states: u64) -> Self {
        self.budget = Some(states);
        self
    }

    /// Validates the run that is recorded in `files`, one for each process.
    ///
    /// # Errors
    /// If a file is unreadable or malformed, if the files hold no event, if two files send the same message id, or if
    /// an unlogged kind is unknown.
    pub fn validate(&self, files: impl IntoIterator<Item: AsRef<Path>>) -> Result<Validation, InputError> {
        let files: Vec<_> = files.into_iter().map(|file| file.as_ref().to_owned()).collect();
        let recording = Recording::read(&files, self.reads_every_line)?;

        let outcome = (self.method)(&recording, self)?;
        Ok(Validation::new(&self.name, &recording, outcome, &self.waivers))
    }

    fn budget_for(&self, recording: &Recording) -> u64 {
        self.budget.unwrap_or(BASE_BUDGET + STATES_PER_EVENT * recording.order.len() as u64)
    }
}
