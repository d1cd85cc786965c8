//! Known defects, injected by wrapping the function that applies commands to the data tree.

use quorate::replicated::ApplyFn;
use quorate_core::lock::{Command, Operations, Output, Tree};
use quorate_machine::Replicated;

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// A planted defect, and the length of the counterexample that the refinement check must find.
pub struct Planted {
    /// The defect's id, the same as in the models.
    pub id: &'static str,
    /// A short description of the defect.
    pub says: &'static str,
    /// The length of the shortest counterexample.
    pub steps: u32,
    /// The defective function that applies a command.
    pub apply: ApplyFn<Tree>,
    /// The name of that function.
    pub(super) function: &'static str,
}

/// Every planted defect.
pub fn all() -> Vec<Planted> {
    macro_rules! plant {
        ($id:expr, $says:expr, $steps:expr, $apply:ident) => {
            Planted { id: $id, says: $says, steps: $steps, apply: $apply, function: stringify!($apply) }
        };
    }

    vec![
        plant!("L15-touch", "a session expires although it has just written", 2, expire_in_any_case),
        plant!("container-delete", "removing a container ends its children's sessions", 3, reap_in_any_case),
        plant!("multi-partial", "a multi is applied operation by operation, not atomically", 2, one_by_one),
    ]
}

/// Expires a session even if it has written since the expiry was proposed.
fn expire_in_any_case(tree: &mut Tree, index: u64, command: &Command) -> Output {
    match command {
        Command::Expire { session, term, at_ms, .. } => {
            let touches = tree.session(*session).map_or(0, |session| session.touches);
            tree.apply(index, &Command::Expire { session: *session, term: *term, touches, at_ms: *at_ms })
        }
        _ => tree.apply(index, command),
    }
}

/// Removes a container even if it has ephemeral children, by closing their sessions first.
fn reap_in_any_case(tree: &mut Tree, index: u64, command: &Command) -> Output {
    if let Command::Reap { path, .. } = command {
        let holders = tree.children(path).filter_map(|(_, node)| node.stat().owner);
        for session in holders.collect::<Vec<_>>() {
            tree.apply(index, &Command::Close { session });
        }
    }
    tree.apply(index, command)
}

/// Applies a `multi` transaction up to its first failing operation, and does not roll back the earlier ones.
fn one_by_one(tree: &mut Tree, index: u64, command: &Command) -> Output {
    let Command::Write { caller, at_ms, operations: Operations::Many(all) } = command else {
        return tree.apply(index, command);
    };
    let mut outcomes = Vec::new();
    for (at, one) in (0..).zip(all) {
        let (caller, operations) = (caller.clone(), Operations::One(one.clone()));
        match tree.apply(index, &Command::Write { caller, at_ms: *at_ms, operations }) {
            Output::One(outcome) => outcomes.push(outcome),
            Output::Refused(error) => return Output::RefusedAt { at, error },
            other => return other,
        }
    }
    Output::Many(outcomes)
}
