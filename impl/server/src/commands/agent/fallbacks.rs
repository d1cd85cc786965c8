//! Finds the voters that the agent's settings omit. Consul's files often name one server, and rely on gossip.
//!
//! The members know each other's hosts, but not their HTTP ports. So each host is tried with the port and the
//! TLS settings of the first configured server, and is used only if it proves to be an equivalent server.

use crate::consul::uplink::{Pool, Uplink};
use crate::http::Remote;
use anyhow::{Result, ensure};
use quorate_core::catalog::Name;
use quorate_core::node::CatalogRequest;
use quorate_net::address::Address;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tracing::{info, warn};

/// A cache of the hosts, for a start at which no configured server answers.
const FILE: &str = "fallbacks.json";
const MIN_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(30);

pub(super) struct Fallbacks {
    uplink: Arc<Uplink>,
    configured: Vec<Remote>,
    node: Name,
    path: PathBuf,
    hosts: Vec<String>,
    has_warned: bool,
}

impl Fallbacks {
    /// Gives the uplink the hosts of the last run, unless that run had other configured servers.
    pub(super) fn load(
        uplink: Arc<Uplink>,
        configured: Vec<Remote>,
        node: Name,
        data_dir: &Path,
    ) -> Fallbacks {
        let path = data_dir.join(FILE);
        let cached = serde_json::from_slice::<(BTreeSet<String>, _)>(&fs::read(&path).unwrap_or_default());

        let mut fallbacks =
            Fallbacks { uplink, configured, node, path, hosts: Vec::new(), has_warned: false };
        if let Ok((key, hosts)) = cached
            && key == fallbacks.cache_key()
        {
            fallbacks.adopt(hosts);
        }
        fallbacks
    }

    fn cache_key(&self) -> BTreeSet<String> {
        // A name occurs once for each address that it has now.
        self.configured.iter().map(|server| server.address().to_string()).collect()
    }

    fn adopt(&mut self, hosts: Vec<String>) {
        self.uplink.set_fallbacks(hosts.iter().map(|host| self.configured[0].at_host(host)));
        info!("the fallback servers are {hosts:?}");
        self.hosts = hosts;
    }

    /// Follows the membership. The driver reports it if no server answers.
    pub(super) async fn run(mut self) {
        let mut pause = MIN_PAUSE;
        loop {
            if self.refresh().await.is_ok() {
                pause = MAX_PAUSE.min(pause * 2);
            }
            tokio::time::sleep(pause).await;
        }
    }

    async fn refresh(&mut self) -> Result<()> {
        let current = self.uplink.preferred();
        let voters = current.voters().await?;
        let mut hosts = Vec::new();
        let mut problems = String::new();

        for host in self.omitted_hosts(&voters).await {
            // A known server stays while it is down.
            if !self.hosts.contains(&host)
                && let Err(error) = self.verify(&host, &current, &voters).await
            {
                problems += &format!("; {error:#}");
            } else {
                hosts.push(host);
            }
        }

        if hosts != self.hosts {
            let contents = serde_json::to_vec(&(self.cache_key(), &hosts))?;
            let path = self.path.clone();
            self.adopt(hosts);
            // The agent also works with a full or hung disk, and ignores a torn file.
            tokio::task::spawn_blocking(|| fs::write(path, contents));
        }

        let known = self.uplink.servers();
        let is_exposed = known * 2 < voters.len();
        if is_exposed && !self.has_warned {
            warn!(
                "this agent can use only {known} of {} servers, and loses its services and locks if those fail. List all in \
                 --servers or retry_join{problems}",
                voters.len()
            );
        }
        self.has_warned = is_exposed;
        Ok(())
    }

    async fn omitted_hosts(&self, voters: &[Address]) -> Vec<String> {
        // A full list may name the same servers on another network.
        if self.configured.len() >= voters.len() {
            return Vec::new();
        }

        let mut covered = Vec::new();
        for server in &self.configured {
            covered.extend(server.address().resolve().await.unwrap_or_default());
        }

        let mut hosts = Vec::new();
        for voter in voters.iter().filter(|voter| !voter.is_wildcard()) {
            let candidate = self.configured[0].at_host(&voter.host);
            let addresses = candidate.address().resolve().await.unwrap_or_default();
            if !addresses.iter().any(|address| covered.contains(address)) {
                covered.extend(addresses);
                hosts.push(voter.host.clone());
            }
        }
        hosts
    }

    /// The host gets the agent's token only after it has named a voter of this cluster.
    async fn verify(&self, host: &str, current: &Pool, voters: &[Address]) -> Result<()> {
        let candidate = Pool::new(self.configured[0].at_host(host));
        let is_member = candidate.voters().await?.iter().any(|voter| voters.contains(voter));
        ensure!(is_member, "{host} belongs to another cluster");

        // Without an id, a heartbeat is no sign of life.
        let test = CatalogRequest::HostHeartbeat { node: self.node.clone(), id: Name::default() };
        let mut digests = Vec::new();
        for pool in [current, &candidate] {
            let receipt = pool.remote.with_timeout(self.uplink.call(pool, &test, &Vec::new())).await?;
            digests.push(receipt.scope_digest);
        }
        ensure!(digests[0] == digests[1], "{host} has other rules for this agent's token");
        Ok(())
    }
}
