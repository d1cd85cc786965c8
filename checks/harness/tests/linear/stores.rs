//! `linearize` on what Jepsen leaves behind: folders, untidy logs, locks without tokens and hard histories.

use crate::linear::command::{Folder, STALE_READ};
use quorate::trace::Trace;

const CORRECT: &str = "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write}";

/// A log of operations without values, one after another. Each is a process, a function and an outcome.
fn sequence(operations: &[(u8, &str, &str)]) -> String {
    let mut log = String::new();
    for (process, function, outcome) in operations {
        log += &format!("{process} :invoke :{function} nil\n{process} :{outcome} :{function} nil\n");
    }
    log
}

#[test]
fn a_lock_without_tokens_is_judged_as_a_mutex() {
    let folder = Folder::new();
    let cases = [((0, "ok"), [0, 0]), ((0, "info"), [0, 0]), ((0, "fail"), [1, 1]), ((2, "ok"), [1, 0])];

    for ((process, outcome), expected) in cases {
        let log = sequence(&[(0, "acquire", "ok"), (process, "release", outcome), (1, "acquire", "ok")]);
        let codes = ["lock", "mutex"].map(|spec| folder.linearize(&log, spec, &[]).0);
        assert_eq!(codes, expected, "{log}");
    }

    let twice = sequence(&[(0, "acquire", "ok"), (1, "acquire", "ok")]);
    let (_, text) = folder.linearize(&twice, "lock", &[]);
    assert!(text.contains("judged as a mutex"), "{text}");
    assert!(text.contains("no order explains acquire → ok by process 1"), "{text}");
    assert!(text.contains("this state: held by process 0"), "{text}");

    let two_keys = twice.replacen("nil", "[1 _]", 2).replace("nil", "[2 _]").replace('_', "nil");
    assert_eq!(folder.linearize(two_keys, "lock", &[]).0, 0);

    let one_token = twice.replace("1 :ok :acquire nil", "1 :ok :acquire 7");
    assert_eq!(folder.linearize(one_token, "lock", &[]).0, 2);
}

#[test]
fn a_byte_that_is_not_utf_8_matters_only_in_a_field_that_is_used() {
    let code =
        |line: &[u8]| Folder::new().linearize([line, STALE_READ.as_bytes()].concat(), "register", &[]).0;

    assert_eq!(code(b"WARN caf\xe9 is down\n"), 1);
    assert_eq!(code(b":nemesis :info :start \"caf\xe9\"\n"), 1);
    assert_eq!(code(b"7 :invoke :write 3\n7 :fail :write 3 caf\xe9\n"), 1);
    assert_eq!(code(b"7 :invoke :write \"caf\xe9\"\n"), 2);
}

#[test]
fn histories_of_the_same_name_keep_their_own_traces() {
    let folder = Folder::new();
    let files = ["a/history.edn", "b/history.edn"].map(|name| folder.write(name, STALE_READ));
    let check_both = || {
        files.each_ref().map(|file| {
            let (_, text) = folder.check(file, "register", &[]);
            folder.path(text.split_whitespace().last().unwrap())
        })
    };

    let traces = check_both();
    for (file, trace) in files.iter().zip(&traces) {
        assert_eq!(Trace::load(trace).unwrap().source, file.to_str().unwrap());
    }
    assert_eq!(check_both(), traces, "a repeated check replaces its own trace");
}

#[test]
fn a_read_of_a_failed_write_is_named() {
    let read = "1 :invoke :read nil\n1 :ok :read 7\n";
    let others = "2 :invoke :write 1\n2 :ok :write 1\n".repeat(30);
    let read_first = format!("0 :invoke :write 7\n{read}{others}0 :fail :write 7");
    let failure_first = format!("0 :invoke :write 7\n0 :fail :write 7\n{others}{read}");

    for log in [read_first, failure_first] {
        let (code, text) = Folder::new().linearize(log, "register", &[]);
        let verdict = text.lines().nth(1).unwrap();

        assert_eq!(code, 1);
        assert!(verdict.contains("read → 7 by process 1"), "{text}");
        assert!(text.contains("write 7 → failed by process 0"), "{text}");
    }
}

#[test]
fn a_folder_of_a_store_stands_for_its_latest_run() {
    let folder = Folder::new();
    folder.write("store/zk/20260104T100000.000Z/jepsen.log", STALE_READ);
    folder.write("store/etcd/20260103T100000.000Z/history.txt", STALE_READ);
    folder.write("store/etcd/20260105T100000.000Z/history.edn", CORRECT);
    folder.write("store/etcd/20260105T100000.000Z/jepsen.log", "not read");
    folder.write("other/notes.txt", "");
    let code = |name: &str| folder.check(&folder.path(name), "register", &[]).0;

    assert_eq!(["store", "store/etcd"].map(code), [0, 0]);
    assert_eq!(["store/zk", "store/etcd/20260103T100000.000Z"].map(code), [1, 1]);
    assert_eq!(code("other"), 2);

    folder.write("store/latest/history.txt", STALE_READ);
    assert_eq!(code("store"), 1);
}

#[cfg(unix)]
#[test]
fn a_pipe_is_read() {
    use std::io::Write;
    use std::os::fd::AsRawFd;

    let (reader, mut writer) = std::io::pipe().unwrap();
    writer.write_all(STALE_READ.as_bytes()).unwrap();
    drop(writer);

    let path = format!("/dev/fd/{}", reader.as_raw_fd());
    let (code, text) = Folder::new().check(path.as_ref(), "register", &[]);
    assert_eq!(code, 1, "{text}");
}

/// A history of 100 clients that is refuted only after trying every subset of their concurrent updates.
fn hard_history(update: &str, query: &str) -> String {
    let mut log = String::new();
    for kind in ["invoke", "ok"] {
        for process in 0..100 {
            log += &format!("{process} :{kind} :{update} {}\n", process / 2);
        }
    }
    for value in (0..50).chain([0, 0]) {
        log += &format!("0 :invoke :{query} nil\n0 :ok :{query} {value}\n");
    }
    log
}

#[test]
fn a_hundred_clients_give_unknown_within_the_memory_budget() {
    for (spec, update, query) in [("register", "write", "read"), ("queue", "enqueue", "dequeue")] {
        let log = hard_history(update, query);
        let allocated = allocation_counter::measure(|| {
            let (code, text) = Folder::new().linearize(&log, spec, &["--memory", "0.008"]);

            assert_eq!(code, 3, "{text}");
            assert!(text.contains("Unknown: the memory budget ran out"), "{text}");
            assert!(text.contains("8.00 MB; `--memory` raises it"), "{text}");
        });

        let peak = allocated.bytes_max;
        assert!((2_000_000..8_000_000).contains(&peak), "{spec} needed {peak} bytes");
    }
}

#[test]
fn every_literal_of_clojure_may_be_in_an_ignored_field() {
    let folder = Folder::new();
    let literals =
        r#"[12N -1.5M 99999999999999999999 ##Inf ##-Inf ##NaN "\f\b\u00e9\ud83d\ude00\\" a1N] ; ""#;
    for (value, code) in [(literals, 0), ("12NN", 2), (r#""\q""#, 2)] {
        let history = CORRECT.replace(":f ", &format!(":extra {value}\n:f "));
        assert_eq!(folder.linearize(history, "register", &[]).0, code, "{value}");
    }
}

#[test]
fn such_literals_are_compared_exactly_or_refused() {
    let folder = Folder::new();
    let cases = [
        ("12N", "12", 0),
        ("99999999999999999999N", "99999999999999999998N", 1),
        (r#""\u00e9\u0022\t""#, r#""é\"\t""#, 0),
        (r#""12N""#, r#""12""#, 1),
        ("0.1M", "0.1", 2),
    ];

    for (written, read, code) in cases {
        let history = CORRECT.replace('1', written)
            + &format!(
                "{{:process 0 :type :invoke :f :read}} {{:process 0 :type :ok :f :read :value {read}}}"
            );
        assert_eq!(folder.linearize(history, "register", &[]).0, code, "{written}");
    }
}
