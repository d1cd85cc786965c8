//! Turns a replicated state machine into a model that applies every sequence of commands up to a maximum
//! length.
//!
//! A service on a log is a function of its commands, so it can be searched without a world. [`Sequences`] applies up
//! to [`Sequences::longest`] commands, each chosen from [`Sequences::offer`]. In every state, the claim `snapshot`
//! checks that a snapshot restores to an equal state.
//!
//! ```
//! use quorate::{linear::Ledger, replicated::Sequences};
//! use quorate_spec::Kind;
//!
//! let ledger = Sequences::<Ledger> {
//!     begin: Vec::new(),
//!     offer: |_| vec![1, 2],
//!     longest: 4,
//!     kinds: vec![Kind("add")],
//!     kind: |_| Kind("add"),
//!     claims: |claims| {
//!         claims.always("sum", "the ledger returns the sum before", |_, applied| {
//!             applied.output.is_none_or(|before| before < 8)
//!         });
//!     },
//!     apply: None,
//! };
//! quorate::test::complete(ledger);
//! ```
//!
//! Add a [`crate::refine::Mapping`] to check that every command does what a specification says.

use quorate_machine::Replicated;
use quorate_spec::words::plural;
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use stateright::{Model, Property};
use std::{fmt, hash::Hash};

/// A state machine, and what the last command returned.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(bound = "")]
pub struct Applied<A: Replicated> {
    /// The state machine.
    pub machine: A,
    /// The next log index.
    pub index: u64,
    /// The output of the last command; `None` in the initial state.
    pub output: Option<A::Output>,
}

/// Applies a command at a log index.
pub type ApplyFn<A> = fn(&mut A, u64, &<A as Replicated>::Command) -> <A as Replicated>::Output;

/// A model that applies every sequence of the offered commands.
pub struct Sequences<A: Replicated> {
    /// The commands that are applied to build the initial state.
    pub begin: Vec<A::Command>,
    /// The commands that may come next.
    pub offer: fn(&Applied<A>) -> Vec<A::Command>,
    /// The maximum number of commands in a run, not counting [`Sequences::begin`].
    pub longest: u64,
    /// Every kind of command that is offered.
    pub kinds: Vec<Kind>,
    /// The kind of a command.
    pub kind: fn(&A::Command) -> Kind,
    /// Adds the claims about the state machine.
    pub claims: fn(&mut Claims<Sequences<A>>),
    /// A replacement for [`Replicated::apply`], to plant a defect.
    pub apply: Option<ApplyFn<A>>,
}

impl<A: Replicated> Clone for Sequences<A> {
    fn clone(&self) -> Self {
        Sequences { begin: self.begin.clone(), kinds: self.kinds.clone(), ..*self }
    }
}

impl<A: Replicated> fmt::Debug for Sequences<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sequences").field("longest", &self.longest).finish_non_exhaustive()
    }
}

impl<A: Replicated> Sequences<A> {
    fn next(&self, applied: &Applied<A>, command: &A::Command) -> Applied<A> {
        let mut machine = applied.machine.clone();
        let output = match self.apply {
            Some(apply) => apply(&mut machine, applied.index, command),
            None => machine.apply(applied.index, command),
        };
        Applied { machine, index: applied.index + 1, output: Some(output) }
    }
}

impl<A: Replicated + Hash> Model for Sequences<A> {
    type State = Applied<A>;
    type Action = A::Command;

    fn init_states(&self) -> Vec<Applied<A>> {
        let empty = Applied { machine: A::default(), index: 0, output: None };
        let begun = self.begin.iter().fold(empty, |applied, command| self.next(&applied, command));
        vec![Applied { output: None, ..begun }]
    }

    fn actions(&self, applied: &Applied<A>, actions: &mut Vec<A::Command>) {
        if applied.index < self.begin.len() as u64 + self.longest {
            actions.extend((self.offer)(applied));
        }
    }

    fn next_state(&self, applied: &Applied<A>, command: A::Command) -> Option<Applied<A>> {
        Some(self.next(applied, &command))
    }

    /// Empty: the claims are checked by this crate's engine, not by stateright.
    fn properties(&self) -> Vec<Property<Self>> {
        Vec::new()
    }
}

impl<A: Replicated> Spec for Sequences<A> {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        self.kinds.clone()
    }

    fn kind(&self, command: &A::Command) -> Kind {
        (self.kind)(command)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("snapshot", "restoring the chunks of a snapshot gives the original state", is_restored);
        (self.claims)(claims);
    }
}

fn is_restored<A: Replicated>(_: &Sequences<A>, applied: &Applied<A>) -> Result<(), String> {
    let view = applied.machine.view();
    let chunks: Vec<A::Chunk> = (0..A::chunks(&view)).map(|at| A::chunk(&view, at)).collect();
    let fault = match A::restore(&chunks) {
        Some(restored) if restored == applied.machine => return Ok(()),
        Some(_) => "is restored as a different state",
        None => "cannot be restored",
    };
    Err(format!("the snapshot at index {}, of {}, {fault}", applied.index, plural(chunks.len(), "chunk")))
}
