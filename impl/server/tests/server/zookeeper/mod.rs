//! The port for ZooKeeper clients.

mod cases;
mod differential;
pub(crate) mod installed;
mod limits;
mod stock;
mod words;
