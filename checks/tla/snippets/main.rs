use blocks::{Allocator, Blocks, Config};
use quorate::prelude::*;
use quorate_tla::Tla;

fn main() {
    let spec = Tla::open("tests/specs/Blocks.tla").unwrap();
    let scope = World::of::<Allocator>(1).config(Config { max: 4, waits_for_disk: false });
    let scope = scope.requests([(1, 2), (2, 1), (2, 2)]).slow_disk().crashes(1);
    quorate::test::complete(scope.following(Blocks(spec.mapped())));
}
