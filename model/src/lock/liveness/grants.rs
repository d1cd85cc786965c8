//! LK-L1: a client that keeps waiting for a native lock gets it, however busy the other clients are.
//!
//! The steps are those of [`Native`], without its limit on requests. Tokens and log positions are reset after each
//! step, so that states repeat. That changes no grant, because a client releases only with its own token.
//!
//! Client 0 is the one that the claim is about. It asks for either share, may repeat its request, and never gives up.
//! The other clients send every request of [`Native::requests`], and their sessions may end.
//!
//! The claim assumes that each holder releases the lock or loses its session, and that a lock-delay ends.

use crate::lock::native::{
    Native,
    action::Action,
    planted,
    state::{Client, Patience, Reply, State, Token},
};
use quorate_spec::words::or_none;
use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec, Violation};
use stateright::Model;

/// The client that never gives up.
const PATIENT: Client = Client(0);

/// A planted livelock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// A new request for a small share overtakes the waiters, so readers can starve a writer.
    Barging,
    /// A waiter that repeats its request moves to the end of the queue.
    Requeued,
}

/// Three clients that use a lock with capacity 2 forever.
#[derive(Clone, Debug)]
pub struct Grants {
    native: Native,
    planted: Option<Defect>,
}

impl Grants {
    /// The model with this planted defect, if any.
    pub fn new(planted: Option<Defect>) -> Self {
        let barging = (planted == Some(Defect::Barging)).then_some(planted::Defect::Barging);
        // `actions` ignores the bound on requests, so its value does not matter.
        Grants { native: Native { planted: barging, ..Native::new(0) }, planted }
    }
}

impl Model for Grants {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        self.native.init_states().into_iter().map(without_tokens).collect()
    }

    /// Lists the requests of the patient client, for one share or the whole lock, and then all requests of
    /// the others.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let patience = Patience::Endless;
        let acquire = |share| Action::Acquire { client: PATIENT, share, patience, is_delayed: false };
        actions.extend([1, self.native.capacity].map(acquire));

        // The patient client never cancels and never loses its session. It only releases.
        for action in self.native.requests(state) {
            let is_offered = client(&action) != Some(PATIENT) || matches!(action, Action::Release { .. });
            if is_offered && !actions.contains(&action) {
                actions.push(action);
            }
        }
    }

    /// A step of [`Native`] with its tokens reset; `None` if it changes nothing.
    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut before = state.clone();
        // The defect forgets the earlier wait, so the repeated request joins the end of the queue.
        if self.planted == Some(Defect::Requeued)
            && let Action::Acquire { client, share, .. } = action
        {
            before.queue.retain(|wait| wait.client != client || wait.share != share);
        }

        let next = without_tokens(self.native.apply(&before, action));
        (next != *state).then_some(next)
    }
}

impl Spec for Grants {
    fn kinds(&self) -> Vec<Kind> {
        self.native.kinds()
    }

    fn kind(&self, action: &Action) -> Kind {
        self.native.kind(action)
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![Fairness::weak("Release").per("client"), Fairness::weak("Elapsed")]
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        client(action).map(|client| client.0.into())
    }

    /// Adds the claims, each with its id and its statement.
    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .leads_to(
                "LK-L1-fair",
                "no starvation: a client that keeps waiting for a lock eventually holds it",
                |_, state| state.standing(PATIENT) == Reply::Waits,
                |_, state| matches!(state.standing(PATIENT), Reply::Holds(_)),
            )
            .because(why_waiting);
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        self.native.actors(init)
    }

    /// The diagram of [`Native`], with the holders and the queue added to its label.
    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        let mut diagram = self.native.picture(before, action, after);
        // Omit the token, which is always 0 here.
        if let Action::Release { .. } = action {
            diagram.label = "releases".to_owned();
        }

        let holders: Vec<String> = after.holders.iter().map(|hold| hold.client.0.to_string()).collect();
        let queue: Vec<String> = after.queue.iter().map(|wait| wait.client.0.to_string()).collect();
        diagram.label += &format!("; holders [{}], queue [{}]", holders.join(", "), queue.join(", "));
        diagram
    }
}

/// The client that the request concerns.
fn client(action: &Action) -> Option<Client> {
    match *action {
        Action::Acquire { client, .. }
        | Action::Release { client, .. }
        | Action::Cancel { client }
        | Action::Close { client }
        | Action::Expire { client } => Some(client),
        Action::Elapsed { .. } => None,
    }
}

/// The state without its log position, its tokens and its last reply.
fn without_tokens(mut state: State) -> State {
    for hold in &mut state.holders {
        hold.token = Token(0);
    }
    State { now: Token(0), reply: None, ..state }
}

/// Explains a violation of LK-L1-fair (a client that keeps waiting for a lock eventually holds it).
fn why_waiting(run: &Violation<Grants>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let when = run.when(|past| past.standing(PATIENT) == Reply::Waits);
    Some(format!(
        "client {} began to wait {when} for {} of the lock's {} shares, and is passed over forever",
        PATIENT.0,
        or_none(state.share(PATIENT)),
        model.native.capacity
    ))
}
