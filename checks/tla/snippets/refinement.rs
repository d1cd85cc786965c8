use blocks::{Allocator, Blocks, Config};
use quorate::prelude::*;
use quorate_tla::Tla;

const CONFIG: Config = Config { max: 4, waits_for_disk: true };

fn spec() -> Tla { Tla::open("tests/specs/Blocks.tla").unwrap() }

#[test]
fn the_specification_has_as_many_states_as_in_tlc() {
    assert_eq!(quorate::test::complete(spec()).unique_states, 81);
}

#[test]
fn every_step_of_the_server_is_a_step_of_the_specification() {
    let scope = World::of::<Allocator>(1).config(CONFIG).requests([(1, 2), (2, 1), (2, 2)]).slow_disk().crashes(1);
    quorate::test::complete(scope.following(Blocks(spec().mapped())));
}
