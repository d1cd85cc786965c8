//! Requests and bodies that take their time.

use crate::environment::is_full_tier;
use quorate_server_fixtures::instances::Instance;
use quorate_server_fixtures::proxy::{Process, route, wait_past};
use quorate_server_fixtures::wire::{Wire, outcome, scripted};

#[test]
fn by_default_a_long_poll_and_a_slow_write_run_once() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&route(&[&instance]));
    let exchanges = ["GET", "PUT", "POST"].map(|method| {
        let client = Wire::open(&proxy.address, &format!("{method} / HTTP/1.1\nhost: test\n\n"));
        (client, accept())
    });

    wait_past(if is_full_tier() { 25_000 } else { 7_000 });
    for (mut client, mut backend) in exchanges {
        backend.message();
        backend.answer("first attempt");
        assert_eq!(outcome(&client.message()), "first attempt");
    }
    assert_eq!(proxy.metric("instance_failures_total", &instance), 0);
}

#[test]
fn a_put_or_delete_that_times_out_is_not_repeated() {
    let (instances, route) = Instance::three();
    let proxy = Process::proxy(&(route + "attempt_timeout_ms = 300"));

    for method in ["PUT", "DELETE"] {
        assert_eq!(proxy.outcomes(&format!("{method} /slow HTTP/1.1\nhost: test\n\n"), 1), ["504"]);
        assert!(instances.iter().map(|instance| instance.count(method)).sum::<usize>() <= 1);
    }
}

#[test]
fn a_stream_lives_while_data_moves_in_either_direction() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&format!("body_timeout_ms = 1500\n{}", route(&[&instance])));
    let mut client =
        Wire::open(&proxy.address, "POST / HTTP/1.1\nhost: test\ntransfer-encoding: chunked\n\n");
    let mut backend = accept();
    backend.message();
    backend.send("HTTP/1.1 200 OK\ntransfer-encoding: chunked\n\n");
    client.message();

    let trickle = |from: &mut Wire, to: &mut Wire| {
        for _ in 0..28 {
            wait_past(100);
            from.send("4\ndata\n");
            assert_eq!(to.until("data\n"), "4\ndata\n");
        }
    };
    trickle(&mut client, &mut backend);
    trickle(&mut backend, &mut client);
    assert!(client.is_closed(), "a stream that stalls in both directions ends");
}
