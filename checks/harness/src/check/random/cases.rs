//! The values that proptest draws, from each of which a check may build a model of its own.

use proptest::strategy::{Just, SBoxedStrategy, Strategy};
use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

/// A value of the user's strategy. Its type is erased, so that proptest's runner is compiled once.
pub(super) type Case = Arc<dyn AnyCase>;

pub(super) trait AnyCase: Any + Debug {}

impl<T: Any + Debug> AnyCase for T {}

/// Builds something from a case.
pub(super) type FromCase<T> = Box<dyn Fn(&Case) -> T + Send + Sync>;

pub(super) fn erased(
    strategy: impl Strategy<Value: AnyCase> + Send + Sync + 'static,
) -> SBoxedStrategy<Case> {
    strategy.prop_map(|value| -> Case { Arc::new(value) }).sboxed()
}

/// The strategy of a check whose model is fixed. It uses no random numbers.
pub(super) fn nothing() -> SBoxedStrategy<Case> {
    erased(Just(()))
}

/// # Panics
/// If the strategy draws values of another type.
pub(super) fn typed<T: Any>(case: &Case) -> &T {
    let any: &dyn Any = &**case;
    let expected = std::any::type_name::<T>();
    any.downcast_ref().unwrap_or_else(|| panic!("expected a case of the type {expected}, got {case:?}"))
}
