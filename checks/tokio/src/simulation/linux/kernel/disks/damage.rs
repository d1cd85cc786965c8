//! Says in words what a power cut does to each file.

use super::{Disks, Inode, Survivor, temporary_name};
use crate::simulation::features::list;
use crate::simulation::linux::kernel::sectors::Loss;
use crate::simulation::run::plural;
use std::cmp::Ordering;

impl Disks {
    fn name(&self, file: &Survivor) -> String {
        match self.owner_of(&file.path) {
            Some(_) => self.name_of(&file.path).unwrap_or_default(),
            None => temporary_name(&file.path),
        }
    }

    /// The differences between the names `before` and `after` a power cut.
    pub(super) fn lost_names(&self, before: &[Survivor], after: &[Survivor]) -> Vec<String> {
        let mut damage = Vec::new();
        for file in before {
            let name = self.name(file);
            match after.iter().find(|other| other.path == file.path) {
                None => damage.push(format!("{name} is gone, because its name was not synced")),
                Some(other) if other.inode != file.inode => {
                    damage.push(format!("{name} is the earlier file again, because its name was not synced"));
                }
                Some(_) => {}
            }
        }

        for file in after.iter().filter(|file| before.iter().all(|other| other.path != file.path)) {
            damage.push(format!("{} is back, because its removal was not synced", self.name(file)));
        }
        damage
    }

    /// What the file `inode`, which is among the `survivors`, loses of its contents.
    pub(super) fn lost_bytes(&self, survivors: &[Survivor], inode: Inode, loss: &Loss) -> Option<String> {
        let mut parts = Vec::new();
        if !loss.reverted.is_empty() {
            let ranges = loss.reverted.iter().map(|range| format!("{range:?}"));
            parts.push(format!("loses what was written to its bytes {}", list(ranges)));
        }

        let length = plural(loss.length_before as usize, "byte");
        match loss.length_after.cmp(&loss.length_before) {
            Ordering::Less => parts.push(format!("shrinks from {length} to {}", loss.length_after)),
            Ordering::Greater => parts.push(format!("grows back from {length} to {}", loss.length_after)),
            Ordering::Equal => {}
        }

        let file = survivors.iter().find(|file| file.inode == inode).filter(|_| !parts.is_empty())?;
        Some(format!("{} {}", self.name(file), parts.join(", and ")))
    }
}
