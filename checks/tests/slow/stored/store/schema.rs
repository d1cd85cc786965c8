//! The stored shapes of the registry's commands, replies and chunks, without any behaviour.

use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    Registry(RegistryCommand),
    Keys(KeysCommand),
    Sync,
}

impl Weigh for Command {}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Output {
    Registry(RegistryOutput),
    Keys(KeysOutput),
    Synced,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Chunk {
    Registry(RegistryChunk),
    Keys(KeysChunk),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum RegistryCommand {
    Register { instance: Instance, seen: u64 },
    Deregister { name: Name, incarnation: Option<u64> },
    Report { name: Name, incarnation: u64, check: String, status: Status, number: u64 },
    Maintain { name: Name, is_on: bool },
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum RegistryOutput {
    Registered { incarnation: u64, described: u64 },
    Done,
    Unknown,
    Stale(u64),
    Invalid(Invalid),
    Full,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum RegistryChunk {
    Head { services: u64, graves: [u32; 2] },
    Instances(Vec<(Name, Registered)>),
    Lists(Vec<(Selection, List)>),
    Removed(Vec<(u16, u64)>),
    Emptied(Vec<(u16, u64)>),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Name {
    service: String,
    id: String,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Instance {
    name: Name,
    address: String,
    port: u16,
    tags: Vec<String>,
    meta: BTreeMap<String, String>,
    weight: u32,
    checks: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Status {
    Passing,
    Warning,
    Critical,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Invalid {
    Nameless,
    Long,
    Many,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Registered {
    instance: Instance,
    incarnation: u64,
    described: u64,
    is_maintained: bool,
    checks: Vec<Checked>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Checked {
    status: Status,
    number: u64,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Selection {
    service: String,
    tag: Option<String>,
    is_passing: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct List {
    index: u64,
    members: u32,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum KeysCommand {
    Open { delay_ms: u32, deletes: bool },
    End { session: u64, at_ms: u64 },
    Set { key: String, value: Vec<u8>, seen: Option<u64> },
    Delete { key: String, seen: Option<u64> },
    Acquire { key: String, value: Vec<u8>, session: u64, at_ms: u64 },
    Release { key: String, value: Vec<u8>, session: u64 },
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum KeysOutput {
    Opened(u64),
    Done(u64),
    Refused(Refused),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum KeysChunk {
    Head { swept: u64, lengths: [u64; 4] },
    Sessions(Vec<(u64, Session)>),
    Entries(Vec<(String, Entry)>),
    Resting(Vec<(String, u64)>),
    Deleted(Vec<(u16, u64)>),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Refused {
    Ended,
    Unknown,
    Changed(u64),
    Taken(u64),
    Delayed,
    NotHeld,
    Long,
    Full,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Session {
    delay_ms: u32,
    deletes: bool,
    keys: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Entry {
    value: Vec<u8>,
    created: u64,
    modified: u64,
    holder: Option<Holder>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Holder {
    session: u64,
    token: u64,
}
