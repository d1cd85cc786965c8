//! The production client shares a lock with the clients of Curator and Kazoo, in every interleaving.
//!
//! The libraries order the queue by different parts of a node's name. So a name can let two clients hold the lock, or
//! make them wait for each other, although each library is correct by itself.

mod folder;
mod ours;
mod theirs;

use crate::PROTOCOL;
use folder::Folder;
use ours::Ours;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate::stateright::Model;
use quorate::trace::Form;
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use theirs::{CURATOR, KAZOO, Theirs};

/// More nodes than this mean that a client queues again without end.
const MAX_NODES: u32 = 20;

/// The clients that each take the lock once.
#[derive(Clone, Debug)]
struct SharedLock {
    /// For each production client, whether one of its replies may be lost.
    ours: &'static [bool],
    theirs: Vec<Theirs>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct State {
    folder: Folder,
    ours: Vec<Ours>,
    theirs: Vec<Theirs>,
}

/// The next step of the client with this index.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
enum Step {
    Ours(usize),
    /// The request takes effect, but the connection breaks before the reply.
    LoseReply(usize),
    Theirs(usize),
}

impl Model for SharedLock {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        let ours = (1..).zip(self.ours).map(|(id, may_lose)| Ours::new(id, *may_lose)).collect();
        vec![State { folder: Folder::default(), ours, theirs: self.theirs.clone() }]
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        if state.folder.created > MAX_NODES {
            return;
        }

        for (index, client) in state.ours.iter().enumerate() {
            steps.push(Step::Ours(index));
            steps.extend(client.can_lose_reply().then_some(Step::LoseReply(index)));
        }
        steps.extend((0..state.theirs.len()).map(Step::Theirs));
    }

    fn next_state(&self, state: &State, step: Step) -> Option<State> {
        let mut next = state.clone();
        match step {
            Step::Ours(index) => next.ours[index].step(&mut next.folder),
            Step::LoseReply(index) => next.ours[index].lose_reply(&mut next.folder),
            Step::Theirs(index) => next.theirs[index] = state.theirs[index].step(&mut next.folder),
        }
        (next != *state).then_some(next)
    }
}

impl Spec for SharedLock {
    fn runs_code(&self) -> bool {
        !self.ours.is_empty()
    }

    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = vec![Kind("Theirs")];
        kinds.extend((!self.ours.is_empty()).then_some(Kind("Ours")));
        kinds.extend(self.ours.contains(&true).then_some(Kind("LoseReply")));
        kinds
    }

    fn kind(&self, step: &Step) -> Kind {
        Kind(match step {
            Step::Ours(_) => "Ours",
            Step::LoseReply(_) => "LoseReply",
            Step::Theirs(_) => "Theirs",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always(
                "one-holder",
                "of the clients of all libraries, at most one holds the lock",
                has_one_holder,
            )
            .at_end("all-served", "the clients of all libraries get their turns", are_all_served);
    }
}

fn has_one_holder(_: &SharedLock, state: &State) -> Result<(), String> {
    let ours = state.ours.iter().filter(|client| client.holds()).count();
    let theirs = state.theirs.iter().filter(|client| matches!(client, Theirs::Holding(_))).count();
    if ours + theirs <= 1 {
        return Ok(());
    }
    Err(format!("{} clients hold the lock, with the queue {:?}", ours + theirs, state.folder.names))
}

/// Every step is progress, so a run without a deadlock ends with an empty queue.
fn are_all_served(_: &SharedLock, state: &State) -> Result<(), String> {
    if state.folder.created > MAX_NODES {
        Err("a client queues again without end".to_owned())
    } else if !state.folder.names.is_empty() {
        Err(format!("the owners of {:?} wait for each other", state.folder.names))
    } else {
        Ok(())
    }
}

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let says = "two of our clients share a lock with two of Curator";
    registry.add(search(&[false, false], vec![CURATOR; 2]).scope("curator", says));

    let says = "our client loses a reply, while it shares a lock with two of Curator";
    registry.add(search(&[true], vec![CURATOR; 2]).scope("curator-lost-reply", says));

    let says = "two of our clients, of which one loses a reply, share a lock with Kazoo";
    registry.add(search(&[true, false], vec![KAZOO]).scope("kazoo", says));

    let says = "Curator and Kazoo do not exclude each other";
    let mixed = search(&[], vec![CURATOR, KAZOO]).kind("demonstration").scope("curator-and-kazoo", says);
    registry.add(mixed.only(&["one-holder"]).violated("one-holder", 4));
}

#[inline]
fn search(ours: &'static [bool], theirs: Vec<Theirs>) -> Search<SharedLock> {
    let clients = (ours.len() + theirs.len()) as u64;
    Search::new(PROTOCOL, "shared-lock", SharedLock { ours, theirs }, Form::serde()).bound("clients", clients)
}
