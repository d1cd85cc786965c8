//! One check, as any process takes part in it.

use crate::mesh::{Lost, Mesh};
use crate::search;
use quorate::distributed::{Ending, Next, Peers, RunShare, SearchShare};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

/// The numbers of seeds that a process runs in the first round and at most. Small rounds waste little if a violation
/// ends the runs, and large ones wait less for the slowest process.
const SEEDS: (u64, u64) = (4, 256);

/// What a worker needs in order to run the same check as the coordinator.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Announcement {
    /// The index of the check in the registry.
    pub(crate) check: usize,
    pub(crate) property: Option<String>,
    pub(crate) seeds: Option<Range<u64>>,
    pub(crate) memory_bytes: Option<u64>,
}

pub(crate) struct Job {
    mesh: Rc<RefCell<Mesh>>,
    index: usize,
    /// The coordinator sends this once the harness has decided to split the check.
    announcement: Option<Announcement>,
    /// `None` if the processes have not worked together.
    pub(crate) ending: RefCell<Option<Ending>>,
    /// A line of the result that says how the work was divided.
    pub(crate) line: RefCell<Option<String>>,
}

impl Job {
    pub(crate) fn new(mesh: &Rc<RefCell<Mesh>>, announcement: Option<Announcement>) -> Rc<Job> {
        let (mesh, index) = (Rc::clone(mesh), mesh.borrow().links.index);
        Rc::new(Job { mesh, index, announcement, ending: RefCell::default(), line: RefCell::default() })
    }

    /// Announces the check, and calls `work`.
    fn together(&self, work: &mut dyn FnMut(&mut Mesh) -> Result<Ending, Lost>) -> Ending {
        let mesh = &mut *self.mesh.borrow_mut();
        let announced = AssertUnwindSafe(|| {
            if self.announcement.is_some() {
                mesh.gather(&self.announcement)?;
            }
            work(mesh)
        });
        let result = catch_unwind(announced).unwrap_or_else(|_| {
            // This process has left a round unfinished, so the others cannot go on.
            mesh.links.lose(self.index, "it panicked");
            Err(Lost(mesh.links.loss().cloned().unwrap_or_default()))
        });
        let ending = result.unwrap_or_else(|Lost(loss)| Ending::Lost(loss));
        self.ending.replace(Some(ending.clone()));
        ending
    }

    /// Ends the check with a round that collects the amount of work and the memory of each process.
    fn finish(&self, mesh: &mut Mesh, amount: u64, unit: &str) -> Result<Ending, Lost> {
        let all = mesh.gather(&(amount, peak_bytes()))?;
        let amounts: Vec<String> = all.iter().map(|(amount, _)| amount.to_string()).collect();
        let peaks: Option<Vec<_>> =
            all.iter().map(|(_, peak)| Some(((*peak)? / 1_000_000).to_string())).collect();
        let memory =
            peaks.map_or_else(String::new, |peaks| format!(", peak memory {} MB", peaks.join(" + ")));
        self.line.replace(Some(format!("{} processes: {} {unit}{memory}", all.len(), amounts.join(" + "))));
        Ok(Ending::Finished)
    }
}

impl Peers for Job {
    fn index(&self) -> usize {
        self.index
    }

    fn search(&self, share: &mut dyn SearchShare) -> Ending {
        self.together(&mut |mesh| {
            let reason = loop {
                match search::attempt(mesh, share)? {
                    (Next::End, states) => return self.finish(mesh, states, "states"),
                    (Next::Restart, _) if !mesh.gather(&share.learn())?.contains(&false) => {}
                    (Next::Restart, _) => break "the processes could not correct a refuted reduction",
                    _ => break "replaying the actions that led to a state gave another fingerprint, or a panic",
                }
            };
            self.decline(reason);
            Ok(Ending::Declined)
        })
    }

    fn sample(&self, seeds: Range<u64>, share: &mut dyn RunShare) -> Ending {
        self.together(&mut |mesh| {
            let (index, processes) = (self.index as u64, mesh.links.processes() as u64);
            // A worker on another host does not have the coordinator's `QUORATE_SEED`.
            let seeds = mesh.gather(&seeds)?.swap_remove(0);
            let (mut next, mut most, mut assigned) = (seeds.start, SEEDS.0, 0);
            while next < seeds.end {
                let each = (seeds.end - next).div_ceil(processes).min(most);
                let start = |process: u64| next.saturating_add(process * each).min(seeds.end);
                assigned += start(index + 1) - start(index);
                let summaries = mesh.gather(&share.run(start(index)..start(index + 1)))?;
                if share.merge(&summaries) {
                    break;
                }
                (next, most) = (start(processes), SEEDS.1.min(most * 2));
            }
            let flaws = mesh.gather(&share.flaws())?;
            share.merge_flaws(&flaws);
            self.finish(mesh, assigned, "seeds")
        })
    }

    fn decline(&self, reason: &str) {
        self.line.replace(Some(format!("not distributed: {reason}")));
    }
}

/// The largest resident set size of this process so far. Linux only.
fn peak_bytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let kilobytes: u64 = status.split_once("VmHWM:")?.1.split_whitespace().next()?.parse().ok()?;
    Some(kilobytes * 1024)
}
