//! The start of a server that has an empty data directory and no `--join`: it enters the cluster of the listed members, or founds
//! one with them. It writes nothing until it knows the cluster id. Meanwhile its ports say that it is alive and not ready.

use super::listeners::Listeners;
use super::startup;
use super::waiting::{Waiting, duplicate};
use crate::cluster::founding::{Decision, Founder};
use crate::cluster::peers::{Operators, Survey, Terms};
use crate::config::Config;
use crate::storage::Storage;
use crate::storage::origin::Origin;
use anyhow::{Result, anyhow};
use std::time::Duration;
use tokio::time::Instant;
use tracing::info;

/// The time that unreachable members get to start, in case one of them has a cluster.
const WAIT_FOR_ALL: Duration = Duration::from_secs(3);

pub(crate) fn is_needed(config: &Config) -> bool {
    !config.joins && !Storage::exists(&config.data_dir)
}

/// Waits until this server has a cluster, and returns the identity of its new data directory.
pub(super) async fn run(
    config: &Config,
    listeners: &mut Listeners,
    waiting: &Waiting,
    operators: &Operators,
) -> Result<Origin> {
    let draw = getrandom::u64().map_err(|error| anyhow!("cannot draw a random number: {error}"))?;
    let mut founder = Founder::new(config.identity.clone(), config.cluster_name.is_some(), draw);
    match founder.decide() {
        // A single server has nobody to ask.
        Decision::Found(identity) | Decision::Enter(identity) => {
            return Ok(Origin { identity, generation: config.generation });
        }
        Decision::Wait(reason) => waiting.explain(reason),
    }

    let _lock = Storage::reserve(&config.data_dir, &config.identity).map_err(startup::advise)?;
    listeners.announce()?;
    let listener = listeners.peers.as_ref().map(duplicate).transpose()?;
    let terms = Terms::new(&config.identity, &config.node).with_generation(config.generation);
    let survey = Survey::start(
        &config.peers,
        terms,
        config.cluster_name.is_some(),
        listener,
        founder.vote(),
        operators.clone(),
    );
    Ok(decide(founder, survey, waiting).await)
}

/// Passes answers to the founder, and its votes to the members, until it has decided.
async fn decide(mut founder: Founder, mut survey: Survey, waiting: &Waiting) -> Origin {
    let start = Instant::now();
    waiting.set_founding(true);
    loop {
        let (member, answer) = survey.next().await;
        founder.record(member, answer);
        if start.elapsed() >= WAIT_FOR_ALL {
            founder.stop_waiting_for_all();
        }

        let (identity, event) = match founder.decide() {
            Decision::Found(identity) => (identity, "founding a new cluster"),
            Decision::Enter(identity) => (identity, "entering the cluster of the other members"),
            Decision::Wait(text) => {
                survey.publish(founder.vote());
                waiting.explain(text);
                waiting.set_founding(!founder.has_found_data());
                continue;
            }
        };

        waiting.set_founding(false);
        info!(cluster = %format_args!("{:032x}", u128::from_be_bytes(identity.cluster)), "{event}");
        return Origin { generation: survey.generation(identity.cluster), identity };
    }
}
