//! Property tests of the shipped lock client: several clients use superseded front ends, on a faulty network.

#![allow(deprecated, reason = "the servers are superseded code")]

mod clients;
mod cluster;
