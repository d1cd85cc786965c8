//! Known defects, injected by wrapping the function that applies log entries to the lock service.

use quorate::replicated::ApplyFn;
use quorate_core::lock::{Command, Entry, LockRequest, Service, ServiceOutput};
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
    /// The defective function that applies an entry.
    pub apply: ApplyFn<Service>,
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
        plant!("L08", "a client that does not hold the lock releases it", 2, release_in_any_case),
        plant!("L13-locks", "a lock outlives the session of its holder", 2, keep_locks),
    ]
}

/// Lets any client that knows the token release the lock.
fn release_in_any_case(service: &mut Service, index: u64, entry: &Entry) -> ServiceOutput {
    let Entry::Lock { caller, name, request: LockRequest::Release(token) } = entry else {
        return service.apply(index, entry);
    };
    let holders = service.locks.get(name).into_iter().flat_map(|lock| &lock.holders);
    let holder = holders.into_iter().find(|hold| hold.token == *token).map(|hold| hold.session);
    let mut caller = caller.clone();
    caller.session = holder.unwrap_or(caller.session);
    service.apply(index, &Entry::Lock { caller, name: name.clone(), request: LockRequest::Release(*token) })
}

/// Closes a session in the data tree but not in the lock table, so the session keeps its locks.
fn keep_locks(service: &mut Service, index: u64, entry: &Entry) -> ServiceOutput {
    match entry {
        Entry::Tree(command @ Command::Close { .. }) => {
            ServiceOutput::Tree(service.tree.apply(index, command))
        }
        _ => service.apply(index, entry),
    }
}
