//! `Map` and `Set` behave like `BTreeMap` and `BTreeSet` under random sequences of operations.

use proptest::prelude::*;
use quorate_flat::{Map, Set};
use std::collections::{BTreeMap, BTreeSet};

fn pairs() -> impl Strategy<Value = Vec<(u8, u8)>> {
    prop::collection::vec((0..12_u8, any::<u8>()), 0..30)
}

proptest! {
    #[test]
    fn map_behaves_like_btree_map(begin in pairs(), steps in prop::collection::vec((0..9_u8, 0..12_u8, any::<u8>()), 0..60)) {
        let (mut map, mut tree) = (Map::from_iter(begin.clone()), BTreeMap::from_iter(begin));
        for (what, key, value) in steps {
            match what {
                0 | 1 => prop_assert_eq!(map.insert(key, value), tree.insert(key, value)),
                2 => prop_assert_eq!(map.remove(&key), tree.remove(&key)),
                3 => {
                    let own = *map.entry(key).and_modify(|own| *own ^= 1).or_insert(value);
                    prop_assert_eq!(own, *tree.entry(key).and_modify(|own| *own ^= 1).or_insert(value));
                }
                4 => prop_assert_eq!(map.pop_first(), tree.pop_first()),
                5 => prop_assert_eq!(map.pop_last(), tree.pop_last()),
                6 => {
                    map.retain(|own, _| own % 3 != key % 3);
                    tree.retain(|own, _| own % 3 != key % 3);
                }
                7 => {
                    let (rest, other) = (map.split_off(&key), tree.split_off(&key));
                    prop_assert!(rest.iter().eq(other.iter()));
                }
                _ => {
                    let more = [(key, value), (value % 12, key)];
                    map.extend(more);
                    tree.extend(more);
                }
            }
            prop_assert!(map.iter().eq(tree.iter()), "{map:?} is not {tree:?}");
            prop_assert_eq!(map.get(&key), tree.get(&key));
            prop_assert!(map.range(key..).eq(tree.range(key..)));
            prop_assert!(map.range(..=key).eq(tree.range(..=key)));
            prop_assert_eq!(format!("{map:?}"), format!("{tree:?}"));
            prop_assert_eq!(serde_json::to_string(&map).unwrap(), serde_json::to_string(&tree).unwrap());
            let back: Map<u8, u8> = serde_json::from_str(&serde_json::to_string(&map).unwrap()).unwrap();
            prop_assert_eq!(&back, &map);
        }
    }

    #[test]
    fn unsorted_input_deserialises_like_the_btree_types(pairs in pairs()) {
        // If a key occurs more than once, its last value wins.
        let entries: Vec<String> = pairs.iter().map(|(key, value)| format!("\"{key}\":{value}")).collect();
        let text = format!("{{{}}}", entries.join(","));
        let (map, tree): (Map<u8, u8>, BTreeMap<u8, u8>) =
            (serde_json::from_str(&text).unwrap(), serde_json::from_str(&text).unwrap());
        prop_assert!(map.iter().eq(tree.iter()), "{map:?} is not {tree:?}");
        let text = serde_json::to_string(&pairs).unwrap();
        let set: Set<(u8, u8)> = serde_json::from_str(&text).unwrap();
        let tree: BTreeSet<(u8, u8)> = serde_json::from_str(&text).unwrap();
        prop_assert!(set.iter().eq(tree.iter()), "{set:?} is not {tree:?}");
    }

    #[test]
    fn set_behaves_like_btree_set(one in prop::collection::vec(0..20_u8, 0..15), two in prop::collection::vec(0..20_u8, 0..15), gone in 0..20_u8) {
        let (mut a, b) = (Set::from_iter(one.clone()), Set::from_iter(two.clone()));
        let (mut c, d) = (BTreeSet::from_iter(one), BTreeSet::from_iter(two));
        prop_assert_eq!(a.remove(&gone), c.remove(&gone));
        prop_assert!(a.iter().eq(c.iter()));
        prop_assert!(a.union(&b).eq(c.union(&d)));
        prop_assert!(a.difference(&b).eq(c.difference(&d)));
        prop_assert!(a.intersection(&b).eq(c.intersection(&d)));
        prop_assert!(a.range(gone..).eq(c.range(gone..)));
        prop_assert_eq!(
            (a.is_subset(&b), a.is_superset(&b), a.is_disjoint(&b), a.cmp(&b)),
            (c.is_subset(&d), c.is_superset(&d), c.is_disjoint(&d), c.cmp(&d))
        );
        prop_assert_eq!((a.insert(gone), a.first(), a.last()), (c.insert(gone), c.first(), c.last()));
        prop_assert_eq!(format!("{a:?}"), format!("{c:?}"));
        let back: Set<u8> = serde_json::from_str(&serde_json::to_string(&a).unwrap()).unwrap();
        prop_assert_eq!(back, a);
    }
}
