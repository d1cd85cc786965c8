//! The claims about the lock recipe. The main ones are mutual exclusion and fencing.
//!
//! `claims` gives each its id and sentence. A claim's `when` must occur in some run, so that the claim cannot hold
//! vacuously.

mod reason;

use super::Recipe;
use super::action::Action;
use super::state::{Client, Entry, Phase, State, Token};
use quorate_spec::{Claims, Reason};

/// LK-S1: at most one client with an open session holds the lock (ZooKeeper's recipes, *Locks*). A client
/// whose session has ended may still believe that it holds the lock; see [`two_believe`].
pub fn mutual_exclusion(_: &Recipe, state: &State) -> Result<(), Reason> {
    let holders = || state.believers().filter(|(client, _)| !state.has_ended(*client, state.end()));
    if holders().count() <= 1 {
        return Ok(());
    }

    // Point at the holders in the state. `reason::mutual_exclusion` supplies the text.
    let mut reason = Reason::default();
    for (client, _) in holders() {
        reason = reason.rests_on(format!("clients.{}.phase", client.0));
    }
    Err(reason)
}

/// LK-S2: the tokens of the writes that the guarded resource accepts never decrease. Sources: Kleppmann, *How
/// to do distributed locking* (2016); Burrows, *The Chubby lock service* (OSDI'06) §2.4.
pub fn fenced_writes(_: &Recipe, before: &State, _: &Action, after: &State) -> bool {
    before.accepted <= after.accepted
}

/// Adds the claims that apply to the configured model.
pub(super) fn claims(model: &Recipe, claims: &mut Claims<Recipe>) {
    claims
        .always(
            "LK-S1",
            "mutual exclusion: of the clients that hold the lock, at most one has an open session",
            mutual_exclusion,
        )
        .because(reason::mutual_exclusion)
        .when(a_client_holds)
        .always_step(
            "LK-S2",
            "fencing: the tokens of the writes that the guarded resource accepts never decrease",
            fenced_writes,
        )
        .because(reason::fenced_writes)
        .when_step(a_holder_writes)
        .always_step(
            "LK-S3",
            "monotonic tokens: a later grant to an open session has a greater fencing token",
            tokens_grow,
        )
        .because(reason::tokens_grow)
        .when_step(a_session_is_granted_the_lock)
        .always_step(
            "LK-S4",
            "the holder owns a node: the node exists when the lock is granted",
            holder_has_node,
        )
        .because(reason::holder_has_node)
        .when_step(the_lock_is_granted)
        .always("LK-S7", "no orphan: a client has at most one node, and none once it is done", no_orphan)
        .because(reason::no_orphan)
        .when(a_client_is_queued)
        .at_end(
            "LK-L1",
            "a free lock is granted: at the end of a run, no client is waiting for a free lock",
            granted_in_the_end,
        )
        .sometimes("LK-R1", "the lock is handed over from one client to another", handed_over);

    // A herd needs a holder and two waiters.
    if model.clients > 2 {
        claims
            .always("LK-S14", "no herd effect: no two live clients watch the same node", no_herd)
            .because(reason::no_herd)
            .when(two_live_clients_wait);
    }
    fault_claims(model, claims);
}

/// Adds the claims about the faults that the model allows.
fn fault_claims(model: &Recipe, claims: &mut Claims<Recipe>) {
    if model.expiries > 0 {
        claims
            .always(
                "LK-S12",
                "expiry is reported: a release succeeds only if the client still owned its node",
                expiry_is_reported,
            )
            .because(reason::expiry_is_reported)
            .when(a_client_is_done)
            .sometimes("two-believers", "two clients believe that they hold the lock", two_believe)
            .sometimes(
                "LK-R2",
                "a session ends while a client is waiting: the waiting client's own session",
                expired_waiting,
            )
            .sometimes("LK-R3", "a session expires while its client holds the lock", expired_holding);
    }

    if model.losses > 0 {
        claims.sometimes("LK-R4", "the reply to a create request is lost", unsure);
    }
    if model.moves > 0 {
        claims
            .always_step(
                "LK-S17",
                "monotonic reads: a client never sees a state older than one that it has seen",
                monotone_reads,
            )
            .because(reason::monotone_reads)
            .when_step(a_client_moves)
            .sometimes(
                "LK-R5",
                "a watched node is already deleted when its watcher reconnects",
                missed_while_away,
            )
            .sometimes("LK-R6", "a client is served by a lagging server", served_by_a_laggard);
    }
}

/// LK-S3: a later grant has a greater fencing token, like the lock generation number in Burrows §2.4. A
/// lagging server may still grant the lock to a client whose session has ended. The guarded resource refuses
/// that client's token.
pub fn tokens_grow(_: &Recipe, before: &State, action: &Action, after: &State) -> Result<(), Reason> {
    let Some((client, _)) = granted(before, action, after) else { return Ok(()) };
    match before.granted {
        Some(Token(last)) if before.granted >= after.granted => {
            let why = format!(
                "client {} gets a token that is no greater than {last}, which was granted before",
                client.0
            );
            Err(Reason::new(why).rests_on("granted"))
        }
        _ => Ok(()),
    }
}

/// LK-S4: a client's node exists when the client is granted the lock. Sources: ZooKeeper's recipes, *Locks*,
/// step 3; the Jepsen analysis of etcd 3.4.3.
pub fn holder_has_node(_: &Recipe, before: &State, action: &Action, after: &State) -> bool {
    granted(before, action, after).is_none_or(|(client, _)| {
        let upto = before.view(client);
        before.queue(upto).any(|(_, owner)| owner == client)
    })
}

/// LK-S7: a client has at most one node, and none once it is done. Compare CURATOR-45, which led to Curator's
/// protected mode.
pub fn no_orphan(_: &Recipe, state: &State) -> bool {
    state.members().all(|(client, member)| {
        let nodes = state.queue(state.end()).filter(|(_, owner)| *owner == client).count();
        if member.phase == Phase::Done { nodes == 0 } else { nodes <= 1 }
    })
}

/// LK-S14. ZooKeeper's recipes, *Locks*: each node is watched by exactly one client. Clients whose sessions
/// have ended do not count.
pub fn no_herd(_: &Recipe, state: &State) -> bool {
    let is_live = |(client, _): &(Client, Token)| !state.has_ended(*client, state.end());
    let mut watched: Vec<Token> =
        waiting(state).filter(is_live).map(|(_, predecessor)| predecessor).collect();
    let count = watched.len();
    watched.sort();
    watched.dedup();
    watched.len() == count
}

/// LK-L1: in a terminal state, no client waits for a free lock.
pub fn granted_in_the_end(_: &Recipe, state: &State) -> Result<(), Reason> {
    let head = state.queue(state.end()).next().map(|(_, owner)| owner);
    // The lock is free for a waiter if the queue is empty, or its own node is first.
    let stuck = waiting(state).find(|(client, _)| head.is_none_or(|owner| owner == *client));
    let Some((Client(number), _)) = stuck else { return Ok(()) };

    let why = format!("no further step is possible, and client {number} waits for a lock that is free");
    Err(Reason::new(why).rests_on(format!("clients.{number}.phase")))
}

/// LK-S12. ZooKeeper's programmer's guide, *ZooKeeper Sessions*: the client is notified that its session has
/// expired.
pub fn expiry_is_reported(_: &Recipe, state: &State) -> bool {
    // A client that was told of a successful release must have deleted a node. A node's token is the index of
    // the entry that created it.
    let has_released = |client: Client| {
        let mut creations = (0..).zip(&state.log).filter(|(_, entry)| **entry == Entry::Create(client));
        creations.any(|(index, _)| state.log.contains(&Entry::Delete(Token(index))))
    };
    state.members().all(|(client, member)| member.phase != Phase::Done || has_released(client))
}

/// LK-S17: a client never sees a state older than one that it has seen. Source: Hunt et al., *ZooKeeper*
/// (ATC'10) §4.4.
pub fn monotone_reads(_: &Recipe, _: &State, action: &Action, after: &State) -> bool {
    let Action::Move(client, _) = action else { return true };
    after.view(*client) >= after.clients[usize::from(client.0)].seen
}

/// Two clients believe that they hold the lock. Every lock service allows this, because a client can be
/// paused for longer than its session timeout. Fencing (LK-S2) makes it harmless.
pub fn two_believe(_: &Recipe, state: &State) -> bool {
    state.believers().nth(1).is_some()
}

/// LK-R1: one client has released the lock, and another holds it.
pub fn handed_over(_: &Recipe, state: &State) -> bool {
    let is_done = state.clients.iter().any(|member| member.phase == Phase::Done);
    is_done && state.believers().next().is_some()
}

/// LK-R2: the session of a waiting client has ended.
pub fn expired_waiting(_: &Recipe, state: &State) -> bool {
    waiting(state).any(|(client, _)| state.has_ended(client, state.end()))
}

/// LK-R3: the session of a client that believes it holds the lock has ended.
pub fn expired_holding(_: &Recipe, state: &State) -> bool {
    state.believers().any(|(client, _)| state.has_ended(client, state.end()))
}

/// LK-R4: a client does not know whether its create request took effect.
pub fn unsure(_: &Recipe, state: &State) -> bool {
    state.clients.iter().any(|member| member.phase == Phase::Unsure)
}

/// LK-R5: some client has changed servers, and a watcher's server has already deleted the watched node.
pub fn missed_while_away(model: &Recipe, state: &State) -> bool {
    state.moves < model.moves
        && waiting(state).any(|(client, watched)| !state.exists(watched, state.view(client)))
}

/// LK-R6: an active client is connected to a server that has not applied the whole log.
pub fn served_by_a_laggard(_: &Recipe, state: &State) -> bool {
    state.members().any(|(client, member)| member.phase != Phase::Idle && state.view(client) < state.end())
}

/// The waiting clients, each with the node that it watches.
fn waiting(state: &State) -> impl Iterator<Item = (Client, Token)> {
    state.members().filter_map(|(client, member)| match member.phase {
        Phase::Waiting { before, .. } => Some((client, before)),
        _ => None,
    })
}

/// The client to which the step grants the lock, with its token. `Notify` grants it only with the planted
/// defect L01.
fn granted(before: &State, action: &Action, after: &State) -> Option<(Client, Token)> {
    let (Action::List(client) | Action::Notify(client)) = action else { return None };
    let held = |state: &State| state.believers().find(|(holder, _)| holder == client);
    if held(before).is_some() { None } else { held(after) }
}

fn the_lock_is_granted(_: &Recipe, before: &State, action: &Action, after: &State) -> bool {
    granted(before, action, after).is_some()
}

fn a_session_is_granted_the_lock(_: &Recipe, before: &State, action: &Action, after: &State) -> bool {
    granted(before, action, after).is_some_and(|(client, _)| !before.has_ended(client, before.end()))
}

fn a_client_holds(_: &Recipe, state: &State) -> bool {
    state.believers().next().is_some()
}

fn a_client_is_queued(_: &Recipe, state: &State) -> bool {
    state.log.iter().any(|entry| matches!(entry, Entry::Create(_)))
}

fn two_live_clients_wait(_: &Recipe, state: &State) -> bool {
    waiting(state).filter(|(client, _)| !state.has_ended(*client, state.end())).count() > 1
}

fn a_holder_writes(_: &Recipe, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Write(_))
}

fn a_client_moves(_: &Recipe, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Move(..))
}

fn a_client_is_done(_: &Recipe, state: &State) -> bool {
    state.clients.iter().any(|member| member.phase == Phase::Done)
}
