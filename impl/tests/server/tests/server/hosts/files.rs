//! Service definition files, and the agent's own file.

use super::{REGISTER, addresses, agent_of, passing, start_agent};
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
        ("retry_join = [\"x\"]", "got \"retry_join\""),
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
