//! Draws definitions, mostly valid ones. Few names are used, so that they meet.

use super::syntax::hcl;
use fastrand::Rng;
use serde_json::{Value, json};
use std::fmt;

/// Files to write, and then a PUT.
pub(super) struct Step {
    pub(super) files: Vec<(&'static str, String)>,
    pub(super) path: String,
    pub(super) body: String,
}

impl Step {
    pub(super) fn reload([json, hcl]: [String; 2]) -> Step {
        Step {
            files: vec![("a.json", json), ("b.hcl", hcl)],
            path: "agent/reload".to_owned(),
            body: String::new(),
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PUT {} {}", self.path, self.body)?;
        self.files.iter().try_for_each(|(name, text)| write!(f, "\n  {name}: {text:?}"))
    }
}

pub(super) struct Draw(pub(super) Rng);

impl Draw {
    fn one_in(&mut self, count: u8) -> bool {
        self.0.u8(..count) == 0
    }

    fn word(&mut self, words: &'static str) -> &'static str {
        self.0.choice(Vec::from_iter(words.split('|'))).unwrap()
    }

    /// Sets each field with this chance, in one of its spellings and to one of its values.
    fn add(&mut self, object: &mut Value, one_in: u8, choices: Value) {
        for (spellings, values) in choices.as_object().unwrap() {
            if self.one_in(one_in) {
                let key = self.0.choice(Vec::from_iter(spellings.split('|'))).unwrap();
                object[key] = self.0.choice(values.as_array().unwrap()).unwrap().clone();
            }
        }
    }

    fn check(&mut self, id_field: &str, id: &str) -> Value {
        let mut check = json!({});
        self.add(&mut check, 1, json!({"ttl|TTL": ["1h", "1.5h", "1h30m"]}));
        self.add(
            &mut check,
            3,
            json!({
                id_field: [id],
                "name": [id],
                "notes": ["", "é \"x\""],
                "status": ["passing", "warning", "critical", ""],
            }),
        );
        self.add(
            &mut check,
            8,
            json!({
                "deregister_critical_service_after": ["1h"],
                "tls_skip_verify": [true, false],
                "header": [{"a": ["1", "2"]}],
                "timeout": ["1s"],
            }),
        );
        self.add(&mut check, 50, json!({"timeout": ["soon"], "service": ["a"]}));
        check
    }

    fn service(&mut self, id: &str, is_file: bool) -> Value {
        let mut service = json!({self.word("name|Name|NAME"): id});
        self.add(
            &mut service,
            3,
            json!({
                "id|ID": [id, ""],
                "port|Port": [0, 80, 65535],
                "address": ["", "192.0.2.1", "2001:db8::1", "db.example"],
                "tags|Tags": [[], ["primary"], ["replica", "a=b", "replica"]],
                "meta": [{}, {"Key": "x", "snake_case": ""}],
                "enable_tag_override": [true, true, false],
                "weights": [{"passing": 10}, {"Passing": 3, "Warning": 0}, {"passing": 2, "warning": 5}],
                "tagged_addresses": [
                    {"wan": {"address": "192.0.2.2", "port": 1}, "lan_ipv4": {"address": "192.0.2.3"}},
                    {"lan_ipv6": {"address": "2001:db8::2"}},
                ],
            }),
        );
        self.add(&mut service, 40, json!({"prot": [1], "socket": ["one"]}));
        if is_file {
            self.add(&mut service, 8, json!({"weights": [{}, {"warning": 2}, [{"passing": 4}]], "meta": [[{"a": "b"}]], "token": ["x"]}));
        }

        let id_field = if is_file { "id|ID" } else { "CheckID|checkid" };
        if self.one_in(2) {
            service["check"] = self.check(id_field, &format!("{id}-single"));
        }
        if self.one_in(3) {
            service["checks"] =
                (0..self.0.u8(..3)).map(|index| self.check(id_field, &format!("{id}-{index}"))).collect();
        }
        service
    }

    fn separate_check(&mut self, service: &str) -> Value {
        let id = format!("check-{service}");
        let mut check = self.check("id", &id);
        check[self.word("id|name|name")] = id.into();
        self.add(&mut check, 2, json!({"service_id": [service]}));
        check
    }

    fn file(&mut self, [first, second]: [&str; 2]) -> Value {
        let mut file = match self.0.u8(..5) {
            0 => return json!({}),
            1 => json!({"services": [self.service(first, true), self.service(second, true)]}),
            2 => json!({"service": self.service(first, true), "services": [self.service(second, true)]}),
            _ => json!({self.word("service|Service"): self.service(first, true)}),
        };
        match self.0.u8(..4) {
            0 => file["check"] = self.separate_check(first),
            1 => file["checks"] = json!([self.separate_check(first)]),
            _ => {}
        }
        file
    }

    pub(super) fn step(&mut self) -> Step {
        let id = self.word("a|a|c|e|e");
        let (path, body) = match self.0.u8(..12) {
            0..5 => {
                let second = self.file(["c", "d"]);
                return Step::reload([self.file(["a", "b"]).to_string(), hcl(&mut self.0, &second)]);
            }
            5..8 => (
                format!("service/register{}", self.word("|?replace-existing-checks")),
                self.service(id, false),
            ),
            8 => ("check/register".to_owned(), self.separate_check(id)),
            9 => (format!("check/{}/service:{id}", self.word("pass|warn")), Value::Null),
            10 => (format!("service/maintenance/{id}?enable=true"), Value::Null),
            _ => (format!("service/deregister/{id}"), Value::Null),
        };

        // Consul takes camel case in all bodies, but not everywhere in files.
        let mut body = body.to_string();
        for key in [
            "deregister_critical_service_after",
            "tls_skip_verify",
            "service_id",
            "enable_tag_override",
            "tagged_addresses",
        ] {
            if self.one_in(2) {
                body = body.replace(key, &key.replace('_', ""));
            }
        }
        Step { files: Vec::new(), path: format!("agent/{path}"), body }
    }
}
