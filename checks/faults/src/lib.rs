//! Fault injection for the random runs of every service on Paxos: log settings, fault budgets and event
//! weights. The module `steered` lets property tests use such weights, and `ending` ends a run with a bare quorum.
//!
//! To test this crate, run `cargo test --workspace --test other-quick --test checks` in the repository.

#[doc(hidden)]
pub mod ending;
#[doc(hidden)]
pub mod steered;

use quorate::{
    simulate::Random,
    stateright::Model as _,
    world::{Checkable, Event, Ghost, Member, NetworkKind, RestartPolicy, Scope, Streams, World, WorldModel},
};
use quorate_core::paxos::{
    self, TimerKind, Value,
    forwarder::Timer,
    server::{self, clients::Limits},
};
use quorate_machine::{Connected, Machine};

/// A log configuration with limits so small that queues fill up and servers catch up by snapshot.
pub fn log(servers: u16) -> server::Config {
    let log = paxos::Config { window: 4, batch: 2, queue: 4, retain: 2, ..paxos::Config::new(servers) };
    server::Config { log, clients: Limits { residents: 0, sessions: 64, pipeline: 4 }, compact_every: 8 }
}

/// Enables every kind of fault in `scope`. Also sets how often the log's timers and the client timers in
/// `clients` may fire.
pub fn add<M, G, T>(scope: &mut Scope<M, G>, clients: impl IntoIterator<Item = T>)
where
    M: Connected + Machine<TimerKind = Member<Timer, T>>,
    T: Ord,
{
    let log = [TimerKind::Election, TimerKind::Heartbeat, TimerKind::Resend, TimerKind::Capture];
    let log = log.into_iter().map(Timer::Log).chain([Timer::Retry]).map(Member::Server);
    scope.timers = log.chain(clients.into_iter().map(Member::Client)).map(|kind| (kind, 255)).collect();
    (scope.crashes, scope.comeback) = (20, RestartPolicy::Later);
    scope.network = NetworkKind::Lossy { drops: 255, duplicates: 255 };
    (scope.partitions, scope.links) = (10, 20);
    (scope.streams, scope.cuts) = (Some(Streams::of()), 20);
}

/// A command with its request id, which consists of the client id and a sequence number.
type Named<'n, C> = ((u64, u64), &'n C);

/// The slots that a server announces as chosen, each with its command, if it has one.
pub fn chosen<C, D>(notice: &server::Notice<C, D>) -> impl Iterator<Item = (u64, Option<Named<'_, C>>)> {
    let run = match notice {
        server::Notice::Log(paxos::Notice::Chosen { first, values }) => Some((first.0.., values.iter())),
        _ => None,
    };
    let slots = run.into_iter().flat_map(|(slots, values)| slots.zip(values));
    slots.map(|(slot, value)| match value {
        Value::Command(server::Command::Execute { stamp, command }) => {
            (slot, Some(((stamp.client.0, stamp.sequence.0), command)))
        }
        Value::Command(server::Command::Open) | Value::Noop => (slot, None),
    })
}

/// Picks the next event at random. The weights approximate how often each kind of event occurs in a real
/// cluster.
pub fn pick<M, G, T>(model: &WorldModel<M, G>, world: &World<M, G>, random: &mut Random) -> Option<Event<M>>
where
    M: Checkable + Machine<TimerKind = Member<Timer, T>>,
    G: Ghost<M>,
{
    let mut events = Vec::new();
    model.actions(world, &mut events);
    let weights: Vec<usize> = events.iter().map(weight).collect();
    let mut at = random.below(weights.iter().sum::<usize>().max(1));
    let chosen = weights.iter().position(|weight| match at.checked_sub(*weight) {
        Some(rest) => {
            at = rest;
            false
        }
        None => true,
    })?;
    Some(events.swap_remove(chosen))
}

fn weight<M: Machine<TimerKind = Member<Timer, T>>, T>(event: &Event<M>) -> usize {
    match event {
        Event::Deliver(_) | Event::Close { .. } => 300,
        Event::Sync { .. } => 200,
        Event::Timer { kind: Member::Server(Timer::Log(TimerKind::Election)), .. } => 2,
        Event::Timer { .. } => 12,
        Event::Restart { .. } | Event::Heal => 10,
        Event::Duplicate(_) | Event::Drop(_) | Event::Request { .. } => 1,
        Event::Crash { .. } | Event::Cut { .. } | Event::Partition(_) | Event::LinkDown { .. } => 1,
        Event::CrashDuring { .. } | Event::Wipe { .. } => 0,
    }
}
