//! Tells the caches of worlds and refinements which state this thread is expanding.
//!
//! Those caches work only during an [`Expansion`]. Audits, the determinism test, replays and random runs begin none, so
//! they compute for themselves what a search looks up. The mark is thread-local, so that it also reaches a world that
//! is wrapped in a user's model.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::marker::PhantomData;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

thread_local! {
    /// The address of the state that is being expanded, or 0.
    static STATE: Cell<usize> = const { Cell::new(0) };
    /// Whether `VALUES` has an entry. It has no destructor, so it is cheaper to read.
    static HAS_VALUES: Cell<bool> = const { Cell::new(false) };
    static IS_JUDGING: Cell<bool> = const { Cell::new(false) };
    /// The values computed from that state, each with the id of its [`PerState`].
    static VALUES: RefCell<Vec<(u64, Rc<dyn Any>)>> = const { RefCell::new(Vec::new()) };
}

/// Marks a state until it is dropped. It borrows the state, so the address identifies the value for that long.
pub(crate) struct Expansion<'s>(PhantomData<&'s ()>);

impl<'s> Expansion<'s> {
    #[inline]
    pub(crate) fn of<S: ?Sized>(state: &'s S) -> Self {
        mark(std::ptr::from_ref(state).addr());
        Expansion(PhantomData)
    }

    /// Whether this thread is expanding a state.
    #[inline]
    pub(crate) fn is_active() -> bool {
        STATE.get() != 0
    }
}

impl Drop for Expansion<'_> {
    #[inline]
    fn drop(&mut self) {
        mark(0);
    }
}

/// Marks the evaluation of a state's claims until it is dropped, so that a world can tell their calls from the search's own.
pub(crate) struct Judging(());

impl Judging {
    #[inline]
    pub(crate) fn begin() -> Self {
        IS_JUDGING.set(true);
        Judging(())
    }

    #[inline]
    pub(crate) fn is_active() -> bool {
        IS_JUDGING.get()
    }
}

impl Drop for Judging {
    #[inline]
    fn drop(&mut self) {
        IS_JUDGING.set(false);
    }
}

fn mark(address: usize) {
    STATE.set(address);
    if HAS_VALUES.replace(false) {
        VALUES.with_borrow_mut(Vec::clear);
    }
}

/// Caches one function of the state that is being expanded, which its claims and steps call many times.
pub(crate) struct PerState(u64);

impl Default for PerState {
    fn default() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        PerState(NEXT.fetch_add(1, Relaxed))
    }
}

impl PerState {
    /// The result of `compute`, which must depend only on `state`.
    #[inline]
    pub(crate) fn get<S, T: Any>(&self, state: &S, compute: impl Fn() -> T) -> Rc<T> {
        let value = self.get_erased(std::ptr::from_ref(state).addr(), &|| Rc::new(compute()));
        value.downcast().unwrap_or_else(|_| unreachable!("a cache holds values of one type"))
    }

    fn get_erased(&self, address: usize, compute: &dyn Fn() -> Rc<dyn Any>) -> Rc<dyn Any> {
        if STATE.get() != address {
            return compute();
        }
        let known = VALUES.with_borrow(|all| all.iter().find(|(id, _)| *id == self.0).cloned());
        if let Some((_, value)) = known {
            return value;
        }
        let value = compute();
        HAS_VALUES.set(true);
        VALUES.with_borrow_mut(|all| all.push((self.0, Rc::clone(&value))));
        value
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_belongs_to_one_cache_one_state_and_one_expansion() {
        let (cache, other, mut states) = (PerState::default(), PerState::default(), [0, 9]);
        for round in 0..2 {
            states[0] = round;
            let expansion = Expansion::of(&states[0]);
            assert_eq!(*cache.get(&states[0], || round), round);
            assert_eq!(*cache.get(&states[0], || 5), round, "the value is cached");
            assert_eq!(*cache.get(&states[1], || 6), 6);
            assert_eq!(*other.get(&states[0], || 7), 7);
            drop(expansion);
            assert_eq!(*cache.get(&states[0], || 8), 8);
        }
    }
}
