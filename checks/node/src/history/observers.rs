//! Observers: the parts of the history that map the node to its models, one for each model.

use super::{History, Party};
use crate::disk::Disk;
use crate::erased::{Data, Erased};
use quorate::stateright::Model;
use quorate::world::{Observation, Shared};
use quorate_machine::NodeId;
use quorate_spec::Spec;
use std::any::Any;
use std::fmt::Debug;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

pub type StateOf<O> = <<O as Observer>::Model as Model>::State;
pub(crate) type ActionOf<O> = <<O as Observer>::Model as Model>::Action;

/// The refinement mapping to one model, with the history that it needs.
pub trait Observer: Any + Clone + Eq + Hash + Debug + Send + Sync {
    type Model: Spec<State: Data, Action: Data> + Send + Sync + 'static;

    /// Tells this mapping from the others of a check.
    const NAME: &'static str;

    /// Whether [`Observer::observe`] needs this observation. Skipping one saves a copy of the observer.
    fn concerns(_seen: &Observation<Party>) -> bool {
        true
    }

    /// Records an observation, and returns the model's actions for it, whether the model allows them or not. `history` does not
    /// have the observation yet.
    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<ActionOf<Self>>;

    /// The model's state. `disks` has an entry for each server and each client.
    fn abstraction(&self, disks: &[&(Disk, ())], history: &History) -> StateOf<Self>;
}

/// An [`Observer`] of any model.
pub(crate) trait AnyObserver: Any + Debug + Send + Sync {
    fn name(&self) -> &'static str;

    fn fingerprint(&self) -> u128;

    /// The observer after an observation; `None` if it stays as it is.
    fn after(&self, at: NodeId, seen: &Observation<Party>, history: &History)
    -> Option<Arc<dyn AnyObserver>>;

    fn actions(&self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Erased>;

    fn state(&self, disks: &[&(Disk, ())], history: &History) -> Erased;
}

impl<O: Observer> AnyObserver for Shared<O> {
    fn name(&self) -> &'static str {
        O::NAME
    }

    fn fingerprint(&self) -> u128 {
        self.digest()
    }

    fn after(
        &self,
        at: NodeId,
        seen: &Observation<Party>,
        history: &History,
    ) -> Option<Arc<dyn AnyObserver>> {
        if !O::concerns(seen) {
            return None;
        }

        let mut next = O::clone(self);
        next.observe(at, seen, history);
        if next == **self { None } else { Some(Arc::new(Shared::new(next))) }
    }

    fn actions(&self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Erased> {
        if !O::concerns(seen) {
            return Vec::new();
        }
        O::clone(self).observe(at, seen, history).into_iter().map(Erased::new).collect()
    }

    fn state(&self, disks: &[&(Disk, ())], history: &History) -> Erased {
        Erased::new(self.abstraction(disks, history))
    }
}

impl PartialEq for dyn AnyObserver {
    fn eq(&self, other: &Self) -> bool {
        self.fingerprint() == other.fingerprint()
    }
}

impl Eq for dyn AnyObserver {}

impl Hash for dyn AnyObserver {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.fingerprint().hash(hasher);
    }
}

impl History {
    /// This history, with one more observer.
    pub fn observing(mut self, observer: impl Observer) -> History {
        self.observers.push(Arc::new(Shared::new(observer)));
        self
    }

    /// # Panics
    /// If the scope's history lacks this observer.
    pub fn observer<O: Observer>(&self) -> &O {
        let observer: &dyn Any = self.observer_named(O::NAME);
        observer.downcast_ref::<Shared<O>>().expect("each observer has its own name")
    }

    /// # Panics
    /// If the scope's history lacks this observer.
    pub(crate) fn observer_named(&self, name: &str) -> &dyn AnyObserver {
        match self.observers.iter().find(|observer| observer.name() == name) {
            Some(observer) => &**observer,
            None => panic!("the scope's history has no observer of {name}"),
        }
    }

    /// Each observer sees the others as they were before the observation.
    pub(super) fn update_observers(&mut self, at: NodeId, seen: &Observation<Party>) {
        let observers = self.observers.iter().enumerate();
        let changed: Vec<_> = observers
            .filter_map(|(index, observer)| Some((index, observer.after(at, seen, self)?)))
            .collect();

        for (index, observer) in changed {
            self.observers[index] = observer;
        }
    }
}
