//! The reason for a violation of each claim.

use super::*;
use quorate::world::Observation;
use quorate_machine::{NodeId, Replicated};
use quorate_spec::Violation;
use quorate_spec::words::plural;

/// The name of the node that takes the last step.
fn actor<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    Some(run.model.scope().name_of(run.step()?.event.node()?))
}

/// The first server that satisfies `is_wrong`, with its name.
fn server<'w, S: Serving>(
    run: &Violation<'w, Model<S>>,
    is_wrong: impl Fn(&Queries<S::Log>) -> bool,
) -> Option<(String, &'w Queries<S::Log>)> {
    run.model.ids().find_map(|id: NodeId| match run.last.machine(id)? {
        Member::Server(server) if is_wrong(server.queries()) => {
            Some((run.model.scope().name_of(id), server.queries()))
        }
        _ => None,
    })
}

pub(super) fn converges<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let (name, server) = server(run, |it| it.log().applied() != world.ghost().index)?;
    Some(format!(
        "{name} has applied only {} of the log's {} entries, and ignores the messages that are in flight",
        server.log().applied(),
        world.ghost().index
    ))
}

pub(super) fn has_the_last_answer<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    model.ids().find_map(|id| {
        let Member::Client(client) = world.machine(id)? else { return None };
        let (known, last) =
            (client.inner().known(), |it: &Here<S>| it.ghost().last(client.inner().question()));
        (known != last(world)).then_some(())?;
        let (name, when) = (model.scope().name_of(id), run.when(|it| last(it) == last(world)));
        Some(format!(
            "{name} still has {}, although the result changed to index {} {when}, and no message in flight \
             changes that",
            if known > 0 { format!("the answer with index {known}") } else { "no answer".to_owned() },
            last(world)
        ))
    })
}

pub(super) fn answers_are_newer<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    let (answer, client) = answered(before, event)?;
    Some(format!(
        "{} is sent the result with index {}, although it already has index {}",
        actor(run)?,
        answer.index(),
        client.known()
    ))
}

pub(super) fn answers_are_those_of_their_index<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    let (answer, client) = answered(before, event)?;
    let (index, changed) =
        (answer.index(), before.ghost().index_after(client.question(), answer.index().saturating_sub(1)));
    let fault = if index == changed {
        "the log has another result at that index".to_owned()
    } else {
        format!(
            "the entry at that index does not affect its query, whose result last changed at index {changed}"
        )
    };
    Some(format!("{} gets an answer with index {index}, but {fault}", actor(run)?))
}

pub(super) fn has_the_state_of_the_log<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let past = world.ghost();
    let (name, server) =
        server(run, |it| it.log().applied() == past.index && *it.log().state() != past.store)?;
    let [own, due] = [server.log().state(), &past.store].map(|store| {
        format!(
            "{}, last changed at index {}",
            plural(store.registry.len(), "instance"),
            store.query(&crate::legacy::queries::history::all()).index()
        )
    });
    Some(format!(
        "{name} has applied all {} entries, but its state ({own}) is not the one that they produce ({due})",
        past.index
    ))
}

pub(super) fn nobody_waits_for_what_is_known<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let missed = |it: &Queries<S::Log>| {
        it.waiting().map(|(_, query, known)| (known, it.log().state().index(query))).find(|it| it.0 < it.1)
    };
    let (name, server) = server(run, |it| missed(it).is_some())?;
    let (known, index) = missed(server)?;
    Some(format!(
        "a query waits at {name} for an index above {known}, although that server has index {index}"
    ))
}

pub(super) fn answers_have_what_was_before<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    let (index, least) = heard(before, event)?;
    let when = run.when(|it| it.ghost().index + 1 >= least);
    let age = (run.model.scope().config.client.max_age_ms)(event.node()?)?;
    let how_old = if age == 0 { "before".to_owned() } else { format!("more than {age} ms before") };
    Some(format!(
        "{} accepts a maximum age of {age} ms, and gets a reply as of index {index}, but the result changed to \
         index {least} {when}, {how_old} it asked",
        actor(run)?
    ))
}

pub(super) fn ages_are_true<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let step = &run.step()?;
    step.seen().iter().find_map(|seen| {
        let Observation::Sent { message: QueryMessage::Reply(on, reply), .. } = seen else { return None };
        let (Reply::Changed { answer, age_ms: Some(age) }, past) = (reply, step.after.ghost()) else {
            return None;
        };
        let due = past.index_after(past.ages.question(*on)?, past.ages.length(step.event.node()?, *age));
        let (name, when) = (actor(run)?, run.when(|it| it.ghost().index + 1 >= due));
        (answer.index() < due).then(|| {
            format!(
                "{name} says that its answer with index {} is at most {age} ms old, but the result changed \
                 to index {due} before that, {when}",
                answer.index()
            )
        })
    })
}
