//! A drawn server that stores one value, and a client that tolerates errors.

use crate::programs::{SECOND, call_once, pause, serve};
use crate::raw::listed;
use fastrand::Rng;
use quorate_tokio::{Setup, folder};
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use tokio::time::timeout;

const VALUE: u8 = 7;
const READ: u8 = 0;

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Design {
    /// It rewrites its file, and cannot start with an empty one.
    InPlace,
    NeverSyncs,
    ForgetsDirectory,
    /// It keeps each version in a file, and takes the first that is listed for the newest.
    TrustsListing,
    Correct,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Place {
    OwnFolder,
    OwnTemporaryFolder,
    Tempdir,
    ClientsFolder,
    /// A directory that the server creates in a tempdir.
    Subdirectory,
}

/// The choices that must not matter.
#[derive(Clone, Copy, Debug)]
pub(super) struct Manner {
    place: Place,
    exits: bool,
    lists_by_number: bool,
}

/// The faults that the program itself has noticed in some run.
#[derive(Default)]
pub(super) struct Noticed {
    pub(super) restart: AtomicBool,
    pub(super) reset: AtomicBool,
}

impl Design {
    pub(super) fn draw(random: &mut Rng) -> Design {
        use Design::*;
        random.choice([InPlace, NeverSyncs, ForgetsDirectory, TrustsListing, Correct]).unwrap()
    }
}

impl Manner {
    pub(super) fn draw(random: &mut Rng) -> Manner {
        use Place::*;
        let place =
            random.choice([OwnFolder, OwnTemporaryFolder, Tempdir, ClientsFolder, Subdirectory]).unwrap();
        Manner { place, exits: random.bool(), lists_by_number: random.bool() }
    }
}

fn sync(path: &Path) {
    File::open(path).unwrap().sync_all().unwrap();
}

struct Store {
    design: Design,
    manner: Manner,
    directory: PathBuf,
}

impl Store {
    fn open(design: Design, manner: Manner, tempdir: &Path) -> Store {
        let directory = match manner.place {
            Place::OwnFolder => folder("db"),
            Place::OwnTemporaryFolder => std::env::temp_dir(),
            Place::Tempdir => tempdir.to_owned(),
            Place::ClientsFolder => folder("app"),
            Place::Subdirectory => {
                fs::create_dir_all(tempdir.join("store")).unwrap();
                sync(tempdir);
                tempdir.join("store")
            }
        };

        if design == Design::InPlace && fs::read(directory.join("1")).is_ok_and(|state| state.is_empty()) {
            assert!(manner.exits, "cannot start");
            std::process::exit(1);
        }
        Store { design, manner, directory }
    }

    fn write(&self) {
        let path = self.directory.join("1");
        if self.design == Design::TrustsListing {
            fs::write(self.directory.join("0"), [0]).unwrap();
        }

        let is_direct = matches!(self.design, Design::InPlace | Design::NeverSyncs);
        let draft = if is_direct { path.clone() } else { self.directory.join("draft") };
        fs::write(&draft, [VALUE]).unwrap();
        if self.design != Design::NeverSyncs {
            sync(&draft);
        }
        fs::rename(draft, path).unwrap();
        if self.design != Design::ForgetsDirectory {
            sync(&self.directory);
        }
    }

    fn read(&self) -> u8 {
        let mut names = if self.manner.lists_by_number {
            listed(&File::open(&self.directory).unwrap())
        } else {
            let entries = fs::read_dir(&self.directory).unwrap();
            entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
        };
        names.retain(|name| name != "draft");

        let newest = if self.design == Design::TrustsListing { names.first() } else { names.iter().max() };
        newest.and_then(|name| fs::read(self.directory.join(name)).unwrap().pop()).unwrap_or(0)
    }
}

pub(super) fn program(sim: &mut Setup, design: Design, manner: Manner, noticed: &Arc<Noticed>) {
    let tempdir = tempfile::tempdir().unwrap().keep();
    let mut has_started = false;
    let of_server = Arc::clone(noticed);
    sim.host("db", move || {
        of_server.restart.fetch_or(std::mem::replace(&mut has_started, true), Relaxed);
        let tempdir = tempdir.clone();
        async move {
            let store = Store::open(design, manner, &tempdir);
            serve(|request| {
                if request == VALUE {
                    store.write();
                    VALUE
                } else {
                    store.read()
                }
            })
            .await;
        }
    });

    let noticed = Arc::clone(noticed);
    sim.client("app", async move {
        let call = async |request| {
            let answer = timeout(SECOND, call_once(request)).await.ok()?;
            let is_reset = answer.as_ref().is_err_and(|error| error.kind() == ErrorKind::ConnectionReset);
            noticed.reset.fetch_or(is_reset, Relaxed);
            answer.ok()
        };
        if call(VALUE).await.is_some() {
            pause(2 * SECOND).await;
            assert!(call(READ).await.is_none_or(|value| value == VALUE), "a lost write");
        }
    });
}
