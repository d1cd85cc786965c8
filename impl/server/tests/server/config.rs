//! Configurations that start, and those that are refused.

use quorate_server_fixtures::cluster::{Cluster, Port, Server};

/// Expects the exit code of an invalid configuration, this text, and no trace in the file system.
#[track_caller]
fn assert_refused(files: &[(&str, &str)], args: &str, expected: &str) {
    let (mut server, other) = (Server::new(1), Port::reserve());
    let (own, other) = (server.peer_addr().to_string(), other.addr().to_string());
    let expand = |text: &str| text.replace("OWN", &own).replace("OTHER", &other);
    files.iter().for_each(|(name, text)| server.write(name, expand(text)));
    server.add_args(&args.split(' ').collect::<Vec<_>>());
    server.spawn();
    assert_eq!(server.wait_for_exit().code(), Some(2), "{files:?} {args}");
    assert!(server.log().contains(&expand(expected)), "expected {expected:?}");
    assert!(!server.data_dir().exists() && !server.dir().join("data/manifest").exists());
}

#[test]
fn a_zoo_cfg_that_asks_for_security_or_other_quorums_is_refused() {
    let security = [
        "zookeeper.sslQuorum=true",
        "ssl.crl=true",
        "ssl.quorum.ocsp=true",
        "zookeeper.sessionRequireClientSASLAuth=true",
        "enforce.auth.enabled=yes",
    ];
    let others = [
        ("DigestAuthenticationProvider.digestAlg=SHA256", "quorated always offers the digest scheme"),
        ("oraclePath=oracle", "quorated has only majority quorums"),
    ];
    for (line, reason) in
        security.map(|line| (line, "quorated lacks this security option")).into_iter().chain(others)
    {
        let expected = format!("zoo.cfg:2: {}: {reason}", line.split_once('=').unwrap().0);
        assert_refused(&[("zoo.cfg", &format!("dataDir=data\n{line}\n"))], "--zoo-cfg zoo.cfg", &expected);
    }
}

#[test]
fn an_invalid_zoo_cfg_is_refused_with_its_cause() {
    let cases = [
        ("dataDir=", "zoo.cfg: dataDir is not set"),
        ("clientPort=70000", "zoo.cfg:2: clientPort: expected a port from 0 to 65535, got \"70000\""),
        ("tickTime=2000 # ms", "a comment needs a line of its own"),
        ("tickTime=10", "100 ms <= minimum <= maximum <= 2147483647 ms, got 20 ms and 200 ms"),
        ("minSessionTimeout=9000\nmaxSessionTimeout=8000", "got 9000 ms and 8000 ms"),
        ("server.one=OWN:1", "zoo.cfg:2: server.one: expected a whole number"),
        ("server.1=localhost", "zoo.cfg:2: server.1: expected HOST:PORT:PORT[:ROLE]"),
        ("server.1=::1:1:2", "with an IPv6 host in brackets"),
        ("server.1=OWN:1:witness", "expected participant or observer, got \"witness\""),
        ("server.1=OWN:1;127.0.0.1:0;0", "a second client port is for TLS"),
        ("server.1=OWN:1;OTHER\nclientPort=0", "clientPort is 0, but this server's `server.` line says"),
        ("server.2=OWN:1\nserver.3=OTHER:1", "this server's id is 1, but the members are [2, 3]"),
        ("server.1=OWN:1\nserver.01=OTHER:1", "server 1 is listed twice"),
        ("server.1=OWN:1\nserver.2=OWN:2", "servers 1 and 2 have the same peer address, OWN"),
        ("server.1=OWN:1:observer", "a cluster needs at least one voter"),
        ("server.1=OWN:1\nserver.2=127.0.0.1:0:1", "server 2 cannot be reached at 127.0.0.1:0"),
        (
            "dataDir=blank\nserver.1=OWN:1\nserver.2=OTHER:1",
            "this server's id is unknown: cannot read blank/myid",
        ),
        ("dataDir=odd\nserver.1=OWN:1", "odd/myid: expected a server id such as 1, got \"server.1\""),
        ("sslQuorum=true", "TLS needs ssl.quorum.keyStore.location"),
        ("secureClientPort=0\nssl.keyStore.location=odd/myid", "TLS needs ssl.trustStore.location"),
        ("secureClientPort=0\nssl.keyStore.location=odd/myid\nssl.clientAuth=none", "but found none"),
        ("dynamicConfigFile=absent", "cannot read absent"),
        ("dynamicConfigFile=absent\nserver.1=OWN:1", "the `server.` lines belong in that file"),
        ("dataDir=old", "old/version-2 holds ZooKeeper's data"),
        ("dataLogDir=old", "old/version-2 holds ZooKeeper's data"),
    ];
    for (lines, expected) in cases {
        let cfg = format!("dataDir=data\n{lines}\n");
        let files = [
            ("zoo.cfg", cfg.as_str()),
            ("data/myid", "1"),
            ("odd/myid", "server.1"),
            ("old/version-2/log.1", ""),
        ];
        assert_refused(&files, "--zoo-cfg zoo.cfg", expected);
    }
}

#[test]
fn an_invalid_toml_file_is_refused_with_its_line() {
    let cases = [
        ("id = 1\ndatadir = 'x'", "a.toml:2: in `datadir = 'x'`: unknown field `datadir`"),
        (
            "[[member]]\nid = 1\npeer_addr = 'OWN'\nvoter = true",
            "a.toml:4: in `voter = true`: unknown field `voter`",
        ),
        ("\r\n[[member]]\r\nid = 1", "a.toml:2: in `[[member]]`: missing field `peer_addr`"),
        ("zk_addr = '2181'", "a.toml:1: in `zk_addr = '2181'`: expected HOST:PORT"),
        ("id = -1", "a.toml:1: in `id = -1`: invalid value"),
        ("max_frame_bytes = 1", "max_frame_bytes (jute.maxbuffer) must be from 1024"),
    ];
    for (text, expected) in cases {
        assert_refused(&[("a.toml", text)], "--config a.toml", expected);
    }
}

#[test]
fn invalid_flags_are_refused_with_their_cause() {
    let pair = "id = 1\n[[member]]\nid = 1\npeer_addr = 'OWN'\n[[member]]\nid = 2\npeer_addr = 'OTHER'";
    let files = [("a.toml", pair), ("short", " 123 \n"), ("zoo.cfg", "tickTime=2000")];
    let cases = [
        ("--config absent", "cannot read absent"),
        ("--config .", "cannot read ."),
        ("--config zoo.cfg", "a zoo.cfg needs --zoo-cfg"),
        ("--config a.toml --zoo-cfg zoo.cfg", "cannot be used with"),
        ("--config a.toml --zk-addr localhost", "expected HOST:PORT"),
        ("--config a.toml --peer-addr 0.0.0.0:0", "0.0.0.0:0 is not on loopback"),
        ("--config a.toml --peer-secret-file short", "expected a peer secret of at least 16 bytes, got 3"),
        ("--config a.toml --peer-tls dial", "needs peer_cert_file, peer_key_file and peer_ca_file"),
        ("--config a.toml --https-addr 127.0.0.1:0", "needs tls_cert_file and tls_key_file"),
        ("--config a.toml --tls-cert-file short", "tls_cert_file is set, but no port uses it"),
        ("--config a.toml --admin-token-file short", "expected a token of at least 16"),
        ("--config a.toml --super-digest secret", "super_digest must have the form NAME:DIGEST"),
    ];
    for (args, expected) in cases {
        assert_refused(&files, args, expected);
    }
}

#[test]
fn a_cluster_starts_from_zoo_cfg_files_as_people_save_them() {
    let mut cluster = Cluster { servers: [300, 7, 12].map(Server::new).into() };
    let line = |server: &Server| {
        let role = if server.id == 7 { "observer" } else { "participant" };
        format!(
            "  server.{} = {}:3888:\\\r\n      {role};{} \r\n",
            server.id,
            server.peer_addr(),
            server.zk_addr()
        )
    };
    let members: String = cluster.servers.iter().map(line).collect();
    for server in &mut cluster.servers {
        let text = format!(
            "\u{feff}# ZooKeeper\r\n! staging\r\n\r\ntickTime : 2000\t\r\ninitLimit 10\r\ndataDir=data \r\nfoo.bar=1\r\n\
             metricsProvider.httpHost=127.0.0.1\r\nmetricsProvider.httpPort={}\r\n{members}",
            server.http_addr().port()
        );
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        server.write("zoo.cfg", if server.id == 12 { utf16 } else { text.into_bytes() });
        server.write("data/myid", format!(" {}\r\n", server.id));
        server.add_args(&["--zoo-cfg", "zoo.cfg"]);
        let (zk, http, peers) = (server.zk_addr(), server.http_addr(), server.peer_addr());
        assert_eq!(server.start(), format!("listening zookeeper={zk} http={http} peers={peers}\n"));
        assert!(server.log().contains("WARN zoo.cfg:7: foo.bar: unknown or unsupported key, ignored"));
    }
    assert_ne!(cluster.leader(), 1);
    assert_eq!(cluster[1].metric("quorate_role{role=\"observer\"}"), Some(1));
}
