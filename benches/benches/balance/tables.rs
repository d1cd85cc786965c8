//! The tables of `--brief` and `--summary`: the cost of picks, of a health check and of a retryable request.

use crate::peer;
use quorate_benches::clock::{lap, race};
use quorate_benches::picks::{self, HOSTS, PICKS, POLICIES, ask, balancer, name, picking, send};
use quorate_benches::rounding::rounded;
use quorate_core::balance::{
    Change, HostId, Outcome, Policy,
    health::{self, Health, INSTANCE, Incarnation, Probe, Status},
    requests::{self, Attempt, Attempts, BALANCER, Repeat},
};
use quorate_machine::{Driver, NodeId, RequestId};
use std::hint::black_box;

/// Prints the throughput and the latency of tracked picks, for each policy and for `tower`.
pub(crate) fn brief() {
    let hosts = 1_000;
    let mut balance = peer::balancer(hosts);
    let ours = POLICIES.iter().map(|(_, policy)| picking(*policy, hosts, send));
    let times = race(PICKS, ours.chain([lap(move || peer::send(&mut balance))]).collect());

    println!("One thread picks one of 1,000 hosts, counts the request as in flight, and ends it.\n");
    println!("| policy | million picks per second | latency of a pick, ns |\n|---|--:|--:|");
    let names = POLICIES.iter().map(|(name, _)| *name).chain(["`tower`, two choices"]);
    for (name, ns) in names.zip(times) {
        println!("| {name} | {:.1} | {ns:.0} |", 1e3 / ns);
    }
}

pub(crate) fn summary() {
    picks::table(
        HOSTS,
        &[("`tower`, two choices", |hosts| {
            let mut balance = peer::balancer(hosts);
            lap(move || peer::send(&mut balance))
        })],
    );
    println!(
        "| publishing one health change, two choices | {} |",
        HOSTS.map(|hosts| format!("{:.0}", rounded(publish_cost(hosts)))).join(" | ")
    );
    let widest = race(PICKS, vec![picking(Policy::LeastRequests, Policy::EXACT as u64, name)])[0];
    println!(
        "\nThe least-requests policy scans every host in a set of up to {} hosts, which takes up to {widest:.0} ns.",
        Policy::EXACT
    );
    println!(
        "A health check's state machine takes {:.0} ns per timer or probe result, or {:.0} ns if buffers are not reused.",
        check_cost(PICKS, false),
        check_cost(PICKS, true)
    );
    println!(
        "Picking a host and managing the timers for one retryable request takes {:.0} ns.",
        request_cost(PICKS)
    );
}

/// Nanoseconds per input of a health check. Half of the inputs are timers that start a probe, and half are
/// probe results. If `shrinks` is set, the driver frees its buffers after each input.
fn check_cost(count: u64, shrinks: bool) -> f64 {
    let mut out = Vec::new();
    let mut check = Driver::<Health>::start(&health::Config::default(), NodeId(0), &(), &mut out);
    let (incarnation, status) = (Incarnation(1), Status::Critical);
    check.request(
        RequestId(0),
        health::HealthRequest::Registered { incarnation, status, probe: 0 },
        &mut out,
    );
    let mut probe = Probe(0);
    let two = each(count, || {
        out.clear();
        probe.0 += 1;
        check.timer(health::Timer::Next, &mut out);
        if shrinks {
            check.shrink_to_fit();
        }
        check.message(INSTANCE, health::ProbeMessage::Answer(probe, Status::Passing), &mut out);
        if shrinks {
            check.shrink_to_fit();
        }
        black_box(&out);
    });
    assert_eq!(check.machine().status(), Some(Status::Passing));
    two / 2.0
}

/// Nanoseconds for a request that succeeds on its first attempt, including its pick and its timers.
fn request_cost(count: u64) -> f64 {
    let (_publisher, mut picker) = balancer(Policy::TwoChoices, 10);
    let (mut state, mut out) = (1, Vec::new());
    each(count, || {
        out.clear();
        let mut request = Driver::<Attempts>::start(&requests::Config::default(), NodeId(1), &(), &mut out);
        request.request(RequestId(0), requests::ClientInput::Begin(Repeat::Safe), &mut out);
        let pick = picker.pick(ask(&mut state)).expect("expected hosts");
        let to = Attempt { number: 1, host: pick.host() };
        request.message(BALANCER, requests::AttemptMessage::Sent(to), &mut out);
        request.message(BALANCER, requests::AttemptMessage::Answered(to), &mut out);
        pick.end(Outcome::Answered);
        black_box(&out);
    })
}

/// Nanoseconds to publish a change in the health of one host.
fn publish_cost(hosts: u64) -> f64 {
    let ((mut publisher, _), mut is_healthy) = (balancer(Policy::TwoChoices, hosts), true);
    each(5, || {
        is_healthy = !is_healthy;
        publisher.publish(&[Change::Health { host: HostId(1), is_healthy }]);
    })
}

fn each(count: u64, act: impl FnMut()) -> f64 {
    race(count, vec![lap(act)])[0]
}
