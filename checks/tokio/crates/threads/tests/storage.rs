//! Storage engines under kills and power cuts.

use crate::SECOND;
use fjall::{KeyspaceCreateOptions, PersistMode};
use okaywal::{LogVoid, WriteAheadLog};
use quorate_tokio::{Simulation, folder, reached};
use redb::StorageBackend;
use redb::backends::FileBackend;
use rustix::process::{Resource, Rlimit, Signal, setrlimit};
use std::fmt::Debug;
use std::fs::File;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;
use std::thread::sleep;

fn open_fjall(path: &Path) -> fjall::Result<(fjall::Database, fjall::Keyspace)> {
    let database = fjall::Database::builder(path).open()?;
    let items = database.keyspace("items", KeyspaceCreateOptions::default)?;
    Ok((database, items))
}

fn fjall(is_created_before: bool) -> Simulation {
    let simulation = Simulation::new(move |sim| {
        let path = folder("db").join("data");
        if is_created_before {
            open_fjall(&path).unwrap();
        }
        let mut is_persisted = false;
        sim.blocking_host("db", move || {
            let (database, items) = open_fjall(&path).expect("the database opens");
            if is_persisted {
                assert!(items.contains_key("key").unwrap(), "a persisted write is lost");
                reached("recovered");
            }
            items.insert("key", "value").unwrap();
            database.persist(PersistMode::SyncAll).unwrap();
            is_persisted = true;
            sleep(SECOND);
        });
        sim.blocking_client("clock", || sleep(3 * SECOND));
    });
    simulation.deviations(1).max_delay(SECOND / 4)
}

#[test]
fn fjall_keeps_what_it_has_persisted() {
    fjall(true).kills(1).power_cuts(1).sometimes("recovered").check();
}

#[test]
fn fjall_never_opens_after_a_kill_in_its_first_open() {
    fjall(false).kills(1).fails_with("AlreadyExists").check();
}

/// Opens a new store in a child process, which Linux kills when a file would grow beyond `max_bytes`. Returns the
/// error from opening that store again. The child runs the calling test, and does not return from this function.
fn error_after_a_real_kill<T, E: Debug>(max_bytes: u64, open: fn(&Path) -> Result<T, E>) -> String {
    const FOLDER: &str = "QUORATE_TEST_STORE_FOLDER";
    if let Some(path) = std::env::var_os(FOLDER) {
        for (resource, limit) in [(Resource::Core, 0), (Resource::Fsize, max_bytes)] {
            setrlimit(resource, Rlimit { current: Some(limit), maximum: Some(limit) }).unwrap();
        }
        panic!("expected to be killed, got the error {:?}", open(path.as_ref()).err());
    }

    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("data");
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", std::thread::current().name().unwrap()]);
    let output = child.env(FOLDER, &path).current_dir(&folder).output().unwrap();
    assert_eq!(output.status.signal(), Some(Signal::XFSZ.as_raw()), "{output:?}");

    let errors =
        [(); 2].map(|()| format!("{:?}", open(&path).err().expect("expected the store not to open")));
    assert_eq!(errors[0], errors[1], "the first attempt has changed the store");
    errors[0].clone()
}

/// The process dies when it preallocates its journal.
#[test]
fn fjall_never_opens_after_a_real_kill() {
    let error = error_after_a_real_kill(512, open_fjall);
    assert!(error.contains("AlreadyExists"), "{error}");
}

fn open_okaywal(path: &Path) -> io::Result<WriteAheadLog> {
    // Each 8 KiB of a new segment take one write, and so add runs to a search.
    okaywal::Configuration::default_for(path).preallocate_bytes(4096).open(LogVoid)
}

#[test]
fn okaywal_never_opens_after_a_kill_in_its_first_open() {
    let simulation = Simulation::new(|sim| {
        sim.blocking_host("db", || drop(open_okaywal(&folder("db").join("data")).expect("it opens")));
        sim.blocking_client("clock", || sleep(3 * SECOND));
    });
    simulation.deviations(1).kills(1).fails_with("it opens").check();
}

/// The process dies when it preallocates its first segment.
#[test]
fn okaywal_never_opens_after_a_real_kill() {
    let error = error_after_a_real_kill(512, open_okaywal);
    assert!(error.contains("UnexpectedEof"), "{error}");
}

/// The process dies after it has written its settings, and before it appends their checksum.
#[test]
fn sled_never_opens_after_a_real_kill() {
    let settings = "segment_size: 524288\nuse_compression: false\nversion: 0.34\n";
    let error = error_after_a_real_kill(settings.len() as u64, |path| sled::open(path));
    assert!(error.contains("Corruption"), "{error}");
}

#[test]
fn redb_never_opens_after_a_kill_in_its_first_create() {
    let simulation = Simulation::new(|sim| {
        sim.blocking_host("db", || {
            drop(redb::Database::create(folder("db").join("data")).expect("it opens"))
        });
        sim.blocking_client("clock", || sleep(3 * SECOND));
    });
    simulation.deviations(1).kills(1).fails_with("it opens").check();
}

/// A real file, whose process dies at the first sync.
#[derive(Debug)]
struct Doomed(FileBackend);

impl StorageBackend for Doomed {
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read(offset, out)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.0.set_len(length)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.0.write(offset, data)
    }

    fn sync_data(&self) -> io::Result<()> {
        std::process::abort()
    }
}

#[test]
fn redb_never_opens_after_a_real_crash() {
    const FILE: &str = "QUORATE_TEST_REDB_FILE";
    if let Some(file) = std::env::var_os(FILE) {
        let backend = Doomed(FileBackend::new(File::create_new(file).unwrap()).unwrap());
        return drop(redb::Builder::new().create_with_backend(backend));
    }

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("data");
    let mut child = Command::new(std::env::current_exe().unwrap());
    let output =
        child.arg("redb_never_opens_after_a_real").env(FILE, &file).current_dir(&folder).output().unwrap();
    assert!(output.status.signal().is_some(), "{output:?}");
    assert!(redb::Database::create(&file).is_err());
}
