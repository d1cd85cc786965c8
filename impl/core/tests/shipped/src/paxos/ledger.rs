//! A state machine in which a lost, repeated or reordered command shows.

use quorate_machine::{Replicated, Weigh};
use serde::{Deserialize, Serialize};

/// The id of a command that makes every later snapshot unreadable.
pub const POISON: u64 = u64::MAX;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Item {
    pub id: u64,
    pub bytes: u64,
}

impl Weigh for Item {
    fn weight(&self) -> u64 {
        self.bytes
    }
}

/// The slot and the id of each executed command. A command's output is its position.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Ledger(pub Vec<(u64, u64)>);

impl Replicated for Ledger {
    type Command = Item;
    type Output = usize;
    type Query = ();
    type Answer = usize;
    type View = Ledger;
    type Chunk = Vec<(u64, u64)>;
    type Change = u64;

    fn apply(&mut self, index: u64, item: &Item) -> usize {
        self.0.push((index, item.id));
        self.0.len() - 1
    }

    fn apply_noting(&mut self, index: u64, item: &Item, changes: &mut Vec<u64>) -> usize {
        changes.push(item.id);
        self.apply(index, item)
    }

    fn query(&self, (): &()) -> usize {
        self.0.len()
    }

    fn view(&self) -> Ledger {
        self.clone()
    }

    fn chunks(view: &Ledger) -> u32 {
        1 + view.0.len() as u32 % 4
    }

    fn chunk(view: &Ledger, at: u32) -> Self::Chunk {
        let bound = |at: u32| view.0.len() * at as usize / Ledger::chunks(view) as usize;
        view.0[bound(at)..bound(at + 1)].to_vec()
    }

    fn restore(chunks: &[Self::Chunk]) -> Option<Ledger> {
        Some(Ledger(chunks.concat())).filter(|ledger| ledger.0.iter().all(|(_, id)| *id != POISON))
    }
}
