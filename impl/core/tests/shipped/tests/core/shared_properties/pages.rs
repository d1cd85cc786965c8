//! `Pages` agrees with a list of lists on its entries and on its page boundaries.
//!
//! The boundaries matter: a replica may take the first chunks of a snapshot from one peer, and the rest from another.

use quorate_core::pages::{Key, Page, Pages};
use quorate_core_tests::laws::{assert_plain, edited};
use quorate_core_tests::runner::{Draw, Record, check, words};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::hash::{Hash, Hasher};

const ENTRIES: usize = 256;
const BYTES: u64 = 256 << 10;

/// A key of weight 1. Neighbours share their hash and their prefix, so searches must resolve collisions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Name(usize);

impl Hash for Name {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.0 / 3).hash(state);
    }
}

impl Key for Name {
    fn head(&self) -> u128 {
        self.0 as u128 / 8
    }
}

impl Weigh for Name {}

/// A value that takes no memory for its weight, which includes that of its key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Blob {
    bytes: u64,
    mark: usize,
}

impl Weigh for Blob {
    fn weight(&self) -> u64 {
        self.bytes - 1
    }
}

type Entries = Vec<(Name, Blob)>;

/// Whether entries fit into this fraction of a page.
fn fits(entries: &[(Name, Blob)], fraction: usize) -> bool {
    entries.len() <= ENTRIES / fraction
        && entries.iter().map(|(_, blob)| blob.bytes).sum::<u64>() <= BYTES / fraction as u64
}

#[derive(Clone, Default)]
struct Model(Vec<Entries>);

impl Model {
    fn page_of(&self, key: Name) -> usize {
        self.0.iter().rposition(|page| page[0].0 <= key).unwrap_or(0)
    }

    fn get(&self, key: Name) -> Option<Blob> {
        let page = self.0.get(self.page_of(key))?;
        Some(page[page.binary_search_by_key(&key, |entry| entry.0).ok()?].1)
    }

    /// A page that overflows is split into halves, unless the new key is the greatest: that one begins a page.
    fn insert(&mut self, record: &Record, key: Name, blob: Blob) {
        let (at, is_greatest) =
            (self.page_of(key), self.0.iter().flatten().next_back().is_none_or(|last| last.0 < key));
        let Some(page) = self.0.get_mut(at) else { return self.0.push(vec![(key, blob)]) };
        match page.binary_search_by_key(&key, |entry| entry.0) {
            Ok(index) => page[index].1 = blob,
            Err(index) => page.insert(index, (key, blob)),
        }
        if fits(page, 1) {
            return;
        }
        let cause = if page.len() > ENTRIES { "count" } else { "weight" };
        record.reach(&format!("{}-by-{cause}", if is_greatest { "append" } else { "split" }), true);
        if is_greatest {
            page.pop();
            return self.0.push(vec![(key, blob)]);
        }
        let (mut rest, mut parts) = (std::mem::take(page), Vec::new());
        while !rest.is_empty() {
            let length = (2..=rest.len()).take_while(|length| fits(&rest[..*length], 2)).last().unwrap_or(1);
            parts.push(rest.drain(..length).collect());
        }
        self.0.splice(at..=at, parts);
    }

    /// A page that shrinks absorbs the next one if both fit into a quarter of a page.
    fn remove(&mut self, record: &Record, key: Name) {
        let at = self.page_of(key);
        self.0[at].retain(|entry| entry.0 != key);
        if self.0[at].is_empty() {
            self.0.remove(at);
        } else if let Some(both) = self.0.get(at..at + 2).map(<[_]>::concat).filter(|both| fits(both, 4)) {
            record.reach(if both.len() == ENTRIES / 4 { "merge-by-count" } else { "merge-by-weight" }, true);
            self.0.splice(at..at + 2, [both]);
        }
    }

    fn compare(&self, map: &Pages<Name, Blob>) {
        let (pages, all) = (pages(map), self.0.concat());
        let lengths = Vec::from_iter(pages.iter().map(|page| page.entries().len()));
        assert_eq!(
            lengths,
            Vec::from_iter(self.0.iter().map(Vec::len)),
            "the page boundaries follow the rules"
        );
        assert_eq!(Vec::from_iter(map.iter().map(|(key, blob)| (*key, *blob))), all);
        let weight = all.iter().map(|(_, blob)| blob.bytes).sum();
        assert_eq!((map.len(), map.is_empty(), map.weight()), (all.len(), all.is_empty(), weight));
    }
}

fn pages<K, V>(map: &Pages<K, V>) -> Vec<Page<K, V>> {
    (0..map.pages()).map(|at| map.page(at).expect("the page exists")).collect()
}

#[derive(Clone, Default)]
struct Run {
    map: Pages<Name, Blob>,
    model: Model,
}

impl Run {
    fn write(&mut self, record: &Record, way: usize, key: Name, mut blob: Blob) {
        let Run { map, model } = self;
        let order = |other: &Name| other.cmp(&key);
        let old = model.get(key);
        let cursor = map.seek(&key);
        assert_eq!([map.get(&key), map.at(cursor), map.find(order).map(|entry| entry.1)], [old.as_ref(); 3]);
        assert_eq!(map.contains(&key), old.is_some());
        let mut found = None;
        match way {
            0 | 1 => found = map.insert(key, blob),
            2 | 3 => found = map.put(cursor, key, blob),
            4 => found = map.update(&key, |own| std::mem::replace(own, blob)),
            5 => found = map.update_at(order, |own| std::mem::replace(own, blob)),
            6 => map.edit(cursor, |own| {
                blob.bytes = own.bytes;
                found = Some(std::mem::replace(own, blob));
            }),
            7 | 8 => found = map.remove(&key),
            _ => found = map.remove_at(order).map(|entry| entry.1),
        }
        assert_eq!(found, old, "a write returns the previous value");
        match (way, old) {
            (..4, _) | (..7, Some(_)) => model.insert(record, key, blob),
            (_, Some(_)) => model.remove(record, key),
            (_, None) => {}
        }
    }
}

#[test]
fn pages_agree_with_their_model() {
    let required = words(
        "append-by-count append-by-weight split-by-count split-by-weight merge-by-count merge-by-weight",
    );
    check(60, 40, &[&required], |record, settings, steps| {
        let heavy = [BYTES / 8, BYTES / 16, BYTES / 16, BYTES / 4, BYTES / 2, 1, 9, BYTES + 1];
        let (keys, longest, sizes) =
            settings.pick(&[(40, 8, &heavy[..]), (40, 12, &heavy[..3]), (300, 200, &[1, 2, 7])]);
        let (mut run, mut earlier) = (Run::default(), Run::default());
        for (mark, step) in steps.iter().enumerate() {
            let draw = &mut Draw::new(step);
            let (way, first, count, bytes) =
                (draw.below(11), draw.below(keys), draw.below(longest), draw.pick(sizes));
            record.log(format_args!("write {way} of {bytes} bytes to {count} keys from {first}"));
            (first..first + count).for_each(|key| run.write(record, way, Name(key), Blob { bytes, mark }));
            run.model.compare(&run.map);
            let expected = run.model.0.iter().flatten().map(|entry| &entry.0).filter(|key| key.0 >= first);
            assert!(
                run.map.from(|key| key.0.cmp(&first)).map(|entry| entry.0).eq(expected),
                "a range begins at its key"
            );
            if draw.one_in(8) {
                earlier.model.compare(&earlier.map);
                earlier = run.clone();
                run.map = Pages::restore(pages(&run.map)).expect("a map is restored from its pages");
            }
        }
        Ok(())
    });
}

#[test]
fn maps_and_pages_are_plain_values_and_refuse_damaged_input() {
    check(100, 0, &[], |_, draw, _| {
        let [(one, first), (other, second)] = [(); 2].map(|()| {
            let keys = 0..=draw.below(3) as u16;
            let entries =
                Vec::from_iter(keys.map(|key| (key, Blob { bytes: draw.pick(&[1, BYTES]), mark: 0 })));
            let mut map = Pages::default();
            entries.iter().for_each(|(key, blob)| _ = map.insert(*key, *blob));
            (map, entries)
        });
        assert_plain(&one, &other, first == second);
        let (page, next) = (&pages(&one)[0], &pages(&other)[0]);
        let order = page.entries().cmp(next.entries());
        assert_plain(page, next, order.is_eq());
        assert_eq!((page.cmp(next), page.partial_cmp(next)), (order, Some(order)));

        let (length, blob) = (draw.around(ENTRIES as u64), first[0].1);
        let long = edited(page, |json| *json = (0..length).map(|key| json!([key, blob])).collect());
        assert_eq!(long.is_some(), length <= ENTRIES as u64, "a page has at most 256 entries");
        let damage = draw.pick(&[json!([]), json!([[first.len() - 1, blob]]), json!([[9, blob], [8, blob]])]);
        assert_eq!(edited(&one, |json| json.as_array_mut().expect("a list").push(damage)), None);
        Ok(())
    });
}

#[test]
fn prefixes_keep_the_order_of_keys() {
    check(100, 0, &[], |_, draw, _| {
        let [one, other] =
            [(); 2].map(|()| "a".repeat(draw.pick(&[0, 14, 15, 16])) + draw.pick(&["", "a", "b", "ba"]));
        assert_eq!(one.head().cmp(&other.head()), one.bytes().take(16).cmp(other.bytes().take(16)));
        let number = draw.below(60_000);
        assert_eq!([(number as u16).head(), (number as u64).head()], [number as u128; 2]);
        Ok(())
    });
}
