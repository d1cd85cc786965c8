//! The options of a Java virtual machine.

use std::collections::BTreeMap;

/// The system properties that `-Dname=value` options set. The last value of a name counts.
///
/// ZooKeeper's script passes its variables to Java unquoted. So white space always separates options, and quotes are ordinary characters.
pub fn system_properties(flags: &str) -> BTreeMap<&str, &str> {
    let mut properties = BTreeMap::new();
    for flag in flags.split_ascii_whitespace() {
        if let Some(definition) = flag.strip_prefix("-D") {
            let (name, value) = definition.split_once('=').unwrap_or((definition, ""));
            properties.insert(name, value);
        }
    }
    properties
}
