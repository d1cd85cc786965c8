//! A value whose type is known only at run time. It lets one compiled search follow any set of models.

use serde::{Serialize, Serializer};
use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// What a search needs of a state or an action.
pub trait Data: Any + Clone + Eq + Hash + Debug + Serialize + Send + Sync {}

impl<T: Any + Clone + Eq + Hash + Debug + Serialize + Send + Sync> Data for T {}

/// [`Data`], in a form that a trait object allows.
trait AnyData: Any + Debug + erased_serde::Serialize + Send + Sync {
    fn equals(&self, other: &dyn Any) -> bool;

    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<T: Data> AnyData for T {
    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

/// Compares, hashes and prints like the value within.
#[derive(Clone)]
pub(crate) struct Erased(Arc<dyn AnyData>);

impl Erased {
    pub(crate) fn new(value: impl Data) -> Erased {
        Erased(Arc::new(value))
    }

    /// # Panics
    /// If the value has another type.
    pub(crate) fn get<T: Any>(&self) -> &T {
        let value: &dyn Any = &*self.0;
        value.downcast_ref().expect("a value goes only to the model that it came from")
    }
}

impl PartialEq for Erased {
    fn eq(&self, other: &Erased) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || (*self.0).equals(&*other.0)
    }
}

impl Eq for Erased {}

impl Hash for Erased {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (*self.0).hash_into(hasher);
    }
}

impl Debug for Erased {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for Erased {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize(&*self.0, serializer)
    }
}
