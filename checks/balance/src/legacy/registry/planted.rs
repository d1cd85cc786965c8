//! Known defects, injected by wrapping the function that applies registry commands.

use quorate::replicated::ApplyFn;
use quorate_core::balance::{
    health::Incarnation,
    registry::{Command, Output, Registry},
};
use quorate_machine::Replicated;

/// A planted defect, and the length of the counterexample that the refinement check must find.
pub struct Planted {
    /// The defect's id, the same as in the models.
    pub id: &'static str,
    /// A short description of the defect.
    pub says: &'static str,
    /// The length of the shortest counterexample.
    pub steps: u32,
    /// The defective function that applies a command.
    pub apply: ApplyFn<Registry>,
}

/// Every planted defect.
#[inline]
pub fn all() -> Vec<Planted> {
    let plant = |id, says, steps, apply| Planted { id, says, steps, apply };
    vec![
        plant("B21", "a late registration resurrects a removed instance", 2, forget_removals),
        plant("B23-report", "a check result of an earlier registration counts", 2, count_any_result),
        plant("anew", "a repeated registration creates a new incarnation", 2, register_anew),
    ]
}

/// Treats every registration as if its sender had seen all removals.
#[inline]
fn forget_removals(registry: &mut Registry, index: u64, command: &Command) -> Output {
    match command {
        Command::Register { instance, .. } => {
            registry.apply(index, &Command::Register { instance: instance.clone(), seen: u64::MAX })
        }
        _ => registry.apply(index, command),
    }
}

/// Attributes every check result to the instance's current registration.
#[inline]
fn count_any_result(registry: &mut Registry, index: u64, command: &Command) -> Output {
    let mut command = command.clone();
    if let Command::Report { name, incarnation, .. } = &mut command {
        *incarnation = registry.instance(name).map_or(Incarnation(0), |record| record.incarnation);
    }
    registry.apply(index, &command)
}

/// Removes an existing instance before registering it again.
#[inline]
fn register_anew(registry: &mut Registry, index: u64, command: &Command) -> Output {
    if let Command::Register { instance, .. } = command
        && registry.instance(&instance.name).is_some()
    {
        let remove = Command::Deregister { name: instance.name.clone(), incarnation: None };
        registry.apply(index, &remove);
        return registry.apply(index, &Command::Register { instance: instance.clone(), seen: u64::MAX });
    }
    registry.apply(index, command)
}
