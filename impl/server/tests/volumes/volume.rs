//! Small file systems, and clusters that run on them.

use quorate_server_fixtures::cluster::{Cluster, wait_until};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::PathBuf;
use std::process::Command;
use tempfile::TempDir;

pub(crate) const MIB: u64 = 1 << 20;
const INODES: u32 = 256;

#[derive(Clone, Copy, Debug)]
pub(crate) enum FileSystem {
    Tmpfs,
    Ext4,
}

/// A mounted file system. Dropping it unmounts it.
pub(crate) struct Volume(TempDir);

impl Volume {
    fn mount(file_system: FileSystem, bytes: u64) -> Volume {
        let volume = Volume(TempDir::new().unwrap());
        fs::create_dir(volume.path("")).unwrap();

        let mount = match file_system {
            FileSystem::Tmpfs => format!("mount -t tmpfs -o size={bytes},nr_inodes={INODES} tmpfs root"),
            // No blocks are kept for root, so that a server that runs as root has no hidden reserve.
            FileSystem::Ext4 => format!(
                "truncate -s {bytes} image && mkfs.ext4 -q -m 0 -N {INODES} image && mount -o loop image root"
            ),
        };
        let is_mounted = volume.run_as_root(&format!("{mount} && chmod 777 root"));
        assert!(
            is_mounted,
            "cannot mount {file_system:?}: this needs root or sudo, mkfs.ext4 and a loop device"
        );
        volume
    }

    fn run_as_root(&self, script: &str) -> bool {
        let launcher = if rustix::process::geteuid().is_root() { "env" } else { "sudo" };
        let status = Command::new(launcher).args(["sh", "-c", script]).current_dir(&self.0).status();
        status.is_ok_and(|status| status.success())
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join("root").join(name)
    }

    /// Takes all free space, as another program would.
    pub(crate) fn fill(&self) {
        let mut file = File::options().create(true).append(true).open(self.path("foreign")).unwrap();
        for block in [vec![1; MIB as usize], vec![1; 1024]] {
            let error = std::iter::repeat_with(|| file.write_all(&block)).find_map(Result::err).unwrap();
            assert_eq!(error.kind(), ErrorKind::StorageFull);
        }
    }

    /// Takes all free space, and all of the server's reserve except this many bytes.
    pub(crate) fn fill_leaving(&self, bytes: u64) {
        let reserve = File::options().write(true).open(self.path("data/.reserve")).unwrap();

        // The server takes its reserve back if it gets there first.
        wait_until("the reserve to stay small", || {
            self.fill();
            reserve.set_len(bytes.min(reserve.metadata().unwrap().len())).unwrap();
            self.fill();
            reserve.metadata().unwrap().len() <= bytes
        });
    }

    pub(crate) fn clear(&self) {
        fs::remove_file(self.path("foreign")).unwrap();
    }
}

impl Drop for Volume {
    fn drop(&mut self) {
        self.run_as_root("umount root");
    }
}

/// A cluster with a volume for each server. The servers end before their volumes are unmounted.
pub(crate) struct Site {
    pub(crate) cluster: Cluster,
    pub(crate) volumes: Vec<Volume>,
}

impl Site {
    pub(crate) fn start(file_system: FileSystem, servers: usize, bytes: u64) -> Site {
        let volumes = (0..servers).map(|_| Volume::mount(file_system, bytes)).collect();
        let mut site = Site { volumes, cluster: Cluster::configure(servers, 0, "") };
        for (server, volume) in site.cluster.servers.iter_mut().zip(&site.volumes) {
            server.add_args(&["--data-dir", volume.path("data").to_str().unwrap()]);
        }

        site.cluster.start_all();
        for server in &site.cluster.servers {
            wait_until("the limit", || server.metric("quorate_disk_quota_bytes") > Some(0));
        }
        site
    }

    #[track_caller]
    pub(crate) fn assert_all_run(&mut self) {
        for server in &mut self.cluster.servers {
            assert!(!server.has_exited(), "server {} has exited", server.id);
        }
    }
}
