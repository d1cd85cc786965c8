//! Outside Linux, reports that the test programs `cluster` and `server` are empty.
#![cfg(not(target_os = "linux"))]

#[test]
fn real_processes_of_the_server_and_the_proxy() {
    quorate_skip::skip("Linux");
}
