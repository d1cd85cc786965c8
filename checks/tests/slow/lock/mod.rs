//! The tests of the lock service: lockstep, and the papers' obligations.

mod lockstep;
mod paper;
