//! Compares the service with the model, and names the property that a difference violates.

use crate::lock::model::{Model, Node, Session};
use crate::runner::{Record, Verdict, same};
use quorate_core::lock::{
    Command, Entry, Error, Kind, Lifetime, Lock, LockReply, LockRequest, Operation, Operations, Output,
    Service, ServiceChunk, ServiceOutput,
};
use quorate_machine::Replicated;

pub const FENCING: &str =
    "LK-S2 fencing: a guarded write takes effect exactly if its sender holds the lock with that token";
pub const ACCESS: &str = "access lists: a request needs its permission, and a valid list";
pub const LIMITS: &str = "limits: a request is refused exactly if it is malformed or exceeds a limit";
pub const EXCLUSION: &str =
    "LK-S1 mutual exclusion: only live sessions hold a lock, and their shares fit its capacity";
const TOKENS: &str = "LK-S3 monotonic tokens: a token is the zxid of the entry that granted the lock";
const FIFO: &str =
    "LK-S5 FIFO order: sessions wait, in their order of arrival, until they are granted the lock or leave";
const EPHEMERALS: &str = "LK-S6 the end of a session deletes all of its ephemeral nodes, and no others";
const RELEASE: &str = "LK-S8 only the holder of a lock can release it, with its token";
const EXPIRY: &str =
    "LK-S10 no premature expiry: an expiry is void exactly after a leader change or a later write";
const OWNERSHIP: &str = "LK-S11 a request succeeds only on the connection that owns an open session";
const DELAY: &str = "LK-S18 lock-delay: an expired holder's share stays taken for exactly its delay";
const ATOMICITY: &str = "LK-S19 atomic writes: a refused write changes nothing";
const NODES: &str =
    "nodes: each has the documented data, metadata, access list and lifetime (LK-S9: and number)";

/// The service and the model, after the same entries.
#[derive(Clone)]
pub struct Pair {
    pub service: Service,
    pub model: Model,
}

impl Pair {
    pub fn new() -> Pair {
        Pair { service: Service::default(), model: Model::new() }
    }

    /// Applies an entry to both, and compares the replies, the states and the events.
    pub fn apply(&mut self, record: &Record, entry: &Entry) -> Verdict<ServiceOutput> {
        let (index, mut events) = (self.model.zxid.0, Vec::new());
        record.log(format_args!("zxid {}: {entry:?}", index + 1));
        let found = self.service.apply_noting(index, entry, &mut events);
        let expected = self.model.apply(entry);
        record.log(format_args!("    -> {found:?}"));
        same(reply_property(entry, &found, &expected), &found, &expected)?;
        let nodes = match (entry, error(&expected)) {
            (Entry::Tree(Command::Close { .. } | Command::Expire { .. }), _) => EPHEMERALS,
            (_, Some(_)) => ATOMICITY,
            (_, None) => NODES,
        };
        self.compare(nodes)?;
        same("LK-S13 an entry reports each of its changes once, in order", &events, &self.model.events)?;
        Ok(found)
    }

    /// Compares the states. `nodes` is the property that a wrong node violates.
    pub fn compare(&self, nodes: &str) -> Verdict {
        let (tree, model) = (&self.service.tree, &self.model);
        for (path, expected) in &model.nodes {
            let found = tree.node(path).map(|node| Node {
                stat: node.stat(),
                lifetime: match node.kind {
                    Kind::Persistent => Lifetime::Persistent,
                    Kind::Ephemeral(_) => Lifetime::Ephemeral,
                    Kind::Container => Lifetime::Container,
                    Kind::Ttl(ms) => Lifetime::Ttl(ms),
                },
                sequence: node.births,
                acl: node.acl.clone(),
                data: node.data.clone(),
            });
            same(nodes, (path, found.as_ref()), (path, Some(expected)))?;
        }
        let owned = model.nodes.values().filter(|node| node.stat.owner.is_some()).count();
        same(nodes, (tree.node_count(), tree.ephemeral_count()), (model.nodes.len(), owned))?;
        let sessions =
            "sessions: each keeps its timeout and password, and counts its connections and entries";
        same(sessions, tree.session_count(), model.sessions.len())?;
        for ((id, open), expected) in tree.sessions().zip(&model.sessions) {
            let quorate_core::lock::Session { timeout_ms, password, connection, touches, .. } = *open;
            same(sessions, (&id, &Session { timeout_ms, password, connection, touches }), expected)?;
        }
        let settings = (tree.limits(), tree.term(), tree.leader());
        same(
            "settings: the last limits and the newest leader apply",
            settings,
            (&model.limits, model.term, model.leader),
        )?;
        self.compare_locks()
    }

    fn compare_locks(&self) -> Verdict {
        let (locks, model) = (&self.service.locks, &self.model);
        for name in model.locks.keys().map(String::as_str).chain(locks.iter().map(|(name, _)| name)) {
            let (found, expected) = (locks.get(name), model.locks.get(name));
            if found != expected {
                return same(lock_property(found, expected), (name, found), (name, expected));
            }
        }
        same(EXCLUSION, locks.uses(), model.uses() as u64)
    }
}

pub fn chunks(view: &Service) -> Vec<ServiceChunk> {
    (0..Service::chunks(view)).map(|at| Service::chunk(view, at)).collect()
}

pub fn error(output: &ServiceOutput) -> Option<Error> {
    match output {
        ServiceOutput::Tree(Output::Refused(error) | Output::RefusedAt { error, .. }) => Some(*error),
        _ => None,
    }
}

/// The operations of an entry; empty unless it is a write.
pub fn operations(entry: &Entry) -> &[Operation] {
    match entry {
        Entry::Tree(Command::Write { operations, .. }) | Entry::Guarded { operations, .. } => {
            match operations {
                Operations::One(one) => std::slice::from_ref(one),
                Operations::Many(all) => all,
            }
        }
        _ => &[],
    }
}

fn reply_property(entry: &Entry, found: &ServiceOutput, expected: &ServiceOutput) -> &'static str {
    let has = |errors: &[Error]| [found, expected].into_iter().filter_map(error).any(|e| errors.contains(&e));
    let is = |output: ServiceOutput| *found == output || *expected == output;
    let holds = |output: &ServiceOutput| matches!(output, ServiceOutput::Lock(LockReply::Holds(_)));
    match entry {
        _ if found == expected => "",
        _ if has(&[Error::SessionExpired, Error::SessionMoved, Error::AuthFailed]) => OWNERSHIP,
        _ if is(ServiceOutput::NotHeld) => FENCING,
        _ if has(&[Error::NoAuth, Error::InvalidAcl]) => ACCESS,
        _ if has(&[Error::QuotaExceeded, Error::BadArguments])
            || is(ServiceOutput::Lock(LockReply::Unfit)) =>
        {
            LIMITS
        }
        Entry::Lock { request: LockRequest::Release(_) | LockRequest::Cancel, .. } => RELEASE,
        Entry::Lock { .. } if holds(found) && holds(expected) => TOKENS,
        Entry::Lock { .. } => {
            "LK-S1, LK-S5 a request is granted exactly if nobody waits and its share is free"
        }
        Entry::Tree(Command::Expire { .. } | Command::Lead { .. }) => EXPIRY,
        Entry::Tree(Command::Open { .. } | Command::Attach { .. } | Command::Close { .. }) => OWNERSHIP,
        _ => NODES,
    }
}

fn lock_property(found: Option<&Lock>, expected: Option<&Lock>) -> &'static str {
    let [found, expected] = [found, expected].map(|lock| lock.cloned().unwrap_or_default());
    let holders =
        |lock: &Lock| lock.holders.iter().map(|hold| (hold.session, hold.share)).collect::<Vec<_>>();
    let tokens = |lock: &Lock| lock.holders.iter().map(|hold| hold.token).collect::<Vec<_>>();
    if found.delays != expected.delays {
        DELAY
    } else if holders(&found) != holders(&expected) {
        EXCLUSION
    } else if tokens(&found) != tokens(&expected) {
        TOKENS
    } else if found.queue != expected.queue {
        FIFO
    } else {
        "a lock keeps its capacity, and each holder's lock-delay (LK-S18) and time of request"
    }
}
