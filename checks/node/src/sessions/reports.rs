//! The link between a client's requests and the heartbeats that the clock model counts.

use crate::server::sessions::Event;
use quorate_core::lock::SessionId;
use quorate_flat::Set;
use quorate_machine::NodeId;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Reports {
    /// By server: the sessions with a request of which no leader has heard.
    pub(super) unheard: Set<(NodeId, SessionId)>,
    /// The first of them that a heartbeat has left out.
    pub(super) omitted: Option<(NodeId, SessionId)>,
}

impl Reports {
    pub(super) fn note(&mut self, at: NodeId, event: &Event) {
        match event {
            Event::Used(session) => {
                self.unheard.insert((at, *session));
            }
            Event::Heard { from, session, .. } => {
                self.unheard.remove(&(*from, *session));
            }
            Event::Reported { sessions, connected } => {
                self.unheard.retain(|(server, session)| *server != at || connected.contains(session));

                let omitted = self
                    .unheard
                    .iter()
                    .find(|(server, session)| *server == at && !sessions.contains(session));
                self.omitted = self.omitted.or(omitted.copied());
            }
            _ => {}
        }
    }
}
