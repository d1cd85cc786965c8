//! The port for ZooKeeper clients.

mod cases;
mod differential;
pub(crate) mod installed;
mod limits;
mod monitoring;
mod read_only;
mod reconfig;
pub(crate) mod stock;
mod version_3_9;
mod words;
