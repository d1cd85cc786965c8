//! The cost of load-balancer picks while a second thread also picks, or publishes changes to the hosts.

use quorate_benches::clock::{ROUNDS, lap, median, race};
use quorate_benches::picks::{PICKS, POLICIES, ask, balancer, name, send};
use quorate_core::balance::{Change, HostId, Picker, Policy};
use std::hint::black_box;
use std::sync::Barrier;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

const HOSTS: u64 = 1_000;

/// The throughput of two threads divided by that of one, in one round.
fn speed_up(pickers: [&Picker; 2], run: impl Fn(&mut Picker, &mut u64) + Sync) -> f64 {
    let seconds = |threads: usize| {
        let start = Barrier::new(threads);
        let work = |seed: usize| {
            let (mut picker, mut state) = (pickers[seed].clone(), seed as u64);
            start.wait();
            let begin = Instant::now();
            (0..3 * PICKS).for_each(|_| run(&mut picker, &mut state));
            begin.elapsed().as_secs_f64()
        };
        std::thread::scope(|scope| {
            let all: Vec<_> = (0..threads).map(|seed| scope.spawn(move || work(seed))).collect();
            all.into_iter()
                .map(|thread| thread.join().expect("expected a picking thread not to panic"))
                .fold(0.0, f64::max)
        })
    };
    2.0 * seconds(1) / seconds(2)
}

/// A baseline workload of pure arithmetic. It shares no memory, and takes about as long as a pick.
fn alone(_: &mut Picker, state: &mut u64) {
    (0..12).for_each(|_| _ = black_box(ask(state)));
}

/// Nanoseconds per pick, with in-flight tracking, while another thread publishes changes as fast as it can.
fn during_publishes(policy: Policy) -> f64 {
    let ((mut publisher, mut picker), mut state) = (balancer(policy, HOSTS), 1);
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for is_healthy in
                [false, true].into_iter().cycle().take_while(|_| !is_over.load(Ordering::Relaxed))
            {
                publisher.publish(&[Change::Health { host: HostId(1), is_healthy }]);
            }
        });
        let time = race(PICKS, vec![lap(|| send(&mut picker, &mut state))])[0];
        is_over.store(true, Ordering::Relaxed);
        time
    })
}

/// Prints the table.
pub(crate) fn summary() {
    println!(
        "\n| speed-up with two threads, 1,000 hosts | arithmetic baseline | peek, separate balancers | peek | tracked pick | tracked pick during publishes |"
    );
    println!("|---|--:|--:|--:|--:|--:|");
    for (policy_name, policy) in POLICIES {
        let ((_, picker), (_, other)) = (balancer(policy, HOSTS), balancer(policy, HOSTS));
        let (shared, apart) = ([&picker, &picker], [&picker, &other]);
        let round = |_| {
            [speed_up(apart, alone), speed_up(apart, name), speed_up(shared, name), speed_up(shared, send)]
        };
        let rounds: Vec<[f64; 4]> = (0..3 * ROUNDS).map(round).collect();
        let [free, apart, named, counted] =
            [0, 1, 2, 3].map(|at| median(rounds.iter().map(|round| round[at]).collect()));
        println!(
            "| {policy_name} | {free:.2}× | {apart:.2}× | {named:.2}× | {counted:.2}× | {:.0} ns |",
            during_publishes(policy)
        );
    }
}
