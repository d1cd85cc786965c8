//! Schemes such as NTLM, which authenticate a connection instead of a request.

use quorate_server_fixtures::proxy::{Process, route, unused_address};
use quorate_server_fixtures::wire::{GET, Wire, outcome, scripted, server};

/// An instance that challenges a connection's first credentials, and from the second on answers with their user.
fn instance() -> String {
    server(|mut wire| {
        let mut users = Vec::new();
        while let request = wire.message()
            && !request.is_empty()
        {
            if let Some(line) = request.lines().find(|line| line.starts_with("authorization:")) {
                users.push(line.rsplit(' ').next().unwrap().to_owned());
            }

            match users.get(1) {
                Some(user) => wire.answer(user),
                None => wire.answer_status(401),
            }
        }
    })
}

fn authorized(credentials: &str) -> String {
    format!("GET / HTTP/1.1\nhost: test\nauthorization: {credentials}\n\n")
}

fn sign_in(proxy: &Process, scheme: &str, user: &str) -> Wire {
    let mut client = Wire::open(&proxy.address, "");
    for expected in ["401", user] {
        client.send(&authorized(&format!("{scheme} {user}")));
        assert_eq!(outcome(&client.message()), expected, "{scheme}");
    }
    client
}

#[test]
fn an_authenticated_connection_serves_only_its_client() {
    // The closed port makes some of the attempts retries.
    let settings = "policy = 'round-robin'\neject_failures = 0\nkeep_alive_ms = 99000";
    let proxy = Process::proxy(&(route(&[&instance(), &unused_address()]) + settings));

    for scheme in ["NTLM", "Negotiate", "ntlm", "Nego2", "Kerberos", "CredSSP"] {
        let alice = sign_in(&proxy, scheme, "alice");
        assert_eq!(proxy.get(), "401");
        let bob = sign_in(&proxy, scheme, "bob");

        for (mut client, user) in [(alice, "alice"), (bob, "bob")] {
            client.send(GET);
            assert_eq!(outcome(&client.message()), user);
            assert_eq!(proxy.get(), "401");
        }
        assert_eq!(proxy.get(), "401");
    }
}

#[test]
fn hashing_the_clients_address_keeps_a_handshake_on_one_instance() {
    let settings = "policy = 'hash'\nhash_header = 'X-Forwarded-For'";
    let proxy = Process::proxy(&(route(&[&instance(), &instance(), &instance()]) + settings));

    for number in 0..20 {
        sign_in(&proxy, "NTLM", &format!("user{number}"));
    }
}

#[test]
fn an_authenticated_connection_closes_with_its_client() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&(route(&[&instance]) + "keep_alive_ms = 99000"));
    let mut client = Wire::open(&proxy.address, &authorized("NTLM alice"));
    let mut backend = accept();
    backend.message();
    backend.answer("alice");
    assert_eq!(outcome(&client.message()), "alice");

    drop(client);
    assert!(backend.is_closed());
}

#[test]
fn other_credentials_share_connections() {
    for scheme in ["Basic", "Bearer"] {
        let proxy = Process::proxy(&route(&[&instance()]));
        let request = authorized(&format!("{scheme} reused"));
        assert!((0..20).any(|_| proxy.outcomes(&request, 1) == ["reused"]), "{scheme}");
    }
}
