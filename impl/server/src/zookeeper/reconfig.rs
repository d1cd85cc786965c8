//! From the texts of a `reconfig` request to a change of the membership.

use super::server_line::ServerLine;
use crate::peers;
use quorate_core::lock::Zxid;
use quorate_core::node::{Edit, Membership, Server};

/// Each text is a list with commas. A `version` of -1 matches every version.
pub(super) fn edits(
    joining: &str,
    leaving: &str,
    members: &str,
    version: i64,
    peers: &peers::Settings,
) -> Result<Vec<Edit>, String> {
    let joining = list(joining, |line| server(line, peers))?;
    let leaving = list(leaving, id)?;
    let members = list(members, |line| server(line, peers))?;
    if members.is_empty() == (joining.is_empty() && leaving.is_empty()) {
        return Err("expected either the new members, or servers that join or leave".to_owned());
    }

    let expected = (version != -1).then_some(Edit::Expect(Zxid(version as u64)));
    let kept = (!members.is_empty()).then(|| Edit::Retain(members.iter().map(|server| server.id).collect()));
    let removed = leaving.into_iter().map(Edit::Remove);
    let put = joining.into_iter().chain(members).map(Edit::Put);
    Ok(expected.into_iter().chain(kept).chain(removed).chain(put).collect())
}

fn list<T>(text: &str, parse: impl Fn(&str) -> Result<T, String>) -> Result<Vec<T>, String> {
    let items =
        text.split(',').map(str::trim).filter(|item| !item.is_empty() && !item.starts_with("version="));
    if items.clone().count() > Membership::MAX_MEMBERS {
        return Err(format!("a cluster has at most {} members", Membership::MAX_MEMBERS));
    }
    items.map(parse).collect()
}

fn id(text: &str) -> Result<u64, String> {
    text.trim().parse().map_err(|_| format!("expected a server id, got {text:?}"))
}

/// Parses `[server.]ID=VALUE`.
fn server(line: &str, peers: &peers::Settings) -> Result<Server, String> {
    let (key, value) =
        line.split_once('=').ok_or_else(|| format!("expected server.ID=HOST:PORT:PORT, got {line:?}"))?;
    let id = id(key.trim_start_matches("server."))?;
    let ServerLine { peer_addr, zk_addr, observer } = ServerLine::parse(id, value)?;
    let mut server = Server::new(id, !observer, peers.admit(&peer_addr)?);
    server.client_addr = zk_addr.map(|address| address.to_string());
    Ok(server)
}
