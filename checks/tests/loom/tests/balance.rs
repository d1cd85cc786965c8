//! loom tests of the balancer's state that threads share.
//!
//! loom runs each scenario once for every order in which its threads can interact, and for every value that a
//! load may return. Each test asserts a minimum number of interleavings. With a planted defect, the same
//! scenarios must fail.

use crate::planted::failure_message;
use loom::{model::Builder, thread};
use quorate_core_loom::Defect;
use quorate_core_loom::balance::{Change, Config, Host, HostId, Outcome, Policy, Retries, open};
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

/// Runs `scenario` in every interleaving. Returns the number of interleavings.
fn interleavings(scenario: impl Fn() + Send + Sync + 'static) -> usize {
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    Builder::new().check(move || {
        counted.fetch_add(1, Ordering::Relaxed);
        scenario();
    });
    count.load(Ordering::Relaxed)
}

fn config() -> Config {
    Config { policy: Policy::Random, panic_threshold: 0, ..Config::default() }
}

fn drain(host: u64, is_draining: bool) -> Change {
    Change::Drain { host: HostId(host), is_draining }
}

/// A thread publishes that host 2 replaces host 1, while another picks twice.
fn publish_and_pick() {
    let (mut publisher, mut picker) = open(config()).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)]), drain(2, true)]);
    let publishing = thread::spawn(move || {
        publisher.publish(&[drain(1, true), drain(2, false)]);
        publisher
    });
    let mut newest = HostId(1);
    for _ in 0..2 {
        let pick = picker.pick(0).expect("expected one of the two hosts to take requests");
        assert!(newest <= pick.host(), "an older snapshot is used again");
        newest = pick.host();
        pick.end(Outcome::Answered);
    }
    let publisher = publishing.join().expect("expected the publisher thread to end");
    assert_eq!(picker.peek(0), Ok(HostId(2)), "a replaced snapshot is used");
    for host in [1, 2] {
        let load = publisher.load(HostId(host)).expect("expected the host to be a member");
        assert_eq!(load.in_flight(), 0, "a request stays counted");
    }
}

/// The failure message for a host whose free permits do not match its limit and its requests in flight.
const WRONG_PERMITS: &str = "the host has the wrong number of free permits";

/// Two threads each send a request to one host with a limit of two. One request is answered, and the other is
/// dropped.
fn answer_and_drop() {
    let (mut publisher, mut picker) =
        open(Config { limit: 2, ..config() }).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    let dropping = {
        let mut picker = picker.clone();
        thread::spawn(move || drop(picker.pick(0).expect(WRONG_PERMITS)))
    };
    picker.pick(0).expect(WRONG_PERMITS).end(Outcome::Answered);
    dropping.join().expect("expected the dropping thread to end");
    let load = publisher.load(HostId(1)).expect("expected the host to be a member");
    assert_eq!(load.in_flight(), 0, "the in-flight count is wrong");
    assert!(load.failures() <= 1, "an answer counts as a failure");
    let picks: Vec<_> = (0..3).map(|_| picker.pick(0)).collect();
    assert_eq!(picks.iter().flatten().count(), 2, "{WRONG_PERMITS}");
}

/// Two threads each retry a request, and the budget has one retry left.
fn retry_at_once() {
    let config = Config { retries: Retries { burst: 1, percent: 0 }, ..config() };
    let (mut publisher, mut picker) = open(config).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
    let other = {
        let mut picker = picker.clone();
        thread::spawn(move || picker.retry(0, &[HostId(1)]).is_ok())
    };
    let taken = u8::from(picker.retry(0, &[HostId(1)]).is_ok())
        + u8::from(other.join().expect("expected the thread to end"));
    assert_eq!(taken, 1, "expected exactly one retry to be granted");
}

/// Two threads each send a request to the only host, which has a limit of one.
fn fill_at_once() {
    let (mut publisher, mut picker) =
        open(Config { limit: 1, ..config() }).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    let other = {
        let mut picker = picker.clone();
        thread::spawn(move || picker.pick(0))
    };
    let picks = [picker.pick(0), other.join().expect("expected the thread to end")];
    assert_eq!(
        picks.iter().filter(|pick| pick.is_ok()).count(),
        1,
        "expected exactly one request within the host's limit"
    );
}

/// One thread reloads the configuration to a hash ring with a limit of one request, while another thread
/// sends a request.
fn reload_and_pick() {
    let (mut publisher, mut picker) = open(config()).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    let ring = Config { policy: Policy::Hash { points: 1, bound: 100 }, limit: 1, ..config() };
    let reloading = thread::spawn(move || publisher.reload(ring));
    let pick = picker.pick(0).expect(WRONG_PERMITS);
    reloading.join().expect("expected the thread to end").expect("expected a valid configuration");
    assert!(picker.pick(0).is_err(), "the new limit does not count the request");
    pick.end(Outcome::Answered);
    assert!(picker.pick(0).is_ok(), "{WRONG_PERMITS}");
}

#[test]
fn a_request_that_begins_during_a_config_reload_counts_towards_the_new_in_flight_limit() {
    let count = interleavings(reload_and_pick);
    assert!(count >= 4, "exhaustive at 2 threads, 1 pick, 1 reload: {count} interleavings");
}

/// One thread switches the policy to or from a hash ring, while a request begins and ends on another. Four
/// picks of one key then show whether the ring's count of requests in flight is back at 0.
fn reload_and_count(was_ring: bool) {
    let ring = Config { policy: Policy::Hash { points: 1, bound: 125 }, ..config() };
    let (old, new) = if was_ring { (ring, config()) } else { (config(), ring) };
    let (mut publisher, mut picker) = open(old).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
    let reloading = thread::spawn(move || publisher.reload(new).map(|()| publisher));
    picker.pick(0).expect(WRONG_PERMITS).end(Outcome::Answered);
    reloading
        .join()
        .expect("expected the thread to end")
        .and_then(|mut it| it.reload(ring))
        .expect("expected a valid configuration");
    let picks = [(); 4].map(|()| picker.pick(0).expect(WRONG_PERMITS));
    // If the ring's in-flight count were too low, the second pick would overflow to the other host. If it
    // were too high, the third pick would not overflow.
    let stays = picks.each_ref().map(|pick| pick.host() == picks[0].host());
    assert_eq!(stays, [true, true, false, true], "the ring's total of requests in flight is wrong");
}

#[test]
fn the_hash_rings_in_flight_count_is_exact_after_a_concurrent_config_reload() {
    for was_ring in [false, true] {
        let count = interleavings(move || reload_and_count(was_ring));
        assert!(count >= 4, "exhaustive at 2 threads, 1 request, 1 reload: {count} interleavings");
    }
}

#[test]
fn only_one_thread_gets_a_hosts_last_permit() {
    let count = interleavings(fill_at_once);
    assert!(count >= 2, "exhaustive at 2 threads, 2 picks: {count} interleavings");
    let message = failure_message(Defect::UpdatesInTwoSteps, fill_at_once);
    assert!(message.contains("exactly one request"), "{message}");
}

#[test]
fn only_one_thread_gets_the_last_retry() {
    let count = interleavings(retry_at_once);
    assert!(count >= 2, "exhaustive at 2 threads, 2 retries: {count} interleavings");
    let message = failure_message(Defect::UpdatesInTwoSteps, retry_at_once);
    assert!(message.contains("exactly one retry"), "{message}");
}

#[test]
fn a_pick_after_a_publish_uses_the_new_snapshot() {
    let count = interleavings(publish_and_pick);
    assert!(count >= 10, "exhaustive at 2 threads, 2 picks, 1 publish: {count} interleavings");
}

#[test]
fn requests_are_counted_until_they_end_or_are_dropped() {
    let count = interleavings(answer_and_drop);
    assert!(count >= 10, "exhaustive at 2 threads, 2 requests: {count} interleavings");
}

#[test]
fn planted_c01_a_version_announced_before_its_snapshot_is_caught() {
    let message = failure_message(Defect::AnnouncesFirst, publish_and_pick);
    assert!(message.contains("a replaced snapshot is used"), "{message}");
}

#[test]
fn a_planted_non_atomic_in_flight_counter_is_caught() {
    let message = failure_message(Defect::UpdatesInTwoSteps, answer_and_drop);
    assert!(message.contains("the in-flight count is wrong"), "{message}");
}

#[test]
fn planted_c05_a_request_that_ends_twice_is_caught() {
    let message = failure_message(Defect::ReleasesTwice, answer_and_drop);
    assert!(message.contains(WRONG_PERMITS), "{message}");
}

#[test]
fn planted_b11_a_dropped_request_that_stays_counted_is_caught() {
    let message = failure_message(Defect::DroppedStaysCounted, answer_and_drop);
    assert!(message.contains("the in-flight count is wrong"), "{message}");
}
