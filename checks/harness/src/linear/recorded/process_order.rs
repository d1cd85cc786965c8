//! Keeps the operations of each process in order where their timestamps tie.
//!
//! Intervals of time cannot express that order: if two processes each complete one operation and invoke the next at
//! the same time, any order of the four events also orders two operations of different processes. So this search has
//! none of the reductions, and takes all keys together.

use super::call::Call;
use super::object::Object;
use super::recording::Recording;
use super::value::Value;
use crate::linear::history::OperationId;
use crate::linear::part::Part;
use crate::linear::rules::{Choice, Rules};
use crate::linear::search::{Found, search_both};
use crate::linear::sets::Done;
use std::rc::Rc;

/// The cost of one key or queued item in a state, in the unit of [`Rules::size`].
const ITEM_SIZE: usize = 8;

/// Whether each operation in `order` comes after the earlier successful operations of its process.
pub(super) fn is_respected(recording: &Recording, order: &[OperationId]) -> bool {
    let mut latest = vec![None; recording.processes.len()];
    for id in order.iter().filter(|id| !recording.sources[id.index()].is_whole) {
        let operation = &recording.history[*id];
        let latest = &mut latest[operation.client as usize];
        if operation.response().is_some() && *latest > Some(*id) {
            return false;
        }
        *latest = Some(*id).max(*latest);
    }
    true
}

/// Searches for an order of `part` that keeps the order of each process, and subtracts the steps from `left`.
pub(super) fn solve(
    recording: &Recording,
    mut part: Part<'_, Call, Value>,
    left: &mut u64,
    max_bytes: u64,
) -> Found {
    // Equal calls are not interchangeable, because they may differ in key and predecessor.
    part.groups = (0..part.maybe.len()).map(|index| vec![index]).collect();
    search_both(&ProcessRules::new(recording, &part), &part, left, max_bytes)
}

struct ProcessRules<'a> {
    recording: &'a Recording,
    part: &'a Part<'a, Call, Value>,
    /// For each operation: the index of its key.
    keys: Vec<usize>,
    /// For each operation: the index in `part` of the previous answered operation of its process.
    predecessors: Vec<Option<usize>>,
}

/// The object of each key.
type Objects = Vec<Rc<Object>>;

impl<'a> ProcessRules<'a> {
    fn new(recording: &'a Recording, part: &'a Part<'a, Call, Value>) -> Self {
        let mut keys = vec![0; recording.history.len()];
        for (key, ids) in recording.keys.values().enumerate() {
            for id in ids {
                keys[id.index()] = key;
            }
        }

        let mut predecessors = vec![None; recording.history.len()];
        let mut latest = vec![None; recording.processes.len()];
        for (id, operation) in recording.history.operations() {
            if recording.sources[id.index()].is_whole {
                continue;
            }
            let process = operation.client as usize;
            predecessors[id.index()] = latest[process];
            if let Ok(index) = part.answered.binary_search_by_key(&id, |answered| answered.id) {
                latest[process] = Some(index);
            }
        }
        ProcessRules { recording, part, keys, predecessors }
    }

    fn step(
        &self,
        objects: &Objects,
        id: OperationId,
        response: Option<&Value>,
        done: &Done,
    ) -> Option<Objects> {
        if self.predecessors[id.index()].is_some_and(|predecessor| !done.contains(predecessor)) {
            return None;
        }
        let mut after = objects.clone();
        let object = Rc::make_mut(&mut after[self.keys[id.index()]]);
        object.apply(&self.recording.history[id].asked, response).then_some(after)
    }
}

impl Rules for ProcessRules<'_> {
    type State = Objects;

    fn init(&self) -> Objects {
        let object = Rc::new(Object::new(self.recording.spec, &self.recording.initial));
        vec![object; self.recording.keys.len()]
    }

    fn answered(&self, objects: &Objects, index: usize, done: &Done) -> impl IntoIterator<Item = Objects> {
        let operation = &self.part.answered[index];
        self.step(objects, operation.id, Some(operation.response), done)
    }

    fn unknown(&self, objects: &Objects, index: usize, done: &Done) -> impl IntoIterator<Item = Objects> {
        self.step(objects, self.part.maybe[index].id, None, done)
    }

    fn choose(&self, _: &Objects, _: &mut Vec<usize>) -> Choice {
        Choice::Open
    }

    fn useful_groups(&self, _: &Objects, _: &[usize], now: u64) -> Vec<usize> {
        (0..self.part.maybe.partition_point(|operation| operation.invoked <= now)).collect()
    }

    fn size(&self, objects: &Objects) -> usize {
        let size = |object: &Rc<Object>| match &**object {
            Object::Queue(items) => ITEM_SIZE * (1 + items.len()),
            Object::Register(Value::Text(text)) => ITEM_SIZE + text.len(),
            Object::Register(_) | Object::Lock(_) => ITEM_SIZE,
        };
        objects.iter().map(size).sum()
    }
}
