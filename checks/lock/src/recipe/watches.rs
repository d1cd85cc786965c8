//! The events that one connection must get, by the rules of ZooKeeper's programmer's guide. It shares no code with the node's watches.

use super::versions::{Changed, Versions, is_readable};
use quorate_core::lock::watches::Interest;
use quorate_core::lock::{Change, Zxid};
use quorate_core::node::WatchKind;
use quorate_flat::Set;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Watches {
    armed: Set<(String, Interest)>,
    /// The entries up to this one have fired their watches.
    pub(super) fired_upto: Zxid,
    /// The events of that entry that are not yet sent. They may come in any order, except that a node's deletion precedes its creation.
    due: Vec<Change>,
    limit: Option<usize>,
    /// Whether the client is a super user, who gets the events of every node.
    pub(super) sees_all: bool,
}

/// A further watch would exceed the connection's limit.
pub(super) struct TooMany;

impl Watches {
    pub(super) fn new(limit: Option<usize>) -> Watches {
        Watches { limit, ..Watches::default() }
    }

    /// Sets a watch for the entries after `now`. No event is due up to there.
    pub(super) fn arm(&mut self, path: &str, interest: Interest, now: Zxid) -> Result<(), TooMany> {
        let watch = (path.to_owned(), interest);
        if self.limit == Some(self.armed.len()) && !self.armed.contains(&watch) {
            return Err(TooMany);
        }

        self.armed.insert(watch);
        self.fired_upto = now;
        Ok(())
    }

    /// Returns whether there was such a watch.
    pub(super) fn remove(&mut self, path: &str, kind: WatchKind) -> bool {
        let count = self.armed.len();
        self.armed.retain(|(watched, interest)| watched != path || !selects(kind, *interest));
        self.armed.len() < count
    }

    /// The oldest unsent event of the entries up to `upto`.
    pub(super) fn next_due(&mut self, versions: &Versions, upto: Zxid) -> Option<&Change> {
        while self.due.is_empty() && !self.armed.is_empty() && self.fired_upto < upto.min(versions.end()) {
            self.fired_upto.0 += 1;
            for changed in &versions.at(self.fired_upto).changes {
                self.fire(changed);
            }
        }
        self.due.first()
    }

    /// Records an event of a server that has executed the entries up to `upto`. Returns whether it was due.
    pub(super) fn take(&mut self, event: &Change, versions: &Versions, upto: Zxid) -> bool {
        self.next_due(versions, upto);
        let Some(index) = self.due.iter().position(|due| due == event) else { return false };

        self.due.remove(index);
        !self.due[..index].contains(&Change::Deleted(event.path().to_owned()))
    }

    /// Restores a watch of a client that has seen `seen`. Returns the event that it must get at once.
    pub(super) fn rearm(
        &mut self,
        (path, interest): &(String, Interest),
        seen: Zxid,
        now: Zxid,
        versions: &Versions,
    ) -> Result<Option<Change>, TooMany> {
        let mut missed = (seen.0 + 1..=now.0).flat_map(|zxid| &versions.at(Zxid(zxid)).changes);
        let created = Change::Created(path.clone());
        let has_changed = missed.any(|it| it.change == created || fires(path, *interest, &it.change));
        let node = versions.at(now).tree.node(path);

        let event = match (interest, node) {
            (Interest::Birth, Some(_)) => created,
            (Interest::Data | Interest::Children, None) => Change::Deleted(path.clone()),
            (Interest::Data, Some(_)) if has_changed => Change::Data(path.clone()),
            (Interest::Children, Some(_)) if has_changed => Change::Children(path.clone()),
            _ => {
                self.arm(path, *interest, now)?;
                return Ok(None);
            }
        };
        let is_visible = self.sees_all || versions.at(now).skips_acl || node.is_none_or(is_readable);
        Ok(is_visible.then_some(event))
    }

    /// A change causes one event, however many watches it fires.
    fn fire(&mut self, Changed { change, is_visible }: &Changed) {
        if (*is_visible || self.sees_all)
            && self.armed.iter().any(|(path, interest)| fires(path, *interest, change))
        {
            self.due.push(change.clone());
        }

        self.armed.retain(|(path, interest)| {
            matches!(interest, Interest::Lasting | Interest::Below) || !fires(path, *interest, change)
        });
    }
}

fn fires(watched: &str, interest: Interest, change: &Change) -> bool {
    let is_same = change.path() == watched;
    let rest = change.path().strip_prefix(watched.trim_end_matches('/'));

    match (interest, change) {
        (Interest::Below, Change::Children(_)) => false,
        (Interest::Below, _) => is_same || rest.is_some_and(|rest| rest.starts_with('/')),
        (Interest::Lasting, _)
        | (Interest::Birth, Change::Created(_))
        | (Interest::Data, Change::Data(_) | Change::Deleted(_))
        | (Interest::Children, Change::Children(_) | Change::Deleted(_)) => is_same,
        _ => false,
    }
}

fn selects(kind: WatchKind, interest: Interest) -> bool {
    let own_kind = match interest {
        Interest::Data | Interest::Birth => WatchKind::Data,
        Interest::Children => WatchKind::Children,
        Interest::Lasting => WatchKind::Persistent,
        Interest::Below => WatchKind::Recursive,
    };
    kind == WatchKind::Any || kind == own_kind
}
