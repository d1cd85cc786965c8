//! Findings A and B: omnipaxos 0.2.4.

use crate::findings::run::{Run, changed};
use quorate::foreign::Foreign;
use quorate_foreign::omnipaxos::cluster::{Shown, View};
use quorate_foreign::omnipaxos::server::NodeView;
use quorate_foreign::omnipaxos::{Budgets, Cluster, Event};

fn plenty<const S: bool>() -> Cluster<S> {
    let mut cluster = Cluster::new(&[9; 3], &[9; 3]);
    cluster.budgets = Budgets { cuts: 9, trims: 9, ..cluster.budgets };
    cluster
}

/// The state of the nodes as text.
fn states<const S: bool>(run: &Run<Cluster<S>>) -> String
where
    Cluster<S>: Foreign<Event = Event, Projection = View<S>>,
{
    let node = |(pid, shown): (u64, &Shown<S>)| {
        let NodeView { decided, compacted, reads, misread, panic, .. } = &shown.node;
        let odd = misread.iter().chain(panic).map(|odd| format!(", {odd}")).collect::<String>();
        format!(
            "node {pid} has decided index {decided} and compacted index {compacted}, and reads {reads:?}{odd}"
        )
    };
    (1..).zip(&run.view().nodes).map(node).collect::<Vec<_>>().join("; ")
}

/// Delivers all messages in flight.
fn settle<const S: bool>(run: &mut Run<Cluster<S>>) -> &mut Run<Cluster<S>>
where
    Cluster<S>: Foreign<Event = Event>,
{
    run.all(|event| matches!(event, Event::Deliver(..)))
}

/// Finding A. Nodes 1 to 3 decide a first command; node 3 misses the second, and then reconnects.
#[test]
fn a_reconnecting_omnipaxos_follower_loses_decided_commands() {
    let mut run: Run<Cluster<true>> = Run::new("A", plenty());
    settle(run.does(Event::Lead(1)));
    settle(run.does(Event::Append(1)));
    let all_decided = run.view().nodes.iter().all(|shown| shown.node.decided == 1);
    let good = all_decided && !run.breaks("agreement") && !run.breaks("reads");
    assert!(good, "{}", changed("A", &format!("the first command is not decided by all: {}", states(&run))));
    settle(run.does(Event::Cut((1, 3))).does(Event::Cut((2, 3))).does(Event::Append(1)));
    settle(run.does(Event::Reconnect((1, 3))).does(Event::Reconnect((2, 3))));
    let states = states(&run);
    println!("{states}");
    assert!(
        run.breaks("agreement"),
        "{}",
        changed("A", &format!("agreement is no longer violated: {states}"))
    );
    let node = &run.view().nodes[2].node;
    let as_reported = node.misread.as_deref() == Some("a snapshot of 1 commands stands for 2");
    let other = format!("agreement is violated in a different way: {states}");
    assert!(as_reported && node.decided == 2 && node.panic.is_none(), "{}", changed("A", &other));
}

/// Finding B. Node 1 has accepted a command, but does not know that it is decided. The log is trimmed, and
/// node 1 reconnects after two leader changes.
#[test]
fn omnipaxos_violates_agreement_when_a_follower_resyncs_from_a_trimmed_log() {
    let mut run: Run<Cluster<false>> = Run::new("B", plenty());
    settle(run.does(Event::Lead(2)));
    run.does(Event::Append(2));
    run.all(|event| matches!(event, Event::Deliver(link, name) if !(link.1 == 1 && name == "Decide")));
    run.does(Event::Cut((1, 2))).does(Event::Cut((1, 3)));
    settle(run.does(Event::Trim(2)));
    settle(run.does(Event::Lead(3)));
    settle(run.does(Event::Append(3)));
    settle(run.does(Event::Lead(2)));
    let good = !run.breaks("agreement") && !run.breaks("reads");
    assert!(
        good,
        "{}",
        changed("B", &format!("a property is violated before node 1 reconnects: {}", states(&run)))
    );
    settle(run.does(Event::Reconnect((1, 2))).does(Event::Reconnect((1, 3))));
    let panics = format!("a node panics when node 1 reconnects: {}", states(&run));
    assert!(!run.breaks("no-panic"), "{}", changed("B", &panics));
    settle(run.does(Event::Append(2)));
    let states = states(&run);
    println!("{states}");
    assert!(
        run.breaks("agreement"),
        "{}",
        changed("B", &format!("agreement is no longer violated: {states}"))
    );
}
