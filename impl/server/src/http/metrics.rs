//! The metrics, in Prometheus's text format.

use crate::engine::{Histogram, Role, Status};
use crate::peers::PeerStatus;
use crate::tls::Credentials;
use crate::zookeeper::Table;

pub(super) const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

type PeerMetric = (&'static str, fn(&PeerStatus) -> u64, &'static str);

const PER_PEER: [PeerMetric; 5] = [
    ("peer_connected", |peer| peer.problem.is_none().into(), "Whether this server can send to the peer."),
    (
        "peer_protocol",
        |peer| peer.version.unwrap_or(0).into(),
        "The negotiated version of the peer protocol; 0 without a connection.",
    ),
    ("peer_sent_bytes_total", |peer| peer.sent_bytes, "The bytes sent to the peer."),
    ("peer_queued_bytes", |peer| peer.queued_bytes, "The bytes that wait to be sent to the peer."),
    (
        "peer_dropped_messages_total",
        |peer| peer.dropped,
        "The messages that found no connection or a full queue.",
    ),
];

pub(super) fn render(status: &Status, peers: &[PeerStatus], clients: &Table, tls: &[Credentials]) -> String {
    let mut page = Page::default();
    page.scalar("build_info", "The version of the server.");
    page.sample("", &[("version", env!("CARGO_PKG_VERSION"))], 1);
    page.scalar("role", "1 for the server's current role.");
    for role in Role::ALL {
        page.sample("", &[("role", role.name())], u8::from(role == status.role));
    }

    for (name, value, help) in status.scalars() {
        page.scalar(name, help);
        page.sample("", &[], value);
    }

    let requests = [("read", &status.reads), ("write", &status.writes)];
    page.scalar(
        "requests_total",
        "The answered requests, without pings. A write is one that goes through the log.",
    );
    for (kind, latencies) in requests.iter() {
        page.sample("", &[("kind", kind)], latencies.count);
    }

    page.family("request_duration_seconds", "histogram", "The time from a decoded request to its reply.");
    for (kind, latencies) in requests.iter() {
        page.histogram(&[("kind", kind)], latencies);
    }

    page.family("commit_duration_seconds", "histogram", "The time to write and sync one group of records.");
    page.histogram(&[], &status.commits);
    page.scalar("paused_connections", "The client connections that back-pressure keeps from being read.");
    page.sample("", &[], clients.paused());
    page.scalar(
        "client_buffered_bytes",
        "The bytes of unanswered requests, and of unsent replies and events.",
    );
    page.sample("", &[], clients.buffered_bytes());
    page.scalar("client_faults_total", "The connections and requests that were refused, by reason.");
    for (reason, count) in clients.faults() {
        page.sample("", &[("reason", reason)], count);
    }

    for (name, value, help) in PER_PEER {
        page.scalar(name, help);
        for peer in peers.iter() {
            page.sample("", &[("peer", &peer.id.to_string())], value(peer));
        }
    }

    page.certificates(tls);
    page.text
}

#[derive(Default)]
struct Page {
    text: String,
    /// The name of the family whose samples are being written.
    name: &'static str,
}

impl Page {
    fn family(&mut self, name: &'static str, kind: &str, help: &str) {
        self.name = name;
        self.text += &format!("# HELP quorate_{name} {help}\n# TYPE quorate_{name} {kind}\n");
    }

    fn scalar(&mut self, name: &'static str, help: &str) {
        self.family(name, if name.ends_with("_total") { "counter" } else { "gauge" }, help);
    }

    /// The values of the labels must need no escaping.
    fn sample(&mut self, suffix: &str, labels: &[(&str, &str)], value: impl std::fmt::Display) {
        let labels: Vec<String> =
            labels.iter().map(|(label, value)| format!("{label}=\"{value}\"")).collect();
        let labels = if labels.is_empty() { String::new() } else { format!("{{{}}}", labels.join(",")) };
        self.text += &format!("quorate_{}{suffix}{labels} {value}\n", self.name);
    }

    fn certificates(&mut self, tls: &[Credentials]) {
        self.scalar(
            "tls_expiry_timestamp_seconds",
            "The Unix time at which the first certificate of a loaded file expires.",
        );
        for credentials in tls {
            for (file, time) in credentials.expiries() {
                self.sample("", &[("port", credentials.port()), ("file", file)], time);
            }
        }

        self.scalar("tls_reload_failed", "Whether the files are invalid, so that earlier ones are in use.");
        for it in tls.iter() {
            self.sample("", &[("port", it.port())], u8::from(it.has_reload_failed()));
        }
    }

    fn histogram(&mut self, labels: &[(&str, &str)], histogram: &Histogram) {
        let seconds = |us: u64| us as f64 / 1e6;
        let mut below = 0;
        for (bound_us, count) in Histogram::BOUNDS_US.into_iter().zip(histogram.buckets) {
            below += count;
            self.sample("_bucket", &[labels, &[("le", &seconds(bound_us).to_string())]].concat(), below);
        }

        self.sample("_bucket", &[labels, &[("le", "+Inf")]].concat(), histogram.count);
        self.sample("_sum", labels, seconds(histogram.sum_us));
        self.sample("_count", labels, histogram.count);
    }
}
