//! Property tests of the lock client: several clients use several servers, on a faulty network.

mod clients;
mod cluster;
