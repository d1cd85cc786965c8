//! Compares the linearizability checker with known histories, with all permutations, and with another checker.

mod brute;
mod conclusions;
mod files;
mod literature;
mod objects;
mod random;
