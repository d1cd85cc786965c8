//! Tests of `quorated` as real processes on loopback. They reserve ports and observe processes in ways that only Linux has.
#![cfg(target_os = "linux")]

mod admin;
mod backup;
mod chaos;
mod client;
mod cluster;
mod config;
mod consul;
mod first_release;
mod import;
mod ledger;
mod members;
mod operator;
mod peers;
mod proxy;
mod reference;
mod replication;
mod rest;
mod single;
mod storage;
mod tls;
mod zookeeper;
