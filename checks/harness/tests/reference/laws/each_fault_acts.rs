//! Each kind of fault, timer or request that is named with a budget above 0 occurs in some run, or the check does not
//! pass. That holds also if another setting makes the fault impossible.

use super::calls::{Call, Roles};
use super::{Drawn, assert_often_decided, drawn, search_up_to, unless_refused};
use crate::draw;
use crate::subject::{History, Subject, Tabled, record_states};
use proptest::prelude::*;
use quorate::engine::fingerprint;
use quorate::prelude::{Model, NodeId, World};
use quorate::world::{Event, Rollback};
use std::collections::{HashSet, VecDeque};

const MAX_SEARCHED_STATES: u64 = 300;
const MAX_WALKED_STATES: usize = 3_000;

/// What a call can name, and a step can do.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Act {
    ScriptedRequest,
    ClientRequest,
    Timer(u8),
    TimerOfClient(u8),
    Tick,
    Crash,
    CrashBetweenOutputs,
    Sync,
    Truncation,
    Revert,
    Clone,
    Loss,
    Duplicate,
    Partition,
    LinkFailure,
    Cut,
}

/// The acts that `call` names, each with its budget.
fn budgets(call: Call, drawn: &Drawn) -> Vec<(Act, u8)> {
    match call {
        Call::Requests(count) => vec![(Act::ScriptedRequest, count)],
        Call::Clients { times, .. } => vec![(Act::ClientRequest, times)],
        Call::Timer { kind, times } | Call::OptionalTimer { kind, times } => vec![(Act::Timer(kind), times)],
        Call::RetryTimer { kind } | Call::IdleTimer { kind } => vec![(Act::Timer(kind), 1)],
        Call::TimerOfClient { kind, times } => vec![(Act::TimerOfClient(kind), times)],
        Call::Clock { .. } => vec![(Act::Tick, 1)],

        Call::Crashes(times) => vec![(Act::Crash, times)],
        // A budget of 0 excludes all crashes on purpose.
        Call::CrashesBetweenOutputs if drawn.calls.contains(&Call::Crashes(0)) => Vec::new(),
        Call::CrashesBetweenOutputs => vec![(Act::CrashBetweenOutputs, 1)],
        Call::SlowDisk => vec![(Act::Sync, 1)],
        Call::DiskFaults { truncations, reverts, clones } => {
            vec![(Act::Truncation, truncations), (Act::Revert, reverts), (Act::Clone, clones)]
        }

        Call::Lossy { lost, repeated } => vec![(Act::Loss, lost), (Act::Duplicate, repeated)],
        Call::Fifo(cuts) => vec![(Act::Loss, cuts)],
        Call::Partitions(times) => vec![(Act::Partition, times)],
        Call::Links(times) => vec![(Act::LinkFailure, times)],
        Call::Connections(cuts) => vec![(Act::Cut, cuts)],

        // Limits, assumptions, filters and codecs need change no run.
        Call::Config | Call::Ghost | Call::Following | Call::Claim(_) | Call::NotAssuming(_) => Vec::new(),
        Call::Asking | Call::Roles(_) | Call::AfterStart | Call::Bound => Vec::new(),
        Call::NoOtherTimers | Call::Outlasts | Call::Choices => Vec::new(),
        Call::RestartsLater | Call::AtomicWrites | Call::Marking | Call::ThroughBytes => Vec::new(),
        Call::Forgetting | Call::Repeats(_) => Vec::new(),
    }
}

fn named_acts(drawn: &Drawn) -> Vec<Act> {
    let budgets = drawn.calls.iter().flat_map(|call| budgets(*call, drawn));
    budgets.filter(|(_, budget)| *budget > 0).map(|(act, _)| act).collect()
}

fn has_own_budget(drawn: &Drawn, node: NodeId, kind: u8) -> bool {
    let is_client = node == NodeId(1) && drawn.calls.contains(&Call::Roles(Roles::OneClient));
    let is_budget = |call: &Call| matches!(call, Call::TimerOfClient { kind: own, .. } if *own == kind);
    is_client && drawn.calls.iter().any(is_budget)
}

/// What a step does. `uses_loss` says whether it lowers the budget for losses.
fn acts(drawn: &Drawn, scope: &Subject, event: &Event<Tabled>, uses_loss: bool) -> Vec<Act> {
    let act = match event {
        Event::Plain { event, .. } => return acts(drawn, scope, event, uses_loss),
        Event::CrashDuring { event, .. } => {
            return [acts(drawn, scope, event, uses_loss), vec![Act::Crash, Act::CrashBetweenOutputs]]
                .concat();
        }

        Event::Request { id, .. } if id.0 < scope.requests.len() as u64 => Act::ScriptedRequest,
        Event::Request { .. } => Act::ClientRequest,
        Event::Timer { node, kind } if has_own_budget(drawn, *node, *kind) => Act::TimerOfClient(*kind),
        Event::Timer { kind, .. } => Act::Timer(*kind),
        Event::Tick { .. } => Act::Tick,
        Event::Crash { .. } => Act::Crash,
        Event::Sync { .. } => Act::Sync,
        Event::Rollback { to: Rollback::Truncate { .. }, .. } => Act::Truncation,
        Event::Rollback { to: Rollback::Revert { .. }, .. } => Act::Revert,
        Event::StartClone { .. } => Act::Clone,
        Event::Drop(_) if uses_loss => Act::Loss,
        Event::Duplicate(_) => Act::Duplicate,
        Event::Partition(_) => Act::Partition,
        Event::LinkDown { .. } => Act::LinkFailure,
        Event::Cut { .. } => Act::Cut,
        _ => return Vec::new(),
    };
    vec![act]
}

/// The named acts that no run has, by a walk without the engine; `None` if the walk is cut before it can tell.
fn missing_acts(drawn: &Drawn) -> Option<Vec<Act>> {
    let scope = drawn.scope();
    let mut missing = named_acts(drawn);
    let mut known = HashSet::new();
    let mut pending: VecDeque<World<Tabled, History>> = scope.init_states().into();

    while let Some(world) = pending.pop_front()
        && !missing.is_empty()
    {
        if known.len() > MAX_WALKED_STATES {
            return None;
        }

        for (event, next) in scope.next_steps(&world) {
            let done = acts(drawn, &scope, &event, next.left().drops < world.left().drops);
            missing.retain(|act| !done.contains(act));
            if known.insert(fingerprint(&next)) {
                pending.push_back(next);
            }
        }
    }
    Some(missing)
}

#[test]
fn each_fault_acts() {
    // A violation would hide whether the check notices a missing fault.
    let inputs = || {
        drawn(1..6).prop_map(|drawn| drawn.without(|call| matches!(call, Call::Following | Call::Claim(_))))
    };

    let is_decided = draw(200, inputs, |drawn| {
        let scope = drawn.scope().claim(record_states);
        if unless_refused(|| search_up_to(MAX_SEARCHED_STATES, &scope).is_green()) != Ok(true) {
            return Ok(false);
        }

        let Some(missing) = missing_acts(&drawn) else { return Ok(false) };
        prop_assert!(missing.is_empty(), "the check passes, but no run has {:?}", missing);
        Ok(true)
    });
    assert_often_decided(&is_decided);
}
