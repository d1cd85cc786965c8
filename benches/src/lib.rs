//! Measurements of cost, compared with other projects in the same run: see `benches/` and `src/bin/`.

pub mod applied;
pub mod clock;
pub mod ours;
pub mod picks;
pub mod trio;
