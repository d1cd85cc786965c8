//! Tests of the explorer's server and its offline page.

mod browser;

mod drive;
mod failures;
mod live;
mod lock;
mod overview;
mod places;
mod requests;
pub(crate) mod steps;
mod stored;
