//! Fuzzes the reader of PKCS #12 stores. The seeds derive their keys in one iteration. Only one has a MAC, which stops most mutations.

#![no_main]

use quorate_auth::store;
use quorate_fuzz::{STORE_PASSWORD, decoder_limit, within_memory, write_seeds};

const SEEDS: [&[u8]; 4] = [
    include_bytes!("../../seeds/plain.p12"),
    include_bytes!("../../seeds/aes.p12"),
    include_bytes!("../../seeds/legacy.p12"),
    include_bytes!("../../seeds/mac.p12"),
];

fn opens(input: &[u8]) -> bool {
    within_memory(decoder_limit(input), || store::open(input, STORE_PASSWORD).is_ok())
}

fn seeds() -> Vec<Vec<u8>> {
    assert!(SEEDS.into_iter().all(opens), "the seeds are valid");
    SEEDS.map(Vec::from).into()
}

libfuzzer_sys::fuzz_target!(init: write_seeds(seeds()), |input: &[u8]| {
    opens(input);
});
