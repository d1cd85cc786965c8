//! The node machine, in scripted clusters.

mod admission;
mod cluster;
mod disk;
mod garbage;
mod leader;
mod leases;
mod order;
mod seed;
mod sessions;
