//! The invariants of the front end and of session expiry detect a damaged state.

#![allow(deprecated, reason = "tests superseded code")]

use quorate_core::lock::frontend::{self, Frontend, FrontendMessage};
use quorate_core::lock::{Expiry, ExpiryConfig, Service};
use quorate_core::paxos::{forwarder::Forwarder, server};
use quorate_core_tests::laws::{assert_detects, edited};
use quorate_machine::{Connected, Connection, Machine, NodeId};
use serde_json::json;

#[test]
fn the_invariants_of_the_machines_detect_a_damaged_state() {
    let leader = edited(&Expiry::recover(&ExpiryConfig { tick_ms: 1 }, NodeId(0), &()), |json| {
        json["leader"] = json!(0);
        json["sessions"]["1"] = json!({ "timeout": 2, "silent": 2, "touches": 0, "closing": false });
    });
    assert_detects(&leader.expect("timers"), Expiry::check_invariants, "/sessions/1/silent", 3);

    type Server = Frontend<Forwarder<Service>>;
    let config =
        frontend::Config { log: server::Config::new(1), queue: 1, greetings: 1, timeouts_ms: (1, 1) };
    let (server, on) = (
        Server::recover(&config, NodeId(0), &Default::default()),
        Connection { client: NodeId(1), number: 2 },
    );
    assert_detects(&server, Server::check_invariants, "/owners", json!({ "1": on }));
    assert_eq!(
        [Server::closed(on), FrontendMessage::Born].map(|it| Server::connection(&it)),
        [Some(on), None]
    );
}
