//! Models of Curator's `InterProcessMutex` and of Kazoo's `Lock`.

use super::folder::Folder;
use serde::Serialize;

/// A client of another library, which takes the lock once.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) enum Theirs {
    Idle(&'static str),
    /// Its node, and the predecessor that it watches.
    Queued(String, Option<String>),
    Holding(String),
    Done,
}

pub(super) const CURATOR: Theirs = Theirs::Idle("_c_1d0f-lock-");
pub(super) const KAZOO: Theirs = Theirs::Idle("9f3a__lock__");

impl Theirs {
    pub(super) fn step(&self, folder: &mut Folder) -> Theirs {
        match self {
            Theirs::Idle(prefix) => Theirs::Queued(folder.create(prefix), None),
            Theirs::Queued(_, Some(watched)) if folder.names.contains(watched) => self.clone(),
            Theirs::Queued(own, _) => {
                let key = |name| position(own, name);
                let ahead = folder.names.iter().filter(|name| key(name).is_some() && key(name) < key(own));
                match ahead.max_by_key(|name| key(name)) {
                    Some(before) => Theirs::Queued(own.clone(), Some(before.clone())),
                    None => Theirs::Holding(own.clone()),
                }
            }
            Theirs::Holding(own) => {
                folder.names.remove(own);
                Theirs::Done
            }
            Theirs::Done => Theirs::Done,
        }
    }
}

/// The text by which the owner of the node `own` sorts a name. Kazoo ignores a name without its marker, and Curator takes all of it.
fn position<'a>(own: &str, name: &'a str) -> Option<&'a str> {
    match own.contains("__lock__") {
        true => name.rsplit_once("__lock__").map(|(_, number)| number),
        false => name.rsplit("lock-").next(),
    }
}
