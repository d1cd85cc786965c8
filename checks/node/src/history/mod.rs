//! The history of a world, built from the announcements of its servers.
//!
//! A request counts as made when its server receives it, and a reply as seen when its server sends it. No client can observe a stricter
//! order than that.

mod agents;
mod changes;
mod clocks;
mod connections;
mod log;
mod observers;
mod verdicts;

pub(crate) use agents::{Agents, Pending};
pub(crate) use changes::Changes;
pub use connections::is_out_of_room;
pub use observers::{Observer, StateOf};
pub use verdicts::{Mechanism, Rule};

use crate::client::Client;
use crate::disk::ample;
use crate::server::{Notice, Server};
use clocks::Clocks;
use connections::Connections;
use log::Log;
use observers::AnyObserver;
use quorate::world::{Ghost, Member, Observation, Shared};
use quorate_core::lock::SessionId;
use quorate_core::node::{Request, Write};
use quorate_core::paxos::{self, Slot};
use quorate_flat::Set;
use quorate_machine::NodeId;
use serde::Serialize;
use std::sync::Arc;
use verdicts::Verdicts;

/// A server or a client.
pub type Party = Member<Server, Client>;

/// The history.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct History {
    pub log: Shared<Log>,
    pub(crate) connections: Connections,
    /// The sessions whose expiry some server has executed.
    pub(crate) expired: Set<SessionId>,
    /// `None` in a scope that assumes nothing about clocks.
    pub(crate) clocks: Option<Clocks>,
    /// `None` in a scope without the catalog.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) agents: Option<Box<Agents>>,
    /// `None` in a scope with a fixed membership.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) changes: Option<Box<Changes>>,
    /// One for each model that the scope refines. Traces show the models' states instead.
    #[serde(skip)]
    observers: Vec<Arc<dyn AnyObserver>>,
    pub verdicts: Verdicts,
}

impl Default for History {
    fn default() -> History {
        History {
            log: Shared::new(Log::default()),
            connections: Connections::default(),
            expired: Set::new(),
            clocks: None,
            agents: None,
            changes: None,
            observers: Vec::new(),
            verdicts: Verdicts::default(),
        }
    }
}

impl History {
    /// An empty history that also measures the drift of the clocks.
    pub fn with_clocks() -> History {
        History { clocks: Some(Clocks::default()), ..History::default() }
    }

    /// An empty history that also follows the catalog.
    pub(crate) fn with_agents() -> History {
        History { agents: Some(Box::default()), ..History::default() }
    }

    /// This history, which also follows the membership.
    pub fn and_changes(self) -> History {
        History { changes: Some(Box::default()), ..self }
    }

    pub fn changes(&self) -> &Changes {
        self.changes.as_ref().expect("the scope follows the membership")
    }

    fn note(&mut self, server: NodeId, notice: &Notice) {
        if let Some(changes) = &mut self.changes {
            changes.note(server, notice, &mut self.verdicts);
        }
        if let Some(agents) = &mut self.agents {
            agents.note(server, notice, &mut self.verdicts);
        }
        match notice {
            Notice::Received(message) => self.connections.receive(server, message),
            Notice::Answered(message) => self.connections.answer(message, &self.log, &mut self.verdicts),
            Notice::Chosen(first, values) => {
                for (slot, value) in (first.0..).map(Slot).zip(values) {
                    if slot == self.log.end() {
                        let mut log = Log::clone(&self.log);
                        if let Some(write) = log.append(value, &mut self.verdicts) {
                            self.connections.take_effect(write, &mut self.verdicts);
                        }
                        if let Some(agents) = &mut self.agents {
                            agents.execute(
                                value,
                                self.log.state.catalog(),
                                log.state.catalog(),
                                &mut self.verdicts,
                            );
                        }
                        if let (Some(changes), Some(next)) = (&mut self.changes, log.state.membership())
                            && next.version() == log.state.zxid()
                        {
                            changes.begin(next, &mut self.verdicts);
                        }
                        self.log = Shared::new(log);
                    }
                    let why = || format!("server {server} has another value in slot {slot}");
                    self.verdicts.judge(Rule::Agreement, self.log.value(slot) == Some(value), why);
                }
            }
            Notice::Executed(upto, digest) => {
                let why = || format!("server {server} has another state after {upto} slots");
                self.verdicts.judge(Rule::Agreement, self.log.digest_at(*upto) == Some(*digest), why);
            }
            Notice::Agent(_) => {}
            Notice::Installed => self.verdicts.note(Mechanism::Install),
            Notice::Expired(session) => {
                self.expired.insert(*session);
                self.verdicts.note(Mechanism::Expiry);
            }
            Notice::Tick => self.clocks.iter_mut().for_each(|clocks| clocks.tick(server)),
            Notice::Earlier(server, notice) => {
                self.update_observers(
                    *server,
                    &Observation::Published(Member::Server(Notice::clone(notice))),
                );
                self.note(*server, notice);
            }
            Notice::Supports(_) | Notice::Probe(_) | Notice::Session(_) => {}
        }
    }
}

impl Ghost<Party> for History {
    fn observe(&mut self, at: NodeId, seen: &Observation<Party>) {
        self.update_observers(at, seen);
        if let (Some(agents), Observation::Durable(write)) = (&mut self.agents, seen)
            && agents.first_writer.is_none()
            && format!("{write:?}").contains("Catalog(")
        {
            agents.first_writer = Some(at);
        }
        match seen {
            Observation::Published(Member::Server(notice)) => self.note(at, notice),
            Observation::Durable(Member::Server(Write::Checkpoint(_))) => {
                self.verdicts.note(Mechanism::Checkpoint)
            }
            Observation::Durable(Member::Server(Write::Log(paxos::Write::Accept { values, .. })))
                if values.len() > 1 =>
            {
                self.verdicts.note(Mechanism::Batch);
            }
            Observation::DiskLost(_) => self.changes.iter_mut().for_each(|changes| changes.wipe(at)),
            Observation::Requested { request: Member::Server(Request::DiskSpace(space)), .. } => {
                self.connections.may_lack_room |= *space != ample();
            }
            Observation::Crashed => self.connections.crash(at),
            _ => return,
        }
        if let Some(clocks) = &mut self.clocks {
            clocks.excuse(|server| !self.connections.has_client(server));
        }
    }
}
