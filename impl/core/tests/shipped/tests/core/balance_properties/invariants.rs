//! The machines' invariants detect damaged states, and their accessors show the state.

use proptest::{collection::vec, prelude::*};
use quorate_core::balance::health::{self, Health};
use quorate_core::balance::requests::{self, Attempts, ClientInput, Repeat};
use quorate_core::balance::{Change, Config, Host, HostId, Members, Ring};
use quorate_core_tests::laws::assert_detects;
use quorate_core_tests::strategies::check;
use quorate_machine::{Driver, Machine, NodeId, RequestId};
use serde_json::json;

#[test]
fn the_invariants_detect_a_damaged_state() {
    let health = Health::recover(&health::Config::default(), NodeId(0), &());
    assert_detects(&health, Health::check_invariants, "/is_awaited", true);

    let mut request =
        Driver::<Attempts>::start(&requests::Config::default(), NodeId(1), &(), &mut Vec::new());
    assert!(!request.machine().is_open());
    request.request(RequestId(0), ClientInput::Begin(Repeat::Safe), &mut Vec::new());
    assert!(request.machine().is_open());
    assert_detects(request.machine(), Attempts::check_invariants, "/client", json!(null));

    let mut members = Members::new(Config::default());
    members.apply(&Change::Hosts(vec![Host::new(1, 1)]));
    assert_detects(&members, Members::check_invariants, "/hosts/1/ejected", 1);
}

#[test]
fn a_change_of_the_hosts_says_whether_it_changed_anything() {
    let host = || (0..4_u64).prop_map(HostId);
    let change = prop_oneof![
        (1..5_u64).prop_map(|count| Change::Hosts((0..count).map(|id| Host::new(id, 1)).collect())),
        (host(), any::<bool>()).prop_map(|(host, is_healthy)| Change::Health { host, is_healthy }),
        (host(), any::<bool>()).prop_map(|(host, is_draining)| Change::Drain { host, is_draining }),
        vec(host(), 0..2).prop_map(|failing| Change::Tick { failing }),
    ];
    check(100, &[], (0..3_u32, vec(change, 0..30)), |(slow_start, changes)| {
        let mut members = Members::new(Config { slow_start, ..Config::default() });
        for change in changes {
            let before = members.clone();
            assert_eq!(members.apply(&change), members != before, "{change:?}");
            members.check_invariants();
        }
    });
}

#[test]
fn a_ring_position_has_one_host_even_if_a_heavy_host_takes_over_exactly_there() {
    check(20, &[], 0..1_000_u64, |first| {
        let points = |weights: [u64; 3]| {
            let ring = json!(Ring::new((first..).map(HostId).zip(weights), 1, 100));
            let mut slots: Vec<(u64, usize)> =
                serde_json::from_value(ring["slots"].clone()).expect("the slots");
            slots.dedup();
            slots
        };
        let (mut weights, [low, middle, high]) = ([1; 3], [0, 1, 2].map(|at| points([1; 3])[at]));
        // The weighted distances to the two other points are equal just above the lowest one.
        (weights[middle.1], weights[high.1]) = (middle.0 - low.0 - 1, high.0 - low.0 - 1);
        assert_eq!(Vec::from_iter(points(weights).into_iter().filter(|point| point.0 == low.0)), [low]);
    });
}
