//! Service definition files, and the agent's own file.

use super::{REGISTER, addresses, agent_of, passing, start_agent};
use crate::consul::dns::{dig, has_dig};
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_server_fixtures::instances::{Instance, Mode};
use quorate_server_fixtures::rest::Rest;
use serde_json::json;
use std::fs;

const HCL: &str = r##"
# Comments have /* three */ forms.
service {
  name = "web", port = 80 // with a comma
  tags = ["a", "b \"c\"",]
  meta { "team" = "#1" }
  enable_tag_override = false
  check {
    id = "probe" /* and
    so on */
    http = "http://ADDRESS/"
    header = { x-secret = ["hidden"] }
    interval = "1s"
    notes = <<-END
      two
       lines
      END
  }
}
services = [{ name = "cache" }]
services { name = "queue" }
"##;

fn ids(client: &mut Rest, list: &str) -> Vec<String> {
    client.get(list).as_object().unwrap().keys().cloned().collect()
}

#[test]
fn definition_files_are_applied_and_reloaded_as_a_whole() {
    let cluster = Cluster::start(1);
    let instance = Instance::start("web");
    let (mut agent, mut client) = start_agent(&cluster, 1, "");
    client.put(REGISTER, json!({"Name": "api"}));

    let check = json!({"name": "alive", "service_id": "queue", "ttl": "1h"});
    agent.write("conf/a.json", json!({"service": {"name": "db"}, "checks": [check]}).to_string());
    agent.write("conf/b.hcl", HCL.replace("ADDRESS", &instance.address).replace('\n', "\r\n"));
    agent.signal("HUP");
    wait_until("the probe to pass", || passing(&mut client, "web") == 1);

    assert_eq!(ids(&mut client, "agent/services"), ["api", "cache", "db", "queue", "web"]);
    assert_eq!(client.get("agent/checks")["probe"]["Notes"], "two\n lines\n");
    let web = &client.get("health/service/web")[0]["Service"];
    assert_eq!([&web["Tags"], &web["Meta"]], [&json!(["a", "b \"c\""]), &json!({"team": "#1"})]);
    assert!(instance.count("hidden") > 0);
    instance.set(Mode::Status(500));
    wait_until("the probe to fail", || passing(&mut client, "web") == 0);

    fs::remove_file(agent.dir().join("conf/a.json")).unwrap();
    for (text, error) in [
        ("service {\n name = web }", "c.hcl: line 2: expected a value, got web"),
        ("service { name = \"x\"", "the end of the file"),
        ("service { name = \"x }", "not closed"),
        (&format!("service = {}", "[".repeat(10_000)), "nested"),
        ("servise = [\"x\"]", "got \"servise\""),
        ("check { name = \"c\" ttl = \"1s\" service = \"web\" }", "unknown field \"service\""),
        ("service { name \"x\" }", "expected = before a value"),
        ("service { name = \"x\" prot = 1 }", "prot"),
        ("service { name = \"Web\" }", "defined twice"),
        ("check { name = \"c\" ttl = \"1s\" service_id = \"none\" }", "unknown service \"none\""),
        ("services = [\n{ name = \"x\" },\n{ port = 1 }]", "c.hcl: line 3: Missing service name"),
    ] {
        agent.write("conf/c.hcl", text);
        let response = client.call("PUT", "agent/reload", "");
        assert!(response.status == 500 && response.body.contains(error), "{error}: {response:?}");
        assert!(response.body.contains("c.hcl: line "), "{response:?}");
    }
    assert_eq!(ids(&mut client, "agent/checks"), ["alive", "probe"]);

    agent.stop();
    agent.write("conf/c.hcl", "");
    agent.start();
    agent.wait_until_ready();
    assert_eq!(ids(&mut client, "catalog/services"), ["api", "cache", "consul", "queue", "web"]);
    assert_eq!(ids(&mut client, "agent/checks"), ["probe"]);
}

#[test]
fn a_data_directory_of_format_1_opens() {
    let cluster = Cluster::start(1);
    let mut agent = agent_of(&addresses(&cluster), 1, "");
    agent.write("quorated-agent/agent.json", include_str!("v1-agent.json"));
    agent.start();
    agent.wait_until_ready();

    // Its other service came from a file.
    let mut client = Rest::new(agent.http_addr());
    assert_eq!(ids(&mut client, "agent/services"), ["web"]);
    assert_eq!(passing(&mut client, "web"), 0);
    client.put("agent/check/pass/service:web", "");
    wait_until("the instance to pass", || passing(&mut client, "web") == 1);
}

#[test]
fn files_have_consuls_defaults_and_stored_checks_keep_their_ids() {
    let cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "");
    let definition = |name| json!({"name": name, "check": {"name": "one", "ttl": "1h"}, "checks": [{"name": "list", "ttl": "2h"}]});
    // The API numbers them as older releases did in files.
    client.put(REGISTER, definition("old"));

    agent.write("conf/a.json", json!({"services": [definition("old"), definition("new")]}).to_string());
    agent.write("conf/b.hcl", r#"check { id = "unnamed" ttl = "1h" }
        service { name = "web" weights { passing = 10 } tagged_addresses "wan" { address = "192.0.2.1" port = 1 } }"#);
    agent.write("conf/empty.json", "");
    agent.write("conf/WEB.JSON", "{");

    for _ in 0..2 {
        agent.kill();
        agent.start();
        let checks = client.get("agent/checks");
        assert_eq!(
            ["service:old:1", "service:new:1", "unnamed"].map(|id| &checks[id]["Name"]),
            ["one", "list", ""]
        );
    }
    let web = client.get("agent/service/web");
    assert_eq!(web["Weights"], json!({"Passing": 10, "Warning": 1}));
    assert_eq!(web["TaggedAddresses"]["wan"]["Port"], 1);
    agent.wait_for_log("skipping conf/WEB.JSON");
}

#[test]
fn a_tagged_address_a_url_with_a_space_and_wrapped_base64_work() {
    let cluster = Cluster::start(1);
    let instance = Instance::start("web");
    let (agent, mut client) = start_agent(&cluster, 1, "");

    client.put("txn", json!([{"KV": {"Verb": "set", "Key": "k", "Value": "YWJj\r\nZGVm\n"}}]));
    assert_eq!(client.get("kv/k?raw"), "abcdef");

    let check = json!({"HTTP": format!("http://{}/a b", instance.address), "Interval": "1s"});
    let tagged = json!({"lan_ipv6": {"Address": "2001:db8::1"}, "wan_ipv6": {"Address": "2001:db8::2"}});
    client.put(REGISTER, json!({"Name": "web", "TaggedAddresses": tagged, "Check": check}));
    wait_until("the probe to pass", || passing(&mut client, "web") == 1);
    assert!(instance.count("/a%20b") > 0);

    let tagged = json!({"lan_ipv6": "2001:db8::3"});
    client.put("catalog/register", json!({"Node": "far", "Address": "192.0.2.1", "TaggedAddresses": tagged, "Service": {"Service": "db"}}));
    if has_dig() {
        assert_eq!(dig(&agent, "+short web.service.consul"), ["127.0.0.1"]);
        for (name, address) in
            [("web.service", "2001:db8::1"), ("db.service", "2001:db8::3"), ("far.node", "2001:db8::3")]
        {
            assert_eq!(dig(&agent, &format!("+short {name}.consul AAAA")), [address]);
        }
    }
}

#[test]
fn a_registration_through_the_api_outlives_its_file() {
    let cluster = Cluster::start(1);
    let (mut agent, mut client) = start_agent(&cluster, 1, "");
    agent.write("conf/a.hcl", r#"services = [{ name = "db" }, { name = "web", port = 0x50 }]"#);
    client.put("agent/reload", "");
    client.put(REGISTER, json!({"Name": "web", "Port": 80}));

    agent.kill();
    agent.write("conf/a.hcl", "");
    agent.start();
    assert_eq!(ids(&mut client, "agent/services"), ["web"]);
}
