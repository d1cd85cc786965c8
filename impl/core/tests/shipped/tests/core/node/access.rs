//! Random clients and access lists on three nodes, against a reference model of ZooKeeper's access control.

use crate::node::cluster::{Client, delete};
use crate::node::fleet::Fleet;
use crate::node::policy::restart;
use quorate_core::lock::{Lifetime, Permissions, watches::Interest};
use quorate_core::node::{
    AclEntry, Body, ClientRequest, ConnectRequest, Edit, Identity, Message, Operation, Read, Request, Schemes,
};
use quorate_core_tests::runner::{Draw, Record, Verdict, check, same};
use quorate_machine::NodeId;

const NO_AUTH: i32 = -102;
const INVALID_ACL: i32 = -114;
const MUST_AUTHENTICATE: i32 = -124;

/// A scheme and an id.
type Name = (&'static str, &'static str);

/// Several schemes share an id, or have one that resembles the stored form of another.
const USERS: [Name; 7] = [
    ("sasl", "CN=a:1"),
    ("x509", "CN=a:1"),
    ("digest", "CN=a:1"),
    ("digest", "sasl:CN=a"),
    ("sasl", "10.0.0.1"),
    ("sasl", "super"),
    ("x509", "CN=b"),
];
const ADDRESS: Name = ("ip", "10.0.0.1");
const INVALID: [Name; 4] = [("digest", "sasl::super"), ("sasl", "a@b@c"), ("x509", "a"), ("super", "")];

/// The settings of the cluster.
#[derive(Debug)]
struct Model {
    format: u32,
    skips_acl: bool,
    required: Option<&'static str>,
}

/// A client's names, each with whether it is a super user.
type Names = [(Name, bool)];

impl Model {
    fn admits(&self, names: &Names) -> bool {
        self.required.is_none_or(|required| names.iter().any(|((scheme, _), _)| *scheme == required))
    }

    fn stores(&self, scheme: &str) -> bool {
        self.format >= 2 || !["sasl", "x509"].contains(&scheme)
    }

    /// Whether the list grants one of the `needed` permissions.
    fn allows(&self, names: &Names, acl: &[AclEntry], needed: Permissions) -> bool {
        let is_holder = |entry: &AclEntry| {
            let has = |id: &str| names.iter().any(|(name, _)| *name == (&entry.scheme, id));
            entry.scheme == "world" || has(&entry.id) || has("super")
        };

        (self.skips_acl && self.format >= 2)
            || names.iter().any(|(_, is_super)| *is_super)
            || acl.iter().any(|entry| entry.permissions.0 & needed.0 != 0 && is_holder(entry))
    }

    /// The list that a node gets; `None` if it is refused.
    fn resolve(&self, names: &Names, acl: &[AclEntry]) -> Option<Vec<AclEntry>> {
        let mut stored = Vec::new();
        for entry in acl {
            let mut holders = vec![(entry.scheme.as_str(), entry.id.as_str())];
            if entry.scheme == "auth" {
                holders = names.iter().map(|(name, _)| *name).filter(|name| *name != ADDRESS).collect();
            }

            holders.retain(|holder| self.stores(holder.0) && !INVALID.contains(holder));
            if holders.is_empty() {
                return None;
            }
            for (scheme, id) in holders {
                let entry = AclEntry::new(entry.permissions, scheme, id);
                if !stored.contains(&entry) {
                    stored.push(entry);
                }
            }
        }
        Some(stored)
    }
}

/// Connects a client with random identities. The first comes with the handshake, like a certificate.
fn connect(fleet: &mut Fleet, model: &Model, draw: &mut Draw<'_>) -> (Client, Vec<(Name, bool)>) {
    let mut names = Vec::new();
    for _ in 0..draw.below(4) {
        let name = draw_user(draw);
        names.push((name, draw.one_in(12) && model.stores(name.0)));
    }
    let mut identities = names.clone().into_iter().map(|((scheme, id), is_super)| match scheme {
        "sasl" => Identity::Sasl { user: id.into(), is_super },
        "x509" => Identity::X509 { subject: id.into(), is_super },
        _ if is_super => Identity::Super(id.into()),
        _ => Identity::Digest(id.into()),
    });

    let mut request = ConnectRequest::new(None, [7; 16], 4000);
    request.identity = identities.next().map(Box::new);
    if draw.one_in(2) {
        request.ip = Some([10, 0, 0, 1]);
        names.push((ADDRESS, false));
    }

    let client = fleet.client(draw.pick(&[0, 1, 2]));
    fleet.transmit(client, Message::Connect(client.on, request));
    fleet.settle();
    fleet.accepted(client);
    for request in [ClientRequest::Negotiate].into_iter().chain(identities.map(ClientRequest::Authenticate)) {
        assert_eq!(fleet.call(client, request), Body::Done);
    }
    (client, names)
}

/// Prefers the three users that share an id.
fn draw_user(draw: &mut Draw<'_>) -> Name {
    let count = draw.pick(&[3, USERS.len()]);
    draw.pick(&USERS[..count])
}

fn draw_entry(draw: &mut Draw<'_>) -> AclEntry {
    let user = draw_user(draw);
    let invalid = draw.pick(&INVALID);
    let (scheme, id) =
        draw.weighted(&[(12, user), (4, ("auth", "")), (2, ADDRESS), (1, ("world", "anyone")), (1, invalid)]);
    AclEntry::new(Permissions(draw.below(32) as u8), scheme, id)
}

/// Each request that an access list guards, with the permissions that allow it. None changes the node.
fn guarded_requests(path: &str) -> Vec<(ClientRequest, Permissions)> {
    let read = |read| ClientRequest::Read { read, path: path.into(), watch: false };
    let open = [AclEntry::new(Permissions::ALL, "world", "anyone")];
    let create = Operation::create(format!("{path}/."), None, &open, Lifetime::Persistent, false);
    let wrong_version = Some(9);

    vec![
        (read(Read::Exists), Permissions::READ),
        (read(Read::Data), Permissions::READ),
        (read(Read::Children), Permissions::READ),
        (read(Read::Descendants), Permissions::READ),
        (read(Read::Acl), Permissions::READ | Permissions::ADMIN),
        (ClientRequest::MultiRead(vec![(Read::Data, path.into())]), Permissions::READ),
        (ClientRequest::Multi(vec![Operation::check(path.into(), None)]), Permissions::READ),
        (ClientRequest::Write(Operation::set(path.into(), None, wrong_version)), Permissions::WRITE),
        (ClientRequest::Write(Operation::set_acl(path.into(), &open, wrong_version)), Permissions::ADMIN),
        (ClientRequest::Write(create), Permissions::CREATE),
        (delete(&format!("{path}/absent")), Permissions::DELETE),
        (ClientRequest::Reconfig(vec![Edit::Remove(99)]), Permissions(0)),
    ]
}

fn code(body: &Body) -> i32 {
    match body {
        Body::Refused(error) | Body::MultiFailed(_, error) => error.code(),
        Body::MultiRead(bodies) => code(&bodies[0]),
        _ => 0,
    }
}

/// One client creates a node, and another one watches it and tries every request.
fn step(fleet: &mut Fleet, model: &Model, record: &Record, draw: &mut Draw<'_>, path: &str) -> Verdict {
    let (owner, owner_names) = connect(fleet, model, draw);
    let (visitor, names) = connect(fleet, model, draw);
    let acl: Vec<AclEntry> = (0..=draw.below(3)).map(|_| draw_entry(draw)).collect();
    record.log(format_args!("{owner_names:?} creates {acl:?}, and {names:?} visits"));

    for (client, names) in [(owner, &owner_names), (visitor, &names)] {
        if !model.admits(names) {
            record.reach("unauthenticated", true);
            let (guarded, _) = draw.pick(&guarded_requests("/"));
            fleet.send(client, draw.pick(&[guarded, ClientRequest::Ping, ClientRequest::Sync]));

            let messages = fleet.take(client);
            let is_refused = matches!(&messages[..], [Message::Reply { body, .. }, Message::Closed(_)] if code(body) == MUST_AUTHENTICATE);
            return same("a client without a required identity is refused", is_refused, true);
        }
    }

    fleet.call(visitor, ClientRequest::AddWatch(path.into(), Interest::Lasting));
    let create = Operation::create(path.into(), None, &acl, Lifetime::Persistent, false);
    let created = fleet
        .call(owner, draw.pick(&[ClientRequest::Write(create.clone()), ClientRequest::Multi(vec![create])]));
    let Some(acl) = model.resolve(&owner_names, &acl) else {
        record.reach("invalid", true);
        return same("an invalid list is refused", code(&created), INVALID_ACL);
    };
    same("a valid list is accepted", code(&created), 0)?;
    same(
        "only a reader gets the event",
        !fleet.take(visitor).is_empty(),
        model.allows(&names, &acl, Permissions::READ),
    )?;

    for (request, needed) in guarded_requests(path) {
        let is_allowed = model.allows(&names, &acl, needed);
        record.reach(if is_allowed { "allowed" } else { "denied" }, true);
        record.reach("skipped", model.allows(&[], &[], needed));

        let body = fleet.call(visitor, request.clone());
        same(&format!("whether {request:?} is allowed"), code(&body) != NO_AUTH, is_allowed)?;
        if let Body::Acl(shown, _) = body
            && model.allows(&names, &acl, Permissions::ADMIN)
        {
            same("the stored list", &shown, &acl)?;
        }
    }
    Ok(())
}

#[test]
fn access_decisions_match_the_reference_model() {
    check(
        160,
        16,
        &[&["unauthenticated", "invalid", "allowed", "denied", "skipped", "format 1"]],
        |record, draw, steps| {
            let model = Model {
                format: draw.pick(&[2, 2, 2, 1]),
                skips_acl: draw.one_in(5),
                required: draw.pick(&[None, None, None, Some("sasl"), Some("x509"), Some("digest")]),
            };
            record.log(format_args!("{model:?}"));

            let mut fleet = Fleet::new(3);
            fleet.inner.config.skip_acl = model.skips_acl;
            if let Some(scheme) = model.required {
                fleet.inner.config.required_schemes = Schemes::default().with(scheme).unwrap();
            }
            restart(&mut fleet, model.format, |_| {});

            for (index, choices) in steps.iter().enumerate() {
                step(&mut fleet, &model, record, &mut Draw::new(choices), &format!("/{index}"))?;
            }

            if model.format < 2 {
                record.reach("format 1", true);
                let stored = format!("{:?}", fleet.inner.written);
                let new_item = ["Sasl", "X509", "sasl::", "x509::", "SkipAcl"]
                    .into_iter()
                    .find(|item| stored.contains(item));
                same("an older release can read the log", new_item, None)?;
            }
            Ok(())
        },
    );
}

#[test]
fn all_nodes_follow_the_leader_in_skipping_access_lists() {
    let mut fleet = Fleet::new(3);
    restart(&mut fleet, 2, |config| config.skip_acl = true);

    let NodeId(leader) = fleet.node(0).leader().unwrap();
    let follower = (leader + 1) % 3;
    fleet.inner.config.skip_acl = false;
    fleet.restart(follower);
    assert!(fleet.node(follower).state().skips_acl());

    restart(&mut fleet, 2, |_| {});
    assert!((0..3).all(|node| !fleet.node(node).state().skips_acl()));
}

#[test]
fn a_new_cluster_reaches_format_2_while_a_member_is_absent() {
    let mut fleet = Fleet::new(3);
    fleet.kill(2);
    fleet.inner.config.is_new_cluster = true;
    fleet.inner.config.peer_wait_ticks = 0;
    fleet.inner.config.audit_nonce = Some(1);
    for node in 0..2 {
        fleet.restart(node);
        fleet.inner.ask(node, Request::PeerFormat(NodeId(1 - node), Some(2)));
    }

    fleet.assert_voters(&[0, 1]);
    assert_eq!(fleet.node(0).state().format(), 2);
    assert!(fleet.node(0).state().is_new_cluster());
}

#[test]
fn ipv6_addresses_count_from_format_3_on() {
    for format in [2, 3] {
        let mut fleet = Fleet::new(3);
        restart(&mut fleet, format, |_| {});

        let mut request = ConnectRequest::new(None, [7; 16], 4000);
        request.ipv6 = Some(std::net::Ipv6Addr::LOCALHOST.octets().into());
        let client = fleet.client(1);
        fleet.transmit(client, Message::Connect(client.on, request));
        fleet.settle();
        fleet.accepted(client);

        let mut write =
            |operation| matches!(fleet.call(client, ClientRequest::Write(operation)), Body::Written(_));
        for (range, is_valid, is_granted) in [
            ("::1", format == 3, true),
            ("0:0:0:0:0:0:0:0/127", format == 3, true),
            ("fd00::/0", format == 3, true),
            ("::", format == 3, false),
            ("::2/127", format == 3, false),
            ("::1/129", false, false),
            ("0.0.0.0/0", true, false),
        ] {
            let path = format!("/{}", range.replace('/', "-"));
            let acl = [AclEntry::new(Permissions::ALL, "ip", range)];
            assert_eq!(
                write(Operation::create(path.clone(), None, &acl, Lifetime::Persistent, false)),
                is_valid,
                "{range}"
            );
            assert_eq!(write(Operation::set(path, None, None)), is_valid && is_granted, "{range}");
        }
        assert_eq!(format!("{:?}", fleet.inner.written).contains("Ipv6"), format == 3);
    }
}
