//! The properties of small volumes, under bursts of large writes and while another program fills them.

use super::{AT_ONCE, Property, RECOVERY, Verdict, require};
use crate::client::Overwriter;
use crate::premise::{self, At, Nodes, bit};
use crate::server::Server;
use crate::setup::{Disks, FLIGHT_MS, SMALL_RESERVE_BYTES, Setup};
use crate::view;
use quorate_machine::NodeId;
use std::time::Duration;

/// The time in which a server answers a write on a full disk. It includes a second between two writes.
const ANSWER: Duration = Duration::from_secs(5);
/// The time in which all servers learn that space has gone or returned.
const NEWS: Duration = Duration::from_secs(3);
/// The longest time for which a disk is filled, and the time to get over a fault before that.
const EPISODE: Duration = Duration::from_secs(60);

pub(super) fn all(setup: Setup) -> [Property; 5] {
    [
        Property::new(
            "AV-22",
            "a server's own writes leave room for its next snapshot",
            AT_ONCE,
            has_room_for_snapshot,
        )
        .when(|at| is_tried(at) && premise::filled(at, Duration::MAX) == 0)
        .for_each(setup.servers()),
        Property::new(
            "AV-23",
            "in a burst and on full disks, a server answers each kind of write within 5 s, and commits deletes, \
             unless the writes in flight at a fill have exceeded the reserve",
            AT_ONCE,
            answers,
        )
        .when(|at| {
            is_tried(at) && at.now > RECOVERY && is_spared(at) && !is_left_behind(at) && !lacks_reserve(at)
        })
        .for_each(setup.servers()),
        Property::new(
            "AV-24",
            "no write is refused while a majority of the disks has room",
            AT_ONCE,
            refuses_nothing,
        )
        .when(|at| is_tried(at) && has_majority_room(at))
        .for_each(setup.servers()),
        Property::new("AV-25", "a refused write never takes effect", AT_ONCE, has_no_refused_value)
            .when(|at| overwriters(at).iter().any(|overwriter| !overwriter.refused.is_empty()))
            .for_each(setup.servers()),
        Property::new(
            "AV-26",
            "a measurement of the free space counts the writes that wait for the disk",
            AT_ONCE,
            counts_queued_writes,
        )
        .when(is_tried)
        .for_each(setup.servers()),
    ]
}

fn is_tried(at: &At) -> bool {
    view::client(at.world).setup.disks == Disks::Strained
}

fn overwriters<'a>(at: &'a At) -> &'a [Overwriter] {
    &view::client(at.world).overwriters
}

fn overwriter<'a>(at: &'a At) -> &'a Overwriter {
    &overwriters(at)[usize::from(at.node.0)]
}

/// Whether full disks are the servers' only recent fault.
fn is_spared(at: &At) -> bool {
    premise::has_only_full_disks(at, EPISODE)
}

fn is_minority(at: &At, servers: Nodes) -> bool {
    2 * servers.count_ones() < view::client(at.world).setup.founders.into()
}

/// Whether the server's disk was lately full while a majority went on without it.
fn is_left_behind(at: &At) -> bool {
    let has_escaped = |id: &NodeId| view::server(at.world, *id).is_some_and(Server::has_escaped_fill);
    let servers = view::client(at.world).setup.servers();
    let escaped: Nodes = servers.into_iter().filter(has_escaped).map(bit).sum();
    let has_own_room = escaped & bit(at.node) != 0;

    let groups = premise::filled_with(at, at.node, RECOVERY);
    groups.into_iter().any(|filled| is_minority(at, if has_own_room { filled } else { filled & !escaped }))
}

/// Whether writes in flight have lately used up the reserve of this server, or those of a majority.
fn lacks_reserve(at: &At) -> bool {
    let servers = view::client(at.world).setup.servers();
    let spent: Nodes = servers.filter(|server| has_spent_reserve(at, *server)).map(bit).sum();
    spent & bit(at.node) != 0 || !is_minority(at, spent)
}

/// Whether a recent fill has met more writes in flight than the reserve holds, and has left no room for the next.
fn has_spent_reserve(at: &At, server: NodeId) -> bool {
    let Some(least_free) = view::server(at.world, server).and_then(Server::least_free_bytes) else {
        return false;
    };
    let in_flight = overwriters(at).len() as u64 * Overwriter::VALUE_BYTES;

    premise::fill_times(at, server, ANSWER).into_iter().any(|begin| {
        // A new leader writes all entries that are not yet chosen once more, and at once.
        let (total, next) = if premise::has_handed_over(at, begin, NEWS) {
            (2 * in_flight, in_flight)
        } else {
            (in_flight, Overwriter::VALUE_BYTES)
        };
        u64::from(begin.subsec_millis()) < FLIGHT_MS && total > SMALL_RESERVE_BYTES && least_free < next
    })
}

fn has_majority_room(at: &At) -> bool {
    premise::filled(at, Duration::MAX) == 0 || (is_spared(at) && is_minority(at, premise::filled(at, NEWS)))
}

fn has_room_for_snapshot(at: &At) -> Verdict {
    let Some(server) = view::server(at.world, at.node) else { return Ok(()) };
    let (Some(free), Some(node)) = (server.free_bytes(), server.node()) else { return Ok(()) };

    let stored = node.state().stored_bytes();
    require(stored <= free, || format!("server {} has {free} free bytes for {stored} bytes of data", at.node))
}

fn counts_queued_writes(at: &At) -> Verdict {
    let excess = view::server(at.world, at.node).map_or(0, |server| server.overrated_bytes());
    require(excess == 0, || {
        format!("server {} has counted on {excess} bytes that its queued writes take", at.node)
    })
}

fn answers(at: &At) -> Verdict {
    let since = at.now.saturating_sub(ANSWER).as_millis() as u64;
    let overwriter = overwriter(at);

    require(overwriter.answered_at > since, || format!("server {} answers no overwrite", at.node))?;
    require(overwriter.deleted_at > since, || format!("server {} commits no delete", at.node))?;

    // The first server to notice a fill takes itself for the only one, and rightly leaves the log to the others.
    let is_news = premise::has_begun_to_fill(at, NEWS);
    let is_full = view::node(at.world, at.node).is_some_and(|node| node.is_disk_full(at.node));
    require(!is_full || is_news, || format!("server {} commits deletes, but reports a full disk", at.node))
}

fn refuses_nothing(at: &At) -> Verdict {
    // A refusal counts for half a second, so that no poll misses it.
    let is_recent = |ms| premise::is_within(at, Duration::from_millis(500), Duration::from_millis(ms));
    let has_refused = overwriter(at).refused_at.is_some_and(is_recent);
    require(!has_refused, || format!("server {} has refused an overwrite", at.node))
}

fn has_no_refused_value(at: &At) -> Verdict {
    let Some(node) = view::node(at.world, at.node) else { return Ok(()) };
    for entry in node.state().catalog().entries(Overwriter::PREFIX) {
        let was_refused = overwriters(at).iter().any(|overwriter| overwriter.refused.contains(&entry.flags));
        require(!was_refused, || format!("server {} has a refused value in {}", at.node, entry.key))?;
    }
    Ok(())
}
