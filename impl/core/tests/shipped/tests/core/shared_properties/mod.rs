//! Property tests of the modules that the cores share. The standard library's collections are the reference models.
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` sets the number of cases of each test.

mod batch;
mod pages;
