//! Finds a server's place in its cluster: in its data directory, in its configuration, or by asking the members.

use crate::config::Config;
use crate::peers::{self, Links, Terms};
use crate::storage::{CONFIGURED_ID_BYTES, Identity, Storage};
use quorate_core::node::{self, Durable};
use quorate_core::paxos::{self, quorum::Quorums};
use std::error::Error;

/// The identity with which the data directory is opened. With `--join`, a new directory waits until the cluster lists this server.
pub(crate) async fn identify(config: &Config) -> Result<Identity, String> {
    if !config.joins || Storage::exists(&config.data_dir) {
        return Ok(Identity {
            joined: config.joins.then(|| config.peers.own_id()),
            ..config.identity.clone()
        });
    }

    let identity = peers::join(&config.peers).await?;
    match &config.cluster_name {
        Some(name) if !identity.cluster.starts_with(&config.identity.cluster[..CONFIGURED_ID_BYTES]) => {
            Err(format!("cannot join: cluster_id is {name:?}, but the members belong to another cluster"))
        }
        _ => Ok(identity),
    }
}

/// What the engine starts from.
pub(crate) struct Opened {
    pub(crate) disk: (Storage, Durable),
    pub(crate) node: node::Config,
    pub(crate) links: Links,
}

/// Opens the data directory. Its members take precedence over those of the configuration.
pub(crate) fn open(config: &Config, identity: &Identity) -> Result<Opened, Box<dyn Error>> {
    let open = if config.cluster_name.is_some() { Storage::open_exact } else { Storage::open };
    let (storage, durable) = open(&config.data_dir, identity)?;
    let identity = storage.identity();
    let mut node = config.node;
    let replicas = identity.voters;
    let observers = identity.members.len() as u16 - identity.voters;
    node.log = paxos::Config { replicas, observers, quorums: Quorums::majority(replicas), ..node.log };
    node.has_joined = identity.joined.is_some();

    let membership = durable.membership().cloned().unwrap_or_else(|| config.peers.initial(identity).into());
    if config.peers.listen.is_none() && membership.members().iter().any(|member| member.node != identity.node)
    {
        return Err("the data directory belongs to a cluster, but this server has no port for peers. List the members in its \
                    configuration, or pass --peer-addr"
            .into());
    }

    let links = Links::new(config.peers.clone(), Terms::new(identity, &node), identity.node, &membership);
    Ok(Opened { disk: (storage, durable), node, links })
}
