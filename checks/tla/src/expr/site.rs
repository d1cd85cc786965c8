//! [`Site`]: an expression as a place at which results are cached.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// What the cache knows of an expression.
pub(crate) struct Site {
    /// From which epoch of a thread on its results are cached.
    wake: AtomicU32,
    pub(super) inputs: OnceLock<Option<Box<Inputs>>>,
}

pub(crate) struct Inputs {
    /// Tells the expression from all others of its specification.
    pub number: usize,
    /// The variables that it reads, with or without a prime.
    pub read: Vec<usize>,
    /// The variables that it has only in the list of an `UNCHANGED`. The steps of an action do not depend on them.
    pub kept: Vec<usize>,
    /// The slots that it reads of the frames around it, each as its depth and its index.
    pub locals: Vec<(u32, usize)>,
    /// Whether it has a prime or an `UNCHANGED`, be it within `ENABLED`.
    pub has_primes: bool,
}

impl Site {
    /// A short evaluation ends in the epoch 0, and so does not pay for the analysis.
    pub(super) fn new(is_trivial: bool) -> Site {
        Site { wake: AtomicU32::new(if is_trivial { u32::MAX } else { 1 }), inputs: OnceLock::new() }
    }

    #[inline]
    pub(crate) fn is_awake(&self, epoch: u32) -> bool {
        self.wake.load(Relaxed) <= epoch
    }

    pub(crate) fn sleep_until(&self, epoch: u32) {
        self.wake.store(epoch, Relaxed);
    }
}
