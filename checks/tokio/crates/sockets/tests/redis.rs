//! mini-redis: a second `subscribe` fails if a message of the first channel is waiting.

use crate::{at, listen, spawn_real};
use mini_redis::client::connect;
use quorate_tokio::Simulation;
use std::net::SocketAddr;
use tokio::net::TcpListener;

async fn serve(listener: TcpListener) {
    mini_redis::server::run(listener, std::future::pending::<()>()).await.unwrap();
}

async fn publish(server: SocketAddr) {
    connect(server).await.unwrap().publish("first", "news".into()).await.unwrap();
}

async fn subscribe_twice(server: SocketAddr, between: impl Future) {
    let mut subscriber = connect(server).await.unwrap().subscribe(vec!["first".into()]).await.unwrap();
    between.await;
    subscriber.subscribe(&["second".into()]).await.expect("the second subscription fails");
}

#[test]
fn a_client_reads_its_own_write() {
    let simulation = Simulation::new(|sim| {
        sim.host("db", || async { serve(listen("db").await).await });
        for name in ["alice", "bob"] {
            sim.client(name, async move {
                let mut client = connect("db:80").await.unwrap();
                client.set(name, name.into()).await.unwrap();
                assert_eq!(client.get(name).await.unwrap().unwrap(), name);
            });
        }
    });
    simulation.deviations(1).random_runs(0..50).check();
}

#[test]
fn a_waiting_message_fails_a_second_subscription() {
    let simulation = Simulation::new(|sim| {
        sim.host("db", || async { serve(listen("db").await).await });
        sim.client("publisher", publish(at("db")));
        sim.client("subscriber", subscribe_twice(at("db"), async {}));
    });
    simulation.fails_with("the second subscription fails").check();
}

#[tokio::test]
#[should_panic = "the second subscription fails"]
async fn it_happens_on_real_sockets() {
    let server = spawn_real(serve).await;
    subscribe_twice(server, publish(server)).await;
}
