//! The environment variables that choose the seed and the size of a test.

/// A fresh seed, or `QUORATE_SEED`. It is printed.
pub(crate) fn seed() -> u64 {
    let seed = std::env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    seed
}

pub(crate) fn seeded() -> fastrand::Rng {
    fastrand::Rng::with_seed(seed())
}

pub(crate) fn is_full_tier() -> bool {
    std::env::var("QUORATE_TIER").is_ok_and(|tier| tier != "quick")
}
