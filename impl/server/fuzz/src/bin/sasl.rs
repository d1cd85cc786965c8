//! Fuzzes the parser of DIGEST-MD5 responses. No variation of a valid one may pass for another user, or with another nonce.

#![no_main]

use quorate_auth::digest_md5::Challenge;
use quorate_fuzz::{decoder_limit, within_memory, write_seeds};

const NONCE: [u8; 16] = [0; 16];
const VALID: &str = r#"charset=utf-8,username="al\ice",realm="zk-sasl-md5",nonce="00000000000000000000000000000000",
nc=00000001,cnonce="c",digest-uri="zookeeper/zk-sasl-md5",response=f5427875bac71f4e98b4a36f66f2356a,qop=auth,authzid="bob""#;

fn user_of(response: &[u8], nonce: [u8; 16]) -> Option<String> {
    let password_of = |user: &str| ["alice", "bob"].contains(&user).then_some("right");
    Challenge::new(nonce).verify(response, password_of).ok().map(|verified| verified.user)
}

fn seeds() -> Vec<Vec<u8>> {
    assert!(user_of(VALID.as_bytes(), NONCE).is_some(), "the seed is valid");
    vec![VALID.into()]
}

fn fuzz(input: &[u8]) {
    if let Some(user) = within_memory(decoder_limit(input), || user_of(input, NONCE)) {
        assert_eq!(user, "alice");
        assert_eq!(user_of(input, [1; 16]), None);
    }
}

libfuzzer_sys::fuzz_target!(init: write_seeds(seeds()), |input: &[u8]| fuzz(input));
