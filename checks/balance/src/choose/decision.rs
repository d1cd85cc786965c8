//! Runs a decision of the production code one load at a time, and lists the random numbers that matter to it.

use quorate_core::balance::{Decision, Draw, HostId, Snapshot, decide};

/// The bits of the random number that decide between hosts whose loads are close. A request begins with all of
/// them clear, and a last `Read` may set them all. These are the two extremes.
pub(super) const CHANCE: u64 = 0xFFFF << 32;

/// The result of running a decision with only the host costs that have been read so far.
#[derive(PartialEq)]
pub(super) enum Progress {
    /// The decision needs the cost of this host.
    Asks(HostId),
    /// The decision is made.
    Made(Decision),
}

pub(super) fn progress(snapshot: &Snapshot, random: u64, costs: &[u64]) -> Option<Progress> {
    let (mut known, mut asked) = (costs.iter(), None);
    let decision = decide(snapshot, &Draw { random, ..Draw::default() }, |host| match known.next() {
        Some(cost) => *cost,
        None => {
            asked.get_or_insert(host.id);
            1
        }
    })?;
    Some(asked.map_or(Progress::Made(decision), Progress::Asks))
}

/// The hosts that a request considers, mapped by `each`. The host that wins a tie comes first in the result,
/// but `each` is called in the order in which the costs are read.
pub fn considered<T>(snapshot: &Snapshot, random: u64, each: impl FnMut(HostId) -> T) -> Vec<T> {
    let mut hosts = Vec::new();
    let idle = |host: &quorate_core::balance::Candidate| {
        hosts.push(host.id);
        0
    };
    let decision = decide(snapshot, &Draw { random, ..Draw::default() }, idle);
    let preferred = decision.map(|decision| snapshot.hosts[decision.index].id);
    hosts.extend(preferred.filter(|_| hosts.is_empty()));
    let first = hosts.iter().position(|host| hosts.len() > 2 && Some(*host) == preferred);
    let mut hosts: Vec<T> = hosts.into_iter().map(each).collect();
    hosts.rotate_left(first.unwrap_or(0));
    hosts
}

/// One random number for each distinct list of hosts that a request can consider. Each 32-bit half is sampled
/// at 12 evenly spaced values, which assumes that no host has a probability below 1/12.
pub(super) fn randoms(snapshot: &Snapshot) -> Vec<u64> {
    let half = |part: u64| (part << 32).div_ceil(12);
    let mut found: Vec<(Vec<HostId>, u64)> = Vec::new();
    for random in (0..12).flat_map(|high| (0..12).map(move |low| half(high) << 32 & !CHANCE | half(low))) {
        let hosts = considered(snapshot, random, |host| host);
        if !found.iter().any(|(known, _)| *known == hosts) {
            found.push((hosts, random));
        }
    }
    let is_first = |id: HostId| found.iter().any(|(hosts, _)| hosts.first() == Some(&id));
    // A random policy must be able to put each host first. A round-robin policy yields a single list.
    let mut weighty = snapshot.hosts.iter().filter(|host| host.weight > 0);
    let are_all = found.len() == 1 || weighty.all(|host| is_first(host.id));
    assert!(are_all, "a host's weight is too small: none of the sampled random numbers selects it");
    found.into_iter().map(|(_, random)| random).collect()
}
