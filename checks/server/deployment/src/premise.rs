//! Determines which computers are free of faults, and which can reach each other. It reads the fault plan, not the
//! state of the code under test, except for the times of hand-overs.

use crate::computer::Computer;
use crate::history::History;
use crate::io::Order;
use crate::setup::{Disks, QUOTA_BYTES, RAISED_QUOTA_BYTES};
use crate::view;
use quorate::world::timed::{Incident, Moment};
use quorate_machine::NodeId;
use std::ops::RangeInclusive;
use std::time::Duration;

pub(crate) type At<'r> = Moment<'r, Computer, History>;

/// The rates of sound clocks, in percent. The fastest is less than a third faster than the slowest.
pub(crate) const SOUND_RATES: RangeInclusive<u32> = 87..=115;

/// A fault counts as single while the servers have had no other for this long.
pub(crate) const SINGLE_FAULT_PERIOD: Duration = Duration::from_secs(25);

/// A server reports a ping to the leader at its next tick, which a slow but sound clock delays to this.
const PING_REPORT: Duration = Duration::from_millis(115);

/// The syncs and round trips of an election take at most this long without faults.
const HAND_OVER: Duration = Duration::from_millis(20);

/// A set of nodes, with one bit for each.
pub(crate) type Nodes = u16;

pub(crate) fn bit(node: NodeId) -> Nodes {
    1 << node.0
}

pub(crate) fn members(mut nodes: Nodes) -> impl Iterator<Item = NodeId> {
    std::iter::from_fn(move || {
        let first = (nodes != 0).then(|| NodeId(nodes.trailing_zeros() as u16))?;
        nodes &= nodes - 1;
        Some(first)
    })
}

/// What the faults of a recent period have spared.
pub(crate) struct Health {
    faulty: Nodes,
    /// The servers whose disks have ever forgotten.
    forgetful: Nodes,
    /// By node: those to which it had a faulty link, in either direction.
    cut: [Nodes; Nodes::BITS as usize],
    /// The servers that vote both before and after a change that may be in progress, and a quorum of the larger membership.
    voters: Nodes,
    quorum: u32,
}

impl Health {
    pub(crate) fn over(at: &At, period: Duration) -> Health {
        Health::allowing_syncs(at, period, Duration::ZERO)
    }

    /// Counts a disk as sound if its syncs are at most this much slower.
    pub(crate) fn allowing_syncs(at: &At, period: Duration, slowest: Duration) -> Health {
        let operator = &view::client(at.world).operator;
        let voters: Nodes = operator.voters.iter().copied().map(bit).sum();
        let changing = operator.changes.front().copied().map_or(0, bit);
        let mut health = Health {
            faulty: if at.now < period { Nodes::MAX } else { 0 },
            forgetful: forgetful(at),
            cut: Default::default(),
            voters: voters & !changing,
            quorum: (voters | changing).count_ones() / 2 + 1,
        };

        // The period may have begun with one more voter.
        if operator.changed_at.is_some_and(|ms| Duration::from_millis(ms) + period > at.now) {
            health.quorum = health.quorum.max(voters.count_ones().div_ceil(2) + 1);
        }

        let client = view::client(at.world);
        if let Disks::OneSmall(server) = client.setup.disks
            && (client.has_filled_or_deleted_since(at.now.saturating_sub(period).as_millis() as u64)
                || has_largest_key(at)
                || at
                    .incidents(period)
                    .any(|incident| matches!(incident, Incident::Toggle(_, Order::Fill, _))))
        {
            health.faulty |= bit(server);
        }

        for incident in at.incidents(period) {
            match incident {
                Incident::Stall(route) | Incident::Loss(route) | Incident::SlowLinks(route, _) => {
                    for (from, to) in route.links() {
                        health.cut[usize::from(from.0)] |= bit(to);
                        health.cut[usize::from(to.0)] |= bit(from);
                    }
                }
                Incident::SlowDisks(_, delay) if *delay <= slowest => {}
                other => health.faulty |= impaired(other),
            }
        }
        health
    }

    /// The smallest majorities whose servers are sound, and connected to each other.
    pub(crate) fn majorities(&self) -> impl Iterator<Item = Nodes> {
        let sound = self.voters & !self.faulty & !self.forgetful;
        (0..=sound)
            .filter(move |set| set & !sound == 0 && set.count_ones() == self.quorum && self.connects(*set))
    }

    pub(crate) fn has_majority(&self) -> bool {
        self.majorities().next().is_some()
    }

    /// Whether a node is sound, and can reach every server of such a majority.
    pub(crate) fn serves(&self, node: NodeId) -> bool {
        self.majorities().any(|majority| self.connects(majority | bit(node)))
    }

    /// Whether all servers run, and are connected to each other and to this node.
    pub(crate) fn is_calm_for(&self, at: &At, node: NodeId) -> bool {
        self.connects(servers(at) | bit(node)) && self.has_majority()
    }

    /// Whether all servers but one are sound, and connected to each other.
    pub(crate) fn spares_all_but_one(&self, at: &At) -> bool {
        let mut rests = members(servers(at)).map(|victim| servers(at) & !bit(victim));
        rests.any(|rest| rest & self.forgetful == 0 && self.connects(rest)) && self.has_majority()
    }

    fn connects(&self, nodes: Nodes) -> bool {
        nodes & self.faulty == 0 && members(nodes).all(|node| self.cut[usize::from(node.0)] & nodes == 0)
    }
}

/// The servers that an incident impairs, or whose links to other servers it does.
fn troubled_servers(at: &At, incident: &Incident<Computer>) -> Nodes {
    let servers = servers(at);
    match incident {
        Incident::Stall(route) | Incident::Loss(route) | Incident::SlowLinks(route, _) => {
            let links = route.links().map(|(from, to)| bit(from) | bit(to));
            links.filter(|ends| ends & !servers == 0).fold(0, |nodes, ends| nodes | ends)
        }
        other => impaired(other) & servers,
    }
}

fn servers(at: &At) -> Nodes {
    view::client(at.world).setup.servers().map(bit).sum()
}

pub(crate) fn recent_server_faults<'a>(at: &'a At) -> impl Iterator<Item = &'a Incident<Computer>> {
    at.incidents(SINGLE_FAULT_PERIOD).filter(|incident| troubled_servers(at, incident) != 0)
}

/// Whether the servers have recently had at most one fault, which has spared a majority. A change of the
/// members, a small volume or a disk that has forgotten rules that out.
pub(crate) fn has_single_fault(at: &At) -> bool {
    let setup = view::client(at.world).setup;
    !setup.has_spare
        && !setup.has_small_volume()
        && recent_server_faults(at).count() <= 1
        && forgetful(at) == 0
        && Health::over(at, SINGLE_FAULT_PERIOD).has_majority()
}

/// Whether a fault may have kept a server from reporting a ping that it answered at this time.
pub(crate) fn may_lose_ping(at: &At, server: NodeId, answered: Duration) -> bool {
    at.plan.incidents.iter().any(|(span, incident)| {
        span.start <= answered + PING_REPORT
            && answered <= span.end
            && troubled_servers(at, incident) & bit(server) != 0
    })
}

/// The total length of the stalls that have ended within the period.
pub(crate) fn ended_stalls(at: &At, period: Duration) -> Duration {
    let stalls =
        at.plan.incidents.iter().filter(|(span, incident)| {
            matches!(incident, Incident::Stall(_)) && is_within(at, period, span.end)
        });
    stalls.map(|(span, _)| span.end - span.start).sum()
}

/// Whether, within the period, a disk has become slower just as a leader handed over. No leader can foresee that.
pub(crate) fn has_slowed_a_hand_over(at: &At, period: Duration) -> bool {
    at.plan.incidents.iter().any(|(span, incident)| {
        matches!(incident, Incident::SlowDisks(..))
            && is_within(at, period, span.start)
            && has_handed_over(at, span.start, HAND_OVER)
    })
}

/// Whether a time lies in the period that ends now.
pub(crate) fn is_within(at: &At, period: Duration, time: Duration) -> bool {
    time <= at.now && at.now < time + period
}

/// Whether the filler's largest key exists, which a small volume cannot hold. A write that has timed out at a stalled server can
/// still take effect after the filler has deleted its keys.
fn has_largest_key(at: &At) -> bool {
    let key = format!("fill/{}", QUOTA_BYTES / 2);
    view::state(at.world).is_some_and(|state| state.catalog().entries(&key).next().is_some())
}

/// The nodes that are not sound while an incident lasts. A new kind of fault needs a line here.
pub(crate) fn impaired(incident: &Incident<Computer>) -> Nodes {
    match incident {
        Incident::SlowDisks(nodes, _) => nodes.iter().copied().map(bit).sum(),
        Incident::Drift(_, percent) if SOUND_RATES.contains(percent) => 0,
        Incident::Drift(node, _)
        | Incident::Pause(node)
        | Incident::Crash(node)
        | Incident::Wipe(node)
        | Incident::Restore { node, .. }
        | Incident::Toggle(node, Order::Kill | Order::FillVolume, _) => bit(*node),
        _ => 0,
    }
}

pub(crate) fn forgetful(at: &At) -> Nodes {
    let forgets =
        |incident: &&Incident<Computer>| matches!(incident, Incident::Wipe(_) | Incident::Restore { .. });
    at.incidents(Duration::MAX).filter(forgets).fold(0, |nodes, incident| nodes | impaired(incident))
}

/// The servers whose volumes another program has filled within the period.
pub(crate) fn filled(at: &At, period: Duration) -> Nodes {
    at.incidents(period).filter(|incident| is_filling(incident)).fold(0, |nodes, fill| nodes | impaired(fill))
}

/// Whether another program has begun to fill a volume within the period.
pub(crate) fn has_begun_to_fill(at: &At, period: Duration) -> bool {
    let mut fills = at.plan.incidents.iter().filter(|(_, incident)| is_filling(incident));
    fills.any(|(span, _)| is_within(at, period, span.start))
}

/// The beginnings of the fills of the server's volume that have lasted into the period.
pub(crate) fn fill_times(at: &At, server: NodeId, period: Duration) -> Vec<Duration> {
    let is_own = |incident| is_filling(incident) && impaired(incident) == bit(server);
    let fills =
        at.plan.incidents.iter().filter(|(span, incident)| {
            is_own(incident) && span.start <= at.now && at.now <= span.end + period
        });
    fills.map(|(span, _)| span.start).collect()
}

/// Whether a leader has handed over within the margin around this time.
pub(crate) fn has_handed_over(at: &At, around: Duration, margin: Duration) -> bool {
    let mut times = members(servers(at)).filter_map(|id| view::server(at.world, id)?.handed_over_ms());
    times.any(|ms| around.abs_diff(Duration::from_millis(ms)) <= margin)
}

/// For each time that the server's volume was filled within the period, the servers that were filled together with it.
pub(crate) fn filled_with(at: &At, server: NodeId, period: Duration) -> Vec<Nodes> {
    let begun = at.plan.incidents.iter().filter(|(span, _)| span.start <= at.now);
    let fills = Vec::from_iter(begun.filter(|(_, incident)| is_filling(incident)));

    let mut groups = Vec::new();
    for (own, incident) in &fills {
        if impaired(incident) == bit(server) && own.end + period >= at.now {
            let overlapping = fills.iter().filter(|(span, _)| span.start < own.end && own.start < span.end);
            groups.push(overlapping.fold(0, |nodes, (_, fill)| nodes | impaired(fill)));
        }
    }
    groups
}

/// Whether the servers have had no fault within the period, except for filled volumes.
pub(crate) fn has_only_full_disks(at: &At, period: Duration) -> bool {
    at.incidents(period).all(|incident| is_filling(incident) || troubled_servers(at, incident) == 0)
}

fn is_filling(incident: &Incident<Computer>) -> bool {
    matches!(incident, Incident::Toggle(_, Order::FillVolume, _))
}

/// Whether a server runs on an old copy of a disk.
pub(crate) fn is_restored(at: &At, server: NodeId) -> bool {
    let begun = at.plan.incidents.iter().filter(|(span, _)| span.start <= at.now);
    let of_disk = begun.filter(|(_, incident)| {
        matches!(incident, Incident::Wipe(node) | Incident::Restore { node, .. } if *node == server)
    });
    matches!(of_disk.max_by_key(|(span, _)| span.start), Some((_, Incident::Restore { .. })))
}

/// Whether every voter was started with the raised quota.
pub(crate) fn is_quota_raised(at: &At) -> bool {
    let has_raised =
        |id| view::server(at.world, id).is_some_and(|server| server.quota_bytes == Some(RAISED_QUOTA_BYTES));
    let operator = &view::client(at.world).operator;
    operator.voters.iter().chain(&operator.changes).copied().all(has_raised)
}

/// Whether no quota stands in the way.
pub(crate) fn has_room(at: &At) -> bool {
    let is_filled =
        at.incidents(Duration::ZERO).any(|incident| matches!(incident, Incident::Toggle(_, Order::Fill, _)));
    !(is_filled || view::client(at.world).is_filling_or_deleting()) || is_quota_raised(at)
}
