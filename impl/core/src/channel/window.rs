//! A closable semaphore, which limits the number of requests in flight.

use super::{SubmitError, UNPOISONED, lock};
use crate::sync::{Arc, Condvar, Defect, Mutex, is_planted};

/// A semaphore that limits the number of requests in flight. Clones share the same permits.
#[derive(Clone, Debug)]
pub struct Window {
    semaphore: Arc<Semaphore>,
}

#[derive(Debug)]
struct Semaphore {
    /// Permits left; `None` once closed.
    left: Mutex<Option<usize>>,
    returned: Condvar,
}

/// The right to have one request in flight. Dropping it returns it to the window.
#[derive(Debug)]
pub struct Permit {
    window: Window,
}

impl Window {
    /// Creates a window with this many permits.
    pub fn new(permits: usize) -> Self {
        let semaphore = Semaphore { left: Mutex::new(Some(permits)), returned: Condvar::new() };
        Window { semaphore: Arc::new(semaphore) }
    }

    /// Takes a permit if there is one.
    ///
    /// # Errors
    /// [`SubmitError::Full`] if no permit is free, [`SubmitError::Closed`] after [`Window::close`].
    pub fn try_acquire(&self) -> Result<Permit, SubmitError> {
        let mut left = lock(&self.semaphore.left);
        let permits = left.as_mut().ok_or(SubmitError::Closed)?;
        *permits = permits.checked_sub(1).ok_or(SubmitError::Full)?;
        Ok(Permit { window: self.clone() })
    }

    /// Takes a permit, and blocks until one is free.
    ///
    /// # Errors
    /// [`SubmitError::Closed`] after [`Window::close`].
    pub fn acquire(&self) -> Result<Permit, SubmitError> {
        let mut left = lock(&self.semaphore.left);
        loop {
            match left.as_mut() {
                None => return Err(SubmitError::Closed),
                Some(0) => left = self.semaphore.returned.wait(left).expect(UNPOISONED),
                Some(permits) => {
                    *permits -= 1;
                    return Ok(Permit { window: self.clone() });
                }
            }
        }
    }

    /// Closes the window. Every waiting or later attempt to take a permit fails with [`SubmitError::Closed`].
    pub fn close(&self) {
        *lock(&self.semaphore.left) = None;
        self.semaphore.returned.notify_all();
    }

    /// Permits left; `None` once closed.
    pub fn left(&self) -> Option<usize> {
        *lock(&self.semaphore.left)
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let semaphore = &self.window.semaphore;
        if let Some(permits) = lock(&semaphore.left).as_mut() {
            *permits += if is_planted(Defect::ReleasesTwice) { 2 } else { 1 };
        }
        if !is_planted(Defect::PermitWakesNobody) {
            semaphore.returned.notify_one();
        }
    }
}
