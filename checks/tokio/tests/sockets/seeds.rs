//! `QUORATE_SEED` replaces the start of the seeds of random runs.

use crate::{Seen, alone, outcome};
use quorate::trace::Trace;
use quorate_tokio::Simulation;
use std::ops::Range;
use std::process::Command;
use std::sync::LazyLock;

const IS_CHILD: &str = "QUORATE_TOKIO_TEST_SEEDED";

static DRAWS: LazyLock<Seen> = LazyLock::new(Seen::default);

/// Each seed of the program adds another number to `DRAWS`.
fn drawing(seeds: Range<u64>) -> Simulation {
    alone(|| async { DRAWS.add(fastrand::u64(..)) }).random_runs(seeds)
}

fn report(name: &str) {
    println!("\n{name}: {:?}", std::mem::take(&mut *DRAWS.0.lock().unwrap()));
}

fn report_each_kind_of_check() {
    outcome(drawing(5..8));
    report("from 5");
    outcome(drawing(100..103));
    report("from 100");
    outcome(drawing(5..8).seed(9));
    report("fixed");
    outcome(drawing(5..8).fails_with("planted"));
    report("planted");

    // This is the trace of another program, so both replays must search.
    let other = alone(|| async { panic!("planted") }).fails_with("planted");
    let file = other.named("seeds", "other").check().results.remove(0).trace.unwrap();
    let steps = Trace::load(&file).unwrap().harness.unwrap().steps;
    let tokens = Vec::from_iter(steps.iter().map(|step| step.token.as_str()));
    drawing(5..8).replay(&file);
    report("replayed");
    quorate::test::replay_in(|| drawing(5..8).check(), 0, "assertions", &tokens);
    report("exported");

    let rare = alone(|| async { assert!(fastrand::u8(0..17) < 16) }).random_runs(5..1_000);
    println!("failure: {:?}", outcome(rare).lines());
}

fn output_with(seed: Option<&str>) -> String {
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", "--nocapture", std::thread::current().name().unwrap()]).env(IS_CHILD, "1");
    child.env_remove("QUORATE_SEED").envs(seed.map(|seed| ("QUORATE_SEED", seed)));
    let output = child.output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

fn line<'a>(output: &'a str, name: &str) -> &'a str {
    output.lines().find_map(|line| line.strip_prefix(name)).expect(output)
}

#[test]
fn the_variable_replaces_the_first_seed_unless_a_check_looks_for_a_known_failure() {
    if std::env::var_os(IS_CHILD).is_some() {
        return report_each_kind_of_check();
    }

    let unset = output_with(None);
    let set = output_with(Some("100"));
    assert_ne!(line(&set, "from 5"), line(&unset, "from 5"));
    assert_eq!(line(&set, "from 5"), line(&unset, "from 100"));
    assert_eq!(line(&set, "fixed"), line(&unset, "fixed"));
    for name in ["planted", "replayed", "exported"] {
        assert_eq!(line(&set, name), line(&unset, "from 5"), "{name}");
    }

    assert!(line(&set, "failure").contains("reproduce: QUORATE_SEED=100"), "{set}");
    assert_eq!(line(&unset, "failure"), line(&output_with(Some("5")), "failure"));

    let last = output_with(Some(&u64::MAX.to_string()));
    assert_eq!(line(&last, "from 5").split(',').count(), 4, "the default run, and three others");
    let last_that_fits = output_with(Some(&(u64::MAX - 3).to_string()));
    assert_eq!(line(&last, "from 5"), line(&last_that_fits, "from 5"));
    assert!(output_with(Some("-1")).contains("QUORATE_SEED expects an integer"));
}
