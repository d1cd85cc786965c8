//! Fuzzes the parser of JAAS files. An input is parsed as a file, and must also survive as a quoted password.

#![no_main]

use quorate_auth::jaas;
use quorate_fuzz::{decoder_limit, within_memory, write_seeds};
use std::collections::BTreeMap;

const SEED: &str = r#"// Users
Client { a.Module optional debug=true; }; /* and */
Server { b.Module required user_a="x\"\101\n" "user_b"='${known}${/}'; c.Module sufficient; };"#;

fn fuzz(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let parse = |text: &str| jaas::section(text, "Server", &BTreeMap::from([("known", "value")]));
    let _ = within_memory(decoder_limit(input), || parse(&text));

    let password = text.replace(['\n', '\r', '$'], "");
    let escaped = password.replace('\\', r"\\").replace('"', r#"\""#);
    let modules =
        parse(&format!("Server {{ m required user_a=\"{escaped}\"; }};")).expect("the file is valid");
    assert_eq!(modules[0].options["user_a"], password);
}

libfuzzer_sys::fuzz_target!(init: write_seeds(vec![SEED.into()]), |input: &[u8]| fuzz(input));
