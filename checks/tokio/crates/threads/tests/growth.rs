//! Stores that lose confirmed data in a crash while their file grows.

use crate::SECOND;
use persy::{Config, Persy};
use queue_file::QueueFile;
use quorate_tokio::{Simulation, folder};
use rustix::process::{Resource, Rlimit, Signal, getpid, kill_process, setrlimit};
use std::cell::Cell;
use std::fs::{self, File};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use tempfile::TempDir;

/// The setup calls `prepare`, and each start of the server calls `work`.
pub(crate) fn simulation(prepare: fn(&Path), work: fn(&Path)) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        let path = folder("db").join("data");
        prepare(&path);
        sim.blocking_host("db", move || work(&path));
        sim.blocking_client("clock", || sleep(3 * SECOND));
    });
    simulation.deviations(1).max_delay(SECOND / 4)
}

/// Calls `work` in a child process, which must die of `signal`. Returns the folder of its file `data`. The
/// child runs the calling test, and does not return from this function.
pub(crate) fn after_a_real_kill(signal: Signal, work: fn(&Path)) -> TempDir {
    const FILE: &str = "QUORATE_TEST_GROWING_FILE";
    if let Some(path) = std::env::var_os(FILE) {
        setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) }).unwrap();
        work(path.as_ref());
        panic!("expected to be killed");
    }

    let folder = tempfile::tempdir().unwrap();
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", std::thread::current().name().unwrap()]);
    let output = child.env(FILE, folder.path().join("data")).output().unwrap();
    assert_eq!(output.status.signal(), Some(signal.as_raw()), "{output:?}");
    folder
}

/// Leaves two entries, of which the second wraps around the end of the file.
fn fill_queue(path: &Path) {
    let mut queue = QueueFile::open(path).unwrap();
    queue.add(&[1; 1_500]).unwrap();
    queue.add(&[2; 1_500]).unwrap();
    queue.remove().unwrap();
    queue.add(&[3; 1_500]).unwrap();
}

fn zeros_in_queue(path: &Path) -> usize {
    QueueFile::open(path).unwrap().iter().flatten().filter(|byte| *byte == 0).count()
}

#[test]
fn queue_file_erases_a_confirmed_entry_in_a_kill_while_it_grows() {
    fn grow(path: &Path, erases: bool) {
        let zeros = zeros_in_queue(path);
        assert!(zeros == 0, "{zeros} bytes are erased");
        let mut queue = QueueFile::open(path).unwrap();
        queue.set_overwrite_on_remove(erases);
        queue.add(&[4; 1_500]).unwrap();
    }
    simulation(fill_queue, |path| grow(path, true)).kills(1).fails_with("448 bytes are erased").check();
    simulation(fill_queue, |path| grow(path, false)).kills(1).check();
}

#[test]
fn queue_file_erases_a_confirmed_entry_in_a_real_kill() {
    let folder = after_a_real_kill(Signal::KILL, |path| {
        fill_queue(path);
        // The queue reads the new entries twice: before it grows, and afterwards.
        let was_read = Cell::new(false);
        let entries = [[4; 1_500]].into_iter().inspect(|_| {
            if was_read.replace(true) {
                kill_process(getpid(), Signal::KILL).unwrap();
            }
        });
        QueueFile::open(path).unwrap().add_n(entries).unwrap();
    });
    assert_eq!(zeros_in_queue(&folder.path().join("data")), 448);
}

fn create_persy(path: &Path) {
    Persy::create(path).unwrap();
    let store = Persy::open(path, Config::new()).unwrap();
    let mut transaction = store.begin().unwrap();
    transaction.create_segment("rows").unwrap();
    transaction.insert("rows", b"confirmed").unwrap();
    transaction.prepare().unwrap().commit().unwrap();
}

fn commit_a_large_row(store: &Persy) {
    let mut transaction = store.begin().unwrap();
    transaction.insert("rows", &[7; 3_000]).unwrap();
    transaction.prepare().unwrap().commit().unwrap();
}

#[test]
fn persy_never_opens_after_a_power_cut_in_a_commit() {
    let simulation = simulation(create_persy, |path| {
        commit_a_large_row(&Persy::open(path, Config::new()).expect("it opens"))
    });
    simulation.clone().kills(1).check();
    simulation
        .power_cuts(1)
        .fails_with("it opens: PE(Generic(Io { from: Error { kind: UnexpectedEof")
        .check();
}

/// Lets Linux kill this process instead of executing the thread's next `fsync`.
#[allow(unsafe_code, reason = "installs a seccomp filter")]
fn die_before_the_next_sync() {
    let instruction = |code: u32, k: u32, jf: u8| libc::sock_filter { code: code as u16, jt: 0, jf, k };
    let mut filter = [
        instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0),
        instruction(libc::BPF_JMP | libc::BPF_JEQ, libc::SYS_fsync as u32, 1),
        instruction(libc::BPF_RET, libc::SECCOMP_RET_KILL_PROCESS, 0),
        instruction(libc::BPF_RET, libc::SECCOMP_RET_ALLOW, 0),
    ];
    let program = libc::sock_fprog { len: filter.len() as u16, filter: filter.as_mut_ptr() };
    // SAFETY: the program is valid, and Linux copies it.
    unsafe {
        assert_eq!(libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1_u64, 0_u64, 0_u64, 0_u64), 0);
        assert_eq!(
            libc::prctl(libc::PR_SET_SECCOMP, u64::from(libc::SECCOMP_MODE_FILTER), &raw const program),
            0
        );
    }
}

/// A test cannot cut the power, so this one cuts off the end of the file that was never synced.
#[test]
fn persy_never_opens_after_a_real_kill_that_loses_the_unsynced_end() {
    let folder = after_a_real_kill(Signal::SYS, |path| {
        create_persy(path);
        let store = Persy::open(path, Config::new()).unwrap();
        fs::copy(path, path.with_file_name("synced")).unwrap();
        die_before_the_next_sync();
        commit_a_large_row(&store);
    });

    let [path, synced, whole] = ["data", "synced", "whole"].map(|name| folder.path().join(name));
    fs::copy(&path, &whole).unwrap();
    assert!(Persy::open(whole, Config::new()).is_ok());

    File::options().write(true).open(&path).unwrap().set_len(synced.metadata().unwrap().len()).unwrap();
    for _ in 0..2 {
        let error = format!("{:?}", Persy::open(&path, Config::new()).err());
        assert!(error.contains("UnexpectedEof"), "{error}");
    }
}
