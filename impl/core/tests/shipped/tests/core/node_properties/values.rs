//! Settings, weights, error codes, the entries of leaders, and the invariants.

use crate::node_properties::world::{World, create};
use quorate_core::lock::{self, Lifetime, Outcome, Permissions, Stat};
use quorate_core::node::{
    AclEntry, Body, ClientRequest, Config, ConfigError, Entry, Error, Identity, Node, Operation, State, Write,
};
use quorate_core::paxos::{self, Ballot, Slot, Value};
use quorate_core_tests::laws::{assert_detects, edited};
use quorate_core_tests::runner::{Draw, check};
use quorate_machine::{Machine, NodeId, Weigh};
use serde_json::json;

#[test]
fn a_configuration_is_valid_exactly_as_documented() {
    check(100, 0, &[], |_, draw, _| {
        let name = draw.pick(&[
            "log.reads",
            "limits.sweep",
            "tick_ms",
            "ready_ticks",
            "connect_ticks",
            "retry_ticks",
            "window",
            "reaps_per_tick",
            "capture_chunks",
        ]);
        let (mut config, pointer) = (Config::new(3), format!("/{}", name.replace('.', "/")));
        let zeroed = edited(&config, |json| *json.pointer_mut(&pointer).expect(name) = json!(0))
            .expect("a configuration");
        assert_eq!(zeroed.validate(), Err(ConfigError::Zero(name)));
        (config.min_session_ms, config.max_session_ms) = (draw.around(400) as u32, draw.around(400) as u32);
        assert_eq!(config.validate().is_ok(), (400..=config.max_session_ms).contains(&config.min_session_ms));
        Ok(())
    });
    assert_eq!(Config::new(0).validate(), Err(paxos::ConfigError::NoReplicas.into()));
}

#[test]
fn default_sizes_and_error_codes_are_the_released_ones() {
    let config = json!(Config::new(3));
    let sizes = [
        "/log/queue",
        "/log/retain",
        "/log/log_bytes",
        "/window_bytes",
        "/multi_read_bytes",
        "/snapshot_bytes",
        "/limits/tree/data_bytes",
    ];
    assert_eq!(
        sizes.map(|name| config.pointer(name)?.as_u64()),
        [128, 8, 16_384, 8_192, 16_384, 8_192, 1_048_576].map(|kib| Some(kib * 1024))
    );
    let errors = [
        Error::Tree(lock::Error::NoNode),
        Error::Unimplemented,
        Error::NoWatcher,
        Error::ReconfigDisabled,
        Error::SaslUnsupported,
    ];
    assert_eq!(errors.map(Error::code), [-101, -6, -121, -123, -115]);
}

fn entry(stored: serde_json::Value) -> Value<Entry> {
    Value::Command(serde_json::from_value(stored).expect("the stored form of an entry"))
}

#[test]
fn weights_count_every_text_and_all_data() {
    check(10, 0, &[], |_, draw, _| {
        let (length, count, stat) = (3 + draw.below(20), 2 + draw.below(3), Stat::default());
        let (text, path) = (format!("a:{}", "b".repeat(length - 2)), format!("/{}", "b".repeat(length - 1)));
        let (created, data) =
            (Outcome::Created { path: path.clone(), stat }, Body::Data(Some(vec![0; length].into()), stat));
        for (body, item) in [
            (Body::Multi(vec![created.clone(); count]), size_of::<Outcome>()),
            (Body::Children(vec![text.clone(); count], stat), size_of::<String>()),
            (
                Body::Acl(vec![AclEntry::new(Permissions::ALL, "digest", &text); count], stat),
                size_of::<AclEntry>() + 6,
            ),
            (Body::MultiRead(vec![data; count]), size_of::<Body>()),
            (Body::Identities(vec![Identity::Digest(text.clone()); count]), size_of::<Identity>()),
        ] {
            assert_eq!(body.weight() as usize, count * (item + length), "{body:?}");
        }
        assert_eq!(
            [Body::Written(created), Body::Written(Outcome::Deleted), Body::Done]
                .map(|it| it.weight() as usize),
            [length, 0, 0]
        );
        assert_eq!(entry(json!({ "Reap": { "path": path, "at_ms": 0 } })).weight() as usize, 128 + length);

        let (mut world, operation) = (World::new(Config::new(1)), Operation::check(path.clone(), None));
        let (on, ..) = world.connect(0, 0);
        world.call(on, ClientRequest::Authenticate(Identity::Digest(text)));
        for (request, count) in [
            (ClientRequest::Write(operation.clone()), 1),
            (ClientRequest::Multi(vec![operation; count]), count),
        ] {
            let slot = world.node(0).state().applied();
            world.call(on, request);
            let weight =
                world.node(0).replica().durable().entry(slot).map(|entry| entry.value.weight() as usize);
            assert_eq!(weight, Some(128 + length + count * (64 + length)));
        }
        world.call(on, ClientRequest::Write(create(path, Lifetime::Persistent)));
        let (session, node, null) = (49, length + 10 + 152, length + 10 + 1);
        assert_eq!(
            (world.node(0).state().weight() - State::default().weight()) as usize,
            session + node + null
        );
        Ok(())
    });
}

#[test]
fn only_the_newest_leader_ends_a_session_and_only_for_its_newest_connection() {
    check(40, 12, &[], |_, _, steps| {
        let mut world = World::new(Config::new(1));
        let (_, session, _) = world.connect(0, 0);
        let (mut state, mut newest, mut is_open) =
            (world.node(0).state().clone(), world.node(0).replica().promised(), true);
        let mut in_force = world.cluster.config.limits;
        for step in steps {
            let draw = &mut Draw::new(step);
            let (ballot, connection, mut limits) =
                (Ballot { round: draw.around(newest.round), ..newest }, draw.below(2), in_force);
            limits.tree.nodes -= 1;
            state.apply(&entry(match draw.below(3) {
                0 => {
                    (newest, in_force) = if ballot > newest { (ballot, limits) } else { (newest, in_force) };
                    json!({ "Lead": { "ballot": ballot, "limits": limits } })
                }
                1 => {
                    is_open &= (ballot, connection) != (newest, 0);
                    json!({ "Expire": { "ballot": ballot, "session": session, "connection": connection } })
                }
                _ => json!({ "Sweep": { "session": session } }),
            }));
            assert_eq!((state.session(session).is_some(), state.tree().limits()), (is_open, &in_force.tree));
        }
        Ok(())
    });
}

#[test]
fn a_record_is_plausible_up_to_the_last_slot() {
    let mut config = Config::new(1);
    (config.snapshot_bytes, config.snapshot_percent) = (1, 0);
    let (_, checkpoint) = World::new(config).cluster.written.pop().expect("a checkpoint");
    for first in [Slot(0), Slot::LIMIT, Slot::LIMIT.after(1)] {
        let vote = Write::Log(paxos::Write::Accept {
            ballot: Ballot::ZERO,
            first,
            values: vec![Value::Noop].into(),
        });
        let restated =
            edited(&checkpoint, |json| json["Checkpoint"]["runs"] = json!([[first, Ballot::ZERO, ["Noop"]]]));
        assert_eq!(
            [vote, restated.expect("a record")].map(|write| write.is_plausible()),
            [first <= Slot::LIMIT; 2]
        );
    }
}

#[test]
fn the_invariants_detect_a_damaged_state() {
    let node = Node::recover(&Config::new(1), NodeId(0), &Default::default());
    assert_detects(&node, Node::check_invariants, "/state/head/applied", 9);
    assert_detects(
        &node,
        Node::check_invariants,
        "/frontend/owners",
        json!({ "1": World::new(Config::new(1)).connect(0, 0).0 }),
    );
}
