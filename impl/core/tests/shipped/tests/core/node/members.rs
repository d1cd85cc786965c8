//! Changes of the membership.

use crate::node::cluster::{create, get, set, set_version, snapshot_always, stat, versions};
use crate::node::fleet::{Fleet, id, observer, replace, voter};
use quorate_core::catalog::{self, Query, SERVER_CHECK};
use quorate_core::lock::Lifetime;
use quorate_core::node::Edit::{self, Add, Expect, Promote, Put, Remove, Retain};
use quorate_core::node::{
    CatalogRequest, Config, Consistency, MembershipReply, MembershipRequest, Message, Notice, Refusal,
    Request,
};
use quorate_machine::NodeId;

/// The settings with which a node catches up by log, and by snapshot.
const CATCH_UPS: [fn(&mut Config); 2] = [|_| {}, snapshot_always];

#[test]
fn one_server_becomes_three_and_then_another_one() {
    for settings in CATCH_UPS {
        let mut fleet = Fleet::with(1, settings);
        let edits = [fleet.join(1), fleet.join(2)];
        assert_eq!(fleet.change(0, &edits).number(), 2, "new voters are observers first");
        fleet.assert_voters(&[0, 1, 2]);
        assert_eq!(fleet.change(1, &edits).number(), 2, "a repeated request changes nothing");
        fleet.change(1, &[Retain(vec![id(2)])]);
        (0..2).for_each(|node| fleet.kill(node));
        fleet.restart(2);
        fleet.assert_voters(&[2]);
    }
}

#[test]
fn an_observer_is_added_promoted_and_demoted() {
    let mut fleet = Fleet::new(3);
    fleet.join(3);
    let added = fleet.change(1, &[Add(observer(3))]);
    fleet.assert_voters(&[0, 1, 2]);
    fleet.change(3, &[Expect(added.version()), Promote(id(3))]);
    fleet.assert_voters(&[0, 1, 2, 3]);
    let demoted = fleet.change(3, &[Put(observer(0)), Put(observer(2))]);
    fleet.restart(2);
    fleet.assert_voters(&[1, 3]);
    for node in 0..4 {
        assert_eq!(fleet.node(node).zxid(), fleet.node(1).zxid());
        assert!(fleet.inner.notices.contains(&(node, Notice::Reconfigured(demoted.clone()))));
    }
    fleet.inner.ask(1, Request::Transfer(NodeId(3)));
    fleet.settle();
    assert_eq!(fleet.node(0).state().leader(), Some(NodeId(3)));
}

#[test]
fn any_server_removes_any_server_without_waiting_for_an_election_timeout() {
    for (requester, removed) in [(0, 0), (0, 1), (1, 0), (1, 1), (1, 2)] {
        let mut fleet = Fleet::new(3);
        let (client, _) = fleet.connect(removed);
        let request = fleet.begin(requester, &[Remove(id(removed))]);
        fleet.settle();
        let others: Vec<u16> = (0..3).filter(|node| *node != removed).collect();
        let progress = fleet.node(others[0]).progress();
        assert_eq!((progress.configuration, progress.is_established), (1, true));
        assert!(fleet.outcome(request).is_ok_and(|it| it.has_removed(NodeId(removed))));
        fleet.assert_voters(&others);
        assert!(fleet.node(removed).is_released() && !fleet.node(removed).is_ready());
        assert_eq!(fleet.take(client), [Message::Closed(client.on)]);
    }
}

#[test]
fn a_session_survives_the_replacement_of_all_servers_at_once() {
    for settings in CATCH_UPS {
        let mut fleet = Fleet::with(3, settings);
        let (client, session) = fleet.connect(1);
        let created = stat(&fleet.call(client, create("/lock", Lifetime::Ephemeral)));
        let edits = [fleet.join(3), fleet.join(4), fleet.join(5), Retain((3..6).map(id).collect())];
        fleet.change(1, &edits);
        (0..3).for_each(|node| fleet.kill(node));
        fleet.assert_voters(&[3, 4, 5]);
        let client = fleet.dial(4, Some(session));
        fleet.settle();
        assert_eq!(fleet.accepted(client), session);
        assert_eq!(stat(&fleet.call(client, get("/lock"))), created);
    }
}

#[test]
fn writes_in_flight_across_the_stop_take_effect_once_and_in_order() {
    for removed in [0, 2] {
        let mut fleet = Fleet::new(3);
        let (client, _) = fleet.connect(1);
        fleet.begin(1, &[Remove(id(removed))]);
        for version in 0..40 {
            fleet.send(client, set_version(version));
            let next: Vec<_> = (0..2).filter_map(|_| fleet.inner.network.pop_front()).collect();
            next.into_iter().filter(|(_, to, _)| to.0 < 3).for_each(|it| fleet.inner.deliver(it));
        }
        fleet.run(6);
        let replies = fleet.replies(client);
        assert_eq!(versions(&replies), Vec::from_iter(1..=40));
        let stop = fleet.node(1).state().membership().expect("the change is made").version();
        assert!(stat(&replies[0]).changed < stop && stop < stat(&replies[39]).changed);
    }
}

#[test]
fn a_wiped_server_votes_only_once_it_is_replaced() {
    for settings in CATCH_UPS {
        for has_joined in [false, true] {
            let mut fleet = Fleet::with(3, settings);
            for (wiped, others, address) in [(0, [1, 2], None), (2, [0, 1], Some("new:1")), (0, [1, 2], None)]
            {
                fleet.wipe(wiped, has_joined);
                fleet.assert_voters(&others);
                fleet.restart(wiped);
                fleet.assert_voters(&others);
                fleet.change(0, &[replace(wiped, address)]);
                fleet.assert_voters(&[0, 1, 2]);
            }
            fleet.kill(1);
            fleet.assert_voters(&[0, 2]);
        }
    }
}

#[test]
fn a_voter_whose_disk_no_stop_entry_names_votes_only_with_its_first() {
    for settings in CATCH_UPS {
        let mut fleet = Fleet::with(3, settings);
        fleet.kill(2);
        assert_eq!(fleet.change(0, &[Add(observer(3))]).members()[2].disk, None);
        for voters in [&[0, 1, 2][..], &[0, 1]] {
            for _ in 0..2 {
                fleet.restart(2);
                fleet.assert_voters(voters);
            }
            fleet.wipe(2, false);
        }
    }
}

#[test]
fn a_replaced_disk_that_returns_does_not_vote() {
    for is_founding_disk in [true, false] {
        let mut fleet = Fleet::new(3);
        if !is_founding_disk {
            fleet.change(0, &[Add(observer(3))]);
        }
        let old = fleet.inner.disks[2].clone();
        fleet.wipe(2, false);
        fleet.change(0, &[replace(2, None)]);
        fleet.inner.disks[2] = old;
        fleet.restart(2);
        fleet.assert_voters(&[0, 1]);
        assert_eq!(fleet.inner.notices.contains(&(2, Notice::Superseded)), is_founding_disk);
    }
}

#[test]
fn a_wiped_sole_founder_that_has_begun_a_second_log_stops() {
    let mut fleet = Fleet::new(1);
    let edits = [fleet.join(1), fleet.join(2)];
    fleet.change(0, &edits);
    fleet.isolated = Some(0);
    fleet.wipe(0, false);
    fleet.run(5);
    let forked = fleet.node(0).zxid();
    fleet.isolated = None;
    fleet.assert_voters(&[1, 2]);
    assert!(fleet.inner.notices.contains(&(0, Notice::Superseded)));
    assert_eq!(fleet.node(0).zxid(), forked);
    fleet.wipe(0, true);
    fleet.change(1, &[replace(0, None)]);
    fleet.assert_voters(&[0, 1, 2]);
}

#[test]
fn a_voter_that_missed_several_configurations_catches_up_from_a_stranger() {
    for (settings, by_snapshot) in CATCH_UPS.into_iter().zip([false, true]) {
        let mut fleet = Fleet::with(3, settings);
        fleet.isolated = Some(0);
        fleet.run(9);
        let edits = [fleet.join(3), fleet.join(4)];
        fleet.change(1, &edits);
        fleet.change(3, &[Remove(id(1)), Remove(id(2))]);
        (1..4).for_each(|node| fleet.kill(node));
        fleet.isolated = None;
        fleet.assert_voters(&[0, 4]);
        assert_eq!((fleet.configuration(0), fleet.has_installed(0)), (3, by_snapshot));
    }
}

#[test]
fn a_deposed_leader_whose_source_dies_catches_up_from_another() {
    for settings in CATCH_UPS {
        let mut fleet = Fleet::with(3, settings);
        fleet.isolated = Some(0);
        fleet.elect(1);
        fleet.change(1, &[Add(observer(3))]);
        fleet.isolated = None;
        fleet.request(1, MembershipRequest::List);
        fleet.deliver_until(|it| {
            it.inner.network.iter().any(|(from, _, it)| from.0 == 1 && it.paxos().is_some())
        });
        fleet.inner.network.pop_back();
        fleet.kill(1);
        fleet.run(25);
        fleet.assert_voters(&[0, 2]);
    }
}

#[test]
fn a_voter_that_missed_a_stop_entry_gives_up_a_deaf_source_for_good() {
    let mut fleet = Fleet::new(3);
    let next = fleet.configuration(0) + 1;
    fleet.isolated = Some(2);
    fleet.run(9);
    fleet.begin(0, &[Add(observer(3))]);
    fleet.deliver_until(|it| it.node(1).progress().configuration == next);

    // The new configuration has no leader, so both of its nodes keep polling. The deaf one's poll always comes first.
    fleet.deaf = Some(0);
    fleet.isolated = None;
    fleet.run(40);

    assert_eq!(fleet.configuration(2), next);
    let (client, _) = fleet.connect(2);
    fleet.write_all(client, [set("/", None)]);
}

#[test]
fn a_removed_leader_that_alone_knows_of_the_stop_tells_its_successor() {
    let mut fleet = Fleet::new(1);
    fleet.join(1);
    fleet.change(0, &[Add(observer(1))]);
    fleet.run(2);
    fleet.begin(0, &[Promote(id(1)), Remove(id(0))]);
    fleet.deliver_until(|it| it.node(0).progress().configuration == 2);
    fleet.isolated = Some(0);
    fleet.restart(0);
    fleet.run(30);
    assert!(!fleet.node(0).is_released());
    fleet.isolated = None;
    fleet.assert_voters(&[1]);
    assert!(fleet.node(0).is_released());
}

#[test]
fn a_server_that_was_removed_while_down_is_released_also_after_a_restart() {
    for settings in CATCH_UPS {
        let mut fleet = Fleet::with(4, settings);
        fleet.kill(3);
        fleet.change(0, &[Remove(id(3))]);
        for _ in 0..2 {
            fleet.restart(3);
            fleet.run(9);
            assert!(fleet.node(3).is_released());
            fleet.kill(0);
        }
    }
}

#[test]
fn a_removed_server_is_released_by_members_of_a_later_configuration() {
    for settings in CATCH_UPS {
        let mut fleet = Fleet::with(4, settings);
        fleet.begin(0, &[Remove(id(3))]);
        fleet.deliver_until(|it| it.node(3).progress().configuration == 1);
        assert!(!fleet.node(3).is_released());

        fleet.isolated = Some(3);
        fleet.run(9);
        fleet.change(0, &[Remove(id(2))]);
        fleet.kill(2);

        fleet.isolated = None;
        fleet.run(9);
        assert!(fleet.node(3).is_released());
    }
}

#[test]
fn a_stopping_server_does_not_lead_the_next_configuration() {
    let mut fleet = Fleet::new(3);
    fleet.inner.ask(1, Request::Stop);
    fleet.change(0, &[Remove(id(0))]);
    fleet.assert_voters(&[1, 2]);
    assert!(fleet.node(1).replica().is_stopped());
    assert_eq!(fleet.node(1).leader(), Some(NodeId(2)));
}

/// Crashes the writer, or every node, before each record of a change. The operator then asks again.
fn survives_every_crash(founders: u16, prepare: fn(&mut Fleet) -> Vec<Edit>, voters: &[u16]) {
    for (settings, takes_all) in CATCH_UPS.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        for records in 0.. {
            let mut fleet = Fleet::with(founders, settings);
            let (client, _) = fleet.connect(0);
            fleet.write_all(client, [create("/kept", Lifetime::Persistent)]);
            let edits = prepare(&mut fleet);
            (fleet.inner.sync_at_once, fleet.crash_after) = (false, Some((records, takes_all)));
            let request = fleet.begin(0, &edits);
            fleet.run(10);
            if fleet.crash_after.is_some() {
                assert!(fleet.outcome(request).is_ok() && records > 5);
                break;
            }
            fleet.inner.sync_at_once = true;
            fleet.transmit(request, Message::Closed(request.on));
            let is_done = |node: &u16| fleet.node(*node).progress().votes == voters.contains(node);
            if !fleet.up().iter().all(is_done) {
                fleet.change(0, &edits);
            }
            fleet.assert_voters(voters);
            assert!(fleet.has(voters[0], "/kept"), "after {records} records");
            assert!(fleet.inner.written.iter().all(|(_, write)| write.is_plausible()));
        }
    }
}

#[test]
fn the_removal_of_the_leader_survives_a_crash_at_every_record() {
    survives_every_crash(3, |_| vec![Remove(id(0))], &[1, 2]);
}

#[test]
fn a_move_to_another_server_survives_a_crash_at_every_record() {
    survives_every_crash(1, |fleet| vec![fleet.join(1), Remove(id(0))], &[1]);
}

#[test]
fn a_replacement_survives_a_crash_at_every_record() {
    let prepare = |fleet: &mut Fleet| {
        fleet.wipe(2, true);
        vec![replace(2, None)]
    };
    survives_every_crash(3, prepare, &[0, 1, 2]);
}

#[test]
fn of_two_concurrent_changes_only_one_is_made() {
    let mut fleet = Fleet::new(3);
    let requests = [fleet.begin(1, &[Put(observer(1))]), fleet.begin(2, &[Put(observer(2))])];
    let outcomes = requests.map(|request| fleet.outcome(request).map(|it| it.number()));
    assert_eq!(outcomes, [Ok(1), Err(Refusal::Conflict)]);
    fleet.assert_voters(&[0, 2]);
    assert_eq!((fleet.configuration(2), fleet.node(2).pending()), (1, 0));
}

#[test]
fn a_change_is_reported_as_made_although_another_has_followed_it() {
    let mut fleet = Fleet::new(3);
    let request = fleet.begin(2, &[Add(observer(3))]);
    fleet.deliver_until(|it| it.node(2).progress().configuration == 1);
    fleet.isolated = Some(2);
    fleet.settle();
    fleet.change(0, &[Add(observer(4))]);
    fleet.isolated = None;
    assert_eq!(fleet.outcome(request).map(|it| it.members().len()), Ok(5));
}

#[test]
fn the_list_shows_the_progress_of_the_members_that_answer() {
    let mut fleet = Fleet::new(3);
    for answering in [3, 2] {
        let request = fleet.request(1, MembershipRequest::List);
        let MembershipReply::Listed(membership, mut progress) = fleet.reply(request) else {
            panic!("no list")
        };
        progress.sort();
        assert!(membership.members().iter().map(|it| it.server.clone()).eq((0..3).map(voter)));
        assert_eq!(
            progress,
            Vec::from_iter((0..answering).map(|it| (NodeId(it), fleet.node(it).progress())))
        );
        fleet.kill(2);
    }
}

#[test]
fn a_removed_server_leaves_the_catalog_for_good() {
    let mut fleet = Fleet::new(3);
    fleet.change(0, &[Add(observer(3))]);
    fleet.change(0, &[Remove(id(3))]);
    assert!(!fleet.node(0).state().catalog().is_used());
    for node in 0..3 {
        let (name, service) = (node.to_string(), catalog::Service::new("", "consul", "consul"));
        let member = catalog::Member::new(catalog::Node::new(&name, ""), service, 1000);
        let read = CatalogRequest::Read {
            query: Query::Checks,
            consistency: Consistency::Default,
            seen: 0,
            cached: 0,
        };
        for request in [CatalogRequest::Start(member.into()), read] {
            let client = fleet.client(node);
            fleet.transmit(client, Message::CatalogCall(client.on, request.into()));
        }
    }
    let listed = |fleet: &mut Fleet| {
        fleet.run(30);
        let catalog = fleet.node(1).state().catalog();
        (
            ["0", "1", "2"].map(|name| catalog.check(name, SERVER_CHECK).is_some()),
            catalog.countdowns().count(),
        )
    };
    assert_eq!(listed(&mut fleet), ([true; 3], 3));
    fleet.change(1, &[Remove(id(0))]);
    assert_eq!(listed(&mut fleet), ([false, true, true], 2));
}
