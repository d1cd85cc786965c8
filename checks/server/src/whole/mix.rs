//! The subset of features and faults that one run uses.
//!
//! With everything at once, faults end sessions before a lock changes hands, and writes hide a defect of reads. So each run leaves
//! some out (Groce and others, *Swarm Testing*, ISSTA 2012).

use quorate::simulate::Random;
use quorate::world::{Event, Member};
use quorate_checks_node::client::Action;
use quorate_checks_node::history::Party;
use quorate_core::node::{Request, Timer};

/// What a run may leave out: first the features, and from `Transfers` on the faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Ingredient {
    Writes,
    Syncs,
    Pings,
    Closes,
    Watches,
    Locks,
    Catalog,
    MemberChanges,
    Transfers,
    Losses,
    Duplicates,
    Crashes,
    LostDisks,
    CutConnections,
    OneWayLinks,
    Partitions,
    FastClocks,
    SlowDisks,
    StalledHolders,
    /// One disk at a time does not sync for a while.
    StalledDisk,
}

impl Ingredient {
    pub(super) const FEATURES: [Ingredient; 8] = [
        Self::Writes,
        Self::Syncs,
        Self::Pings,
        Self::Closes,
        Self::Watches,
        Self::Locks,
        Self::Catalog,
        Self::MemberChanges,
    ];

    pub(super) const FAULTS: [Ingredient; 12] = [
        Self::Transfers,
        Self::Losses,
        Self::Duplicates,
        Self::Crashes,
        Self::LostDisks,
        Self::CutConnections,
        Self::OneWayLinks,
        Self::Partitions,
        Self::FastClocks,
        Self::SlowDisks,
        Self::StalledHolders,
        Self::StalledDisk,
    ];

    fn bit(self) -> u64 {
        1 << self as u32
    }
}

/// A set of ingredients, as bits.
#[derive(Clone, Copy)]
pub(super) struct Mix(u64);

impl Mix {
    /// The run with this seed has each feature with a probability of three quarters, and each fault with one half.
    pub(super) fn of(seed: u64) -> Mix {
        let features = Ingredient::Transfers.bit() - 1;
        let mut random = Random::new(!seed);
        Mix(random.bits() | (random.bits() & features))
    }

    pub(super) fn with(ingredients: &[Ingredient]) -> Mix {
        Mix(ingredients.iter().fold(0, |bits, ingredient| bits | ingredient.bit()))
    }

    pub(super) fn has(self, ingredient: Ingredient) -> bool {
        self.0 & ingredient.bit() != 0
    }

    /// The weight in this run of an event whose usual weight is `usual`.
    pub(super) fn weight(self, event: &Event<Party>, usual: impl FnOnce() -> usize) -> usize {
        match event {
            Event::Timer { kind: Member::Server(Timer::Tick), .. } if self.has(Ingredient::FastClocks) => {
                usual() * 2
            }
            Event::Sync { .. } if self.has(Ingredient::SlowDisks) => usual() / 4,
            _ if ingredient_of(event).is_some_and(|ingredient| !self.has(ingredient)) => 0,
            _ => usual(),
        }
    }
}

/// `None` for an event that every run has.
fn ingredient_of(event: &Event<Party>) -> Option<Ingredient> {
    Some(match event {
        Event::Request { request: Member::Server(Request::Transfer(_)), .. } => Ingredient::Transfers,
        Event::Request { request: Member::Client(action), .. } => match action {
            Action::Write | Action::Create => Ingredient::Writes,
            Action::Sync => Ingredient::Syncs,
            Action::Ping => Ingredient::Pings,
            Action::Close => Ingredient::Closes,
            Action::Watch | Action::Tree(_) => Ingredient::Watches,
            Action::Lock(_) => Ingredient::Locks,
            Action::Catalog(..) => Ingredient::Catalog,
            Action::Change(..) => Ingredient::MemberChanges,
            _ => return None,
        },
        Event::Drop(_) => Ingredient::Losses,
        Event::Duplicate(_) => Ingredient::Duplicates,
        Event::Crash { .. } => Ingredient::Crashes,
        Event::Wipe { .. } => Ingredient::LostDisks,
        Event::Cut { .. } => Ingredient::CutConnections,
        Event::LinkDown { .. } => Ingredient::OneWayLinks,
        Event::Partition(_) => Ingredient::Partitions,
        _ => return None,
    })
}
