//! Protocols on top of each other, as the server runs them.

mod kazoo;

use quorate::{
    registry::{Check, Context, Judgement},
    simulate::Plan,
    world::Member,
};
use quorate_checks::{
    lock::frontend::{
        clients::{ClientEvent, Timer},
        machine::Of,
    },
    together::{
        lock_on_paxos::{RANDOM, Server, random, wild},
        registry_on_paxos,
    },
};
use quorate_core::{
    lock::client::Notice,
    paxos::{TimerKind, forwarder},
};
use quorate_machine::cluster::Cluster;

/// The full tier has these runs with more seeds.
const SEEDS: u64 = 40;

#[test]
fn clients_at_paxos_servers_keep_their_promises_under_every_fault() {
    holds(&random(Plan { seeds: 0..SEEDS, ..RANDOM }));
}

#[test]
fn clients_that_watch_the_registry_at_paxos_servers_see_what_was_there_under_every_fault() {
    holds(&registry_on_paxos::random(Plan { seeds: 0..SEEDS, ..registry_on_paxos::RANDOM }));
}

fn holds(check: &Check) {
    let outcome = check.run(&Context { traces: None, ..Context::default() }, "wild");
    println!("{}", outcome.lines.join("\n"));
    assert_eq!(outcome.results[0].judgement, Judgement::Met, "{:?}", outcome.results[0].sentence);
}

/// ZooKeeper's clients get `ConnectionLoss` here, and have to find out for themselves whether their write took effect.
#[test]
fn a_change_of_leader_costs_a_client_no_answer() {
    let election = Member::Server(forwarder::Timer::Log(TimerKind::Election));
    let mut config = wild().config;
    config.server.log.log.pre_vote = false;
    // The client is node 3, and its first server is node 0.
    let mut cluster = Cluster::<Of<Server>>::new(config, 4);
    cluster.timer(1, election);
    cluster.deliver_all();
    let told = |cluster: &Cluster<Of<Server>>| -> Vec<Notice> {
        let news = cluster.notices.iter().filter_map(|(_, notice)| match notice {
            Member::Client(ClientEvent::Heard(told)) => Some(*told),
            _ => None,
        });
        news.collect()
    };
    assert!(matches!(told(&cluster)[..], [Notice::Connected, Notice::Holds(_)]));

    // The lock is given back, and the leader fails before it has heard of that.
    cluster.timer(3, Member::Client(Timer::Release));
    cluster.deliver_among(&[0, 3]);
    cluster.crash(1, 0);
    cluster.timer(2, election);
    cluster.deliver_all();
    assert!(
        matches!(told(&cluster)[..], [Notice::Connected, Notice::Holds(_), Notice::Free]),
        "{:?}",
        told(&cluster)
    );
}
