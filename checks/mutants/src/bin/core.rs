//! Searches a scope of the bare core, which must refine Paxos over slots.

use quorate_checks_paxos::{
    log::{
        history::Scope,
        scopes::{self, campaigns},
    },
    refine::claim::{Refining, refining},
};
use quorate_core::paxos::{Slot, TimerKind};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[
        ("duel-of-2", || checked(campaigns(scopes::duel(), 2))),
        // The mutant violates PX-L2, a claim on quiescent worlds. That claim needs all messages, so none is
        // dropped as dead.
        ("duel-of-2-whole", || checked(Scope { reduced: false, ..campaigns(scopes::duel(), 2) })),
        ("duel", || checked(scopes::duel())),
        ("crash-of-1", || checked(Scope { foretold: false, ..campaigns(scopes::crash(), 1) })),
        ("late-vote", || checked(scopes::late_vote())),
        ("restart", || checked(restart())),
        ("three-commands", || checked(scopes::three_commands())),
        ("merged", || checked(merged())),
        ("parts", || checked(scopes::parts())),
        ("catch-up", || checked(scopes::catch_up())),
        ("lost-disk", || checked(scopes::lost_disk())),
        ("lost-record", || checked(scopes::lost_record())),
        ("reads", || checked(scopes::reads())),
        ("rounds", || checked(scopes::rounds())),
        ("heartbeats", || checked(scopes::heartbeats())),
        ("transfer", || checked(scopes::transfer())),
        ("busy-transfer", || checked(scopes::busy_transfer())),
        ("quorum-check", || checked(scopes::quorum_check())),
        ("one-way-links", || checked(scopes::one_way_links())),
        ("led-twice", || checked(led_twice())),
        ("flow", || checked(scopes::flow())),
        ("pre-vote-of-2", || checked(campaigns(scopes::pre_vote(), 2))),
        ("pre-vote", || checked(scopes::pre_vote())),
        ("late-offer", || checked(late_offer())),
        ("overtaken", || checked(scopes::overtaken())),
        ("lost-chunk", || checked(scopes::lost_chunk())),
        ("nothing-kept", || checked(nothing_kept())),
    ])
}

fn checked(scope: Scope) -> (String, Refining) {
    (scope.to_string(), refining(scope))
}

/// Two slots in flight, and a bound of three slots. A correct core never proposes in the third slot, but a
/// core that assigns reported votes to the wrong slots does.
fn merged() -> Scope {
    Scope {
        name: "merged",
        bound: Some(("3 slots", |world| world.ghost().proposed.keys().all(|(_, slot)| *slot < Slot(3)))),
        ..scopes::holes()
    }
}

/// Two campaigns, one command, and a crash at any time: a replica may campaign before and after its restart.
fn restart() -> Scope {
    let mut scope = Scope { name: "restart", foretold: false, ..campaigns(scopes::crash(), 2) };
    scope.requests.truncate(1);
    scope
}

/// No requests, and enough timers for a leader to step down because no quorum answers, and to lead again.
fn led_twice() -> Scope {
    let mut scope = Scope { name: "led-twice", ..campaigns(scopes::quorum_check(), 3) };
    scope.timers.remove(&TimerKind::Heartbeat);
    scope.requests.clear();
    scope
}

/// One leader, which compacts the first of two slots and announces what is chosen. Its snapshot may reach a replica that has
/// learned more since, or that has voted for a slot above it.
fn late_offer() -> Scope {
    let mut scope = scopes::snapshot();
    scope.name = "late-offer";
    scope.config.core.commit_messages = true;
    scope.timers.insert(TimerKind::Election, 1);
    scope
}

/// Like `overtaken`, but the limit on the pinned log is smaller than one slot.
fn nothing_kept() -> Scope {
    let mut scope = Scope { name: "nothing-kept", ..scopes::overtaken() };
    scope.config.core.pin_bytes = 1;
    scope
}
