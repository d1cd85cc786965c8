//! Tests of `Pages`, mostly by comparison with `BTreeMap`.

use quorate_core::pages::{Key, Page, Pages};
use std::collections::BTreeMap;

/// Pseudo-random keys from Knuth's multiplicative hash, so that consecutive keys land in unrelated pages.
fn keys(count: u64, below: u64) -> impl Iterator<Item = u64> {
    (0..count).map(move |at| at.wrapping_mul(6_364_136_223_846_793_005).rotate_left(23) % below)
}

#[test]
fn random_writes_match_a_btree_map() {
    for below in [3, 600, 20_000] {
        let (mut pages, mut map) = (Pages::<u64, Vec<u8>>::default(), BTreeMap::new());
        for (step, key) in keys(30_000, below).enumerate() {
            if step % 3 == 2 {
                assert_eq!(pages.remove(&key), map.remove(&key));
            } else {
                // Occasionally write a value so large that it fills a page by itself.
                let value = vec![step as u8; if step % 997 == 0 { 300_000 } else { step % 7 }];
                assert_eq!(pages.insert(key, value.clone()), map.insert(key, value));
            }
        }
        assert!(pages.iter().eq(map.iter()) && pages.len() == map.len());
        for key in 0..below.min(700) {
            assert_eq!(pages.get(&key), map.get(&key));
            assert_eq!(pages.from(|other| other.cmp(&key)).next(), map.range(key..).next());
        }
    }
}

#[test]
fn a_clone_is_isolated_from_later_writes_and_can_be_restored_from_its_pages() {
    let mut pages: Pages<u64, u64> =
        keys(5_000, 1 << 40).map(|key| (key, 1)).fold(Pages::default(), |mut pages, (key, value)| {
            pages.insert(key, value);
            pages
        });
    let before = pages.clone();
    let all: Vec<u64> = before.iter().map(|(key, _)| *key).collect();
    for key in &all {
        pages.update(key, |value| *value += 1);
    }
    assert!(before.iter().all(|(_, value)| *value == 1) && pages.iter().all(|(_, value)| *value == 2));
    let parts: Vec<_> = (0..before.pages()).filter_map(|at| before.page(at)).collect();
    assert!(parts.len() > 20 && parts.iter().all(|page| page.entries().len() <= 256));
    assert_eq!(Pages::restore(parts.clone()), Some(before));
    assert_eq!(
        Pages::restore(parts.into_iter().rev().collect()),
        None,
        "pages in descending order must be rejected"
    );
}

/// Strings with common prefixes. Some of the prefixes are longer than the 16 bytes that `Key::head` compares.
fn names(count: u64) -> impl Iterator<Item = String> {
    let stems = ["", "a", "service-", "service-of-the-same-long-name-", "service-of-the-same\0"];
    keys(count, 1 << 20).map(move |key| format!("{}{}", stems[key as usize % stems.len()], key >> 9))
}

#[test]
fn seek_finds_keys_with_common_prefixes() {
    let (mut pages, mut map) = (Pages::<String, u64>::default(), BTreeMap::new());
    for (step, name) in (0..).zip(names(40_000)) {
        let cursor = pages.seek(&name);
        assert_eq!(pages.at(cursor), map.get(&name));
        match (step % 3, pages.at(cursor)) {
            (0, Some(_)) => assert_eq!(pages.remove(&name), map.remove(&name)),
            (1, Some(_)) => {
                pages.edit(cursor, |value| *value += 1);
                map.entry(name).and_modify(|value| *value += 1);
            }
            _ => assert_eq!(pages.put(cursor, name.clone(), step), map.insert(name, step)),
        }
    }
    assert!(pages.iter().eq(map.iter()) && pages.pages() > 30);
    for (name, next) in map.keys().zip(map.keys().skip(1)) {
        assert!(name.head() <= next.head());
        assert_eq!(pages.at(pages.seek(next)), map.get(next));
    }
}

#[test]
fn an_oversized_page_fails_to_deserialise() {
    let entries: Vec<(u64, u64)> = (0..257).map(|key| (key, key)).collect();
    let text = serde_json::to_string(&entries).expect("expected integers to serialise");
    let error =
        serde_json::from_str::<Page<u64, u64>>(&text).expect_err("expected 257 entries to exceed the limit");
    assert!(error.to_string().contains("at most 256 entries"), "{error}");
}
