//! What a restarted server may read before it has a quorum.

use super::cluster::Servers;
use quorate_core::catalog::{Entry, Operation, Query};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};
use quorate_machine::Replicated;

#[test]
fn a_stale_read_after_a_restart_waits_only_if_it_could_go_back_in_time() {
    let mut waits = 0;
    // The number of writes decides whether the last is in a snapshot.
    for writes in 1..6 {
        let mut servers = Servers::joined(3, 60_000);
        for value in 0..writes {
            servers.write(1, vec![Operation::put(Entry::new("written", &[value]))]);
        }
        servers.isolated = Some(1);
        servers.restart(1);

        for key in ["written", "untouched"] {
            let query = Query::Entry(key.into());
            let shown = servers.newest().query(&query);
            servers
                .call(1, CatalogRequest::Read { query, consistency: Consistency::Stale, seen: 0, cached: 0 });

            match &servers.replies()[..] {
                [(_, CatalogReply::Found(_, found))] => assert_eq!(**found, shown),
                [] if key == "written" => waits += 1,
                other => panic!("the read of {key} got {other:?}"),
            }
        }
    }
    assert!(waits > 0, "no restart has lost a write that the server had shown");
}
