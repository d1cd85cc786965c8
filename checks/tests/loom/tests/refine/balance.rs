//! Picks race with a change of health. The model is `choose`.
//!
//! A pick reads atomics, and may use the previous snapshot until its thread has synchronised with the publisher. So these
//! calls promise no real-time order.

use super::explore;
use quorate::judge::Identity;
use quorate::oracle::{OracleRun, Witness};
use quorate_core_loom::balance::{self as code, Change, Config, HostId, Outcome, Picker, open};
use quorate_model::balance::choose::state::{Host, Request, State};
use quorate_model::balance::choose::{Choose, Policy, action::Action};

/// The host that fails. While both are healthy and idle, the random number 0 picks this one.
const FAILING: u8 = 0;

/// Every way in which a request can begin: either snapshot, with any candidates.
fn looks(request: u8) -> Witness<Choose> {
    let mut looks = Vec::new();
    for is_behind in [false, true] {
        for hosts in [&[0][..], &[1], &[0, 1], &[1, 0]] {
            looks.push(Action::Look { request, is_behind, hosts: hosts.iter().copied().map(Host).collect() });
        }
    }
    Witness::one_of(looks)
}

/// Picks a host, and ends the request there.
fn send(run: &OracleRun<Choose>, thread: &str, picker: &mut Picker, request: u8) -> Host {
    let call = run.relaxed_call(thread);
    let pick = picker.pick(0).expect("one host is always healthy");
    let host = Host(pick.host().0 as u8);
    pick.end(Outcome::Answered);

    let in_model = move |state: &State| state.requests[usize::from(request)].clone();
    call.returned_as([
        looks(request),
        // The load of a single candidate is not read.
        Witness::new(Action::Read { request }).optional(),
        Witness::new(Action::Read { request }).optional(),
        Witness::new(Action::Decide { request }).returning(Request::Chosen(host), in_model),
        Witness::new(Action::Count { request }),
        Witness::new(Action::Finish { request }),
    ]);
    host
}

/// Returns the host of the request that races with the change.
fn race(run: &OracleRun<Choose>, config: Config) -> Host {
    let (mut publisher, mut picker) = open(config).unwrap();
    publisher.publish(&[Change::Hosts(vec![code::Host::new(0, 1), code::Host::new(1, 1)])]);
    picker.snapshot();

    let other = {
        let run = run.clone();
        let mut picker = picker.clone();
        loom::thread::spawn(move || (send(&run, "worker", &mut picker, 0), picker))
    };

    let call = run.relaxed_call("publisher");
    publisher.publish(&[Change::Health { host: HostId(FAILING.into()), is_healthy: false }]);
    call.returned_as([Action::Health { host: Host(FAILING) }, Action::Announce].map(Witness::new));
    send(run, "publisher", &mut picker, 1);

    let (host, mut picker) = other.join().unwrap();
    run.joined();
    send(run, "worker", &mut picker, 2);

    let call = run.relaxed_call("worker");
    let in_flight = [0, 1].map(|host| publisher.load(HostId(host)).unwrap().in_flight() as i8).to_vec();
    call.returned_as([Witness::stutter().returning(in_flight, |state: &State| state.in_flight.clone())]);
    host
}

fn check(scope: &str, config: Config, policy: Policy) {
    let says = "two threads pick among two hosts, while one of them publishes a failed health check";
    // With one of two hosts down, the balancer is exactly at this threshold, and must stay out of panic mode.
    let config = Config { panic_threshold: 50, ..config };
    let model =
        Choose { changes: 1, threshold: config.panic_threshold as u8, ..Choose::new(policy, &[1, 1], 3) };

    let identity = Identity::new("balance", "loom", "picks").scope(scope, says);
    let hosts =
        explore(identity, model, 3, Some("no request is cancelled, and no host recovers"), move |run| {
            race(run, config)
        });
    assert_eq!(hosts, [Host(0), Host(1)].into(), "expected a pick from each snapshot");
}

#[test]
fn two_choices_races_with_a_change_of_health() {
    check("two-choices", Config::default(), Policy::TwoChoices);
}

/// The model has no latencies, so it leaves the choice among the eligible hosts open.
#[test]
fn the_proxys_default_policy_races_with_a_change_of_health() {
    check("adaptive", Config { policy: code::Policy::ADAPTIVE, ..Config::default() }, Policy::Random);
}
