//! Reporters turn the notices of health checks into commands of the registry.

use proptest::{collection::vec, prelude::*};
use quorate_core::balance::Reporter;
use quorate_core::balance::health::Status::{Critical, Passing, Warning};
use quorate_core::balance::health::{HealthRequest, Incarnation, Notice};
use quorate_core::balance::registry::{self, Command, Instance, Name, Registry};
use quorate_core_tests::strategies::{check, one_of};
use quorate_machine::Replicated;

/// Each step is a check and its new status. With `true`, the check's reporter restarts first.
#[test]
fn each_reporter_keeps_its_own_check_in_the_registry() {
    let checks = ["disk", "http", "ttl"];
    check(
        100,
        &[],
        vec((0..checks.len(), one_of(&[Passing, Warning, Critical]), any::<bool>()), 0..20),
        |steps| {
            let (mut registry, name) = (Registry::default(), Name::new("web", "web-1"));
            let instance = checks.into_iter().fold(Instance::new(name.clone(), "host", 80), Instance::check);
            registry.apply(5, &Command::Register { instance: instance.into(), seen: 0 });
            let (incarnation, mut statuses) = (Incarnation(7), [Critical; 3]);
            let mut reporters = checks.map(|check| Reporter::new(name.clone(), check));
            for (entry, (at, status, restarts)) in (6..).zip(steps) {
                if restarts {
                    reporters[at] = Reporter::new(name.clone(), checks[at]);
                }
                let expected = HealthRequest::Registered { incarnation, status: statuses[at], probe: entry };
                assert_eq!(
                    reporters[at].order(registry.instance(&name), entry),
                    expected,
                    "a check learns its own status"
                );
                let command = reporters[at].command(&Notice::Became { incarnation, status });
                let output = registry.apply(entry, &command.expect("a change of status is reported"));
                assert_eq!(
                    output,
                    registry::Output::Done,
                    "RB-S14-report: a reporter's newest result counts"
                );
                statuses[at] = status;
            }
            let mut reap = |incarnation| {
                let command =
                    reporters[0].command(&Notice::Reap(incarnation)).expect("a removal is requested");
                registry.apply(100, &command);
                reporters[0].order(registry.instance(&name), 0)
            };
            assert_ne!(
                reap(Incarnation(6)),
                HealthRequest::Removed(incarnation),
                "RB-S14-command: a late removal"
            );
            assert_eq!(
                reap(incarnation),
                HealthRequest::Removed(incarnation),
                "RB-L4: a removal takes effect"
            );
        },
    );
}
