//! The explorer's page works without this program, so it has a trace reader of its own. The two must agree.

use std::{path::Path, process::Command};

#[test]
fn the_page_and_the_terminal_read_random_traces_of_other_tools_alike() {
    let explorer = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../explorer");
    if Command::new("node").arg("--version").output().is_err() || !explorer.join("node_modules").exists() {
        quorate_skip::skip("node or `npm ci --prefix checks/explorer`");
        return;
    }
    let mut node = Command::new("node");
    node.args(["test/run.mjs", "terminal"])
        .current_dir(explorer)
        .env("QUORATE", env!("CARGO_BIN_EXE_quorate-under-test"));
    let output = node.output().unwrap();
    print!("{}", String::from_utf8_lossy(&output.stdout));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
