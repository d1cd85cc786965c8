//! The metrics, in Prometheus's text format.

use super::health::add_health;
use crate::cluster::peers::{PROTOCOL_VERSION, PeerStatus};
use crate::engine::replies::Budget;
use crate::engine::{Health, Histogram, Role, Status};
use crate::system::tls::Credentials;
use crate::zookeeper::Table;
use quorate_net::metrics::Page;

/// A metric with one sample for each peer.
struct PeerMetric {
    name: &'static str,
    help: &'static str,
    value: fn(&PeerStatus) -> u64,
}

const PEER_METRICS: [PeerMetric; 6] = [
    PeerMetric {
        name: "peer_connected",
        help: "Whether this server can send to the peer.",
        value: |peer| peer.problem.is_none().into(),
    },
    PeerMetric {
        name: "peer_protocol",
        help: "The version of the peer protocol; 0 without a connection.",
        value: |peer| if peer.problem.is_none() { PROTOCOL_VERSION.into() } else { 0 },
    },
    PeerMetric {
        name: "peer_history_differs",
        help: "Whether the peer has executed other entries than this server.",
        value: |peer| peer.health.is_some_and(|health| health.differs).into(),
    },
    PeerMetric {
        name: "peer_sent_bytes_total",
        help: "The bytes sent to the peer.",
        value: |peer| peer.sent_bytes,
    },
    PeerMetric {
        name: "peer_queued_bytes",
        help: "The bytes that wait to be sent to the peer.",
        value: |peer| peer.queued_bytes,
    },
    PeerMetric {
        name: "peer_dropped_messages_total",
        help: "The messages that found no connection or a full queue.",
        value: |peer| peer.dropped,
    },
];

pub(super) fn render(
    status: &Status,
    health: &Health,
    peers: &[PeerStatus],
    clients: &Table,
    http_replies: &Budget,
    tls: &[Credentials],
) -> String {
    let mut page = Page::new("quorate");
    add_status(&mut page, status);
    add_requests(&mut page, status);
    add_commits(&mut page, &status.commits);
    add_clients(&mut page, clients);
    add_replies(&mut page, [("zookeeper", &clients.replies), ("http", http_replies)]);
    page.scalars("stderr_dropped_lines_total", "The log lines that standard error did not take.")
        .add(&[], quorate_net::log::dropped_lines());
    add_peers(&mut page, peers);
    add_health(&mut page, health);
    add_certificates(&mut page, tls);
    page.encode()
}

/// Adds the version, the role, and the engine's metrics without labels.
fn add_status(page: &mut Page, status: &Status) {
    page.scalars("build_info", "The version of the server.")
        .add(&[("version", env!("CARGO_PKG_VERSION"))], 1);

    let mut roles = page.scalars("role", "1 for the server's current role.");
    for role in Role::ALL {
        roles.add(&[("role", role.name())], u64::from(role == status.role));
    }

    for (name, value, help) in status.scalars() {
        page.scalars(name, help).add(&[], value);
    }
}

/// Adds the counts and latencies of ZooKeeper requests.
fn add_requests(page: &mut Page, status: &Status) {
    let kinds = [("read", &status.reads), ("write", &status.writes)];

    let mut counts = page.scalars(
        "requests_total",
        "The answered requests, without pings. A write is one that goes through the log.",
    );
    for (kind, latencies) in kinds {
        counts.add(&[("kind", kind)], latencies.count);
    }

    let mut durations = page.histograms(
        "request_duration_seconds",
        "The time from a decoded request to its reply.",
        &Histogram::BOUNDS_US,
    );
    for (kind, latencies) in kinds {
        durations.add(&[("kind", kind)], &latencies.buckets, latencies.count, latencies.sum_us);
    }
}

fn add_commits(page: &mut Page, commits: &Histogram) {
    let mut durations = page.histograms(
        "commit_duration_seconds",
        "The time to write and sync one group of records.",
        &Histogram::BOUNDS_US,
    );
    durations.add(&[], &commits.buckets, commits.count, commits.sum_us);
}

/// Adds the back-pressure and the faults of ZooKeeper connections.
fn add_clients(page: &mut Page, clients: &Table) {
    page.scalars("paused_connections", "The client connections that back-pressure keeps from being read.")
        .add(&[], clients.paused());
    page.scalars(
        "client_buffered_bytes",
        "The bytes of unanswered requests, and of unsent replies and events.",
    )
    .add(&[], clients.buffered_bytes());

    let mut faults =
        page.scalars("client_faults_total", "The connections and requests that were refused, by reason.");
    for (reason, count) in clients.faults() {
        faults.add(&[("reason", reason)], count);
    }
}

fn add_replies(page: &mut Page, budgets: [(&str, &Budget); 2]) {
    let mut pending =
        page.scalars("pending_reply_bytes", "The bytes of large replies that are not yet sent.");
    for (protocol, budget) in budgets {
        pending.add(&[("protocol", protocol)], budget.used());
    }

    let mut closed =
        page.scalars("stalled_connections_total", "The connections that were closed for not reading.");
    for (protocol, budget) in budgets {
        closed.add(&[("protocol", protocol)], budget.closed_connections());
    }
}

fn add_peers(page: &mut Page, peers: &[PeerStatus]) {
    for PeerMetric { name, help, value } in PEER_METRICS {
        let mut family = page.scalars(name, help);
        for peer in peers {
            family.add(&[("peer", &peer.id.to_string())], value(peer));
        }
    }
}

/// Adds each TLS port's expiry times, and whether its last reload failed.
fn add_certificates(page: &mut Page, tls: &[Credentials]) {
    let mut expiries = page.scalars(
        "tls_expiry_timestamp_seconds",
        "The Unix time at which the first certificate of a loaded file expires.",
    );
    for credentials in tls {
        for (file, time) in credentials.expiries() {
            expiries.add(&[("port", credentials.port()), ("file", file)], time);
        }
    }

    let mut failures =
        page.scalars("tls_reload_failed", "Whether the files are invalid, so that earlier ones are in use.");
    for credentials in tls {
        failures.add(&[("port", credentials.port())], credentials.has_reload_failed().into());
    }
}
