//! The laws of plain values. The checker relies on them: it compares states by their hashes, and stores them in traces.

use quorate_machine::Plain;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::hash::{BuildHasher, RandomState};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Asserts that two values compare, hash and print alike exactly if they should be equal, and that JSON keeps the first.
#[track_caller]
pub fn assert_plain<T: Plain>(one: &T, other: &T, are_equal: bool) {
    let (hasher, texts) = (RandomState::new(), [format!("{one:?}"), format!("{other:?}")]);
    let found = [one == other, hasher.hash_one(one) == hasher.hash_one(other), texts[0] == texts[1]];
    assert_eq!(found, [are_equal; 3], "equality, hash and text follow the contents: {texts:?}");
    assert_eq!(edited(one, |_| {}).as_ref(), Some(one), "a value is read as it was written");
}

/// The value after an edit of its JSON form; `None` if the result is refused.
pub fn edited<T: Serialize + DeserializeOwned>(value: &T, edit: impl FnOnce(&mut Value)) -> Option<T> {
    let mut json = serde_json::to_value(value).expect("the value has a JSON form");
    edit(&mut json);
    serde_json::from_value(json).ok()
}

/// Asserts that `check` accepts the value, and panics once the field at a JSON pointer is damaged.
#[track_caller]
pub fn assert_detects<T: Serialize + DeserializeOwned>(
    value: &T,
    check: fn(&T),
    pointer: &str,
    damage: impl Into<Value>,
) {
    check(value);
    let damaged =
        edited(value, |json| *json.pointer_mut(pointer).expect(pointer) = damage.into()).expect(pointer);
    assert!(
        catch_unwind(AssertUnwindSafe(|| check(&damaged))).is_err(),
        "the invariants overlook a damaged {pointer}"
    );
}
