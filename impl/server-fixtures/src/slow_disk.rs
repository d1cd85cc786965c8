//! Delays the syncs of real processes, through a preloaded library.

use crate::client::{Client, set};
use std::ffi::OsStr;
use std::fs::{self, File};
use std::process::Command;
use std::time::{Duration, Instant};
use tempfile::TempDir;

/// One delay, for any number of processes.
pub struct SlowDisk {
    dir: TempDir,
    /// Its length is the delay in milliseconds.
    delay: File,
}

impl SlowDisk {
    /// Compiles the library. There is no delay at first.
    #[expect(clippy::new_without_default, reason = "it runs the C compiler")]
    pub fn new() -> SlowDisk {
        let dir = TempDir::new().unwrap();
        fs::write(dir.path().join("slow_disk.c"), include_str!("slow_disk.c")).unwrap();

        let mut compiler = Command::new("cc");
        compiler.args(["-shared", "-fPIC", "-o", "slow_disk.so", "slow_disk.c"]).current_dir(&dir);
        assert!(compiler.status().expect("`cc` is installed").success());

        let delay = File::create(dir.path().join("delay")).unwrap();
        SlowDisk { dir, delay }
    }

    /// A command that runs the program on this disk.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.env("LD_PRELOAD", self.dir.path().join("slow_disk.so"));
        command.env("SYNC_DELAY_FILE", self.dir.path().join("delay"));
        command
    }

    /// Sets the delay of every sync, including those in progress.
    pub fn delay(&self, delay: Duration) {
        self.delay.set_len(delay.as_millis() as u64).unwrap();
    }
}

/// Each client makes one write after another, until its first failure. Returns the number that succeed within the duration.
pub fn count_writes(clients: &mut [Client], duration: Duration) -> usize {
    let end = Instant::now() + duration;
    let write = |client: &mut Client| {
        let mut count = 0;
        while client.try_call(set("/", b"")).is_ok_and(|answer| answer.error() == 0) && Instant::now() < end {
            count += 1;
        }
        count
    };

    std::thread::scope(|scope| {
        let writers: Vec<_> = clients.iter_mut().map(|client| scope.spawn(move || write(client))).collect();
        writers.into_iter().map(|writer| writer.join().unwrap()).sum()
    })
}
