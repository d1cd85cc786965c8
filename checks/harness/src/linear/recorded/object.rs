//! The built-in specifications, without any reduction.

use super::call::{Call, Specification};
use super::value::{Value, shortened};
use std::collections::VecDeque;

/// A description of a queue lists at most this many items.
const MAX_LISTED: usize = 8;

/// The state of a lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Lock {
    pub(super) holder: Option<u64>,
    /// The token of the latest grant, or the least that it can be.
    pub(super) token: i128,
    /// False while the lock is held by an acquire whose response is unknown.
    pub(super) is_token_known: bool,
}

impl Lock {
    /// A lock that was never granted. A token in a file has at most 64 bits, so each is greater than this one.
    pub(super) const NEW: Lock = Lock::free(i128::MIN);

    const fn free(token: i128) -> Lock {
        Lock { holder: None, token, is_token_known: true }
    }

    /// The state after `call` succeeds, if it can.
    pub(super) fn after(self, call: &Call, response: Option<&Value>) -> Option<Lock> {
        match (call, self.holder, response) {
            (Call::Acquire(client), None, Some(Value::Integer(token))) if *token > self.token => {
                Some(Lock { holder: Some(*client), token: *token, is_token_known: true })
            }
            (Call::Acquire(client), None, None) => {
                Some(Lock { holder: Some(*client), token: self.token + 1, is_token_known: false })
            }
            (Call::ReleaseOwn(client), Some(holder), _) if *client == holder => Some(Lock::free(self.token)),
            (Call::ReleaseToken(token), Some(_), _) => (*token == self.token
                || !self.is_token_known && *token > self.token)
                .then_some(Lock::free(*token)),
            _ => None,
        }
    }
}

/// The state of one key.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Object {
    Register(Value),
    Queue(VecDeque<Value>),
    Lock(Lock),
}

impl Object {
    pub(super) fn new(spec: Specification, initial: &Value) -> Object {
        match spec {
            Specification::Queue => Object::Queue(VecDeque::new()),
            Specification::Lock => Object::Lock(Lock::NEW),
            _ => Object::Register(initial.clone()),
        }
    }

    /// Performs `call`, and returns whether it can succeed with this response; `None` stands for any response.
    pub(super) fn apply(&mut self, call: &Call, response: Option<&Value>) -> bool {
        let returns = |value: &Value| response.is_none_or(|response| response == value);
        match (self, call) {
            (Object::Register(value), Call::Read) => return returns(value),
            (Object::Register(value), Call::Write(new)) => *value = new.clone(),
            (Object::Register(value), Call::Cas(old, new)) if value == old => *value = new.clone(),
            (Object::Register(value), Call::Append(suffix)) => {
                match value.appendable().zip(suffix.appendable()) {
                    Some((text, suffix)) => *value = Value::Text([text, suffix].concat().into()),
                    None => return false,
                }
            }
            (Object::Queue(items), Call::Enqueue(item)) => items.push_back(item.clone()),
            (Object::Queue(items), Call::Dequeue) => {
                return returns(&items.pop_front().unwrap_or(Value::Nil));
            }
            (Object::Lock(lock), call) => match lock.after(call, response) {
                Some(after) => *lock = after,
                None => return false,
            },
            _ => return false,
        }
        true
    }

    /// The state in a few words. `name` names a client.
    pub(super) fn describe(&self, name: impl Fn(u64) -> String) -> String {
        match self {
            Object::Register(value) => value.brief(),
            Object::Queue(items) => {
                let listed: Vec<String> = items.iter().take(MAX_LISTED).map(Value::brief).collect();
                let listed = shortened(&listed.join(" "));
                match items.len().saturating_sub(MAX_LISTED) {
                    0 => format!("[{listed}]"),
                    more => format!("[{listed} and {more} more]"),
                }
            }
            Object::Lock(Lock { holder: Some(holder), token, is_token_known: true }) => {
                format!("held by {} with token {token}", name(*holder))
            }
            Object::Lock(Lock { holder: Some(holder), .. }) => format!("held by {}", name(*holder)),
            Object::Lock(lock) if lock.token < i64::MIN.into() => "free".to_owned(),
            Object::Lock(lock) => format!("free, after token {}", lock.token),
        }
    }
}
