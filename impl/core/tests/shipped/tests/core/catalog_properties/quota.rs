//! Keys near the quota, against a map of their lengths; and a host's inventory at the quota.

use super::cluster::{Servers, settings};
use quorate_core::catalog::{Condition, Entry, Inventory, Node, Operation, Query, Record, Refusal, Service};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};
use quorate_core_tests::runner::{Draw, check, ensure, same};
use quorate_machine::Replicated;
use std::collections::BTreeMap;

const QUOTA: u64 = 16_000;

/// More than a write weighs apart from its value.
const OVERHEAD: u64 = 1_000;

fn servers_with_quota() -> Servers {
    let mut config = settings(3);
    config.quota_bytes = Some(QUOTA);
    let servers = Servers::audited(config);
    assert_eq!(servers.cluster.machine(0).state().quota(), Some(QUOTA));
    servers
}

fn stored_bytes(servers: &Servers, server: u16) -> u64 {
    servers.cluster.machine(server).state().stored_bytes()
}

/// Returns whether the quota allows the write.
fn put(servers: &mut Servers, key: &str, length: u64) -> bool {
    let entry = Entry::new(key, &vec![0; length as usize]);
    let operations = vec![Operation::Put(Record::Entry(entry.into()), Condition::Always)];
    servers.call(0, CatalogRequest::Execute(operations.into(), Consistency::Default));
    servers.settle();

    match &servers.replies()[..] {
        [(_, CatalogReply::Executed(Ok(_)))] => true,
        [(_, CatalogReply::Executed(Err(refusals)))] if refusals[..] == [(0, Refusal::Quota(QUOTA))] => false,
        other => panic!("expected success or the quota's refusal, got {other:?}"),
    }
}

#[test]
fn keys_stay_within_the_quota_and_only_growth_near_it_is_refused() {
    check(40, 40, &[&["refused", "rewritten-when-full"]], |record, _, steps| {
        let mut servers = servers_with_quota();
        let mut lengths = BTreeMap::new();

        for mut draw in steps.iter().map(|step| Draw::new(step)) {
            let key = draw.pick(&["a", "b", "c", "d"]);
            if draw.one_in(8) {
                servers.write(0, vec![Operation::DeleteTree(key.into())]);
                lengths.remove(key);
                continue;
            }

            let length = draw.pick(&[0, 5_000, 5_000, 5_001]);
            let grows = lengths.get(key).is_none_or(|old| length > *old);
            let before = stored_bytes(&servers, 0);

            if put(&mut servers, key, length) {
                lengths.insert(key, length);
                record.reach("rewritten-when-full", before + length > QUOTA);
            } else {
                let is_near = before + length + OVERHEAD > QUOTA;
                ensure(
                    "only growth near the quota is refused",
                    grows && is_near,
                    format_args!("{length} at {before}"),
                )?;
                same("a refusal stores nothing", stored_bytes(&servers, 0), before)?;
                record.reach("refused", true);
            }

            let stored = stored_bytes(&servers, 0);
            let allowed = lengths.values().sum()..=QUOTA;
            ensure("all values count, and fit", allowed.contains(&stored), format_args!("{stored}"))?;
        }

        servers.tick(1);
        same("a follower counts the same", stored_bytes(&servers, 2), stored_bytes(&servers, 0))
    });
}

fn send_inventory(servers: &mut Servers, node: &Node, service: &Service) {
    let stamp = servers.newest().host_status(&node.name, &node.id).unwrap().stamp;
    let inventory = Inventory::new(node.clone().into(), vec![service.clone().into()], 60_000);
    let operations = vec![Operation::SyncHost(inventory.into(), stamp)];
    servers.call(0, CatalogRequest::Execute(operations.into(), Consistency::Default));
    servers.settle();
}

#[test]
fn an_instance_whose_update_does_not_fit_stays_listed_unless_it_has_moved() {
    type Change = fn(&mut Node, &mut Service);
    let changes: [(&str, Change, bool); 5] = [
        ("only metadata", |_, _| {}, true),
        ("the host's address", |node, _| node.address = "10.0.0.9".into(), false),
        ("the address", |_, service| service.address = "10.0.0.9".into(), false),
        ("the port", |_, service| service.port += 1, false),
        ("the name", |_, service| service.name = "api".into(), false),
    ];

    let listed = |servers: &Servers| servers.newest().query(&Query::Health("web".into())).instances;

    for (what, change, stays) in changes {
        let mut servers = servers_with_quota();
        let mut node = Node::new("host", "10.0.0.2");
        node.id = "id".into();
        let mut service = Service::new("host", "web", "web");
        send_inventory(&mut servers, &node, &service);
        let before = listed(&servers);
        assert_eq!(before.len(), 1);

        node.meta = [("note".into(), "x".repeat(3 * QUOTA as usize).into())].into();
        service.meta = node.meta.clone();
        change(&mut node, &mut service);
        send_inventory(&mut servers, &node, &service);
        assert_eq!(listed(&servers), if stays { before } else { Vec::new() }, "{what} has changed");
    }
}
