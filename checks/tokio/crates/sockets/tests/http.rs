//! An axum service that keeps a counter in a file, with reqwest clients.

use axum::Router;
use axum::routing::post;
use quorate::trace::Trace;
use quorate_tokio::{Simulation, folder};
use std::path::PathBuf;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::sync::Mutex;

async fn serve(file: PathBuf, holds_lock: bool) {
    let lock = Arc::new(Mutex::new(()));
    let issue = move || async move {
        let _guard = holds_lock.then_some(lock.lock().await);
        let ticket = tokio::fs::read_to_string(&file).await.map_or(0, |text| text.parse().unwrap()) + 1;
        tokio::fs::write(&file, ticket.to_string()).await.unwrap();
        ticket.to_string()
    };
    let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
    axum::serve(listener, Router::new().route("/tickets", post(issue))).await.unwrap();
}

async fn buy() -> reqwest::Result<String> {
    let client = reqwest::Client::builder().no_proxy().build()?;
    client.post("http://shop/tickets").send().await?.text().await
}

fn simulation(holds_lock: bool) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        sim.host("shop", move || serve(folder("shop").join("counter"), holds_lock));
        sim.client("buyers", async {
            let (one, other) = tokio::join!(buy(), buy());
            assert_ne!(one.unwrap(), other.unwrap(), "a ticket is sold twice");
        });
    });
    simulation.deviations(1)
}

#[test]
fn a_race_between_two_requests_is_found() {
    simulation(false).fails_with("a ticket is sold twice").check();
}

#[test]
fn each_write_and_send_of_the_race_shows_a_function_of_the_program() {
    let file = simulation(false).fails_with("sold twice").check().results.remove(0).trace.unwrap();
    let steps = Trace::load(&file).unwrap().harness.unwrap().steps;

    let effects = steps.iter().filter_map(|step| step.extra.get("effects")?.as_array()).flatten();
    let calls = effects.map(|effect| [&effect["method"], &effect["callers"][0]["function"]]);
    let mut calls = Vec::from_iter(calls.map(|call| call.map(|part| part.as_str().unwrap()).join(" in ")));
    calls.retain(|call| !call.starts_with("reads"));
    calls.sort();

    let each_request = ["opens in serve", "sends in buy", "sends in serve", "writes in serve"];
    assert_eq!(calls, each_request.map(|call| [call; 2]).concat());
}

#[test]
fn the_corrected_service_passes() {
    simulation(true).random_runs(0..50).check();
}

#[test]
fn a_kill_between_truncating_and_writing_is_found() {
    let simulation = Simulation::new(|sim| {
        sim.host("shop", || serve(folder("shop").join("counter"), true));
        sim.client("buyer", async {
            let mut attempts = tokio::time::interval(crate::SECOND);
            while buy().await.is_err() {
                attempts.tick().await;
            }
        });
    });
    simulation.clone().deviations(1).resets(1).partitions(1).check();
    simulation.deviations(1).kills(1).fails_with("ParseIntError").check();
}
