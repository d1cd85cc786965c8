//! Known defects, planted around the service.

use quorate::replicated::ApplyFn;
use quorate_core::lock::{Command, Entry, LockRequest, Service, ServiceOutput};
use quorate_machine::Replicated;

/// A defect, and how soon the specification must refuse it.
pub struct Planted {
    /// Its id, the same as in the models.
    pub id: &'static str,
    /// The fault in one sentence.
    pub says: &'static str,
    /// The steps of the shortest run that shows it.
    pub steps: u32,
    /// The wrong way to apply an entry.
    pub apply: ApplyFn<Service>,
}

/// Every planted defect.
pub fn all() -> Vec<Planted> {
    let plant = |id, says, steps, apply| Planted { id, says, steps, apply };
    vec![
        plant("L08", "a stranger releases the lock", 2, release_in_any_case),
        plant("L13-locks", "a lock outlives the session of its holder", 2, keep_locks),
    ]
}

/// Everybody who knows the token may release the lock.
fn release_in_any_case(service: &mut Service, index: u64, entry: &Entry) -> ServiceOutput {
    let Entry::Lock { caller, name, ask: LockRequest::Release(token) } = entry else {
        return service.apply(index, entry);
    };
    let holders = service.locks.get(name).into_iter().flat_map(|lock| &lock.holders);
    let holder = holders.into_iter().find(|hold| hold.token == *token).map(|hold| hold.session);
    let mut caller = caller.clone();
    caller.session = holder.unwrap_or(caller.session);
    service.apply(index, &Entry::Lock { caller, name: name.clone(), ask: LockRequest::Release(*token) })
}

/// Only the tree learns of the end of a session.
fn keep_locks(service: &mut Service, index: u64, entry: &Entry) -> ServiceOutput {
    match entry {
        Entry::Tree(command @ Command::Close { .. }) => {
            ServiceOutput::Tree(service.tree.apply(index, command))
        }
        _ => service.apply(index, entry),
    }
}
