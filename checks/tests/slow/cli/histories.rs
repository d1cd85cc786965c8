//! `linearize` as a process, with standard input and a limit on its memory.

use super::quorate::Folder;
use std::process::Command;

/// 100 clients write at once, and reads then see every value. Refuting that means trying each subset of the writes.
const SCRIPT: &str = r#"
ulimit -d 250000
{
    for client in $(seq 0 99); do echo "$client :invoke :write $((client / 2))"; done
    for client in $(seq 0 99); do echo "$client :ok :write nil"; done
    for value in $(seq 0 49); do echo "0 :invoke :read nil"; echo "0 :ok :read $value"; done
} | "$0" linearize - --spec register
"#;

#[test]
fn a_hundred_clients_under_a_limit_of_256_mb_give_unknown() {
    let folder = Folder::new();
    let output = Command::new("sh")
        .args(["-c", SCRIPT, env!("CARGO_BIN_EXE_quorate-under-test")])
        .current_dir(folder.path("."))
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);

    assert_eq!(output.status.code(), Some(3), "{output:?}");
    assert!(text.contains("The memory budget is 128.00 MB"), "{text}");
}
