//! Decides histories of a FIFO queue.
//!
//! A search is slow for queues, because a wrong order of two enqueues shows only when their items are dequeued. If
//! all items are distinct, no search is needed. Let the *deadline* be the earliest response among the operations that
//! are not yet linearized. If any linearization exists, one continues with the first of these steps that applies:
//!
//! 1. A dequeue that is invoked before the deadline and fits the state. Moving it forward passes only enqueues. An
//!    item that no answered dequeue returns is *lost*; it takes the earliest dequeue of unknown outcome.
//! 2. If the deadline belongs to a dequeue: the enqueue of its item.
//! 3. If it belongs to the enqueue of `x`, and an item that is not yet enqueued must leave the queue before `x` can:
//!    the enqueue of the item that must leave first.
//! 4. The enqueue of `x`. The items that it overtakes can all leave after it, and it overtakes no dequeue that finds
//!    the queue empty, because step 1 would have taken that.
//!
//! If items repeat, the same steps are tried on a guess at which dequeue returns which copy. If that finds no
//! linearization, [`QueueRules`] guide the general search.

use super::call::Call;
use super::value::Value;
use crate::linear::history::OperationId;
use crate::linear::part::{Answered, Maybe, Part};
use crate::linear::rules::{Choice, Rules, keep_first_of_equals};
use crate::linear::search::Found;
use crate::linear::sets::Done;
use crate::trace::sorting::SharedSort;
use hashbrown::{HashMap, HashSet};
use std::collections::VecDeque;

type Operation<'h> = Answered<'h, Call, Value>;

/// An item that some operation enqueues.
#[derive(Clone, Copy)]
struct Item<'a, 'h> {
    enqueue: OperationId,
    invoked: u64,
    /// The answered dequeue that returns the item; `None` if the item is lost.
    dequeue: Option<&'a Operation<'h>>,
}

/// A linearization, while it is built.
struct Schedule<'a, 'h> {
    /// The item of each enqueue, and of each dequeue that returns one.
    items: HashMap<OperationId, Item<'a, 'h>>,
    /// Whether equal items had to be told apart by a guess.
    is_guess: bool,
    /// The answered dequeues of items, by response. Those at the front whose items are enqueued get removed.
    awaited: VecDeque<&'a Operation<'h>>,
    /// The remaining dequeues that find the queue empty, by invocation.
    empty: VecDeque<&'a Operation<'h>>,
    /// The remaining dequeues of unknown outcome, by invocation.
    unknown: VecDeque<&'a Maybe<'h, Call>>,
    queue: VecDeque<Item<'a, 'h>>,
    /// The number of lost items in `queue`.
    lost: usize,
    done: HashSet<OperationId>,
}

/// Decides `part` with one step for each operation, and subtracts the steps from `left`. Returns `None` if items
/// repeat and no linearization was found.
pub(super) fn schedule(part: &Part<'_, Call, Value>, left: &mut u64) -> Option<Found> {
    let mut by_response: Vec<&Operation<'_>> = part.answered.iter().collect();
    by_response.shared_sort_by_key(|operation| operation.returned);
    let mut schedule = Schedule::new(part, &by_response);
    let mut order = Vec::new();
    for due in by_response {
        while !schedule.done.contains(&due.id) {
            if *left == 0 {
                return Some(Found::Cut { longest: order });
            }
            let Some(id) = schedule.dequeue(due.returned).or_else(|| schedule.enqueue(due)) else {
                return (!schedule.is_guess).then_some(Found::Nothing { longest: order });
            };
            *left -= 1;
            schedule.done.insert(id);
            order.push(id);
        }
    }
    Some(Found::Order(order))
}

/// The enqueues and dequeues of one value.
#[derive(Default)]
struct Copies<'a, 'h> {
    /// The answered enqueues, then those of unknown outcome.
    enqueues: Vec<(u64, OperationId)>,
    answered: usize,
    /// By response.
    dequeues: Vec<&'a Operation<'h>>,
}

/// Pairs the enqueues and dequeues of each value in order, with no more enqueues of unknown outcome than the dequeues
/// need. Also returns whether any value is enqueued twice.
fn pair<'a, 'h>(
    part: &'a Part<'h, Call, Value>,
    by_response: &[&'a Operation<'h>],
) -> (HashMap<OperationId, Item<'a, 'h>>, bool) {
    let answered = part.answered.iter().map(|op| (op.id, op.asked, op.invoked, true));
    let maybe = part.maybe.iter().map(|op| (op.id, op.asked, op.invoked, false));
    let mut values: HashMap<&Value, Copies<'a, 'h>> = HashMap::new();
    for (id, call, invoked, is_answered) in answered.chain(maybe) {
        if let Call::Enqueue(value) = call {
            let copies = values.entry(value).or_default();
            copies.enqueues.push((invoked, id));
            copies.answered += usize::from(is_answered);
        }
    }
    for dequeue in by_response {
        if let Some(copies) = values.get_mut(dequeue.response) {
            copies.dequeues.push(*dequeue);
        }
    }
    let repeats = values.values().any(|copies| copies.enqueues.len() > 1);
    let mut items = HashMap::new();
    for Copies { mut enqueues, answered, dequeues } in values.into_values() {
        enqueues.truncate(answered.max(dequeues.len()));
        enqueues.shared_sort();
        for (index, (invoked, enqueue)) in enqueues.into_iter().enumerate() {
            let item = Item { enqueue, invoked, dequeue: dequeues.get(index).copied() };
            items.insert(enqueue, item);
            items.extend(item.dequeue.map(|dequeue| (dequeue.id, item)));
        }
    }
    (items, repeats)
}

impl<'a, 'h> Schedule<'a, 'h> {
    fn new(part: &'a Part<'h, Call, Value>, by_response: &[&'a Operation<'h>]) -> Self {
        let (items, is_guess) = pair(part, by_response);
        let is_dequeue = |operation: &&Operation<'_>| *operation.asked == Call::Dequeue;
        let dequeues = by_response.iter().copied().filter(is_dequeue);
        Schedule {
            awaited: dequeues.filter(|dequeue| items.contains_key(&dequeue.id)).collect(),
            empty: part.answered.iter().filter(is_dequeue).filter(|op| *op.response == Value::Nil).collect(),
            unknown: part.maybe.iter().filter(|operation| *operation.asked == Call::Dequeue).collect(),
            items,
            is_guess,
            queue: VecDeque::new(),
            lost: 0,
            done: HashSet::new(),
        }
    }

    /// Step 1.
    fn dequeue(&mut self, deadline: u64) -> Option<OperationId> {
        let Some(head) = self.queue.front() else {
            return self.empty.pop_front_if(|dequeue| dequeue.invoked < deadline).map(|dequeue| dequeue.id);
        };
        let id = match head.dequeue {
            Some(dequeue) => (dequeue.invoked < deadline).then_some(dequeue.id)?,
            None => {
                let dequeue = self.unknown.pop_front_if(|dequeue| dequeue.invoked < deadline)?;
                self.lost -= 1;
                dequeue.id
            }
        };
        self.queue.pop_front();
        Some(id)
    }

    /// Steps 2 to 4. The deadline is the response of `due`.
    fn enqueue(&mut self, due: &Operation<'h>) -> Option<OperationId> {
        let is_enqueued = |dequeue: &mut &Operation<'h>| self.done.contains(&self.items[&dequeue.id].enqueue);
        while self.awaited.pop_front_if(is_enqueued).is_some() {}
        let own = *self.items.get(&due.id)?;
        let leaves = match own.dequeue {
            Some(dequeue) => dequeue.invoked,
            None => self.unknown.get(self.lost).map_or(u64::MAX, |dequeue| dequeue.invoked),
        };
        let earlier = self.awaited.front().filter(|first| first.returned < leaves);
        let item = earlier.map_or(own, |first| self.items[&first.id]);
        if item.invoked > due.returned || self.done.contains(&item.enqueue) {
            return None;
        }
        self.lost += usize::from(item.dequeue.is_none());
        self.queue.push_back(item);
        Some(item.enqueue)
    }
}

/// The search rules for a queue whose items may repeat.
pub(super) struct QueueRules<'a, 'h> {
    part: &'a Part<'h, Call, Value>,
    /// A number for each item that is dequeued. The other items are interchangeable, and have the number 0.
    numbers: HashMap<&'h Value, u32>,
}

impl<'a, 'h> QueueRules<'a, 'h> {
    pub(super) fn new(part: &'a Part<'h, Call, Value>) -> Self {
        QueueRules {
            part,
            numbers: part.answered.iter().map(|operation| operation.response).zip(1..).collect(),
        }
    }

    fn after(&self, queue: &[u32], call: &Call, response: Option<&Value>) -> Option<Vec<u32>> {
        let number = |item: &Value| self.numbers.get(item).copied().unwrap_or(0);
        match (call, queue.split_first(), response) {
            (Call::Enqueue(item), ..) => Some([queue, &[number(item)]].concat()),
            (_, None, Some(Value::Nil)) => Some(Vec::new()),
            (_, Some((head, rest)), _) if response.is_none_or(|item| number(item) == *head) => {
                Some(rest.to_vec())
            }
            _ => None,
        }
    }
}

impl Rules for QueueRules<'_, '_> {
    type State = Vec<u32>;

    fn init(&self) -> Vec<u32> {
        Vec::new()
    }

    fn answered(&self, queue: &Vec<u32>, index: usize, _: &Done) -> impl IntoIterator<Item = Vec<u32>> {
        let operation = &self.part.answered[index];
        self.after(queue, operation.asked, Some(operation.response))
    }

    fn unknown(&self, queue: &Vec<u32>, index: usize, _: &Done) -> impl IntoIterator<Item = Vec<u32>> {
        self.after(queue, self.part.maybe[index].asked, None)
    }

    fn choose(&self, queue: &Vec<u32>, ready: &mut Vec<usize>) -> Choice {
        let answered = &self.part.answered;
        let effect = |index: usize| (answered[index].asked, answered[index].response);
        let finds_empty =
            |index: &&usize| queue.is_empty() && effect(**index) == (&Call::Dequeue, &Value::Nil);
        if let Some(index) = ready.iter().find(finds_empty) {
            *ready = vec![*index];
            return Choice::Forced;
        }
        ready.sort_unstable_by_key(|index| {
            (*answered[*index].asked != Call::Dequeue, answered[*index].returned)
        });
        keep_first_of_equals(ready, effect);
        Choice::Open
    }

    fn useful_groups(&self, _: &Vec<u32>, _: &[usize], _: u64) -> Vec<usize> {
        (0..self.part.groups.len()).collect()
    }

    fn size(&self, queue: &Vec<u32>) -> usize {
        queue.len()
    }
}
