//! The requests of the catalog's clients, as small values. Names have capitals, which the catalog must ignore.

use crate::server::shell;
use quorate_core::catalog::{
    Check, Definition, Entry, Name, Operation, Query, SERVER_CHECK, Service, Session, Status, Target,
};
use quorate_core::node::{CatalogRequest, Consistency, Message};
use quorate_machine::{Connection, NodeId};
use serde::{Deserialize, Serialize};

pub(crate) const KEYS: [&str; 3] = ["k/a", "k/ab", "k/b"];

/// A request for the catalog. Instances and checks belong to the server that gets it. Numbers name keys, sessions and checks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Call {
    Put {
        key: u8,
        value: u8,
    },
    Delete {
        key: u8,
    },
    DeleteTree,
    /// Opens a session. Its other settings vary with its number.
    Open {
        session: u16,
        ttl: u8,
        delay: u8,
    },
    Renew(u16),
    Destroy(u16),
    Acquire {
        key: u8,
        session: u16,
    },
    Release {
        key: u8,
        session: u16,
    },
    /// Registers an instance with a check, or redefines that check.
    Register {
        check: u8,
        rules: Rules,
        status: Status,
    },
    Deregister {
        check: u8,
    },
    RemoveCheck {
        check: u8,
    },
    /// Replaces a check by one that no server runs.
    Disown {
        check: u8,
    },
    RemoveNode,
    /// Reports to a TTL check.
    Report {
        check: u8,
        status: Status,
    },
    LimitTopics(u8),
    /// Reads all keys in a transaction.
    List(Consistency),
    Read {
        topic: Topic,
        consistency: Consistency,
        seen: u64,
        cached: u64,
    },
    Block {
        topic: Topic,
        consistency: Consistency,
        seen: u64,
    },
    /// The second request of a blocking query, whose result may have changed since the first.
    Watch {
        topic: Topic,
        consistency: Consistency,
        seen: u64,
    },
    /// The deadline of an unanswered request passes.
    GiveUp,
    /// A probe in flight ends.
    Probed(u8, Status),
}

/// How a check is run. Times are in ticks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Rules {
    Ttl {
        ttl: u8,
        deregister: u8,
    },
    /// Each probe decides.
    Plain {
        interval: u8,
        deregister: u8,
    },
    Thresholds {
        successes: u8,
        warnings: u8,
        failures: u8,
    },
    Damped {
        flaps: u8,
        period: u8,
    },
    BackingOff,
}

/// A query.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Topic {
    Nodes,
    Node(NodeId),
    Services,
    Service,
    Health,
    Instance(NodeId, u8),
    Checks,
    NodeChecks(NodeId),
    Key(u8),
    /// The keys that share this many bytes with this key.
    Prefix(u8, u8),
    Sessions,
    Session(u16),
}

fn key_name(key: u8) -> &'static str {
    KEYS[usize::from(key)]
}

fn session_id(session: u16) -> Name {
    format!("S{session}").into()
}

/// The id of a check. Checks 0 and 2 share an instance.
fn check_id(check: u8) -> Name {
    format!("C{check}").into()
}

fn instance_id(check: u8) -> Name {
    format!("I{}", check % 2).into()
}

impl Topic {
    pub(crate) fn query(self) -> Query {
        let name = |server: NodeId| Name::from(server.to_string());
        match self {
            Topic::Nodes => Query::Nodes,
            Topic::Node(server) => Query::Node(name(server)),
            Topic::Services => Query::Services,
            Topic::Service => Query::Service("WEB".into()),
            Topic::Health => Query::Health("WEB".into()),
            Topic::Instance(server, check) => Query::Instance(name(server), instance_id(check)),
            Topic::Checks => Query::Checks,
            Topic::NodeChecks(server) => Query::NodeChecks(name(server)),
            Topic::Key(key) => Query::Entry(key_name(key).into()),
            Topic::Prefix(key, bytes) => Query::Prefix(key_name(key).chars().take(bytes.into()).collect()),
            Topic::Sessions => Query::Sessions,
            Topic::Session(session) => Query::Session(session_id(session)),
        }
    }
}

impl Rules {
    fn definition(self) -> Definition {
        let mut definition = Definition::default();
        definition.interval_ms = 1;

        match self {
            Rules::Ttl { ttl, deregister } => {
                definition.interval_ms = 0;
                definition.ttl_ms = ttl.into();
                definition.deregister_ms = deregister.into();
            }
            Rules::Plain { interval, deregister } => {
                definition.interval_ms = interval.into();
                definition.deregister_ms = deregister.into();
            }
            Rules::Thresholds { successes, warnings, failures } => {
                definition.successes = successes;
                definition.warnings = warnings;
                definition.failures = failures;
            }
            Rules::Damped { flaps, period } => {
                definition.flaps = flaps;
                definition.damping_ms = period.into();
            }
            Rules::BackingOff => definition.backs_off = true,
        }
        definition
    }
}

fn session(node: &str, number: u16, ttl: u8, delay: u8) -> Session {
    let mut session = Session::new(&session_id(number), node);
    session.ttl_ms = ttl.into();
    session.lock_delay_ns = u64::from(delay) * 1_000_000;
    session.deletes = number % 3 == 2;

    match number % 4 {
        0 | 1 => session.node_checks.push(SERVER_CHECK.into()),
        2 => {}
        _ => session.service_checks.push(check_id(0)),
    }
    session
}

impl Call {
    /// The message of a client without a ZooKeeper session, on a new connection. Its numbers must rise.
    pub(crate) fn message(self, client: NodeId, number: u16, server: NodeId) -> Message {
        let on = Connection { client, number: 100_000 + u32::from(number) };
        Message::CatalogCall(on, self.request(server).into())
    }

    pub(crate) fn request(self, server: NodeId) -> CatalogRequest {
        let node = Name::from(server.to_string());
        let write = |operation| CatalogRequest::Execute(vec![operation].into(), Consistency::Default);
        let delete = |target| write(Operation::Delete(target, None));
        let entry = |key| Entry::new(key_name(key), b"").into();
        let new_check = |check, status| Check::new(&node, &check_id(check), &instance_id(check), status);

        match self {
            Call::Put { key, value } => write(Operation::put(Entry::new(key_name(key), &[value]))),
            Call::Delete { key } => delete(Target::Entry(key_name(key).into())),
            Call::DeleteTree => write(Operation::DeleteTree(KEYS[0].into())),
            Call::Open { session: number, ttl, delay } => {
                write(Operation::put(session(&node, number, ttl, delay)))
            }
            Call::Renew(session) => write(Operation::Renew(session_id(session))),
            Call::Destroy(session) => delete(Target::Session(session_id(session))),
            Call::Acquire { key, session } => write(Operation::Acquire(entry(key), session_id(session))),
            Call::Release { key, session } => write(Operation::Release(entry(key), session_id(session))),
            Call::Register { check, rules, status } => {
                let mut check = new_check(check, status);
                check.definition = rules.definition().into();
                let instance = Operation::put(Service::new(&node, &check.service, "Web"));
                CatalogRequest::Execute(
                    vec![instance, Operation::Define(check.into())].into(),
                    Consistency::Default,
                )
            }
            Call::Deregister { check } => delete(Target::Service(node, instance_id(check))),
            Call::RemoveCheck { check } => delete(Target::Check(node, check_id(check))),
            Call::Disown { check } => {
                let mut check = new_check(check, Status::Passing);
                check.definition = Rules::BackingOff.definition().into();
                write(Operation::put(check))
            }
            Call::RemoveNode => delete(Target::Node(node)),
            Call::Report { check, status } => write(Operation::Report {
                node,
                check: check_id(check),
                defined: None,
                status,
                output: "".into(),
            }),
            Call::LimitTopics(limit) => write(Operation::LimitTopics(limit.into())),
            Call::List(consistency) => {
                CatalogRequest::Execute(vec![Operation::GetTree("".into())].into(), consistency)
            }
            Call::Read { topic, consistency, seen, cached } => {
                CatalogRequest::Read { query: topic.query(), consistency, seen, cached }
            }
            Call::Block { topic, consistency, seen } => shell::blocking(topic.query(), consistency, seen),
            Call::Watch { topic, consistency, seen } => {
                CatalogRequest::Watch(topic.query(), consistency, seen)
            }
            Call::GiveUp => shell::give_up(),
            Call::Probed(position, status) => shell::probed(position, status),
        }
    }
}
