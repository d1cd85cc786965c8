//! Failures that have no trace. `quorate check` lists them in a file next to the check's traces, so that the
//! explorer can show them too.

use crate::judge::{Judgement, PropertyResult};
use serde::{Deserialize, Serialize};
use std::{fs, io, path::Path};

/// An unexpected result that has no trace, such as a vacuous claim.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Untraced {
    /// The protocol.
    pub protocol: String,
    /// The kind of check.
    pub kind: String,
    /// The model.
    pub model: String,
    /// The scope's name.
    pub scope: String,
    /// The property's id.
    pub property: String,
    /// The property in one sentence.
    pub text: String,
    /// The reason why the result is not as expected.
    pub reason: String,
    /// Whether the check was cut short and is undecided. Otherwise it failed.
    pub cut: bool,
}

impl Untraced {
    /// The suffix of the files that hold these lists.
    pub const ENDING: &str = ".untraced.json";

    /// Converts `result` to an entry of the list; `None` if the result is as expected or has a trace.
    pub fn of(result: &PropertyResult) -> Option<Untraced> {
        let (reason, cut) = match &result.judgement {
            Judgement::Unmet(reason) if result.trace.is_none() => (reason, false),
            Judgement::Undecided(limit) if result.trace.is_none() => (limit, true),
            _ => return None,
        };
        let reason = [Some(reason), result.sentence.as_ref()].into_iter().flatten();
        Some(Untraced {
            protocol: result.protocol.clone(),
            kind: result.check.clone(),
            model: result.model.clone(),
            scope: result.scope.clone(),
            property: result.property.clone(),
            text: result.text.clone(),
            reason: reason.map(String::as_str).collect::<Vec<_>>().join(": "),
            cut,
        })
    }

    /// Reads a check's list. A missing file is an empty list.
    ///
    /// # Errors
    /// If the file cannot be read, or is not a list of failures.
    pub fn load(file: &Path) -> io::Result<Vec<Untraced>> {
        match fs::read_to_string(file) {
            Ok(text) => Ok(serde_json::from_str(&text)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            Err(error) => Err(error),
        }
    }

    /// Writes a check's list of failures to `file`, or removes the file if the list is empty.
    ///
    /// # Errors
    /// If the file cannot be written or removed.
    pub fn save(file: &Path, failures: &[Untraced]) -> io::Result<()> {
        if !failures.is_empty() {
            fs::create_dir_all(file.parent().unwrap_or(Path::new("")))?;
            return fs::write(file, serde_json::to_string_pretty(failures)?);
        }
        match fs::remove_file(file) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }
}
