//! What `/ui/state` says.

use super::{browse, scene, state};
use crate::consul::{column, session, start};
use crate::members::wait_for_list;
use quorate_server_fixtures::client::{Client, EPHEMERAL, PERSISTENT, create, exists, four_letters};
use quorate_server_fixtures::cluster::{Server, wait_for, wait_until};
use serde_json::json;

#[test]
fn a_member_without_a_vote_is_shown_as_member_list_shows_it() {
    let cluster = scene::cluster_with_a_lost_vote();

    for server in &cluster.servers {
        let members = wait_for("the page to show the lost vote", || {
            let members = state(server, "")["members"].take();
            (members["rows"][2]["cause"] == "no_vote").then_some(members)
        });

        assert_eq!(members["rows"][2]["healthy"], false);
        wait_for_list(server, members["rows"][2]["problem"].as_str().unwrap());
        wait_for_list(server, members["tolerance"].as_str().unwrap());
    }
}

#[test]
fn a_server_without_a_port_for_peers_shows_none() {
    let mut server = Server::new(1);
    server.args.clear();
    server.add_args(&["--zk-addr", "127.0.0.1:0", "--http-addr", &server.http_addr().to_string()]);
    server.start();
    server.wait_until_ready();

    let members = state(&server, "view=members");
    assert!(column(&members["members"]["rows"], "/address")[0].ends_with(":0"), "{members}");
}

#[test]
fn a_service_that_is_down_comes_first_and_is_found_by_its_status() {
    let (cluster, mut client) = start(1, "");
    scene::add_services(&mut client);

    for query in ["", "view=overview", "view=services"] {
        let services = &state(&cluster[0], query)["services"];
        assert_eq!(services["total"], 204);
        assert_eq!(column(&services["rows"], "/name")[..2], ["webhooks", "api"]);

        let problems = &services["rows"][0]["instances"]["rows"][0]["problems"];
        assert_eq!(*problems, json!([format!("HTTP: {}", scene::OUTPUT)]));
    }

    let names = |query| column(&state(&cluster[0], query)["services"]["rows"], "/name").join(" ");
    assert_eq!(names("search=critical"), "webhooks api");
    assert_eq!(names("search=down"), "webhooks");
    assert_eq!(names("view=services&offset=202"), "service-199 service-200");
}

#[test]
fn a_lock_has_its_holders_name_age_and_token_and_its_waiters() {
    let (cluster, mut client) = start(1, "");
    let [mut holder, _waiter] = scene::add_lock(&cluster[0]);
    let id = session(&mut client, json!({"Name": "reports-0"}));
    client.put(&format!("kv/leader?acquire={id}"), "");
    let queue =
        |search| state(&cluster[0], &format!("search={search}"))["locks"]["rows"][0]["queue"]["rows"].take();

    let billing = queue("billing-0");
    let node = &browse(&cluster[0], "view=znodes&path=/locks/billing")[1];
    assert_eq!(column(&billing, "/name"), ["billing-0", "billing-1"]);
    assert_eq!([&billing[0]["holds"], &billing[1]["holds"]], [true, false]);
    assert_eq!(billing[0]["token"], holder.ok(exists(node)).stat().czxid.to_string());

    let reports = queue("reports-0");
    assert_eq!(column(&reports, "/name"), ["reports-0"]);
    assert_eq!(reports[0]["token"], client.get("kv/leader")[0]["ModifyIndex"].to_string());

    for name in ["billing-0", "reports-0"] {
        wait_until("the lock to age", || (100..60_000).contains(&queue(name)[0]["age_ms"].as_u64().unwrap()));
    }
}

#[test]
fn a_holder_without_a_name_is_shown_by_its_host() {
    let (cluster, mut client) = start(1, "four_letter_words = ['*']");
    let id = session(&mut client, json!({}));
    client.put(&format!("kv/leader?acquire={id}"), "");
    let mut holder = Client::connect(cluster[0].zk_addr());
    holder.ok(create("/lock-", b"", scene::EPHEMERAL_SEQUENTIAL));

    let all = state(&cluster[0], "");
    let hosts = column(&all["locks"]["rows"], "/queue/rows/0/host");
    assert_eq!(hosts[0], all["node"]);

    let connections = four_letters(cluster[0].zk_addr(), "cons").unwrap();
    assert!(connections.contains(&format!("/{}[", hosts[1])), "{hosts:?} in {connections}");
    assert_eq!(all["sessions"]["rows"][1][3], hosts[1]);
    assert_eq!(state(&cluster[0], &format!("search={}", hosts[1]))["locks"]["total"], 1);
}

#[test]
fn a_failing_host_without_services_comes_first_and_is_found() {
    let (cluster, mut client) = start(1, "");
    scene::register(&mut client, "api", "api-1", "critical");
    assert_eq!(state(&cluster[0], "view=overview")["hosts"]["failing"], 0);

    scene::add_failing_host(&mut client);
    let hosts = &state(&cluster[0], "view=overview")["hosts"];
    assert_eq!([&hosts["failing"], &hosts["total"]], [1, 3]);
    assert_eq!(hosts["rows"][0]["problems"], json!(["Disk: 98 % full"]));
    assert!(hosts["rows"][2]["status"].is_null(), "a host without checks is not known to be healthy");

    for search in ["DB-1", "192.0.2.7", "critical", "full", "rack=r12"] {
        let found = state(&cluster[0], &format!("view=hosts&search={search}"));
        assert_eq!(column(&found["hosts"]["rows"], "/name"), ["db-1"], "{search}");
    }
}

#[test]
fn a_host_has_its_checks_instances_and_metadata() {
    let (cluster, mut client) = start(1, "");
    scene::add_failing_host(&mut client);
    scene::register(&mut client, "api", "api-1", "passing");
    scene::register(&mut client, "api", "api-2", "critical");

    let host = &state(&cluster[0], "view=host&path=db-1")["host"];
    assert_eq!(host["meta"], json!([["rack", "r12"]]));
    assert_eq!(column(&host["checks"], "/output"), ["98 % full"]);

    let instances = &state(&cluster[0], "view=host&path=host")["host"]["instances"]["rows"];
    assert_eq!(column(instances, "/id"), ["api-2", "api-1"]);
    assert_eq!(column(instances, "/status"), ["critical", "passing"]);

    let services = &state(&cluster[0], "search=version=1.4")["services"]["rows"];
    assert_eq!(services[0]["instances"]["rows"][0]["meta"], json!([["version", "1.4"]]));
    assert!(state(&cluster[0], "view=host&path=other")["host"].is_null());
}

#[test]
fn a_quota_that_refuses_writes_is_shown_as_reached() {
    let (cluster, mut client) = start(1, "quota_bytes = 200000");
    wait_until("the quota", || cluster[0].metric("quorate_quota_bytes") == Some(200_000));
    let problem = || state(&cluster[0], "view=overview")["quota_problem"].take();
    assert!(problem().is_null());

    let value = "x".repeat(10_000);
    assert!((0..30).any(|key| client.call("PUT", &format!("kv/{key}"), &value).status != 200));
    wait_until("the page to show the quota", || problem().to_string().contains("200000 bytes is reached"));
}

#[test]
fn the_readers_at_the_front_hold_a_lock_together() {
    let (cluster, _) = start(1, "");
    let mut contenders = [(); 3].map(|()| Client::connect(cluster[0].zk_addr()));
    contenders[0].ok(create("/shared", b"", PERSISTENT));
    for (contender, name) in contenders.iter_mut().zip(["a__lock__02", "b__rlock__00", "c__rlock__01"]) {
        contender.ok(create(&format!("/shared/{name}"), b"", EPHEMERAL));
    }

    let sessions = &state(&cluster[0], "search=zookeeper")["sessions"]["rows"];
    let lock = &state(&cluster[0], "search=SHARED")["locks"]["rows"][0];
    assert_eq!(lock["holders"], json!([sessions[1][0], sessions[2][0]]));
    assert_eq!(lock["waiters"], json!([sessions[0][0]]));
}

#[test]
fn plain_ephemeral_nodes_are_no_lock() {
    let (cluster, _) = start(1, "");
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(create("/block-1", b"", EPHEMERAL));
    client.ok(create("/block-2", b"", EPHEMERAL));
    client.ok(create("/block-", b"", scene::EPHEMERAL_SEQUENTIAL));

    assert_eq!(state(&cluster[0], "")["locks"]["total"], 0);
    assert!(state(&cluster[0], "view=znodes&path=/")["lock"].is_null());
}

#[test]
fn keys_form_a_tree_whose_pages_reach_every_key() {
    let (cluster, mut client) = start(1, "");
    let server = &cluster[0];
    let keys = scene::add_keys(&mut client);
    // These sort directly before and behind the folder.
    for key in ["config", "config.", "config0"] {
        client.put(&format!("kv/{key}"), "");
    }

    assert_eq!(browse(server, "view=keys&limit=1"), ["config", "config.", "config/", "config0"]);

    let mut reached = Vec::new();
    for folder in browse(server, "view=keys&path=config/&limit=7") {
        reached.extend(browse(server, &format!("view=keys&path={folder}&limit=60")));
    }
    assert_eq!(reached, keys);

    assert_eq!(browse(server, "view=keys&search=49/KEY-9&limit=3"), keys[4990..]);
    assert_eq!(state(server, "view=keys&path=config/app-49/key-99")["item"]["value"], "value");
    let count = json!({"total": 5003, "partial": false, "visibility": "full"});
    assert_eq!(state(server, "view=overview")["counts"]["keys"], count);
}

#[test]
fn a_search_of_a_large_tree_stops_and_resumes() {
    let (cluster, _) = start(1, "");
    let server = &cluster[0];
    let mut client = Client::connect(server.zk_addr());
    let paths: Vec<String> = (0..20_100).map(|number| format!("/n{number:05}")).collect();
    for batch in paths.chunks(500) {
        for path in batch {
            client.send(create(path, b"", PERSISTENT));
        }
        client.flush().unwrap();
        for _ in batch {
            assert_eq!(client.receive().unwrap().error(), 0);
        }
    }

    let first = state(server, "view=znodes&search=n200");
    assert_eq!(first["children"]["rows"], json!([]));
    assert!(!first.to_string().contains("/n"), "the position of a scan may be a secret: {first}");
    assert_eq!(browse(server, "view=znodes&search=n200&limit=60"), paths[20_000..]);

    let last_page = state(server, "view=znodes&path=/&from=/n20099");
    assert_eq!(column(&last_page["children"]["rows"], "/key"), ["/n20099", "/zookeeper"]);
}

#[test]
fn the_state_keeps_its_keys() {
    let (cluster, mut client) = start(1, "");
    let id = session(&mut client, json!({}));
    client.put(&format!("kv/leader?acquire={id}"), "");

    let state = state(&cluster[0], "");
    for (object, keys) in [
        ("", "node datacenter obstacle members services keys sessions locks"),
        ("/members/rows/0", "id address node role own problem"),
        ("/services/rows/0", "name instances passing warning critical"),
        ("/services/rows/0/instances/rows/0", "id node address port tags status weight problems"),
        ("/keys", "total rows"),
        ("/keys/rows/0", "key value bytes index"),
        ("/sessions/rows/0", "0 1 2 3 4"),
        ("/locks/rows/0", "name api holders waiters"),
    ] {
        for key in keys.split(' ') {
            assert!(state.pointer(&format!("{object}/{key}")).is_some(), "no {object}/{key} in {state}");
        }
    }
}

#[test]
fn the_root_leads_to_the_page_and_bad_requests_are_refused() {
    let (_cluster, mut client) = start(1, "");

    for (request, status, text) in [
        ("GET /", 307, "Location: ./ui"),
        ("PUT /ui/state", 405, "GET"),
        ("GET /ui/state?view=other", 400, "Expected the view"),
        ("GET /ui/state?limit=201", 400, "from 1 to 200"),
        ("GET /ui/state?view=keys&resume=1", 410, "expired"),
    ] {
        client.send(&format!("{request} HTTP/1.1\r\nHost: localhost\r\n\r\n")).unwrap();
        let response = client.receive().unwrap();

        assert_eq!(response.status, status, "{request}");
        assert!(response.head.contains(text) || response.body.contains(text), "{response:?}");
    }
}
