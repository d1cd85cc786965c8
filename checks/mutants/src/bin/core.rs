//! Checks that the Paxos core (`Replica`) refines Paxos over slots, in the scope named on the command line.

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
        // This scope is for a mutant that violates PX-L2, a claim about quiescent worlds. That claim needs
        // every message, so the dead-message reduction is off.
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

/// A scope with two slots in flight, whose bound allows three slots. A correct core never proposes in the
/// third slot. A core that assigns reported votes to the wrong slots does.
fn merged() -> Scope {
    Scope { name: "merged", ..scopes::holes() }
        .bound("3 slots", |world| world.ghost().proposed.keys().all(|(_, slot)| *slot < Slot(3)))
}

/// Two campaigns, one command, and a crash at any time: a replica may campaign before and after its restart.
fn restart() -> Scope {
    let mut scope = Scope { name: "restart", foretold: false, ..campaigns(scopes::crash(), 2) };
    scope.requests.truncate(1);
    scope
}

/// A scope without requests. Its timers let a leader step down for lack of a quorum, and then be elected
/// again.
fn led_twice() -> Scope {
    let mut scope = Scope { name: "led-twice", ..campaigns(scopes::quorum_check(), 3) };
    scope.timers.remove(&TimerKind::Heartbeat);
    scope.requests.clear();
    scope
}

/// A scope with one leader, which compacts the first of two slots and sends commit messages. Its snapshot may
/// arrive late, at a replica that has since learned more slots or has voted in a later slot.
fn late_offer() -> Scope {
    let mut scope = scopes::snapshot();
    scope.name = "late-offer";
    scope.config.core.commit_messages = true;
    scope.timers.insert(TimerKind::Election, 1);
    scope
}

/// Like `overtaken`, but the size limit on the log kept for snapshot transfers (`pin_bytes`) is less than one
/// slot.
fn nothing_kept() -> Scope {
    let mut scope = Scope { name: "nothing-kept", ..scopes::overtaken() };
    scope.config.core.pin_bytes = 1;
    scope
}
