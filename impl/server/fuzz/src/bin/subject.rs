//! Fuzzes the reader of a certificate's subject.

#![no_main]

use quorate_auth::x509;
use quorate_fuzz::{decoder_limit, within_memory, write_seeds};

const SEED: &[u8] = include_bytes!("../../seeds/certificate.der");

fn fuzz(input: &[u8]) {
    if let Some(subject) = within_memory(decoder_limit(input), || x509::subject(input)) {
        assert!(!subject.contains('\0'), "a control character is not escaped in {subject:?}");
    }
}

libfuzzer_sys::fuzz_target!(init: write_seeds(vec![SEED.into()]), |input: &[u8]| fuzz(input));
