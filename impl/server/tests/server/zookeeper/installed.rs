//! Programs of other projects that the tests use where they are installed.

use quorate_server_fixtures::client::dial;
use quorate_server_fixtures::cluster::{Port, wait_until};
use quorate_skip::require;
use std::io::{self, Read, Write};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

pub(crate) const ZOOKEEPER_JAR: &str = "/usr/share/java/zookeeper.jar";

/// The credentials of the super user in these tests, and their digest.
pub(crate) const SUPER: (&str, &str) = ("super:test", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=");

pub(crate) fn succeeds(program: &str, args: &[&str]) -> bool {
    Command::new(program).args(args).output().is_ok_and(|output| output.status.success())
}

pub(crate) fn class_path_with_tls() -> String {
    let netty =
        "buffer codec common handler resolver transport transport-classes-epoll transport-native-unix-common";
    let jars: String = netty.split(' ').map(|jar| format!(":/usr/share/java/netty-{jar}.jar")).collect();
    format!("{ZOOKEEPER_JAR}:/usr/share/java/commons-cli.jar{jars}")
}

/// Options for a JVM that lives for seconds.
pub(crate) const QUICK_JVM: [&str; 2] = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

/// ZooKeeper, with the libraries of its admin server.
fn class_path() -> String {
    let libraries = "jetty9-server jetty9-servlet jetty9-util jetty9-http jetty9-io jetty9-security servlet-api \
                     jackson-core jackson-databind jackson-annotations";
    let jars: String = libraries.split(' ').map(|name| format!(":/usr/share/java/{name}.jar")).collect();
    format!("{ZOOKEEPER_JAR}{jars}")
}

/// A process that is killed when it is dropped.
pub(crate) struct Process(pub(crate) Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A real ZooKeeper, alone and on loopback. It expires no session and removes no container within an hour.
pub(crate) struct ZooKeeper {
    _process: Process,
    port: Port,
    dir: TempDir,
}

impl ZooKeeper {
    pub(crate) fn start() -> Option<ZooKeeper> {
        ZooKeeper::start_with("")
    }

    /// Ends the process with SIGKILL, and returns the directory that holds `data`.
    pub(crate) fn kill(self) -> TempDir {
        self.dir
    }

    /// With more lines for its `zoo.cfg`.
    pub(crate) fn start_with(settings: &str) -> Option<ZooKeeper> {
        require(Path::new(ZOOKEEPER_JAR).exists() && succeeds("java", &["-version"]), "zookeeper")
            .then_some(())?;
        Some(ZooKeeper::start_in(TempDir::new().unwrap(), settings))
    }

    pub(crate) fn start_in(dir: TempDir, settings: &str) -> ZooKeeper {
        std::fs::create_dir_all(dir.path().join("data")).unwrap();
        std::fs::write(dir.path().join("data/myid"), "1").unwrap();
        let port = Port::reserve();
        let config = format!(
            "dataDir=./data\nclientPortAddress=127.0.0.1\nclientPort={}\nmaxSessionTimeout=3600000\nadmin.enableServer=false\n\
             4lw.commands.whitelist=*\nextendedTypesEnabled=true\nforceSync=no\npreAllocSize=1024\n\
             DigestAuthenticationProvider.superDigest={}\n{settings}\n",
            port.addr().port(),
            SUPER.1,
        );
        std::fs::write(dir.path().join("zoo.cfg"), config).unwrap();
        let process = Command::new("java")
            .args(QUICK_JVM)
            .args([
                "-Dfile.encoding=UTF-8",
                "-Dznode.container.checkIntervalMs=3600000",
                "-cp",
                &class_path(),
            ])
            .args(["org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg"])
            .current_dir(&dir)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        let server = ZooKeeper { _process: Process(process.unwrap()), port, dir };

        // On a loaded machine, each of these two steps can take most of a deadline.
        wait_until("ZooKeeper to listen", || dial(server.addr()).is_ok());
        wait_until("ZooKeeper to serve", || server.is_serving().unwrap_or(false));
        server
    }

    /// While it starts, ZooKeeper may accept a connection and never close it.
    fn is_serving(&self) -> io::Result<bool> {
        let (mut stream, mut mode) = (dial(self.addr())?, [0; 2]);
        stream.set_read_timeout(Some(Duration::from_secs(1)))?;
        stream.write_all(b"isro")?;
        stream.read_exact(&mut mode).map(|()| &mode == b"rw")
    }

    pub(crate) fn addr(&self) -> SocketAddr {
        self.port.addr()
    }
}
