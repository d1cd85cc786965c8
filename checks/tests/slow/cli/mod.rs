//! The `quorate` binary from a user's point of view: output, files and exit codes.

mod checking;
mod exported;
#[cfg(target_os = "linux")]
mod histories;
mod page;
mod quorate;
mod reasons;
mod tracing;

#[cfg(not(target_os = "linux"))]
#[test]
fn histories() {
    quorate_skip::skip("Linux");
}
