//! The sorted map in pages beside the standard library's.

use quorate_core::pages::{Cursor, Key, Page, Pages};
use std::collections::BTreeMap;

/// A sequence without a pattern that a page could like (Knuth's multiplier).
fn keys(count: u64, below: u64) -> impl Iterator<Item = u64> {
    (0..count).map(move |at| at.wrapping_mul(6_364_136_223_846_793_005).rotate_left(23) % below)
}

#[test]
fn any_writes_leave_the_same_entries_as_in_a_tree_map() {
    for below in [3, 600, 20_000] {
        let (mut pages, mut map) = (Pages::<u64, Vec<u8>>::default(), BTreeMap::new());
        for (step, key) in keys(30_000, below).enumerate() {
            if step % 3 == 2 {
                assert_eq!(pages.remove(&key), map.remove(&key));
            } else {
                // Now and then an entry that fills a page by itself.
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
fn a_copy_does_not_change_and_is_restored_from_its_pages() {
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
    assert_eq!(Pages::restore(parts.into_iter().rev().collect()), None, "the keys do not ascend");
}

/// Texts that share beginnings, some of them longer than what a search compares first.
fn names(count: u64) -> impl Iterator<Item = String> {
    let stems = ["", "a", "service-", "service-of-the-same-long-name-", "service-of-the-same\0"];
    keys(count, 1 << 20).map(move |key| format!("{}{}", stems[key as usize % stems.len()], key >> 9))
}

#[test]
fn a_key_is_found_by_its_head_and_near_the_last_one() {
    let (mut pages, mut map) = (Pages::<String, u64>::default(), BTreeMap::new());
    let mut spot = Cursor::default();
    for (step, name) in (0..).zip(names(40_000)) {
        // The last spot may be of an entry that was removed since, or of a page that was cut.
        spot = if step % 2 == 0 { pages.seek(&name) } else { pages.seek_after(spot, &name) };
        assert_eq!(pages.at(spot), map.get(&name));
        match (step % 3, pages.at(spot)) {
            (0, Some(_)) => assert_eq!(pages.remove(&name), map.remove(&name)),
            (1, Some(_)) => {
                pages.edit(spot, |value| *value += 1);
                map.entry(name).and_modify(|value| *value += 1);
            }
            _ => assert_eq!(pages.put(spot, name.clone(), step), map.insert(name, step)),
        }
    }
    assert!(pages.iter().eq(map.iter()) && pages.pages() > 30);
    for (name, next) in map.keys().zip(map.keys().skip(1)) {
        assert!(name.head() <= next.head());
        let spot = pages.seek(name);
        assert_eq!(pages.at(pages.seek_after(spot, next)), map.get(next));
    }
}

#[test]
fn a_page_that_is_too_long_is_not_read() {
    let entries: Vec<(u64, u64)> = (0..257).map(|key| (key, key)).collect();
    let text = serde_json::to_string(&entries).expect("numbers are written");
    let error = serde_json::from_str::<Page<u64, u64>>(&text).expect_err("it has 257 entries");
    assert!(error.to_string().contains("at most 256 entries"), "{error}");
}
