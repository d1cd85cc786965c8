//! Tells the remains of an event from the plain text that a program prints between its events.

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

/// Whether a line has a control character other than those from the bell to the carriage return, and the escape.
pub(crate) fn is_binary(line: &[u8]) -> bool {
    line.iter().any(|byte| matches!(byte, 0x00..=0x06 | 0x0e..=0x1a | 0x1c..=0x1f))
}
