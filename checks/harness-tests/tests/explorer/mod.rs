//! Tests of the explorer's server and its offline page.

mod browser;

mod drive;
mod lock;
mod requests;
mod stored;
