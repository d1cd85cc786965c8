//! ZooKeeper's `reconfig`.

use quorate_server_fixtures::client::{Client, EPHEMERAL, create, expect_end, four_letters, get};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_wire::zookeeper::Operation;

/// The super user's password is `test`.
pub(super) const ENABLED: &str = "reconfig = true\nsuper_digest = 'super:D/InIHSb7yEEbrWz8b9l71RjZJU='";

const LOGIN: Operation<'_> = Operation::Auth { scheme: "digest", credentials: Some(b"super:test") };

fn reconfig<'a>(joining: &'a str, leaving: &'a str, members: &'a str, version: i64) -> Operation<'a> {
    Operation::Reconfig { joining, leaving, members, version }
}

fn server_line(server: &Server) -> String {
    let peer_addr = server.peer_addr();
    format!("server.{}={peer_addr}:{}:participant;{}", server.id, peer_addr.port(), server.zk_addr())
}

#[test]
fn one_request_moves_a_cluster_to_three_other_servers() {
    let mut cluster = Cluster::start_with(3, ENABLED);
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(LOGIN);
    client.ok(create("/lock", b"", EPHEMERAL));
    wait_until("the first members", || listed_members(&mut client).matches("participant").count() == 3);
    client.ok(Operation::GetData { path: "/zookeeper/config", watch: true });
    (4..=6).for_each(|id| cluster.join(Server::new(id), ""));
    let lines: Vec<String> = cluster.servers[3..].iter().map(server_line).collect();
    let answer = client.ok(reconfig("", "", &lines.join(","), 0));
    let text = format!("{}\nversion={:x}", lines.join("\n"), answer.stat().mzxid);
    assert_eq!(answer.data(), Some(text.as_bytes()));
    assert_eq!(client.events[0].path, "/zookeeper/config");
    expect_end(&mut client.stream);

    cluster.servers.drain(..3);
    let mut client = Client::connect_with(cluster[0].zk_addr(), &client.resumption());
    assert_eq!(client.ok(get("/lock")).stat().ephemeral_owner, client.session.session);
    assert_eq!(client.ok(get("/zookeeper/config")).data(), answer.data());
    let conf = four_letters(cluster[0].zk_addr(), "conf").unwrap();
    assert!(conf.contains(&text) && !conf.contains("server.1"), "{conf}");
}

#[test]
fn a_refused_request_has_zookeepers_error_and_changes_nothing() {
    let mut cluster = Cluster::start_with(3, ENABLED);
    let mut client = Client::connect(cluster[0].zk_addr());
    assert_eq!(client.call(reconfig("", "3", "", -1)).error(), -102);
    client.ok(LOGIN);
    cluster[2].kill();
    cluster.leader();
    let cases = [
        (reconfig("", "2", "", -1), -13),
        (reconfig("", "3", "", 7), -103),
        (reconfig("", "1,2,3", "", -1), -8),
        (reconfig("", "", "", -1), -8),
        (reconfig("", "three", "", -1), -8),
        (reconfig("", "3", "1=127.0.0.1:0:1", -1), -8),
        (reconfig("server.4=localhost", "", "", -1), -8),
    ];
    for (request, error) in cases {
        assert_eq!(client.call(request.clone()).error(), error, "{request:?}");
    }
    assert_eq!(cluster[0].metric("quorate_configuration"), Some(0));
}

fn listed_members(client: &mut Client) -> String {
    String::from_utf8(client.ok(get("/zookeeper/config")).data().unwrap().to_vec()).unwrap()
}

#[test]
fn a_single_member_is_listed_and_grows_unless_it_is_standalone() {
    let mut servers = [Server::new(1), Server::new(2)];
    let lines = servers.each_ref().map(server_line);
    for (index, server) in servers.iter_mut().enumerate() {
        let settings = [
            "dataDir=data",
            "standaloneEnabled=false",
            "reconfigEnabled=true",
            "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
        ];
        server.write("zoo.cfg", format!("{}\n{}", settings.join("\n"), lines[..=index].join("\n")));
        server.write("data/myid", server.id.to_string());
        server.add_args(&["--zoo-cfg", "zoo.cfg"]);
        server.start();
    }

    let mut client = Client::connect(servers[0].zk_addr());
    assert_eq!(listed_members(&mut client), format!("{}\nversion=0", lines[0]));

    client.ok(LOGIN);
    client.ok(reconfig(&lines[1], "", "", 0));
    let listed = listed_members(&mut Client::connect(servers[1].zk_addr()));
    assert!(listed.starts_with(&lines.join("\n")), "{listed}");

    let standalone = Cluster::start(1);
    assert_eq!(listed_members(&mut Client::connect(standalone[0].zk_addr())), "");
}
