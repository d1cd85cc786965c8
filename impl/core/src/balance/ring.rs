//! Consistent hashing with bounded loads.
//!
//! Each host has some points on a ring, and a key belongs to the host of the next point. If a host joins or leaves,
//! only the keys next to its points move. A host that has more than its share of all requests passes new ones on to the
//! next point. Source: Mirrokni, Thorup and Zadimoghaddam, *Consistent Hashing with Bounded Loads* (SODA'18).

use super::message::HostId;
use serde::{Deserialize, Serialize};

/// The points that a search compares at once. Few parts of the ring have more.
const WINDOW: usize = 4;

/// The points of all hosts, in the order of the ring.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Ring {
    /// The place of each point, with the index of its host. [`WINDOW`] points at the end of the ring follow, which belong to the host
    /// of the first one.
    points: Vec<(u32, u32)>,
    /// For each of about as many equal parts of the ring, the number of points before it: a key finds its point in a
    /// step or two.
    parts: Vec<u32>,
    /// The sum of all weights, times 100.
    total: u64,
    /// The most requests that a host may have, in percent of its share.
    bound: u32,
}

impl Ring {
    /// A ring with so many points for each host.
    pub fn new(hosts: impl Iterator<Item = (HostId, u64)>, each: u32, bound: u32) -> Ring {
        let (mut points, mut total) = (Vec::new(), 0);
        for (index, (host, weight)) in (0..).zip(hosts) {
            total = weight.saturating_mul(100).saturating_add(total);
            points.extend((0..u64::from(each)).map(|nth| (place(scatter(host.0) ^ nth), index)));
        }
        points.sort_unstable();
        let count = points.len().next_power_of_two().max(2);
        let mut parts = vec![0; count];
        for (place, _) in &points {
            parts[part(*place, count)] += 1;
        }
        let mut before = 0;
        for points in &mut parts {
            (*points, before) = (before, before + *points);
        }
        let end = (u32::MAX, points.first().map_or(0, |(_, host)| *host));
        points.extend([end; WINDOW]);
        Ring { points, parts, total, bound }
    }

    /// The host for a key, and how many points were passed because their hosts had too much to do. `all` is the number
    /// of requests in flight; `load` reads those of one host, and its weight.
    #[inline]
    pub fn host(&self, key: u64, all: u64, mut load: impl FnMut(usize) -> (u64, u64)) -> (usize, u32) {
        let first = self.next_point(place(key));
        // The bound holds with the new request: its host has at most its share, rounded up.
        let share = all.saturating_add(1).saturating_mul(self.bound.into());
        let mut has_room = move |host: usize| {
            let (own, weight) = load(host);
            u128::from(own) * u128::from(self.total) < u128::from(share) * u128::from(weight)
        };
        let host = self.points[first].1 as usize;
        if has_room(host) {
            return (host, 0);
        }
        // Loads change while they are read, so it may seem that no host has room.
        self.pass_on(first, has_room).unwrap_or((host, 0))
    }

    /// The first point that is not before `place`. The points of a window are counted without a branch, which a processor could not
    /// predict.
    #[inline]
    fn next_point(&self, place: u32) -> usize {
        let mut at = self.parts[part(place, self.parts.len())] as usize;
        loop {
            let before = self.points[at..at + WINDOW].iter().filter(|(point, _)| *point < place).count();
            at += before;
            if before < WINDOW {
                return at;
            }
        }
    }

    /// The host of the first point after `first` that has room, and the number of points before it.
    #[inline(never)]
    fn pass_on(&self, first: usize, mut has_room: impl FnMut(usize) -> bool) -> Option<(usize, u32)> {
        let (before, after) = self.points[..self.points.len() - WINDOW].split_at(first);
        let around = after.iter().chain(before).map(|(_, host)| *host as usize);
        around.zip(0..).skip(1).find(|(host, _)| has_room(*host))
    }
}

/// The part of the ring in which a place lies, if the ring has `parts` equal ones.
#[inline]
fn part(place: u32, parts: usize) -> usize {
    ((u64::from(place) * parts as u64) >> u32::BITS) as usize
}

/// The place of a number on the ring.
#[inline]
fn place(number: u64) -> u32 {
    (scatter(number) >> u32::BITS) as u32
}

/// Spreads numbers that are close to each other: the last steps of SplitMix64 (Steele, Lea and Flood, OOPSLA'14).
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
    fn a_key_goes_to_the_next_point_with_room_also_past_the_end_of_the_ring() {
        for (hosts, each) in [(2, 1), (3, 2), (64, 16)] {
            let ring = Ring::new((0..hosts).map(|id| (HostId(id), 1)), each, 100);
            let points = &ring.points[..ring.points.len() - WINDOW];
            for key in 0..20_000 {
                let is_full = |host: usize| (host as u64 + key).is_multiple_of(2);
                let next = points.partition_point(|(point, _)| *point < place(key));
                let around = points.iter().cycle().skip(next).map(|(_, host)| *host as usize);
                let expected = around.zip(0..).find(|(host, _)| !is_full(*host));
                assert_eq!(Some(ring.host(key, 0, |host| (is_full(host).into(), 1))), expected, "key {key}");
            }
        }
    }
}
