//! The pages of the server and the proxy, and their data.

mod access;
mod browser;
mod cases;
mod hidden;
mod scene;

use quorate_server_fixtures::cluster::Server;
use serde_json::Value;

#[track_caller]
pub(crate) fn state(server: &Server, query: &str) -> Value {
    let (status, body) = server.get(&format!("/ui/state?{query}")).unwrap();
    assert_eq!(status, 200, "{query}: {body}");
    serde_json::from_str(&body).unwrap()
}

/// The keys or paths on all pages of a tree's view.
fn browse(server: &Server, query: &str) -> Vec<String> {
    let mut keys = Vec::new();
    let mut position = String::new();
    loop {
        let page = &state(server, &format!("{query}&{position}"))["children"];
        keys.extend(super::column(&page["rows"], "/key").into_iter().map(str::to_owned));

        position = match (page["next"].as_str(), page["resume"].as_str()) {
            (Some(next), _) => format!("from={next}"),
            (_, Some(id)) => format!("resume={id}"),
            (None, None) => return keys,
        };
    }
}
