//! Tests of the lock service and the registry on top of Paxos, as the server composes them.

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

/// The number of seeds. The full tier runs the same checks with more.
const SEEDS: u64 = 40;

#[test]
fn lock_service_on_paxos_is_safe_under_every_fault() {
    holds(&random(Plan { seeds: 0..SEEDS, ..RANDOM }));
}

#[test]
fn registry_queries_on_paxos_are_consistent_under_every_fault() {
    holds(&registry_on_paxos::random(Plan { seeds: 0..SEEDS, ..registry_on_paxos::RANDOM }));
}

fn holds(check: &Check) {
    let outcome = check.run(&Context { traces: None, ..Context::default() }, "wild");
    println!("{}", outcome.lines.join("\n"));
    assert_eq!(outcome.results[0].judgement, Judgement::Met, "{:?}", outcome.results[0].sentence);
}

/// If the leader changes during a write, ZooKeeper's clients get `ConnectionLoss` and must find out whether
/// the write took effect. Our client gets its reply.
#[test]
#[allow(deprecated, reason = "this test is of the superseded front end")]
fn a_client_gets_its_reply_across_a_leader_change() {
    let election = Member::Server(forwarder::Timer::Log(TimerKind::Election));
    let mut config = wild().config;
    config.server.log.log.pre_vote = false;
    // The client is node 3, and its first server is node 0.
    let mut cluster = Cluster::<Of<Server>>::new(config, 4);
    cluster.timer(1, election);
    cluster.deliver_all();
    let notices = |cluster: &Cluster<Of<Server>>| -> Vec<Notice> {
        let heard = cluster.notices.iter().filter_map(|(_, notice)| match notice {
            Member::Client(ClientEvent::Heard(notice)) => Some(*notice),
            _ => None,
        });
        heard.collect()
    };
    assert!(matches!(notices(&cluster)[..], [Notice::Connected, Notice::Holds(_)]));

    // The client releases the lock, and the leader crashes before it receives the release.
    cluster.timer(3, Member::Client(Timer::Release));
    cluster.deliver_among(&[0, 3]);
    cluster.crash(1, 0);
    cluster.timer(2, election);
    cluster.deliver_all();
    assert!(
        matches!(notices(&cluster)[..], [Notice::Connected, Notice::Holds(_), Notice::Free]),
        "{:?}",
        notices(&cluster)
    );
}
