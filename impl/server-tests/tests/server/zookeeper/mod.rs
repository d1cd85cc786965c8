//! The port for ZooKeeper clients.

mod cases;
mod differential;
pub(crate) mod installed;
mod limits;
mod read_only;
mod reconfig;
mod stock;
mod words;
