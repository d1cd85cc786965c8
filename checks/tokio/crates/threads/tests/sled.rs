//! sled writes through a global pool of threads, which ends with the first run.

use quorate::check::{Check, Context};
use quorate::judge::Conclusion;
use quorate_tokio::{Simulation, folder};
use std::thread::{park, sleep};
use std::time::Duration;

quorate_tokio::intercept_io!();

const POOL: &str = "spawned in sled::threadpool";

/// No later run confirms a write, so the check would pass without having checked anything.
#[test]
fn the_check_stops_and_names_the_global_pool() {
    let simulation = Simulation::new(|sim| {
        let mut is_flushed = false;
        sim.blocking_host("db", move || {
            let database = sled::open(folder("db").join("data")).unwrap();
            assert!(!is_flushed || database.contains_key("key").unwrap(), "a flushed write is lost");
            database.insert("key", "value").unwrap();
            database.flush().unwrap();
            is_flushed = true;
            park();
        });
        sim.blocking_client("clock", || sleep(Duration::from_secs(3)));
    });

    let check = Check::from(simulation.deviations(1).power_cuts(1));
    let result = check.run(&Context { traces: None, ..Context::default() }, "test").results.remove(0);
    assert!(matches!(&result.conclusion, Conclusion::Unsound { why } if why.contains(POOL)), "{result:?}");
}
