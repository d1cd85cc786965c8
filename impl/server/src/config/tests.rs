//! What a configuration resolves to. Nothing here opens a socket.

use super::*;
use clap::Parser;
use quorate_machine::NodeId;
use tempfile::TempDir;

/// Loads a configuration from these files. `DIR` stands for their directory.
fn load(files: &[(&str, &str)], args: &str) -> Result<Config> {
    let dir = TempDir::new().unwrap();
    let expand = |text: &str| text.replace("DIR", dir.path().to_str().unwrap());
    files.iter().for_each(|(name, text)| std::fs::write(dir.path().join(name), expand(text)).unwrap());
    Config::load(CommandLine::parse_from(["quorated"].into_iter().chain(args.split_whitespace()).map(expand)))
}

fn zoo(myid: &str, text: &str) -> Config {
    load(
        &[("myid", myid), ("zoo.cfg", &format!("dataDir=DIR\n{text}"))],
        "--zoo-cfg DIR/zoo.cfg --insecure-peers",
    )
    .unwrap()
}

/// The addresses for clients, for HTTP and for peers.
fn addresses(config: &Config) -> [String; 3] {
    [&config.zk_addr, &config.http_addr, &config.peers.listen]
        .map(|it| it.as_ref().map_or(String::new(), Address::to_string))
}

#[test]
fn without_a_file_one_server_runs_on_loopback() {
    let config = load(&[], "").unwrap();
    assert_eq!(addresses(&config), ["127.0.0.1:2181", "127.0.0.1:8500", ""]);
    assert_eq!((config.data_dir.to_str(), config.identity.members), (Some("./quorated-data"), vec![1]));
}

#[test]
fn with_a_file_only_named_ports_are_opened() {
    assert_eq!(addresses(&load(&[("a", "")], "--config DIR/a").unwrap()), ["", "", ""]);
    assert_eq!(addresses(&zoo("", "clientPort=2999")), ["0.0.0.0:2999", "", ""]);
}

#[test]
fn a_flag_overrides_the_file_and_the_file_overrides_the_member() {
    let file = "id = 1\nhttp_addr = 'h:1'\nsnapshot_bytes = 5\nmax_watches = 6\n\
                [[member]]\nid = 1\npeer_addr = 'localhost:11'\n\
                [[member]]\nid = 2\npeer_addr = '[::1]:12'\nzk_addr = 'm:2'\nhttp_addr = 'm:3'";
    let config = load(&[("a", file)], "--config DIR/a --id 2 --max-watches 7").unwrap();
    assert_eq!(addresses(&config), ["m:2", "h:1", "[::1]:12"]);
    assert_eq!((config.node.snapshot_bytes, config.node.max_watches), (5, 7));
}

#[test]
fn node_ids_go_to_voters_first_in_the_order_of_their_ids() {
    let config = zoo(
        "\u{feff} 100 \r\n\r\n",
        "server.9000000000=a.test:1:2\nserver.0=b.test:1:2:OBSERVER\nserver.100=[2001:db8::1]:1:2:participant;[::1]:3\n\
         server.20 = d.test:1:2 | e.test:1:2 ; 3",
    );
    let storage::Identity { node, members, voters, .. } = config.identity.clone();
    assert_eq!((node, members, voters), (NodeId(1), vec![20, 100, 9_000_000_000, 0], 3));
    assert_eq!((config.node.log.replicas, config.node.log.observers), (3, 1));
    assert_eq!(addresses(&config), ["[::1]:3", "", "[2001:db8::1]:1"]);
}

#[test]
fn servers_that_call_themselves_0_0_0_0_derive_the_same_cluster_id() {
    let first = zoo("1", "server.1=0.0.0.0:2888:3888;2181\nserver.2=b.test:2888:3888;2181");
    let second = zoo("2", "server.1=a.test:2888:3888;2181\nserver.2=0.0.0.0:2888:3888;2181");
    let other = zoo("2", "server.1=a.test:2889:3888;2181\nserver.2=0.0.0.0:2888:3888;2181");
    assert_eq!(addresses(&first), ["0.0.0.0:2181", "", "0.0.0.0:2888"]);
    assert_eq!(first.identity.cluster, second.identity.cluster);
    assert_ne!(first.identity.cluster, other.identity.cluster);
}

/// A server with a new data directory must derive the id that its peers stored under an earlier release.
#[test]
fn cluster_ids_are_fixed() {
    let hex = |config: Config| format!("{:032x}", u128::from_be_bytes(config.identity.cluster));
    let ids = [
        hex(zoo("1", "server.1=a.test:1:2\nserver.2=b.test:3:4")),
        hex(load(&[], "--cluster-id a").unwrap()),
    ];
    assert_eq!(ids, ["b71c1788505ebabba828c12beba7eac3", "4693e3c93edbe4332565b14ab828052a"]);
}

#[test]
fn a_peer_beyond_loopback_needs_a_secret_or_the_waiver() {
    for host in ["192.0.2.1", "zoo.test", "[2001:db8::1]"] {
        let cfg = format!("dataDir=DIR\nserver.1=127.0.0.1:1:2\nserver.2={host}:1:2");
        let files = [("myid", "1"), ("zoo.cfg", cfg.as_str()), ("secret", "0123456789abcdef")];
        let with = |flags| {
            load(&files, &format!("--zoo-cfg DIR/zoo.cfg {flags}")).map(|it| !it.peers.secrets.is_empty())
        };
        assert!(with("").unwrap_err().to_string().contains(&format!("{host}:1 is not on loopback")));
        assert_eq!(
            (with("--insecure-peers").unwrap(), with("--peer-secret-file DIR/secret").unwrap()),
            (false, true)
        );
    }
}

#[test]
fn the_timers_are_settings() {
    assert_eq!(zoo("", "tickTime=2000\nsyncLimit=7").node.timing.sync_limit_ms, 14_000);

    let timing = load(&[], "--heartbeat-ms 50 --resend-ms 60 --election-timeout-ms 300").unwrap().node.timing;
    assert_eq!([timing.heartbeat_ms, timing.resend_ms, timing.election_ms], [50, 60, 300]);

    for (args, cause) in [("--heartbeat-ms 400", "3 times heartbeat_ms"), ("--resend-ms 0", "resend_ms")] {
        assert!(load(&[], args).unwrap_err().to_string().contains(cause), "{args}");
    }
    assert_eq!(load(&[], "--heartbeat-ms 0").unwrap_err().to_string(), "heartbeat_ms must be at least 1");
}

#[test]
fn an_invalid_value_of_a_key_that_earlier_releases_ignore_is_no_error() {
    for line in [
        "syncLimit=5 # ticks",
        "syncLimit=-1",
        "admin.serverPort=8 # web",
        "admin.serverPort=8\nadmin.commandURL=*",
    ] {
        let config = zoo("", line);
        assert_eq!(config.node.timing, node::Timing::default(), "{line}");
        assert_eq!(config.zk_admin_addr, None, "{line}");
    }
}

#[test]
fn tick_time_sets_the_session_timeouts_and_only_short_sessions_change_the_tick() {
    let timing = |text| {
        let node = zoo("", text).node;
        (node.min_session_ms, node.max_session_ms, node.tick_ms, node.ready_ticks * node.tick_ms)
    };
    assert_eq!(timing(""), (6_000, 60_000, 100, 2_000));
    assert_eq!(
        timing("tickTime=2000\nminSessionTimeout=-1\nmaxSessionTimeout=90000"),
        (4_000, 90_000, 100, 2_000)
    );
    assert_eq!(timing("tickTime=2000\nminSessionTimeout=1000"), (1_000, 40_000, 100, 2_000));
    assert_eq!(timing("tickTime=100"), (200, 2_000, 20, 2_000));
}

#[test]
fn the_ports_for_monitoring_open_only_where_the_file_asks_for_them() {
    let admin = |text| zoo("1", text).zk_admin_addr.map(|address| address.to_string());
    assert_eq!(admin("admin.serverPort=8").unwrap(), "0.0.0.0:8");
    assert_eq!(admin("admin.enableServer=true"), None);
    assert_eq!(admin("admin.serverPort=8\nadmin.enableServer=false"), None);
    assert_eq!(admin("admin.serverPort=8\nadmin.forceHttps=true"), None);

    let provider =
        "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    assert_eq!(zoo("1", provider).http_addr, Some(Address::wildcard(7000)));
    assert_eq!(zoo("1", "").http_addr, None);
}

#[test]
fn the_limits_and_addresses_of_a_zoo_cfg_are_taken_over() {
    let config = zoo(
        "1",
        "clientPortAddress=::1\nclientPort=7\nmetricsProvider.httpPort=8\nquorumListenOnAllIPs=true\nsslQuorum=false\n\
         server.1=a.test:9:1;7\nserver.2=b.test:9:1;7\nmaxClientCnxns=11\nmaxCnxns=12\njute.maxbuffer=0x9fffff\n\
         4lw.commands.whitelist=ruok, mntr,\nDigestAuthenticationProvider.superDigest=super:abc=",
    );
    assert_eq!(addresses(&config), ["[::1]:7", "0.0.0.0:8", "0.0.0.0:9"]);
    let port = config.zookeeper;
    assert_eq!(
        (port.max_connections_per_ip, port.max_connections, port.max_frame_bytes),
        (11, 12, 0x9f_ffff)
    );
    assert_eq!(port.four_letter_words, ["ruok", "mntr", "srvr", "isro"]);
    assert_eq!(port.super_digest.as_deref(), Some("super:abc="));
}

#[test]
fn the_members_may_be_in_a_dynamic_file() {
    let files = [
        ("myid", "2"),
        ("zoo.cfg", "dataDir=DIR\ndynamicConfigFile=DIR/dynamic"),
        (
            "dynamic",
            "server.1=localhost:1:2:participant;0.0.0.0:3\nserver.2=localhost:4:5:participant;0.0.0.0:6\nversion=100000000",
        ),
    ];
    assert_eq!(addresses(&load(&files, "--zoo-cfg DIR/zoo.cfg").unwrap()), ["0.0.0.0:6", "", "localhost:4"]);
}
