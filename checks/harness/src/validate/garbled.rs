//! Tells the remains of an event from the plain text that a program prints between its events.

use crate::linear::damage::is_binary;

/// The beginnings of the fields that make a line an event.
const MARKS: [&str; 5] = ["\"action\":", "\"state\":", "\"state.", "\"send\":", "\"receive\":"];

/// Whether a line that is not JSON may once have been an event.
pub(super) fn is_garbled(line: &[u8]) -> bool {
    let text = String::from_utf8_lossy(line);
    let is_end_of_object = text.trim_end().ends_with('}')
        && text.contains("\":")
        && text.matches('}').count() > text.matches('{').count();

    is_binary(line) || is_end_of_object || MARKS.iter().any(|mark| text.contains(mark))
}
