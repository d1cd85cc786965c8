//! Changes of the membership that are refused, and ZooKeeper's `reconfig`.

use crate::node::cluster::{Client, Cluster, data, get, set_version, stat};
use crate::node::fleet::{Fleet, id, observer, replace, voter};
use quorate_core::lock::{self, Zxid};
use quorate_core::node::Edit::{Add, Expect, Promote, Put, Remove, Retain};
use quorate_core::node::{
    Body, ClientRequest, Error, Identity, Message, Read, Refusal, Request, Server, Timer,
};
use quorate_machine::NodeId;

const CONFIG: &str = "/zookeeper/config";

#[test]
fn an_invalid_change_is_refused_and_writes_nothing() {
    let mut fleet = Fleet::new(3);
    let before = fleet.node(0).zxid();
    let cases = [
        (vec![Remove(7)], Refusal::Unknown(7)),
        (vec![Promote(7)], Refusal::Unknown(7)),
        (vec![replace(7, None)], Refusal::Unknown(id(7))),
        (vec![Add(observer(1))], Refusal::Exists(id(1))),
        (vec![Add(Server::new(id(1), true, "new:1"))], Refusal::Exists(id(1))),
        (vec![Add(Server::new(99, true, voter(1).peer_addr))], Refusal::SameAddress(id(1), 99)),
        (vec![Retain(vec![id(0)]), Put(observer(0))], Refusal::NoVoter),
        ((3..256).map(observer).map(Add).collect(), Refusal::TooMany),
        (vec![Expect(Zxid(9)), Remove(id(2))], Refusal::Conflict),
        (vec![replace(2, None)], Refusal::StillVotes(id(2))),
        (vec![replace(2, Some("new:1"))], Refusal::StillVotes(id(2))),
    ];
    for (edits, refusal) in cases {
        assert_eq!(fleet.try_change(1, &edits), Err(refusal));
    }
    assert_eq!(fleet.node(0).zxid(), before);
}

#[test]
fn a_change_that_would_lose_the_quorum_is_refused() {
    let faults: [fn(&mut Fleet); 2] = [|fleet| fleet.kill(2), |fleet| fleet.wipe(2, false)];
    for (fault, is_disk_named) in faults.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let mut fleet = Fleet::new(3);
        if is_disk_named {
            fleet.change(2, &[Add(observer(3))]);
        }
        fault(&mut fleet);
        let moved = Put(Server::new(id(1), true, "new:1"));
        for (edit, expected) in
            [(Remove(id(1)), "[10, 12] is needed, but [12]"), (moved, "but [11, 12] cannot")]
        {
            let refusal = fleet.try_change(0, &[edit]).expect_err("too few voters are left").to_string();
            assert!(refusal.contains(expected), "{refusal}");
        }
        fleet.change(0, &[Remove(id(2))]);
        fleet.assert_voters(&[0, 1]);
    }
}

#[test]
fn a_server_without_a_quorum_refuses_every_change() {
    let mut fleet = Fleet::new(3);
    fleet.isolated = Some(0);
    assert_eq!(fleet.try_change(0, &[Retain(vec![id(0)])]), Err(Refusal::NoQuorum));
    fleet.isolated = None;
    fleet.assert_voters(&[0, 1, 2]);
}

#[test]
fn a_new_server_stays_an_observer_until_it_has_caught_up() {
    let mut fleet = Fleet::new(3);
    assert_eq!(fleet.try_change(0, &[Add(voter(3))]), Err(Refusal::Silent(id(3))));
    let edits = [fleet.join(3)];
    let request = fleet.begin(0, &edits);
    for _ in 0..90 {
        fleet.inner.timer(0, Timer::Tick);
        fleet.inner.deliver_where(|(_, to, message)| to.0 != 3 || message.paxos().is_none());
        fleet.inner.lose_all();
    }
    assert_eq!(fleet.outcome(request), Err(Refusal::Behind(id(3), fleet.node(0).zxid().0)));
    fleet.assert_voters(&[0, 1, 2]);
    fleet.change(0, &edits);
    fleet.assert_voters(&[0, 1, 2, 3]);
}

#[test]
fn a_server_makes_one_change_at_a_time_until_its_operator_hangs_up() {
    let mut fleet = Fleet::new(3);
    let first = fleet.begin(0, &[Add(voter(3))]);
    assert_eq!(fleet.try_change(0, &[Remove(id(2))]), Err(Refusal::InProgress));
    fleet.transmit(first, Message::Closed(first.on));
    fleet.join(3);
    fleet.change(0, &[Remove(id(2))]);
    fleet.assert_voters(&[0, 1]);
    assert_eq!(fleet.take(first), []);
}

#[test]
fn no_change_is_made_while_a_member_runs_an_older_release() {
    let mut fleet = Fleet::new(3);
    fleet.inner.ask(0, Request::Outdated(NodeId(2), true));
    let request = fleet.begin(0, &[Remove(id(1))]);
    assert!(fleet.inner.network.iter().all(|(_, to, _)| to.0 != 2), "it cannot decode a poll");
    assert_eq!(fleet.outcome(request), Err(Refusal::Outdated(id(2))));
    fleet.inner.ask(0, Request::Outdated(NodeId(2), false));
    fleet.change(0, &[Remove(id(1))]);
}

fn super_user(fleet: &mut Fleet, node: u16) -> Client {
    let (client, _) = fleet.connect(node);
    assert_eq!(
        fleet.call(client, ClientRequest::Authenticate(Identity::Super("super:x".into()))),
        Body::Done
    );
    client
}

#[test]
fn reconfig_is_answered_in_order_with_the_new_members_and_fires_their_watch() {
    let mut fleet = Fleet::new(1);
    let (client, (watcher, _)) = (super_user(&mut fleet, 0), fleet.connect(0));
    fleet.call(watcher, ClientRequest::Read { read: Read::Data, path: CONFIG.into(), watch: true });
    fleet.join(1);
    let [first, second] = [observer(0), voter(1)].map(|mut server| {
        server.client_addr = Some(format!("client:{}", server.id));
        Put(server)
    });
    let reconfig = ClientRequest::Reconfig(vec![Expect(Zxid(0)), first, second]);
    for request in [set_version(0), reconfig, set_version(1), get(CONFIG)] {
        fleet.send(client, request);
    }
    fleet.run(10);
    let replies = fleet.replies(client);
    let text = format!(
        "server.10=host0:2888:2888:observer;client:10\nserver.11=host1:2888:2888:participant;client:11\nversion={:x}",
        stat(&replies[1]).changed.0
    );
    assert_eq!(replies[1], Body::Data(data(text.as_bytes()), stat(&replies[3])));
    assert!(replies[..3].is_sorted_by_key(|reply| stat(reply).changed));
    assert!(matches!(fleet.take(watcher)[..], [Message::Event(..)]));
}

#[test]
fn a_reconfig_that_removes_its_own_server_is_answered_before_the_connection_ends() {
    let mut fleet = Fleet::new(3);
    let client = super_user(&mut fleet, 1);
    fleet.send(client, ClientRequest::Reconfig(vec![Remove(id(1))]));
    fleet.run(5);
    assert!(matches!(
        fleet.take(client)[..],
        [Message::Reply { body: Body::Data(..), .. }, Message::Closed(_)]
    ));
}

#[test]
fn reconfig_fails_with_zookeepers_errors() {
    let reconfig = |edit| ClientRequest::Reconfig(vec![edit]);
    let mut fleet = Fleet::new(3);
    let (anyone, _) = fleet.connect(0);
    let [client, other] = [(); 2].map(|()| super_user(&mut fleet, 0));
    assert_eq!(fleet.call(anyone, reconfig(Remove(id(1)))), lock::Error::NoAuth.into());
    assert_eq!(fleet.call(client, reconfig(Expect(Zxid(9)))), lock::Error::BadVersion.into());
    assert_eq!(fleet.call(client, reconfig(Remove(7))), lock::Error::BadArguments.into());
    fleet.kill(2);
    fleet.send(client, reconfig(Remove(id(1))));
    assert_eq!(fleet.call(other, reconfig(Remove(id(2)))), Body::Refused(Error::ReconfigInProgress));
    fleet.run(22);
    assert_eq!(fleet.replies(client), [Body::Refused(Error::NewConfigNoQuorum)]);
    fleet.inner.ask(0, Request::Outdated(NodeId(1), true));
    assert_eq!(fleet.call(client, reconfig(Remove(id(2)))), Body::Refused(Error::ReconfigDisabled));

    let mut undescribed = Cluster::new();
    let (client, _) = undescribed.connect(0);
    assert_eq!(undescribed.call(client, reconfig(Remove(1))), Body::Refused(Error::ReconfigDisabled));
}
