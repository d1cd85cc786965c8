//! Replicas on real small and full volumes. These tests need the right to mount a tmpfs, and ext4 on a loop device.

use super::console::Console;
use super::incidents::addresses;
use quorate_server_fixtures::cluster::{Port, wait_until};
use std::fs::{self, File};
use std::io::Write;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};
use tempfile::TempDir;

const MEGABYTE: usize = 1_000_000;
const REFUSED: &str = "Unavailable: the command is refused, because no quorum of the replicas has disk space";

/// The time in which every replica answers a write after a burst. The writes of the burst that are still queued get a
/// second each in addition.
const RECOVERY: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug)]
enum FileSystem {
    Tmpfs,
    Ext4,
}

pub(super) fn run() {
    for file_system in [FileSystem::Tmpfs, FileSystem::Ext4] {
        let right = format!("the right to mount {file_system:?}");
        if quorate_skip::require(Volume::mount(file_system, 8).is_some(), &right) {
            run_on(file_system);
        }
    }
}

fn run_on(file_system: FileSystem) {
    let start = |members, mebibytes| Cluster::start(file_system, members, mebibytes);

    // The manual allows 10 MB of state in 64 MiB.
    for (members, mebibytes, keys, clients) in
        [(1, 64, 10, 6), (3, 64, 10, 2), (3, 64, 14, 10), (3, 128, 23, 4)]
    {
        print!("{members} on {mebibytes} MiB with {keys} MB: ");
        a_burst_of_overwrites_stops_nobody(start(members, mebibytes), keys, clients);
    }
    full_volumes_refuse_commands_until_space_returns(start(3, 64));
    a_command_that_does_not_fit_holds_up_no_smaller_one(start(3, 64));
    one_full_replica_blocks_nothing_and_can_stop(start(3, 64));
    a_state_that_fills_its_volume_can_shrink_again(start(1, 32));
    println!("volumes: all passed on {file_system:?}");
}

/// The mount point. It hides the image of an ext4 volume.
struct Volume(TempDir);

impl Volume {
    fn mount(file_system: FileSystem, mebibytes: u32) -> Option<Volume> {
        let script = match file_system {
            FileSystem::Tmpfs => format!("mount -t tmpfs -o size={mebibytes}m tmpfs \"$PWD\""),
            // No blocks are kept for root, so that a replica that runs as root has no hidden reserve.
            FileSystem::Ext4 => {
                format!(
                    "truncate -s {mebibytes}M image && mkfs.ext4 -q -m 0 image && mount -o loop image \"$PWD\""
                )
            }
        };

        let point = TempDir::new().unwrap();
        let output = Command::new("sh").args(["-c", &script]).current_dir(&point).output();
        output.is_ok_and(|output| output.status.success()).then(|| Volume(point))
    }

    /// Takes all but this many bytes, as another program would.
    fn fill(&self, free: usize) {
        let mut file = File::create(self.0.path().join("filler")).unwrap();
        while file.write_all(&[1; 64 << 10]).is_ok() {}
        file.set_len(file.metadata().unwrap().len() - free as u64).unwrap();
    }

    fn release(&self) {
        fs::remove_file(self.0.path().join("filler")).unwrap();
    }
}

impl Drop for Volume {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg(self.0.path()).status();
    }
}

/// The processes end before their volumes are unmounted.
struct Cluster {
    replicas: Vec<Console>,
    volumes: Vec<Volume>,
    _ports: [Port; 3],
}

impl Cluster {
    fn start(file_system: FileSystem, members: usize, mebibytes: u32) -> Cluster {
        let (addresses, _ports) = addresses::<3>();
        let volumes = Vec::from_iter((0..members).map(|_| Volume::mount(file_system, mebibytes).unwrap()));
        let start =
            |(id, volume): (usize, &Volume)| Console::on_volume(id, &addresses[..members], volume.0.path());
        let mut replicas = Vec::from_iter(volumes.iter().enumerate().map(start));
        for replica in &mut replicas {
            replica.wait_for("voting-peers", &(members - 1).to_string());
            replica.ask("put");
        }
        Cluster { replicas, volumes, _ports }
    }

    /// Kills all processes, and starts them again.
    fn restart(&mut self) {
        self.replicas = self.replicas.drain(..).map(Console::restart).collect();
    }

    /// The number of writes to a key, which must be the same at every replica.
    fn version(&mut self, key: usize) -> u64 {
        let question = format!("get {key}");
        let versions = Vec::from_iter(self.replicas.iter_mut().map(|replica| replica.ask(&question)));
        assert!(versions.iter().all(|version| *version == versions[0]), "{versions:?}");
        versions[0].parse().unwrap()
    }
}

/// Returns the new version, or the error.
fn set(replica: &mut Console, key: usize, bytes: usize) -> Result<u64, String> {
    let answer = replica.ask(&format!("set {key} {bytes}"));
    answer.parse().map_err(|_| answer)
}

/// Repeats a write while it is refused.
fn set_when_possible(replica: &mut Console, key: usize, bytes: usize) {
    wait_until("a write that is not refused", || match set(replica, key, bytes) {
        Ok(_) => true,
        Err(error) if error.starts_with(REFUSED) => false,
        Err(error) => panic!("{error}"),
    });
}

/// Repeats a write that times out, as long as the replica executes others meanwhile. Returns the number of timeouts.
fn set_while_progressing(replica: &mut Console, keys: usize, deadline: Instant) -> usize {
    let question = format!("local-writes {keys}");
    let mut timeouts = 0;
    loop {
        let before = replica.ask(&question);
        match set(replica, 0, MEGABYTE) {
            Ok(_) => return timeouts,
            Err(error) if error.starts_with(REFUSED) => {
                set_when_possible(replica, 0, MEGABYTE);
                return timeouts;
            }
            Err(error) => assert_ne!(replica.ask(&question), before, "the replica has stalled: {error}"),
        }
        assert!(Instant::now() < deadline, "the replica executes less than one queued write a second");
        timeouts += 1;
    }
}

/// At each replica, `clients` each send eight overwrites of 1 MB at once.
fn a_burst_of_overwrites_stops_nobody(mut cluster: Cluster, keys: usize, clients: usize) {
    let members = cluster.replicas.len();
    for key in 0..keys {
        set_when_possible(&mut cluster.replicas[0], key, MEGABYTE);
    }

    let burst = format!("burst {} {keys} {MEGABYTE}", 8 * clients);
    let outcomes = thread::scope(|scope| {
        let bursts =
            Vec::from_iter(cluster.replicas.iter_mut().map(|replica| scope.spawn(|| replica.ask(&burst))));
        String::from_iter(bursts.into_iter().map(|burst| burst.join().unwrap()))
    });
    let [confirmed, refused, mut unknown] = ['+', '-', '?'].map(|kind| outcomes.matches(kind).count());
    println!("{confirmed} confirmed, {refused} refused, {unknown} unknown");

    // On a busy machine a call may time out behind the others. These writes wait for all of those.
    let deadline = Instant::now() + RECOVERY + Duration::from_secs(unknown as u64);
    for replica in &mut cluster.replicas {
        unknown += set_while_progressing(replica, keys, deadline);
    }

    cluster.restart();
    let executed = (0..keys).map(|key| cluster.version(key)).sum::<u64>() as usize - keys - members;
    assert!((confirmed..=confirmed + unknown).contains(&executed), "{executed} were executed");
}

fn full_volumes_refuse_commands_until_space_returns(mut cluster: Cluster) {
    for volume in &cluster.volumes {
        volume.fill(2 * MEGABYTE);
    }

    let mut confirmed = 0;
    let error = loop {
        match set(&mut cluster.replicas[confirmed as usize % 3], 0, 20_000) {
            Ok(version) => confirmed = version,
            Err(error) => break error,
        }
        assert!(confirmed < 10_000, "expected full volumes");
    };
    assert!(error.starts_with(REFUSED), "{error}");

    // Queries and elections use the reserve.
    let leader = cluster.replicas[0].ask("leader");
    let leader = (0..3).find(|id| leader == format!("Some({id})")).unwrap();
    assert_eq!(cluster.replicas[leader].ask("stop"), "Ok(())");
    assert_eq!(cluster.replicas[(leader + 1) % 3].ask("get 0"), confirmed.to_string());

    for volume in &cluster.volumes {
        volume.release();
    }
    set_when_possible(&mut cluster.replicas[(leader + 1) % 3], 0, MEGABYTE);

    // The refused write does not take effect now.
    cluster.restart();
    assert_eq!(cluster.version(0), confirmed + 1);
}

fn a_command_that_does_not_fit_holds_up_no_smaller_one(mut cluster: Cluster) {
    for volume in &cluster.volumes {
        volume.fill(1_400_000);
    }

    // A query wakes each replica, which then measures its volume, and reports to its peers.
    assert_eq!([cluster.version(0), cluster.version(0)], [0, 0]);
    for (version, replica) in (1..).zip(&mut cluster.replicas) {
        let error = set(replica, 0, MEGABYTE).unwrap_err();
        assert!(error.starts_with(REFUSED), "{error}");
        assert_eq!(set(replica, 0, 0), Ok(version));
    }

    for volume in &cluster.volumes {
        volume.release();
    }
    set_when_possible(&mut cluster.replicas[0], 1, MEGABYTE);
    assert_eq!(cluster.version(0), 3);
}

fn one_full_replica_blocks_nothing_and_can_stop(mut cluster: Cluster) {
    let mut executed = 0;

    // Each replica in turn has no byte left, so one of them leads at that time.
    for full in 0..3 {
        cluster.volumes[full].fill(0);
        for _ in 0..20 {
            executed += 1;
            assert_eq!(set(&mut cluster.replicas[(full + 1) % 3], 0, MEGABYTE), Ok(executed));
        }
        let log = cluster.replicas[full].log();
        assert!(log.contains("the volume is full"), "{log}");

        if full == 2 {
            assert_eq!(cluster.replicas[full].ask("stop"), "Ok(())");
            cluster.volumes[full].release();
            cluster.restart();
        } else {
            cluster.volumes[full].release();
        }
        cluster.replicas[full].wait_for("try-get 0", &executed.to_string());
    }
}

fn a_state_that_fills_its_volume_can_shrink_again(mut cluster: Cluster) {
    let mut keys = 0;
    let error = loop {
        match set(&mut cluster.replicas[0], keys, MEGABYTE) {
            Ok(_) => keys += 1,
            Err(error) => break error,
        }
    };
    assert!(error.starts_with(REFUSED) && keys >= 6, "after {keys} MB: {error}");

    cluster.restart();
    for key in 0..keys {
        assert_eq!(set(&mut cluster.replicas[0], key, 0), Ok(2));
    }
    for key in 0..4 {
        set_when_possible(&mut cluster.replicas[0], key, MEGABYTE);
    }
}
