//! [`Cache`]: the results that one thread keeps, and its accounts of whether keeping them pays.

use crate::value::{Table, Value};

/// An *epoch* is this much work of one thread.
pub(super) const WORK_PER_EPOCH: u64 = 4_096;

/// The look-ups after which an expression is judged.
const WINDOW: u64 = 2_048;

/// The further work of a miss.
const MISS_COST: u64 = 12;

#[derive(Default)]
pub(super) struct Cache {
    pub(super) values: Table<Value>,
    pub(super) steps: Table<Box<[Recorded]>>,
    /// By the number of an expression.
    accounts: Vec<Account>,
}

/// The steps of an action are a list of these.
pub(super) enum Recorded {
    /// A variable that the next `Step` changes, in ascending order.
    Change(u32, Value),
    /// The index of the action, and the marks that the walk had passed.
    Step(u32, u32),
    /// The marks that the whole walk has passed.
    End(u32),
}

#[derive(Clone, Default)]
pub(super) struct Account {
    hits: u64,
    misses: u64,
    work_of_misses: u64,
    /// Of the last window that had a miss.
    work_per_miss: u64,
}

impl Cache {
    #[inline]
    pub(super) fn account(&mut self, number: usize) -> &mut Account {
        if number >= self.accounts.len() {
            self.accounts.resize(number + 1, Account::default());
        }
        &mut self.accounts[number]
    }
}

impl Account {
    /// Counts a look-up that has this `cost`: a hit, or else a miss with its `work`. Returns false at the end of a window
    /// in which the cache has not paid.
    #[inline]
    pub(super) fn add(&mut self, work: Option<u64>, cost: u64) -> bool {
        match work {
            None => self.hits += 1,
            Some(work) => {
                self.misses += 1;
                self.work_of_misses += work;
            }
        }
        self.hits + self.misses < WINDOW || self.close_window(cost)
    }

    #[cold]
    fn close_window(&mut self, cost: u64) -> bool {
        let work_per_miss = self.work_of_misses.checked_div(self.misses).unwrap_or(self.work_per_miss);
        let has_paid = self.hits * work_per_miss > WINDOW * cost + self.misses * MISS_COST;
        *self = Account { work_per_miss, ..Account::default() };
        has_paid
    }
}
