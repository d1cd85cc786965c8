//! SQLite under crashes. It is written in C, and keeps a table of its file locks in a static.

use crate::SECOND;
use quorate_tokio::{Simulation, folder, reached};
use rusqlite::Connection;
use std::thread::sleep;
use std::time::Duration;

/// A server that adds a row at each start, with this value of SQLite's setting `synchronous`.
fn adding_rows(synchronous: &'static str) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        let mut committed = 0;
        sim.blocking_host("db", move || {
            let database = Connection::open(folder("db").join("data")).unwrap();
            // By default, a stale lock would make the server wait beyond the end of the run.
            database.busy_timeout(Duration::ZERO).unwrap();
            database.pragma_update(None, "synchronous", synchronous).unwrap();
            database.execute("CREATE TABLE IF NOT EXISTS starts (id INTEGER PRIMARY KEY)", []).unwrap();

            let rows: u32 = database.query_row("SELECT count(*) FROM starts", [], |row| row.get(0)).unwrap();
            assert!(rows >= committed, "a committed row is lost");
            if committed > 0 {
                reached("recovered");
            }

            database.execute("INSERT INTO starts DEFAULT VALUES", []).unwrap();
            committed = rows + 1;
            sleep(SECOND);
        });
        sim.blocking_client("clock", || sleep(3 * SECOND));
    });
    simulation.deviations(1).max_delay(SECOND / 4)
}

/// A kill inside a transaction must also release the locks that the process held.
#[test]
fn committed_rows_survive_a_kill() {
    adding_rows("FULL").kills(1).sometimes("recovered").check();
}

#[test]
fn committed_rows_survive_a_power_cut_with_extra_syncs() {
    adding_rows("EXTRA").power_cuts(1).sometimes("recovered").check();
}

/// A transaction commits by deleting its journal, and only `EXTRA` syncs the directory after that. SQLite documents it.
#[test]
fn a_power_cut_rolls_back_a_committed_row_without_them() {
    adding_rows("FULL").power_cuts(1).fails_with("a committed row is lost").check();
}
