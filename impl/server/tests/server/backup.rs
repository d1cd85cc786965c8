//! Backups, and the clusters that are restored from them.

use crate::environment::is_full_tier;
use crate::members::add;
use quorate_server_fixtures::client::{Client, EPHEMERAL, PERSISTENT, acl, create, exists, get};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::ledger::{Ledger, audit};
use quorate_server_fixtures::operator::{assert_fails, files, member, quorated, seed};
use quorate_server_fixtures::rest::Rest;
use quorate_wire::zookeeper::Operation;
use serde_json::json;
use std::fs;
use std::os::unix::fs::PermissionsExt;

fn save(server: &Server, args: &str) -> Result<String, String> {
    quorated(server.dir(), &format!("snapshot save {args} --addr {}", server.http_addr()))
}

/// The command that restores a backup in this server's directory.
fn restore_of(server: &Server, name: &str) -> String {
    format!("snapshot restore {}", server.dir().join(name).display())
}

#[test]
fn a_backup_under_load_restores_with_greater_tokens_and_without_sessions() {
    let mut old = Cluster::start(3);
    let (mut client, nodes) =
        (Client::connect(old[0].zk_addr()), if is_full_tier() { 100_000 } else { 1_000 });
    (0..nodes).for_each(|at| client.send(create(&format!("/{at}"), &[7; 100], PERSISTENT)));
    client.flush_in_background();
    (0..nodes).for_each(|_| assert_eq!(client.receive().unwrap().error(), 0));
    let sample = client.ok(get("/999")).body;
    let mut rest = Rest::new(old[0].http_addr());
    rest.put("agent/service/register", json!({"Name": "db"}));
    let session = rest.put("session/create", json!({"Checks": []}));
    assert_eq!(rest.put(&format!("kv/held?acquire={}", session["ID"].as_str().unwrap()), "1"), true);

    // The server that takes the backup has missed the latest writes.
    old[2].stop();
    let ledger = Ledger::start(vec![old[0].zk_addr()]);
    let before = ledger.advance();
    old[2].start();
    let summary = save(&old[2], "backup").unwrap();
    let (after, mut writer) = (ledger.advance(), ledger.stop());
    let old_token = writer.ok(create("/lock", b"", EPHEMERAL)).stat().czxid;
    old.servers.iter_mut().for_each(Server::kill);
    assert_eq!(quorated(old[2].dir(), "snapshot inspect backup"), Ok(summary));

    let mut new = Cluster::configure(2, 0, "cluster_id = 'named'");
    seed(&new.servers, &restore_of(&old[2], "backup"));
    new.start_all();
    assert!((before..after).contains(&audit(new[1].zk_addr())));
    assert_eq!(Client::connect_with(new[0].zk_addr(), &writer.resumption()).session.timeout_ms, 0);
    let mut client = Client::connect(new[0].zk_addr());
    assert_eq!(client.ok(exists("/")).stat().num_children, nodes + 2, "only /writer is gone");
    assert_eq!((client.ok(get("/999")).body, client.ok(get("/ledger")).data()), (sample, None));
    let token = client.ok(create("/lock", b"", EPHEMERAL)).stat().czxid;
    assert!(token > old_token + (1 << 39), "{token} after {old_token}");
    let mut rest = Rest::new(new[0].http_addr());
    assert_eq!([rest.get("session/list"), rest.get("kv/held?raw")], [json!([]), json!(1)]);
    for (path, count) in
        [("health/service/db?passing", 1), ("catalog/nodes", 2), ("catalog/service/consul", 2)]
    {
        wait_until(path, || rest.get(path).as_array().unwrap().len() == count);
    }
    new.servers.iter_mut().for_each(Server::kill);
    new.start_all();
    assert_eq!(Client::connect(new[1].zk_addr()).ok(exists("/lock")).stat().czxid, token);
}

#[test]
fn a_backup_of_protected_znodes_needs_the_admin_token() {
    let mut cluster = Cluster::start(1);
    let server = &mut cluster[0];
    let mut owner = Client::connect(server.zk_addr());
    owner.ok(Operation::Auth { scheme: "digest", credentials: Some(b"owner:password") });
    owner.ok(create("/secret", b"classified", PERSISTENT));

    let readable = [acl(31, "ip", "127.0.0.1"), acl(1, "world", "anyone")].concat();
    let writable = [acl(31, "auth", ""), acl(30, "world", "anyone")].concat();
    for (acl, is_public) in [(readable, true), (writable, false), (acl(31, "auth", ""), false)] {
        owner.ok(Operation::SetAcl { path: "/secret", acl, version: -1 });
        assert_eq!(Client::connect(server.zk_addr()).call(get("/secret")).error() == 0, is_public);
        if is_public {
            save(server, "public").unwrap();
            continue;
        }

        for args in ["file", "file --stale"] {
            assert_fails(save(server, args), "start the server with --admin-token-file FILE");
        }
        assert!(!server.dir().join("file").exists());
    }

    server.kill();
    server.write("token", "0123456789abcdef");
    server.add_args(&["--admin-token-file", "token"]);
    server.start();
    assert_fails(save(server, "file"), "the admin token is required");
    save(server, "file --token-file token").unwrap();
}

#[test]
fn a_backup_has_no_password_of_a_session() {
    let server = &mut Cluster::start(1)[0];
    let mut client = Client::connect(server.zk_addr());
    client.ok(create("/lock", b"", EPHEMERAL));
    let password = client.session.password.clone();
    let has_password = |bytes: &[u8]| bytes.windows(password.len()).any(|window| *window == password[..]);

    let summary = save(server, "online").unwrap();
    assert!(summary.contains("\nsessions: 1\n"), "{summary}");
    Client::connect_with(server.zk_addr(), &client.resumption()).ok(exists("/lock"));

    server.kill();
    assert!(files(&server.data_dir()).values().any(|bytes| has_password(bytes)));
    quorated(server.dir(), &format!("snapshot save offline --data-dir {}", server.data_dir().display()))
        .unwrap();
    for name in ["online", "offline"] {
        assert!(!has_password(&fs::read(server.dir().join(name)).unwrap()), "the {name} backup has it");
    }
}

#[test]
fn a_backup_of_credentials_that_clients_cannot_read_needs_the_admin_token() {
    let server = &Cluster::start(1)[0];
    let mut owner = Client::connect(server.zk_addr());
    owner.ok(Operation::Auth { scheme: "digest", credentials: Some(b"owner:password") });
    owner.ok(create("/readable", b"", PERSISTENT));

    let mut allow_anyone = |permissions| {
        let acl = [acl(31, "auth", ""), acl(permissions, "world", "anyone")].concat();
        owner.ok(Operation::SetAcl { path: "/readable", acl, version: -1 });
    };
    allow_anyone(1);
    assert_fails(save(server, "masked"), "the digests of passwords");
    allow_anyone(17);
    save(server, "unmasked").unwrap();

    let mut rest = Rest::new(server.http_addr());
    let address = server.http_addr();
    let url = format!("http://{address}/healthz");
    for mut check in [
        json!({"HTTP": url, "Header": {"Authorization": ["Bearer secret"]}}),
        json!({"HTTP": url, "Method": "POST", "Body": "secret"}),
        json!({"HTTP": format!("http://user:secret@{address}/healthz")}),
    ] {
        check["Name"] = json!("probe");
        check["Interval"] = json!("1h");
        rest.put("agent/check/register", check);
        assert_fails(save(server, "hidden"), "some health checks");
    }
    rest.put("agent/check/register", json!({"Name": "probe", "HTTP": url, "Interval": "1h"}));
    save(server, "plain").unwrap();
}

#[test]
fn a_restore_forgets_changed_members_and_its_cluster_can_grow() {
    let mut old = Cluster::start(2);
    Client::connect(old[0].zk_addr()).ok(create("/a", b"kept", PERSISTENT));
    member(&old[0], "remove 2").unwrap();
    save(&old[0], "backup").unwrap();
    old.servers.iter_mut().for_each(Server::kill);
    let mut new = Cluster::configure(2, 0, "cluster_id = 'named'");
    seed(&new.servers, &restore_of(&old[0], "backup"));
    new.start_all();
    let mut reader = Client::connect(new[1].zk_addr());
    wait_until("the new members", || {
        let listed = reader.ok(get("/zookeeper/config"));
        listed.data().unwrap().starts_with(format!("server.1={}:", new[0].peer_addr()).as_bytes())
    });
    assert!(add(&mut new, 3, "cluster_id = 'named'").starts_with("configuration 2: voters [1, 2, 3]"));
    let read = Client::connect(new[2].zk_addr()).ok(get("/a"));
    assert!(read.data() == Some(b"kept") && read.header.zxid > 1 << 40, "{read:?}");
}

#[test]
fn only_servers_of_one_restore_form_a_cluster() {
    let mut cluster = Cluster::start_with(3, "cluster_id = 'named'");
    let [restore, other] = ["first", "second"].map(|name| {
        save(&cluster[0], name).unwrap();
        restore_of(&cluster[0], name)
    });
    cluster.servers.iter_mut().for_each(Server::kill);
    cluster.servers[..2].iter().for_each(|server| fs::remove_dir_all(server.data_dir()).unwrap());
    let output = seed(&cluster.servers[..2], &restore);
    cluster[0].start();
    let third = &mut cluster[2];
    for case in ["old", "empty", "restored separately"] {
        if case == "restored separately" {
            seed(std::slice::from_ref(third), &restore);
        }
        third.write("stderr", "");
        third.start();
        third.wait_for_log(if case == "empty" { "founding no cluster" } else { "the cluster id is" });
        assert_eq!(third.metric("quorate_peer_connected{peer=\"1\"}"), Some(0), "{case}");
        third.kill();
        fs::remove_dir_all(third.data_dir()).unwrap();
    }
    let id = &output[output.find("--seed-id").unwrap()..];
    let run = |command: &str| quorated(third.dir(), &format!("{command} --config quorated.toml {id}"));
    for command in [other, format!("{restore} --zxid-jump 5"), format!("{restore} --cluster-id other")] {
        assert_fails(run(&command), "--seed-id does not match");
    }
    run(&restore).unwrap();
    cluster.start_all();
}

#[test]
fn a_later_restore_of_the_same_backup_has_greater_zxids() {
    let server = &Cluster::start(1)[0];
    save(server, "backup").unwrap();
    let restore = || {
        let output = seed(&Cluster::configure(1, 0, "").servers, &restore_of(server, "backup"));
        u64::from_str_radix(output.split_once("new zxid: 0x").unwrap().1.trim(), 16).unwrap()
    };
    let first = restore();
    wait_until("the next second", || restore() >= first + (1 << 20));
}

#[test]
fn a_damaged_backup_is_refused_and_nothing_is_overwritten() {
    let server = &mut Cluster::start(1)[0];
    let (dir, file) = (server.dir().to_owned(), server.dir().join("backup"));
    save(server, "backup").unwrap();
    let bytes = fs::read(&file).unwrap();
    assert_fails(save(server, "backup"), "backup exists");
    assert_eq!(
        (&fs::read(&file).unwrap(), file.metadata().unwrap().permissions().mode() & 0o777),
        (&bytes, 0o600)
    );
    assert_fails(quorated(&dir, "snapshot restore backup"), "locked by another process");
    server.stop();
    let before = files(&server.data_dir());
    assert_fails(quorated(&dir, "snapshot restore backup"), "must be empty");
    assert_fails(quorated(&dir, "snapshot restore backup --data-dir ."), "must be empty");
    let mut flipped = bytes.clone();
    flipped[bytes.len() - 40] ^= 1;
    for (bad, message) in
        [(&bytes[..bytes.len() / 2], "truncated"), (&flipped, "checksum"), (&[0; 99], "not a backup")]
    {
        server.write("bad", bad);
        for command in ["inspect bad", "restore bad", "restore bad --data-dir new"] {
            assert_fails(quorated(&dir, &format!("snapshot {command}")), message);
        }
    }
    assert!(files(&server.data_dir()) == before && !dir.join("new").exists());
}

#[test]
fn a_survivor_without_a_quorum_gives_only_a_stale_backup() {
    let mut old = Cluster::start(3);
    Client::connect(old[0].zk_addr()).ok(create("/kept", b"", PERSISTENT));
    old.servers.truncate(1);
    assert_fails(save(&old[0], "backup"), "pass --stale");
    assert!(save(&old[0], "backup --stale").unwrap().contains("stale: true"));
    old[0].kill();
    let mut new = Cluster::configure(1, 0, "");
    seed(&new.servers, &restore_of(&old[0], "backup"));
    new.start_all();
    Client::connect(new[0].zk_addr()).ok(exists("/kept"));
}
