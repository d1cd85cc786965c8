//! Valid requests and responses of unusual forms.

use super::http2_client::Client;
use hyper::Request;
use quorate_server_fixtures::instances::{Instance, registered};
use quorate_server_fixtures::proxy::{Process, route, wait_past};
use quorate_server_fixtures::wire::{GET, POST, Wire, outcome, scripted, server};

#[test]
fn the_proxys_own_responses_to_head_have_a_length_and_no_body() {
    let proxy = Process::proxy(&(registered(&[]) + "prefix = '/web'"));

    for (address, path, status) in
        [(&proxy.address, "/web", 503), (&proxy.address, "/", 404), (&proxy.admin, "/health", 200)]
    {
        let client = Client::connect(address);
        let [head, mut get] = ["HEAD", "GET"].map(|method| {
            let request = Request::builder().method(method).uri(format!("http://test{path}"));
            client.wait(client.send(request)).unwrap()
        });
        let length = client.read(get.body_mut()).unwrap().len();

        assert_eq!(head.status(), status);
        assert!(head.body().is_end_stream());
        assert_eq!(head.headers()["content-length"], length.to_string());

        let http1 = Wire::open(address, &format!("HEAD {path} HTTP/1.1\nhost: test\n\n")).until("\n\n");
        assert!(http1.contains(&format!("content-length: {length}\n")), "{http1}");
    }
}

#[test]
fn an_empty_http2_request_gets_a_length_if_its_method_expects_a_body() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&route(&[&instance.address]));
    let client = Client::connect(&proxy.address);

    for (method, lengths_so_far) in [("GET", 0), ("POST", 1), ("PUT", 2), ("PATCH", 3)] {
        client.wait(client.send(Request::builder().method(method).uri("http://test/"))).unwrap();
        assert_eq!(instance.count("content-length: 0\n"), lengths_so_far, "{method}");
    }
}

#[test]
fn a_response_may_have_a_thousand_headers() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&(route(&[&instance]) + "keep_alive_ms = 0\nattempts = 1"));

    for (sent, status, forwarded) in [(110, "204", 110), (1_000, "204", 1_000), (1_001, "502", 0)] {
        let mut client = Wire::open(&proxy.address, GET);
        let mut backend = accept();
        backend.message();
        backend.send(&format!("HTTP/1.1 204 No Content\n{}\n", "set-cookie: a=b\n".repeat(sent)));

        let response = client.message();
        assert_eq!(outcome(&response), status);
        assert_eq!(response.matches("set-cookie").count(), forwarded);
    }
}

#[test]
fn unannounced_trailers_are_forwarded_unless_they_are_forbidden() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&(route(&[&instance]) + "keep_alive_ms = 0"));
    let mut client = Wire::open(&proxy.address, "");

    for (sent, forwarded) in [
        ("sum: 1\nsum: 2\n", "sum: 1\nsum: 2\n"),
        ("", ""),
        ("content-length: 9\nsum: 3\nx-forwarded-for: other\n", "sum: 3\n"),
        ("authorization: NTLM alice\n", ""),
    ] {
        let rest = format!("transfer-encoding: chunked\n\n4\ndata\n0\n{sent}\n");
        let expected = format!("4\ndata\n0\n{forwarded}\n");

        client.send(&format!("POST / HTTP/1.1\nhost: test\n{rest}"));
        let mut backend = accept();
        backend.message();
        assert_eq!(backend.until("\n\n"), expected);

        backend.send(&format!("HTTP/1.1 200 OK\n{rest}"));
        assert!(client.message().starts_with("HTTP/1.1 200"));
        assert_eq!(client.until("\n\n"), expected);
    }
}

#[test]
fn trailers_keep_their_place_in_a_congested_pipeline_and_stay_out_of_http_1_0() {
    const SIZE: usize = 100_000;

    let instance = server(|mut wire| {
        let body = format!("{SIZE:x}\n{}\n0\nsum: 1\n\n", "x".repeat(SIZE));
        while !wire.message().is_empty() {
            wire.send(&format!("HTTP/1.1 200 OK\ntransfer-encoding: chunked\n\n{body}"));
        }
    });
    let proxy = Process::proxy(&route(&[&instance]));

    // The buffers fill meanwhile.
    let mut client = Wire::open(&proxy.address, &GET.repeat(60));
    wait_past(500);
    for _ in 0..60 {
        assert!(client.message().starts_with("HTTP/1.1 200"));
        let mut size = 0;
        while client.until("\n") != "0\n" {
            size += client.until("\n").strip_suffix('\n').unwrap().len();
        }
        assert_eq!(size, SIZE);
        assert_eq!(client.until("\n\n"), "sum: 1\n\n");
    }

    let response = Wire::open(&proxy.address, "GET / HTTP/1.0\n\n").until("the end of the connection");
    assert_eq!(outcome(&response).len(), SIZE);
}

#[test]
fn a_client_that_half_closes_gets_its_response_and_one_that_leaves_cancels() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&(route(&[&instance]) + "keep_alive_ms = 0"));

    for request in [GET, POST] {
        let mut staying = Wire::open(&proxy.address, request);
        staying.half_close();
        let mut answering = accept();
        answering.message();

        let leaving = Wire::open(&proxy.address, request);
        let mut cancelled = accept();
        cancelled.message();
        wait_past(500);
        drop(leaving);
        assert!(cancelled.is_closed());

        answering.answer("late");
        assert_eq!(outcome(&staying.message()), "late");
        assert!(staying.is_closed());
    }

    let mut truncated = Wire::open(&proxy.address, POST.strip_suffix('y').unwrap());
    truncated.half_close();
    assert_eq!(outcome(&truncated.message()), "400");
}

#[test]
fn a_target_must_have_a_form_that_its_method_allows() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&route(&[&instance.address]));
    let is_refused = |line| {
        let response = Wire::open(&proxy.address, &format!("{line} HTTP/1.1\nhost: test\n\n")).until("\n\n");
        response.starts_with("HTTP/1.1 400")
    };

    for line in ["DELETE orders", "GET orders:80", "OPTIONS orders", "DELETE *", "GET ?a", "GET orders/1"] {
        assert!(is_refused(line), "{line}");
    }
    assert_eq!(instance.count("DELETE"), 0);

    for line in ["GET /orders", "GET http://test", "GET http://test?a", "GET http://test/orders", "OPTIONS *"]
    {
        assert!(!is_refused(line), "{line}");
    }
}
