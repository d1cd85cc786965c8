//! The faults that a scope requests, and those that a plan contains.

use super::{Incident, Plan};
use crate::world::scope::CrashLoss;
use crate::world::{Checkable, Ghost, NetworkKind, Scope};
use quorate_machine::Machine;
use quorate_spec::Gap;
use std::collections::BTreeSet;

/// A kind of fault for which a scope has a budget.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Fault {
    Crash,
    DiskLoss,
    CrashBetweenOutputs,
    Loss,
    Duplicate,
    Partition,
    LinkFailure,
    ConnectionCut,
    Rollback,
}

impl Fault {
    /// The gap of runs whose scope requests this fault, although none of their plans contains it.
    pub(super) fn gap(self) -> Gap {
        let (fault, incident) = match self {
            Fault::Crash => ("crashes", Some("an `Incident::Crash`")),
            Fault::DiskLoss => ("lost disks", Some("an `Incident::Wipe`")),
            Fault::CrashBetweenOutputs => ("crashes between outputs", None),
            Fault::Loss => ("lost messages", Some("an `Incident::Loss`")),
            Fault::Duplicate => ("duplicates", None),
            Fault::Partition => ("partitions", Some("an `Incident::Loss` or `Stall` in both directions")),
            Fault::LinkFailure => ("link failures", Some("an `Incident::Loss` or `Stall`")),
            Fault::ConnectionCut => ("connection cuts", None),
            Fault::Rollback => ("disk faults", None),
        };
        Gap::Unplanned { fault, incident }
    }
}

/// The losses and duplicates of the default network are not among these, since nobody has asked for them.
pub(super) fn requested<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>) -> BTreeSet<Fault> {
    let (drops, duplicates) = match scope.network {
        NetworkKind::Monotone => (0, 0),
        NetworkKind::Lossy { drops, duplicates } => (drops, duplicates),
    };
    let has_crashes = scope.crashes > 0;

    let faults = [
        (has_crashes && scope.crash_takes != CrashLoss::Disk, Fault::Crash),
        (has_crashes && scope.crash_takes != CrashLoss::Memory, Fault::DiskLoss),
        (has_crashes && scope.crash_within, Fault::CrashBetweenOutputs),
        (drops > 0, Fault::Loss),
        (duplicates > 0, Fault::Duplicate),
        (scope.partitions > 0, Fault::Partition),
        (scope.links > 0, Fault::LinkFailure),
        (scope.cuts > 0, Fault::ConnectionCut),
        (!scope.disk_fault_budgets().is_none(), Fault::Rollback),
    ];
    faults.into_iter().filter(|(is_set, _)| *is_set).map(|(_, fault)| fault).collect()
}

/// An incident does not count if it begins after the end of the run, or if it blocks no link for any time.
pub(super) fn planned<M: Machine>(plan: &Plan<M>) -> BTreeSet<Fault> {
    let mut faults = BTreeSet::new();
    let mut blocked = BTreeSet::new();

    for (span, incident) in plan.faults().filter(|(span, _)| span.start <= plan.length) {
        match incident {
            Incident::Crash(_) | Incident::Restore { .. } => _ = faults.insert(Fault::Crash),
            Incident::Wipe(_) => _ = faults.insert(Fault::DiskLoss),
            Incident::Loss(route) | Incident::Stall(route) if !span.is_empty() => {
                for link in route.links() {
                    blocked.insert(link);
                    faults.insert(Fault::LinkFailure);
                    faults.extend(matches!(incident, Incident::Loss(_)).then_some(Fault::Loss));
                }
            }
            _ => {}
        }
    }

    if blocked.iter().any(|&(from, to)| blocked.contains(&(to, from))) {
        faults.insert(Fault::Partition);
    }
    faults
}
