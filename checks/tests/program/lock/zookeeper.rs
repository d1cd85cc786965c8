//! Differential tests of our data tree against a real ZooKeeper 3.8: the same operations give the same results.
//!
//! A run generates random operations, sends them to ZooKeeper in batches over several sessions, applies them
//! to the tree, and compares every field of every reply. Times are not compared. ZooKeeper numbers its writes
//! differently, so each of its zxids is translated to ours for the same write.

mod client;
mod compare;
mod draw;
mod server;
mod watches;

use client::{Client, LONG_MS};
use compare::Both;
use draw::Draw;
use server::Server;

/// The default number of operations. `QUORATE_ZOOKEEPER_OPERATIONS` overrides it.
const OPERATIONS: usize = 100_000;

/// The number of operations that are in flight to ZooKeeper at a time.
const BATCH: usize = 50;

#[test]
fn every_reply_matches_zookeepers() {
    let Some(server) = Server::start() else { return };
    let asked = std::env::var("QUORATE_ZOOKEEPER_OPERATIONS").ok().and_then(|text| text.parse().ok());
    let seed = std::env::var("QUORATE_SEED").ok().and_then(|text| text.parse().ok()).unwrap_or(1);
    println!("seed {seed} (QUORATE_SEED)");
    let (mut both, mut draw) = (Both::new(&server), Draw::new(seed));
    let mut done = 0;
    while done < asked.unwrap_or(OPERATIONS) {
        done += both.batch(&mut draw, BATCH);
    }
    println!("{done} operations, {} of them writes that took effect; {}", both.effective, both.summary());
    assert!(both.effective > done / 10, "only {} of {done} operations took effect", both.effective);
}

#[test]
fn an_expired_session_loses_its_ephemeral_nodes_as_in_zookeeper() {
    const SESSIONS: usize = 20;
    let Some(server) = Server::start() else { return };
    let mut both = Both::new(&server);
    both.expire(SESSIONS);
}

#[test]
fn zookeeper_resumes_a_session_only_with_its_password() {
    let Some(server) = Server::start() else { return };
    let first = Client::connect(&server, None, LONG_MS);
    let (session, mut password) = (first.session, first.password.clone());
    let back = Client::connect(&server, Some((session, password.clone())), LONG_MS);
    assert_eq!(back.session, session);
    password[0] ^= 1;
    let stranger = Client::connect(&server, Some((session, password)), LONG_MS);
    assert_eq!(stranger.session, 0, "ZooKeeper should report a wrong password as an expired session");
}
