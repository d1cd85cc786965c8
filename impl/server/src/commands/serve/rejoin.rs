//! A server returns with a data directory that the cluster has replaced, as after one start without its volume.

use super::startup;
use super::waiting::Waiting;
use crate::cluster::peers::{self, Links, Operators};
use crate::config::Config;
use crate::engine::WITHOUT_MAJORITY;
use crate::storage::replace::Staged;
use crate::system::process;
use anyhow::Result;
use std::time::Duration;
use tracing::warn;

const RETRY: Duration = Duration::from_millis(250);

/// A server that was replaced at another address must not compete with its successor.
pub(super) fn is_allowed(config: &Config, links: &Links) -> bool {
    let own = &config.peers.advertised;
    let membership = links.membership();
    let has_same_address =
        membership.by_node(links.node()).is_some_and(|member| member.server.peer_addr == own.to_string());
    config.node.auto_replace && (has_same_address || own.is_wildcard())
}

/// Waits until a majority serves, puts the files aside, and starts again as an emptied server.
pub(super) async fn run(config: &Config, cluster: [u8; 16], operators: &Operators) -> Result<()> {
    let waiting = Waiting::start(&format!(
        "the cluster knows this server by another data directory. It puts this one aside and rejoins once a majority serves. \
         {WITHOUT_MAJORITY}"
    ))?;
    let listeners = startup::listen(config).await?;
    waiting.serve(config, &listeners)?;

    let majority = async {
        while !peers::is_served_by_others(&config.peers, cluster).await {
            tokio::time::sleep(RETRY).await;
        }
        Ok(())
    };
    startup::while_absent(config, &listeners, operators, majority).await?;

    warn!("the cluster has replaced this data directory, and a majority serves; rejoining with an empty one");
    Staged::new(&config.data_dir)?.commit()?;
    Err(process::restart())
}
