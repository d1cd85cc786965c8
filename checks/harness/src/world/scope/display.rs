//! A scope in words, as results print it.

use super::{CrashLoss, Persistence, RestartPolicy, Scope};
use crate::world::state::timer_pace::Pace;
use crate::world::{Checkable, Ghost, MAX_UNSYNCED_STEPS, NetworkKind};
use quorate_machine::NodeId;
use quorate_spec::words::plural;
use std::fmt;

impl<M: Checkable, G: Ghost<M>> fmt::Display for Scope<M, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let replicas = self.replicas.into();
        let requests = self.requests.len();
        f.write_str(&count(replicas, "replica"))?;
        if requests > 0 || self.clients.is_none() {
            write!(f, ", {}", count(requests, "request"))?;
        }
        if let Some((description, _)) = self.bound {
            write!(f, ", {description}")?;
        }

        self.write_timers(f)?;
        self.write_crashes(f)?;
        self.write_network(f)?;

        if let Some((max_requests, _)) = self.clients {
            write!(f, ", {} based on earlier replies", plural(max_requests, "client request"))?;
        }
        if M::IS_REPLAYED {
            self.write_replay_conditions(f)?;
        }
        if self.codec.is_some() {
            f.write_str(", with codec")?;
        }
        Ok(())
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Appends the timer budgets, those of single roles first, and the order between timers.
    fn write_timers(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for ((kind, role), budget) in &self.role_timers {
            write!(f, ", {role} {kind:?} {}", fires(*budget))?;
        }
        for (kind, budget) in &self.timers {
            let other = if self.role_timers.keys().any(|(role_kind, _)| role_kind == kind) {
                "any other "
            } else {
                ""
            };
            write!(f, ", {other}{kind:?} {}", paced(*budget, self.pace(*kind)))?;
        }

        for (longer, shorter) in &self.outlasts {
            write!(f, ", {longer:?} outlasts {shorter:?}")?;
        }
        Ok(())
    }

    /// Appends the crash budget, what a crash destroys, and when writes become durable.
    fn write_crashes(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let comeback = if self.comeback == RestartPolicy::AtOnce { "" } else { " (restart later)" };
        let within = if self.crash_within { " (also between outputs)" } else { "" };
        let foretold = if self.foretold { " chosen in advance (a bound)" } else { "" };
        let takes = match self.crash_loss() {
            CrashLoss::Memory => "",
            CrashLoss::Disk => " with disk loss",
            CrashLoss::Either => " with possible disk loss",
        };

        let crashes = count(self.crashes.into(), "crash");
        write!(f, ", {crashes}{takes}{foretold}{within}{comeback}")?;
        match self.persistence {
            Persistence::Bounded if self.crashes > 0 => {
                write!(f, ", up to {MAX_UNSYNCED_STEPS} unsynced steps lost")
            }
            Persistence::Bounded => Ok(()),
            Persistence::Atomic => write!(f, ", atomic writes"),
            Persistence::Asynchronous => write!(f, ", unsynced writes lost"),
        }
    }

    /// Appends the network's delivery guarantees and fault budgets.
    fn write_network(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.network {
            NetworkKind::Monotone if self.replicas == 1 => {}
            NetworkKind::Monotone => write!(f, ", reorder+duplicate+delay")?,
            NetworkKind::Lossy { drops, duplicates } if self.is_fifo() => {
                write!(f, ", FIFO links, {}", count(drops.into(), "cut"))?;
                if duplicates > 0 {
                    write!(f, ", {duplicates} duplicated")?;
                }
            }
            NetworkKind::Lossy { drops, duplicates } => {
                write!(f, ", reorder, {drops} lost, {duplicates} duplicated")?;
            }
        }

        if self.partitions > 0 {
            write!(f, ", {}", count(self.partitions.into(), "partition"))?;
        }
        if self.links > 0 {
            let fail = if self.links == 1 { "fails" } else { "fail" };
            write!(f, ", {} {fail}", plural(self.links, "one-way link"))?;
        }

        if self.has_connections() {
            write!(f, ", ordered connections, {} cut", self.cuts)?;
        }
        Ok(())
    }

    /// Appends what the first replayed machine holds fixed.
    fn write_replay_conditions(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let of_node = |id| M::recover(&self.config, id, &(self.disk)(id, 0)).replay_conditions();
        match (0..self.replicas).map(NodeId).find_map(of_node) {
            Some(conditions) => write!(f, ", {conditions}"),
            None => Ok(()),
        }
    }
}

/// Formats a count with its noun, using "no" for 0.
fn count(number: usize, noun: &str) -> String {
    if number == 0 { plural("no", noun) } else { plural(number, noun) }
}

/// How often a timer fires, worded to follow its name.
fn paced(budget: u8, pace: Option<Pace>) -> String {
    match pace {
        Some(Pace::Retry) => "fires without limit".to_owned(),
        Some(Pace::Idle) => "fires without limit when idle".to_owned(),
        Some(Pace::Optional) => format!("may fire {}", times(budget.into())),
        None => fires(budget),
    }
}

fn fires(budget: u8) -> String {
    if budget == 0 { "never fires".to_owned() } else { format!("fires {}", times(budget.into())) }
}

fn times(number: u16) -> String {
    match number {
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        _ => format!("{number} times"),
    }
}
