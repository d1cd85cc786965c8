//! Fuzzes the reader of JKS stores. Each input gets a valid checksum, so that its entries are read.

#![no_main]

use quorate_auth::store;
use quorate_fuzz::{STORE_PASSWORD, decoder_limit, within_memory, write_seeds};

const SEED: &[u8] = include_bytes!("../../seeds/store.jks");

fn opens(contents: &[u8]) -> bool {
    let password: Vec<u8> = STORE_PASSWORD.encode_utf16().flat_map(u16::to_be_bytes).collect();
    let checksum = sha1_smol::Sha1::from([&password, &b"Mighty Aphrodite"[..], contents].concat()).digest();

    let bytes = [contents, &checksum.bytes()].concat();
    within_memory(decoder_limit(&bytes), || store::open(&bytes, STORE_PASSWORD).is_ok())
}

fn seeds() -> Vec<Vec<u8>> {
    let contents = &SEED[..SEED.len() - sha1_smol::DIGEST_LENGTH];
    assert!(opens(contents), "the seed is valid");
    vec![contents.into()]
}

libfuzzer_sys::fuzz_target!(init: write_seeds(seeds()), |input: &[u8]| {
    opens(input);
});
