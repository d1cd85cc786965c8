//! The scopes of session expiry.

use super::{
    history::History,
    machine::{Server, ServerRequest, Setup, Timer},
    planted::Defect,
    property,
};
use quorate::world::{Scope, World, WorldModel, sequencer};

/// Two servers, one session, two leader terms and three ticks.
#[inline]
pub fn term() -> Scope<Server, History> {
    let setup = Setup { log: sequencer::Config::new(2), timeout: 1, defect: None };
    let mut scope = Scope::new("term", 2, setup).no_other_timers();
    scope.timers = [(Timer::Campaign, 2), (Timer::Tick, 3)].into();
    scope.requests = vec![ServerRequest::Open];
    scope.clients = Some((2, ask));
    scope.ask = Some(label);
    // Disable the dead-message reduction: every message of this log can still have an effect.
    scope.reduced = false;
    scope
}

/// Like [`term`], with one more tick, which more than doubles the size of the search.
#[inline]
pub fn long_term() -> Scope<Server, History> {
    let mut scope = term();
    (scope.name, scope.timers) = ("long-term", [(Timer::Campaign, 2), (Timer::Tick, 4)].into());
    scope
}

/// Three servers that take turns as leader, for random runs.
#[inline]
pub fn wild() -> Scope<Server, History> {
    let mut scope = term();
    (scope.name, scope.replicas, scope.config.log) = ("wild", 3, sequencer::Config::new(3));
    scope.config.timeout = 2;
    scope.timers = [(Timer::Campaign, 6), (Timer::Tick, 60)].into();
    scope.clients = Some((40, ask));
    scope
}

/// The scope [`term`] with a planted defect.
#[inline]
pub fn planted(name: &'static str, defect: Defect) -> Scope<Server, History> {
    let mut scope = term();
    (scope.name, scope.config.defect) = (name, Some(defect));
    scope
}

/// Lists the requests that the client may send next: a heartbeat or a write.
#[inline]
fn ask(_: &World<Server, History>, asks: &mut Vec<ServerRequest>) {
    asks.extend([ServerRequest::Life, ServerRequest::Write]);
}

/// The label of a request in the explorer. It is a verb phrase that completes "the server is asked to ...".
#[inline]
fn label(asked: &ServerRequest) -> String {
    match asked {
        ServerRequest::Open => "open a session".to_owned(),
        ServerRequest::Life => "keep the session alive".to_owned(),
        ServerRequest::Write => "write".to_owned(),
    }
}

/// The model of the servers within `scope`, with its claims.
#[inline]
pub fn model(scope: Scope<Server, History>) -> WorldModel<Server, History> {
    WorldModel::new(scope).claim(property::claims)
}

#[doc(hidden)]
pub use crate::renamed::expiry_scopes::*;
