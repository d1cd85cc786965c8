//! Real servers on small volumes, which this program mounts. It needs Linux, and root's rights or `sudo`.
//!
//! Only `cargo test --workspace --test volumes` builds it. An argument selects the trials whose names contain it.
//! `QUORATE_VOLUME_RUNS` sets the number of bursts for each kind of cluster, and `QUORATE_SEED` their seed.

mod burst;
mod filled;
mod volume;

use volume::{FileSystem, MIB, Site};

/// The smallest volume that the manual allows.
const MINIMUM_BYTES: u64 = 64 * MIB;
const LARGE_BYTES: usize = 1_000_000;
const QUOTA_EXCEEDED: i32 = -125;

/// A name, the sizes of the clusters, and the test.
type Trial = (&'static str, &'static [usize], fn(Site));

const TRIALS: [Trial; 8] = [
    ("overwrites", &[1, 3], filled::overwrites_are_refused_while_deletes_and_elections_go_on),
    ("deletes", &[1, 3], filled::deletes_pass_a_write_that_does_not_fit),
    ("refused-put", &[1, 3], filled::a_refused_put_never_takes_effect),
    ("one-full", &[3], filled::one_full_disk_blocks_nothing_and_its_failed_put_replaces_no_newer_value),
    ("sudden", &[1, 3], filled::a_fill_during_a_burst_stops_no_server_and_is_reported),
    ("idle", &[3], filled::a_full_follower_of_an_idle_cluster_lets_its_client_go),
    ("used-up", &[1], filled::a_server_is_unready_once_deletes_have_used_up_the_reserve),
    ("inodes", &[1], filled::a_lack_of_inodes_raises_the_warning),
];

fn main() {
    let filter = std::env::args().nth(1).unwrap_or_default();
    let runs = setting("QUORATE_VOLUME_RUNS").unwrap_or(10);
    let seed = setting("QUORATE_SEED").unwrap_or_else(|| fastrand::u64(..));
    println!("QUORATE_SEED={seed}");

    let mut passed = 0;
    for file_system in [FileSystem::Tmpfs, FileSystem::Ext4] {
        for (trial, sizes, test) in TRIALS {
            for servers in sizes {
                let name = format!("filled/{trial}/{file_system:?}/{servers}");
                if name.contains(&filter) {
                    println!("{name}");
                    test(Site::start(file_system, *servers, MINIMUM_BYTES));
                    passed += 1;
                }
            }
        }

        for servers in [1, 3] {
            for bytes in [MINIMUM_BYTES, 2 * MINIMUM_BYTES, 4 * MINIMUM_BYTES] {
                let name = format!("burst/{file_system:?}/{servers}/{}MiB", bytes / MIB);
                let mut random = fastrand::Rng::with_seed(seed);
                for run in (1..=runs).filter(|_| name.contains(&filter)) {
                    let (sent, confirmed) = burst::run(Site::start(file_system, servers, bytes), &mut random);
                    println!("{name}, run {run}: {confirmed} of {sent} overwrites were confirmed");
                    passed += 1;
                }
            }
        }
    }

    assert!(passed > 0, "no trial has {filter:?} in its name");
    println!("{passed} trials have passed");
}

fn setting(name: &str) -> Option<u64> {
    Some(std::env::var(name).ok()?.parse().unwrap_or_else(|_| panic!("{name} expects an integer")))
}
