//! The proxy's defaults beside HAProxy's `leastconn`, in scenarios whose limit is the capacity of the hosts.
//!
//! Both proxies get the same requests at the same time, and each has hosts of its own. `--summary` runs the scenarios of
//! overload, and `--recoveries` those of recovery, which need about 8,000 file descriptors. Most take about a minute.
//! Otherwise only the shortest one runs. `QUORATE_SEED` selects other arrivals.

use quorate_traffic::{Host, Results, Scenario, offer, scenarios};
use std::{
    fs, io,
    path::Path,
    process::{Child, Command, Stdio},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU16, Ordering},
    },
    time::Duration,
};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
    task::JoinSet,
};

/// The scenarios that run at the same time.
const CONCURRENT: usize = 2;

/// The same checks, timeouts and retries as the proxy's defaults.
const HAPROXY_SETTINGS: &str = "global
    nbthread 1
    maxconn 2000
    listen proxy
    mode http
    balance leastconn
    http-reuse always
    timeout connect 2s
    timeout check 2s
    timeout server 60s
    timeout client 75s
    retries 2
    option redispatch 1
    retry-on conn-failure empty-response response-timeout 502 503 504
    http-request disable-l7-retry if METH_POST";

const HAPROXY_CHECK: &str = "option httpchk GET /health
    default-server check inter 1000 fall 2 rise 2";

/// Gives the command for a proxy, from a folder for its files, its address, those of its hosts, and whether it probes them.
type Contestant = fn(&Path, &str, &[String], bool) -> Command;

fn ours(_: &Path, address: &str, hosts: &[String], has_probes: bool) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate-proxy"));
    command.args(["--threads", "1", "--admin", "127.0.0.1:0"]);
    if has_probes {
        command.args(["--check-path", "/health"]);
    }
    command.args(["--listen", address, "--instances", &hosts.join(",")]);
    command
}

fn haproxy(folder: &Path, address: &str, hosts: &[String], has_probes: bool) -> Command {
    let check = if has_probes { HAPROXY_CHECK } else { "" };
    let mut config = format!("{HAPROXY_SETTINGS}\n{check}\nbind {address}\n");
    for (number, host) in hosts.iter().enumerate() {
        config += &format!("server s{number} {host}\n");
    }
    fs::write(folder.join(address), config).expect("the folder is writable");

    let mut command = Command::new("haproxy");
    command.arg("-f").arg(folder.join(address));
    command
}

struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

/// A loopback address that no other process uses.
fn unused_address() -> String {
    static PORT: AtomicU16 = AtomicU16::new(18_080);
    let [_, a, b, c] = std::process::id().to_be_bytes();
    format!("127.{}.{b}.{c}:{}", a + 1, PORT.fetch_add(1, Ordering::Relaxed))
}

async fn wait_for(address: &str) {
    for _ in 0..500 {
        if TcpStream::connect(address).await.is_ok() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    panic!("waited ten seconds for a proxy on {address}");
}

/// Closes the port and all connections while the host restarts.
async fn listen(mut listener: TcpListener, host: Arc<Host>) {
    let address = listener.local_addr().expect("the listener is bound");
    for downtime in host.downtimes() {
        let _ = tokio::time::timeout_at(downtime.start, accept(listener, Arc::clone(&host))).await;
        tokio::time::sleep_until(downtime.end).await;
        listener = TcpListener::bind(address).await.expect("the address is still free");
    }
    accept(listener, host).await;
}

async fn accept(listener: TcpListener, host: Arc<Host>) {
    let mut connections = JoinSet::new();
    loop {
        let (stream, _) = listener.accept().await.expect("a host can accept connections");
        connections.spawn(serve(stream, Arc::clone(&host)));
    }
}

/// Serves requests without bodies.
async fn serve(mut stream: TcpStream, host: Arc<Host>) -> io::Result<()> {
    let (reader, mut writer) = stream.split();
    let mut lines = BufReader::new(reader).lines();
    while let Some(request) = lines.next_line().await? {
        while lines.next_line().await?.is_some_and(|header| !header.is_empty()) {}

        let path = request.split(' ').nth(1).unwrap_or_default();
        let status = host.serve(path).await?;
        writer.write_all(format!("HTTP/1.1 {status} Status\r\ncontent-length: 0\r\n\r\n").as_bytes()).await?;
    }
    Ok(())
}

/// Sends requests to one proxy, and keeps the connections.
struct Client {
    address: String,
    idle: Mutex<Vec<TcpStream>>,
}

impl Client {
    async fn is_served(self: Arc<Self>, request: String) -> io::Result<bool> {
        let idle = self.idle.lock().expect("no client panics").pop();
        // A proxy closes a connection that was idle for long.
        let mut stream = match idle.filter(|stream| stream.try_read(&mut [0]).is_err()) {
            Some(stream) => stream,
            None => TcpStream::connect(&self.address).await?,
        };
        stream.write_all(request.as_bytes()).await?;

        let mut lines = BufReader::new(&mut stream).lines();
        let is_served = lines.next_line().await?.is_some_and(|status| status.starts_with("HTTP/1.1 200"));
        while lines.next_line().await?.is_some_and(|header| !header.is_empty()) {}

        // An error may have a body.
        if is_served {
            self.idle.lock().expect("no client panics").push(stream);
        }
        Ok(is_served)
    }
}

async fn run(scenario: &Scenario, contestant: Contestant, seed: u64) -> Results {
    let mut servers = JoinSet::new();
    let mut hosts = Vec::new();
    for host in Host::all(scenario, seed) {
        let address = unused_address();
        servers.spawn(listen(TcpListener::bind(&address).await.expect("the address is free"), host));
        hosts.push(address);
    }

    let folder = tempfile::tempdir().expect("a temporary folder can be made");
    let addresses: Vec<_> = (0..scenario.balancers).map(|_| unused_address()).collect();
    let mut proxies = Vec::new();
    for address in &addresses {
        let mut command = contestant(folder.path(), address, &hosts, scenario.has_probes);
        proxies.push(Process(command.stderr(Stdio::null()).spawn().expect("the proxy starts")));
        wait_for(address).await;
    }

    let clients: Vec<_> =
        addresses.into_iter().map(|address| Arc::new(Client { address, idle: Mutex::default() })).collect();
    let send = |number: usize, method: &str, path: &str| {
        let request = format!("{method} {path} HTTP/1.1\r\nhost: test\r\ncontent-length: 0\r\n\r\n");
        let response = Arc::clone(&clients[number]).is_served(request);
        async { response.await.unwrap_or(false) }
    };
    offer(scenario, seed, send).await
}

/// One row of the table.
async fn compare(scenario: Scenario, seed: u64) -> String {
    let (own, peer) = tokio::join!(run(&scenario, ours, seed), run(&scenario, haproxy, seed));
    let latencies =
        format!("{:.0} ({:.2}×) | {:.0}", own.p99_ms(), own.p99_ms() / peer.p99_ms(), peer.p99_ms());
    format!("| {} | {} | {} | {latencies} |", scenario.name, own.failed, peer.failed)
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let has = |word: &str| arguments.iter().any(|argument| argument == word);
    // `cargo bench WORD` passes its filter to every bench.
    let has_filter = arguments.iter().any(|argument| !argument.starts_with('-'));
    if has("--list") || (has_filter && !has("overload")) {
        return;
    }
    if !cfg!(target_os = "linux") || Command::new("haproxy").arg("-v").output().is_err() {
        println!("Skipped the proxy under overload: it needs Linux and haproxy.");
        return;
    }

    let seed = std::env::var("QUORATE_SEED").map_or(0, |seed| seed.parse().expect("the seed is an integer"));
    let scenarios = match (has("--summary"), has("--recoveries")) {
        (_, true) => &scenarios::RECOVERIES[..],
        (true, _) => &scenarios::ALL,
        _ => &[scenarios::SLOW_GET],
    };
    println!("| scenario | our failures | HAProxy's failures | our p99, ms | HAProxy's p99, ms |");
    println!("|---|--:|--:|--:|--:|");
    for batch in scenarios.chunks(CONCURRENT) {
        let rows: Vec<_> = batch.iter().map(|scenario| tokio::spawn(compare(*scenario, seed))).collect();
        for row in rows {
            println!("{}", row.await.expect("the scenario runs"));
        }
    }
}
