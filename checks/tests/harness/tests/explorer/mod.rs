//! Tests of the explorer's server and its offline page.

mod browser;

mod drive;
mod live;
mod lock;
mod overview;
mod requests;
mod steps;
mod stored;
