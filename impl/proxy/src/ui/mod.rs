//! The page `/ui`, which shows each route's instances, the failing ones first.

use crate::{
    backend::critical_cause,
    routes::{Route, Table},
};
use quorate_net::console::{self, File};
use quorate_tower::{
    HostStatus,
    core::{Condition, SkipReason},
};

const SCRIPT: File = File::script("/ui/proxy.js", include_str!("proxy.js"));

const HEADINGS: &str = "<tr><th class=name>Instance<th class=name>State<th class=name>Share<th class=number>Weight\
                        <th class=number>In flight<th class=number>Answered<th class=number>Failed";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Critical,
    Warning,
    Passing,
    Unused,
}

impl Severity {
    fn badge(self, text: &str) -> String {
        let class = match self {
            Severity::Critical => "critical",
            Severity::Warning => "warning",
            Severity::Passing => "passing",
            Severity::Unused => "neutral",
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

pub(crate) fn render(table: &Table) -> String {
    let mut sections: Vec<Section> = table.routes.iter().map(route_section).collect();
    sections.sort_by_key(|section| section.severity);

    let mut content = format!("<div class=heading><h1>{}</h1></div>\n", summary(&sections));
    content.extend(sections.into_iter().map(|section| section.html));
    include_str!("page.html").replace("{content}", &content)
}

fn summary(sections: &[Section]) -> String {
    let mut parts = Vec::new();
    for (severity, state) in [(Severity::Critical, "down"), (Severity::Warning, "degraded")] {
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
    hosts.sort_by_cached_key(severity_of);

    let healthy = hosts.iter().filter(|host| severity_of(host) == Severity::Passing).count();
    let is_usable = |host: &HostStatus| host.skipped.is_none() && severity_of(host) > Severity::Critical;
    let (severity, state) = if !hosts.iter().any(is_usable) {
        (Severity::Critical, "down")
    } else if registry_error.is_some() || hosts.iter().any(|host| severity_of(host) < Severity::Passing) {
        (Severity::Warning, "degraded")
    } else {
        (Severity::Passing, "healthy")
    };

    let source = match &route.config.service {
        Some(name) => format!("service {}", escape(name)),
        None => "static list".to_owned(),
    };
    let mut html = format!(
        "<div class=heading><h2>Route {name}</h2>{badge}<span class=quiet>{source}, {healthy} of {total} serving</span></div>\n\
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

    let rows: String = hosts.iter().map(instance_row).collect();
    if rows.is_empty() {
        html += "<p class=note>No instances.</p>";
    } else {
        html += &format!("<table>{HEADINGS}\n{rows}</table>");
    }
    Section { severity, html: html + "</div>\n" }
}

/// In panic mode, too few instances are healthy, so the balancer also uses critical ones.
fn state_of(host: &HostStatus) -> (Severity, String) {
    use Severity::{Critical, Passing, Unused, Warning};

    match &host.skipped {
        None if critical_cause(host).is_none() => (Passing, "serving".to_owned()),
        None if host.condition == Condition::AgentGone => (Warning, "used as a last resort".to_owned()),
        Some(_) if host.condition == Condition::Unprobed => (Warning, "awaiting its first check".to_owned()),
        None => (Critical, "critical, used in panic mode".to_owned()),
        Some(SkipReason::Unhealthy) => (Critical, "critical".to_owned()),
        Some(SkipReason::Draining) => (Warning, "in maintenance or unchecked".to_owned()),
        Some(SkipReason::Ejected { ticks }) => (Critical, format!("ejected for {ticks} s")),
        Some(reason) => (Unused, format!("unused: {reason}")),
    }
}

fn severity_of(host: &HostStatus) -> Severity {
    let (severity, _) = state_of(host);
    severity
}

/// An instance's row, and the causes of its failures.
fn instance_row(host: &HostStatus) -> String {
    let HostStatus { name, settings, in_flight, answers, failures, share, .. } = host;
    let (severity, state) = state_of(host);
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
