//! Settings either work, or are refused by `--check`.

use quorate_server_fixtures::cluster::program;
use quorate_server_fixtures::instances::Instance;
use quorate_server_fixtures::proxy::{Process, route, unused_address};
use quorate_server_fixtures::wire::{get, named};

#[test]
fn hosts_and_prefixes_match_as_clients_spell_them() {
    let routes = [
        ("shop", "host = 'shop.test.'"),
        ("any", "host = '*.shop.test.'"),
        ("cafe", "prefix = '/café'"),
        ("tea", "prefix = '/th%C3%A9'"),
        ("green", "prefix = '/thé/g'"),
        ("space", "prefix = '/a b/c'"),
    ];
    let routes = routes.map(|(name, setting)| format!("{}{setting}\n", route(&[&named(name)])));
    let proxy = Process::proxy(&routes.concat());

    for (host, path, expected) in [
        ("shop.test", "/", "shop"),
        ("shop.test.:80", "/", "shop"),
        ("a.shop.test", "/", "any"),
        ("x", "/caf%C3%A9", "cafe"),
        ("x", "/caf%c3%a9/x", "cafe"),
        ("x", "/café", "cafe"),
        ("x", "/caf%C3%A9s", "404"),
        ("x", "/caf%C3%A", "404"),
        ("x", "/th%c3%a9", "tea"),
        ("x", "/th%C3%A9/g", "green"),
        ("x", "/a%20b/c", "space"),
        ("x", "/a%20b%2Fc", "404"),
    ] {
        assert_eq!(get(&proxy.address, host, path), expected, "{host} {path}");
    }
}

#[test]
fn an_escaped_prefix_is_stripped() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&(route(&[&instance.address]) + "prefix = '/café'\nstrip_prefix = true"));

    assert_eq!(get(&proxy.address, "test", "/caf%C3%A9/x?q"), "a");
    assert_eq!(instance.count("GET /x?q "), 1);
    assert_eq!(instance.count("x-forwarded-prefix: /caf%C3%A9\n"), 1);
}

#[test]
fn a_check_refuses_what_can_never_work() {
    let valid = route(&[&unused_address()]);
    let ports = |listen, admin| format!("listen = '{listen}'\nadmin = '{admin}'\n{valid}");

    for (config, code, message) in [
        (ports("127.0.0.1:81", "127.0.0.1:81"), 2, "different ports"),
        (ports("0.0.0.0:81", "127.0.0.1:81"), 2, "different ports"),
        (ports("127.0.0.2:81", "127.0.0.1:81"), 0, "is valid"),
        (ports("127.0.0.1:0", "127.0.0.1:0"), 0, "is valid"),
        (format!("{valid}host = '.'"), 2, "like example.com"),
        (format!("{valid}host = '.shop.test'"), 2, "like example.com"),
        (format!("{valid}host = 'café.test'"), 2, "like example.com"),
        (format!("{valid}prefix = '/a/../b'"), 2, "segments"),
        (format!("{valid}prefix = '/.well-known'"), 0, "is valid"),
    ] {
        let flags = "proxy --config config --check";
        let mut check = Process::spawn(&program(), flags, &config, String::new(), String::new());
        assert_eq!(check.exit_code(), Some(code), "{config}");
        assert!(check.read("log").contains(message), "{config}");
    }
}
