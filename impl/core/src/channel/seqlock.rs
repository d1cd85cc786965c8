//! A status that one thread publishes and others read without a lock.

use super::{Discipline, Sound};
use crate::sync::{Arc, AtomicU64, Ordering, fence};
use std::marker::PhantomData;

/// The status that a machine shows to every thread: a value of a few words, published and read without a lock.
///
/// ```
/// use quorate_core::channel::Status;
///
/// /// How far a registry is, and how many services it holds.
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

    /// The words that stand for this status.
    fn to_words(self) -> Self::Words;

    /// The status for which `words` stand. They come from [`Status::to_words`], always.
    fn from_words(words: Self::Words) -> Self;
}

/// Two places take turns. A status is written to the place that readers do not look at, and then the version moves
/// there. A reader whose place was taken for a newer status notices by the version and tries again.
#[derive(Debug)]
struct Board {
    version: AtomicU64,
    places: [Box<[AtomicU64]>; 2],
}

/// Shows a status to readers. There is one, so that nobody else moves the version.
#[derive(Debug)]
pub struct Publisher<S, D = Sound> {
    board: Arc<Board>,
    version: u64,
    of: PhantomData<(S, D)>,
}

/// Reads the newest status, without a lock. Clones read the same.
#[derive(Debug)]
pub struct Reader<S, D = Sound> {
    board: Arc<Board>,
    of: PhantomData<(S, D)>,
}

/// A publisher that shows `status`, and its reader.
///
/// # Panics
/// If [`Status::Words`] is no array: a list that grows has no words by default, and would show nothing.
pub fn board<S: Status, D: Discipline>(status: S) -> (Publisher<S, D>, Reader<S, D>) {
    let place = |words: S::Words| words.as_ref().iter().map(|word| AtomicU64::new(*word)).collect();
    let places: [Box<[AtomicU64]>; 2] = [place(status.to_words()), place(S::Words::default())];
    assert_eq!(places[0].len(), places[1].len(), "a status has a fixed number of words");
    let board = Arc::new(Board { version: AtomicU64::new(0), places });
    (Publisher { board: Arc::clone(&board), version: 0, of: PhantomData }, Reader { board, of: PhantomData })
}

impl<S: Status, D: Discipline> Publisher<S, D> {
    /// Shows `status` from now on.
    pub fn publish(&mut self, status: S) {
        self.version += 1;
        // A reader that sees a word of this status also sees that the version before it was published.
        fence(Ordering::Release);
        let place = &self.board.places[(self.version % 2) as usize];
        for (word, value) in place.iter().zip(status.to_words().as_ref()) {
            word.store(*value, Ordering::Relaxed);
        }
        self.board.version.store(self.version, D::PUBLISH);
    }
}

impl<S, D> Clone for Reader<S, D> {
    fn clone(&self) -> Self {
        Reader { board: Arc::clone(&self.board), of: PhantomData }
    }
}

impl<S: Status, D: Discipline> Reader<S, D> {
    /// The newest status, whole.
    pub fn read(&self) -> S {
        loop {
            let version = self.board.version.load(D::READ);
            let mut words = S::Words::default();
            for (value, word) in words.as_mut().iter_mut().zip(&self.board.places[(version % 2) as usize]) {
                *value = word.load(Ordering::Relaxed);
            }
            fence(Ordering::Acquire);
            if self.board.version.load(Ordering::Relaxed) == version {
                return S::from_words(words);
            }
        }
    }
}
