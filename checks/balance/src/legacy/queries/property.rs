//! The claims about the combined system of servers and clients.
//!
//! | property | source |
//! |---|---|
//! | RB-S17 no client gets an older answer than it has | consul#5358 |
//! | RB-S18 an answer matches its index, which unrelated changes do not move | Consul, *Blocking queries*; consul#3890 |
//! | RB-fresh, RB-age an answer is as fresh as the client requested, and as its server says | Consul, *Consistency modes* |
//! | RB-L3 servers agree | |
//! | RB-L5 no lost wake-up | |

mod reason;

use super::{
    history::History,
    machine::{Of, Serving},
};
use quorate::world::{Event, Member, World, WorldModel};
use quorate_core::balance::{
    queries::{Queries, QueryMessage, Reply},
    store::Answer,
    watch::Watch,
};
use quorate_machine::{Agreed, Machine};
use quorate_spec::{Claims, Reason};

type Model<S> = WorldModel<Of<S>, History>;
type Here<S> = World<Of<S>, History>;
type WatchOf<S> = Watch<<<S as Serving>::Log as Machine>::Message>;

/// Adds the claims for an exhaustive search: the invariants, and the claims about the end of a run.
pub fn claims<S: Serving>(claims: &mut Claims<Model<S>>) {
    always(claims);
    claims
        .at_end("RB-L3", "convergence: every server eventually applies the whole log", |_, world| {
            servers(world).all(|server| server.log().applied() == world.ghost().index)
        })
        .because(reason::converges)
        .at_end(
            "RB-L5",
            "no lost wake-up: every watching client eventually has the latest result",
            everybody_has_the_last_answer,
        )
        .because(reason::has_the_last_answer);
}

/// Adds the safety claims, which must hold in every state and step.
pub fn always<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always_step(
            "RB-S17-watch",
            "a blocking query returns only a result that is newer than the client's",
            answers_are_newer,
        )
        .because(reason::answers_are_newer)
        .when_step(|_, before, event, _| answered(before, event).is_some())
        .always_step(
            "RB-S18-watch",
            "an answer matches the log at its index, and the entry at that index changed it",
            answers_are_those_of_their_index,
        )
        .because(reason::answers_are_those_of_their_index)
        .when_step(|_, before, event, _| answered(before, event).is_some())
        .always(
            "RB-L3-state",
            "a server that has applied the whole log has the state that the log defines",
            has_the_state_of_the_log,
        )
        .because(reason::has_the_state_of_the_log)
        .when(|_, world| servers(world).any(|server| server.log().applied() == world.ghost().index))
        .always(
            "RB-L5-wait",
            "no query waits at a server that has a newer answer",
            nobody_waits_for_what_is_known,
        )
        .because(reason::nobody_waits_for_what_is_known)
        .when(|_, world| servers(world).any(|server| server.waiting().next().is_some()));
}

/// Adds the claim for clients that set a maximum age.
pub fn bounds<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always_step(
            "RB-fresh",
            "a reply reflects every change that is older than the client's maximum age",
            answers_have_what_was_before,
        )
        .because(reason::answers_have_what_was_before)
        .when_step(|_, before, event, _| heard(before, event).is_some());
}

/// Adds the claim for servers that report the age of their answers.
pub fn ages<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always("RB-age", "an answer reflects every change older than its reported age", |_, world| {
            world.ghost().ages.are_true != Some(false)
        })
        .because(reason::ages_are_true)
        .when(|_, world| world.ghost().ages.are_true.is_some());
}

fn servers<S: Serving>(world: &Here<S>) -> impl Iterator<Item = &Queries<S::Log>> {
    let machines = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine()));
    machines.filter_map(|machine| match machine {
        Member::Server(server) => Some(server.queries()),
        Member::Client(_) => None,
    })
}

/// If `event` delivers a reply to a client that sets a maximum age, returns the client's index after the
/// reply, and the lowest index that the maximum age allows.
fn heard<S: Serving>(before: &Here<S>, event: &Event<Of<S>>) -> Option<(u64, u64)> {
    let Event::Deliver(envelope) = event else { return None };
    let QueryMessage::Reply(on, reply) = &envelope.message else { return None };
    let Member::Client(client) = before.node(envelope.to).driver()?.machine() else { return None };
    let client = client.inner();
    let least = before.ghost().ages.least(*on).filter(|_| client.connection() == *on)?;
    match reply {
        Reply::Changed { answer, .. } => Some((answer.index(), least)),
        Reply::Unchanged => Some((client.known(), least)),
        Reply::Behind => None,
    }
}

/// If `event` delivers a new answer to a client, returns the answer and the client's state before the event.
fn answered<'w, S: Serving>(
    before: &'w Here<S>,
    event: &'w Event<Of<S>>,
) -> Option<(&'w Answer, &'w WatchOf<S>)> {
    let Event::Deliver(envelope) = event else { return None };
    let QueryMessage::Reply(on, Reply::Changed { answer, .. }) = &envelope.message else { return None };
    match before.node(envelope.to).driver()?.machine() {
        Member::Client(client) if client.inner().connection() == *on => Some((answer, client.inner())),
        _ => None,
    }
}

/// RB-S17: a new answer has a higher index than the client already has.
pub fn answers_are_newer<S: Serving>(
    _: &Model<S>,
    before: &Here<S>,
    event: &Event<Of<S>>,
    _: &Here<S>,
) -> bool {
    answered(before, event).is_none_or(|(answer, client)| answer.index() > client.known())
}

/// RB-S18: all servers give the same answer for the same index, and an unrelated change does not advance the
/// index.
pub fn answers_are_those_of_their_index<S: Serving>(
    _: &Model<S>,
    before: &Here<S>,
    event: &Event<Of<S>>,
    _: &Here<S>,
) -> bool {
    answered(before, event).is_none_or(|(answer, client)| before.ghost().has(client.question(), answer))
}

/// RB-fresh: a reply reflects every change older than the client's maximum age. With a maximum age of 0, this
/// is Consul's `consistent` mode.
pub fn answers_have_what_was_before<S: Serving>(
    _: &Model<S>,
    before: &Here<S>,
    event: &Event<Of<S>>,
    _: &Here<S>,
) -> bool {
    heard(before, event).is_none_or(|(index, least)| index >= least)
}

/// RB-L3: a server that has applied the whole log has the state that the log defines.
pub fn has_the_state_of_the_log<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let past = world.ghost();
    servers(world).map(Queries::log).all(|log| log.applied() != past.index || *log.state() == past.store)
}

/// RB-L5 as an invariant: a server never keeps a query waiting while it has a newer answer for that query.
pub fn nobody_waits_for_what_is_known<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let has_last = |server: &Queries<S::Log>| {
        server.waiting().all(|(_, question, after)| server.log().state().index(question) <= after)
    };
    servers(world).all(has_last)
}

/// RB-L5 at the end of a run: every client has the latest answer.
pub fn everybody_has_the_last_answer<S: Serving>(_: &Model<S>, world: &Here<S>) -> Result<(), Reason> {
    for (at, node) in world.nodes().iter().enumerate() {
        let Some(Member::Client(client)) = node.driver().map(|driver| driver.machine()) else { continue };
        let (known, last) = (client.inner().known(), world.ghost().last(client.inner().question()));
        if known != last {
            let says = format!("a client has the answer of index {known}, expected the latest, {last}");
            return Err(Reason::new(says).rests_on(format!("nodes.{at}.memory.known")));
        }
    }
    Ok(())
}
