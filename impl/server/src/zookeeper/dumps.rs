//! The texts of `wchs`, `wchc`, `wchp` and `dump`.

use super::listings::{Sessions, Watches};
use super::table::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, UNIX_EPOCH};

pub(super) fn watch_summary(watches: &Watches) -> String {
    let connections = watches.by_session().len();
    let paths = watches.by_path().len();
    format!("{connections} connections watching {paths} paths\nTotal watches:{}\n", watches.count())
}

pub(super) fn watches_by_session(watches: &Watches) -> String {
    paths_by_session(&watches.by_session(), "") + "\n"
}

pub(super) fn watches_by_path(watches: &Watches) -> String {
    let mut text = String::new();
    for (path, sessions) in watches.by_path() {
        text += &format!("{}\n{}", one_line(path), session_lines(&sessions));
    }
    text + "\n"
}

pub(super) fn dump(sessions: &Sessions, connections: &[Entry]) -> String {
    let ephemerals = sessions.ephemerals();

    let mut text = format!("SessionTracker dump:\n{}", session_tracker(sessions));
    text += &format!("ephemeral nodes dump:\nSessions with Ephemerals ({}):\n", ephemerals.len());
    text += &paths_by_session(&ephemerals, ":");

    text += &format!("Connections dump:\nConnections Sets (1)/({}):\n", connections.len());
    for entry in connections {
        let (session, _) = entry.activity.session.unwrap_or_default();
        text += &format!("\tip: /{} sessionId: {session:#x}\n", entry.peer);
    }
    text
}

/// The leader lists when the sessions expire, and the other servers their timeouts.
fn session_tracker(sessions: &Sessions) -> String {
    let timeouts = sessions.timeouts_ms();
    let expiries = sessions.by_expiry(UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64);

    if expiries.is_empty() {
        let mut text = format!("Global Sessions({}):\n", timeouts.len());
        for (session, timeout_ms) in timeouts {
            text += &format!("{session:#x}\t{timeout_ms}ms\n");
        }
        return text;
    }

    let mut text = format!("Session Sets ({})/({}):\n", expiries.len(), timeouts.len());
    for (unix_ms, due) in expiries {
        let date = java_date(unix_ms / 1000).unwrap_or_default();
        text += &format!("{} expire at {date}:\n{}", due.len(), session_lines(&due));
    }
    text
}

fn session_lines(sessions: &BTreeSet<u64>) -> String {
    sessions.iter().map(|session| format!("\t{session:#x}\n")).collect()
}

fn paths_by_session(groups: &BTreeMap<u64, BTreeSet<&str>>, suffix: &str) -> String {
    let mut text = String::new();
    for (session, paths) in groups {
        text += &format!("{session:#x}{suffix}\n");
        for path in paths {
            text += &format!("\t{}\n", one_line(path));
        }
    }
    text
}

/// Escapes control characters, so that a user's text cannot begin another line.
pub(super) fn one_line(text: &str) -> String {
    let mut line = String::new();
    for character in text.chars() {
        if character.is_control() {
            line.extend(character.escape_default());
        } else {
            line.push(character);
        }
    }
    line
}

fn java_date(unix_seconds: u64) -> Option<String> {
    // The epoch was a Thursday.
    const WEEKDAYS: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

    let date = der::DateTime::from_unix_duration(Duration::from_secs(unix_seconds)).ok()?;
    let weekday = WEEKDAYS[(unix_seconds / 86_400 % 7) as usize];
    let month = MONTHS[usize::from(date.month()) - 1];
    let time = format!("{:02}:{:02}:{:02}", date.hour(), date.minutes(), date.seconds());
    Some(format!("{weekday} {month} {:02} {time} UTC {}", date.day(), date.year()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_date_is_written_as_in_java() {
        assert_eq!(super::java_date(1_000_000_000).unwrap(), "Sun Sep 09 01:46:40 UTC 2001");
    }
}
