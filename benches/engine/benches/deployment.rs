//! The speed and the memory of timed runs of a whole deployment.

use quorate_benches::clock;
use quorate_deployment::{Deployment, LENGTH};
use std::time::Duration;

fn main() {
    // Without `--bench`, this only tests that the benchmark runs.
    let is_measured = std::env::args().any(|argument| argument == "--bench");
    let (runs, minutes) = if is_measured { (24, &[60, 120, 240, 480][..]) } else { (1, &[1][..]) };

    println!("| servers | simulated seconds for a CPU second | steps for a CPU second |\n|--:|--:|--:|");
    for servers in [3, 5] {
        let mut report = quorate::world::timed::TimedReport::default();
        let ((), cpu) = clock::timed(|| {
            for deployment in deployments(servers, LENGTH).take(runs) {
                report.add(deployment.run());
            }
        });

        let speed = report.simulated.div_duration_f64(cpu);
        println!("| {servers} | {speed:.0} | {:.0} |", report.steps as f64 / cpu.as_secs_f64());
    }

    println!("\n| minutes of one run | peak heap, MB |\n|--:|--:|");
    for minutes in minutes {
        for deployment in deployments(3, Duration::from_secs(60 * minutes)).take(1) {
            let mut simulated = Duration::ZERO;
            let heap = allocation_counter::measure(|| simulated = deployment.run().simulated);
            println!("| {} | {:.1} |", simulated.as_secs() / 60, heap.bytes_max as f64 / 1e6);
        }
    }
}

fn deployments(servers: u16, length: Duration) -> impl Iterator<Item = Deployment> {
    (0..).map(move |seed| Deployment::draw(seed, length)).filter(move |one| one.servers() == servers)
}
