//! The members of the cluster, and this server's place among them.

use super::options::{MemberOptions, Options};
use super::security;
use crate::cluster::peers::{self, Member, Secret};
use crate::system::text;
use anyhow::{Context, Result, anyhow, bail};
use quorate_core::node::Membership;
use quorate_machine::NodeId;
use quorate_net::address::Address;
use std::path::Path;
use tracing::warn;

const MAX_MEMBERS: usize = Membership::MAX_MEMBERS;
const MIN_SECRET_BYTES: usize = 16;

/// This server's id: the setting, or else the file `myid`. A server that is alone needs neither.
pub(super) fn own_id(setting: Option<u64>, members: &[MemberOptions], data_dir: &Path) -> Result<u64> {
    let path = data_dir.join("myid");
    match (setting, members) {
        (Some(id), _) => Ok(id),
        (None, []) => Ok(1),
        (None, [only]) if !path.exists() => Ok(only.id),
        (None, _) => read_myid(&path),
    }
}

fn read_myid(path: &Path) -> Result<u64> {
    let text = text::read(path).map_err(|error| {
        anyhow!("this server's id is unknown: {error:#}. Write the id into that file, or pass --id")
    })?;
    let line = text.trim().lines().next().unwrap_or_default().trim();
    line.parse().map_err(|_| anyhow!("{}: expected a server id such as 1, got {line:?}", path.display()))
}

/// The members in the order of their node ids: voters first, each kind by id.
pub(super) fn ordered(options: &Options) -> Result<Vec<MemberOptions>> {
    let mut members = options.members.clone();
    members.sort_by_key(|member| (member.observer, member.id));
    if members.len() > MAX_MEMBERS {
        bail!("a cluster has at most {MAX_MEMBERS} members, got {}", members.len());
    }
    if members.first().is_some_and(|first| first.observer) {
        bail!("every member is an observer, but a cluster needs at least one voter");
    }

    for (index, MemberOptions { id, peer_addr, .. }) in members.iter().enumerate() {
        let earlier = &members[..index];
        if earlier.iter().any(|other| other.id == *id) {
            bail!("server {id} is listed twice");
        }
        if let Some(other) = earlier.iter().find(|other| other.peer_addr == *peer_addr) {
            bail!("servers {} and {id} have the same peer address, {peer_addr}", other.id);
        }
    }
    Ok(members)
}

/// The settings of the peer transport. `members` is [`ordered`].
pub(super) fn peer_settings(
    options: &Options,
    members: &[MemberOptions],
    id: u64,
) -> Result<peers::Settings> {
    let mut settings = peers::Settings::alone(id);
    settings.tls = security::peer_tls(options)?;
    if members.is_empty() {
        return Ok(alone(settings, options, None));
    }

    let Some(own_index) = members.iter().position(|member| member.id == id) else {
        let ids: Vec<u64> = members.iter().map(|member| member.id).collect();
        bail!("this server's id is {id}, but the members are {ids:?}");
    };
    if members.len() == 1 {
        return Ok(alone(settings, options, members.first()));
    }

    for MemberOptions { id: other, peer_addr, .. } in members {
        // As in ZooKeeper, a server may list itself as 0.0.0.0.
        if peer_addr.port == 0 || (peer_addr.is_wildcard() && *other != id) {
            bail!("server {other} cannot be reached at {peer_addr}: give its real host and port");
        }
    }

    let to_peer = |member: &MemberOptions| Member {
        id: member.id,
        address: member.peer_addr.clone(),
        client_address: member.zk_addr.clone(),
    };
    settings.node = NodeId(own_index as u16);
    settings.members = members.iter().map(to_peer).collect();
    settings.voters = members.iter().filter(|member| !member.observer).count() as u16;
    configure_port(&mut settings, options, &members[own_index].peer_addr)?;
    Ok(settings)
}

/// The settings of a single server. It opens a port for peers only if `peer_addr` is set, so that
/// servers can be added. It does not need that port, so invalid settings for it cause only a
/// warning.
fn alone(settings: peers::Settings, options: &Options, member: Option<&MemberOptions>) -> peers::Settings {
    let Some(listen) = &options.peer_addr else { return settings };
    let own_address = member.map_or(listen, |member| &member.peer_addr);

    let mut with_port = settings.clone();
    with_port.members[0].client_address = member.and_then(|member| member.zk_addr.clone());
    if let Err(error) = configure_port(&mut with_port, options, own_address) {
        warn!("running without a port for peers: {error:#}");
        return settings;
    }
    with_port
}

/// Sets the addresses and the secret of the port for peers. Fails if a peer address is unprotected.
fn configure_port(settings: &mut peers::Settings, options: &Options, own_address: &Address) -> Result<()> {
    // Peers cannot dial a wildcard, so `advertise_addr` replaces it.
    let host = match &options.advertise_addr {
        Some(host) if own_address.is_wildcard() => host,
        _ => &own_address.host,
    };
    let listen = options.peer_addr.as_ref().unwrap_or(own_address);

    settings.advertised = Address::new(host, own_address.port).context("advertise_addr")?;
    settings.tls.set_address(&settings.advertised);
    settings.listen = Some(listen.clone());
    settings.secrets = options.peer_secret_file.as_deref().map(read_secrets).transpose()?.unwrap_or_default();
    settings.is_insecure = options.insecure_peers;

    for member in &settings.members {
        settings.check_protected(&member.address)?;
    }
    settings.check_protected(listen)?;
    Ok(())
}

/// Reads the one or two secrets that peers share, and refuses a short one.
fn read_secrets(path: &Path) -> Result<Vec<Secret>> {
    let secret = &text::read_trimmed(path)?;
    if secret.len() < MIN_SECRET_BYTES {
        let path = path.display();
        let length = secret.len();
        bail!("{path}: expected a peer secret of at least {MIN_SECRET_BYTES} bytes, got {length}");
    }

    // A line with spaces may be a comment, which anybody could guess.
    let is_secret = |line: &&[u8]| line.len() >= MIN_SECRET_BYTES && line.iter().all(u8::is_ascii_graphic);
    let lines: Vec<&[u8]> = secret.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).collect();
    if lines.len() == 2 && lines.iter().all(is_secret) {
        return Ok(lines.into_iter().map(Secret::new).collect());
    }
    Ok(vec![Secret::new(secret)])
}

/// The cluster id for a new data directory. Hosts do not count, since each server may know them by other names, and itself as 0.0.0.0.
pub(super) fn cluster_id(name: Option<&str>, members: &[MemberOptions]) -> [u8; 16] {
    let mut hasher = blake3::Hasher::new_derive_key("quorated cluster id 1");
    // The tags 0 and 1 keep a name from hashing like a list of members.
    match name {
        Some(name) => {
            hasher.update(&[0]).update(name.as_bytes());
        }
        None => {
            for member in members {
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
