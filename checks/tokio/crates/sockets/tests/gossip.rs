//! Three nodes of chitchat, on its own UDP transport.

use crate::{SECOND, at};
use chitchat::transport::UdpTransport;
use chitchat::{ChitchatConfig, ChitchatHandle, ChitchatId, FailureDetectorConfig, spawn_chitchat};
use quorate_tokio::{Simulation, reached};
use std::cell::Cell;
use std::rc::Rc;

async fn start(name: &str, generation: u64, value: u64) -> ChitchatHandle {
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(name.to_owned(), generation, at(name)),
        cluster_id: "cluster".to_owned(),
        gossip_interval: SECOND,
        listen_addr: at(name),
        seed_nodes: vec![at("seed").to_string()],
        failure_detector_config: FailureDetectorConfig::default(),
        marked_for_deletion_grace_period: 3_600 * SECOND,
        catchup_callback: None,
        extra_liveness_predicate: None,
    };
    spawn_chitchat(config, vec![(name.to_owned(), value.to_string())], &UdpTransport).await.unwrap()
}

/// Each server publishes how often it has started, and the observer must learn the latest counts.
fn simulation(raises_generation: bool) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        let servers = ["seed", "member"].map(|name| (name, Rc::new(Cell::new(0))));
        for (name, starts) in servers.clone() {
            sim.host(name, move || {
                starts.set(starts.get() + 1);
                let starts = starts.get();
                async move {
                    let _node = start(name, if raises_generation { starts } else { 0 }, starts).await;
                    std::future::pending().await
                }
            });
        }

        sim.client("observer", async move {
            let node = start("observer", 0, 0).await;
            let chitchat = node.chitchat();
            let mut ticks = tokio::time::interval(SECOND);
            loop {
                ticks.tick().await;
                let view = chitchat.lock().await;
                let knows = |(name, starts): &(&str, Rc<Cell<u64>>)| {
                    view.node_states()
                        .values()
                        .any(|state| state.get(name) == Some(&starts.get().to_string()))
                };
                if servers.iter().all(knows) {
                    break;
                }
            }
            if servers.iter().any(|(_, starts)| starts.get() > 1) {
                reached("restart");
            }
        });
    });
    simulation.deviations(1).faults(1).max_delay(2 * SECOND).time_limit(30 * SECOND)
}

#[test]
fn the_nodes_converge_after_any_fault() {
    simulation(true).random_runs(0..30).sometimes("restart").check();
}

/// The crate's documentation forbids this, so it is a planted defect, and not a finding.
#[test]
fn a_restart_with_the_same_generation_is_never_noticed() {
    simulation(false).fails_with("observer never finishes").check();
}
