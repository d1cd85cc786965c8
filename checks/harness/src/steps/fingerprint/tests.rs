//! Different values have different fingerprints, as far as `Hash` distinguishes them.

use super::*;
use proptest::collection::vec;
use proptest::prelude::*;
use std::collections::{BTreeSet, HashMap, HashSet};

#[test]
fn equal_values_have_equal_fingerprints_in_every_run() {
    assert_eq!(fingerprint(&vec![1u8, 2, 3]), fingerprint(&vec![1u8, 2, 3]));
    assert_eq!(fingerprint(&0u64), fingerprint(&0i64));
}

#[test]
fn small_and_wide_integers_do_not_collide() {
    let mut seen = HashSet::new();
    let values: Vec<Vec<usize>> = vec![
        vec![],
        vec![0],
        vec![0, 0],
        vec![0, 0, 0],
        vec![254],
        vec![255],
        vec![255, 0],
        vec![256],
        vec![usize::MAX],
        vec![255, 255],
    ];
    for value in &values {
        assert!(seen.insert(fingerprint(value)), "{value:?} shares a fingerprint");
    }
    let nested =
        [vec![vec![1u8], vec![]], vec![vec![], vec![1u8]], vec![vec![1u8]], vec![vec![], vec![], vec![1]]];
    assert_eq!(nested.iter().map(fingerprint).collect::<HashSet<_>>().len(), nested.len());
}

#[test]
fn each_64_bit_half_has_no_collision_among_half_a_million_small_values() {
    let prints: Vec<u128> = (0u32..1 << 19).map(|n| fingerprint(&(n as u8, n >> 8))).collect();
    assert_eq!(prints.iter().map(|p| *p as u64).collect::<BTreeSet<_>>().len(), prints.len());
    assert_eq!(prints.iter().map(|p| (*p >> 64) as u64).collect::<BTreeSet<_>>().len(), prints.len());
}

#[test]
fn flipping_one_bit_flips_about_half_of_the_fingerprint() {
    let (mut flipped, mut trials) = (0u32, 0u32);
    for value in 0u64..200 {
        for bit in 0..64 {
            flipped += (fingerprint(&value) ^ fingerprint(&(value ^ (1 << bit)))).count_ones();
            trials += 1;
        }
    }
    let mean = f64::from(flipped) / f64::from(trials);
    assert!((62.0..66.0).contains(&mean), "{mean} of 128 bits flip on average");
}

/// One call that a `Hash` implementation makes on a hasher, with the value written.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Write {
    U8(u8),
    U16(u16),
    U32(u32),
    U64(u64),
    U128(u128),
    Usize(usize),
    Isize(isize),
    Bytes(Vec<u8>),
}

fn print(writes: &[Write]) -> u128 {
    let mut hasher = Fingerprinter::new();
    for write in writes {
        match write {
            Write::U8(value) => hasher.write_u8(*value),
            Write::U16(value) => hasher.write_u16(*value),
            Write::U32(value) => hasher.write_u32(*value),
            Write::U64(value) => hasher.write_u64(*value),
            Write::U128(value) => hasher.write_u128(*value),
            Write::Usize(value) => hasher.write_usize(*value),
            Write::Isize(value) => hasher.write_isize(*value),
            Write::Bytes(bytes) => hasher.write(bytes),
        }
    }
    hasher.both()
}

/// Normalizes a list of hasher writes: signed integers become unsigned, and consecutive byte strings are
/// joined. Lists with different normal forms must have different fingerprints.
fn normal_form(writes: &[Write]) -> Vec<Write> {
    let mut normal: Vec<Write> = Vec::new();
    for write in writes {
        match (normal.last_mut(), write) {
            (_, Write::Isize(value)) => normal.push(Write::Usize(*value as usize)),
            (Some(Write::Bytes(before)), Write::Bytes(bytes)) => before.extend(bytes),
            (_, Write::Bytes(bytes)) if bytes.is_empty() => {}
            _ => normal.push(write.clone()),
        }
    }
    normal
}

#[test]
fn the_same_bits_written_as_different_types_have_different_fingerprints() {
    let (low, high) = (0x0706_0504_0302_0100_u64, 0x0f0e_0d0c_0b0a_0908_u64);
    let bytes: Vec<u8> = (0..16).collect();
    let alike = [
        vec![Write::U128(u128::from(high) << 64 | u128::from(low))],
        vec![Write::U64(low), Write::U64(high)],
        vec![Write::Bytes(bytes.clone())],
        vec![Write::U64(low), Write::Bytes(bytes[8..].to_vec())],
        vec![Write::Bytes(bytes[..8].to_vec()), Write::U64(high)],
        bytes.iter().map(|byte| Write::U8(*byte)).collect(),
        bytes.iter().map(|byte| Write::Usize(usize::from(*byte))).collect(),
    ];
    assert_eq!(alike.iter().map(|writes| print(writes)).collect::<BTreeSet<_>>().len(), alike.len());
    assert_ne!(print(&[Write::Bytes(vec![1])]), print(&[Write::U8(1)]));
}

#[test]
fn signedness_and_undelimited_bytes_do_not_affect_derived_hashes() {
    assert_eq!(print(&[Write::Isize(-1)]), print(&[Write::Usize(usize::MAX)]));
    let [one, other] = [(1, 2), (2, 1)]
        .map(|(first, second)| print(&[Write::Bytes(vec![7; first]), Write::Bytes(vec![7; second])]));
    assert_eq!(one, other);
    // Slices and strings with the same bytes, split at different positions.
    for text in ["", "a", "seven b", "eight by", "nine byte", "seventeen bytes.."] {
        let divided: Vec<(&str, &str)> = (0..=text.len()).map(|at| text.split_at(at)).collect();
        let slices = divided.iter().map(|(one, other)| fingerprint(&(one.as_bytes(), other.as_bytes())));
        let texts = divided.iter().map(fingerprint);
        let prints: BTreeSet<u128> = slices.chain(texts).collect();
        assert_eq!(prints.len(), 2 * divided.len(), "{text:?}");
    }
}

#[test]
fn the_number_of_packed_values_affects_the_fingerprint() {
    let seven = [vec![Write::U8(1); 7], vec![Write::U16(5)]].concat();
    let eight = [vec![Write::U8(1); 7], vec![Write::U8(0), Write::U16(5)]].concat();
    assert_ne!(print(&seven), print(&eight));
    let before_a_word = |zeros: usize| [vec![Write::U8(0); zeros], vec![Write::U64(9)]].concat();
    let prints: BTreeSet<u128> = (0..=8).map(|zeros| print(&before_a_word(zeros))).collect();
    assert_eq!(prints.len(), 9, "the number of zeros before a 64-bit word must matter");
}

/// Generates a hasher write with a small value, usually zero, so that different lists of writes often contain
/// the same bytes.
fn write() -> impl Strategy<Value = Write> {
    let value = prop_oneof![4 => Just(0_u64), 2 => 0..3_u64, 1 => 254..258_u64, 1 => any::<u64>()];
    (0..8, value, 0..18_usize).prop_map(|(width, value, length)| match width {
        0 => Write::U8(value as u8),
        1 => Write::U16(value as u16),
        2 => Write::U32(value as u32),
        3 => Write::U64(value),
        4 => Write::U128(u128::from(value) << 64 | u128::from(value % 3)),
        5 => Write::Isize(value as isize),
        6 => Write::Bytes(vec![value as u8; length]),
        _ => Write::Usize(value as usize),
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 20_000, failure_persistence: None, ..ProptestConfig::default() })]

    /// A failure prints both shrunk lists and the seed.
    #[test]
    fn lists_of_writes_that_differ_have_different_fingerprints(
        (one, other) in (vec(write(), 0..14), vec(write(), 0..14), 0..14_usize).prop_map(|(one, other, common)| {
            // In about half of the cases the lists share a prefix.
            let common = common.min(one.len());
            (one.clone(), [&one[..common], &other[..]].concat())
        })
    ) {
        if one == other {
            prop_assert_eq!(print(&one), print(&other), "{:?}", one);
        } else if normal_form(&one) != normal_form(&other) {
            prop_assert_ne!(print(&one), print(&other), "expected different fingerprints for {:?} and {:?}", one, other);
        }
    }

    /// An edit inserts one write, removes one, or replaces one by a write of another width.
    #[test]
    fn a_single_edit_changes_the_fingerprint(list in vec(write(), 1..14)) {
        let mut seen = HashMap::from([(print(&list), list.clone())]);
        let neighbours = (0..list.len()).flat_map(|at| {
            let (before, after) = (&list[..at], &list[at + 1..]);
            let others = [
                Write::U8(0),
                Write::U16(0),
                Write::U32(0),
                Write::U64(0),
                Write::U128(0),
                Write::Usize(0),
                Write::Isize(0),
                Write::Bytes(vec![0]),
                Write::Bytes(vec![0; 8]),
            ];
            let without = [before, after].concat();
            let instead = others.clone().map(|other| [before, &[other], after].concat());
            let more = others.map(|other| [before, &[other], &list[at..]].concat());
            [without].into_iter().chain(instead).chain(more)
        });
        for neighbour in neighbours {
            let print = print(&neighbour);
            if let Some(known) = seen.insert(print, neighbour) {
                prop_assert_eq!(normal_form(&known), normal_form(&seen[&print]), "of {:?}", list);
            }
        }
    }
}
