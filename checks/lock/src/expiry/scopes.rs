//! The bounds of a world of servers with clocks.

use super::{
    history::Past,
    machine::{Asked, Server, Setup, Timer},
    planted::Defect,
    property,
};
use quorate::world::{Scope, World, WorldModel, sequencer};

/// Two servers, one session, two reigns and three ticks.
pub fn reign() -> Scope<Server, Past> {
    let setup = Setup { log: sequencer::Config::new(2), timeout: 1, defect: None };
    let mut scope = Scope::new("reign", 2, setup).no_other_timers();
    scope.timers = [(Timer::Campaign, 2), (Timer::Tick, 3)].into();
    scope.requests = vec![Asked::Open];
    scope.clients = Some((2, ask));
    scope.ask = Some(words);
    // No message of this log is ever dead.
    scope.reduced = false;
    scope
}

/// As [`reign`], with a tick more, which more than doubles it.
pub fn long_reign() -> Scope<Server, Past> {
    let mut scope = reign();
    (scope.name, scope.timers) = ("long-reign", [(Timer::Campaign, 2), (Timer::Tick, 4)].into());
    scope
}

/// Three servers that reign in turn, for random runs.
pub fn wild() -> Scope<Server, Past> {
    let mut scope = reign();
    (scope.name, scope.replicas, scope.config.log) = ("wild", 3, sequencer::Config::new(3));
    scope.config.timeout = 2;
    scope.timers = [(Timer::Campaign, 6), (Timer::Tick, 60)].into();
    scope.clients = Some((40, ask));
    scope
}

/// The same as [`reign`] with a defect.
pub fn planted(name: &'static str, defect: Defect) -> Scope<Server, Past> {
    let mut scope = reign();
    (scope.name, scope.config.defect) = (name, Some(defect));
    scope
}

/// A client that shows that it lives, and writes.
fn ask(_: &World<Server, Past>, asks: &mut Vec<Asked>) {
    asks.extend([Asked::Life, Asked::Write]);
}

/// A request in words, after `is asked to`.
fn words(asked: &Asked) -> String {
    match asked {
        Asked::Open => "open a session".to_owned(),
        Asked::Life => "keep the session alive".to_owned(),
        Asked::Write => "write".to_owned(),
    }
}

/// The servers in their scope, with their claims.
pub fn model(scope: Scope<Server, Past>) -> WorldModel<Server, Past> {
    WorldModel::new(scope).claim(property::claims)
}
