//! Consistent hashing with bounded loads.
//!
//! Each host has some points on a ring, and a key belongs to the host of the next point. If a host joins or
//! leaves, only the keys next to its points move. A host that has more than its share of all requests passes
//! new ones on to the next point. Source: Mirrokni, Thorup and Zadimoghaddam, *Consistent Hashing with
//! Bounded Loads* (SODA'18).

use super::message::HostId;
use serde::{Deserialize, Serialize};

/// The number of slots that a lookup compares at once. Few keys need more.
const WINDOW: usize = 4;

/// The number of buckets per point. With fewer, more points are displaced from their bucket's slot.
const BUCKETS_PER_POINT: usize = 2;

/// The points of all hosts, in the order of the ring.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Ring {
    /// The position of each point, with the index of its host.
    ///
    /// The ring is divided into equal buckets with one slot each. A point is stored in its bucket's slot or
    /// the next free one, and an empty slot repeats the next point. A lookup therefore needs one memory
    /// access. The slots after the last point wrap around to the host of the first one.
    slots: Vec<(u32, u32)>,
    /// The number of buckets.
    parts: usize,
    /// The number of slots up to the last point.
    used: usize,
    /// The sum of all weights, times 100.
    total: u64,
    /// The maximum load of a host, in percent of its fair share.
    bound: u32,
}

impl Ring {
    /// A ring with `each` points per host. Points of one host that collide are merged.
    pub fn new(hosts: impl Iterator<Item = (HostId, u64)>, each: u32, bound: u32) -> Ring {
        let (mut points, mut total) = (Vec::new(), 0);
        for (index, (host, weight)) in (0..).zip(hosts) {
            total = weight.saturating_mul(100).saturating_add(total);
            points.extend((0..u64::from(each)).map(|nth| (position(scatter(host.0) ^ nth), index)));
        }
        points.sort_unstable();
        points.dedup();
        let parts = BUCKETS_PER_POINT * points.len();
        let mut slots = Vec::with_capacity(parts + 2 * WINDOW);
        for point in &points {
            slots.resize(bucket(point.0, parts).max(slots.len()) + 1, *point);
        }
        let (used, end) = (slots.len(), (u32::MAX, points.first().map_or(0, |(_, host)| *host)));
        slots.resize(used.max(parts) + WINDOW, end);
        Ring { slots, parts, used, total, bound }
    }

    /// The host for a key, and the number of points skipped because their hosts were overloaded. `all` is the
    /// total number of requests in flight. `load` returns a host's requests in flight and its weight.
    #[inline]
    pub fn host(&self, key: u64, all: u64, mut load: impl FnMut(usize) -> (u64, u64)) -> (usize, u32) {
        let (first, host) = self.next_point(position(key));
        // The bound includes the new request: its host has at most its share, rounded up.
        let share = all.saturating_add(1).saturating_mul(self.bound.into());
        let mut has_room = move |host: usize| {
            let (own, weight) = load(host);
            u128::from(own) * u128::from(self.total) < u128::from(share) * u128::from(weight)
        };
        if has_room(host) {
            return (host, 0);
        }
        // Loads change while they are read, so it may seem that no host has room.
        self.pass_on(first, has_room).unwrap_or((host, 0))
    }

    /// The first slot whose point is at or after `place`, and its host. The points of a window are counted
    /// without branching, because the branch would be unpredictable.
    #[inline]
    fn next_point(&self, position: u32) -> (usize, usize) {
        let mut at = bucket(position, self.parts);
        loop {
            let window = &self.slots[at..][..WINDOW];
            let (last, others) = (window[WINDOW - 1], &window[..WINDOW - 1]);
            if position <= last.0 {
                let before = others.iter().filter(|(point, _)| *point < position).count();
                return (at + before, window[before % WINDOW].1 as usize);
            }
            at += WINDOW;
        }
    }

    /// The hosts of all points, once around the ring, starting at slot `first`.
    fn walk(&self, first: usize) -> impl Iterator<Item = usize> {
        let (before, after) = self.slots[..self.used].split_at(first.min(self.used));
        // The slots just before `first` may repeat its point.
        let before = &before
            [..before.len() - before.iter().rev().take_while(|slot| after.first() == Some(slot)).count()];
        [after, before]
            .into_iter()
            .flat_map(|slots| slots.chunk_by(PartialEq::eq))
            .map(|slots| slots[0].1 as usize)
    }

    /// The first host after slot `first` that is below its bound, and the number of points skipped.
    #[inline(never)]
    fn pass_on(&self, first: usize, mut has_room: impl FnMut(usize) -> bool) -> Option<(usize, u32)> {
        self.walk(first).zip(0..).skip(1).find(|(host, _)| has_room(*host))
    }
}

/// The bucket of a position, if the ring has `parts` equal buckets.
#[inline]
fn bucket(position: u32, parts: usize) -> usize {
    ((u64::from(position) * parts as u64) >> u32::BITS) as usize
}

/// The position of a number on the ring.
#[inline]
fn position(number: u64) -> u32 {
    (scatter(number) >> u32::BITS) as u32
}

/// Spreads numbers that are close to each other: the last steps of SplitMix64 (Steele, Lea and Flood,
/// OOPSLA'14).
#[inline]
fn scatter(number: u64) -> u64 {
    let mut mixed = number.wrapping_add(0x9E37_79B9_7F4A_7C15);
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    mixed ^ (mixed >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_maps_to_the_next_host_below_its_bound_with_wraparound() {
        // Two points of host 956 collide.
        for (ids, each) in
            [(vec![0, 1], 1), (vec![0, 1, 2], 2), ((0..64).collect(), 16), (vec![1, 956], 1_024)]
        {
            let ring = Ring::new(ids.iter().map(|id| (HostId(*id), 1)), each, 100);
            let of = |(host, id): (u32, u64)| {
                (0..u64::from(each)).map(move |nth| (position(scatter(id) ^ nth), host))
            };
            let mut points: Vec<_> = (0..).zip(ids).flat_map(of).collect();
            points.sort_unstable();
            points.dedup();
            for key in 0..20_000 {
                let is_full = |host: usize| (host as u64 + key).is_multiple_of(2);
                let next = points.partition_point(|(point, _)| *point < position(key));
                let walk = points.iter().cycle().skip(next).map(|(_, host)| *host as usize);
                let expected = walk.zip(0..).find(|(host, _)| !is_full(*host));
                assert_eq!(Some(ring.host(key, 0, |host| (is_full(host).into(), 1))), expected, "key {key}");
                if key < 200 {
                    let walk = points.iter().cycle().skip(next).map(|(_, host)| *host as usize);
                    assert!(
                        ring.walk(ring.next_point(position(key)).0).eq(walk.take(points.len())),
                        "key {key}"
                    );
                }
            }
        }
    }
}
