//! The shared parts of a balancer, in every interleaving of its threads.
//!
//! loom runs each scenario once for every order in which its threads can meet, and for every value that a load may
//! return. Each test asserts that at least so many interleavings were looked at. The known-wrong disciplines must be
//! noticed by the scenarios that the right one passes.

use loom::{model::Builder, thread};
use quorate_core_loom::balance::choose::{Discipline, Sound, open_under};
use quorate_core_loom::balance::{Change, Config, Host, HostId, Outcome, Policy, Retries};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

/// Looks at every interleaving, and says how many there were.
fn interleavings(scenario: impl Fn() + Send + Sync + 'static) -> usize {
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    Builder::new().check(move || {
        counted.fetch_add(1, Ordering::Relaxed);
        scenario();
    });
    count.load(Ordering::Relaxed)
}

/// The message of loom about a scenario that goes wrong.
fn complaint(scenario: impl Fn() + Send + Sync + 'static) -> String {
    let failed = catch_unwind(AssertUnwindSafe(|| interleavings(scenario)));
    let panic = failed.expect_err("some interleaving goes wrong");
    let text = panic.downcast_ref::<String>().cloned();
    text.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string)).expect("a panic says why")
}

fn config() -> Config {
    Config { policy: Policy::Random, panic_threshold: 0, ..Config::default() }
}

fn drain(host: u64, is_draining: bool) -> Change {
    Change::Drain { host: HostId(host), is_draining }
}

/// A thread publishes that host 2 replaces host 1, while another picks twice.
fn publish_and_pick<D: Discipline>() {
    let (mut publisher, mut picker) = open_under::<D>(config()).expect("it makes sense");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)]), drain(2, true)]);
    let publishing = thread::spawn(move || {
        publisher.publish(&[drain(1, true), drain(2, false)]);
        publisher
    });
    let mut newest = HostId(1);
    for _ in 0..2 {
        let pick = picker.pick(0).expect("one of them takes requests");
        assert!(newest <= pick.host(), "an older snapshot is used again");
        newest = pick.host();
        pick.end(Outcome::Answered);
    }
    let publisher = publishing.join().expect("it publishes");
    assert_eq!(picker.peek(0), Ok(HostId(2)), "a replaced snapshot is used");
    for host in [1, 2] {
        let load = publisher.load(HostId(host)).expect("it is configured");
        assert_eq!(load.in_flight(), 0, "a request stays counted");
    }
}

/// A host has as many free places as requests have ended.
const FREE: &str = "the free places are not those of the ended requests";

/// Two threads send a request to one host, which may have two. One is answered, the other is dropped with its client.
fn answer_and_drop<D: Discipline>() {
    let (mut publisher, mut picker) =
        open_under::<D>(Config { limit: 2, ..config() }).expect("it makes sense");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    let dropping = {
        let mut picker = picker.clone();
        thread::spawn(move || drop(picker.pick(0).expect(FREE)))
    };
    picker.pick(0).expect(FREE).end(Outcome::Answered);
    dropping.join().expect("it drops the request");
    let load = publisher.load(HostId(1)).expect("it is configured");
    assert_eq!(load.in_flight(), 0, "the count is not what is in flight");
    assert!(load.failures() <= 1, "an answer counts as a failure");
    let picks: Vec<_> = (0..3).map(|_| picker.pick(0)).collect();
    assert_eq!(picks.iter().flatten().count(), 2, "{FREE}");
}

/// Two threads try a request again, and one retry is left.
fn retry_at_once<D: Discipline>() {
    let config = Config { retries: Retries { burst: 1, percent: 0 }, ..config() };
    let (mut publisher, mut picker) = open_under::<D>(config).expect("it makes sense");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
    let other = {
        let mut picker = picker.clone();
        thread::spawn(move || picker.retry(0, &[HostId(1)]).is_ok())
    };
    let taken = u8::from(picker.retry(0, &[HostId(1)]).is_ok()) + u8::from(other.join().expect("it asks"));
    assert_eq!(taken, 1, "the budget is not what is used");
}

/// Two threads send a request to the only host, which may have one.
fn fill_at_once<D: Discipline>() {
    let (mut publisher, mut picker) =
        open_under::<D>(Config { limit: 1, ..config() }).expect("it makes sense");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    let other = {
        let mut picker = picker.clone();
        thread::spawn(move || picker.pick(0))
    };
    let picks = [picker.pick(0), other.join().expect("it asks")];
    assert_eq!(
        picks.iter().filter(|pick| pick.is_ok()).count(),
        1,
        "a host has more requests than it may have"
    );
}

/// A thread changes to a ring with a limit of one request, while another sends one.
fn reload_and_pick() {
    let (mut publisher, mut picker) = open_under::<Sound>(config()).expect("it makes sense");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    let ring = Config { policy: Policy::Hash { points: 1, bound: 100 }, limit: 1, ..config() };
    let reloading = thread::spawn(move || publisher.reload(ring));
    let pick = picker.pick(0).expect(FREE);
    reloading.join().expect("it reloads").expect("it makes sense");
    assert!(picker.pick(0).is_err(), "the new limit does not count the request");
    pick.end(Outcome::Answered);
    assert!(picker.pick(0).is_ok(), "{FREE}");
}

#[test]
fn a_request_that_begins_during_a_reload_counts_for_the_new_limit() {
    let count = interleavings(reload_and_pick);
    assert!(count >= 4, "exhaustive at 2 threads, 1 pick, 1 reload: {count} interleavings");
}

/// A thread changes to a ring or away from it, while a request begins and ends. Four picks of one key then show whether the total is 0.
fn reload_and_count(was_ring: bool) {
    let ring = Config { policy: Policy::Hash { points: 1, bound: 125 }, ..config() };
    let (old, new) = if was_ring { (ring, config()) } else { (config(), ring) };
    let (mut publisher, mut picker) = open_under::<Sound>(old).expect("it makes sense");
    publisher.publish(&[Change::Hosts(vec![Host::new(1, 1), Host::new(2, 1)])]);
    let reloading = thread::spawn(move || publisher.reload(new).map(|()| publisher));
    picker.pick(0).expect(FREE).end(Outcome::Answered);
    reloading.join().expect("it reloads").and_then(|mut it| it.reload(ring)).expect("it makes sense");
    let picks = [(); 4].map(|()| picker.pick(0).expect(FREE));
    // With a lower total the second pick is passed on, and with a higher one the third is not.
    let stays = picks.each_ref().map(|pick| pick.host() == picks[0].host());
    assert_eq!(stays, [true, true, false, true], "the total is wrong");
}

#[test]
fn the_total_of_a_ring_is_exact_after_a_reload() {
    for was_ring in [false, true] {
        let count = interleavings(move || reload_and_count(was_ring));
        assert!(count >= 4, "exhaustive at 2 threads, 1 request, 1 reload: {count} interleavings");
    }
}

#[test]
fn the_last_place_at_a_host_is_given_to_one_thread() {
    let count = interleavings(fill_at_once::<Sound>);
    assert!(count >= 2, "exhaustive at 2 threads, 2 picks: {count} interleavings");
    let complaint = complaint(fill_at_once::<ReadThenWritten>);
    assert!(complaint.contains("more requests than it may have"), "{complaint}");
}

#[test]
fn a_retry_is_given_to_one_thread() {
    let count = interleavings(retry_at_once::<Sound>);
    assert!(count >= 2, "exhaustive at 2 threads, 2 retries: {count} interleavings");
    let complaint = complaint(retry_at_once::<ReadThenWritten>);
    assert!(complaint.contains("the budget is not what is used"), "{complaint}");
}

#[test]
fn a_pick_after_a_publish_uses_the_new_snapshot() {
    let count = interleavings(publish_and_pick::<Sound>);
    assert!(count >= 10, "exhaustive at 2 threads, 2 picks, 1 publish: {count} interleavings");
}

#[test]
fn requests_are_counted_until_they_end_or_are_dropped() {
    let count = interleavings(answer_and_drop::<Sound>);
    assert!(count >= 10, "exhaustive at 2 threads, 2 requests: {count} interleavings");
}

/// Planted C01: the version is announced before the snapshot is in place.
struct AnnouncedFirst;

impl Discipline for AnnouncedFirst {
    const SWAPS_FIRST: bool = false;
    const IS_ATOMIC: bool = Sound::IS_ATOMIC;
    const RETURNS: u64 = Sound::RETURNS;
    const ENDS_WHEN_DROPPED: bool = Sound::ENDS_WHEN_DROPPED;
}

/// Planted: a counter is read, and then written.
struct ReadThenWritten;

impl Discipline for ReadThenWritten {
    const SWAPS_FIRST: bool = Sound::SWAPS_FIRST;
    const IS_ATOMIC: bool = false;
    const RETURNS: u64 = Sound::RETURNS;
    const ENDS_WHEN_DROPPED: bool = Sound::ENDS_WHEN_DROPPED;
}

/// Planted C05: the end of a request is counted twice, and gives two places back.
struct EndedTwice;

impl Discipline for EndedTwice {
    const SWAPS_FIRST: bool = Sound::SWAPS_FIRST;
    const IS_ATOMIC: bool = Sound::IS_ATOMIC;
    const RETURNS: u64 = 2;
    const ENDS_WHEN_DROPPED: bool = Sound::ENDS_WHEN_DROPPED;
}

/// Planted B11: a request that is dropped stays counted.
struct Leaking;

impl Discipline for Leaking {
    const SWAPS_FIRST: bool = Sound::SWAPS_FIRST;
    const IS_ATOMIC: bool = Sound::IS_ATOMIC;
    const RETURNS: u64 = Sound::RETURNS;
    const ENDS_WHEN_DROPPED: bool = false;
}

#[test]
fn planted_c01_a_version_announced_before_its_snapshot_is_caught() {
    let said = complaint(publish_and_pick::<AnnouncedFirst>);
    assert!(said.contains("a replaced snapshot is used"), "{said}");
}

#[test]
fn planted_a_counter_that_loses_a_request_is_caught() {
    let said = complaint(answer_and_drop::<ReadThenWritten>);
    assert!(said.contains("the count is not what is in flight"), "{said}");
}

#[test]
fn planted_c05_a_request_that_ends_twice_is_caught() {
    let said = complaint(answer_and_drop::<EndedTwice>);
    assert!(said.contains("the free places are not those of the ended requests"), "{said}");
}

#[test]
fn planted_b11_a_dropped_request_that_stays_counted_is_caught() {
    let said = complaint(answer_and_drop::<Leaking>);
    assert!(said.contains("the count is not what is in flight"), "{said}");
}
