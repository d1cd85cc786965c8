//! The reason for a violation of each claim.

use super::*;
use quorate_spec::Violation;
use quorate_spec::words::{list, named, or_none, plural};

/// Applies `describe` to each client, and prefixes each result with the client's name.
fn clients<S: Serving>(
    run: &Violation<Model<S>>,
    describe: &dyn Fn(&Application<S::Word>) -> Option<String>,
) -> Option<String> {
    let mut parts = Vec::new();
    for id in run.model.ids() {
        if let Some(Member::Client(application)) = run.last.machine(id) {
            parts.extend(
                describe(application).map(|fact| format!("{} {fact}", run.model.scope().name_of(id))),
            );
        }
    }
    (!parts.is_empty()).then(|| list(parts))
}

/// The clients with open sessions that believe that they hold this kind of lock.
fn holders<S: Serving>(run: &Violation<Model<S>>, lock: Behaviour) -> Option<String> {
    clients(run, &|application| match application {
        Application::User(user) if user.uses(lock) && is_open(run.last, user) => {
            Some(format!("believes that it holds the lock with token {}", user.token()?.0))
        }
        _ => None,
    })
}

pub(super) fn one_holder<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    holders(run, Behaviour::Recipe)
}

pub(super) fn holder_is_first<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let first =
        world.ghost().service.tree.children(world.ghost().folder).map(|(_, node)| node.created.0).min();
    Some(format!(
        "{}, but the first token in the queue is {}",
        holders(run, Behaviour::Recipe)?,
        or_none(first)
    ))
}

pub(super) fn holds_in_the_log<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let held = world.ghost().service.locks.get(LOCK).into_iter().flat_map(|lock| &lock.holders);
    let held = held.map(|hold| format!("{} with token {}", hold.session.0, hold.token.0));
    Some(format!("{}, but the log grants it to {}", holders(run, Behaviour::Lock)?, named("session", held)))
}

pub(super) fn no_orphan<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let tree = &world.ghost().service.tree;
    let (session, _) = tree.sessions().find(|(it, _)| *it != OWNER && tree.ephemerals(*it).count() > 1)?;
    Some(format!("session {} has {} nodes in the queue", session.0, tree.ephemerals(session).count()))
}

pub(super) fn nothing_is_left<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let left =
        world.ghost().service.tree.children(world.ghost().folder).map(|(path, _)| path.as_str().to_owned());
    Some(format!("no further step is possible, and the queue still has {}", named("node", left)))
}

pub(super) fn no_lock_is_left<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    Some(format!(
        "no further step is possible, and the lock table still has {}",
        plural(world.ghost().service.locks.uses(), "holder or waiter")
    ))
}

pub(crate) fn everybody_is_done<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let waiting = clients(run, &|application| match application {
        Application::User(User::Done(Notice::Failed)) => Some("has given up with an error".to_owned()),
        Application::User(user) if user.token().is_some() => Some("never releases the lock".to_owned()),
        Application::User(user) if !user.is_done() => Some("waits for the lock forever".to_owned()),
        _ => None,
    })?;
    let is_free = |it: &Here<S>| tokens(it).next().is_none();
    Some(if is_free(world) {
        format!("{waiting}, although the lock became free {}", run.when(is_free))
    } else {
        waiting
    })
}

pub(super) fn expiry_is_reported<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    clients(run, &|application| match application {
        Application::User(user) if !is_open(world, user) => {
            Some(format!("never learns that its session {} has ended", user.session()?.0))
        }
        _ => None,
    })
}

/// The zxid of the last change of the watched node.
#[inline]
fn changed(past: &History) -> Zxid {
    past.service.tree.node(past.folder).map_or(ABSENT, |node| node.stat().changed)
}

pub(super) fn event_comes_first<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let when = run.when(|it| changed(it.ghost()) == changed(world.ghost()));
    clients(run, &|application| match application {
        Application::Reader(reader) if reader.is_fooled() => Some(format!(
            "watches {}, which changed {when}; this reply shows that change, but the watch event for it \
         has not arrived",
            world.ghost().folder
        )),
        _ => None,
    })
}

pub(super) fn last_change_known<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let world = run.last;
    let (last, when) = (changed(world.ghost()), run.when(|it| changed(it.ghost()) == changed(world.ghost())));
    clients(run, &|application| match application {
        Application::Reader(reader) if !reader.is_over() && reader.known() != Some(last) => Some(format!(
            "watches {}, but is never told of its change {when}, and stays at zxid {}",
            world.ghost().folder,
            or_none(reader.known().map(|it| it.0))
        )),
        _ => None,
    })
}

pub(super) fn synced_reads_are_current<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    Some(format!(
        "the read sees zxid {}, but zxid {} took effect before its sync was sent",
        synced_read(event)?.0,
        before.ghost().asked?.0
    ))
}

pub(super) fn waits_before_it_is_over<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (model, event) = (run.model, run.step()?.event);
    Some(format!(
        "{} is told that its wait has ended, before the reply that it waits",
        model.scope().name_of(settled(event)?.client)
    ))
}

pub(super) fn follows_the_log<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    let past = world.ghost();
    let faults = model.ids().filter_map(|id| {
        let Member::Server(server) = world.machine(id)? else { return None };
        let (name, (applied, service)) = (model.scope().name_of(id), server.state());
        if applied != past.index {
            return Some(format!("{name} has applied {applied} of {} entries", past.index));
        }
        (*service != past.service).then(|| {
            format!("{name} has applied all {applied} entries without reaching the state that they produce")
        })
    });
    Some(list(faults))
}

pub(super) fn reads_never_go_back<S: Serving>(run: &Violation<Model<S>>) -> Option<String> {
    let (model, before, event) = (run.model, run.step()?.before, run.step()?.event);
    let (to, zxid) = reply(event)?;
    let seen = match before.machine(to)? {
        Member::Client(Application::User(user)) => user.client()?.seen(),
        Member::Client(Application::Reader(reader)) => reader.seen(),
        Member::Server(_) => return None,
    };
    Some(format!(
        "{} has seen zxid {}, but gets a reply as of zxid {}",
        model.scope().name_of(to),
        seen.0,
        zxid.0
    ))
}
