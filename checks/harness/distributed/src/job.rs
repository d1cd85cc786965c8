//! One check, as any process takes part in it.

use crate::mesh::{Lost, Mesh};
use crate::search;
use quorate::distributed::{Ending, Next, Peers, SearchShare};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

/// What a worker needs in order to run the same check as the coordinator.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Announcement {
    /// The index of the check in the registry.
    pub(crate) check: usize,
    pub(crate) property: Option<String>,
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

    /// Ends the check with a round that collects the number of states and the memory of each process.
    fn finish(&self, mesh: &mut Mesh, states: u64) -> Result<Ending, Lost> {
        let all = mesh.gather(&(states, peak_bytes()))?;
        let shares: Vec<String> = all.iter().map(|(states, _)| states.to_string()).collect();
        let peaks: Option<Vec<_>> =
            all.iter().map(|(_, peak)| Some(((*peak)? / 1_000_000).to_string())).collect();
        let memory =
            peaks.map_or_else(String::new, |peaks| format!(", peak memory {} MB", peaks.join(" + ")));
        self.line.replace(Some(format!("{} processes: {} states{memory}", all.len(), shares.join(" + "))));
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
                    (Next::End, states) => return self.finish(mesh, states),
                    (Next::Restart, _) if !mesh.gather(&share.learn())?.contains(&false) => {}
                    (Next::Restart, _) => break "the processes could not correct a refuted reduction",
                    _ => break "replaying the actions that led to a state gave another fingerprint, or a panic",
                }
            };
            self.decline(reason);
            Ok(Ending::Declined)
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
