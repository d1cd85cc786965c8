// A tokio program that is checked against `tests/specs/Register.tla`. Set the package up as in
// `docs/check/simulation.md`.
//
// The oracle takes `spec.mapped()` as its model, and each client reports its calls as formulas. The oracle
// checks the invariants and the safety of each `PROPERTY`, and prints the actions that no run has taken.

use quorate::prelude::*;
use quorate_tla::{Tla, step};
use quorate_tokio::Simulation;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

// SAFETY: no reference into a static leaves its host.
quorate_tokio::intercept_io!(unsafe fresh_statics);

/// Sends a value to store, or 0 to read. A killed server gives no answer.
async fn call(request: u8) -> std::io::Result<u8> {
    let mut stream = TcpStream::connect("db:80").await?;
    stream.write_u8(request).await?;
    stream.read_u8().await
}

fn simulation() -> Simulation {
    let oracle = Oracle::new(Tla::open("tests/specs/Register.tla").unwrap().mapped());
    Simulation::new(move |sim| {
        sim.host("db", || async {
            let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
            let mut value = 0; // the defect: it is not on disk
            while let Ok((mut stream, _)) = listener.accept().await {
                value = stream.read_u8().await.ok().filter(|request| *request > 0).unwrap_or(value);
                stream.write_u8(value).await.ok();
            }
        });

        let run = oracle.start();
        let reporter = run.clone();
        sim.client("app", async move {
            let put = reporter.call("app");
            while call(7).await.is_err() {
                tokio::time::sleep(std::time::Duration::from_secs(1)).await;
            }
            put.returned(step!("Put(7)"));

            tokio::time::sleep(std::time::Duration::from_secs(5)).await;
            if let Ok(value) = call(0).await {
                reporter.call("app").returned(step!("value = {value}"));
            }
        });
        sim.at_end(move || run.finish());
    })
}

#[test]
fn a_kill_loses_the_value() {
    simulation().deviations(1).check();
    simulation().deviations(1).kills(1).fails_with("`value = 0` is false, where value = 7").check();
}
