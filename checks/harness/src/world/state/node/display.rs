//! How a replica appears in traces. The driver's internal bookkeeping is omitted.

use super::Node;
use quorate_machine::{Driver, Machine};
use serde::{Serialize, Serializer, ser::SerializeStruct};
use std::fmt::{self, Debug};

impl<M: Machine + Serialize> Serialize for Node<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let clock = self.inputs.clock_text();
        let copies = self.past.copies().len();
        let optional = [
            self.lost > 0,
            copies > 0,
            self.rollbacks() > 0,
            self.clones() > 0,
            self.is_unstarted,
            clock.is_some(),
        ];
        let fields = 4 + optional.into_iter().filter(|is_shown| *is_shown).count();
        let mut node = serializer.serialize_struct("Node", fields)?;
        node.serialize_field("memory", &self.driver.as_ref().map(Driver::machine))?;
        node.serialize_field("armed", &self.driver.as_ref().map(Driver::armed))?;
        node.serialize_field("disk", &*self.durable)?;
        node.serialize_field("unsynced", &self.unsynced)?;
        if self.lost > 0 {
            node.serialize_field("disks lost", &self.lost)?;
        }
        if copies > 0 {
            node.serialize_field("disk copies", &copies)?;
        }
        if self.rollbacks() > 0 {
            node.serialize_field("rollbacks", &self.rollbacks())?;
        }
        if self.clones() > 0 {
            node.serialize_field("clones", &self.clones())?;
        }
        if self.is_unstarted {
            node.serialize_field("started", &false)?;
        }
        if let Some(clock) = &clock {
            node.serialize_field("clock", clock)?;
        }
        node.end()
    }
}

/// Prints the same fields as the serialized form, plus the effects that wait for a sync and the bytes of the
/// log.
impl<M: Machine + Debug> Debug for Node<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut waiting: Vec<&dyn Debug> = Vec::new();
        if let Some(driver) = &self.driver {
            for effect in driver.held() {
                waiting.push(effect);
            }
        }

        let mut node = f.debug_struct("Node");
        node.field("memory", &self.driver.as_ref().map(Driver::machine));
        node.field("armed", &self.driver.as_ref().map(Driver::armed));
        node.field("disk", &self.durable).field("unsynced", &self.unsynced).field("waiting", &waiting);
        if self.lost > 0 {
            node.field("disks_lost", &self.lost);
        }
        if !self.past.copies().is_empty() {
            node.field("disk_copies", &self.past.copies().len());
        }
        if self.rollbacks() > 0 {
            node.field("rollbacks", &self.rollbacks());
        }
        if self.clones() > 0 {
            node.field("clones", &self.clones());
        }
        if !self.log.is_empty() {
            node.field("log", &self.log);
        }
        if self.is_unstarted {
            node.field("started", &false);
        }
        if let Some(clock) = self.inputs.clock_text() {
            node.field("clock", &clock);
        }
        node.finish()
    }
}
