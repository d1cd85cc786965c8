//! Finds a server's place in its cluster: in its data directory, in its configuration, or by asking the members.

use super::listeners::{self, Listeners};
use super::waiting::{Waiting, duplicate};
use crate::cluster::peers::{self, Links, Operators, Terms};
use crate::config::{Config, Refused};
use crate::storage::origin::{self, Origin};
use crate::storage::{CONFIGURED_ID_BYTES, Identity, Storage, StorageError};
use crate::system::process;
use anyhow::{Context, Result, anyhow, bail};
use quorate_core::node::{self, Durable, Membership};
use quorate_core::paxos::{self, quorum::Quorums};
use quorate_machine::NodeId;
use std::time::Duration;
use tracing::info;

const FULL_DISK_RETRY: Duration = Duration::from_secs(2);

/// Opens the ports. While a name does not lead to this machine yet, those for HTTP answer if they can.
pub(super) async fn listen(config: &Config) -> Result<Listeners> {
    let names = listeners::host_names(config);
    if !names.is_empty() {
        let waiting = Waiting::start("waiting for the names of its ports to resolve to this machine")?;
        waiting.serve(config, &Listeners::only_http(config).await)?;
        for address in names {
            listeners::wait_for_name(address).await;
        }
    }
    Listeners::open(config).await
}

/// Awaits `task`. Meanwhile the peer port answers only `quorated recover`.
pub(super) async fn while_absent<T>(
    config: &Config,
    listeners: &Listeners,
    operators: &Operators,
    task: impl Future<Output = Result<T>>,
) -> Result<T> {
    let Some(listener) = &listeners.peers else { return task.await };
    tokio::select! {
        result = task => result,
        never = operators.accept_only(duplicate(listener)?, &config.peers) => match never {},
    }
}

/// The identity with which the data directory is opened. With `--join`, a new directory waits until the cluster lists this server.
pub(super) async fn identify(
    config: &Config,
    listeners: &Listeners,
    waiting: &Waiting,
    operators: &Operators,
) -> Result<Origin> {
    if !config.joins || Storage::exists(&config.data_dir) {
        return Ok(Origin { identity: configured_identity(config), generation: config.generation });
    }

    let join = peers::join(&config.peers, |reason| waiting.explain(reason));
    let origin = while_absent(config, listeners, operators, join).await?;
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
        "{error}. The directory is unchanged; keep it. If `quorated member list` on another server shows a quorum, move it away \
         and start this server again. Without a quorum, do that only if another server has intact data, and then run \
         `quorated recover`. If none has, restore a backup"
    )
}

/// What the engine starts from.
pub(crate) struct Opened {
    pub(crate) storage: Storage,
    pub(crate) durable: Durable,
    pub(crate) node: node::Config,
    pub(crate) links: Links,
}

/// Like [`open`], but waits while the disk is full.
pub(super) async fn open_when_room(config: &Config, origin: &Origin, waiting: &Waiting) -> Result<Opened> {
    waiting.explain("reading the data directory".to_owned());
    loop {
        match open(config, origin) {
            Err(error) if error.downcast_ref().is_some_and(StorageError::is_full) => {
                waiting.explain(format!("{error}. The server starts once there is space: enlarge the disk, or delete other files on it"));
            }
            result => return result,
        }
        tokio::time::sleep(FULL_DISK_RETRY).await;
    }
}

/// Opens the data directory. Its members take precedence over those of the configuration.
fn open(config: &Config, origin: &Origin) -> Result<Opened> {
    if origin.generation > config.generation {
        bail!("the members have founded a new cluster meanwhile. Start this server again");
    }
    // An empty server has only now learned how old its cluster is.
    config.opt_ins.check(origin.generation).context(Refused)?;
    origin::record(&config.data_dir, origin).map_err(|error| match error.downcast() {
        Ok(known) => advise(known),
        Err(other) => other,
    })?;

    // The cluster id must match only if the user has named the cluster.
    let open = if config.cluster_name.is_some() { Storage::open_exact } else { Storage::open };
    let (storage, durable) = open(&config.data_dir, &origin.identity).map_err(advise)?;
    config.autocreate.remove_mark(&config.data_dir)?;
    if config.is_dual_stack && origin.generation < config.generation {
        drop(storage);
        info!("an earlier release has founded this cluster; starting again, since IPv6 needs --opt-in there");
        return Err(process::restart());
    }

    let identity = storage.identity();
    let mut node = config.node;
    let replicas = identity.voters;
    let observers = identity.members.len() as u16 - identity.voters;
    node.log = paxos::Config { replicas, observers, quorums: Quorums::majority(replicas), ..node.log };
    node.is_new_cluster = origin.generation.is_new_cluster();
    node.audit_nonce =
        Some(getrandom::u64().map_err(|error| anyhow!("cannot draw a random number: {error}"))?);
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
