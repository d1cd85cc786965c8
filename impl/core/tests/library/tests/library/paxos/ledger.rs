//! A state machine that makes duplicate execution visible. Each command is an amount. The machine records the
//! amount, and returns the sum of the earlier amounts.

use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};

/// The amounts that the executed commands have added.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Ledger {
    /// Every command, in the order of execution.
    pub(crate) entries: Vec<u8>,
}

/// The number of commands in one chunk of a snapshot.
const CHUNK: usize = 4;

impl Ledger {
    pub(crate) fn sum(&self) -> u64 {
        self.entries.iter().map(|entry| u64::from(*entry)).sum()
    }
}

impl Replicated for Ledger {
    type Command = u8;
    /// The sum of all amounts before this command.
    type Output = u64;
    type Query = ();
    /// The sum of all amounts.
    type Answer = u64;
    type View = Ledger;
    type Chunk = Vec<u8>;
    type Change = ();

    fn apply(&mut self, _: u64, command: &u8) -> u64 {
        let before = self.sum();
        self.entries.push(*command);
        before
    }

    fn query(&self, (): &()) -> u64 {
        self.sum()
    }

    fn view(&self) -> Ledger {
        self.clone()
    }

    fn chunks(view: &Ledger) -> u32 {
        view.entries.len().div_ceil(CHUNK).max(1) as u32
    }

    fn chunk(view: &Ledger, at: u32) -> Vec<u8> {
        view.entries.chunks(CHUNK).nth(at as usize).unwrap_or_default().to_vec()
    }

    /// A chunk that begins with 255 is invalid, so that tests can make an unreadable snapshot.
    fn restore(chunks: &[Vec<u8>]) -> Option<Ledger> {
        let is_readable = chunks.iter().all(|chunk| chunk.first() != Some(&255));
        is_readable.then(|| Ledger { entries: chunks.concat() })
    }
}
