//! Searches the sans-IO core of iroh-gossip. The workspace's `README.md` explains the violations that these tests expect.

mod peer;
mod swarm;

use quorate::engine::{Options, Stop, search};
use quorate::foreign::Replayed;
use quorate::prelude::*;
use swarm::Command::{Broadcast, Join, Open, Quit};
use swarm::Event::{Command, Deliver};
use swarm::{Event, Swarm};

fn connected(claims: &mut Claims<Replayed<Swarm>>) {
    claims.at_end("connected", "each member of topic 0 has neighbours there, and is theirs", |_, state| {
        let views = &state.projection().views;
        views.iter().enumerate().filter(|(_, view)| view.topics.contains(&0)).all(|(node, view)| {
            let mut neighbours = view.neighbours.iter().filter(|(topic, _)| *topic == 0).peekable();
            neighbours.peek().is_some()
                && neighbours.all(|(_, peer)| views[*peer].neighbours.contains(&(0, node)))
        })
    });
}

fn stays_open(claims: &mut Claims<Replayed<Swarm>>) {
    claims.always("stays-open", "no node closes the connection to a neighbour", |_, state| {
        let views = &state.projection().views;
        views.iter().all(|view| view.neighbours.iter().all(|(_, peer)| !view.closed.contains(peer)))
    });
}

fn membership(claims: &mut Claims<Replayed<Swarm>>) {
    connected(claims);
    stays_open(claims);
}

fn delivered_once(claims: &mut Claims<Replayed<Swarm>>) {
    claims.at_end("once", "every other node receives the broadcast of node 0 exactly once", |_, state| {
        state.projection().views.iter().map(|view| view.received).eq([0, 1, 1])
    });
}

/// A shortest run that violates the swarm's first claim.
fn counterexample(swarm: Swarm) -> Vec<Event> {
    let report = search(&Replayed::new(swarm), &Options { stop: Stop::FirstViolation, ..Options::single() });
    let run =
        report.findings[0].verdict.run().expect("the finding is gone: update docs/assurance/findings.md");
    run.actions().copied().collect()
}

#[test]
fn concurrent_joins_connect_every_node() {
    let script = &[(1, Join(0)), (2, Join(0))];
    quorate::test::complete(Replayed::new(Swarm {
        nodes: 3,
        before: &[(0, Open(0))],
        script,
        claims: membership,
    }));
}

#[test]
fn a_broadcast_arrives_once() {
    let before = &[(0, Open(0)), (1, Join(0)), (2, Join(0))];
    quorate::test::complete(Replayed::new(Swarm {
        nodes: 3,
        before,
        script: &[(0, Broadcast(0))],
        claims: delivered_once,
    }));
}

#[test]
fn the_others_stay_connected_if_their_contact_quits() {
    let before = &[(0, Open(0)), (1, Join(0)), (2, Join(0))];
    quorate::test::complete(Replayed::new(Swarm {
        nodes: 3,
        before,
        script: &[(0, Quit(0))],
        claims: membership,
    }));
}

#[test]
fn a_node_that_quits_before_the_answer_and_joins_again_gets_no_neighbour() {
    let script = &[(1, Join(0)), (1, Quit(0)), (1, Join(0))];
    let swarm = || Swarm { nodes: 2, before: &[(0, Open(0))], script, claims: connected };

    // In the default order, the answer arrives first.
    quorate::test::within_deviations(Replayed::new(swarm()), 0);

    let join = Deliver { from: 1, to: 0 };
    let answer = Deliver { from: 0, to: 1 };
    assert_eq!(
        counterexample(swarm()),
        [Command(1, Join(0)), join, Command(1, Quit(0)), answer, Command(1, Join(0)), join]
    );
}

#[test]
fn quitting_one_topic_disconnects_the_neighbour_in_another() {
    let before = &[(0, Open(0)), (0, Open(1)), (1, Join(0)), (1, Join(1))];
    let swarm = |claims| Swarm { nodes: 2, before, script: &[(1, Quit(1))], claims };

    assert_eq!(counterexample(swarm(stays_open)), [Command(1, Quit(1))]);
    assert_eq!(counterexample(swarm(connected)).len(), 5);
}
