//! The spans of the checked code, whose fields tell apart tasks that log the same words.

use super::fields::Fields;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Metadata};
use tracing_core::span::Current;

/// A task's span may outlive the capture of one step, so ids are unique among all captures.
static NEXT_ID: AtomicU64 = AtomicU64::new(1);

thread_local! {
    /// The spans that this thread is in, innermost last.
    static ENTERED: RefCell<Vec<Arc<Span>>> = const { RefCell::new(Vec::new()) };
}

struct Span {
    id: u64,
    metadata: &'static Metadata<'static>,
    parent: Option<Arc<Span>>,
    fields: Mutex<Vec<String>>,
}

impl Span {
    /// The text before each event in this span, such as `serve{client=1}: read: `.
    fn prefix(&self) -> String {
        let outer = self.parent.as_ref().map(|parent| parent.prefix()).unwrap_or_default();
        let name = self.metadata.name();
        let fields = locked(&self.fields).join(" ");
        if fields.is_empty() { format!("{outer}{name}: ") } else { format!("{outer}{name}{{{fields}}}: ") }
    }
}

/// The open spans of one subscriber, each with its number of handles.
///
/// The table is not global, because a simulated thread must never wait for a lock that another test holds.
#[derive(Default)]
pub(super) struct Spans(Mutex<BTreeMap<u64, (Arc<Span>, usize)>>);

impl Spans {
    pub(super) fn open(&self, attributes: &Attributes<'_>) -> Id {
        let mut fields = Fields::default();
        attributes.record(&mut fields);

        let id = NEXT_ID.fetch_add(1, Relaxed);
        let parent = self.parent(attributes.is_contextual(), attributes.parent());
        let span = Span { id, metadata: attributes.metadata(), parent, fields: Mutex::new(fields.words) };
        locked(&self.0).insert(id, (Arc::new(span), 1));
        Id::from_u64(id)
    }

    pub(super) fn record(&self, id: &Id, values: &Record<'_>) {
        let mut fields = Fields::default();
        values.record(&mut fields);
        if let Some(span) = self.find(id) {
            locked(&span.fields).extend(fields.words);
        }
    }

    pub(super) fn add_handle(&self, id: &Id) {
        if let Some(span) = self.find(id) {
            locked(&self.0).entry(span.id).or_insert((span, 0)).1 += 1;
        }
    }

    /// Returns whether that was the last handle.
    pub(super) fn drop_handle(&self, id: &Id) -> bool {
        let mut open = locked(&self.0);
        let Some((_, handles)) = open.get_mut(&id.into_u64()) else { return false };
        *handles -= 1;
        *handles == 0 && open.remove(&id.into_u64()).is_some()
    }

    pub(super) fn enter(&self, id: &Id) {
        if let Some(span) = self.find(id) {
            with_entered(|entered| entered.push(span));
        }
    }

    /// The spans around `event`, as the text before its own.
    pub(super) fn prefix(&self, event: &Event<'_>) -> String {
        self.parent(event.is_contextual(), event.parent()).map(|span| span.prefix()).unwrap_or_default()
    }

    fn parent(&self, is_contextual: bool, explicit: Option<&Id>) -> Option<Arc<Span>> {
        if is_contextual { innermost() } else { self.find(explicit?) }
    }

    /// An entered span may be that of an earlier capture.
    fn find(&self, id: &Id) -> Option<Arc<Span>> {
        let own = locked(&self.0).get(&id.into_u64()).map(|(span, _)| Arc::clone(span));
        own.or_else(|| with_entered(|entered| entered.iter().find(|span| span.id == id.into_u64()).cloned()))
    }
}

pub(super) fn exit(id: &Id) {
    with_entered(|entered| {
        if let Some(index) = entered.iter().rposition(|span| span.id == id.into_u64()) {
            entered.remove(index);
        }
    });
}

pub(super) fn current() -> Current {
    innermost().map_or_else(Current::none, |span| Current::new(Id::from_u64(span.id), span.metadata))
}

fn innermost() -> Option<Arc<Span>> {
    with_entered(|entered| entered.last().cloned())
}

/// Does nothing while the thread's local values are being destroyed.
fn with_entered<T: Default>(act: impl FnOnce(&mut Vec<Arc<Span>>) -> T) -> T {
    ENTERED.try_with(|entered| act(&mut entered.borrow_mut())).unwrap_or_default()
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
