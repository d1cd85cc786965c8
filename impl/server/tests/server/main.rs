//! Tests of `quorated` as real processes on loopback. They reserve ports and observe processes in ways that only Linux has.
#![cfg(target_os = "linux")]

mod access;
mod admin;
mod backup;
mod chaos;
mod config;
mod consul;
mod deploy;
mod disk_faults;
mod environment;
mod forgetting;
mod founding;
mod health;
mod hosts;
mod import;
mod lock;
mod members;
mod metrics;
mod network;
mod nginx;
mod own_certificates;
mod peers;
mod proxy;
mod quota;
mod recovery;
mod reference;
mod replication;
mod rounded_indexes;
mod secured;
mod single;
mod slow;
mod storage;
mod stress;
mod tls;
mod tokens;
mod zookeeper;
