//! A seqlock: one thread publishes a status, and others read it without a lock.

use crate::sync::{Arc, AtomicU64, Defect, Ordering, fence, is_planted};
use std::marker::PhantomData;

/// A machine's status for other threads: a value of a few 64-bit words, published and read without a lock.
///
/// ```
/// use quorate_core::channel::Status;
///
/// /// A registry's applied index, and its number of services.
/// #[derive(Clone, Copy, PartialEq, Debug)]
/// struct Registry {
///     applied: u64,
///     services: u32,
/// }
///
/// impl Status for Registry {
///     type Words = [u64; 2];
///
///     fn to_words(self) -> [u64; 2] {
///         [self.applied, self.services.into()]
///     }
///
///     fn from_words([applied, services]: [u64; 2]) -> Self {
///         Registry { applied, services: services as u32 }
///     }
/// }
///
/// let status = Registry { applied: 7, services: 3 };
/// assert_eq!(Registry::from_words(status.to_words()), status);
/// ```
pub trait Status: Copy {
    /// `[u64; N]`, for at most 32 words.
    type Words: Default + AsRef<[u64]> + AsMut<[u64]>;

    /// Encodes this status as words.
    fn to_words(self) -> Self::Words;

    /// Decodes a status. `words` always come from [`Status::to_words`].
    fn from_words(words: Self::Words) -> Self;
}

/// A double-buffered seqlock. The parity of the version selects the buffer that readers use. The publisher writes
/// to the other buffer, and then increments the version. A reader retries if the version changed during its read.
#[derive(Debug)]
struct Seqlock {
    version: AtomicU64,
    buffers: [Box<[AtomicU64]>; 2],
}

/// The seqlock's writer. It cannot be cloned, so only one thread changes the version.
#[derive(Debug)]
pub struct Publisher<S> {
    seqlock: Arc<Seqlock>,
    version: u64,
    of: PhantomData<S>,
}

/// Reads the newest status, without a lock. All clones read the same seqlock.
#[derive(Debug)]
pub struct Reader<S> {
    seqlock: Arc<Seqlock>,
    of: PhantomData<S>,
}

/// Creates a seqlock with the initial `status`, and returns its publisher and a reader.
///
/// # Panics
/// If [`Status::Words`] is not an array. The default of a `Vec` is empty, so it could hold no status.
pub fn seqlock<S: Status>(status: S) -> (Publisher<S>, Reader<S>) {
    let buffer = |words: S::Words| words.as_ref().iter().map(|word| AtomicU64::new(*word)).collect();
    let buffers: [Box<[AtomicU64]>; 2] = [buffer(status.to_words()), buffer(S::Words::default())];
    assert_eq!(buffers[0].len(), buffers[1].len(), "`Status::Words` must be a fixed-size array");
    let seqlock = Arc::new(Seqlock { version: AtomicU64::new(0), buffers });
    (
        Publisher { seqlock: Arc::clone(&seqlock), version: 0, of: PhantomData },
        Reader { seqlock, of: PhantomData },
    )
}

impl<S: Status> Publisher<S> {
    /// Replaces the status that readers see.
    pub fn publish(&mut self, status: S) {
        self.version += 1;
        // With this fence, a reader that sees any word of the new status also sees the previous version
        // increment. So a reader that is still reading this buffer retries.
        fence(Ordering::Release);
        let buffer = &self.seqlock.buffers[(self.version % 2) as usize];
        for (word, value) in buffer.iter().zip(status.to_words().as_ref()) {
            word.store(*value, Ordering::Relaxed);
        }

        let release = if is_planted(Defect::RelaxedPublish) { Ordering::Relaxed } else { Ordering::Release };
        self.seqlock.version.store(self.version, release);
    }
}

impl<S> Clone for Reader<S> {
    fn clone(&self) -> Self {
        Reader { seqlock: Arc::clone(&self.seqlock), of: PhantomData }
    }
}

impl<S: Status> Reader<S> {
    /// The newest status. The result is never torn.
    pub fn read(&self) -> S {
        let acquire = if is_planted(Defect::RelaxedRead) { Ordering::Relaxed } else { Ordering::Acquire };
        loop {
            let version = self.seqlock.version.load(acquire);
            let mut words = S::Words::default();
            for (value, word) in words.as_mut().iter_mut().zip(&self.seqlock.buffers[(version % 2) as usize])
            {
                *value = word.load(Ordering::Relaxed);
            }
            fence(Ordering::Acquire);
            if self.seqlock.version.load(Ordering::Relaxed) == version {
                return S::from_words(words);
            }
        }
    }
}
