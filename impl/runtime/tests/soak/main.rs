//! Real processes under kills, pauses, lost disks and operators' mistakes, and under a million commands.
//! The program starts copies of itself.
//!
//! To test an upgrade, build this test at an earlier commit. The arguments `upgrade PROGRAM` then move a loaded cluster from
//! that program to this one.
//! The argument `incidents`, `volumes` or `memory` runs only that part.

mod cluster;
mod console;
mod incidents;
#[expect(dead_code, reason = "the simulated scenarios share it, and use the rest")]
mod relay;
mod volumes;
mod writer;

use cluster::Cluster;
use quorate_server_fixtures::cluster::wait_until;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

include!("../../examples/kv/store.rs");

const ELECTION_TIMEOUT: Duration = Duration::from_millis(150);

fn main() {
    if let Ok(role) = env::var(writer::ROLE) {
        return writer::write(&Vec::from_iter(role.split('\n')));
    }
    if let Ok(role) = env::var(console::ROLE) {
        return console::serve(&Vec::from_iter(role.split('\n')));
    }

    let arguments = Vec::from_iter(env::args().skip(1));
    match Vec::from_iter(arguments.iter().map(String::as_str))[..] {
        ["upgrade", earlier] => upgrade(Path::new(earlier)),
        ["volumes"] => volumes::run(),
        ["incidents"] => incidents::run(),
        ["memory"] => disk_and_memory_level_off(),
        _ => {
            incidents::run();
            volumes::run();
            faults_lose_and_repeat_no_command();
            disk_and_memory_level_off();
        }
    }
}

fn this_program() -> PathBuf {
    env::current_exe().unwrap()
}

fn upgrade(earlier: &Path) {
    let current = this_program();
    let mut cluster = Cluster::start("faults", earlier);
    cluster.advance(1_000);

    // Every release allows a rollback until the last member has been upgraded.
    for (id, program) in [(0, &*current), (1, &current), (0, earlier), (2, &current)] {
        cluster.switch(id, program);
    }
    cluster.advance_for(ELECTION_TIMEOUT * 10, true);
    assert_eq!(cluster.formats(), [2; 3]);

    cluster.switch(0, &current);
    wait_until("a hash at every replica", || {
        cluster.advance(20);
        cluster.formats() == [3; 3]
    });
    cluster.wipe(1);
    cluster.wipe(2);
    cluster.advance(1_000);
    cluster.verify();
}

fn faults_lose_and_repeat_no_command() {
    let seed = env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    let mut random = fastrand::Rng::with_seed(seed);
    let mut cluster = Cluster::start("faults", &this_program());

    // Each disk is lost ten times, and seven other faults follow each loss.
    for fault in 0..210 {
        if fault % 7 == 0 {
            cluster.wipe(fault / 7 % 3);
        }
        cluster.advance(random.usize(20..200));
        let victim = random.usize(..3);
        // Until the lost disk is replaced, the others are the only quorum.
        let keeps_quorum = cluster.has_all_votes() || victim == fault / 7 % 3;
        match random.u8(..11) {
            0 => cluster.processes = [None, None, None],
            1..4 => {
                cluster.signal(victim, "-STOP");
                cluster.advance_for(ELECTION_TIMEOUT * 2, keeps_quorum);
                cluster.signal(victim, "-CONT");
            }
            // The twin stays for longer than a replacement takes.
            4 => {
                let _twin = cluster.start_twin(victim);
                cluster.advance_for(ELECTION_TIMEOUT * 6, keeps_quorum);
            }
            _ => {
                cluster.processes[victim] = None;
                cluster.advance(if keeps_quorum { random.usize(..200) } else { 0 });
            }
        }
        cluster.start_missing();
    }
    cluster.verify();
}

fn disk_and_memory_level_off() {
    let mut cluster = Cluster::start("load", &this_program());
    // The peak kilobytes of any replica, in each half of the run.
    let mut disk = [0; 2];
    let mut memory = [0; 2];
    for half in 0..2 {
        while cluster.acknowledged.values().sum::<u64>() < 500_000 * (half as u64 + 1) {
            cluster.advance(5_000);
            for (id, directory) in cluster.directories.iter().enumerate() {
                disk[half] = disk[half].max(fs::metadata(directory.path().join("log")).unwrap().len() / 1000);
                assert!(fs::read_dir(directory).unwrap().count() <= 4, "old files pile up");
                let resident =
                    Command::new("ps").args(["-o", "rss=", "-p", &cluster.pid(id)]).output().unwrap();
                memory[half] =
                    memory[half].max(str::from_utf8(&resident.stdout).unwrap().trim().parse().unwrap());
            }
        }
    }

    println!("peak kB in each half: disk {disk:?}, memory {memory:?}");
    for [first, second] in [disk, memory] {
        assert!(second < first * 3 / 2_u64, "expected the second peak near the first");
    }
    cluster.verify();
}
