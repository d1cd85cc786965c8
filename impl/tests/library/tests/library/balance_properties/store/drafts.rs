//! Generates commands. A draft gives indices and times relative to the state, so that they hit its thresholds.

use super::{
    keys::MAX_DELAY_MS,
    model::Model,
    registry::{result, results},
};
use proptest::{bool::weighted, option, prelude::*, sample::subsequence};
use quorate_core::balance::{
    health::{Incarnation, Status},
    keys::{self, SessionId},
    registry::{self, Instance, Name, Set},
    store::{Command, Query},
};
use quorate_core_tests::strategies::{mostly, one_of};

/// The first two services agree in the 16 bytes by which a page is searched.
pub(super) const SERVICES: [&str; 3] = ["payments-gateway", "payments-gateway-2", "db"];
pub(super) const IDS: [&str; 3] = ["1", "10", "é"];
pub(super) const TAGS: [&str; 3] = ["a", "a,b", "v2"];
const CHECKS: [&str; 3] = ["disk", "http", "ttl"];
const DEEP: &str = "d/2/3/4/5/6/7/8/9/10/11/12/13/14/15/16/";
const KEYS: [&str; 6] = ["a", "a/b", "a/b/c", "a/é", "ab", "leader"];

/// A number relative to the one that the state calls for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Near {
    By(i64),
    Fixed(u64),
}

impl Near {
    pub(super) fn to(self, number: u64) -> u64 {
        match self {
            Near::By(offset) => number.saturating_add_signed(offset),
            Near::Fixed(fixed) => fixed,
        }
    }
}

pub(super) fn near() -> BoxedStrategy<Near> {
    let off = [Near::By(-1), Near::By(1), Near::By(-5), Near::Fixed(0), Near::Fixed(u64::MAX)];
    prop_oneof![3 => Just(Near::By(0)), 1 => one_of(&off)].boxed()
}

/// A key. The variants keep long keys out of failure reports.
#[derive(Clone, Copy, Debug)]
pub(super) enum Key {
    Named(&'static str),
    Deep(&'static str),
    OfLength(usize),
}

impl Key {
    fn text(self) -> String {
        match self {
            Key::Named(key) => key.to_owned(),
            Key::Deep(rest) => format!("{DEEP}{rest}"),
            Key::OfLength(bytes) => "k".repeat(bytes),
        }
    }
}

/// A field of an instance, with the length of one string or the number of items.
#[derive(Clone, Copy, Debug)]
pub(super) enum Size {
    Service(usize),
    Id(usize),
    Address(usize),
    Tag(usize),
    Check(usize),
    MetaKey(usize),
    MetaValue(usize),
    Tags(usize),
    Checks(usize),
    Meta(usize),
}

impl Size {
    fn apply(self, instance: &mut Instance) {
        let text = |bytes: usize| "x".repeat(bytes).into();
        let items = |count: usize| (0..count).map(|item| item.to_string().into());
        match self {
            Size::Service(bytes) => instance.name.service = text(bytes),
            Size::Id(bytes) => instance.name.id = text(bytes),
            Size::Address(bytes) => instance.address = text(bytes),
            Size::Tag(bytes) => _ = instance.tags.insert(text(bytes)),
            Size::Check(bytes) => _ = instance.checks.insert(text(bytes)),
            Size::MetaKey(bytes) => _ = instance.meta.insert(text(bytes), text(1)),
            Size::MetaValue(bytes) => _ = instance.meta.insert(text(1), text(bytes)),
            Size::Tags(count) => instance.tags = items(count).collect(),
            Size::Checks(count) => instance.checks = items(count).collect(),
            Size::Meta(count) => instance.meta = items(count).zip(items(count)).collect(),
        }
    }
}

/// A command. `instance`, `check` and `session` count among those that exist; one too high names another.
#[derive(Clone, Debug)]
pub(super) enum Draft {
    Register {
        instance: Instance,
        size: Option<Size>,
        seen: Near,
    },
    RegisterAgain {
        instance: usize,
        port: Option<u16>,
        seen: Near,
    },
    Deregister {
        instance: usize,
        incarnation: Option<Near>,
    },
    Report {
        instance: usize,
        incarnation: Near,
        check: usize,
        status: Status,
        number: Near,
    },
    Maintain {
        instance: usize,
        is_on: bool,
    },
    Open {
        delay_ms: u32,
        deletes: bool,
    },
    End {
        session: usize,
    },
    Set {
        key: Key,
        bytes: usize,
        seen: Option<Near>,
    },
    Delete {
        key: Key,
        seen: Option<Near>,
    },
    /// `at_ms` is relative to the end of the key's lock-delay. Without it, the leader's clock counts.
    Acquire {
        key: Key,
        bytes: usize,
        session: usize,
        at_ms: Option<Near>,
    },
    /// Without a session, the holder releases the key.
    Release {
        key: Key,
        bytes: usize,
        session: Option<usize>,
    },
    Sync,
}

/// The position of an instance, check or session that does not exist, or no longer does.
const ABSENT: usize = 12;

fn position() -> BoxedStrategy<usize> {
    prop_oneof![8 => 0..ABSENT, 1 => ABSENT..ABSENT + 9].boxed()
}

fn instance() -> impl Strategy<Value = Instance> {
    let name = (mostly(&SERVICES[..2], &SERVICES[2..]), one_of(&IDS));
    let lists = (subsequence(&TAGS[..], 0..=3), subsequence(&CHECKS[..], 0..=3));
    let fields = (one_of(&[80, 0, 65_535]), one_of(&[1, 0, 7, u32::MAX]), option::of(one_of(&["prod", ""])));
    (name, lists, fields).prop_map(|((service, id), (tags, checks), (port, weight, env))| Instance {
        tags: tags.into_iter().map(Into::into).collect(),
        checks: checks.into_iter().map(Into::into).collect(),
        meta: env.into_iter().map(|env| ("env".into(), env.into())).collect(),
        weight,
        ..Instance::new(Name::new(service, id), &format!("10.0.0.{id}"), port)
    })
}

pub(super) fn of_registry() -> BoxedStrategy<Draft> {
    let strings = [Size::Service, Size::Id, Size::Address, Size::Tag, Size::Check, Size::MetaKey];
    let strings = strings.into_iter().chain([Size::MetaValue as fn(usize) -> Size]);
    let counts = [Size::Tags, Size::Checks, Size::Meta].into_iter().flat_map(|field| [64, 65].map(field));
    let sizes: Vec<_> = strings.flat_map(|field| [0, 512, 513].map(field)).chain(counts).collect();
    let status =
        one_of(&[Status::Passing, Status::Passing, Status::Passing, Status::Warning, Status::Critical]);
    prop_oneof![
        5 => (instance(), option::weighted(0.15, one_of(&sizes)), near())
            .prop_map(|(instance, size, seen)| Draft::Register { instance, size, seen }),
        1 => (position(), option::of(any::<u16>()), near())
            .prop_map(|(instance, port, seen)| Draft::RegisterAgain { instance, port, seen }),
        2 => (position(), option::of(near()))
            .prop_map(|(instance, incarnation)| Draft::Deregister { instance, incarnation }),
        12 => (position(), near(), position(), status, near()).prop_map(
            |(instance, incarnation, check, status, number)| Draft::Report { instance, incarnation, check, status, number }
        ),
        2 => (position(), weighted(0.4)).prop_map(|(instance, is_on)| Draft::Maintain { instance, is_on }),
        1 => Just(Draft::Sync),
    ]
    .boxed()
}

pub(super) fn of_keys() -> BoxedStrategy<Draft> {
    let rare = [Key::Deep("a"), Key::Deep("17/a"), Key::OfLength(0), Key::OfLength(512), Key::OfLength(513)];
    let key = || mostly(&KEYS.map(Key::Named), &rare);
    let bytes = || prop_oneof![40 => 0..3_usize, 1 => one_of(&[512 << 10, (512 << 10) + 1])];
    let delay_ms = one_of(&[0, 1, 777, 15_001, 59_999, 60_000, 60_001, u32::MAX]);
    let margin = -10 * MAX_DELAY_MS as i64;
    let at_ms = option::of(one_of(&[0, -1, 1, margin, margin - 1].map(Near::By)));
    prop_oneof![
        3 => (delay_ms, any::<bool>()).prop_map(|(delay_ms, deletes)| Draft::Open { delay_ms, deletes }),
        2 => position().prop_map(|session| Draft::End { session }),
        3 => (key(), bytes(), option::of(near())).prop_map(|(key, bytes, seen)| Draft::Set { key, bytes, seen }),
        2 => (key(), option::of(near())).prop_map(|(key, seen)| Draft::Delete { key, seen }),
        10 => (key(), bytes(), position(), at_ms)
            .prop_map(|(key, bytes, session, at_ms)| Draft::Acquire { key, bytes, session, at_ms }),
        2 => (key(), bytes(), option::of(position()))
            .prop_map(|(key, bytes, session)| Draft::Release { key, bytes, session }),
    ]
    .boxed()
}

/// Every name that a draft can register.
pub(super) fn names() -> Vec<Name> {
    let long = "x".repeat(512);
    let ids = |service| IDS.into_iter().chain([long.as_str()]).map(move |id| Name::new(service, id));
    SERVICES.into_iter().chain([long.as_str()]).flat_map(ids).collect()
}

/// The lists that the tests query.
pub(super) fn lists() -> Vec<Set> {
    let mut lists = Vec::new();
    for service in SERVICES {
        for tag in [None].into_iter().chain(TAGS.map(|tag| Some(tag.into()))) {
            let list = |is_passing| Set { service: service.into(), tag: tag.clone(), is_passing };
            lists.extend([list(false), list(true)]);
        }
    }
    lists
}

/// The queries that the tests make, except those with a filter.
pub(super) fn queries() -> Vec<Query> {
    let lists = lists().into_iter().map(registry::Query::Instances).chain([registry::Query::Services]);
    let keys = KEYS.map(Key::Named).into_iter().chain([Key::Deep("a"), Key::OfLength(512)]);
    let prefixes = ["", "a", "a/", "a/b", "a/b/", "l", "d/2/"].map(Key::Named);
    let prefixes = prefixes.into_iter().chain([Key::Deep(""), Key::Deep("17/")]);
    let keys =
        keys.map(Key::text).map(keys::Query::Key).chain(prefixes.map(Key::text).map(keys::Query::Below));
    lists.map(Query::from).chain(keys.map(Query::from)).collect()
}

impl Draft {
    /// The command that a leader with this clock proposes in this state.
    pub(super) fn resolve(&self, model: &Model, clock_ms: u64) -> Command {
        let value = |bytes: usize| vec![7; bytes].into();
        let modified = |key: Key| model.keys.entries.get(&key.text()).map_or(0, |entry| entry.modified);
        let seen_of = |key, seen: Option<Near>| seen.map(|seen| seen.to(modified(key)));
        Command::Keys(match *self {
            Draft::Open { delay_ms, deletes } => keys::Command::Open { delay_ms, deletes },
            Draft::End { session } => {
                keys::Command::End { session: session_at(model, session), at_ms: clock_ms }
            }
            Draft::Set { key, bytes, seen } => {
                keys::Command::Set { key: key.text(), value: value(bytes), seen: seen_of(key, seen) }
            }
            Draft::Delete { key, seen } => {
                keys::Command::Delete { key: key.text(), seen: seen_of(key, seen) }
            }
            Draft::Acquire { key, bytes, session, at_ms } => {
                let delay = at_ms.zip(model.keys.delays.get(&key.text()));
                let at_ms = delay.map_or(clock_ms, |(at_ms, until_ms)| at_ms.to(*until_ms));
                let session = session_at(model, session);
                keys::Command::Acquire { key: key.text(), value: value(bytes), session, at_ms }
            }
            Draft::Release { key, bytes, session } => {
                let holder = model.keys.holder(&key.text()).filter(|_| session.is_none());
                let session = holder.map_or(session_at(model, session.unwrap_or(0)), |holder| holder.session);
                keys::Command::Release { key: key.text(), value: value(bytes), session }
            }
            Draft::Sync => return Command::Sync,
            _ => return Command::Registry(self.resolve_for_registry(model)),
        })
    }

    fn resolve_for_registry(&self, model: &Model) -> registry::Command {
        let records = &model.registry.records;
        let find = |at: usize| {
            let registered = records.keys().nth(at % records.len().max(1)).filter(|_| at < ABSENT);
            let name = registered.cloned().unwrap_or_else(|| Name::new(SERVICES[at / 3 % 3], IDS[at % 3]));
            (name.clone(), records.get(&name))
        };
        let incarnation_of =
            |at, near: Near| Incarnation(near.to(find(at).1.map_or(0, |it| it.incarnation.0)));
        let register = |instance: Instance, seen: Near| registry::Command::Register {
            seen: seen.to(model.registry.known(&instance.name)),
            instance: instance.into(),
        };
        match *self {
            Draft::Register { ref instance, size, seen } => {
                let mut instance = instance.clone();
                size.inspect(|size| size.apply(&mut instance));
                register(instance, seen)
            }
            Draft::RegisterAgain { instance, port, seen } => {
                let (name, record) = find(instance);
                let old = record.map_or(Instance::new(name, "host", 1), |record| (*record.instance).clone());
                register(Instance { port: port.unwrap_or(old.port), ..old }, seen)
            }
            Draft::Deregister { instance, incarnation } => registry::Command::Deregister {
                name: find(instance).0,
                incarnation: incarnation.map(|near| incarnation_of(instance, near)),
            },
            Draft::Report { instance, incarnation, check, status, number } => {
                let (name, record) = find(instance);
                let own = record.and_then(|record| results(record).nth(check % record.checks.len().max(1)));
                let check = own.filter(|_| check < ABSENT).map_or(CHECKS[check % 3], |(name, _)| name);
                let last = record.and_then(|record| result(record, check)).map_or(0, |last| last.number);
                let (incarnation, number) =
                    (incarnation_of(instance, incarnation), number.to(last.saturating_add(1)));
                registry::Command::Report { name, incarnation, check: check.into(), status, number }
            }
            Draft::Maintain { instance, is_on } => {
                registry::Command::Maintain { name: find(instance).0, is_on }
            }
            _ => unreachable!("{self:?} is not a command to the registry"),
        }
    }
}

fn session_at(model: &Model, at: usize) -> SessionId {
    let (open, all) = (&model.keys.sessions, &model.keys.ids);
    let id = if at < ABSENT { open.keys().nth(at % open.len().clamp(1, 3)) } else { all.get(at - ABSENT) };
    id.copied().unwrap_or(SessionId(0))
}
