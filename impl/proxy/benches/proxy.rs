//! The proxy beside HAProxy and nginx, on the same three backends. `docs/reference/performance.md` describes the method.
//!
//! With `--summary` it measures for about two minutes, and otherwise runs each part briefly.
//! `QUORATE_PROGRAM` names another `quorated` to measure.

use std::{
    fs,
    net::TcpStream,
    path::Path,
    process::{Child, Command, Stdio},
    thread::sleep,
    time::Duration,
};

const PROXIES: [&str; 3] = ["`quorated proxy`", "HAProxy", "nginx"];

/// A loopback address that no other process uses. Backends have the numbers 0 to 2, and proxies 3 to 5.
fn address(number: usize) -> String {
    let [_, a, b, c] = std::process::id().to_be_bytes();
    format!("127.{}.{b}.{c}:{}", a + 1, 18_080 + number)
}

fn wait_for(what: &str, condition: impl Fn() -> bool) {
    let mut polls = (0..500).inspect(|_| sleep(Duration::from_millis(20)));
    assert!(polls.any(|_| condition()), "waited ten seconds for {what}");
}

fn pinned(core: &str, program: &str) -> Command {
    let mut command = Command::new("taskset");
    command.args(["-c", core, program]).stdout(Stdio::null()).stderr(Stdio::null());
    command
}

struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

impl Server {
    fn start(command: &mut Command, number: usize) -> Server {
        let server = Server(command.spawn().expect("taskset is installed"));
        wait_for(&format!("{command:?} to listen"), || TcpStream::connect(address(number)).is_ok());
        server
    }

    /// The CPU time so far, in user and kernel mode.
    fn cpu_us(&self) -> f64 {
        let stat = fs::read_to_string(format!("/proc/{}/stat", self.0.id())).expect("this is Linux");
        stat.split(' ').skip(13).take(2).map(|ticks| ticks.parse::<f64>().expect("a number") * 1e4).sum()
    }
}

fn nginx(folder: &Path, core: &str, number: usize, upstream: &str, location: &str) -> Server {
    let (file, listen) = (folder.join(format!("{number}.conf")), address(number));
    let config = format!(
        "daemon off; master_process off; pid {number}.pid; events {{}}
         http {{ access_log off; keepalive_requests 100000000; {upstream}
         server {{ listen {listen}; location / {{ {location} }} }} }}"
    );
    fs::write(&file, config).expect("the folder is writable");
    Server::start(pinned(core, "nginx").args(["-e", "stderr", "-p"]).arg(folder).arg("-c").arg(file), number)
}

fn backends(folder: &Path) -> [Server; 3] {
    [0, 1, 2].map(|number| nginx(folder, "1", number, "", &format!("return 200 {};", "x".repeat(100))))
}

/// All have one thread, least connections, three attempts, and add the same headers.
fn proxy(folder: &Path, which: usize) -> Server {
    let ([a, b, c], listen) = ([0, 1, 2].map(address), address(3 + which));
    if which == 0 {
        let flags = format!(
            "--threads 1 --admin 127.0.0.1:0 --listen {listen} --check-path / --instances {a},{b},{c}"
        );
        let quorated = std::env::var("QUORATE_PROGRAM").ok();
        let mut command = pinned("0", quorated.as_deref().unwrap_or(env!("CARGO_BIN_EXE_quorate-proxy")));
        Server::start(command.args(quorated.map(|_| "proxy")).args(flags.split(' ')), 3)
    } else if which == 1 {
        let config = format!(
            "global\n nbthread 1\n maxconn 400\nlisten proxy\n bind {listen}\n mode http\n balance leastconn
             timeout connect 2s\n timeout server 5s\n timeout client 75s\n http-reuse always
             retries 2\n option redispatch 1\n retry-on all-retryable-errors\n option httpchk\n option forwardfor
             http-request set-header X-Forwarded-Proto http\n http-request add-header Via \"1.1 haproxy\"
             server a {a} check\n server b {b} check\n server c {c} check\n"
        );
        fs::write(folder.join("haproxy.cfg"), config).expect("the folder is writable");
        Server::start(pinned("0", "haproxy").arg("-f").arg(folder.join("haproxy.cfg")), 4)
    } else {
        let upstream = format!(
            "upstream all {{ least_conn; server {a}; server {b}; server {c};
             keepalive 192; keepalive_requests 100000000; }}"
        );
        let location = "proxy_pass http://all; proxy_http_version 1.1; proxy_set_header Connection '';
            proxy_connect_timeout 2s; proxy_read_timeout 5s; proxy_set_header X-Forwarded-For $remote_addr;
            proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header Via '1.1 nginx';";
        nginx(folder, "0", 5, &upstream, location)
    }
}

/// Runs wrk. Returns the number of requests, the seconds, the p99 latency in ms, and the number of errors.
fn load(folder: &Path, which: usize, seconds: u32) -> [f64; 4] {
    let script = "done = function(s, latency) local e = s.errors
        print(s.requests, s.duration / 1e6, latency:percentile(99) / 1e3, e.connect + e.read + e.write + e.status) end";
    fs::write(folder.join("report.lua"), script).expect("the folder is writable");
    let flags = format!("-t1 -c32 -d{seconds} --timeout 15 -s report.lua http://{}/", address(3 + which));
    let output =
        pinned("1", "wrk").args(flags.split(' ')).current_dir(folder).stdout(Stdio::piped()).output();
    let text = String::from_utf8(output.expect("wrk starts").stdout).expect("wrk prints text");
    let numbers = text.lines().last().unwrap_or_default().split('\t').flat_map(str::parse);
    Vec::from_iter(numbers)
        .try_into()
        .unwrap_or_else(|_| panic!("expected four numbers from wrk, got {text}"))
}

/// The errors if a backend gets this signal soon after the load has begun.
fn errors(folder: &Path, which: usize, signal: &str, seconds: u32) -> f64 {
    let (backends, proxy) = (backends(folder), proxy(folder, which));
    let idle = proxy.cpu_us();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            wait_for("the load to begin", || proxy.cpu_us() >= idle + 1e5);
            let sent =
                Command::new("sh").arg("-c").arg(format!("kill -{signal} {}", backends[0].0.id())).status();
            assert!(sent.is_ok_and(|status| status.success()));
        });
        load(folder, which, seconds)[3]
    })
}

/// What this bench needs and this machine lacks.
fn missing() -> Vec<&'static str> {
    let mut missing = vec!["taskset", "haproxy", "nginx", "wrk"];
    missing.retain(|program| Command::new(program).arg("-v").output().is_err());

    if std::thread::available_parallelism().is_ok_and(|cores| cores.get() < 2) {
        missing.push("a second core");
    }
    missing
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let has = |word: &str| arguments.iter().any(|argument| argument == word);
    // `cargo bench WORD` passes its filter to every bench.
    let has_filter = arguments.iter().any(|argument| !argument.starts_with('-'));
    if has("--list") || (has_filter && !has("proxy")) {
        return;
    }

    let missing = missing();
    if !missing.is_empty() {
        println!("Skipped the proxy beside HAProxy and nginx: this machine lacks {}.", missing.join(", "));
        return;
    }

    let is_full = has("--summary");
    let (rounds, seconds, hang_seconds) = if is_full { (9, 2, 12) } else { (1, 1, 1) };
    let folder = tempfile::tempdir().expect("a temporary folder can be made");
    let (folder, mut samples) = (folder.path(), [const { Vec::new() }; 3]);
    let servers = (backends(folder), [0, 1, 2].map(|which| proxy(folder, which)));
    for (which, proxy) in servers.1.iter().enumerate().cycle().take(3 * rounds) {
        let (before, [requests, seconds, p99, errors]) = (proxy.cpu_us(), load(folder, which, seconds));
        assert_eq!(errors, 0.0, "{} failed requests without a fault", PROXIES[which]);
        samples[which].push([requests / seconds, p99, (proxy.cpu_us() - before) / requests]);
    }
    drop(servers);
    let medians = samples.map(|mut rows| {
        [0, 1, 2].map(|column| {
            rows.sort_by(|one, other| one[column].total_cmp(&other[column]));
            rows[rounds / 2][column]
        })
    });
    println!(
        "| one thread | requests per second | p99, ms | CPU per request, µs | errors if a backend dies | … hangs |"
    );
    println!("|---|--:|--:|--:|--:|--:|");
    for (which, (name, own)) in PROXIES.iter().zip(medians).enumerate() {
        let [rate, p99_ms, cpu_us] = own;
        let rounded = [(rate / 100.0).round() * 100.0, p99_ms, cpu_us];
        let cells =
            [0, 1, 2].map(|at| format!("{:.*} ({:.2}×)", at.min(1), rounded[at], own[at] / medians[1][at]));
        let (kill, hang) =
            (errors(folder, which, "KILL", seconds), errors(folder, which, "STOP", hang_seconds));
        println!("| {name} | {} | {kill} | {hang} |", cells.join(" | "));
    }
}
