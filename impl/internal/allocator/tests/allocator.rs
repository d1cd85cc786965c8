//! The allocator under a limit on memory. The test starts copies of its own program.

#![cfg(target_os = "linux")]

use quorate_allocator as _;
use std::process::Command;
use std::{env, hint};

const IS_COPY: &str = "QUORATE_LIMITED_COPY";

#[test]
fn a_limited_process_can_allocate_and_free_without_end() {
    if env::var_os(IS_COPY).is_some() {
        for _ in 0..5_000 {
            hint::black_box(Vec::<u8>::with_capacity(2 << 20));
        }
        return;
    }

    for limit in ["-d 40000", "-v 100000"] {
        let mut copy = Command::new("sh");
        copy.args(["-c", &format!("ulimit {limit} && exec \"$0\" --test-threads 1")]);
        copy.arg(env::current_exe().unwrap()).env(IS_COPY, "1").env("RUST_BACKTRACE", "0");

        let output = copy.output().unwrap();
        assert!(output.status.success(), "ulimit {limit}: {}", String::from_utf8_lossy(&output.stderr));
    }
}
