//! Compares the linearizability checker with known histories, with all permutations, and with another checker.

mod brute;
mod command;
mod conclusions;
mod damaged;
mod doubts;
mod files;
mod formats;
mod literature;
mod objects;
mod processes;
mod random;
mod recorded;
mod stores;
mod timeline;
mod workload;
