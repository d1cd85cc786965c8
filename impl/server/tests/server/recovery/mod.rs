//! Ordinary events that must not stop a sound cluster, and the way back when no majority is sound.

mod choice;
mod clones;
mod command;
mod full_disks;
mod interrupted;
mod replacement;
mod surroundings;
mod tokens;
