//! `linearize` on random histories: short ones against brute force, and long ones for the growth of its work.

use crate::linear::command::Folder;
use crate::linear::workload::{Operation, Workload, disturb, is_linearizable, json_lines};
use quorate::simulate::Random;

/// `QUORATE_SEED` varies the histories.
fn first_seed() -> u64 {
    std::env::var("QUORATE_SEED").map_or(0, |seed| seed.parse().expect("QUORATE_SEED must be an integer"))
}

/// The number that follows `words` in `text`.
fn number_after(words: &str, text: &str) -> u64 {
    let (_, rest) = text.split_once(words).unwrap_or_else(|| panic!("expected `{words}` in {text}"));
    rest.split([' ', ')']).next().unwrap().replace(',', "").parse().unwrap()
}

/// A copy of `history` in which only the `believed` lines keep their outcomes.
fn believing(history: &[Operation], believed: impl Fn(u64, &Operation) -> bool) -> Vec<Operation> {
    let mut weakened = history.to_vec();
    (1..)
        .zip(&mut weakened)
        .filter(|(line, op)| !believed(*line, op))
        .for_each(|(_, op)| op.outcome = "info");
    weakened
}

/// Checks that the reported response is its key's first that cannot be explained, and that the core is contradictory.
fn assert_explained(history: &[Operation], text: &str, context: &str) {
    let line = number_after("(line ", text);
    let (key, last) = (history[line as usize - 1].key, (history[line as usize - 1].end, line));
    assert!(
        is_linearizable(&believing(history, |line, op| op.key == key && (op.end, line) < last)),
        "{context}"
    );
    assert!(
        !is_linearizable(&believing(history, |line, op| op.key == key && (op.end, line) <= last)),
        "{context}"
    );
    let listed = text.lines().filter(|line| line.starts_with("  ")).map(|line| number_after("(line ", line));
    let core: Vec<u64> = listed.chain([line]).collect();
    assert!(!is_linearizable(&believing(history, |line, _| core.contains(&line))), "{context}");
}

fn compare_with_brute_force(spec: &'static str) {
    let cases = if std::env::var("QUORATE_TIER").is_ok_and(|tier| tier == "full") { 5_000 } else { 300 };
    let (folder, mut verdicts) = (Folder::new(), [0; 4]);
    for seed in first_seed()..first_seed() + cases {
        let random = &mut Random::new(seed);
        let (clients, operations) = (2 + random.below(4), 4 + random.below(6));
        let values = [None, None, None, Some(2), Some(3), Some(4)][random.below(6)];
        let mut history =
            Workload { spec, clients, operations, values, timeouts: 3 + random.below(8) }.run(random);
        (0..random.below(5)).for_each(|_| disturb(&mut history, random));
        let lines = json_lines(&history);
        let (code, text) = folder.linearize(&lines, spec, &[]);
        let context = format!("QUORATE_SEED={seed}\n{lines}{text}");
        let is_vacuous = history.iter().all(|operation| operation.outcome != "ok");
        assert_eq!(code, if is_vacuous { 3 } else { u8::from(!is_linearizable(&history)) }, "{context}");
        // Brute force is slow once most outcomes are unknown.
        if code == 1 && operations <= 6 {
            assert_explained(&history, &text, &context);
        }
        verdicts[usize::from(code)] += 1;
    }
    assert!(verdicts[0] > cases / 10 && verdicts[1] > cases / 10, "too few of one verdict: {verdicts:?}");
}

#[test]
fn register_verdicts_match_brute_force() {
    compare_with_brute_force("register");
}

#[test]
fn cas_register_verdicts_match_brute_force() {
    compare_with_brute_force("cas-register");
}

#[test]
fn kv_verdicts_match_brute_force() {
    compare_with_brute_force("kv");
}

#[test]
fn queue_verdicts_match_brute_force() {
    compare_with_brute_force("queue");
}

#[test]
fn lock_verdicts_match_brute_force() {
    compare_with_brute_force("lock");
}

/// The steps and the allocated bytes of the whole command, for one history of 16 clients. Reading an operation counts
/// as one step.
fn work(
    spec: &'static str,
    values: Option<usize>,
    operations: usize,
    seed: u64,
    is_spoiled: bool,
) -> [u64; 2] {
    let workload = Workload { spec, clients: 16, operations, values, timeouts: 100 };
    let mut history = workload.run(&mut Random::new(seed));
    if is_spoiled {
        // The last result repeats an early one: a stale read, an item that is dequeued twice, or a reused token.
        let mut results = history.iter_mut().filter(|op| op.has_result() && op.outcome == "ok");
        let early = results.find(|operation| !operation.value.is_null()).unwrap().value.clone();
        results.next_back().unwrap().value = early;
    }
    let (folder, lines, mut result) = (Folder::new(), json_lines(&history), (0, String::new()));
    let allocated = allocation_counter::measure(|| result = folder.linearize(&lines, spec, &[]));
    assert_eq!(result.0, u8::from(is_spoiled), "seed {seed}, {workload:?}: {}", result.1);
    [operations as u64 + number_after("The search took ", &result.1), allocated.bytes_total]
}

/// Compares one history of 10,000 operations with the mean of several of 1,000. The work varies more if values repeat.
fn assert_linear(spec: &'static str, values: Option<usize>, is_spoiled: bool) {
    let seed = first_seed();
    let count = if values.is_some() { 10 } else { 2 };
    let short: Vec<_> =
        (seed..seed + count).map(|seed| work(spec, values, 1_000, seed, is_spoiled)).collect();
    let long = work(spec, values, 10_000, seed, is_spoiled);
    for (index, unit) in ["steps", "bytes"].into_iter().enumerate() {
        let (short, long) = (short.iter().map(|work| work[index]).sum::<u64>() / count, long[index]);
        println!("QUORATE_SEED={seed}, {spec}, {values:?}: {short} and {long} {unit}");
        assert!(long <= 15 * short, "{spec}: the {unit} grow from {short} to {long}");
    }
}

#[test]
fn ten_times_the_operations_take_at_most_fifteen_times_the_work() {
    for spec in ["register", "cas-register", "kv", "queue", "lock"] {
        assert_linear(spec, None, false);
    }
}

#[test]
fn a_register_with_few_values_scales_likewise() {
    assert_linear("cas-register", Some(5), false);
}

#[test]
fn a_refutation_at_the_end_of_a_long_history_scales_likewise() {
    for spec in ["register", "queue", "lock"] {
        assert_linear(spec, None, true);
    }
}
