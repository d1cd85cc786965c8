//! Closures inside claims.
//!
//! A claim is `Copy`, and its model need not be `'static`. So it can neither own a closure nor hold a `&'static dyn Fn`
//! that mentions the model. It holds a leaked `dyn Any` instead, with a function that knows the closure's type.

use crate::reason::Reason;
use std::any::Any;
use std::panic::AssertUnwindSafe;

/// The return type of a closure in a claim: `bool`, `Result<(), String>` or `Result<(), Reason>`.
pub trait ClosureAnswer {
    /// Whether a failure comes with a reason.
    const GIVES_REASON: bool;

    /// `Err` if the predicate does not hold, with the reason if there is one.
    fn into_result(self) -> Result<(), Option<Reason>>;
}

impl ClosureAnswer for bool {
    const GIVES_REASON: bool = false;

    fn into_result(self) -> Result<(), Option<Reason>> {
        if self { Ok(()) } else { Err(None) }
    }
}

impl<E: Into<Reason>> ClosureAnswer for Result<(), E> {
    const GIVES_REASON: bool = true;

    fn into_result(self) -> Result<(), Option<Reason>> {
        self.map_err(|reason| Some(reason.into()))
    }
}

/// A closure of any type.
pub(crate) struct Closure {
    /// A claim is a pure function, so a panic leaves nothing half changed.
    function: AssertUnwindSafe<Box<dyn Any + Send + Sync>>,
    pub(crate) gives_reason: bool,
}

impl Closure {
    pub(crate) fn leak(function: impl Any + Send + Sync, gives_reason: bool) -> &'static Closure {
        Box::leak(Box::new(Closure { function: AssertUnwindSafe(Box::new(function)), gives_reason }))
    }

    pub(crate) fn typed<F: Any>(&self) -> &F {
        self.function.downcast_ref().expect("expected the type with which the closure was stored")
    }
}
