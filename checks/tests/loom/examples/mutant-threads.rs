//! Runs a publisher and a picker concurrently under loom, and prints the result in the format of
//! `checks/mutants/src/lib.rs`.
//!
//! In the result, `states` counts loom's interleavings, and `steps` counts the picks up to the first wrong
//! one.

use quorate_core_loom::balance::{Change, Config, Host, HostId, Policy, open};
use serde_json::json;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Instant,
};

/// Publishes a host list that replaces host 1 with host 2 (down) and host 3. Returns two picks that race with
/// the publication, and one pick made after it.
fn picks() -> [Option<u64>; 3] {
    let config = Config { policy: Policy::Random, panic_threshold: 0, ..Config::default() };
    let (mut publisher, mut picker) = open(config).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    let publishing = loom::thread::spawn(move || {
        let down = Change::Health { host: HostId(2), is_healthy: false };
        publisher.publish(&[Change::Hosts(vec![Host::new(2, 1), Host::new(3, 1)]), down]);
        publisher
    });
    let mut pick = || picker.peek(0).ok().map(|host| host.0);
    let (first, second) = (pick(), pick());
    let _publisher = publishing.join().expect("the publisher thread must not panic");
    [first, second, pick()]
}

fn main() {
    let (clock, runs) = (Instant::now(), Arc::new(Mutex::new(Vec::new())));
    let shared = Arc::clone(&runs);
    loom::model::Builder::new().check(move || {
        let picks = picks();
        shared.lock().expect("no run should have panicked").push(picks);
    });
    let (runs, mut broken) = (runs.lock().expect("no run should have panicked"), BTreeMap::new());
    for (at, picks) in (0..3).flat_map(|at| runs.iter().map(move |picks| (at, picks))) {
        let property = match picks[at] {
            Some(1) if at == 2 => "RB-S1",
            Some(1 | 3) => continue,
            _ => "RB-S18",
        };
        broken.entry(property).or_insert_with(|| {
            eprintln!("{property}: the picks are {:?}", &picks[..=at]);
            json!({ "property": property, "steps": at + 1 })
        });
    }
    let result = json!({
        "bounds": "2 threads under loom, 1 publish, 3 picks; its states are interleavings",
        "ended": "complete",
        "violated": broken.values().collect::<Vec<_>>(),
        "states": runs.len(),
        "seconds": clock.elapsed().as_secs_f64(),
    });
    println!("{result}");
}
