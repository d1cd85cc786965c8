//! Tests of the log records, and of ZooKeeper's codec.

mod garbled;
mod zookeeper;
mod zookeeper_operations;
