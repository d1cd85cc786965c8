//! Fuzzes the reader of JKS stores. Each input gets a valid checksum, so that its entries are read.

#![no_main]

use quorate_auth::store;
use quorate_fuzz::{STORE_PASSWORD, decoder_limit, within_memory, write_seeds};
use sha1::{Digest, Sha1};

const SEED: &[u8] = include_bytes!("../../seeds/store.jks");

fn opens(contents: &[u8]) -> bool {
    let password: Vec<u8> = STORE_PASSWORD.encode_utf16().flat_map(u16::to_be_bytes).collect();
    let checksum = Sha1::digest([&password, &b"Mighty Aphrodite"[..], contents].concat());

    let bytes = [contents, &checksum[..]].concat();
    within_memory(decoder_limit(&bytes), || store::open(&bytes, STORE_PASSWORD).is_ok())
}

fn seeds() -> Vec<Vec<u8>> {
    let contents = &SEED[..SEED.len() - Sha1::output_size()];
    assert!(opens(contents), "the seed is valid");
    vec![contents.into()]
}

libfuzzer_sys::fuzz_target!(init: write_seeds(seeds()), |input: &[u8]| {
    opens(input);
});
