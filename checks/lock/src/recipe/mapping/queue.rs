//! The lock's queue in the model's terms. It records what happens, whether the model allows it or not.

use quorate::stateright::Model as _;
use quorate_core::lock::{Operation, SessionId, Zxid};
use quorate_core::node::{ClientRequest, ConnectResponse, Message};
use quorate_flat::{Map, Set};
use quorate_machine::NodeId;
use quorate_model::lock::recipe::action::Action;
use quorate_model::lock::recipe::open::{OpenAction, OpenRecipe};
use quorate_model::lock::recipe::state::{Client, Member, Phase, State, Token};

/// Stands for a token or a path that belongs to no node.
pub(super) const NO_NODE: Token = Token(u8::MAX);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Queue {
    pub(super) state: State,
    /// The zxid of each entry of the model's log.
    pub(super) zxids: Vec<Zxid>,
    /// Every node that the queue has had, by path.
    pub(super) nodes: Map<String, Ticket>,
    /// The application of each open session.
    pub(super) owners: Map<SessionId, NodeId>,
    pub(super) applications: Map<NodeId, Application>,
    /// The nodes that an operator has asked to delete.
    pub(super) revoked: Set<Token>,
    /// The actions of the present observation.
    pub(super) actions: Vec<OpenAction>,
}

/// A node of the queue.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Ticket {
    pub(super) token: Token,
    pub(super) client: Client,
    pub(super) session: SessionId,
    pub(super) application: NodeId,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Application {
    /// Its newest attempt.
    pub(super) client: Option<Client>,
    /// The zxid of its last reply.
    pub(super) seen: Zxid,
    pub(super) is_releasing: bool,
}

impl Default for Queue {
    fn default() -> Queue {
        Queue {
            state: OpenRecipe::widest().init_states().remove(0),
            zxids: Vec::new(),
            nodes: Map::new(),
            owners: Map::new(),
            applications: Map::new(),
            revoked: Set::new(),
            actions: Vec::new(),
        }
    }
}

impl Queue {
    pub(super) fn follow_message(&mut self, message: &Message) {
        match message {
            Message::Connected(on, ConnectResponse::Open { session, .. }) => {
                self.owners.insert(*session, on.client);
            }
            Message::Call { on, request: ClientRequest::Write(operation), .. } => {
                if let Operation::Delete { path, .. } = operation.as_ref()
                    && let Some(ticket) = self.nodes.get(path)
                    && !self.applications.contains_key(&on.client)
                {
                    self.revoked.insert(ticket.token);
                }
            }
            _ => {}
        }
    }

    pub(super) fn take(&mut self, action: Action) {
        self.actions.push(OpenAction::Recipe(action));
    }

    pub(super) fn member(&mut self, client: Client) -> &mut Member {
        &mut self.state.clients[usize::from(client.0)]
    }

    /// The application's attempt, unless it is finished.
    pub(super) fn attempt(&self, application: NodeId) -> Option<Client> {
        let client = self.applications.get(&application)?.client?;
        let phase = self.state.clients[usize::from(client.0)].phase;
        (!matches!(phase, Phase::Done | Phase::Lost)).then_some(client)
    }

    /// The model's form of a fencing token.
    pub(super) fn token(&self, zxid: Zxid) -> Token {
        self.zxids.iter().position(|other| *other == zxid).map_or(NO_NODE, |index| Token(index as u8))
    }
}
