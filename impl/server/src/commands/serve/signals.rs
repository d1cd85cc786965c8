//! The signals that stop the server.

use crate::engine::Handle;
use std::io;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tracing::info;

pub(super) struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    pub(super) fn register() -> io::Result<Signals> {
        Ok(Signals {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
        })
    }

    /// Stops the engine at the first signal, and returns at the second.
    pub(super) async fn stop(mut self, engine: &Handle) {
        self.next().await;
        info!("stopping; a second signal ends the process at once");
        engine.stop();
        self.next().await;
    }

    pub(super) async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}
