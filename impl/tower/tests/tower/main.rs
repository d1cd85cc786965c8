//! Tests of the balancer through its public interface.

mod balance;
mod consul;
mod defaults;
mod servers;
mod sick;
mod threads;

/// Seeds the picks of this thread, and prints the seed. `QUORATE_SEED` repeats a run.
fn seed_picks() {
    let seed = std::env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    fastrand::seed(seed);
}
