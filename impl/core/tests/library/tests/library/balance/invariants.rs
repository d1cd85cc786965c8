//! The invariants of the query server detect a damaged state.

use quorate_core::balance::queries::{Queries, QueryMessage};
use quorate_core::balance::store::Store;
use quorate_core::paxos::{forwarder::Forwarder, server};
use quorate_core_tests::laws::{assert_detects, assert_plain};
use quorate_machine::{Connected, Connection, Machine, NodeId};
use serde_json::json;

#[test]
fn the_invariants_detect_a_damaged_state() {
    type Server = Queries<Forwarder<Store>>;
    let (server, on) = (
        Server::recover(&server::Config::new(1), NodeId(0), &Default::default()),
        Connection { client: NodeId(1), number: 2 },
    );
    assert_detects(&server, Server::check_invariants, "/waits/by_time", json!([[1, on]]));
    assert_plain(&server, &server.clone(), true);
    assert_eq!([Server::closed(on), QueryMessage::Born].map(|it| Server::connection(&it)), [Some(on), None]);
}
