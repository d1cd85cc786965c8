//! The page `/ui`, which shows each route's instances, the failing ones first.

use crate::{
    backend::critical_cause,
    errors::{Errors, is_internal_error},
    routes::{Proxy, Route},
};
use quorate_net::console::{self, File};
use quorate_tower::{
    HostStatus,
    core::{Condition, SkipReason},
};
use std::sync::atomic::Ordering::Relaxed;

const WARNING_FAILURE_SHARE: f64 = 0.05;
const CRITICAL_FAILURE_SHARE: f64 = 0.9;
/// A single client that leaves says little about its instance.
const WARNING_ABANDONED: u64 = 3;
const MAX_PATH_CHARS: usize = 200;

const SCRIPT: File = File::script("/ui/proxy.js", include_str!("proxy.js"));

const HEADINGS: &str = "<tr><th class=name>Instance<th class=name>State<th class=name>Share<th class=number>Weight\
                        <th class=number>In flight<th class=number>Answered<th class=number>Failed";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Critical,
    Warning,
    Untried,
    Passing,
    Unused,
}

impl Severity {
    fn badge(self, text: &str) -> String {
        let class = match self {
            Severity::Critical => "critical",
            Severity::Warning => "warning",
            Severity::Passing => "passing",
            Severity::Untried | Severity::Unused => "neutral",
        };
        format!("<span class='badge {class}'>{text}</span>")
    }
}

struct Section {
    severity: Severity,
    html: String,
}

/// The static file at this path.
pub(crate) fn file(path: &str) -> Option<&'static File> {
    console::FILES.iter().chain([&SCRIPT]).find(|file| file.path == path)
}

/// The page at `path`. Its links are relative, so that another proxy can serve it below a prefix.
pub(crate) fn render(proxy: &Proxy, path: &str) -> String {
    let mut sections: Vec<Section> = proxy.table().routes.iter().map(route_section).collect();
    sections.sort_by_key(|section| section.severity);

    let heading =
        if proxy.is_stopping.load(Relaxed) { "Shutting down".to_owned() } else { summary(&sections) };
    let mut content = format!("<div class=heading><h1>{heading}</h1></div>\n");
    content.extend(sections.into_iter().map(|section| section.html));

    let root = if path == "/ui/" { ".." } else { "." };
    include_str!("page.html").replace("{root}", root).replace("{content}", &content)
}

fn summary(sections: &[Section]) -> String {
    let mut parts = Vec::new();
    for (severity, state) in
        [(Severity::Critical, "down"), (Severity::Warning, "degraded"), (Severity::Untried, "untried")]
    {
        match sections.iter().filter(|section| section.severity == severity).count() {
            0 => {}
            1 => parts.push(format!("1 route is {state}")),
            count => parts.push(format!("{count} routes are {state}")),
        }
    }
    if parts.is_empty() { "No problems".to_owned() } else { parts.join(", ") }
}

/// One route: its heading, any warning about the registry, and its table of instances.
fn route_section(route: &Route) -> Section {
    let backend = &route.backend;
    let registry_error = route.registry_error();
    let mut hosts = backend.hosts.status();
    let severity_of = |host: &HostStatus| state_of(route, host).0;
    hosts.sort_by_cached_key(severity_of);

    let is_usable = |host: &HostStatus| host.skipped.is_none() && severity_of(host) > Severity::Critical;
    let serving =
        hosts.iter().filter(|host| is_usable(host) && severity_of(host) != Severity::Untried).count();
    let has_sick_host = hosts.iter().any(|host| severity_of(host) <= Severity::Warning);
    let (severity, state) = if !hosts.iter().any(is_usable) {
        (Severity::Critical, "down")
    } else if has_sick_host || registry_error.is_some() || backend.errors.has_recent() {
        (Severity::Warning, "degraded")
    } else if serving == 0 {
        (Severity::Untried, "untried")
    } else {
        (Severity::Passing, "healthy")
    };

    let source = match &route.config.service {
        Some(name) => format!("service {}", escape(name)),
        None => "static list".to_owned(),
    };
    let mut html = format!(
        "<div class=heading><h2>Route {name}</h2>{badge}<span class=quiet>{source}, {serving} of {total} serving</span></div>\n\
         <div class=card>",
        name = escape(&backend.name),
        badge = severity.badge(state),
        total = hosts.len(),
    );

    if let Some(error) = &registry_error {
        let warning =
            if backend.instances().has_list { "This list may be stale" } else { "There is no list yet" };
        html += &format!("<p class='note warning'>{warning}: {}</p>\n", escape(error));
    }
    html += &error_notes(&backend.errors, &hosts);
    if let Some((path, status)) = hosts.iter().find_map(|host| bad_path(route, host)) {
        let path = escape(&format!("{path:.MAX_PATH_CHARS$}"));
        html += &format!(
            "<p class='note warning cause'>The recent responses with status {status} are all for {path}</p>\n"
        );
    }

    let rows: String = hosts.iter().map(|host| instance_row(route, host)).collect();
    if rows.is_empty() {
        html += "<p class=note>No instances.</p>";
    } else {
        html += &format!("<table>{HEADINGS}\n{rows}</table>");
    }
    Section { severity, html: html + "</div>\n" }
}

/// In panic mode, too few instances are healthy, so the balancer also uses critical ones.
fn state_of(route: &Route, host: &HostStatus) -> (Severity, String) {
    use Severity::{Critical, Unused, Warning};

    match &host.skipped {
        None if critical_cause(host).is_none() || fails_throughout(route, host) => state_in_use(route, host),
        None if host.condition == Condition::AgentGone => (Warning, "used as a last resort".to_owned()),
        Some(_) if host.condition == Condition::Unprobed => (Warning, "awaiting its first check".to_owned()),
        None if route.config.balancing().balancer.panic_threshold == 0 => {
            (Warning, "too busy for its check, used as a last resort".to_owned())
        }
        None => (Critical, "critical, used in panic mode".to_owned()),
        Some(SkipReason::Unhealthy) => (Critical, "critical".to_owned()),
        Some(SkipReason::Draining) => (Warning, "in maintenance or unchecked".to_owned()),
        Some(SkipReason::Ejected { ticks }) => (Critical, format!("ejected, {ticks} s left")),
        Some(reason) => (Unused, format!("unused: {reason}")),
    }
}

/// The balancer may have to use an instance that fails, for example its last one.
fn state_in_use(route: &Route, host: &HostStatus) -> (Severity, String) {
    let failing = || format!("fails {:.0} % of requests", 100.0 * host.failure_share);

    if fails_throughout(route, host) {
        (Severity::Critical, failing())
    } else if host.is_recently_ejected {
        (Severity::Warning, "on trial after an ejection".to_owned())
    } else if host.failure_share >= WARNING_FAILURE_SHARE {
        (Severity::Warning, failing())
    } else if host.abandoned_since_answer >= WARNING_ABANDONED {
        (Severity::Warning, format!("the last {} clients gave up", host.abandoned_since_answer))
    } else if is_unproven(route, host) {
        (Severity::Untried, "no answer yet".to_owned())
    } else {
        (Severity::Passing, "serving".to_owned())
    }
}

/// Whether neither a request nor a check has shown that the instance works.
fn is_unproven(route: &Route, host: &HostStatus) -> bool {
    host.answers == 0 && route.config.check.is_none() && route.config.service.is_none()
}

fn fails_throughout(route: &Route, host: &HostStatus) -> bool {
    host.failure_share >= CRITICAL_FAILURE_SHARE && bad_path(route, host).is_none()
}

/// The one path that explains the failures of an instance that works otherwise, and their latest status. On a quiet
/// route, that path may be all the traffic.
fn bad_path(route: &Route, host: &HostStatus) -> Option<(String, u16)> {
    let status = host.last_failure.as_deref()?.strip_prefix("status ")?.parse().ok()?;
    let fails_internally = host.failure_share >= WARNING_FAILURE_SHARE && is_internal_error(status);
    let works_otherwise = !is_unproven(route, host) && critical_cause(host).is_none();
    let path = route.backend.errors.only_failing_path().filter(|_| fails_internally && works_otherwise)?;
    Some((path, status))
}

fn error_notes(errors: &Errors, hosts: &[HostStatus]) -> String {
    let class = if errors.has_recent() { "note warning" } else { "note" };
    let own = errors.own().map(|(status, count)| (format!("Answered by the proxy with {status}"), count));
    let broken = ("Responses that broke off".to_owned(), errors.broken());
    let abandoned = ("Abandoned by their clients".to_owned(), hosts.iter().map(|host| host.abandoned).sum());

    let mut html = String::new();
    for (label, count) in own.chain([broken, abandoned]) {
        if count > 0 {
            html += &format!("<p class='{class}'>{label}: {count}</p>\n");
        }
    }
    html
}

/// An instance's row, and the causes of its failures.
fn instance_row(route: &Route, host: &HostStatus) -> String {
    let HostStatus { name, settings, in_flight, answers, failures, share, .. } = host;
    let (severity, state) = state_of(route, host);
    let critical = critical_cause(host);

    let name = escape(name);
    let badge = severity.badge(&state);
    let weight = settings.weight;
    let percent = 100.0 * share;
    let mut row = format!(
        "<tr><td>{name}<td>{badge}<td class=short><meter aria-hidden=true value={share:.3}></meter>{percent:.1} %\
         <td class=number>{weight}<td class=number>{in_flight}<td class=number>{answers}<td class=number>{failures}\n"
    );

    for (label, cause) in [("Critical because", &critical), ("Last failure:", &host.last_failure)] {
        if let Some(cause) = cause {
            row += &format!("<tr class=cause><td class=output colspan=7>{label} {}</td>\n", escape(cause));
        }
    }
    row
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
