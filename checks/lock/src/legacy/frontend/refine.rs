//! Servers with their clients refine the model of the lock recipe.

use super::{
    history::History,
    machine::Party,
    scopes::InScope,
    story::{Status, Step, Story, Update},
};
use quorate::{
    refine::{OnWorld, Refinement, Refines, Waiver, Walk},
    world::{Member, Observation, WorldModel, sequencer},
};
use quorate_core::lock::{Zxid, frontend::Write};
use quorate_machine::{Machine, NodeId};
use quorate_model::lock::recipe::{
    Recipe,
    action::Action,
    state::{Client, Entry, Member as Known, Phase, Server, State, Token},
};

/// Servers and clients, with the claim that they refine the model.
pub type Refining = Refinement<OnWorld<RefinesRecipe>>;

/// The refinement mapping to the model `recipe`, for a scope with one server and no cut connections.
#[derive(Clone, Debug)]
pub struct RefinesRecipe {
    recipe: Recipe,
    servers: u16,
}

/// The claim that the clients of `scope` refine the model.
#[inline]
pub fn refining(mut scope: InScope) -> Refining {
    let servers = scope.config.servers;
    let expiries = scope.clients.map_or(0, |(count, _)| count as u8);
    let recipe = Recipe { expiries, ..Recipe::new((scope.replicas - servers) as u8) };
    scope.past = History::with_story;
    Refinement::new(WorldModel::new(scope), OnWorld(RefinesRecipe { recipe, servers }))
}

impl RefinesRecipe {
    #[inline]
    fn client(&self, node: NodeId) -> Client {
        Client((node.0 - self.servers) as u8)
    }

    #[inline]
    fn step(&self, step: Step) -> Option<Action> {
        Some(match step {
            Step::Update(Update::Joined(client)) => Action::Create(self.client(client)),
            Step::Update(Update::Left(client, _)) => Action::Release(self.client(client)),
            Step::Update(Update::Ended(client)) => Action::Expire(self.client(client)),
            Step::Status(client, status) => match status {
                Status::Holds(_) | Status::Waits { .. } => Action::List(self.client(client)),
                Status::Gone(_) => Action::Notify(self.client(client)),
                Status::Over => Action::Learn(self.client(client)),
                Status::Nothing | Status::Joined(_) | Status::Left => return None,
            },
        })
    }
}

/// The model's token for the log entry `zxid`: its position among the entries that change the lock's queue.
#[inline]
fn token(story: &Story, zxid: Zxid) -> Token {
    let index = story.updates.iter().position(|(at, _)| *at == zxid);
    Token(index.map_or(u8::MAX, |index| index as u8))
}

impl Refines for RefinesRecipe {
    type Machine = Party;
    type Ghost = History;
    type Abstract = Recipe;

    #[inline]
    fn specification(&self) -> &Recipe {
        &self.recipe
    }

    #[inline]
    fn abstraction(&self, _: &[&<Party as Machine>::Durable], past: &History) -> State {
        let story = past.story.as_ref().expect("a refinement scope must record the lock's history");
        let entry = |(_, update): &(Zxid, Update)| match *update {
            Update::Joined(client) => Entry::Create(self.client(client)),
            Update::Left(_, node) => Entry::Delete(token(story, node)),
            Update::Ended(client) => Entry::End(self.client(client)),
        };
        let log: Vec<Entry> = story.updates.iter().map(entry).collect();
        let client = |number: u8| {
            let node = NodeId(self.servers + u16::from(number));
            let (status, seen) = story.clients.get(&node).copied().unwrap_or_default();
            let phase = match status {
                Status::Nothing => Phase::Idle,
                Status::Joined(own) => Phase::Asked(token(story, own)),
                Status::Gone(own) => Phase::Queued(token(story, own)),
                Status::Waits { own, before } => {
                    Phase::Waiting { node: token(story, own), before: token(story, before) }
                }
                Status::Holds(own) => Phase::Holding(token(story, own)),
                Status::Left => Phase::Done,
                Status::Over => Phase::Lost,
            };
            Known { phase, server: Server(0), seen: seen as u8 }
        };
        let ended = log.iter().filter(|entry| matches!(entry, Entry::End(_))).count() as u8;
        State {
            servers: vec![log.len() as u8],
            clients: (0..self.recipe.clients).map(client).collect(),
            accepted: None,
            granted: story.granted.map(|zxid| token(story, zxid)),
            leader: Server(0),
            expiries: self.recipe.expiries.saturating_sub(ended),
            losses: 0,
            moves: 0,
            failovers: 0,
            log,
        }
    }

    #[inline]
    fn witness(&self, _: NodeId, seen: &Observation<Party>, past: &History, walk: &mut Walk<'_, Recipe>) {
        let Some(story) = &past.story else { return };
        let step = match seen {
            Observation::Durable(Member::Server(Write::Log(sequencer::Entry::Command {
                command, ..
            }))) => story.written(&past.service, past.index, command),
            Observation::Sent { to, message } => story.sent(&past.service, *to, message),
            Observation::Durable(_)
            | Observation::Published(_)
            | Observation::Requested { .. }
            | Observation::Replied { .. }
            | Observation::Crashed
            | Observation::DiskLost(_)
            | Observation::Restarted => None,
        };
        step.and_then(|step| self.step(step)).into_iter().for_each(|action| walk.take(action));
    }

    #[inline]
    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    #[inline]
    fn waived(&self) -> Vec<Waiver> {
        vec![Waiver {
            kind: quorate_spec::Kind("Write"),
            reason: "no client here writes to a guarded resource",
        }]
    }

    #[inline]
    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        vec![("LK-L1", "the other scopes of the front end claim it of the code")]
    }
}
