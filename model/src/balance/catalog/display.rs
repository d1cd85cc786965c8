//! Records, timers, queries and operations in words, for diagrams and reasons.

use super::action::Operation;
use super::state::{Id, Query, Timer, Value};
use std::fmt::{Display, Formatter, Result};

impl Display for Id {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Id::Node(node) => write!(f, "node {node}"),
            Id::Instance(node) => write!(f, "instance {node}"),
            Id::NodeCheck(node) => write!(f, "the check of node {node}"),
            Id::InstanceCheck(node) => write!(f, "the check of instance {node}"),
            Id::Session(session) => write!(f, "session {session}"),
            Id::Key(key) => write!(f, "key {key}"),
        }
    }
}

impl Display for Value {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Value::Address(address) => write!(f, "registered at address {address}"),
            Value::Service(service) => write!(f, "part of service {service}"),
            Value::Passing => write!(f, "passing"),
            Value::Critical => write!(f, "critical"),
            Value::Bound(parent) => write!(f, "bound to {parent}"),
            Value::Entry(value, None, _) => write!(f, "{value} without a holder"),
            Value::Entry(value, Some(holder), _) => write!(f, "{value} held by session {holder}"),
        }
    }
}

impl Display for Timer {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Timer::Ttl(id) => write!(f, "the TTL of {id}"),
            Timer::Deregister(node) => write!(f, "the timer that deregisters instance {node}"),
            Timer::LockDelay(key) => write!(f, "the lock-delay of key {key}"),
        }
    }
}

impl Display for Query {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Query::Health(service) => write!(f, "the health query of service {service}"),
            Query::Sessions => write!(f, "the query for all sessions"),
            Query::Key(key) => write!(f, "the query for key {key}"),
            Query::Keys => write!(f, "the query for all keys"),
        }
    }
}

impl Display for Operation {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Operation::Register(id, value) => write!(f, "{id} is written as {value}"),
            Operation::Report(id, value) => write!(f, "{id} reports {value}"),
            Operation::Renew(session) => write!(f, "session {session} is renewed"),
            Operation::Set(key, None) => write!(f, "key {key} is set"),
            Operation::Set(key, Some(index)) => write!(f, "key {key} is set if its index is {index}"),
            Operation::Acquire(key, session) => write!(f, "session {session} acquires key {key}"),
            Operation::Release(key, session) => write!(f, "session {session} releases key {key}"),
            Operation::Delete(id) => write!(f, "{id} is deleted with all that depends on it"),
            Operation::DeleteTree => write!(f, "all keys are deleted"),
            Operation::Elapse(timer, since) => write!(f, "{timer}, as started at index {since}, elapses"),
        }
    }
}
