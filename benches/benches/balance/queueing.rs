//! The request latency under each policy, from a queueing simulation, and how closely the policies follow
//! weights.
//!
//! Each host serves four requests at a time, and one host in ten takes twice as long as the others. Arrivals
//! are Poisson, and service times are heavy-tailed, as in real services. The balancer is the real one; only
//! time is simulated, so the results are the same on every machine.

use plotters::prelude::*;
use quorate_core::balance::{Change, Config, Host, Outcome, Pick, PickRequest, Policy, Schedule, open};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::path::{Path, PathBuf};

const HOSTS: u64 = 10;
/// A host count so large that the least-requests policy compares only a sample of the hosts.
const MANY: u64 = 200;
/// The requests that a host serves at a time.
const WORKERS: usize = 4;
/// The slowdown factor of the slow hosts. With a much larger factor, an even split of the requests would
/// overload these hosts permanently.
const SLOWER: f64 = 2.0;
const REQUESTS: usize = 400_000;
/// The offered load as a fraction of the system's capacity.
const UTILISATION: f64 = 0.4;
/// The latency percentiles in the table.
const PERCENTILES: [(&str, f64); 5] =
    [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p99.9", 0.999), ("p99.99", 0.9999)];

/// The SplitMix64 generator.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    /// A uniform random number in (0, 1].
    fn share(&mut self) -> f64 {
        ((self.next() >> 11) + 1) as f64 / (1_u64 << 53) as f64
    }

    /// Samples a service time in milliseconds: at least 1, 3 on average, and more than 50 for one request in
    /// 350.
    fn work_ms(&mut self) -> f64 {
        self.share().powf(-1.0 / 1.5).min(1_000.0)
    }
}

/// The latencies of all requests in milliseconds, in ascending order.
fn latencies(policy: Policy, hosts: u64) -> Vec<f64> {
    let config = Config { policy, ..Config::default() };
    let (mut publisher, mut picker) = open(config).expect("expected a valid configuration");
    publisher.publish(&[Change::Hosts((0..hosts).map(|id| Host::new(id, 1)).collect())]);
    let mut random = Random(1);
    let capacity = WORKERS as f64 * (hosts / 10) as f64 * (9.0 + 1.0 / SLOWER) / 3.0;
    let mut free = vec![vec![0.0_f64; WORKERS]; hosts as usize];

    // The requests in flight, ordered by their completion time in microseconds.
    let mut ends = BinaryHeap::<Reverse<(u64, usize)>>::new();
    let mut running = Vec::<Option<(Pick, f64)>>::new();
    let mut now = 0.0;
    let mut all = Vec::with_capacity(REQUESTS);
    for number in 0..REQUESTS {
        now -= random.share().ln() / (capacity * UTILISATION);
        while let Some(&Reverse((end, ended))) = ends.peek()
            && end <= (now * 1e3) as u64
        {
            ends.pop();
            let (pick, took) =
                running.get_mut(ended).and_then(Option::take).expect("expected each request to end once");
            pick.took((took * 1e3) as u32, (end / 1_000) as u32);
            pick.end(Outcome::Answered);
        }
        let ask = PickRequest { random: random.next(), key: random.next(), now_ms: now as u32 };
        let pick = picker.pick(ask).expect("expected hosts");
        let slower = if pick.host().0 % 10 == 3 { SLOWER } else { 1.0 };
        let workers = &mut free[pick.host().0 as usize];
        let next = workers
            .iter_mut()
            .min_by(|one, other| one.total_cmp(other))
            .expect("expected a host to have workers");
        let end = next.max(now) + random.work_ms() * slower;
        *next = end;
        all.push(end - now);
        ends.push(Reverse(((end * 1e3) as u64, number)));
        running.push(Some((pick, end - now)));
    }
    all.sort_by(f64::total_cmp);
    all
}

/// Makes 140 picks among hosts with weights 5, 1 and 1. Returns, for each pick, the largest difference
/// between a host's request count and its weighted share.
fn errors(policy: Policy) -> Vec<f64> {
    let weights = [5_u32, 1, 1];
    let config = Config { policy, ..Config::default() };
    let (mut publisher, mut picker) = open(config).expect("expected a valid configuration");
    let hosts = (0..).zip(weights).map(|(id, weight)| Host::new(id, weight));
    publisher.publish(&[Change::Hosts(hosts.collect())]);

    let mut random = Random(1);
    let mut counts = [0.0; 3];
    let picks = (1..=140).map(|number| {
        let pick = picker.pick(random.next()).expect("expected hosts");
        counts[pick.host().0 as usize] += 1.0;
        pick.end(Outcome::Answered);
        let errors = counts.iter().zip(weights);
        errors.map(|(count, weight)| (count - f64::from(number * weight) / 7.0).abs()).fold(0.0, f64::max)
    });
    picks.collect()
}

/// How far smooth round robin deviates from the weights, in requests. Returns the largest overshoot and
/// undershoot of a host's share since the start of a cycle, and the largest deviation in any window of picks.
fn share_errors(weights: &[u64]) -> [f64; 3] {
    let schedule = Schedule::new(weights);
    let total = weights.iter().sum::<u64>() as f64;
    let mut hosts = vec![(0.0, 0.0_f64, 0.0_f64); weights.len()];
    let cycle = std::iter::successors(Some(0), |turn| Some(schedule.after(*turn)));
    for (before, turn) in (0..schedule.cycle()).zip(cycle) {
        let host = schedule.host(turn);
        let share = weights[host] as f64 / total;
        let (count, over, under) = &mut hosts[host];
        *under = under.max(before as f64 * share - *count);
        *count += 1.0;
        *over = over.max(*count - (before + 1) as f64 * share);
    }
    hosts.iter().fold([0.0; 3], |most, (_, over, under)| {
        [over.max(most[0]), under.max(most[1]), (over + under).max(most[2])]
    })
}

/// Prints how far smooth round robin deviates from the weights.
pub(crate) fn shares() {
    println!(
        "\n| smooth round robin, in requests | overshoot | undershoot | error in any window |\n|---|--:|--:|--:|"
    );
    let upto = |most: u64| (1..=most).collect::<Vec<u64>>();
    for (name, weights) in
        [("5, 1, 1", vec![5, 1, 1]), ("1 to 100", upto(100)), ("1 to 1,000, by stride", upto(1_000))]
    {
        println!(
            "| weights {name} | {} |",
            share_errors(&weights).map(|error| format!("{error:.2}")).join(" | ")
        );
    }
}

fn row(at: impl Fn(f64) -> f64) -> String {
    PERCENTILES.map(|(_, share)| format!("{:.1}", at(share))).join(" | ")
}

type Line = (&'static str, Vec<(f64, f64)>);

/// Prints the table, and writes both plots to `benches/docs`.
pub(crate) fn summary(policies: &[(&'static str, Policy)]) {
    println!("\nLatency in milliseconds when one host in ten takes twice as long:\n");
    let heads = PERCENTILES.map(|(head, _)| head);
    println!("| policy | {} |", heads.join(" | "));
    println!("|---|--:|--:|--:|--:|--:|");
    let mut lines: Vec<Line> = Vec::new();
    // All hosts have the same weight, so smooth round robin would equal round robin. There is no
    // `Dispatcher` here, so the adaptive policy would equal least requests.
    let repeats_another = [Policy::SmoothRoundRobin, Policy::ADAPTIVE];
    for (name, policy) in policies.iter().filter(|(_, policy)| !repeats_another.contains(policy)) {
        let all = latencies(*policy, HOSTS);
        let at = |share: f64| all[((all.len() as f64 * share) as usize).min(all.len() - 1)];
        println!("| {name} | {} |", row(at));
        // The points are evenly spaced in nines (90 %, 99 %, 99.9 %), because the policies differ in tail
        // latency.
        let points = (0..=80).map(|point| f64::from(point) / 20.0);
        lines.push((name, points.map(|nines| (nines, at(1.0 - 10_f64.powf(-nines)))).collect()));
    }
    for (name, policy) in policies.iter().filter(|(name, _)| ["least requests", "two choices"].contains(name))
    {
        let all = latencies(*policy, MANY);
        println!("| {name}, {MANY} hosts | {} |", row(|share| all[(all.len() as f64 * share) as usize]));
    }
    let weighted = policies.iter().filter(|(name, _)| ["random", "smooth round robin"].contains(name));
    let shares: Vec<Line> =
        weighted.map(|(name, policy)| (*name, (1..).map(f64::from).zip(errors(*policy)).collect())).collect();
    for drawn in [draw_tails(&lines), draw_shares(&shares)] {
        match drawn {
            Ok(file) => println!("\nPlot written: {}", file.display()),
            Err(error) => eprintln!("could not write a plot: {error}"),
        }
    }
}

type Drawn = Result<PathBuf, Box<dyn std::error::Error>>;

fn file(name: &str) -> std::io::Result<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs");
    std::fs::create_dir_all(&folder)?;
    Ok(folder.join(name))
}

fn draw_tails(lines: &[Line]) -> Drawn {
    let file = file("tails.svg")?;
    {
        let root = SVGBackend::new(&file, (900, 520)).into_drawing_area();
        root.fill(&WHITE)?;
        let mut chart = ChartBuilder::on(&root)
            .caption("Latency by policy, one host in ten takes twice as long", ("sans-serif", 20))
            .margin(16)
            .margin_right(36)
            .x_label_area_size(44)
            .y_label_area_size(64)
            .build_cartesian_2d(0.0..4.0, (1.0..2_000.0).log_scale())?;
        let percent = |nines: &f64| format!("p{}", 100.0 - 10_f64.powf(2.0 - nines.round()));
        chart
            .configure_mesh()
            .x_labels(5)
            .x_label_formatter(&percent)
            .x_desc("percentile")
            .y_desc("latency (ms)")
            .draw()?;
        draw_lines(&mut chart, lines)?;
        root.present()?;
    }
    Ok(file)
}

fn draw_shares(lines: &[Line]) -> Drawn {
    let file = file("shares.svg")?;
    {
        let root = SVGBackend::new(&file, (900, 360)).into_drawing_area();
        root.fill(&WHITE)?;
        let most = lines.iter().flat_map(|(_, points)| points).map(|(_, error)| *error).fold(1.0, f64::max);
        let mut chart = ChartBuilder::on(&root)
            .caption("Largest deviation of a host from its share, weights 5, 1 and 1", ("sans-serif", 20))
            .margin(16)
            .margin_right(36)
            .x_label_area_size(44)
            .y_label_area_size(64)
            .build_cartesian_2d(0.0..140.0, 0.0..most.ceil())?;
        chart.configure_mesh().x_desc("requests").y_desc("deviation (requests)").draw()?;
        draw_lines(&mut chart, lines)?;
        root.present()?;
    }
    Ok(file)
}

/// Draws each line in a colour of its own, and adds a legend.
fn draw_lines<'a, 'b: 'a>(
    chart: &mut ChartContext<'a, SVGBackend<'b>, impl CoordTranslate<From = (f64, f64)>>,
    lines: &[Line],
) -> Result<(), Box<dyn std::error::Error>> {
    for (index, (name, points)) in lines.iter().enumerate() {
        let style = Palette99::pick(index).stroke_width(2);
        chart
            .draw_series(LineSeries::new(points.iter().copied(), style))?
            .label(*name)
            .legend(move |(x, y)| PathElement::new([(x, y), (x + 20, y)], style));
    }

    chart
        .configure_series_labels()
        .position(SeriesLabelPosition::UpperLeft)
        .background_style(WHITE)
        .border_style(BLACK)
        .draw()?;
    Ok(())
}
