//! The reason for a violation of each claim.

use super::*;
use quorate_spec::Violation;
use quorate_spec::words::{named, plural};

/// How a state with this machine and client table differs from the state after `upto` slots.
fn fault<A: Workload>(world: &World<A>, upto: Slot, machine: &A, clients: &Table<A::Output>) -> String {
    let Some(due) = world.ghost().log.state(upto) else { return "fewer slots are chosen".to_owned() };
    if due.machine != *machine {
        return "its data is not what these slots produce".to_owned();
    }
    let [own, due] = [clients, &due.clients].map(|table| named("client", table.clients()));
    match own == due {
        true => format!(
            "its client table, which detects retries, has other replies for {own} than these slots produce"
        ),
        false => format!("its client table, which detects retries, has {own} instead of {due}"),
    }
}

pub(super) fn agree<A: Workload>(run: &Violation<Model<A>>) -> Option<String> {
    let (event, after) = (run.step()?.event, run.last);
    let node = event.node()?;
    let (disk, log) = (after.node(node).durable(), &after.ghost().log);
    let differs =
        |slot: &Slot| disk.entry(*slot).zip(log.value(*slot)).is_some_and(|(own, first)| own.value != *first);
    Some(match (0..disk.end().0).map(Slot).find(differs) {
        Some(slot) => format!(
            "replica {node} has another value in slot {slot} than was announced {}",
            run.when(|it| it.ghost().log.value(slot).is_some())
        ),
        None => format!("replica {node} announces slots that skip or contradict those announced before"),
    })
}

pub(super) fn snapshot_is_exact<A: Workload>(run: &Violation<Model<A>>) -> Option<String> {
    let (event, after) = (run.step()?.event, run.last);
    let node = event.node()?;
    let Some(snapshot) = &after.node(node).durable().snapshot else {
        return Some(format!("replica {node} has lost its snapshot"));
    };
    let fault = restored::<A>(snapshot).map_or("it cannot be restored".to_owned(), |it| {
        fault(after, snapshot.upto, &it.machine, &it.clients)
    });
    Some(format!("replica {node} stores a snapshot of {}, but {fault}", plural(snapshot.upto, "slot")))
}

pub(super) fn executes_the_prefix<A: Workload>(run: &Violation<Model<A>>) -> Option<String> {
    let (event, after) = (run.step()?.event, run.last);
    let node = event.node()?;
    let core = server(after, node)?;
    Some(format!(
        "replica {node} has executed {}, but {}",
        plural(core.applied(), "slot"),
        fault(after, core.applied(), core.state(), core.clients())
    ))
}

pub(super) fn is_fair<A: Workload>(run: &Violation<Model<A>>) -> Option<String> {
    let (before, event, after) = (run.step()?.before, run.step()?.event, run.last);
    let node = event.node()?;
    let [old, new] = [before, after]
        .map(|it| named("client", server(it, node).into_iter().flat_map(|core| core.clients().clients())));
    Some(format!(
        "the table of replica {node} goes from {old} to {new}, which evicts a session in use and \
         keeps an unused one"
    ))
}

pub(super) fn is_durable<A: Workload>(run: &Violation<Model<A>>) -> Option<String> {
    let world = run.last;
    let (client, sequence) = world.ghost().last?;
    Some(format!(
        "command {} of client {client} is acknowledged, but is on fewer than {} disks",
        sequence.0,
        Quorums::majority(REPLICAS).accept
    ))
}

pub(super) fn settles<A: Workload>(run: &Violation<Model<A>>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    Some(match model.settled(world, &fault_free()) {
        Some(_) => format!(
            "the servers recover after the network heals, but {MAX_ATTEMPTS} attempts of client 0 get no \
         answer"
        ),
        None => format!(
            "{ROUNDS} rounds of timers after the network heals, a leader is missing, a server lags or a \
         request waits"
        ),
    })
}
