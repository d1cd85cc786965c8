//! The recipe for an open set of clients, whose replies arrive late. This is what `quorated` refines.
//!
//! It has the state and the properties of [`Recipe`], and takes that model's steps. It adds what real clients do:
//!
//! | what happens | action |
//! |---|---|
//! | an application begins another attempt to take the lock, as a new client | `Join` |
//! | a client that lost a reply finds its node, in a listing that may be outdated when it arrives | `Find` |
//! | a client stops waiting, and deletes its node | `Withdraw` |
//!
//! A client acts on a reply when it arrives, and its server has moved on by then. So every server but the leader stands for the
//! *view* of one application: the prefix of the log that its replies have shown. A view outlasts connections and leaders, and only
//! grows. That takes the place of `Move` and `Failover`.

use super::action::Action;
use super::state::{Client, Entry, Member, Phase, Server, State};
use super::step::{append, set_phase};
use super::{Recipe, diagram, property};
use crate::guard::require;
use quorate_spec::{
    Actor, Claim, Claims, Diagram, Kind, OfState, OfStep, Reason, Shape, Spec, Trigger, Truth, Violation,
};
use serde::{Deserialize, Serialize};
use stateright::{Model, Property};
use std::fmt;

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum OpenAction {
    /// A step of [`Recipe`].
    Recipe(Action),
    /// A new client appears with this view, which is new or has only finished clients.
    Join(Server),
    /// The client finds its node in its view.
    Find(Client),
    /// The client deletes its node without having held the lock.
    Withdraw(Client),
}

/// The model, with the bounds of a search.
#[derive(Clone)]
pub struct OpenRecipe {
    /// Its `clients` and `servers` are the most that may join.
    recipe: Recipe,
    claims: Vec<Claim<Recipe>>,
}

impl OpenRecipe {
    /// The most clients of a run. Each adds up to two entries to the log, whose indexes are bytes.
    pub const MAX_CLIENTS: u8 = 127;

    /// No client has joined yet. Up to `faults` sessions expire, and as many replies are lost.
    pub fn new(clients: u8, views: u8, faults: u8) -> OpenRecipe {
        let servers = views.saturating_add(1);
        let recipe = Recipe { servers, expiries: faults, losses: faults, ..Recipe::new(clients) };

        let mut claims = Claims::default();
        property::claims(&recipe, &mut claims);
        OpenRecipe { recipe, claims: claims.as_slice().to_vec() }
    }

    /// The model with the widest bounds.
    pub fn widest() -> OpenRecipe {
        OpenRecipe::new(Self::MAX_CLIENTS, Self::MAX_CLIENTS, Self::MAX_CLIENTS)
    }

    fn join(&self, mut state: State, view: Server) -> Option<State> {
        require(state.clients.len() < self.recipe.clients.into())?;
        require(view != state.leader && view.0 < self.recipe.servers)?;
        require(usize::from(view.0) <= state.servers.len())?;

        let mut earlier = state.clients.iter().filter(|member| member.server == view);
        require(earlier.all(|member| matches!(member.phase, Phase::Done | Phase::Lost)))?;

        if usize::from(view.0) == state.servers.len() {
            state.servers.push(0);
        }
        state.clients.push(Member { phase: Phase::Idle, server: view, seen: 0 });
        Some(state)
    }
}

/// The value of a predicate; an error may have a reason.
type Evaluation = Result<(), Option<Reason>>;

/// Each of these evaluates the claim of [`Recipe`] with this index, or its trigger.
impl OpenRecipe {
    /// The reason that the recipe gives for a violation.
    fn reason(run: &Violation<OpenRecipe>, index: usize) -> Option<String> {
        let action = run.step().and_then(|step| match step.event {
            OpenAction::Recipe(action) => Some(action),
            _ => None,
        });

        let states = run.states();
        let reason = run.model.claims[index].reason(&run.in_model(&run.model.recipe, &states, action))?;
        Some(reason.text)
    }

    fn applies(&self, state: &State, index: usize) -> Evaluation {
        require(self.claims[index].premise_at(&self.recipe, state)).ok_or(None)
    }

    fn holds(&self, state: &State, index: usize) -> Evaluation {
        let claim = &self.claims[index];
        match claim.shape() {
            Shape::Sometimes(predicate) => require(predicate.holds(&self.recipe, state)).ok_or(None),
            Shape::Always(predicate) | Shape::AtEnd(predicate) if !predicate.holds(&self.recipe, state) => {
                Err(claim.why(&self.recipe, state))
            }
            _ => Ok(()),
        }
    }

    /// The step claims are about grants and writes, and the added actions are neither.
    fn applies_to(&self, before: &State, action: &OpenAction, after: &State, index: usize) -> Evaluation {
        let OpenAction::Recipe(action) = action else { return Err(None) };
        require(self.claims[index].triggered_by(&self.recipe, before, action, after)).ok_or(None)
    }

    fn holds_over(&self, before: &State, action: &OpenAction, after: &State, index: usize) -> Evaluation {
        let OpenAction::Recipe(action) = action else { return Ok(()) };
        let claim = &self.claims[index];

        match claim.over_step(&self.recipe, before, action, after) {
            Truth::Broken => Err(claim.why_step(&self.recipe, before, action, after)),
            _ => Ok(()),
        }
    }
}

/// The expression that builds the model.
impl fmt::Debug for OpenRecipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Recipe { clients, servers, expiries, .. } = self.recipe;
        write!(f, "OpenRecipe::new({clients}, {}, {expiries})", servers - 1)
    }
}

/// What a client in this phase has done, as a predicate.
fn progress(phase: Phase) -> String {
    match phase {
        Phase::Idle => "has not asked for the lock".to_owned(),
        Phase::Asked(node) => format!("has just created node {}", node.0),
        Phase::Unsure => "got no reply to its create".to_owned(),
        Phase::Queued(node) => format!("is in the queue with node {}", node.0),
        Phase::Waiting { before, .. } => format!("was waiting for node {}", before.0),
        Phase::Holding(_) => "holds the lock".to_owned(),
        Phase::Done => "has left the queue".to_owned(),
        Phase::Lost => "has lost its session".to_owned(),
    }
}

fn find(mut state: State, client: Client) -> Option<State> {
    require(state.clients[usize::from(client.0)].phase == Phase::Unsure)?;
    let (node, _) = state.queue(state.view(client)).find(|(_, owner)| *owner == client)?;

    set_phase(&mut state, client, Phase::Queued(node));
    Some(state)
}

fn withdraw(mut state: State, client: Client) -> Option<State> {
    require(!matches!(state.clients[usize::from(client.0)].phase, Phase::Holding(_)))?;
    let (node, _) = state.queue(state.end()).find(|(_, owner)| *owner == client)?;

    append(&mut state, Entry::Delete(node));
    set_phase(&mut state, client, Phase::Done);
    Some(state)
}

impl Model for OpenRecipe {
    type State = State;
    type Action = OpenAction;

    fn init_states(&self) -> Vec<State> {
        Recipe { clients: 0, servers: 1, ..self.recipe }.init_states()
    }

    fn actions(&self, state: &State, actions: &mut Vec<OpenAction>) {
        let servers = state.servers.len() as u8;
        let mut of_recipe = Vec::new();
        Recipe { servers, ..self.recipe }.possible(state, &mut of_recipe);

        actions.extend(of_recipe.into_iter().map(|action| match action {
            Action::Retry(client) => OpenAction::Find(client),
            other => OpenAction::Recipe(other),
        }));
        actions.extend(state.members().map(|(client, _)| OpenAction::Withdraw(client)));
        actions.extend((1..=servers).map(|view| OpenAction::Join(Server(view))));
    }

    fn next_state(&self, state: &State, action: OpenAction) -> Option<State> {
        match action {
            OpenAction::Recipe(Action::Retry(_) | Action::Move(..) | Action::Failover) => None,
            OpenAction::Recipe(action) => self.recipe.apply(state, action),
            OpenAction::Join(view) => self.join(state.clone(), view),
            OpenAction::Find(client) => find(state.clone(), client),
            OpenAction::Withdraw(client) => withdraw(state.clone(), client),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for OpenRecipe {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        let of_recipe = self.recipe.kinds().into_iter();
        let renamed = of_recipe.map(|kind| if kind == Kind("Retry") { Kind("Find") } else { kind });
        renamed.chain([Kind("Join"), Kind("Withdraw")]).collect()
    }

    fn kind(&self, action: &OpenAction) -> Kind {
        match action {
            OpenAction::Recipe(action) => self.recipe.kind(action),
            OpenAction::Join(_) => Kind("Join"),
            OpenAction::Find(_) => Kind("Find"),
            OpenAction::Withdraw(_) => Kind("Withdraw"),
        }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for (index, claim) in self.claims.iter().enumerate() {
            let holds = OfState::at(index, OpenRecipe::holds);
            let applies = Trigger::State(OfState::at(index, OpenRecipe::applies));

            let (shape, trigger) = match claim.shape() {
                Shape::Always(_) => (Shape::Always(holds), applies),
                Shape::AtEnd(_) => (Shape::AtEnd(holds), applies),
                Shape::Sometimes(_) => (Shape::Sometimes(holds), applies),
                Shape::AlwaysStep(_) => (
                    Shape::AlwaysStep(OfStep::at(index, OpenRecipe::holds_over)),
                    Trigger::Step(OfStep::at(index, OpenRecipe::applies_to)),
                ),
            };
            claims.add(claim.id(), claim.text(), shape).triggered(trigger).stated_at(claim.place());
            if claim.gives_reason() {
                claims.because_at(index, OpenRecipe::reason);
            }
        }
    }

    fn refusal(&self, state: &State, action: &OpenAction) -> Option<String> {
        let OpenAction::Recipe(action) = *action else { return None };
        let (Client(number), fault) = match action {
            Action::Create(client) => (client, "creates a second node"),
            Action::List(client) => {
                (client, "takes the lock or watches a node without having listed the queue")
            }
            Action::Notify(client) => (client, "is woken although its predecessor's node exists"),
            Action::Write(client) => (client, "writes without the newest token"),
            Action::Learn(client) => (client, "reports the end of a session that is open"),
            _ => return None,
        };

        let progress = progress(state.clients.get(usize::from(number))?.phase);
        Some(format!("client {number}, which {progress}, {fault}"))
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        self.recipe.step_files()
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(&self.recipe)
    }

    fn picture(&self, before: &State, action: &OpenAction, after: &State) -> Diagram {
        let (client, label) = match *action {
            OpenAction::Recipe(action) => return diagram::picture(&self.recipe, before, &action, after),
            OpenAction::Join(_) => (Client(after.clients.len().saturating_sub(1) as u8), "wants the lock"),
            OpenAction::Find(client) => (client, "reconnects and finds its node"),
            OpenAction::Withdraw(client) => (client, "stops waiting"),
        };

        let kind = self.kind(action).to_string();
        Diagram { actor: Some(diagram::lane(client)), kind, label: label.to_owned(), ..Diagram::default() }
    }
}
