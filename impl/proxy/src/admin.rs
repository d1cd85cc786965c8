//! The admin port: `/ui`, `/metrics` and `/health`.

use crate::{
    UNPOISONED,
    routes::{BUCKETS_MS, Backend, Proxy, Table},
};
use http::{Method, Request, Response, header};
use quorate_tower::{HostStatus, core::SkipReason};
use std::sync::atomic::Ordering::Relaxed;

pub(crate) fn respond<B>(proxy: &Proxy, request: &Request<B>) -> Response<String> {
    let text = |status, text: &str| (status, "text/plain; charset=utf-8", format!("{text}\n"));
    let (status, kind, body) = match request.uri().path() {
        _ if !matches!(*request.method(), Method::GET | Method::HEAD) => text(405, "expected GET or HEAD"),
        "/" | "/ui" | "/ui/" => (200, "text/html; charset=utf-8", page(&proxy.table())),
        "/metrics" => (200, "text/plain; version=0.0.4; charset=utf-8", metrics(proxy)),
        "/health" if proxy.is_draining.load(Relaxed) => text(503, "draining"),
        "/health" => text(200, "ok"),
        _ => text(404, "expected /ui, /metrics or /health"),
    };

    Response::builder()
        .status(status)
        .header(header::CONTENT_TYPE, kind)
        .header(header::ALLOW, "GET, HEAD")
        .header(header::CONTENT_SECURITY_POLICY, "default-src 'none'; style-src 'unsafe-inline'")
        .body(body)
        .expect("the status and the headers are valid")
}

fn html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

fn page(table: &Table) -> String {
    let mut page = include_str!("ui.html").to_owned();
    for (route, backend) in &table.routes {
        let source =
            route.service.as_ref().map_or("static list".to_owned(), |name| format!("service {name}"));
        page += &format!("<section><h2>{} <small>{}</small></h2>\n", html(&backend.name), html(&source));
        if let Some(error) = &*backend.registry_error.lock().expect(UNPOISONED) {
            page += &format!("<p class=down>This list may be stale: {}</p>\n", html(error));
        }

        let rows: String = backend.hosts.status().iter().map(row).collect();
        let head = "<tr><th>Instance<th>State<th>Share<th>Weight<th>In flight<th>Answered<th>Failed";
        page += &if rows.is_empty() {
            "<p>No instances.</p>".to_owned()
        } else {
            format!("<table>{head}\n{rows}</table>")
        };
        page += "</section>\n";
    }
    page
}

fn row(
    HostStatus { name, settings, skipped, in_flight, answers, failures, share, .. }: &HostStatus,
) -> String {
    let (class, state) = match skipped {
        None if settings.is_healthy => ("up", "serving".to_owned()),
        None => ("down", "critical, used in panic mode".to_owned()),
        Some(SkipReason::Unhealthy) => ("down", "critical".to_owned()),
        Some(SkipReason::Draining) => ("down", "in maintenance or unchecked".to_owned()),
        Some(SkipReason::Ejected { ticks }) => ("down", format!("ejected for {ticks} s")),
        Some(reason) => ("up", format!("unused: {reason}")),
    };

    let name = html(name);
    let weight = settings.weight;
    let percent = 100.0 * share;
    format!(
        "<tr><td>{name}<td class={class}>{state}<td><meter aria-hidden=true value={share:.3}></meter>{percent:.1} %\
         <td>{weight}<td>{in_flight}<td>{answers}<td>{failures}\n"
    )
}

/// Text in Prometheus's format.
#[derive(Default)]
struct Metrics {
    text: String,
    family: &'static str,
}

impl Metrics {
    fn family(&mut self, name: &'static str, kind: &str, help: &str) {
        self.family = name;
        self.text += &format!("# HELP quorated_proxy_{name} {help}\n# TYPE quorated_proxy_{name} {kind}\n");
    }

    fn sample(&mut self, suffix: &str, labels: &[(&str, &str)], value: impl std::fmt::Display) {
        let escape = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        let labels = Vec::from_iter(labels.iter().map(|(name, text)| format!("{name}=\"{}\"", escape(text))));
        let labels = if labels.is_empty() { String::new() } else { format!("{{{}}}", labels.join(",")) };
        self.text += &format!("quorated_proxy_{}{suffix}{labels} {value}\n", self.family);
    }

    fn histogram(&mut self, backend: &Backend) {
        let route = ("route", &*backend.name);
        let mut count = 0;
        for (at, bucket) in backend.buckets.iter().enumerate() {
            let bound = BUCKETS_MS.get(at).map_or("+Inf".to_owned(), |ms| (*ms as f64 / 1e3).to_string());
            count += bucket.load(Relaxed);
            self.sample("_bucket", &[route, ("le", &bound)], count);
        }

        self.sample("_sum", &[route], backend.total_us.load(Relaxed) as f64 / 1e6);
        self.sample("_count", &[route], count);
    }
}

fn metrics(proxy: &Proxy) -> String {
    let table = proxy.table();
    let mut out = Metrics::default();
    let backends = || table.routes.iter().map(|(_, backend)| backend);
    out.family("responses_total", "counter", "Responses to clients, by status class.");
    for backend in backends() {
        for (digit, count) in (1..).zip(&backend.classes) {
            out.sample(
                "",
                &[("route", &backend.name), ("class", &format!("{digit}xx"))],
                count.load(Relaxed),
            );
        }
    }

    out.family("response_seconds", "histogram", "The time from a request's head to its response's head.");
    for backend in backends() {
        out.histogram(backend);
    }

    out.family("stale", "gauge", "1 while the registry gives no list of instances.");
    for backend in backends() {
        out.sample(
            "",
            &[("route", &backend.name)],
            u8::from(backend.registry_error.lock().expect(UNPOISONED).is_some()),
        );
    }

    let hosts =
        Vec::from_iter(backends().flat_map(|it| it.hosts.status().into_iter().map(move |host| (it, host))));
    let mut each = |name, kind, help, value: fn(&HostStatus) -> u64| {
        out.family(name, kind, help);
        for (backend, host) in &hosts {
            out.sample("", &[("route", &backend.name), ("address", &host.name)], value(host));
        }
    };

    each("instance_serving", "gauge", "1 if the instance gets new requests.", |it| {
        it.skipped.is_none().into()
    });
    each("instance_in_flight", "gauge", "Requests in flight.", |it| it.in_flight);
    each("instance_answers_total", "counter", "Attempts that succeeded.", |it| it.answers);
    each("instance_failures_total", "counter", "Attempts that failed.", |it| it.failures);
    out.family("unrouted_total", "counter", "Requests that the proxy answered itself, without a route.");
    out.sample("", &[], proxy.unrouted.load(Relaxed));
    out.family("log_dropped_total", "counter", "Lines that are missing from the access log.");
    out.sample("", &[], proxy.log.dropped.load(Relaxed));
    out.text
}
