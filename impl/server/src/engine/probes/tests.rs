//! The redirects of HTTP probes.

use anyhow::Result;
use quorate_net::probe::Url;

fn join(location: &str) -> Result<String> {
    let base = Url::parse("http://user:secret@web:81/a/b?old=/x")?;
    Ok(base.join(location)?.to_string())
}

#[test]
fn a_location_is_resolved_against_the_url_of_the_request() {
    for (location, expected) in [
        ("../ok", "http://web:81/ok"),
        ("../../../ok", "http://web:81/ok"),
        ("..", "http://web:81/"),
        (".", "http://web:81/a/"),
        ("./x", "http://web:81/a/x"),
        ("x", "http://web:81/a/x"),
        ("/x/./y/../z", "http://web:81/x/z"),
        ("?q", "http://web:81/a/b?q"),
        ("x?next=http://other/../y", "http://web:81/a/x?next=http://other/../y"),
        ("", "http://web:81/a/b?old=/x"),
        ("#part", "http://web:81/a/b?old=/x"),
        ("x#part/../y", "http://web:81/a/x"),
        ("//other", "http://other/"),
        ("//[::1]:82?q", "http://[::1]:82/?q"),
        ("HTTPS://other/x/../y", "https://other/y"),
    ] {
        assert_eq!(join(location).unwrap(), expected, "{location:?}");
    }
}

#[test]
fn a_location_may_have_unescaped_characters() {
    for location in ["/x?ids[]=1|2", "/{x}", "/100%", "/x?q=%zz^"] {
        assert_eq!(join(location).unwrap(), format!("http://web:81{location}"));
    }
}

#[test]
fn a_location_without_an_http_address_is_refused() {
    for location in ["ftp://other/x", "mailto:x@other", "//other:99999/", "//[::1", "//", "http:"] {
        assert!(join(location).is_err(), "{location:?}");
    }
}

/// The library does not validate what the checked service has sent, and must not panic on it.
#[test]
fn every_short_location_gives_an_error_or_a_path_without_dot_segments() {
    let base = Url::parse("http://web/a/b?q").unwrap();
    let mut locations = vec![String::new()];

    for _length in 1..=5 {
        locations = locations
            .iter()
            .flat_map(|start| "a/.:?#@[]".chars().map(move |next| format!("{start}{next}")))
            .collect();
        for location in &locations {
            let Ok(url) = base.join(location) else { continue };
            let path = url.path_and_query.split('?').next().unwrap();
            assert!(!path.split('/').any(|segment| matches!(segment, "." | "..")), "{location:?}: {url}");
        }
    }
}
