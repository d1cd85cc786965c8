//! A batch behaves like its slice.

use quorate_core::batch::Batch;
use quorate_core_tests::laws::assert_plain;
use quorate_core_tests::runner::{Draw, check};
use quorate_machine::Weigh;
use std::panic::catch_unwind;

/// A part of a part of a batch, and the values that it should hold.
fn part(draw: &mut Draw<'_>) -> (Batch<u8>, Vec<u8>) {
    let mut values: Vec<u8> = (0..draw.below(9)).map(|_| draw.pick(&[0, 1, 9])).collect();
    let mut batch = match values[..] {
        [one] => Batch::one(one),
        _ if draw.one_in(2) => values.clone().into(),
        _ => values.iter().copied().collect(),
    };
    for _ in 0..2 {
        let range = draw.below(3)..(values.len() + 1).saturating_sub(draw.below(4));
        let part = catch_unwind(|| batch.part(range.clone())).map_err(|panic| panic.downcast::<String>());
        match (part, values.get(range.clone())) {
            (Ok(part), Some(slice)) => (batch, values) = (part, slice.to_vec()),
            (Err(Ok(message)), None) => assert!(message.contains("out of bounds"), "{message}"),
            _ => panic!("a part exists exactly if its range does: {range:?} of {values:?}"),
        }
    }
    (batch, values)
}

#[test]
fn a_batch_behaves_like_its_slice() {
    check(200, 0, &[], |_, draw, _| {
        let ((one, first), (other, second)) = (part(draw), part(draw));
        assert_eq!((&*one.clone(), one.weight()), (&first[..], first.len() as u64));
        assert_eq!(
            (one.cmp(&other), one.partial_cmp(&other)),
            (first.cmp(&second), first.partial_cmp(&second))
        );
        assert_plain(&one, &other, first == second);
        Ok(())
    });
}
