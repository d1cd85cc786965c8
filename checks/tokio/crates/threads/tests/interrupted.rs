//! Stores that do not recover from a write that was interrupted.

use crate::growth::simulation;
use crate::real::{after_a_real_kill, limit};
use acidjson::AcidJson;
use rustix::process::{Resource, Signal, getpid, kill_process};
use simple_wal::LogFile;
use std::path::Path;

fn create_log(path: &Path) {
    LogFile::open(path).unwrap();
}

/// Returns whether the log has confirmed the entry.
fn append(log: &mut LogFile, byte: u8) -> bool {
    log.write(&mut [byte; 4]).is_ok() && log.flush().is_ok()
}

fn has_entry(path: &Path, byte: u8) -> bool {
    LogFile::open(path).unwrap().iter(..).unwrap().any(|entry| entry.unwrap() == [byte; 4])
}

#[test]
fn simple_wal_loses_the_entry_after_a_failed_write() {
    let simulation = simulation(create_log, |path| {
        let mut log = LogFile::open(path).unwrap();
        append(&mut log, 1);
        let is_confirmed = append(&mut log, 2);
        drop(log);
        assert!(!is_confirmed || has_entry(path, 2), "a confirmed entry is lost");
    });
    simulation.clone().kills(1).check();
    simulation.disk_errors(1).fails_with("a confirmed entry is lost").check();
}

#[test]
#[allow(unsafe_code, reason = "ignores the signal of a file that is too large")]
fn simple_wal_loses_the_entry_after_a_real_failed_write() {
    let folder = after_a_real_kill(Signal::KILL, |path| {
        // SAFETY: this installs no handler.
        unsafe { libc::signal(libc::SIGXFSZ, libc::SIG_IGN) };
        let mut log = LogFile::open(path).unwrap();

        limit(Resource::Fsize, 12);
        assert!(!append(&mut log, 1));
        limit(Resource::Fsize, 1_000);
        assert!(append(&mut log, 2));

        drop(log);
        kill_process(getpid(), Signal::KILL).unwrap();
    });
    assert!(!has_entry(&folder.path().join("data"), 2));
}

fn opens(path: &Path) -> bool {
    AcidJson::<Vec<u8>>::open_or_else(path, Vec::new).is_ok()
}

#[test]
fn acidjson_never_opens_after_a_kill_in_its_first_open() {
    let open = |path: &Path| assert!(opens(path), "it does not open");
    simulation(|_| {}, open).kills(1).fails_with("it does not open").check();
}

#[test]
fn acidjson_never_opens_after_a_real_kill_in_its_first_open() {
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        limit(Resource::Fsize, 0);
        opens(path);
    });
    assert!(!opens(&folder.path().join("data")));
    assert!(opens(&folder.path().join("new")));
}

fn append_to_walcraft(path: &Path) {
    let log = walcraft::Wal::new(path.to_str().unwrap(), None).unwrap();
    log.append(b"entry").unwrap();
    log.flush().unwrap();
}

#[test]
fn walcraft_never_opens_after_a_kill_while_it_rewrites_its_metadata() {
    simulation(|_| {}, append_to_walcraft)
        .kills(1)
        .fails_with("Failed to deserialize metadata")
        .check();
}

#[test]
fn walcraft_never_opens_after_a_real_kill() {
    let folder = after_a_real_kill(Signal::XFSZ, |path| {
        let log = walcraft::Wal::new(path.to_str().unwrap(), None).unwrap();
        log.append(b"entry").unwrap();
        log.flush().unwrap();

        limit(Resource::Fsize, 0);
        log.flush().unwrap();
    });
    let path = folder.path().join("data");
    assert_eq!(std::fs::read(path.join("meta.toml")).unwrap(), b"");
    for _ in 0..2 {
        assert!(walcraft::Wal::new(path.to_str().unwrap(), None).is_err());
    }
}
