//! Runs a user's registry on real processes, on loopback.

#[cfg(unix)]
mod equal;
#[cfg(unix)]
mod hosts;
#[cfg(unix)]
mod losses;
#[cfg(unix)]
mod program;

#[cfg(not(unix))]
#[test]
fn distributed_searches() {
    quorate_skip::skip("Unix");
}
