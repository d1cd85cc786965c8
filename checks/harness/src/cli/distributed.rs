//! `--processes`, `--hosts` and `worker`, which the registry's launcher implements.

use super::{Failure, fail};
use crate::distributed::{ClusterArgs, Launcher, WorkerArgs, Workers};
use crate::registry::Registry;
use std::cell::RefCell;
use std::rc::Rc;

thread_local! {
    static CLUSTER: RefCell<Option<Rc<dyn Workers>>> = const { RefCell::new(None) };
}

/// While this value exists, the checks of this thread run on the cluster.
pub(super) struct Connected;

impl Drop for Connected {
    fn drop(&mut self) {
        CLUSTER.take();
    }
}

/// Connects to the processes that `args` select, if there are any.
pub(super) fn connect(registry: &Registry, args: &ClusterArgs) -> Result<Option<Connected>, Failure> {
    if args.hosts.is_none() && args.processes.is_none_or(|processes| processes == 1) {
        return Ok(None);
    }
    CLUSTER.set(Some(launcher(registry)?.connect(registry, args).map_err(fail)?));
    Ok(Some(Connected))
}

/// The cluster to which this thread is connected.
pub(super) fn cluster() -> Option<Rc<dyn Workers>> {
    CLUSTER.with_borrow(Clone::clone)
}

pub(super) fn worker(registry: &Registry, args: &WorkerArgs) -> Result<u8, Failure> {
    Err(fail(launcher(registry)?.serve(registry, args)))
}

fn launcher(registry: &Registry) -> Result<&'static dyn Launcher, Failure> {
    let missing = "this program runs checks in one process: add the crate `quorate-distributed`, and call \
                   `quorate_distributed::enable(&mut registry)` in `main`";
    registry.launcher().ok_or_else(|| fail(missing.to_owned()))
}
