//! The tests of load balancing: random picks, planted defects and the papers' obligations.

mod chance;
mod paper;
mod planted;
