//! Starts a private ZooKeeper server from Debian's package.

use std::{
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    path::Path,
    process::{Child, Command, Stdio},
    sync::atomic::{AtomicU32, Ordering::Relaxed},
    time::{Duration, Instant},
};

const JAR: &str = "/usr/share/java/zookeeper.jar";

/// ZooKeeper's `tickTime`. A session timeout is between 2 and 20 ticks.
const TICK_MS: u64 = 500;

/// A running server, which is killed on drop.
pub(crate) struct Server {
    process: Child,
    port: u16,
    _folder: tempfile::TempDir,
}

impl Server {
    /// Starts a server on a free loopback port. Prints the reason and returns `None` if ZooKeeper is not
    /// installed.
    ///
    /// # Panics
    /// If ZooKeeper is missing and `QUORATE_REQUIRE_ALL` is set, or if it does not answer within 20 seconds.
    pub(crate) fn start() -> Option<Server> {
        let has_java = Command::new("java").arg("-version").stderr(Stdio::null()).status().is_ok();
        if !has_java || !Path::new(JAR).exists() {
            quorate_skip::skip(if has_java { "zookeeper" } else { "java" });
            return None;
        }
        let folder = tempfile::tempdir().expect("expected a temporary folder");
        let port = free_port();
        let config = format!(
            "tickTime={TICK_MS}\ndataDir={}\nclientPort={port}\nclientPortAddress=127.0.0.1\nmaxClientCnxns=0\n\
             4lw.commands.whitelist=srvr\n",
            folder.path().display()
        );
        let file = folder.path().join("zoo.cfg");
        std::fs::write(&file, config).expect("expected a writable temporary folder");
        let process = Command::new("java")
            // The server runs for seconds, so the JVM's optimising compiler would cost more time than it
            // saves.
            .args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"])
            // Skip disk syncs, which do not affect results. Also keep ZooKeeper from removing
            // container nodes on its own.
            .args([
                "-Dzookeeper.forceSync=no",
                "-Dzookeeper.preAllocSize=1024",
                "-Dzookeeper.admin.enableServer=false",
            ])
            .args(["-Dzookeeper.extendedTypesEnabled=true", "-Dznode.container.checkIntervalMs=86400000"])
            .args(["-cp", JAR, "org.apache.zookeeper.server.ZooKeeperServerMain"])
            .arg(&file)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("expected java to start");
        let server = Server { process, port, _folder: folder };
        let deadline = Instant::now() + Duration::from_secs(20);
        while !server.is_ready() {
            assert!(Instant::now() < deadline, "ZooKeeper does not answer on port {port}");
            std::thread::yield_now();
        }
        Some(server)
    }

    /// A new connection.
    pub(crate) fn connect(&self) -> std::io::Result<TcpStream> {
        let stream = TcpStream::connect(("127.0.0.1", self.port))?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(Duration::from_secs(60)))?;
        Ok(stream)
    }

    fn is_ready(&self) -> bool {
        let mut answer = String::new();
        let mut ask = || -> std::io::Result<()> {
            let mut stream = self.connect()?;
            // A connection that comes while the server starts may never be answered.
            stream.set_read_timeout(Some(Duration::from_millis(200)))?;
            stream.write_all(b"srvr")?;
            stream.read_to_string(&mut answer).map(drop)
        };
        ask().is_ok() && answer.starts_with("Zookeeper version")
    }
}

/// Finds a free port below the ephemeral range. With an ephemeral port, a client that connects before the
/// server listens may connect to itself (TCP self-connection).
///
/// Tests run in parallel, so each starts its search at a different port.
fn free_port() -> u16 {
    static STARTED: AtomicU32 = AtomicU32::new(0);
    let first = (std::process::id() + 100 * STARTED.fetch_add(1, Relaxed)) as u16 % 10_000;
    let ports = (0..10_000).map(|next| 20_000 + (first + next) % 10_000);
    ports
        .into_iter()
        .find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok())
        .expect("expected a free port")
}

impl Drop for Server {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
