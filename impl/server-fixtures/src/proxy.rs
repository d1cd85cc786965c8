//! Starts the proxy and nginx.

use crate::cluster::program;
use crate::wire::{PATIENCE, Wire, get, outcome};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    collections::BTreeSet,
    fs::{self, File},
    net::TcpStream,
    process::{Child, Command},
    sync::atomic::{AtomicU16, Ordering},
    time::{Duration, Instant},
};
use tempfile::TempDir;

#[track_caller]
pub fn wait_for(mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < PATIENCE, "the condition did not hold within {PATIENCE:?}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Lets real time pass, for a timeout or to pace a load.
pub fn wait_past(ms: u64) {
    let began = Instant::now();
    wait_for(|| began.elapsed() >= Duration::from_millis(ms));
}

/// A loopback address that nothing else uses, even after its server has died.
pub fn unused_address() -> String {
    static PORT: AtomicU16 = AtomicU16::new(18_080);
    let [_, a, b, c] = std::process::id().to_be_bytes();
    format!("127.{}.{b}.{c}:{}", a + 1, PORT.fetch_add(1, Ordering::Relaxed))
}

pub fn route(instances: &[&str]) -> String {
    format!("[[route]]\ninstances = {instances:?}\n")
}

pub struct Process {
    child: Child,
    folder: TempDir,
    pub address: String,
    pub admin: String,
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        println!("{}", self.read("log"));
    }
}

impl Process {
    pub fn spawn(program: &str, flags: &str, config: &str, address: String, admin: String) -> Process {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("config"), config).unwrap();
        let log = File::create(folder.path().join("log")).unwrap();
        let child = Command::new(program)
            .args(flags.split_whitespace())
            .current_dir(&folder)
            .stderr(log)
            .spawn()
            .unwrap();
        Process { child, folder, address, admin }
    }

    /// Starts `quorated proxy`, and returns once it listens or has exited.
    pub fn proxy(config: &str) -> Process {
        Process::proxy_with(&program(), "proxy", config)
    }

    /// Like [`Process::proxy`], with any program and its subcommand, which may be empty.
    pub fn proxy_with(program: &str, subcommand: &str, config: &str) -> Process {
        let address = unused_address();
        let admin = unused_address();
        let flags = format!("{subcommand} --config config --listen {address} --admin {admin}");
        let mut proxy = Process::spawn(program, &flags, config, address, admin);
        wait_for(|| proxy.read("log").contains("listening") || proxy.child.try_wait().unwrap().is_some());
        proxy
    }

    /// An nginx that answers with the request's HTTP version. `options` are those of its `listen` directive.
    pub fn nginx(options: &str) -> Process {
        Process::nginx_at(unused_address(), options, "return 200 $server_protocol;")
    }

    /// An nginx with these directives in its `server` block. It logs requests in the file `access`.
    pub fn nginx_at(address: String, options: &str, directives: &str) -> Process {
        let config = format!(
            "daemon off; master_process off; pid pid; events {{}}
             http {{ access_log access; server {{ listen {address} {options}; {directives} }} }}"
        );
        let nginx = Process::spawn("nginx", "-e stderr -p . -c config", &config, address, String::new());
        wait_for(|| TcpStream::connect(&nginx.address).is_ok());
        nginx
    }

    pub fn read(&self, file: &str) -> String {
        fs::read_to_string(self.folder.path().join(file)).unwrap()
    }

    pub fn write(&self, file: &str, contents: &str) {
        fs::write(self.folder.path().join(file), contents).unwrap();
    }

    /// Waits for a line of the log that has all these parts.
    #[track_caller]
    pub fn wait_for_line(&self, parts: &[&str]) {
        wait_for(|| self.read("log").lines().any(|line| parts.iter().all(|part| line.contains(part))));
    }

    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
    }

    /// Waits until the log has one more line with `result`.
    pub fn reload(&self, config: &str, result: &str) {
        let count = || self.read("log").matches(result).count();
        let before = count();
        self.write("config", config);
        self.signal(Signal::HUP);
        wait_for(|| count() > before);
    }

    pub fn exit_code(&mut self) -> Option<i32> {
        wait_for(|| self.child.try_wait().unwrap().is_some());
        self.child.wait().unwrap().code()
    }

    pub fn get(&self) -> String {
        get(&self.address, "test", "/")
    }

    /// Sends a request `count` times on one connection, and returns the distinct outcomes in sorted order.
    pub fn outcomes(&self, request: &str, count: usize) -> Vec<String> {
        let mut client = Wire::open(&self.address, "");
        let mut outcomes = BTreeSet::new();
        for _ in 0..count {
            client.send(request);
            outcomes.insert(outcome(&client.message()).to_owned());
        }
        outcomes.into_iter().collect()
    }

    pub fn is_serving(&self, instance: &str) -> bool {
        self.metric("instance_serving", instance) == 1
    }

    /// The first sample of a metric that has a label with this value.
    pub fn metric(&self, name: &str, label: &str) -> u64 {
        let (all, name) = (get(&self.admin, "test", "/metrics"), format!("quorated_proxy_{name}{{"));
        let line = all.lines().find(|line| line.starts_with(&name) && line.contains(&format!("\"{label}\"")));
        line.unwrap_or_else(|| panic!("no {name} for {label} in {all}"))
            .rsplit(' ')
            .next()
            .unwrap()
            .parse()
            .unwrap()
    }
}
