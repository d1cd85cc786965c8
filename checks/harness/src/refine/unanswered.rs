//! The requests that wait for a reply, for a mapping that reads the request of each reply.

use crate::world::Observation;
use quorate_machine::{Machine, Plain, RequestId};
use std::any::Any;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// The type of the requests is erased, because ghosts and oracles are generic over a model, not over a machine.
#[derive(Clone, Default, PartialEq, Hash)]
pub(crate) struct Unanswered(BTreeMap<RequestId, Arc<dyn Request>>);

impl Unanswered {
    /// Adds a request, or removes the one that a reply answers.
    pub(crate) fn note<M: Machine>(&mut self, seen: &Observation<M>) {
        match seen {
            Observation::Requested { id, request } => {
                self.0.insert(*id, Arc::new(request.clone()));
            }
            Observation::Replied { id, .. } => {
                self.0.remove(id);
            }
            _ => {}
        }
    }

    /// The request with this id.
    ///
    /// # Panics
    /// If no request with this id awaits a reply. The message ends with `causes`.
    pub(crate) fn request<R: Plain>(&self, id: RequestId, causes: &str) -> &R {
        let request = self.0.get(&id).and_then(|request| (&**request as &dyn Any).downcast_ref());
        request
            .unwrap_or_else(|| panic!("`map_reply` needs request {}, which is not waiting: {causes}", id.0))
    }
}

trait Request: Any + Send + Sync {
    fn equals(&self, other: &dyn Any) -> bool;
    fn feed(&self, hasher: &mut dyn Hasher);
}

impl<R: Plain> Request for R {
    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn feed(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

impl PartialEq for dyn Request {
    fn eq(&self, other: &Self) -> bool {
        self.equals(other)
    }
}

impl Hash for dyn Request {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.feed(hasher);
    }
}
