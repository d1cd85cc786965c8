//! The node refines the clock model. A timer is a session, and a position is a zxid.
//!
//! The mapping never reads the value of a deadline. The model counts the ticks itself, from the timeout in each handshake, so a wrong
//! deadline shows as an early `Propose` or a late `Tick`. Every end of a session that its client has not asked for is an `Expire`.

use super::newly_chosen;
use crate::PROTOCOL;
use crate::disk::Disk;
use crate::history::{History, Observer, Party};
use crate::refine::Layer;
use crate::server::Notice;
use crate::server::sessions::Event;
use crate::sessions::{handshakes::Handshakes, reports::Reports};
use quorate::check::Search;
use quorate::engine::Limits;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate::world::{Member, Observation};
use quorate_core::node::{self, inspect::Preview};
use quorate_machine::NodeId;
use quorate_model::lock::clock::timers::{Action, Entry, Server, State, Timers, scopes};
use quorate_model::{Expectation, Scope};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Clock {
    state: State,
    tick_ms: u32,
    pub(in crate::sessions) reports: Reports,
    pub(in crate::sessions) handshakes: Handshakes,
}

impl Observer for Clock {
    type Model = Timers;

    const NAME: &'static str = "clock";

    fn concerns(seen: &Observation<Party>) -> bool {
        match seen {
            Observation::Published(Member::Server(Notice::Chosen(..) | Notice::Session(_)))
            | Observation::Crashed => true,
            Observation::Published(Member::Server(notice)) => Handshakes::concerns(notice),
            _ => false,
        }
    }

    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Action> {
        let mut actions = match seen {
            Observation::Published(Member::Server(Notice::Session(event))) => {
                self.reports.note(at, event);
                self.of_event(at.0, event)
            }
            Observation::Published(Member::Server(notice)) => {
                self.handshakes.note(notice, &history.log.state);
                match newly_chosen(notice, history) {
                    Some(preview) => self.of_entry(&history.log.state, &preview),
                    None => Vec::new(),
                }
            }
            Observation::Crashed => self.step_down(at.0),
            _ => Vec::new(),
        };

        // Whether anything is left to defer shows only after the tick and its proposals.
        actions.retain(|action| {
            let is_idle = matches!(action, Action::Defer(server) if self.state.due(*server).is_none());
            self.state.record(*action);
            !is_idle
        });
        actions
    }

    fn abstraction(&self, _: &[&(Disk, ())], _: &History) -> State {
        self.state.clone()
    }
}

impl Clock {
    fn of_event(&mut self, server: Server, event: &Event) -> Vec<Action> {
        match event {
            Event::Started(_, tick_ms) => {
                self.tick_ms = *tick_ms;
                self.step_down(server)
            }
            Event::SteppedDown => self.step_down(server),
            Event::TookOver(zxid) => vec![Action::TakeOver(server, zxid.0)],
            Event::Applied(zxid) | Event::Installed(zxid) if self.state.lags(server, zxid.0) => {
                vec![Action::Apply(server, zxid.0)]
            }
            Event::Heard { session, is_timed, .. }
                if *is_timed || self.state.is_timing(server, session.0) =>
            {
                vec![Action::Hear(server, session.0)]
            }
            Event::Queried(session, ms) => vec![Action::Query(server, session.0, (ms / self.tick_ms).into())],
            Event::Ticked { expiring, has_room } => {
                let mut actions = vec![Action::Tick(server)];
                actions.extend(expiring.iter().map(|session| Action::Propose(server, session.0)));
                if !has_room {
                    actions.push(Action::Defer(server));
                }
                actions
            }
            _ => Vec::new(),
        }
    }

    fn step_down(&self, server: Server) -> Vec<Action> {
        if self.state.leads(server) { vec![Action::StepDown(server)] } else { Vec::new() }
    }

    fn of_entry(&self, before: &node::State, preview: &Preview) -> Vec<Action> {
        let after = &preview.state;
        let mut entries = Vec::new();

        if preview.begins_term {
            entries.extend(after.leader().map(|leader| Entry::Lead(leader.0)));
        }
        if after.configuration() != before.configuration() {
            entries.push(Entry::Seal);
        }

        for (id, _) in before.tree().sessions() {
            if before.session(id).is_some() && after.session(id).is_none() {
                entries.push(if preview.closes == Some(id) {
                    Entry::Cancel(id.0)
                } else {
                    Entry::Expire(id.0)
                });
            }
        }
        if let Some(timeout_ms) = preview.timeout_ms {
            for (id, session) in after.tree().sessions() {
                if before.tree().session(id) != Some(session) {
                    entries.push(Entry::Start(id.0, timeout_ms.div_ceil(self.tick_ms).into()));
                }
            }
        }

        entries.into_iter().map(|entry| Action::Order(after.zxid().0, entry)).collect()
    }
}

pub(crate) fn layer() -> Layer {
    Layer::of::<Clock>(|start| Timers::starting_at(start.clone()))
}

/// For nodes in format 2, which ask the leader about silent sessions.
pub(crate) fn layer_with_queries() -> Layer {
    Layer::of::<Clock>(|start| Timers::starting_at(start.clone()).with_queries())
}

/// Adds the searches of the model alone, with and without its planted defects.
#[inline]
pub(crate) fn register_model(registry: &mut Registry) {
    for (function, all) in [("all", scopes::all()), ("planted", scopes::planted())] {
        for (index, Scope { name, says, model, depth, expect }) in all.into_iter().enumerate() {
            let mut search = Search::new(PROTOCOL, "timers", model, Form::serde())
                .scope(name, says)
                .bound("timers", 2)
                .bound("servers", 2)
                .bound("entries", 4)
                .rust(
                    "use quorate_model::lock::clock::timers::scopes;",
                    &format!("scopes::{function}().remove({index}).model"),
                );

            if let [(id, Expectation::Violated { steps })] = expect[..] {
                search = search
                    .planted(name)
                    .only(&[id])
                    .violated(id, steps)
                    .limits(Limits { depth, ..Limits::default() });
            }
            registry.add(search);
        }
    }
}
