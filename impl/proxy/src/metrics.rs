//! The page `/metrics`.

use crate::{
    backend::{BOUNDS_US, Backend},
    routes::Proxy,
};
use quorate_net::metrics::Page;
use quorate_tower::HostStatus;
use std::sync::atomic::Ordering::Relaxed;

/// A metric with one sample for each instance of each route.
struct InstanceMetric {
    name: &'static str,
    help: &'static str,
    value: fn(&HostStatus) -> u64,
}

const INSTANCE_METRICS: [InstanceMetric; 5] = [
    InstanceMetric {
        name: "instance_serving",
        help: "1 if the instance gets new requests.",
        value: |host| host.skipped.is_none().into(),
    },
    InstanceMetric { name: "instance_in_flight", help: "Requests in flight.", value: |host| host.in_flight },
    InstanceMetric {
        name: "instance_answers_total",
        help: "Attempts that succeeded.",
        value: |host| host.answers,
    },
    InstanceMetric {
        name: "instance_failures_total",
        help: "Attempts that failed.",
        value: |host| host.failures,
    },
    InstanceMetric {
        name: "instance_abandoned_total",
        help: "Attempts whose clients gave up after a long wait.",
        value: |host| host.abandoned,
    },
];

pub(crate) fn render(proxy: &Proxy) -> String {
    let table = proxy.table();
    let backends: Vec<&Backend> = table.routes.iter().map(|route| &*route.backend).collect();

    let mut page = Page::new("quorated_proxy");
    add_routes(&mut page, &backends);

    let mut stale = page.scalars("stale", "1 while the registry gives no list of instances.");
    for route in &table.routes {
        stale.add(&[("route", &route.backend.name)], route.registry_error().is_some().into());
    }

    add_instances(&mut page, &backends);
    page.scalars("unrouted_total", "Requests that the proxy answered itself, without a route.")
        .add(&[], proxy.unrouted.load(Relaxed));
    page.scalars("log_dropped_total", "Lines that are missing from the access log.")
        .add(&[], proxy.log.dropped.load(Relaxed));
    page.scalars("stderr_dropped_lines_total", "Lines that standard error did not take.")
        .add(&[], quorate_net::log::dropped_lines());
    add_errors(&mut page, &backends);
    page.encode()
}

fn add_errors(page: &mut Page, backends: &[&Backend]) {
    let mut own = page.scalars("own_responses_total", "Server errors that the proxy gave itself.");
    for backend in backends {
        for (status, count) in backend.errors.own() {
            own.add(&[("route", &backend.name), ("status", status.as_str())], count);
        }
    }

    let mut broken = page.scalars("broken_responses_total", "Responses whose body broke off.");
    for backend in backends {
        broken.add(&[("route", &backend.name)], backend.errors.broken());
    }
}

/// Adds each route's responses and latencies.
fn add_routes(page: &mut Page, backends: &[&Backend]) {
    let mut responses = page.scalars("responses_total", "Responses to clients, by status class.");
    for backend in backends {
        for (class, count) in ["1xx", "2xx", "3xx", "4xx", "5xx"].into_iter().zip(&backend.status_classes) {
            responses.add(&[("route", &backend.name), ("class", class)], count.load(Relaxed));
        }
    }

    let mut latencies = page.histograms(
        "response_seconds",
        "The time from a request's head to its response's head.",
        &BOUNDS_US,
    );
    for backend in backends {
        let buckets = backend.latency_buckets.each_ref().map(|bucket| bucket.load(Relaxed));
        let count = buckets.iter().sum();
        latencies.add(&[("route", &backend.name)], &buckets, count, backend.latency_sum_us.load(Relaxed));
    }
}

/// Adds each of [`INSTANCE_METRICS`] for every instance of every route.
fn add_instances(page: &mut Page, backends: &[&Backend]) {
    let hosts_by_route: Vec<_> =
        backends.iter().map(|backend| (&backend.name, backend.hosts.status())).collect();

    for InstanceMetric { name, help, value } in INSTANCE_METRICS {
        let mut family = page.scalars(name, help);
        for (route, hosts) in &hosts_by_route {
            for host in hosts {
                family.add(&[("route", route), ("address", &host.name)], value(host));
            }
        }
    }
}
