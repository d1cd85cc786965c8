//! Random calls over few names, so that they meet. No result depends on time: checks and sessions last an hour, and a key is used for
//! far less than a lock-delay.

use fastrand::Rng;
use serde_json::{Value, json};

/// Instances by id and name. An id keeps its name, because Consul does not update the name in existing checks.
const SERVICES: [(&str, &str); 4] = [("web", "web"), ("w2", "web"), ("Db", "Db"), ("d2", "Db")];
const CHECKS: &str = "c1|c2|service:web|service:w2|service:Db:1|service:Db:2";
const STATUS: &str = "passing|passing|warning|critical";

// Filters for each kind of row.
const NODE: &str = "Node == a|Meta.env == x|Meta.env != x|env in Meta|Address matches `2$`|TaggedAddresses is empty|Datacenter == dc1";
const CHECK: &str = "Status == passing|Status != passing|CheckID contains service|ServiceName == web|Output == o|Notes not matches n";
const SERVICE: &str = "Port == 80|v in Tags|Tags is not empty|Meta.env == y|Weights.Warning != 1|EnableTagOverride == true|Kind == ``|\
                       TaggedAddresses.lan_ipv4.Port == 80|Service == Db|w not in ID";
const HEALTH: &str = "Node.Node == a|Node.Meta.env == x|Checks.Status == passing|Checks.Status != passing|Checks is empty|\
                      Z not in Service.Tags|Service.Port != 80|Service.Connect.Native == false|Service.Proxy.Upstreams is empty";
const FLAT: &str = "Node != a|NodeMeta.env == x|ServicePort == 80|v in ServiceTags|ServiceMeta is empty|ServiceWeights.Passing == 10";

pub(super) struct Call {
    pub(super) method: &'static str,
    pub(super) path: String,
    pub(super) body: String,
    /// A path and a JSON pointer, whose value replaces `$index`.
    pub(super) index: Option<(String, String)>,
}

pub(super) struct Draw {
    rng: Rng,
    round: u32,
    index: Option<(String, String)>,
}

/// An alias that stands for no session is the id of an unknown one.
pub(super) fn session_alias(age: usize) -> String {
    format!("00000000-0000-0000-0000-{age:012}")
}

fn call(method: &'static str, path: &str, body: impl ToString) -> Call {
    Call { method, path: path.to_owned(), body: body.to_string(), index: None }
}

impl Draw {
    pub(super) fn new(rng: Rng) -> Draw {
        Draw { rng, round: 0, index: None }
    }

    /// Makes later calls name other keys.
    pub(super) fn change_keys(&mut self) {
        self.round += 1;
    }

    /// The calls that remove everything.
    pub(super) fn reset(&mut self) -> Vec<Call> {
        self.change_keys();
        let mut calls = vec![call("DELETE", "kv/?recurse", "")];
        calls.extend(SERVICES.map(|(id, _)| call("PUT", &format!("agent/service/deregister/{id}"), "")));
        calls.extend(
            ["c1", "c2", "_node_maintenance"]
                .map(|id| call("PUT", &format!("agent/check/deregister/{id}"), "")),
        );
        calls.extend(["a", "B"].map(|node| call("PUT", "catalog/deregister", json!({"Node": node}))));
        calls
    }

    pub(super) fn call(&mut self) -> Call {
        let kinds = [
            Draw::read,
            Draw::read,
            Draw::read,
            Draw::keys,
            Draw::sessions,
            Draw::agent,
            Draw::agent,
            Draw::catalog,
            Draw::txn,
        ];
        let mut call = kinds[self.rng.usize(..kinds.len())](self);
        match self.rng.u8(..80) {
            0 => call.method = self.of("POST|OPTIONS"),
            1 if !call.body.is_empty() => call.body = self.of("{|x|7|[1]").to_owned(),
            _ => {}
        }
        Call { index: self.index.take(), ..call }
    }

    fn of(&mut self, choices: &'static str) -> &'static str {
        self.rng.choice(choices.split('|').collect::<Vec<_>>()).unwrap()
    }

    fn mostly(&mut self, usual: &'static str, rare: &'static str) -> &'static str {
        let choices = if self.rng.u8(..15) == 0 { rare } else { usual };
        self.of(choices)
    }

    fn json(&mut self, choices: &'static str) -> Value {
        serde_json::from_str(self.of(choices)).unwrap()
    }

    /// An object with all required fields and some optional ones, in any letter case. Rarely one of the `faults` overrides them.
    fn object(&mut self, required: Value, optional: Value, faults: &'static str) -> Value {
        let mut fields = optional.as_object().unwrap().clone();
        fields.retain(|_, _| self.rng.bool());
        let fault = serde_json::from_str(self.mostly("{}", faults)).unwrap();
        fields.extend([required, fault].iter().flat_map(|it| it.as_object().unwrap().clone()));
        let case = [str::to_owned, str::to_lowercase, str::to_uppercase][self.rng.usize(..3)];
        fields.into_iter().map(|(name, value)| (case(&name), value)).collect()
    }

    fn key(&mut self) -> String {
        format!("{}/{}", { self.round }, self.of("a|a|a/b|a/b/c|ab|A|a/"))
    }

    fn session(&mut self) -> String {
        match self.mostly("alias", "|x") {
            "alias" => session_alias(self.rng.usize(..3)),
            invalid => invalid.to_owned(),
        }
    }

    fn service(&mut self) -> (&'static str, &'static str) {
        SERVICES[self.rng.usize(..SERVICES.len())]
    }

    /// Lets `$index` be the index of the record at this path.
    fn index_of(&mut self, path: String, pointer: &str) {
        self.index =
            Some((path, format!("{pointer}/{}", self.of("ModifyIndex|ModifyIndex|CreateIndex|None"))));
    }

    fn read(&mut self) -> Call {
        let (name, node) = (self.mostly("web|WEB|db", "|none"), self.mostly("a|b|server-1", "|none"));
        let (key, (id, own)) = (self.key(), self.service());
        let (tag, meta) = (self.of("|||tag=v|tag=z|tag=v&tag=Z"), self.of("|||node-meta=env:x"));
        let (path, tests) = match self.rng.u8(..20) {
            0..3 => (
                format!(
                    "health/service/{name}?{tag}&{meta}&{}",
                    self.of("||passing|passing=1|passing=false")
                ),
                HEALTH,
            ),
            3 => (format!("health/checks/{name}?{meta}"), CHECK),
            4 => (format!("health/node/{node}?"), CHECK),
            5 => {
                (format!("health/state/{}?{meta}", self.mostly("any|passing|warning|critical", "|x")), CHECK)
            }
            6 => (format!("catalog/service/{name}?{tag}&{meta}"), FLAT),
            7 => (format!("catalog/{}/{node}?", self.of("node|node-services")), SERVICE),
            8 => (format!("catalog/nodes?{meta}"), NODE),
            9 => (format!("catalog/services?{meta}"), ""),
            10 => (
                [format!("session/node/{node}?"), format!("session/info/{}?", self.session())]
                    [self.rng.usize(..2)]
                .clone(),
                "",
            ),
            11 => (
                self.of("session/list?|kv/?recurse|kv/?keys|kv/?keys&separator=/|kv/?|catalog/datacenters?")
                    .to_owned(),
                "",
            ),
            12 => ("agent/services?".to_owned(), SERVICE),
            13 => ("agent/checks?".to_owned(), CHECK),
            14 => (
                format!("agent/{}/{id}?{}", self.of("service|health/service/id"), self.of("|format=text")),
                "",
            ),
            15 => (format!("agent/health/service/name/{own}?{}", self.of("|format=text")), ""),
            _ => (format!("kv/{key}?{}", self.of("||raw|recurse|keys|keys&separator=/|recurse&raw")), ""),
        };
        let [one, other] = [self.of(tests), self.mostly(tests, "Nothing == 1|ID ==|(ID == a|Port == x")];
        let filter = match self.rng.u8(..6) {
            _ if tests.is_empty() || (path == "agent/checks?" && !tests.contains(other)) => String::new(),
            0 => other.to_owned(),
            1 => format!("{one} and not {other}"),
            2 => format!("({one} or {other})"),
            _ => String::new(),
        };
        // Which of two faults is reported is not compared.
        let is_faulty = !filter.is_empty()
            || path.contains("/?")
            || path.contains("/x?")
            || path.starts_with("agent")
            || path.contains("datacenters");
        let mode = self.mostly(
            "||stale|consistent|pretty|dc=dc1|index=1&wait=1ms",
            if is_faulty { "" } else { "stale&consistent|index=x|wait=1|dc=x" },
        );
        call(
            "GET",
            &format!(
                "{path}&{mode}&filter={}",
                form_urlencoded::byte_serialize(filter.as_bytes()).collect::<String>()
            ),
            "",
        )
    }

    fn keys(&mut self) -> Call {
        let (key, session) = (self.key(), self.session());
        self.index_of(format!("kv/{key}"), "/0");
        if self.rng.u8(..6) == 0 {
            return call(
                "DELETE",
                &format!("kv/{key}?{}", self.mostly("|recurse|cas=$index", "cas=x|recurse&cas=1")),
                "",
            );
        }
        let how = self.mostly(
            "|cas=$index|acquire=$|acquire=$|release=$",
            "cas=-1|cas=1&acquire=x|cas=99999999999999999999",
        );
        let how = how.strip_suffix('$').map_or(how.to_owned(), |name| format!("{name}{session}"));
        call(
            "PUT",
            &format!("kv/{key}?{how}{}", self.mostly("||&flags=18446744073709551615", "&flags=x")),
            self.of("|v|<é>"),
        )
    }

    fn sessions(&mut self) -> Call {
        if self.rng.bool() {
            return call("PUT", &format!("session/{}/{}", self.of("renew|destroy"), self.session()), "");
        }
        let checks = self.json(
            r#"{}|{}|{"Checks":[]}|{"NodeChecks":["c1"]}|{"Checks":["service:web"]}|{"ServiceChecks":[{"ID":"service:w2"}]}|
               {"Node":"a","NodeChecks":[]}|{"Node":"B","NodeChecks":["c1"]}|{"Node":"B"}"#,
        );
        let optional = json!({"Name": "n", "TTL": self.of("1h|0s|1.5h"), "Behavior": self.of("release|delete"), "LockDelay": self.json(r#""0s"|0|50|"2m""#)});
        call(
            "PUT",
            "session/create",
            self.object(
                checks,
                optional,
                r#"{"TTL":"9s"}|{"TTL":"25h"}|{"TTL":"7"}|{"Behavior":"x"}|{"Name":1}"#,
            ),
        )
    }

    fn instance(&mut self) -> Value {
        json!({
            "Port": self.rng.u16(80..82), "Address": self.of("127.0.0.2|::1|db.example"), "Tags": self.json(r#"["v"]|["Z","v","Z"]"#),
            "Meta": {"env": self.of("x|y")}, "Weights": {"Passing": 10, "Warning": self.rng.u8(..3)},
            "TaggedAddresses": {"wan": {"Address": "127.0.0.3", "Port": 1}},
        })
    }

    fn ttl_check(&mut self, mut required: Value, faults: &'static str) -> Value {
        required["TTL"] = self.json(r#""1h"|"60m30s"|3600000000000"#);
        let optional =
            json!({"Status": self.of(STATUS), "Notes": "n", "DeregisterCriticalServiceAfter": "2h"});
        self.object(required, optional, faults)
    }

    fn agent(&mut self) -> Call {
        let ((id, name), check) = (self.service(), self.of(CHECKS));
        let enable = self.mostly("enable=true|enable=1&reason=a+b|enable=false|enable=false", "|enable=x");
        let (path, body) = match self.rng.u8(..14) {
            0..4 => {
                let mut optional = self.instance();
                optional["Check"] = self.ttl_check(json!({}), "{}");
                optional["Checks"] = json!([self.ttl_check(json!({"Name": "named"}), "{}")]);
                let faults = r#"{"Name":""}|{"Address":"0.0.0.0"}|{"Weights":{"Warning":1}}|{"Weights":{"Passing":70000}}|{"Port":"80"}|
                                {"Meta":{"a b":""}}|{"Meta":{"consul-x":""}}|{"Colour":1}|{"Check":{"Notes":"n"}}|{"Check":{"TTL":"1h","Status":"x"}}"#;
                let required = json!({"ID": if id == name { "" } else { id }, "Name": name});
                (
                    format!("service/register{}", self.of("||?replace-existing-checks")),
                    self.object(required, optional, faults),
                )
            }
            4 | 5 => {
                let mut required = self.json(r#"{"Name":"c1"}|{"ID":"c2","Name":"title","ServiceID":"web"}"#);
                // In Consul an existing check has this status for a moment, and a critical one sometimes ends its sessions.
                required["Status"] = self.of("passing|warning").into();
                let faults = r#"{"Name":""}|{"TTL":"0s"}|{"TTL":"1x"}|{"Interval":"1s"}|{"Status":"x"}|{"TCP":"localhost:1"}"#;
                ("check/register".to_owned(), self.ttl_check(required, faults))
            }
            6 => (format!("service/deregister/{id}"), Value::Null),
            7 => (format!("check/deregister/{check}"), Value::Null),
            8 => (format!("service/maintenance/{id}?{enable}"), Value::Null),
            9 => (format!("maintenance?{enable}"), Value::Null),
            10 => (
                format!("check/update/{check}"),
                json!({"status": self.mostly(STATUS, "|x"), "Output": "o".repeat([1, 5000][self.rng.usize(..2)])}),
            ),
            _ => (
                format!("check/{}/{check}{}", self.of("pass|pass|warn|fail"), self.of("|?note=o")),
                Value::Null,
            ),
        };
        call("PUT", &format!("agent/{path}"), if body.is_null() { String::new() } else { body.to_string() })
    }

    fn stored_check(&mut self, node: &str) -> Value {
        let required = json!({"Node": node, "CheckID": self.of("c1|c2")});
        let optional = json!({"Name": "title", "Status": self.of(STATUS), "ServiceID": self.service().0, "Output": "o", "Notes": "n"});
        self.object(required, optional, "{}")
    }

    fn catalog(&mut self) -> Call {
        let (node, (id, name)) = (self.of("a|B"), self.service());
        if self.rng.u8(..4) == 0 {
            let optional = json!({"ServiceID": id, "CheckID": self.of("c1|c2")});
            return call(
                "PUT",
                "catalog/deregister",
                self.object(json!({"Node": node}), optional, r#"{"Node":""}|{"Datacenter":"x"}"#),
            );
        }
        let (mut instance, required) =
            (self.instance(), json!({"Node": node, "Address": self.of("127.0.0.1|127.0.0.2")}));
        instance["EnableTagOverride"] = true.into();
        let definition = json!({"HTTP": "http://localhost/", "Interval": "90s", "Timeout": "500ms", "Header": {"a": ["b", "c"]}});
        let optional = json!({
            "ID": self.of("|||11111111-1111-1111-1111-111111111111"), "NodeMeta": {"env": self.of("x|y")}, "TaggedAddresses": {"wan": "::1"},
            "SkipNodeUpdate": self.rng.bool(), "Datacenter": "dc1", "Check": self.stored_check(node),
            "Checks": [{"Name": "c3", "Status": self.of(STATUS), "Definition": definition}],
            "Service": self.object(json!({"ID": id, "Service": name}), instance, "{}"),
        });
        let faults = r#"{"Node":""}|{"Address":""}|{"ID":"x"}|{"Service":{"ID":"x"}}|{"Check":{"Name":"c1","Node":"other"}}|{"Datacenter":"x"}"#;
        call("PUT", "catalog/register", self.object(required, optional, faults))
    }

    fn txn(&mut self) -> Call {
        let mut operations = Vec::new();
        for _ in 0..self.rng.u8(1..4) {
            let mut operation = self.operation();
            // Consul reports success for these writes if their node or instance is missing, without making them.
            let node = if operation["Check"]["Verb"] == "cas" {
                operation["Check"]["Check"] = json!({"Node": "a", "CheckID": "c1"});
                &json!("a")
            } else {
                &operation["Service"]["Node"]
            };
            operations.extend(node.as_str().map(
                |node| json!({"Node": {"Verb": "set", "Node": {"Node": node, "Address": "127.0.0.4"}}}),
            ));
            operations.push(operation);
        }
        call(
            "PUT",
            "txn",
            if self.rng.u8(..30) == 0 {
                self.json(r#"[]|[{"KV":{"Verb":"set"}}]|[{"KV":{"Verb":"x","Key":"k"}}]"#)
            } else {
                operations.into()
            },
        )
    }

    fn operation(&mut self) -> Value {
        let (node, (id, name), verb) =
            (self.of("a|B"), self.service(), self.of("set|set|cas|get|delete|delete-cas"));
        match self.rng.u8(..12) {
            0 => {
                self.index_of(format!("catalog/node/{node}"), "/Node");
                json!({"Node": {"Verb": verb, "Node": {"Node": node, "Address": "127.0.0.4", "ModifyIndex": "$index"}}})
            }
            1 => {
                self.index_of(format!("catalog/node/{node}"), &format!("/Services/{id}"));
                json!({"Service": {"Verb": verb, "Node": node, "Service": {"ID": id, "Service": name, "Weights": {"Passing": 3, "Warning": 1}, "ModifyIndex": "$index"}}})
            }
            2 => json!({"Check": {"Verb": verb, "Check": self.stored_check(node)}}),
            _ => {
                let key = self.key();
                self.index_of(format!("kv/{key}"), "/0");
                let verb = self.of("set|set|cas|get|get-tree|lock|unlock|delete|delete-cas|delete-tree|check-index|check-session|check-not-exists");
                let required =
                    json!({"Verb": verb, "Key": key, "Index": "$index", "Session": self.session()});
                json!({"KV": self.object(required, json!({"Value": "dg==", "Flags": 5}), r#"{"Value":"?"}"#)})
            }
        }
    }
}
