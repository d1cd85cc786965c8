//! Stands in for a server that is not running yet, whatever it waits for. Its ports say that it is alive and why it is not ready,
//! and a signal ends it.
//!
//! This has a thread of its own, because reading a long log blocks the main one.

use super::listeners::Listeners;
use super::monitoring;
use super::signals::Signals;
use crate::config::Config;
use crate::engine::replies::Budget;
use crate::system::files::Files;
use crate::system::tls::Acceptor;
use crate::{http, zookeeper};
use anyhow::Result;
use std::io;
use std::os::fd::AsFd;
use std::thread::{self, JoinHandle};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Handle};
use tokio::sync::{oneshot, watch};
use tokio::time::{sleep, timeout};
use tracing::{info, warn};

/// Clients wait this long before they are turned away, so those of servers that start together see no error.
const HOLD_CLIENTS: Duration = Duration::from_secs(1);
/// The least and the most time between two lines in the log.
const LOG_PAUSE: Duration = Duration::from_secs(1);
const LOG_REPEAT: Duration = Duration::from_secs(60);

/// Dropping it closes its connections, and leaves the ports to the server.
pub(super) struct Waiting {
    reason: watch::Sender<String>,
    is_founding: watch::Sender<bool>,
    runtime: Handle,
    thread: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

impl Waiting {
    pub(super) fn start(reason: &str) -> Result<Waiting> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let handle = {
            let _entered = runtime.enter();
            Handle::current()
        };
        let (stop, stopped) = oneshot::channel();
        let thread = thread::Builder::new().name("waiting".to_owned()).spawn(move || {
            let _ = runtime.block_on(stopped);
        })?;

        let _entered = handle.enter();
        let reason = watch::Sender::new(reason.to_owned());
        tokio::spawn(exit_on(Signals::register()?));
        tokio::spawn(log_reasons(reason.subscribe()));
        Ok(Waiting {
            reason,
            is_founding: watch::Sender::new(false),
            runtime: handle.clone(),
            thread: Some((stop, thread)),
        })
    }

    pub(super) fn explain(&self, reason: String) {
        if *self.reason.borrow() != reason {
            self.reason.send_replace(reason);
        }
    }

    pub(super) fn set_founding(&self, is_founding: bool) {
        self.is_founding.send_replace(is_founding);
    }

    /// Begins to answer on the clients' ports.
    pub(super) fn serve(&self, config: &Config, listeners: &Listeners) -> io::Result<()> {
        let _entered = self.runtime.enter();
        let security = &config.security;
        let files = Files::new();

        let routes = monitoring::waiting::routes(config, self.reason.subscribe());
        for (listener, acceptor, routes) in [
            (&listeners.http, &Acceptor::Plain, routes.clone()),
            (&listeners.https, &security.https, routes),
            (&listeners.zookeeper_admin, &Acceptor::Plain, zookeeper::commands::waiting_routes()),
        ] {
            let Some(listener) = listener else { continue };
            let limit = config.consul.max_connections;
            spawn_later(http::serve(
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
            let is_founding = self.is_founding.subscribe();
            let is_founding = move || *is_founding.borrow();
            spawn_later(zookeeper::waiting::serve(
                duplicate(listener)?,
                acceptor.clone(),
                words,
                files.clone(),
                is_founding,
            ));
        }
        Ok(())
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            drop(stop);
            let _ = thread.join();
        }
    }
}

fn spawn_later(port: impl Future<Output = ()> + Send + 'static) {
    tokio::spawn(async {
        sleep(HOLD_CLIENTS).await;
        port.await;
    });
}

/// Nothing needs to be handed over yet, and storage survives an end at any moment.
async fn exit_on(mut signals: Signals) {
    signals.next().await;
    info!("stopped");
    quorate_net::log::flush();
    std::process::exit(0);
}

async fn log_reasons(mut reason: watch::Receiver<String>) {
    sleep(HOLD_CLIENTS).await;
    loop {
        warn!("not ready: {}", *reason.borrow_and_update());
        sleep(LOG_PAUSE).await;
        let _ = timeout(LOG_REPEAT, reason.changed()).await;
    }
}

/// A second handle to a listening socket, which stays open when the handle is dropped.
pub(super) fn duplicate(listener: &TcpListener) -> io::Result<TcpListener> {
    TcpListener::from_std(listener.as_fd().try_clone_to_owned()?.into())
}
