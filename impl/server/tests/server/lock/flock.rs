//! The same scripts under `flock` and under `quorated lock`. Each has `$LOCK` in place of either, and writes its findings to `out`.

use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::cluster::{Cluster, program, wait_for, wait_until};
use quorate_skip::require;
use std::fs;
use std::io::Write;
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

/// Each script, with its output.
const PLAIN: [(&str, &str); 12] = [
    ("$LOCK sh -c 'exit 7'; echo $?", "7"),
    ("$LOCK sh -c 'kill -s TERM $$'; echo $?", "143"),
    ("$LOCK sh -c 'kill -s PIPE $$'; echo $?", "141"),
    ("$LOCK printf '[%s]' '' 'a b' --help '*'", "[][a b][--help][*]"),
    ("echo in | $LOCK cat", "in"),
    ("$LOCK sh -c 'echo third >&3' 3>&1", "third"),
    ("umask 027; A=b $LOCK sh -c 'echo $A $(umask)'", "b 0027"),
    ("trap '' HUP; $LOCK sh -c 'kill -s HUP $$; echo alive'", "alive"),
    ("$LOCK grep -c 'SigBlk:.0*$' /proc/self/status", "1"),
    ("echo 'echo $1' > bare; chmod +x bare; $LOCK ./bare a; PATH=$PWD:$PATH $LOCK bare b", "a\nb"),
    ("$LOCK bash -c 'exec > >(sleep 0.2; tee log >&2); echo last'; $LOCK cat log", "last"),
    ("$LOCK sh -c '(sleep 0.2; echo child) &'; $LOCK echo next", "child\nnext"),
];

/// Each script, the keys that are typed once it has created the files `0`, `1` and so on, and its output.
const IN_TERMINAL: [(&str, &[&str], &str); 8] = [
    ("$LOCK sh -c ':>0; read a; echo $a'; :>1; read b; echo $b", &["in\n", "back\n"], "in\nback"),
    ("$LOCK sh -c 'exec </dev/tty; stty -echo; :>0; head -1; stty echo' </dev/null", &["secret\n"], "secret"),
    ("$LOCK sh -c 'test -t 0; echo $?'", &[], "0"),
    ("echo before; $LOCK sh -c ':>0; exec sleep 900'; echo after", &["\x03"], "before"),
    ("$LOCK sh -c ':>0; read a; echo $a; :>1; exec cat'; echo after", &["in\n", "\x03"], "in"),
    ("$LOCK sh -c ':>0; read a; :>1; read b; echo $a $b'", &["a\n", "\x1ab\n"], "a b"),
    ("$LOCK sh -c ':>0; cat'; echo $?", &["a\n\x04"], "a\n0"),
    (
        "set -m; $LOCK sh -c ':>0; head -1; until [ -e end ]; do sleep 0.05; done' | \
         sh -c 'head -1; :>1; head -1 /dev/tty; :>end'",
        &["job\n", "pager\n"],
        "job\npager",
    ),
];

/// Killing `script` hangs up its terminal, which ends the processes in it.
struct KillOnDrop(Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn output(runner: &[&str], lock: &str, script: &str, keys: &[&str]) -> String {
    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join("case"), format!("exec >out\n{script}\n")).unwrap();

    // A shell starts its background jobs with SIGINT ignored, and this test may be one.
    let mut command = Command::new("env");
    command.arg("--default-signal").args(runner).current_dir(&dir).env("LOCK", lock).env("SHELL", "/bin/sh");
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    let KillOnDrop(child) = &mut KillOnDrop(command.spawn().unwrap());

    for (index, text) in keys.iter().enumerate() {
        wait_until(&format!("prompt {index} of {script} under {lock}"), || {
            dir.path().join(index.to_string()).exists()
        });
        child.stdin.as_mut().unwrap().write_all(text.as_bytes()).unwrap();
    }
    wait_for(&format!("the end of {script} under {lock}"), || child.try_wait().unwrap());
    fs::read_to_string(dir.path().join("out")).unwrap().trim_end().to_owned()
}

fn compare(runner: &[&str], cases: &[(&str, &[&str], &str)]) {
    let has_tools = ["flock", "script", "bash"]
        .iter()
        .all(|tool| succeeds("env", &["--default-signal", tool, "--version"]));
    if !require(has_tools, "util-linux") {
        return;
    }

    let cluster = Cluster::start(1);
    let ours = format!("{} lock /job --servers {} --", program(), cluster[0].zk_addr());
    for (script, keys, expected) in cases {
        for lock in ["flock file", &ours] {
            assert_eq!(output(runner, lock, script, keys), *expected, "{script} under {lock}");
        }
    }
}

#[test]
fn commands_behave_as_under_flock() {
    compare(&["bash", "case"], &PLAIN.map(|(script, expected)| (script, &[][..], expected)));
}

#[test]
fn commands_in_a_terminal_behave_as_under_flock() {
    compare(&["script", "-qc", "exec bash case", "/dev/null"], &IN_TERMINAL);
}
