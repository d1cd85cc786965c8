//! The members of the cluster, and this server's place among them.

use super::options::{MemberOptions, Options};
use super::security;
use crate::address::Address;
use crate::peers::{self, Member, Secret};
use crate::text;
use quorate_core::node::Membership;
use quorate_machine::NodeId;
use std::path::Path;
use tracing::warn;

const MAX_MEMBERS: usize = Membership::MAX_MEMBERS;
const MIN_SECRET_BYTES: usize = 16;

/// This server's id: the setting, or else the file `myid`. A server that is alone needs neither.
pub(super) fn own_id(
    setting: Option<u64>,
    members: &[MemberOptions],
    data_dir: &Path,
) -> Result<u64, String> {
    let path = data_dir.join("myid");
    match (setting, members) {
        (Some(id), _) => Ok(id),
        (None, []) => Ok(1),
        (None, [only]) if !path.exists() => Ok(only.id),
        (None, _) => {
            let text = text::read(&path).map_err(|error| {
                format!("this server's id is unknown: {error}. Write the id into that file, or pass --id")
            })?;
            let line = text.trim().lines().next().unwrap_or_default().trim();
            line.parse()
                .map_err(|_| format!("{}: expected a server id such as 1, got {line:?}", path.display()))
        }
    }
}

/// The members in the order of their node ids: voters first, each kind by id.
pub(super) fn ordered(options: &Options) -> Result<Vec<MemberOptions>, String> {
    let mut members = options.members.clone();
    members.sort_by_key(|member| (member.observer, member.id));
    if members.len() > MAX_MEMBERS {
        return Err(format!("a cluster has at most {MAX_MEMBERS} members, got {}", members.len()));
    }
    if members.first().is_some_and(|first| first.observer) {
        return Err("every member is an observer, but a cluster needs at least one voter".to_owned());
    }

    for (at, MemberOptions { id, peer_addr, .. }) in members.iter().enumerate() {
        if members[..at].iter().any(|other| other.id == *id) {
            return Err(format!("server {id} is listed twice"));
        }
        if let Some(other) = members[..at].iter().find(|other| other.peer_addr == *peer_addr) {
            return Err(format!("servers {} and {id} have the same peer address, {peer_addr}", other.id));
        }
    }
    Ok(members)
}

/// The settings of the peer transport. `members` is [`ordered`].
pub(super) fn peer_settings(
    options: &Options,
    members: &[MemberOptions],
    id: u64,
) -> Result<peers::Settings, String> {
    let mut settings = peers::Settings::alone(id);
    settings.tls = security::peer_tls(options)?;
    if members.is_empty() {
        return Ok(alone(settings, options, None));
    }
    let Some(own) = members.iter().position(|member| member.id == id) else {
        let ids: Vec<u64> = members.iter().map(|member| member.id).collect();
        return Err(format!("this server's id is {id}, but the members are {ids:?}"));
    };
    if members.len() == 1 {
        return Ok(alone(settings, options, members.first()));
    }

    for MemberOptions { id: other, peer_addr, .. } in members {
        if peer_addr.port == 0 || (peer_addr.is_wildcard() && *other != id) {
            return Err(format!(
                "server {other} cannot be reached at {peer_addr}: give its real host and port"
            ));
        }
    }

    let member = |member: &MemberOptions| Member {
        id: member.id,
        address: member.peer_addr.clone(),
        client_address: member.zk_addr.clone(),
    };

    settings.node = NodeId(own as u16);
    settings.members = members.iter().map(member).collect();
    settings.voters = members.iter().filter(|member| !member.observer).count() as u16;
    open_port(&mut settings, options, &members[own].peer_addr)?;
    Ok(settings)
}

/// A single server opens a port for peers only if `peer_addr` is set, so that servers can be added. It can also run without.
fn alone(settings: peers::Settings, options: &Options, own: Option<&MemberOptions>) -> peers::Settings {
    let Some(listen) = &options.peer_addr else { return settings };
    let mut open = settings.clone();
    open.members[0].client_address = own.and_then(|own| own.zk_addr.clone());
    let result = open_port(&mut open, options, own.map_or(listen, |own| &own.peer_addr));
    result.inspect_err(|error| warn!("running without a port for peers: {error}")).map_or(settings, |()| open)
}

fn open_port(settings: &mut peers::Settings, options: &Options, own: &Address) -> Result<(), String> {
    let host = options.advertise_addr.as_ref().filter(|_| own.is_wildcard()).unwrap_or(&own.host);
    settings.advertised = Address::new(host, own.port).map_err(|error| format!("advertise_addr: {error}"))?;
    settings.listen = Some(options.peer_addr.as_ref().unwrap_or(own).clone());
    settings.secret = options.peer_secret_file.as_deref().map(read_secret).transpose()?;
    settings.is_insecure = options.insecure_peers;
    let mut addresses = settings.members.iter().map(|member| &member.address).chain(&settings.listen);
    addresses.try_for_each(|address| settings.protect(address))
}

fn read_secret(path: &Path) -> Result<Secret, String> {
    let secret = &text::read_trimmed(path)?;
    if secret.len() < MIN_SECRET_BYTES {
        let path = path.display();
        let length = secret.len();
        return Err(format!(
            "{path}: expected a peer secret of at least {MIN_SECRET_BYTES} bytes, got {length}"
        ));
    }
    Ok(Secret::new(secret))
}

/// The cluster id for a new data directory. Hosts do not count, since each server may know them by other names, and itself as 0.0.0.0.
pub(super) fn cluster_id(name: Option<&str>, members: &[MemberOptions]) -> [u8; 16] {
    let mut hasher = blake3::Hasher::new_derive_key("quorated cluster id 1");
    match name {
        Some(name) => {
            hasher.update(&[0]).update(name.as_bytes());
        }
        None => {
            for member in members.iter() {
                hasher
                    .update(&[1])
                    .update(&member.id.to_le_bytes())
                    .update(&member.peer_addr.port.to_le_bytes());
            }
        }
    }

    let mut id = [0; 16];
    hasher.finalize_xof().fill(&mut id);
    id
}
