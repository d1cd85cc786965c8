//! Known defects, planted around the registry.

use quorate::replicated::ApplyFn;
use quorate_core::balance::{
    health::Incarnation,
    registry::{Command, Output, Registry},
};
use quorate_machine::Replicated;

/// A defect, and how soon the specification must refuse it.
pub struct Planted {
    /// Its id, the same as in the models.
    pub id: &'static str,
    /// The fault in one sentence.
    pub says: &'static str,
    /// The steps of the shortest run that shows it.
    pub steps: u32,
    /// The wrong way to apply a command.
    pub apply: ApplyFn<Registry>,
}

/// Every planted defect.
pub fn all() -> Vec<Planted> {
    let plant = |id, says, steps, apply| Planted { id, says, steps, apply };
    vec![
        plant("B21", "a late registration brings back what was removed", 2, forget_removals),
        plant("B23-report", "a result of an earlier registration counts", 2, count_any_result),
        plant("anew", "a repeated request registers an instance anew", 2, register_anew),
    ]
}

/// Every sender is taken to know everything.
fn forget_removals(registry: &mut Registry, index: u64, command: &Command) -> Output {
    match command {
        Command::Register { instance, .. } => {
            registry.apply(index, &Command::Register { instance: instance.clone(), seen: u64::MAX })
        }
        _ => registry.apply(index, command),
    }
}

/// A result is taken to be of the registration that there is.
fn count_any_result(registry: &mut Registry, index: u64, command: &Command) -> Output {
    let mut command = command.clone();
    if let Command::Report { name, incarnation, .. } = &mut command {
        *incarnation = registry.instance(name).map_or(Incarnation(0), |record| record.incarnation);
    }
    registry.apply(index, &command)
}

/// An instance is removed before it is registered again.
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
