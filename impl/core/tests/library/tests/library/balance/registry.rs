//! One test for each guarantee of the registry.

use quorate_core::balance::{
    Config, PickRequest, Policy,
    health::{Incarnation, Status},
    open,
    registry::{Chunk, Command, Found, Instance, Invalid, Name, Output, Query, Registry, Set},
    watch,
};
use quorate_machine::Replicated;
use std::sync::Arc;

/// A registry with the index of its last log entry.
#[derive(Default)]
struct Log {
    registry: Registry,
    index: u64,
}

impl Log {
    fn apply(&mut self, command: &Command) -> Output {
        self.index += 1;
        self.registry.apply(self.index, command)
    }

    fn register(&mut self, instance: Instance) -> Incarnation {
        let instance = Arc::new(instance);
        match self.apply(&Command::Register { instance, seen: u64::MAX }) {
            Output::Registered { incarnation, .. } => incarnation,
            output => panic!("{output:?}"),
        }
    }

    fn remove(&mut self, name: &Name) -> Output {
        self.apply(&Command::Deregister { name: name.clone(), incarnation: None })
    }

    fn index_of(&self, service: &str, tag: Option<&str>, is_passing: bool) -> u64 {
        self.registry.index(&list(service, tag, is_passing))
    }
}

fn list(service: &str, tag: Option<&str>, is_passing: bool) -> Query {
    Query::Instances(Set { service: service.into(), tag: tag.map(Into::into), is_passing })
}

fn instance(service: &str, id: &str) -> Instance {
    Instance::new(Name::new(service, id), "host", 80)
}

fn chunks(registry: &Registry) -> Vec<Chunk> {
    let view = registry.view();
    (0..Registry::chunks(&view)).map(|at| Registry::chunk(&view, at)).collect()
}

#[test]
fn a_change_advances_the_index_of_exactly_the_lists_it_affects() {
    let mut log = Log::default();
    log.register(instance("web", "1").tag("new"));
    log.register(instance("web", "2").tag("old").check("http"));
    log.register(instance("db", "1"));
    let lists = [
        ("web", None, false),
        ("web", None, true),
        ("web", Some("new"), false),
        ("web", Some("old"), false),
        ("web", Some("old"), true),
        ("db", None, false),
    ];
    let indices = |log: &Log| lists.map(|(service, tag, is_passing)| log.index_of(service, tag, is_passing));
    let changed = |log: &mut Log, command: &Command| {
        let before = indices(log);
        log.apply(command);
        indices(log).iter().zip(before).map(|(after, before)| *after > before).collect::<Vec<_>>()
    };
    // An instance that is already critical enters maintenance mode.
    let name = Name::new("web", "2");
    let maintain = Command::Maintain { name: name.clone(), is_on: true };
    assert_eq!(changed(&mut log, &maintain), [true, false, false, true, false, false]);
    assert_eq!(changed(&mut log, &maintain), [false; 6], "a repeated command changes nothing");
    let name = Name::new("web", "1");
    let maintain = Command::Maintain { name, is_on: true };
    assert_eq!(changed(&mut log, &maintain), [true, true, true, false, false, false]);
}

#[test]
fn the_index_of_the_service_list_grows_when_service_names_or_tags_change() {
    let mut log = Log::default();
    let index = |log: &Log| log.registry.index(&Query::Services);
    assert_eq!(index(&log), 1, "an index is never 0");
    log.register(instance("web", "1").tag("new"));
    let first = index(&log);
    log.register(instance("web", "2").tag("new"));
    assert_eq!(index(&log), first, "the index must not change without a new service or tag");
    log.register(instance("web", "3").tag("old"));
    assert!(index(&log) > first);
    let Found::Services(services) = log.registry.query(&Query::Services).found else {
        panic!("expected a list of services")
    };
    assert_eq!(format!("{services:?}"), r#"{"web": {"new", "old"}}"#);
}

#[test]
fn a_late_result_of_a_removed_check_is_ignored_by_a_new_check_of_the_same_name() {
    let mut log = Log::default();
    let (name, first) = (Name::new("web", "1"), log.register(instance("web", "1").check("http")));
    log.register(instance("web", "1"));
    let second = log.register(instance("web", "1").check("http"));
    let report = |incarnation| {
        let (status, check) = (Status::Passing, "http".into());
        Command::Report { name: name.clone(), incarnation, check, status, number: 1 }
    };
    assert_eq!(log.apply(&report(first)), Output::Unknown);
    assert_eq!(log.registry.instance(&name).map(|record| record.status()), Some(Status::Critical));
    assert_eq!(log.apply(&report(second)), Output::Done);
}

#[test]
fn invalid_instances_are_rejected() {
    let long = "x".repeat(513);
    let many = (0..65).fold(instance("web", "1"), |instance, tag| instance.tag(&tag.to_string()));
    for (instance, why) in [
        (instance("", "1"), Invalid::Nameless),
        (instance("web", "1").check(&long), Invalid::Long),
        (many, Invalid::Many),
    ] {
        let register = Command::Register { instance: Arc::new(instance), seen: 0 };
        assert_eq!(Log::default().apply(&register), Output::Invalid(why));
    }
}

/// 30,000 services are registered and removed. Queries for each must still return at least the index of its removal.
#[test]
fn tombstones_of_removed_services_take_bounded_memory() {
    let mut log = Log::default();
    for service in 0..30_000 {
        let name = Name::new(&format!("service-{service}"), "1");
        log.register(Instance::new(name.clone(), "host", 80));
        log.remove(&name);
        assert_eq!(
            log.index_of(&name.service, None, false),
            log.index + 2,
            "expected the index of the removal"
        );
    }
    for service in 0..30_000_u64 {
        let index = log.index_of(&format!("service-{service}"), None, false);
        assert!(index >= 2 * service + 4, "the index of service {service} went back to {index}");
    }
    let entries = |chunk: &Chunk| match chunk {
        Chunk::Removed(page) | Chunk::Emptied(page) => page.entries().len(),
        Chunk::Head { .. } => 0,
        other => panic!("expected only tombstones, got {other:?}"),
    };
    let entries: usize = chunks(&log.registry).iter().map(entries).sum();
    assert!((1_000..=2 * 4_096).contains(&entries), "expected 1,000 to 8,192 tombstones, got {entries}");
}

/// Cost is measured in allocations, which unlike time do not depend on the load of the machine.
#[test]
fn a_command_costs_as_much_in_a_large_registry_as_in_a_small_one() {
    let cost = |services: u32, instances: u32| {
        let mut log = Log::default();
        for service in 0..services {
            for id in 0..instances {
                log.register(instance(&format!("service-{service}"), &id.to_string()).tag("new"));
            }
        }
        let maintain = |is_on| Command::Maintain { name: Name::new("service-7", "3"), is_on };
        allocation_counter::measure(|| {
            log.apply(&maintain(true));
            log.apply(&maintain(false));
        })
        .count_total
    };
    let (small, large) = (cost(10, 10), cost(2_000, 10));
    assert!(large <= 2 * small, "{large} allocations in a large registry, but only {small} in a small one");
}

#[test]
fn a_damaged_snapshot_is_refused() {
    let mut log = Log::default();
    for id in 0..200 {
        log.register(instance("web", &id.to_string()).tag("new"));
    }
    log.remove(&Name::new("web", "7"));
    let whole = chunks(&log.registry);
    assert_eq!(Registry::restore(&whole).as_ref(), Some(&log.registry));
    for missing in 0..whole.len() {
        let mut damaged = whole.clone();
        let lost = damaged.remove(missing);
        assert_eq!(Registry::restore(&damaged), None, "{lost:?} is missing");
        let mut twice = whole.clone();
        twice.insert(missing, whole[missing].clone());
        assert_eq!(Registry::restore(&twice), None, "{:?} is there twice", whole[missing]);
    }
}

#[test]
fn adding_a_passing_check_moves_no_hashed_key() {
    let config = Config { policy: Policy::Hash { points: 64, bound: 125 }, ..Config::default() };
    let (mut publisher, mut picker) = open(config).unwrap();
    let mut log = Log::default();

    let mut owners = |checks: &[&str]| {
        let records = ["a", "b", "c"].map(|id| {
            let name = Name::new("web", id);
            let checks = if id == "a" { checks } else { &[] };
            let incarnation =
                log.register(checks.iter().fold(instance("web", id), |it, check| it.check(check)));
            for &check in checks {
                let status = Status::Passing;
                log.apply(&Command::Report {
                    name: name.clone(),
                    incarnation,
                    check: check.into(),
                    status,
                    number: 1,
                });
            }
            log.registry.instance(&name).unwrap().clone()
        });
        publisher.publish(&watch::changes_by_name(publisher.members(), &records));

        let owner = |key| picker.peek(PickRequest { key, ..PickRequest::default() }).unwrap();
        let owners: Vec<_> = (0..2_000).map(owner).collect();
        assert!(records.iter().all(|record| owners.contains(&watch::host_id(record))));
        owners
    };
    assert_eq!(owners(&["http"]), owners(&["http", "tcp"]));
}
