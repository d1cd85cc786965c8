//! The cost of a pick for each policy at 10, 1,000 and 100,000 hosts, with and without in-flight tracking,
//! compared with `tower`'s power of two choices in the same run. Also the cost of a health check and of a
//! retryable request.
//!
//! `cargo bench --bench balance -- --brief` prints only the picks among 1,000 hosts, with the default policy's p50 and p99.
//! `-- --summary` prints the tables of `docs/reference/performance-http.md`.
//! `-- --scenarios` prints the simulation on the same page.
//! Otherwise criterion runs the benches, and `-- --test` runs each once.

mod queueing;
mod threads;

use criterion::{BenchmarkId, Criterion};
use quorate_benches::clock::{lap, race};
use quorate_benches::overview;
use quorate_benches::picks::{self, HOSTS, PICKS, POLICIES, ask, balancer, name, picking, send};
use quorate_benches::rounding::rounded;
use quorate_benches::shipped::{self, Report};
use quorate_core::balance::{
    Change, HostId, Outcome, Policy,
    health::{self, Health, INSTANCE, Incarnation, Probe, Status},
    requests::{self, Attempt, Attempts, BALANCER, Repeat},
};
use quorate_machine::{Driver, NodeId, RequestId};
use std::convert::Infallible;
use std::future::{Ready, ready};
use std::hint::black_box;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use tower::balance::p2c::Balance;
use tower::discover::ServiceList;
use tower::load::{CompleteOnResponse, PendingRequests};
use tower::{Service, service_fn};

/// A `tower` service that responds immediately.
type Answering =
    PendingRequests<tower::util::ServiceFn<fn(()) -> Ready<Result<(), Infallible>>>, CompleteOnResponse>;

/// `tower`'s power-of-two-choices balancer over `hosts` services.
fn peer(hosts: u64) -> Balance<ServiceList<Vec<Answering>>, ()> {
    let answer: fn(()) -> Ready<Result<(), Infallible>> = |()| ready(Ok(()));
    let service = |_| PendingRequests::new(service_fn(answer), CompleteOnResponse::default());
    Balance::new(ServiceList::new((0..hosts).map(service).collect()))
}

/// Sends a request through `tower`. It completes immediately.
fn send_to_peer(balance: &mut Balance<ServiceList<Vec<Answering>>, ()>) {
    let mut context = Context::from_waker(Waker::noop());
    while !matches!(balance.poll_ready(&mut context), Poll::Ready(Ok(()))) {}
    let answer = pin!(balance.call(()));
    assert!(answer.poll(&mut context).is_ready());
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

/// Prints the throughput and the latency of tracked picks, for each policy and for `tower`.
fn brief() {
    shipped::table(default_pick);

    let hosts = 1_000;
    let mut balance = peer(hosts);
    let ours = POLICIES.iter().map(|(_, policy)| picking(*policy, hosts, send));
    let times = race(PICKS, ours.chain([lap(move || send_to_peer(&mut balance))]).collect());

    println!("One thread picks one of 1,000 hosts, counts the request as in flight, and ends it.\n");
    println!("| policy | million picks per second | latency of a pick, ns |\n|---|--:|--:|");
    let names = POLICIES.iter().map(|(name, _)| *name).chain(["`tower`, two choices"]);
    for (name, ns) in names.zip(times) {
        println!("| {name} | {:.1} | {ns:.0} |", 1e3 / ns);
    }
}

fn summary() {
    picks::table(
        HOSTS,
        &[("`tower`, two choices", |hosts| {
            let mut balance = peer(hosts);
            lap(move || send_to_peer(&mut balance))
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
    threads::summary();
    queueing::summary(&POLICIES);
    queueing::shares();
}

/// A tracked pick among 1,000 hosts, by the default policy.
fn default_pick(report: &mut Report<'_>) {
    let (_publisher, mut picker) = balancer(Policy::ADAPTIVE, 1_000);
    let mut state = 1;
    shipped::measure(report, "balance", "one pick", 1, || shipped::elapsed(|| send(&mut picker, &mut state)));
}

fn picks(criterion: &mut Criterion) {
    default_pick(&mut Report::Criterion(criterion));

    let mut group = criterion.benchmark_group("balance/pick");
    for (name, policy) in POLICIES {
        for hosts in HOSTS {
            let (_publisher, mut picker) = balancer(policy, hosts);
            let mut state = 1;
            group.bench_function(BenchmarkId::new(name, hosts), |bencher| {
                bencher.iter(|| send(&mut picker, &mut state));
            });
        }
    }
    for hosts in HOSTS {
        let mut balance = peer(hosts);
        group.bench_function(BenchmarkId::new("tower, two choices", hosts), |bencher| {
            bencher.iter(|| send_to_peer(&mut balance));
        });
    }
    group.finish();
}

/// Plain `cargo bench` runs this bench first.
const GREETING: &str = "\
`cargo bench` without arguments runs every bench, and takes about 30 minutes of CPU time with its build.
Each of these measures one protocol beside its peers, within a minute once it is built:
    cargo bench --bench paxos -- --brief
    cargo bench --bench peers -- lock
    cargo bench --bench balance -- --brief
";

fn main() {
    if std::env::args().any(|argument| argument == "--scenarios") {
        return queueing::overload();
    }
    if std::env::args().any(|argument| argument == "--brief") {
        return brief();
    }
    if std::env::args().any(|argument| argument == "--summary") {
        return summary();
    }

    if std::env::args().skip(1).eq(["--bench"]) {
        println!("{GREETING}");
    }
    overview::run(env!("CARGO_TARGET_TMPDIR"), "balance", picks);
}
