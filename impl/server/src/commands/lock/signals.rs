//! The signals that `quorated lock` handles.

use rustix::process::Signal;
use std::io;
use std::task::Poll;
use tokio::signal::unix::{self, SignalKind};

/// `CHILD` reports the command's exit. The others are meant for the command.
const HANDLED: [Signal; 7] =
    [Signal::HUP, Signal::INT, Signal::QUIT, Signal::TERM, Signal::USR1, Signal::USR2, Signal::CHILD];

pub(super) struct Signals(Vec<(Signal, unix::Signal)>);

impl Signals {
    pub(super) fn register() -> io::Result<Signals> {
        // Ctrl-Z would stop the renewals, but not the command. The handler outlives its listener.
        drop(listen(Signal::TSTP)?);

        let ignored = ignored_mask().unwrap_or(0);
        let mut listeners = Vec::new();
        for signal in HANDLED {
            if signal == Signal::CHILD || ignored & (1 << (signal.as_raw() - 1)) == 0 {
                listeners.push((signal, listen(signal)?));
            }
        }
        Ok(Signals(listeners))
    }

    /// Also reports `TTIN` and `TTOU`, which would stop the renewals when another process of this group uses the terminal.
    pub(super) fn add_terminal_stops(&mut self) -> io::Result<()> {
        for signal in [Signal::TTIN, Signal::TTOU] {
            self.0.push((signal, listen(signal)?));
        }
        Ok(())
    }

    pub(super) async fn next(&mut self) -> Signal {
        std::future::poll_fn(|context| {
            for (signal, listener) in &mut self.0 {
                if listener.poll_recv(context).is_ready() {
                    return Poll::Ready(*signal);
                }
            }
            Poll::Pending
        })
        .await
    }
}

fn listen(signal: Signal) -> io::Result<unix::Signal> {
    unix::signal(SignalKind::from_raw(signal.as_raw()))
}

/// On Linux, the signals that this process ignores. A handler for one of them would undo `nohup`, also for the command.
fn ignored_mask() -> Option<u128> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?;
    u128::from_str_radix(mask.trim(), 16).ok()
}
