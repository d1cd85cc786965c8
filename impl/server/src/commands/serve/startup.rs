//! Finds a server's place in its cluster: in its data directory, in its configuration, or by asking the members.

use crate::cluster::peers::{self, Links, Terms};
use crate::config::Config;
use crate::storage::origin::{self, Origin};
use crate::storage::{CONFIGURED_ID_BYTES, Identity, Storage, StorageError};
use anyhow::{Result, anyhow, bail};
use quorate_core::node::{self, Durable, Membership};
use quorate_core::paxos::{self, quorum::Quorums};
use quorate_machine::NodeId;
use std::os::unix::process::CommandExt;
use std::process::Command;
use tracing::info;

/// The identity with which the data directory is opened. With `--join`, a new directory waits until the cluster lists this server.
pub(crate) async fn identify(config: &Config) -> Result<Origin> {
    if !config.joins || Storage::exists(&config.data_dir) {
        return Ok(Origin { identity: configured_identity(config), generation: config.generation });
    }

    let origin = peers::join(&config.peers).await?;
    let is_configured_cluster =
        origin.identity.cluster.starts_with(&config.identity.cluster[..CONFIGURED_ID_BYTES]);
    if let Some(name) = &config.cluster_name
        && !is_configured_cluster
    {
        bail!("cannot join: cluster_id is {name:?}, but the members belong to another cluster");
    }
    Ok(origin)
}

pub(super) fn configured_identity(config: &Config) -> Identity {
    Identity { joined: config.joins.then(|| config.peers.own_id()), ..config.identity.clone() }
}

/// Adds the repair to the refusal of a damaged directory.
pub(crate) fn advise(error: StorageError) -> anyhow::Error {
    if !error.is_damage() {
        return error.into();
    }
    anyhow!(
        "{error}. The directory is unchanged. If a majority of the voters is intact, move it away and start this server \
         again; otherwise restore a backup"
    )
}

/// What the engine starts from.
pub(crate) struct Opened {
    pub(crate) storage: Storage,
    pub(crate) durable: Durable,
    pub(crate) node: node::Config,
    pub(crate) links: Links,
}

/// Opens the data directory. Its members take precedence over those of the configuration.
pub(crate) fn open(config: &Config, origin: &Origin) -> Result<Opened> {
    origin::record(&config.data_dir, origin).map_err(|error| match error.downcast() {
        Ok(known) => advise(known),
        Err(other) => other,
    })?;

    // The cluster id must match only if the user has named the cluster.
    let open = if config.cluster_name.is_some() { Storage::open_exact } else { Storage::open };
    let (storage, durable) = open(&config.data_dir, &origin.identity).map_err(advise)?;
    if config.implied_features.iter().any(|feature| feature.default_since() > origin.generation) {
        drop(storage);
        info!(
            "an earlier release has founded this cluster; starting again without the settings that need --opt-in"
        );
        quorate_net::log::flush();

        let error = Command::new(std::env::current_exe()?).args(std::env::args_os().skip(1)).exec();
        bail!("cannot restart: {error}. Start this server again");
    }

    let identity = storage.identity();
    let mut node = config.node;
    let replicas = identity.voters;
    let observers = identity.members.len() as u16 - identity.voters;
    node.log = paxos::Config { replicas, observers, quorums: Quorums::majority(replicas), ..node.log };
    node.is_new_cluster = origin.generation.is_new_cluster();
    node.has_joined = identity.joined.is_some();

    let membership = durable.membership().cloned().unwrap_or_else(|| config.peers.initial(identity).into());
    require_peer_port(config, &membership, identity.node)?;

    let terms = Terms::new(identity, &node).with_generation(origin.generation);
    let links = Links::new(config.peers.clone(), terms, identity.node, &membership);
    Ok(Opened { storage, durable, node, links })
}

pub(super) fn require_peer_port(config: &Config, membership: &Membership, own: NodeId) -> Result<()> {
    let has_peers = membership.members().iter().any(|member| member.node != own);
    if has_peers && config.peers.listen.is_none() {
        bail!(
            "the data directory belongs to a cluster, but this server has no port for peers. List the members in its \
                    configuration, or pass --peer-addr"
        );
    }
    Ok(())
}
