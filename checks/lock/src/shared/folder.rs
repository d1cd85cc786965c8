//! The part of a server that the lock recipe needs: one folder with sequential nodes.

use quorate_core::lock::{Answer, Error, Operation, Outcome, Output, Query, Stat};
use serde::Serialize;
use std::collections::BTreeSet;

/// The children of the root, which is the lock's folder.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Folder {
    pub(super) names: BTreeSet<String>,
    pub(super) created: u32,
}

impl Folder {
    pub(super) fn create(&mut self, prefix: &str) -> String {
        let name = format!("{prefix}{:010}", self.created);
        self.created += 1;
        self.names.insert(name.clone());
        name
    }

    pub(super) fn write(&mut self, operation: &Operation) -> Output {
        match operation {
            Operation::Create(create) => {
                let path = format!("/{}", self.create(&create.path[1..]));
                Output::One(Outcome::Created { path, stat: Stat::default() })
            }
            Operation::Delete { path, .. } if self.names.remove(&path[1..]) => Output::One(Outcome::Deleted),
            _ => Output::Refused(Error::NoNode),
        }
    }

    pub(super) fn read(&self, query: &Query) -> Answer {
        match query {
            Query::Children(_) => Answer::Children(self.names.iter().cloned().collect(), Stat::default()),
            _ if !self.names.contains(&query.path()[1..]) => Answer::Refused(Error::NoNode),
            Query::Exists(_) => Answer::Exists(Stat::default()),
            _ => Answer::Data(Vec::new().into(), Stat::default()),
        }
    }
}
