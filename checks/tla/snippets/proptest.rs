#[test]
fn longer_runs_follow_the_specification() {
    use quorate::proptest::collection::vec;

    let spec = spec().constant("Client", "{c1, c2, c3}");
    let cases = (1..12_u32, vec((1..=3_u8, 1..=2_u32), 1..10));
    let world = move |(max, requests): (u32, Vec<(u8, u32)>)| {
        let scope = World::of::<Allocator>(1).config(Config { max, ..CONFIG }).requests(requests);
        scope.slow_disk().crashes(3).following(Blocks(spec.constant("Max", max).mapped()))
    };
    quorate::test::check(ProptestCheck::drawn("blocks", "server", cases, world, Form::debug()).cases(50).steps(40));
}
