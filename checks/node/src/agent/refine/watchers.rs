//! Blocking queries refine `watchers`. Each watch is an instance of the model: its query is the list, its server the replica, and the log
//! has the changes of its result since it began. The mapping compares results, so it also finds a change that raises no index.

use super::event::{self, Event};
use super::family::{Family, Instances, Move, Part, Recorder};
use crate::agent::replies::Replies;
use crate::disk::Disk;
use crate::history::{History, Observer, Party};
use crate::server::shell::{Step, Stimulus};
use quorate::world::Observation;
use quorate_core::catalog::{Name, Query};
use quorate_core::node::{CatalogReply, CatalogRequest};
use quorate_machine::{Connection, NodeId, Replicated};
use quorate_model::balance::queries::Queries;
use quorate_model::balance::queries::action::Action;
use quorate_model::balance::queries::state::{Call, Index, LISTS, Replica, State, Watcher};
use quorate_spec::{Kind, Spec};
use std::collections::BTreeMap;

const LOOK: Action = Action::Look { watcher: 0 };
const HEAR: Action = Action::Hear { watcher: 0 };
const LEAVE: Action = Action::Leave { watcher: 0 };

fn model() -> Queries {
    Queries { replicas: 1, ..Queries::new(1, 1) }
}

impl Part for Queries {
    const KINDS: &[&str] = &["Append", "Apply", "Install", "Ask", "Look", "Hear", "Leave"];

    fn kind_of(action: &Action) -> Kind {
        model().kind(action)
    }

    fn why_refused(&self, _: &State, action: &Action) -> Option<String> {
        (*action == HEAR).then(|| "it is answered without a newer result (RB-S17-watch)".to_owned())
    }

    fn why_different(&self, expected: &State, found: &State) -> Option<String> {
        (expected != found).then(|| "it waits, although its server has a newer result (RB-L5)".to_owned())
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Watch {
    name: Name,
    query: Query,
    /// The query's index when the watch began.
    index: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::agent) struct Watches {
    recorder: Recorder<Queries>,
    waiting: BTreeMap<(NodeId, Connection), Watch>,
    pub(in crate::agent) replies: Replies,
}

impl Observer for Watches {
    type Model = Family<Queries>;

    const NAME: &'static str = "watchers";

    fn concerns(seen: &Observation<Party>) -> bool {
        event::concerns(seen)
    }

    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Move<Queries>> {
        match event::event(seen, history) {
            Some(Event::Step(step)) => {
                self.replies.follow(at, step, &history.log.values);
                self.step(at, step);
            }
            Some(Event::Crash) => {
                self.replies.crash(at);
                for (_, watch) in self.waiting.extract_if(.., |(server, _), _| *server == at) {
                    self.recorder.end(&watch.name, LEAVE);
                }
            }
            _ => {}
        }
        std::mem::take(&mut self.recorder.moves)
    }

    fn abstraction(&self, _: &[&(Disk, ())], _: &History) -> Instances<Queries> {
        self.recorder.instances.clone()
    }
}

impl Watches {
    fn step(&mut self, server: NodeId, step: &Step) {
        if let Stimulus::Request(on, CatalogRequest::Watch(query, _, seen)) = &step.stimulus {
            let name = format!("the watch {on} of {query:?} at server {server}").into();
            let watch = Watch { name, query: query.clone(), index: step.versions[0].catalog.index(query) };
            watch.ask(*seen, &mut self.recorder);
            self.waiting.insert((server, *on), watch);
        }

        self.waiting.retain(|(at, on), watch| *at != server || watch.follow(*on, step, &mut self.recorder));
    }
}

impl Watch {
    fn ask(&self, seen: u64, recorder: &mut Recorder<Queries>) {
        let known = if seen < self.index { Index(0) } else { Index::FIRST };
        let state = State {
            log: Vec::new(),
            replicas: vec![Replica { applied: 0, indices: [Index::FIRST; LISTS] }],
            watchers: vec![Watcher { known, call: Call::Idle }],
        };

        recorder.begin(&self.name, model(), state);
        recorder.take(&self.name, Action::Ask { watcher: 0, replica: 0 });
        recorder.take(&self.name, LOOK);
    }

    /// Maps a step of its server. Returns whether the watch still waits.
    fn follow(&self, on: Connection, step: &Step, recorder: &mut Recorder<Queries>) -> bool {
        let Watch { name, query, index } = self;
        let reply = step.replies.iter().find(|(to, _)| *to == on).map(|(_, reply)| reply);

        // An index can rise without a change of the result. The node may then answer, but need not.
        let change = step.versions[1..].iter().find(|version| match reply {
            Some(CatalogReply::Found(answered, _)) => {
                answered > index && version.catalog.index(query) == *answered
            }
            _ => version.catalog.query(query) != step.versions[0].catalog.query(query),
        });
        if let Some(version) = change {
            let install = Action::Install { replica: 0, length: 1 };
            recorder.take(name, Action::Append { changes: [true, false] });
            recorder.take(name, if version.is_snapshot { install } else { Action::Apply { replica: 0 } });
            recorder.take(name, LOOK);
        }

        match reply {
            Some(CatalogReply::Found(..)) => recorder.end(name, HEAR),
            None if step.stimulus != Stimulus::Cancel(on) => {
                recorder.state(name).watchers[0].call = Call::Waiting(0);
                return true;
            }
            _ => recorder.end(name, LEAVE),
        }
        false
    }
}
