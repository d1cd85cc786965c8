//! The environment variables and the `umask` that a host sets, which belong to its process.
//!
//! A variable is also set for real, because `env::vars` reads the whole list without a call. So the run keeps the
//! test's values for all other processes, and puts them back at its end.

use super::Kernel;
use std::collections::BTreeMap;
use std::ffi::{CStr, CString};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// `None` stands for a variable that is not set.
pub(crate) type Variables = BTreeMap<CString, Option<CString>>;

impl Kernel {
    /// Precedes a real change of a variable, which has the value `old`.
    pub(crate) fn set_variable(&mut self, name: &CStr, old: Option<CString>, new: Option<CString>) {
        if let Some(host) = self.threads.current().host {
            self.variables_of_test.entry(name.to_owned()).or_insert(old);
            if !self.threads.current().is_dead {
                self.hosts[host].process.variables.insert(name.to_owned(), new);
            }
        } else if let Some(value) = self.variables_of_test.get_mut(name) {
            *value = new;
        }
    }

    /// The caller's value of a variable, if any host has changed it.
    pub(crate) fn variable(&self, name: &CStr) -> Option<&Option<CString>> {
        let own = self.threads.current().host.and_then(|host| self.hosts[host].process.variables.get(name));
        own.or_else(|| self.variables_of_test.get(name))
    }

    /// Sets the `umask` of the calling host, and returns the earlier one. It is `None` for the test itself.
    pub(crate) fn replace_umask(&mut self, mask: u32) -> Option<u32> {
        let host = self.threads.current().host?;
        Some(self.hosts[host].process.umask.replace(mask & 0o777).unwrap_or_else(real_umask))
    }

    /// Follows the creation of a file or a directory, for which the program has asked for `mode`.
    pub(crate) fn apply_umask(&self, path: &Path, mode: u32) {
        if let Some(mask) = self.threads.current().host.and_then(|host| self.hosts[host].process.umask) {
            let _ = fs::set_permissions(path, Permissions::from_mode(mode & !mask));
        }
    }
}

/// The call `umask` cannot read the mask without changing it for all threads.
fn real_umask() -> u32 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let digits = status.lines().find_map(|line| line.strip_prefix("Umask:")).unwrap_or_default();
    u32::from_str_radix(digits.trim(), 8).unwrap_or(0o022)
}
