//! Fuzzes the parser of JVM flags. The properties that it finds must read back the same.

#![no_main]

use quorate_auth::jvm::system_properties;
use quorate_fuzz::write_seeds;

const SEED: &str = "-Xmx1g -Djute.maxbuffer=0x10\n-Dflag -Da=b=c -Da='d e'";

fn fuzz(input: &[u8]) {
    let flags = String::from_utf8_lossy(input);
    let properties = system_properties(&flags);

    let written: Vec<String> = properties.iter().map(|(name, value)| format!("-D{name}={value}")).collect();
    assert_eq!(system_properties(&written.join(" ")), properties);
}

libfuzzer_sys::fuzz_target!(init: write_seeds(vec![SEED.into()]), |input: &[u8]| fuzz(input));
