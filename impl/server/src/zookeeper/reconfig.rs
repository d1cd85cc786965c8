//! From the texts of a `reconfig` request to a change of the membership.

use super::server_line::ServerLine;
use crate::cluster::peers;
use anyhow::{Context, Result, anyhow, bail};
use quorate_core::lock::Zxid;
use quorate_core::node::{Edit, Membership, Server};

/// Translates either `joining` and `leaving`, or the complete new `members`. Each is a list with
/// commas. A `version` of -1 matches every version of the membership.
pub(super) fn edits(
    joining: &str,
    leaving: &str,
    members: &str,
    version: i64,
    peers: &peers::Settings,
) -> Result<Vec<Edit>> {
    let joining = parse_list(joining, |line| parse_server(line, peers))?;
    let leaving = parse_list(leaving, parse_id)?;
    let members = parse_list(members, |line| parse_server(line, peers))?;

    let is_incremental = !joining.is_empty() || !leaving.is_empty();
    let replaces_all = !members.is_empty();
    if is_incremental == replaces_all {
        bail!("expected either the new members, or servers that join or leave");
    }

    let mut edits = Vec::new();
    if version != -1 {
        edits.push(Edit::Expect(Zxid(version as u64)));
    }
    if replaces_all {
        edits.push(Edit::Retain(members.iter().map(|server| server.id).collect()));
    }
    edits.extend(leaving.into_iter().map(Edit::Remove));
    edits.extend(joining.into_iter().chain(members).map(Edit::Put));
    Ok(edits)
}

/// Parses a list with commas. It skips `version=`, which a list copied from `/zookeeper/config`
/// has.
fn parse_list<T>(text: &str, parse: impl Fn(&str) -> Result<T>) -> Result<Vec<T>> {
    let items =
        text.split(',').map(str::trim).filter(|item| !item.is_empty() && !item.starts_with("version="));
    if items.clone().count() > Membership::MAX_MEMBERS {
        bail!("a cluster has at most {} members", Membership::MAX_MEMBERS);
    }
    items.map(parse).collect()
}

fn parse_id(text: &str) -> Result<u64> {
    text.trim().parse().map_err(|_| anyhow!("expected a server id, got {text:?}"))
}

/// Parses `[server.]ID=VALUE`.
fn parse_server(line: &str, peers: &peers::Settings) -> Result<Server> {
    let (key, value) =
        line.split_once('=').with_context(|| format!("expected server.ID=HOST:PORT:PORT, got {line:?}"))?;
    let id = parse_id(key.trim_start_matches("server."))?;
    let ServerLine { peer_addr, zk_addr, observer } = ServerLine::parse(id, value)?;

    let mut server = Server::new(id, !observer, peers.admit(&peer_addr)?);
    server.client_addr = zk_addr.map(|address| address.to_string());
    Ok(server)
}
