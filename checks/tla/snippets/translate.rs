// Validates a log whose lines were not written for the specification. The package needs `serde` with the
// feature `derive`.

use quorate_tla::{Formula, State, Tla, step};

#[derive(serde::Deserialize)]
#[serde(tag = "event", rename_all = "snake_case")]
enum Event {
    Granted { client: u8, ids: Vec<u32> },
    Heartbeat,
}

/// The server grants a long list of ids in one event, for which the specification needs several steps.
fn translate(event: Event, _before: &State) -> Vec<Formula> {
    let Event::Granted { client, ids } = event else { return Vec::new() };
    let allocate = |block: &[u32]| step!(r"Allocate(c{client}, {0}) /\ next' = {1} + {0}", block.len(), block[0]);
    ids.chunks(2).map(allocate).collect()
}

#[test]
fn the_log_is_a_run_of_the_specification() {
    let validator = Tla::open("tests/specs/Blocks.tla").unwrap().validator_with(translate);
    quorate::test::validates(&validator, ["tests/logs/granted.jsonl"]);
}
