//! A burst of large overwrites, on volumes whose data is at its limit.

use crate::volume::Site;
use crate::{LARGE_BYTES, QUOTA_EXCEEDED};
use fastrand::Rng;
use quorate_server_fixtures::client::{Client, PERSISTENT, create, get, set};
use std::thread;
use std::time::Duration;

const WRITES_PER_CLIENT: usize = 8;
/// A client may wait behind all others, on an overloaded machine.
const LONGEST_BURST: Duration = Duration::from_secs(300);

/// An acknowledged overwrite. Its value repeats one byte.
struct Confirmed {
    path: String,
    version: i32,
    byte: u8,
}

/// Returns the number of overwrites that were sent, and of those that were confirmed.
pub(crate) fn run(mut site: Site, random: &mut Rng) -> (usize, usize) {
    let paths = fill_to_the_limit(&site);

    let mut bursts = Vec::new();
    for _ in 0..random.usize(6..=30) {
        let server = random.choice(&site.cluster.servers).unwrap();
        let mut draw = || (random.choice(&paths).unwrap().clone(), random.u8(..));
        let writes: [_; WRITES_PER_CLIENT] = std::array::from_fn(|_| draw());
        bursts.push((Client::connect(server.zk_addr()), writes));
    }

    let sent = bursts.len() * WRITES_PER_CLIENT;
    let threads: Vec<_> =
        bursts.into_iter().map(|(client, writes)| thread::spawn(|| overwrite(client, writes))).collect();
    let confirmed: Vec<Confirmed> = threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect();
    assert!(!confirmed.is_empty(), "none of {sent} overwrites was confirmed");

    site.assert_all_run();
    for server in &site.cluster.servers {
        server.wait_until_ready();
        Client::connect(server.zk_addr()).ok(set("/probe", &vec![0; LARGE_BYTES]));
    }
    site.assert_all_run();

    for server in &mut site.cluster.servers {
        server.kill();
    }
    site.cluster.start_all();
    for server in &site.cluster.servers {
        assert_kept(&mut Client::connect(server.zk_addr()), &confirmed);
    }
    (sent, confirmed.len())
}

/// Creates znodes until less than 10 kB of the limit are left. Returns the paths of the large ones.
fn fill_to_the_limit(site: &Site) -> Vec<String> {
    let server = &site.cluster[0];
    let mut client = Client::connect(server.zk_addr());
    client.ok(create("/probe", &vec![0; LARGE_BYTES], PERSISTENT));

    let mut fill = |bytes: usize| -> Vec<String> {
        let value = vec![0; bytes];
        let paths = (0..).map(|number| format!("/{bytes}-{number}"));
        let is_created = |path: &String| match client.call(create(path, &value, PERSISTENT)).error() {
            0 => true,
            QUOTA_EXCEEDED => false,
            other => panic!("the creation of {path} has failed with {other}"),
        };
        paths.take_while(is_created).collect()
    };

    let large = fill(LARGE_BYTES);
    fill(10_000);

    let limit = server.metric("quorate_disk_quota_bytes").unwrap() as usize;
    assert!((large.len() + 3) * LARGE_BYTES > limit, "{} values fill a limit of {limit}", large.len());
    large
}

/// Sends all writes at once. A server that catches up by a snapshot closes its connections, which leaves the outcome of
/// the remaining writes unknown.
fn overwrite(mut client: Client, writes: [(String, u8); WRITES_PER_CLIENT]) -> Vec<Confirmed> {
    let stream = client.stream.get_ref();
    stream.set_read_timeout(Some(LONGEST_BURST)).and(stream.set_write_timeout(Some(LONGEST_BURST))).unwrap();

    for (path, byte) in &writes {
        client.send(set(path, &vec![*byte; LARGE_BYTES]));
    }
    client.flush_in_background();

    let confirm = |(path, byte)| match client.receive() {
        // Every disk has room, so a refusal fails the test.
        Ok(answer) => Some(Confirmed { path, version: answer.stat().version, byte }),
        Err(error) => {
            assert_ne!(error.kind(), std::io::ErrorKind::WouldBlock, "an overwrite of {path} hangs");
            None
        }
    };
    writes.into_iter().map_while(confirm).collect()
}

fn assert_kept(client: &mut Client, confirmed: &[Confirmed]) {
    let is_superseded = |write: &Confirmed| {
        confirmed.iter().any(|later| later.path == write.path && later.version > write.version)
    };

    for Confirmed { path, version, byte } in confirmed.iter().filter(|write| !is_superseded(write)) {
        let stored = client.ok(get(path));
        let is_same = stored.stat().version == *version && stored.data() == Some(&vec![*byte; LARGE_BYTES]);
        assert!(is_same || stored.stat().version > *version, "version {version} of {path} is lost");
    }
}
