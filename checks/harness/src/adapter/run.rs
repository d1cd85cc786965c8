//! Runs an adapter: as a check in a registry, as a test, or as a program.

use super::{Adapter, State};
use crate::check::{Check, Search};
use crate::engine::{Stop, Symmetry};
use crate::judge::Outcome;
use crate::registry::Registry;
use crate::trace::Form;
use crate::trace::export::RustModel;
use stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;
use std::process::ExitCode;

/// The protocol under which adapted models are registered.
const PROTOCOL: &str = "stateright";

impl<M> Adapter<M>
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + Send + Sync,
{
    /// Checks every property, in place of `checker().spawn_bfs().join().assert_properties()`. Each result in the
    /// outcome has the number of states.
    ///
    /// The search uses one thread. It is cut at [`test::LIMITS`](crate::test::LIMITS), unless
    /// [`limits`](Adapter::limits) sets others.
    ///
    /// # Panics
    /// If a property fails, or a limit leaves one undecided. The message lists the steps of each counterexample, and
    /// the path of a page that shows it.
    pub fn assert_properties(self) -> Outcome {
        crate::test::check(self)
    }

    /// Runs [the command line](crate::cli) for this model, with the arguments of this process. Without arguments, it
    /// runs `check`. Return the result from your `main`.
    pub fn main(self) -> ExitCode {
        crate::cli::main_or(self.registry(), &["check"])
    }

    /// Serves the explorer for this model on `127.0.0.1:port` until the process ends, in place of `checker().serve(…)`.
    /// It ignores the arguments of this process, and returns only if it cannot listen.
    pub fn serve(self, port: u16) -> ExitCode {
        let (registry, port) = (self.registry(), port.to_string());
        let arguments = [registry.program(), "explore", PROTOCOL, "--port", &port];
        ExitCode::from(crate::cli::run(&registry, arguments, &mut std::io::stdout(), false))
    }

    /// The search of this model, under the protocol `stateright`. Use it to expect a violation, with
    /// [`Search::violated`]. Like stateright's checker, the search ends once every property has a counterexample or
    /// an example, and it does not require every kind of action to be taken.
    pub fn search(self) -> Search<Self> {
        let ids: Vec<&str> = self.claims.iter().map(|claim| claim.id()).collect();
        let (name, form, source) = (self.name.clone(), self.form(), self.source());
        let (limits, is_symmetric) = (self.limits, self.representative.is_some());
        let search =
            Search::new(PROTOCOL, &name, self, form).only(&ids).stop(Stop::AllDecided).limits(limits);
        let search = search.scope("default", "").rust(&source.uses, &source.expression);
        if !is_symmetric {
            return search;
        }
        search.symmetric_with(Symmetry { canonical: Self::class, images: |_, _| Vec::new() }, true)
    }

    fn registry(self) -> Registry {
        let mut registry = Registry::new("model", "Checks and explores a stateright model");
        registry.add(self);
        registry
    }

    /// The fingerprint of a state's representative.
    fn class(&self, state: &State<M::State>) -> u128 {
        let representative = self.representative.expect("expected a symmetry");
        self.key(&representative(state))
    }

    fn form(&self) -> Form<Self> {
        let state = |adapter: &Self, state: &State<M::State>| match &adapter.drawing {
            Some(drawing) => (drawing.variables)(state),
            None => (Form::<Self>::debug().state)(adapter, state),
        };
        let named_state = if self.drawing.is_some() { state } else { Form::<Self>::debug().named_state };
        Form { state, named_state, ..Form::debug() }
    }

    /// The source that builds this adapter in an exported test.
    fn source(&self) -> RustModel {
        self.rust.clone().unwrap_or_else(|| {
            let (expression, needed) = match &self.expression {
                Some(expression) => (expression.clone(), "`fn model()`, which returns the stateright model"),
                None => {
                    ("adapter()".to_owned(), "`fn adapter()`, which returns the `Adapter` with its settings")
                }
            };
            RustModel { uses: format!("// Define or import {needed}."), expression }
        })
    }
}

impl<M> From<Adapter<M>> for Check
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Clone + Debug + Send + Sync,
{
    fn from(adapter: Adapter<M>) -> Check {
        adapter.search().into()
    }
}
