//! Shared code of the benchmarks in `benches/`, `engine/` and `network/`, which compare Quorate with other
//! projects in the same run.

pub mod applied;
pub mod clock;
mod measured;
pub mod node;
pub mod ours;
pub mod overview;
pub mod picks;
pub mod rounding;
pub mod shipped;
pub mod trio;
