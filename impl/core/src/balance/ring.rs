//! Consistent hashing with bounded loads.
//!
//! Each host has some points on a ring, and a key belongs to the host of the next point. If a host joins or
//! leaves, only the keys next to its points move. A host that has more than its share of all requests passes
//! new ones on to the next point. Source: Mirrokni, Thorup and Zadimoghaddam, *Consistent Hashing with
//! Bounded Loads* (SODA'18).
//!
//! With different weights, a key belongs to the point whose distance from the key, divided by its host's weight,
//! is least. So shares follow the weights, large weights need no more points, and a change of one weight moves
//! keys only to or from that host.
//!
//! A point is a pair of a position and a host's index. The ring is divided into `parts` equal *buckets*. `slots`
//! has the points in order, each at or after its bucket's index, so a lookup starts there. The slots from `used` on
//! are padding.

use super::message::HostId;
use serde::{Deserialize, Serialize};

/// The number of consecutive entries of `Ring::slots` that a search for a key compares at once. Most searches
/// end within the first such window.
const WINDOW: usize = 4;

/// The number of hash-table buckets per ring point. Fewer buckets would cause more collisions between points.
const BUCKETS_PER_POINT: usize = 2;

/// A consistent-hashing ring: the points (virtual nodes) of all hosts, sorted by position.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Ring {
    /// The position of each point, with the index of its host.
    ///
    /// The ring is divided into equal buckets with one slot each. A point is stored in its bucket's slot or
    /// the next free one, and an empty slot repeats the next point. A lookup therefore needs one memory
    /// access. The slots after the last point wrap around to the host of the first one.
    slots: Vec<(u32, u32)>,
    /// The number of equal buckets into which the ring is divided.
    parts: usize,
    /// The length of the prefix of `slots` that ends with the ring's last point. The rest is padding.
    used: usize,
    /// The sum of all weights, times 100.
    total: u64,
    /// The maximum load of a host, in percent of its fair share.
    bound: u32,
}

impl Ring {
    /// A ring of these hosts and weights, with `each` points per host. Points of one host that collide are merged.
    /// `bound` is the maximum load of a host, in percent of its fair share.
    pub fn new(hosts: impl Iterator<Item = (HostId, u64)>, each: u32, bound: u32) -> Ring {
        let mut points = Vec::new();
        let mut weights = Vec::new();
        let mut total = 0;
        for (index, (host, weight)) in (0..).zip(hosts) {
            // The total is scaled by 100, because `bound` is a percentage.
            total = weight.saturating_mul(100).saturating_add(total);
            weights.push(weight);
            points.extend((0..u64::from(each)).map(|nth| (position(scatter(host.0) ^ nth), index)));
        }

        points.sort_unstable();
        points.dedup();
        // With unequal weights, extra points let heavier hosts take keys from lighter ones.
        if weights.iter().any(|weight| *weight != weights[0]) {
            points.extend(takeovers(&points, &weights));
            points.sort_unstable();
        }

        let parts = BUCKETS_PER_POINT * points.len();
        let mut slots = Vec::with_capacity(parts + 2 * WINDOW);
        for &(position, host) in &points {
            // The point takes its bucket's slot or the next free one, and fills the empty slots before it.
            let slot = bucket(position, parts).max(slots.len());
            slots.resize(slot + 1, (position, host));
        }

        // The positions after the last point wrap around to the first host.
        let used = slots.len();
        let padding = (u32::MAX, points.first().map_or(0, |(_, host)| *host));
        slots.resize(used.max(parts) + WINDOW, padding);
        Ring { slots, parts, used, total, bound }
    }

    /// The host for a hash key, and the number of ring points skipped because their hosts were overloaded. `all` is the
    /// total number of requests in flight. `load` returns a host's number of requests in flight and its weight.
    #[inline]
    pub fn host(&self, key: u64, all: u64, mut load: impl FnMut(usize) -> (u64, u64)) -> (usize, u32) {
        let (first, host) = self.next_point(position(key));

        // Count the new request too. With it, a host may have at most its share of all requests, rounded up.
        let share = all.saturating_add(1).saturating_mul(self.bound.into());
        let mut has_room = move |host: usize| {
            let (requests, weight) = load(host);
            // This is `requests < (all + 1) × bound % × weight / sum of weights`, without a division.
            u128::from(requests) * u128::from(self.total) < u128::from(share) * u128::from(weight)
        };
        if has_room(host) {
            return (host, 0);
        }

        // Other threads change the loads during the scan, so every host may seem full. Then keep the first host.
        self.next_with_room(first, has_room).unwrap_or((host, 0))
    }

    /// Finds the first ring point at or after `position`, and returns its index in `slots` and its host. Each
    /// group of `WINDOW` entries is searched without branching, because the branches would be unpredictable.
    #[inline]
    fn next_point(&self, position: u32) -> (usize, usize) {
        let mut start = bucket(position, self.parts);
        loop {
            let window = &self.slots[start..][..WINDOW];
            let (last_position, _) = window[WINDOW - 1];
            if position <= last_position {
                let offset = window[..WINDOW - 1].iter().filter(|(point, _)| *point < position).count();
                // The remainder changes nothing, but saves a bounds check.
                let (_, host) = window[offset % WINDOW];
                return (start + offset, host as usize);
            }
            start += WINDOW;
        }
    }

    /// The host of each ring point, going once around the ring from index `first` of `slots`.
    fn walk(&self, first: usize) -> impl Iterator<Item = usize> {
        let (before, after) = self.slots[..self.used].split_at(first.min(self.used));

        // The entries just before `first` may be padding that repeats the point at `first`. Skip them.
        let padding = before.iter().rev().take_while(|slot| after.first() == Some(slot)).count();
        let before = &before[..before.len() - padding];

        // A run of equal slots is one point.
        let runs = [after, before].into_iter().flat_map(|slots| slots.chunk_by(PartialEq::eq));
        runs.map(|run| run[0]).map(|(_, host)| host as usize)
    }

    /// Walks the ring from index `first` of `slots`, and returns the next host that is below its load bound,
    /// with the number of points skipped.
    #[inline(never)]
    fn next_with_room(&self, first: usize, mut has_room: impl FnMut(usize) -> bool) -> Option<(usize, u32)> {
        self.walk(first).zip(0..).skip(1).find(|(host, _)| has_room(*host))
    }
}

/// A ring point during the sweep of [`takeovers`], which runs towards lower positions.
#[derive(Clone, Copy)]
struct Swept {
    /// The distance from the start of the sweep.
    offset: u64,
    weight: u64,
    host: u32,
}

impl Swept {
    /// Where this point's weighted distance falls below that of a lighter point, which was swept later.
    fn overtakes(self, lighter: Swept) -> u128 {
        // Solves `(x - self.offset) / self.weight < (x - lighter.offset) / lighter.weight` for the least `x`.
        let lead = u128::from(lighter.offset - self.offset) * u128::from(lighter.weight);
        u128::from(lighter.offset) + lead / u128::from(self.weight - lighter.weight) + 1
    }
}

/// Additional points, with which the next point is always the one of least weighted distance. Each marks where a
/// heavier host takes over the keys before a lighter one's point. There is at most one for each of `points`.
fn takeovers(points: &[(u32, u32)], weights: &[u64]) -> Vec<(u32, u32)> {
    // The stack holds the points that may still own keys, heaviest first. Lap 0 only fills it, lap 1 finds the
    // takeovers, and one point of lap 2 closes the ring.
    let mut stack = Vec::<Swept>::new();
    let mut found = Vec::new();
    let laps = (0..3_u64).flat_map(|lap| points.iter().rev().map(move |point| (lap, *point)));

    for (lap, (position, host)) in laps.take(2 * points.len() + 1) {
        let offset = lap << u32::BITS | u64::from(u32::MAX - position);
        let new = Swept { offset, weight: weights[host as usize], host };

        // Record the takeovers between the previous point and this one.
        while let [.., heavier, owner] = stack[..] {
            let takeover = heavier.overtakes(owner);
            if takeover >= u128::from(offset) {
                break;
            }

            stack.pop();
            let takeover_lap = takeover >> u32::BITS;
            if takeover_lap == 1 {
                found.push((u32::MAX - takeover as u32, heavier.host));
            }
        }

        // Drop the points that can own no further key: those that are no heavier than the new one, and those
        // that are overtaken before they overtake it.
        while stack.pop_if(|last| last.weight <= new.weight).is_some() {}
        while let [.., heavier, last] = stack[..]
            && heavier.overtakes(last) <= last.overtakes(new)
        {
            stack.pop();
        }
        stack.push(new);
    }
    found
}

/// The bucket of a position, if the ring has `parts` equal buckets.
#[inline]
fn bucket(position: u32, parts: usize) -> usize {
    ((u64::from(position) * parts as u64) >> u32::BITS) as usize
}

/// Hashes a number to a position on the ring.
#[inline]
fn position(number: u64) -> u32 {
    (scatter(number) >> u32::BITS) as u32
}

/// A hash function that maps nearby numbers far apart: the finaliser of SplitMix64 (Steele, Lea and Flood, OOPSLA'14).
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
        // Host 956 is included because two of its ring points hash to the same position.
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
