//! One request for the page's data: its parameters, and what it may see.

use super::scan::{Cursors, Scan};
use super::timeline::Timeline;
use super::visibility::{Survey, Visibility};
use crate::access::{Level, Resource};
use crate::consul::{Call, Reply, ensure};
use crate::zookeeper::Table;
use quorate_core::catalog::{Entry, Found, Query};
use quorate_core::lock::{SessionId, Tree};
use quorate_core::node::State;
use quorate_machine::Replicated;
use serde_json::{Value, json};
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

const MAX_ROWS: u64 = 200;
/// The most bytes of a value in a list, and on its own page.
pub(super) const PREVIEW_BYTES: usize = 200;
pub(super) const VALUE_BYTES: usize = 64 << 10;

/// What outlasts a request.
pub(super) struct Shared {
    pub(super) timeline: Timeline,
    cursors: Cursors,
    connections: Table,
}

impl Shared {
    pub(super) fn new(connections: Table) -> Shared {
        Shared { timeline: Timeline::default(), cursors: Cursors::default(), connections }
    }
}

pub(super) struct View<'r> {
    pub(super) call: &'r Call,
    pub(super) shared: &'r Shared,
    state: &'r State,
    clients: OnceCell<BTreeMap<u64, SocketAddr>>,
    survey: OnceCell<Survey<'r>>,
    /// Why the caller sees neither ZooKeeper's nodes nor their data.
    pub(super) znode_refusal: Option<String>,
    /// The service, key, prefix or ZooKeeper node that is shown.
    pub(super) path: &'r str,
    /// The key or path at which a scan begins.
    pub(super) from: String,
    /// The text of the search box, in lower case.
    search: String,
    pub(super) offset: usize,
    pub(super) limit: usize,
}

impl<'r> View<'r> {
    pub(super) fn new(call: &'r Call, state: &'r State, shared: &'r Shared) -> Result<View<'r>, Reply> {
        let limit = call.number("limit")?.unwrap_or(MAX_ROWS);
        let is_valid = (1..=MAX_ROWS).contains(&limit);
        ensure(is_valid, 400, format_args!("Expected a limit from 1 to {MAX_ROWS}, got {limit}"))?;

        let from = match call.number("resume")? {
            Some(id) => shared.cursors.take(id).ok_or_else(|| Reply::text(410, "The search has expired"))?,
            None => call.get("from").unwrap_or_default().to_owned(),
        };

        Ok(View {
            call,
            shared,
            state,
            clients: OnceCell::new(),
            survey: OnceCell::new(),
            znode_refusal: call.settings.znodes.refusal(&call.scope, call.token.is_some()),
            path: call.get("path").unwrap_or_default(),
            from,
            search: call.get("search").unwrap_or_default().to_lowercase(),
            offset: call.number("offset")?.unwrap_or(0) as usize,
            limit: limit as usize,
        })
    }

    /// Whether the token may see the members, and ZooKeeper's sessions and locks.
    pub(super) fn is_operator(&self) -> bool {
        self.call.scope.reads_operator()
    }

    /// ZooKeeper's tree, for its sessions and the queues of its locks. Its access lists still apply.
    pub(super) fn tree(&self) -> Option<&'r Tree> {
        let is_hidden = self.znode_refusal.is_some() && self.call.settings.znodes.hides_locks;
        (self.is_operator() && !is_hidden).then(|| self.state.tree())
    }

    /// The tree, if the caller may also see its nodes and their data.
    pub(super) fn browsable_tree(&self) -> Option<&'r Tree> {
        self.tree().filter(|_| self.znode_refusal.is_none())
    }

    /// What anybody can find in [the tree](View::tree).
    pub(super) fn survey(&self) -> Option<&Survey<'r>> {
        let tree = self.tree()?;
        Some(self.survey.get_or_init(|| Survey::of(tree)))
    }

    /// How many of the possible names with this prefix the token may read.
    pub(super) fn visibility(&self, resource: Resource, prefix: &str) -> Visibility {
        let levels = self.call.scope.levels_below(resource, prefix).into_iter();
        let each = levels.map(|level| Visibility::full_if(level >= Level::Read));
        each.reduce(Visibility::joined).unwrap_or(Visibility::Hidden)
    }

    /// The address of a session's client. Only the server to which it is connected knows that.
    pub(super) fn client_address(&self, session: SessionId) -> Option<String> {
        self.browsable_tree()?;
        let clients = self.clients.get_or_init(|| self.shared.connections.clients());
        clients.get(&session.0).map(SocketAddr::to_string)
    }

    /// The readable keys with a prefix, from `first` on. Hidden keys count against no bound, or an answer would show
    /// how many there are.
    pub(super) fn entries(
        &self,
        prefix: &str,
        first: &str,
    ) -> impl Iterator<Item = &'r Arc<Entry>> + use<'r> {
        let scope = &self.call.scope;
        let entries = self.state.catalog().entries_from(prefix.max(first));
        let prefix = prefix.to_owned();
        entries
            .take_while(move |entry| entry.key.starts_with(&prefix))
            .filter(|entry| scope.reads_key(&entry.key))
    }

    /// The readable keys that a session holds.
    pub(super) fn held_entries(&self) -> impl Iterator<Item = &'r Arc<Entry>> {
        self.state.catalog().held_entries().filter(|entry| self.call.scope.reads_key(&entry.key))
    }

    /// The rows of a query that the token may read.
    pub(super) fn query(&self, query: &Query) -> Found {
        let mut found = self.state.catalog().query(query);
        self.call.scope.filter(&mut found);
        found
    }

    pub(super) fn is_search(&self) -> bool {
        !self.search.is_empty()
    }

    /// Whether the search is empty, or occurs in one of the texts.
    pub(super) fn finds(&self, texts: impl IntoIterator<Item: AsRef<str>>) -> bool {
        !self.is_search() || texts.into_iter().any(|text| text.as_ref().to_lowercase().contains(&self.search))
    }

    /// The requested rows of a list, and its length.
    pub(super) fn page<T>(&self, items: impl IntoIterator<Item = T>, row: impl Fn(T) -> Value) -> Value {
        page(items, self.offset, self.limit, row)
    }

    pub(super) fn scan(&self) -> Scan<'r> {
        Scan::new(self.limit, &self.shared.cursors)
    }
}

/// Up to `limit` rows of a list from `offset` on, and its length.
pub(super) fn page<T>(
    items: impl IntoIterator<Item = T>,
    offset: usize,
    limit: usize,
    row: impl Fn(T) -> Value,
) -> Value {
    let mut rows = Vec::new();
    let mut total = 0;
    for item in items {
        if total >= offset && rows.len() < limit {
            rows.push(row(item));
        }
        total += 1;
    }
    json!({ "total": total, "rows": rows })
}

/// The start of a value as text, with an ellipsis if there is more.
pub(super) fn excerpt(value: &[u8], max_bytes: usize) -> String {
    if value.len() <= max_bytes {
        return String::from_utf8_lossy(value).into_owned();
    }

    // The cut may split a character.
    let start = String::from_utf8_lossy(&value[..max_bytes]);
    format!("{}…", start.strip_suffix(char::REPLACEMENT_CHARACTER).unwrap_or(&start))
}
