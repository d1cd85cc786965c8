//! Dadgar, Phillips and Currey, *Lifeguard: Local Health Awareness for More Accurate Failure Detection* (2018).
//!
//! Lifeguard extends SWIM, in which members probe each other and gossip. Here one server probes an instance, so none of the three
//! extensions is implemented. The problem applies all the same: a slow detector accuses healthy members. These tests show what limits
//! the damage here.
//!
//! # Statements without a test here
//!
//! * Lifeguard, Local Health Aware Probe: A detector lengthens its timeouts when indirect probes suggest that
//!   it is slow itself.
//!   Not done: there are no indirect probes, and the timeout is fixed.
//! * Lifeguard, Local Health Aware Suspicion: The timeout of a suspicion shrinks with each independent
//!   confirmation.
//!   An instance has one prober for each check, so no other prober can confirm.
//! * Lifeguard, Buddy System: A probe tells a suspected member of the suspicion, so that it can refute it
//!   sooner.
//!   An instance need not know of a suspicion: any good answer refutes it.

use quorate_core::balance::{
    self, Change, Host, HostId,
    health::{Config, Health, HealthRequest, INSTANCE, Incarnation, Probe, ProbeMessage, Status, Timer},
};
use quorate_machine::{Driver, NodeId, RequestId};

/// Runs the health check of a passing instance for one probe per element of `answers`, and returns its state.
/// Each element says whether that probe is answered in time.
fn after(config: &Config, answers: &[bool]) -> Health {
    let mut out = Vec::new();
    let mut check = Driver::<Health>::start(config, NodeId(0), &(), &mut out);
    let registered =
        HealthRequest::Registered { incarnation: Incarnation(1), status: Status::Passing, probe: 0 };
    check.request(RequestId(0), registered, &mut out);
    for (probe, is_in_time) in (1..).zip(answers) {
        check.timer(Timer::Next, &mut out);
        if !is_in_time {
            check.timer(Timer::Deadline, &mut out);
        }
        check.message(INSTANCE, ProbeMessage::Answer(Probe(probe), Status::Passing), &mut out);
    }
    check.machine().clone()
}

/// Lifeguard, on SWIM: A member that misses a probe is only suspected, and any answer from it refutes the
/// suspicion.
#[test]
fn an_answered_probe_clears_the_suspicion_from_a_missed_one() {
    let config = Config::default();
    assert_eq!(after(&config, &[false, true, false, true, false]).status(), Some(Status::Passing));
    assert_eq!(after(&config, &[false, false]).status(), Some(Status::Critical));
}

/// Lifeguard, motivation: Slow processing makes healthy members flap between failed and healthy.
#[test]
fn flap_damping_keeps_a_flapping_instance_critical() {
    let (config, flap) = (Config::default(), [false, false, true, true]);
    assert_eq!(after(&config, &flap.repeat(2)).status(), Some(Status::Passing));
    assert_eq!(after(&config, &flap.repeat(3)).status(), Some(Status::Critical));
}

/// Lifeguard, Local Health Aware Probe: Failed probes lengthen the interval up to a limit, and successful
/// ones shorten it.
#[test]
fn missed_probes_lengthen_the_interval_up_to_a_limit() {
    let interval = |answers: &[bool]| after(&Config::default(), answers).delay_ms(Timer::Next, 0);
    let usual = interval(&[true]);
    assert_eq!([2, 3, 4, 9].map(|missed| interval(&vec![false; missed]) / usual), [1, 2, 4, 4]);
    assert_eq!(interval(&[false, false, false, false, true]), usual);
}

/// Lifeguard, motivation: A detector that finds many members failed may itself be at fault.
#[test]
fn with_a_panic_threshold_requests_continue_when_every_host_is_marked_unhealthy() {
    let config = balance::Config { panic_threshold: 50, ..balance::Config::default() };
    let (mut publisher, mut picker) = balance::open(config).expect("expected valid settings");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
    publisher.publish(&[1, 2].map(|id| Change::Health { host: HostId(id), is_healthy: false }));
    assert!(picker.peek(0).is_ok());
}
