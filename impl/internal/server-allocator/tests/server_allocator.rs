//! The allocator of the server, which this program uses too.

use quorate_server_allocator as _;

#[test]
fn a_block_keeps_its_bytes_while_it_grows_and_shrinks_across_the_bound() {
    let bytes = Vec::from_iter(1..=u8::MAX);
    for before in 1..bytes.len() {
        for after in 1..bytes.len() {
            let mut block = bytes[..before].to_vec();
            block.truncate(after);
            block.shrink_to_fit();
            block.reserve_exact(after - block.len());

            assert_eq!(block.capacity(), after);
            assert_eq!(block, bytes[..before.min(after)]);
            assert!(vec![0_u8; after].iter().all(|byte| *byte == 0));
        }
    }
}

/// The test starts copies of its own program. Huge pages are off exactly if mimalloc is in use.
#[cfg(target_os = "linux")]
#[test]
fn huge_pages_are_off_until_restored_and_a_limited_process_is_left_alone() {
    use std::{env, fs, process::Command};
    const INHERITED: &str = "QUORATE_INHERITED_HUGE_PAGES";

    let has_huge_pages = || fs::read_to_string("/proc/self/status").unwrap().contains("THP_enabled:\t1");
    if let Ok(inherited) = env::var(INHERITED) {
        assert_eq!(has_huge_pages().to_string(), inherited);
        return;
    }

    let limits = Command::new("sh").args(["-c", "ulimit -d; ulimit -v"]).output().unwrap();
    let is_limited = limits.stdout != b"unlimited\nunlimited\n";
    assert!(is_limited || !has_huge_pages());
    quorate_server_allocator::restore_huge_pages();

    for limit in ["-d 40000", "-v 100000"] {
        let mut copy = Command::new("sh");
        copy.args(["-c", &format!("ulimit {limit} && exec \"$0\" --test-threads 1")]);
        copy.arg(env::current_exe().unwrap()).env(INHERITED, has_huge_pages().to_string());

        let output = copy.output().unwrap();
        assert!(output.status.success(), "ulimit {limit}: {}", String::from_utf8_lossy(&output.stdout));
    }
}
