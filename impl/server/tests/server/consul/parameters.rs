//! Consul's parameters, headers and fields are either honoured or refused.

use super::{REGISTER, block, column, start};
use quorate_server_fixtures::rest::Response;
use serde_json::json;

#[track_caller]
fn assert_refused(response: Response, cause: &str) {
    assert!(response.status == 400 && response.body.contains(cause), "{cause}: {response:?}");
}

#[test]
fn a_request_for_another_tenant_changes_nothing() {
    let (_cluster, mut client) = start(1, "");
    client.put("kv/a/k?ns=default&partition=default&peer=", "v");

    for name in ["ns", "namespace", "partition", "ap", "peer", "sg", "sameness-group"] {
        assert_refused(client.call("DELETE", &format!("kv/a/?recurse&{name}=staging"), ""), name);
        assert_refused(client.call("GET", &format!("health/service/web?{name}=staging"), ""), name);
    }
    assert_eq!(client.call("DELETE", "kv/a/?recurse&datacenter=dc2", "").status, 500);
    for name in ["x-consul-namespace", "x-consul-partition"] {
        client.headers = format!("{name}: staging\r\n");
        assert_refused(client.call("DELETE", "kv/a/?recurse", ""), name);
    }
    client.headers.clear();

    for field in ["Namespace", "Partition", "PeerName"] {
        for (path, body) in [
            (REGISTER, json!({"Name": "a", field: "x"})),
            ("agent/check/register", json!({"Name": "a", "TTL": "1h", field: "x"})),
            ("catalog/register", json!({"Node": "a", "Address": "::1", field: "x"})),
            ("catalog/deregister", json!({"Node": "server-1", field: "x"})),
            ("session/create", json!({field: "x"})),
            ("session/create", json!({"ServiceChecks": [{"ID": "a", field: "x"}]})),
            ("txn", json!([{"KV": {"Verb": "delete-tree", field: "x"}}])),
            ("txn", json!([{"Check": {"Verb": "delete", "Check": {field: "x"}}}])),
        ] {
            assert_refused(client.call("PUT", path, &body.to_string()), field);
        }
    }
    assert_eq!(client.get("kv/?keys&ns=*"), json!(["a/k"]));
}

#[test]
fn the_fields_of_absent_features_are_refused() {
    let (_cluster, mut client) = start(1, "");

    for (field, value) in [("Connect", json!({"SidecarService": {}})), ("Ports", json!([{"Port": 80}]))] {
        assert_refused(client.call("PUT", REGISTER, &json!({"Name": "a", field: value}).to_string()), field);
    }
    for field in ["UDP", "H2PING", "OSService", "AliasNode", "OutputMaxSize"] {
        let check = json!({"Name": "a", "TTL": "1h", field: 1});
        for (path, body) in [
            (REGISTER, json!({"Name": "a", "Check": check})),
            ("catalog/register", json!({"Node": "a", "Address": "::1", "Check": {"Definition": check}})),
            ("agent/check/register", check),
        ] {
            assert_refused(client.call("PUT", path, &body.to_string()), field);
        }
    }
    assert_eq!(client.get("catalog/services"), json!({"consul": []}));
}

#[test]
fn the_fields_of_newer_clients_are_stored_and_returned() {
    let (_cluster, mut client) = start(1, "");
    let locality = json!({"Region": "eu", "Zone": "eu-1"});
    client.put(REGISTER, json!({"Name": "web", "ID": "bare", "Connect": {}, "Namespace": "default"}));
    client.put(REGISTER, json!({"Name": "web", "Locality": locality, "SocketPath": "/run/web"}));

    let service = client.get("agent/service/web");
    assert_eq!(service["Locality"], locality);
    assert_eq!(service["Meta"], json!({}));
    let found = client.get("catalog/service/web?filter=ServiceLocality.Region==eu");
    assert_eq!(column(&found, "/ServiceSocketPath"), ["/run/web"]);

    let id = "11111111-1111-1111-1111-111111111111";
    let definition = json!({"TCP": "web:1", "TCPUseTLS": true, "TLSServerName": "web"});
    let check = json!({"Name": "c", "Definition": definition});
    let node = json!({"Node": "a", "ID": id, "Address": "::1", "Locality": locality, "Check": check});
    client.put("catalog/register", node);
    assert_eq!(client.get(&format!("catalog/node/{id}"))["Node"]["Locality"], locality);
    assert_eq!(client.get("health/node/a")[0]["Definition"], definition);
}

#[test]
fn a_transaction_has_128_operations_and_may_read_missing_keys() {
    let (_cluster, mut client) = start(1, "");
    let step = |verb: &str, key: &str| json!({"KV": {"Verb": verb, "Key": key, "Value": "dg=="}});
    let writes: Vec<_> = (0..128).map(|number| step("set", &format!("k{number}"))).collect();
    assert_eq!(column(&client.put("txn", json!(writes))["Results"], "/KV/Key").len(), 128);

    let keys = ["k", "none", "k1"];
    let reads = keys.map(|key| step("get-or-empty", key));
    let results = &client.put("txn", json!(reads))["Results"];
    assert_eq!(column(results, "/KV/Key"), keys);
    let values = [0, 1, 2].map(|position| results[position]["KV"]["Value"].as_str());
    assert_eq!(values, [None, None, Some("dg==")]);
}

#[test]
fn a_report_for_an_unknown_check_gives_404() {
    let (cluster, mut client) = start(1, "");
    for verb in ["pass", "warn", "fail", "update"] {
        let response = client.call("PUT", &format!("agent/check/{verb}/c"), r#"{"Status": "passing"}"#);
        assert_eq!(response.status, 404, "{verb}");
    }

    client.put("agent/check/register", json!({"Name": "c", "TCP": cluster[0].http_addr(), "Interval": "1h"}));
    assert_eq!(client.call("PUT", "agent/check/pass/c", "").status, 500);
}

#[test]
fn a_list_of_names_wakes_when_a_record_behind_it_changes() {
    let (cluster, mut client) = start(1, "");
    client.put(REGISTER, json!({"Name": "web"}));
    client.put("kv/k", "old");

    for (list, path, body) in [
        ("catalog/services?", REGISTER, r#"{"Name": "web", "ID": "second"}"#),
        ("catalog/services?", "agent/service/deregister/web", ""),
        ("kv/?keys", "kv/k", "new"),
    ] {
        let before = client.call("GET", list, "");
        let mut waiting = block(&cluster[0], list, before.index());
        client.put(path, body);

        let after = waiting.receive().unwrap();
        assert!(after.index() > before.index() && after.body == before.body, "{path}: {after:?}");
    }
}

#[test]
fn a_path_is_redirected_to_its_canonical_form_unless_it_names_a_stored_key() {
    let (_cluster, mut client) = start(1, "");
    for (path, location) in [
        ("kv//app/a", "/v1/kv/app/a"),
        ("kv/x/../a%20b/.//?recurse", "/v1/kv/a%20b/?recurse"),
        ("/catalog/nodes", "/v1/catalog/nodes"),
        ("kv/../../..//x", "/v1/x"),
    ] {
        for method in ["GET", "PUT", "DELETE"] {
            let response = client.call(method, path, "");
            assert_eq!((response.status, response.header("Location")), (301, Some(location)));
        }
    }

    client.put("txn", json!([{"KV": {"Verb": "set", "Key": "/app/a", "Value": "dg=="}}]));
    assert_eq!(client.get("kv//app/a?raw"), "v");
}

#[test]
fn the_agent_reports_its_leader_members_and_metrics() {
    let (_cluster, mut client) = start(1, "");
    let leader = client.get("status/leader");
    assert_ne!(leader, "");
    assert_eq!(client.get("agent/self")["Stats"]["consul"]["leader_addr"], leader);

    assert_eq!(column(&client.get("agent/members?wan=1"), "/Name"), ["server-1.dc1"]);
    assert_eq!(client.get("agent/members?filter=Tags.role==node"), json!([]));
    assert_refused(client.call("GET", "agent/members?segment=a", ""), "segment");

    let line = "# TYPE quorate_zxid gauge\n";
    assert!(client.call("GET", "agent/metrics?format=prometheus", "").body.contains(line));
    client.headers = "Accept: application/openmetrics-text\r\n".to_owned();
    assert!(client.call("GET", "agent/metrics", "").body.contains(line));
}
