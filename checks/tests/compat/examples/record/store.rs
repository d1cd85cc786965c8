//! A workload with every command of the registry and the keys.

use quorate_core::balance::health::{Incarnation, Status};
use quorate_core::balance::keys::{self, SessionId};
use quorate_core::balance::registry::{self, Instance, Name};
use quorate_core::balance::store::{Command, Output};
use std::sync::Arc;

type Submit<'a> = &'a mut dyn FnMut(Command) -> Output;

pub(crate) fn workload(submit: Submit<'_>) {
    instances(submit);
    submit(Command::Sync);
    entries(submit);
}

fn instances(submit: Submit<'_>) {
    let register =
        |instance, seen| Command::from(registry::Command::Register { instance: Arc::new(instance), seen });
    let (web, spare, db) = (Name::new("web", "web-1"), Name::new("web", "web-2"), Name::new("db", "db-1"));
    let mut first =
        Instance::new(web.clone(), "10.0.0.1", 8080).tag("blue").tag("eu").check("http").check("disk");
    (first.weight, first.meta) = (7, [("version".into(), "1.2".into())].into());
    let Output::Registry(registry::Output::Registered { incarnation, described }) =
        submit(register(first.clone(), 0))
    else {
        panic!("no instance")
    };
    submit(register(Instance::new(spare.clone(), "10.0.0.2", 8081).tag("green"), 0));
    submit(register(Instance::new(db.clone(), "10.0.0.3", 5432).check("tcp"), 0));
    submit(register(first.clone().tag("stale"), 0));
    submit(register(first.tag("canary"), described));
    submit(register(Instance::new(Name::new("", ""), "10.0.0.4", 1), 0));
    submit(register(Instance::new(Name::new("long", "long-1"), &"x".repeat(513), 1), 0));
    let reports = [
        ("http", Status::Passing, 3),
        ("disk", Status::Critical, 4),
        ("disk", Status::Warning, 6),
        ("http", Status::Critical, 2),
        ("none", Status::Passing, 9),
    ];
    for (check, status, number) in reports {
        submit(
            registry::Command::Report { name: web.clone(), incarnation, check: check.into(), status, number }
                .into(),
        );
    }
    submit(registry::Command::Maintain { name: spare, is_on: true }.into());
    submit(registry::Command::Deregister { name: web, incarnation: Some(Incarnation(999)) }.into());
    submit(registry::Command::Deregister { name: db.clone(), incarnation: None }.into());
    submit(register(Instance::new(db, "10.0.0.5", 5433), 0));
}

fn entries(submit: Submit<'_>) {
    let [keeps, deletes, stays] = [(800, false), (900, true), (1_100, false)].map(|(delay_ms, deletes)| {
        let Output::Keys(keys::Output::Opened(session)) =
            submit(keys::Command::Open { delay_ms, deletes }.into())
        else {
            panic!("no session")
        };
        session
    });
    let value = |text: &str| Arc::from(text.as_bytes());
    let set = |key: &str, text, seen| keys::Command::Set { key: key.into(), value: value(text), seen };
    let acquire = |key: &str, session, at_ms| keys::Command::Acquire {
        key: key.into(),
        value: value("held"),
        session,
        at_ms,
    };
    let release =
        |key: &str, session| keys::Command::Release { key: key.into(), value: value("free"), session };
    let commands = [
        set("config/a", "one", None),
        set("config/a", "two", Some(0)),
        set("config/a", "three", None),
        set("config/b", "four", Some(0)),
        set("", "five", None),
        keys::Command::Delete { key: "config/b".into(), seen: None },
        keys::Command::Delete { key: "config/c".into(), seen: None },
        acquire("leader", keeps, 5_000),
        acquire("leader", stays, 5_100),
        acquire("lease", deletes, 5_200),
        acquire("brief", stays, 5_300),
        acquire("brief", SessionId(999), 5_400),
        release("brief", keeps),
        release("brief", stays),
        keys::Command::End { session: keeps, at_ms: 6_000 },
        keys::Command::End { session: deletes, at_ms: 6_100 },
        acquire("leader", stays, 6_799),
        acquire("leader", stays, 6_800),
    ];
    for command in commands {
        submit(command.into());
    }
}
