//! Time and chance are inputs of a machine, and a machine that gets them elsewhere is detected. Disks may forget.

mod choices;
mod clocks;
mod disks;
mod impure;
mod manual;
mod progress;
mod shell;

use quorate::engine::{Options, Report, search};
use quorate::prelude::*;
use quorate::world::{Renaming, Symmetric};
use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

/// A machine whose handler is its configuration, so that all tests share one compiled world.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Probe {
    id: NodeId,
    value: u64,
    #[serde(skip)]
    handler: Handler,
}

type HandlerFn = fn(&mut Probe, Input<Probe>, &mut Effects<Probe>);

/// A world has only one handler, so all are equal.
#[derive(Clone, Copy, Eq, Debug)]
struct Handler(HandlerFn);

impl PartialEq for Handler {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Hash for Handler {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Machine for Probe {
    type Config = Handler;
    type Message = ();
    type Write = u64;
    type Durable = u64;
    type Request = ();
    type Response = ();
    type Notice = u64;
    type TimerKind = ();

    fn recover(handler: &Handler, id: NodeId, value: &u64) -> Self {
        Probe { id, value: *value, handler: *handler }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        (self.handler.0)(self, input, effects);
    }

    fn persist(value: &mut u64, write: &u64) {
        *value = *write;
    }
}

impl Symmetric for Probe {
    fn rename(&mut self, ids: &Renaming) {
        self.id = ids.of(self.id);
    }
}

/// The notices so far, the latest time on any clock, and the amount by which disks have gone back.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Log {
    notices: Vec<u64>,
    seconds: u64,
    forgotten: u64,
}

impl Ghost<Probe> for Log {
    fn observe(&mut self, _: NodeId, seen: &Observation<Probe>) {
        if let Observation::Published(notice) = seen {
            self.notices.push(*notice);
        }
    }

    fn observe_rollback(&mut self, _: NodeId, before: &u64, after: &u64) {
        self.forgotten += before.saturating_sub(*after);
    }

    fn observe_tick(&mut self, _: NodeId, now: Duration) {
        self.seconds = self.seconds.max(now.as_secs());
    }
}

type Probes = Scope<Probe, Log>;

fn scope(nodes: u16, handler: HandlerFn) -> Scope<Probe, Log> {
    Scope::new("probe", nodes, Handler(handler))
}

fn searched(model: &Probes) -> Report<Probes> {
    search(model, &Options::single())
}

/// Every reachable state. A search, which also interns and caches, must count as many.
fn states(model: &Probes) -> Vec<World<Probe, Log>> {
    let mut seen = Vec::new();
    let mut open = model.init_states();
    while let Some(world) = open.pop() {
        if !seen.contains(&world) {
            open.extend(model.next_states(&world));
            seen.push(world);
        }
    }
    assert_eq!(searched(model).unique_states, seen.len() as u64);
    seen
}

/// Every non-empty sequence of notices that some run publishes, in sorted order, as in `0 | 0 1 | 1`.
fn histories(model: &Probes) -> String {
    let mut all = BTreeSet::new();
    for world in states(model) {
        all.insert(world.ghost().notices.iter().map(u64::to_string).collect::<Vec<_>>().join(" "));
    }
    all.remove("");
    Vec::from_iter(all).join(" | ")
}

#[track_caller]
fn assert_fails(failures: &[String], words: &str) {
    assert!(failures.iter().any(|failure| failure.contains(words)), "expected {words:?} in {failures:?}");
}
