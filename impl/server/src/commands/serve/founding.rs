//! The start of a server that has an empty data directory and no `--join`: it enters the cluster of the listed members, or founds
//! one with them. It writes nothing until it knows the cluster id. Meanwhile its ports say that it is alive and not ready.

use super::listeners::Listeners;
use super::monitoring;
use super::startup;
use crate::cluster::founding::{Decision, Founder};
use crate::cluster::peers::{Survey, Terms};
use crate::config::Config;
use crate::engine::replies::Budget;
use crate::storage::Storage;
use crate::storage::origin::Origin;
use crate::system::files::Files;
use crate::system::tls::Acceptor;
use crate::{http, zookeeper};
use anyhow::{Result, anyhow};
use std::convert::Infallible;
use std::io;
use std::os::fd::AsFd;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

/// The time that unreachable members get to start, in case one of them has a cluster.
const WAIT_FOR_ALL: Duration = Duration::from_secs(3);
/// Clients wait this long before they are turned away, so those of servers that start together see no error.
const HOLD_CLIENTS: Duration = Duration::from_secs(1);
/// The least and the most time between two lines in the log.
const LOG_PAUSE: Duration = Duration::from_secs(1);
const LOG_REPEAT: Duration = Duration::from_secs(60);

pub(crate) fn is_needed(config: &Config) -> bool {
    !config.joins && !Storage::exists(&config.data_dir)
}

/// Waits until this server has a cluster, and returns the identity of its new data directory.
pub(crate) async fn run(config: &Config, listeners: &mut Listeners) -> Result<Origin> {
    let draw = getrandom::u64().map_err(|error| anyhow!("cannot draw a random number: {error}"))?;
    let mut founder = Founder::new(config.identity.clone(), config.cluster_name.is_some(), draw);
    let reason = match founder.decide() {
        // A single server has nobody to ask.
        Decision::Found(identity) | Decision::Enter(identity) => {
            return Ok(Origin { identity, generation: config.generation });
        }
        Decision::Wait(reason) => watch::Sender::new(reason),
    };

    let _lock = Storage::reserve(&config.data_dir, &config.identity).map_err(startup::advise)?;
    listeners.announce()?;
    let listener = listeners.peers.as_ref().map(duplicate).transpose()?;
    let terms = Terms::new(&config.identity, &config.node).with_generation(config.generation);
    let survey = Survey::start(&config.peers, terms, config.cluster_name.is_some(), listener, founder.vote());

    tokio::select! {
        origin = decide(founder, survey, &reason) => Ok(origin),
        Err(error) = explain(config, listeners, reason.subscribe()) => Err(error.into()),
    }
}

/// Passes answers to the founder, and its votes to the members, until it has decided.
async fn decide(mut founder: Founder, mut survey: Survey, reason: &watch::Sender<String>) -> Origin {
    let start = Instant::now();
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
                if *reason.borrow() != text {
                    reason.send_replace(text);
                }
                continue;
            }
        };

        info!(cluster = %format_args!("{:032x}", u128::from_be_bytes(identity.cluster)), "{event}");
        return Origin { generation: survey.generation(identity.cluster), identity };
    }
}

/// Gives the reason for the wait to clients and to the log.
async fn explain(
    config: &Config,
    listeners: &Listeners,
    mut reason: watch::Receiver<String>,
) -> io::Result<Infallible> {
    sleep(HOLD_CLIENTS).await;
    let security = &config.security;
    let files = Files::new();
    let mut ports = JoinSet::new();

    let waiting = monitoring::waiting::routes(config, reason.clone());
    for (listener, acceptor, routes) in [
        (&listeners.http, &Acceptor::Plain, waiting.clone()),
        (&listeners.https, &security.https, waiting),
        (&listeners.zookeeper_admin, &Acceptor::Plain, zookeeper::commands::waiting_routes()),
    ] {
        let Some(listener) = listener else { continue };
        let limit = config.consul.max_connections;
        ports.spawn(http::serve(
            duplicate(listener)?,
            acceptor.clone(),
            routes,
            limit,
            files.clone(),
            Budget::default(),
        ));
    }
    for (listener, acceptor) in
        [(&listeners.zookeeper, &security.zk), (&listeners.zookeeper_tls, &security.zk_tls)]
    {
        let Some(listener) = listener else { continue };
        let words = config.zookeeper.four_letter_words.clone();
        ports.spawn(zookeeper::waiting::serve(duplicate(listener)?, acceptor.clone(), words, files.clone()));
    }

    loop {
        warn!("not ready: {}", *reason.borrow_and_update());
        sleep(LOG_PAUSE).await;
        let _ = timeout(LOG_REPEAT, reason.changed()).await;
    }
}

/// A second handle to a listening socket, which stays open when the handle is dropped.
fn duplicate(listener: &TcpListener) -> io::Result<TcpListener> {
    TcpListener::from_std(listener.as_fd().try_clone_to_owned()?.into())
}
