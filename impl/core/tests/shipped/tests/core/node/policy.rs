//! The settings that go through the log: the quota, and the first text of `/zookeeper/config`.

use crate::node::cluster::{create, create_with, data, delete, set};
use crate::node::fleet::Fleet;
use quorate_core::lock::{self, Lifetime, Permissions};
use quorate_core::node::{AclEntry, Body, ClientRequest, Config, Edit, Identity, Operation, Request, State};
use quorate_machine::NodeId;

/// Restarts three nodes with changed settings, as releases that read this format.
pub(crate) fn restart(fleet: &mut Fleet, format: u32, change: fn(&mut Config)) {
    change(&mut fleet.inner.config);
    for node in 0..3 {
        fleet.inner.config.audit_nonce = Some(fleet.inner.written.len() as u64);
        fleet.restart(node);
    }

    for node in 0..3 {
        for peer in 0..3 {
            fleet.inner.ask(node, Request::PeerFormat(NodeId(peer), Some(format)));
        }
    }
    fleet.run(15);
}

#[track_caller]
fn assert_quota(fleet: &Fleet, expected: Option<u64>) {
    for node in 0..3 {
        let state = fleet.node(node).state();
        assert_eq!(state.quota(), expected);
        assert_eq!(State::from_snapshot(&state.to_snapshot()).as_ref(), Some(state));
    }
}

fn listed_members(fleet: &Fleet) -> String {
    let node = fleet.node(1).state().tree().node("/zookeeper/config").unwrap();
    String::from_utf8(node.data.to_vec()).unwrap()
}

#[test]
fn an_upgraded_cluster_has_no_quota_until_one_is_set_and_then_keeps_it() {
    let mut fleet = Fleet::new(3);
    restart(&mut fleet, 1, |config| config.quota_bytes = Some(5000));
    assert_eq!(fleet.node(0).state().format(), 1);
    assert_quota(&fleet, None);

    fleet.inner.config.default_quota_bytes = Some(9000);
    restart(&mut fleet, 2, |config| config.quota_bytes = None);
    assert_quota(&fleet, None);

    restart(&mut fleet, 2, |config| config.quota_bytes = Some(5000));
    restart(&mut fleet, 2, |config| config.quota_bytes = None);
    assert_quota(&fleet, Some(5000));

    restart(&mut fleet, 2, |config| config.quota_bytes = Some(0));
    assert_quota(&fleet, None);
}

#[test]
fn the_default_quota_of_a_new_cluster_only_rises_with_its_leader() {
    let mut fleet = Fleet::with(3, |config| config.is_new_cluster = true);
    restart(&mut fleet, 2, |config| config.default_quota_bytes = Some(9000));
    assert_quota(&fleet, Some(9000));

    fleet.inner.config.is_new_cluster = false;
    restart(&mut fleet, 2, |config| config.default_quota_bytes = Some(20_000));
    assert_quota(&fleet, Some(20_000));

    restart(&mut fleet, 2, |config| config.default_quota_bytes = Some(9000));
    assert_quota(&fleet, Some(20_000));
}

#[test]
fn a_full_cluster_refuses_growth_and_nothing_else() {
    let mut fleet = Fleet::new(3);
    let (client, _) = fleet.connect(0);
    fleet.write_all(client, [create_with("/big", data(&[0; 9000]), Lifetime::Persistent)]);
    restart(&mut fleet, 2, |config| config.quota_bytes = Some(5000));

    let (client, _) = fleet.connect(1);
    // Logs are replayed against this measure, so it must never change.
    assert_eq!(fleet.node(1).state().stored_bytes(), 9906);

    let exceeded = lock::Error::QuotaExceeded;
    assert_eq!(fleet.call(client, create("/new", Lifetime::Ephemeral)), exceeded.into());
    assert_eq!(fleet.call(client, set("/big", data(&[0; 9001]))), exceeded.into());
    assert_eq!(fleet.call(client, create("/big", Lifetime::Persistent)), lock::Error::NodeExists.into());

    let resize = |length| Operation::set("/big".to_owned(), data(&vec![0; length]), None);
    let multi = ClientRequest::Multi(vec![resize(1), resize(9001)]);
    assert_eq!(fleet.call(client, multi), Body::MultiFailed(1, exceeded.into()));

    fleet.write_all(
        client,
        [set("/big", data(&[1; 9000])), delete("/big"), create("/new", Lifetime::Persistent)],
    );
    assert!(fleet.has(1, "/new"));
}

/// Gives all permissions to the users of the client that sends it.
pub(crate) fn restrict(path: &str) -> Operation {
    Operation::set_acl(path.to_owned(), &[AclEntry::new(Permissions::ALL, "auth", "")], None)
}

pub(crate) fn login(name: &str) -> ClientRequest {
    ClientRequest::Authenticate(Identity::Digest(format!("{name}:digest")))
}

#[test]
fn the_quota_weighs_an_access_list_with_the_users_that_auth_stands_for() {
    let mut fleet = Fleet::new(3);
    let (client, _) = fleet.connect(0);
    fleet.call(client, login("alice"));
    fleet.write_all(
        client,
        [
            create_with("/big", data(&[0; 9000]), Lifetime::Persistent),
            create("/own", Lifetime::Persistent),
            ClientRequest::Write(restrict("/own")),
        ],
    );
    restart(&mut fleet, 2, |config| config.quota_bytes = Some(5000));

    let (client, _) = fleet.connect(1);
    fleet.call(client, login("alice"));
    let exceeded = lock::Error::QuotaExceeded;
    assert_eq!(fleet.call(client, ClientRequest::Write(restrict("/big"))), exceeded.into());
    let multi = ClientRequest::Multi(vec![restrict("/own"), restrict("/big")]);
    assert_eq!(fleet.call(client, multi), Body::MultiFailed(1, exceeded.into()));

    // A list that stays the same adds nothing.
    fleet.write_all(client, [ClientRequest::Write(restrict("/own"))]);
}

#[test]
fn auth_may_add_16_mib_to_a_request() {
    let mut fleet = Fleet::new(3);
    let (client, _) = fleet.connect(0);
    fleet.write_all(client, [create("/own", Lifetime::Persistent)]);
    for user in 0..60 {
        assert_eq!(fleet.call(client, login(&format!("{user:01000}"))), Body::Done);
    }

    let multi = |length| ClientRequest::Multi(vec![restrict("/own"); length]);
    let refusal = fleet.call(client, multi(300));
    assert!(matches!(&refusal, Body::MultiFailed(250.., error) if *error == lock::Error::InvalidAcl.into()));
    assert!(matches!(fleet.call(client, multi(250)), Body::Multi(_)));
}

#[test]
fn the_first_members_are_listed_from_format_2_until_they_change() {
    let mut fleet = Fleet::with(3, |config| config.lists_members = true);
    restart(&mut fleet, 1, |_| {});
    assert_eq!(listed_members(&fleet), "");

    restart(&mut fleet, 2, |_| {});
    let text = listed_members(&fleet);
    assert!(text.matches(":participant").count() == 3 && text.ends_with("\nversion=0"), "{text}");

    let changed = fleet.change(1, &[Edit::Remove(crate::node::fleet::id(2))]);
    fleet.run(10);
    assert_eq!(listed_members(&fleet), changed.text());
}

#[test]
fn a_setting_overrides_a_lower_default_and_an_earlier_setting() {
    let mut fleet = Fleet::with(3, |config| config.is_new_cluster = true);
    restart(&mut fleet, 2, |config| config.default_quota_bytes = Some(9000));

    for bytes in [20_000, 30_000] {
        fleet.inner.config.quota_bytes = Some(bytes);
        restart(&mut fleet, 2, |_| {});
        assert_quota(&fleet, Some(bytes));
    }
}
