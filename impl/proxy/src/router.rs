//! Finds the route of a request, at a cost that hardly grows with the number of routes.

use http::uri::Authority;
use std::{borrow::Cow, collections::BTreeMap};

/// The indices of routes, by their host patterns and prefixes.
#[derive(Default)]
pub(crate) struct Router {
    exact_hosts: BTreeMap<String, Prefixes>,
    /// The key for `*.example.com` is `.example.com`.
    domains: BTreeMap<String, Prefixes>,
    any_host: Prefixes,
}

/// A tree of path segments. Prefixes match in whole segments: `/api` matches `/api/x`, but not `/apix`.
#[derive(Default)]
struct Prefixes {
    route: Option<usize>,
    /// By the [decoded](decode) next segment.
    longer: BTreeMap<Vec<u8>, Prefixes>,
}

impl Router {
    /// Adds a route, unless an earlier one matches the same requests. `host` is in lower case, and empty for any host.
    pub(crate) fn insert(&mut self, host: &str, prefix: &str, route: usize) {
        let mut node = match host.strip_prefix('*') {
            Some(domain) => self.domains.entry(domain.to_owned()).or_default(),
            None if host.is_empty() => &mut self.any_host,
            None => self.exact_hosts.entry(host.to_owned()).or_default(),
        };

        for segment in segments(prefix) {
            node = node.longer.entry(decode(segment).into_owned()).or_default();
        }
        node.route.get_or_insert(route);
    }

    /// Of the routes that match, the one with the longest host, and then with the longest prefix.
    pub(crate) fn find(&self, authority: &Authority, path: &str) -> Option<usize> {
        self.find_for_host(authority, path).or_else(|| self.any_host.find(path))
    }

    fn find_for_host(&self, authority: &Authority, path: &str) -> Option<usize> {
        if self.exact_hosts.is_empty() && self.domains.is_empty() {
            return None;
        }

        let mut host = Cow::from(authority.host().trim_end_matches('.'));
        if host.bytes().any(|byte| byte.is_ascii_uppercase()) {
            host.to_mut().make_ascii_lowercase();
        }

        let domains = host.match_indices('.').filter_map(|(dot, _)| self.domains.get(&host[dot..]));
        self.exact_hosts.get(&*host).into_iter().chain(domains).find_map(|prefixes| prefixes.find(path))
    }
}

impl Prefixes {
    fn find(&self, path: &str) -> Option<usize> {
        let mut node = self;
        let mut route = self.route;
        let mut segments = segments(path);

        while !node.longer.is_empty()
            && let Some(longer) = segments.next().and_then(|segment| node.longer.get(&*decode(segment)))
        {
            node = longer;
            route = node.route.or(route);
        }
        route
    }
}

/// A path that does not begin with a slash, such as the `*` of OPTIONS, has no segments.
fn segments(path: &str) -> impl Iterator<Item = &[u8]> {
    path.as_bytes().strip_prefix(b"/").into_iter().flat_map(|rest| rest.split(|byte| *byte == b'/'))
}

/// Decodes only the escapes of bytes that a URL cannot contain. So `%2F` differs from a slash, and `%61` from `a`.
fn decode(mut segment: &[u8]) -> Cow<'_, [u8]> {
    if !segment.contains(&b'%') {
        return segment.into();
    }
    std::iter::from_fn(|| take_byte(&mut segment)).collect()
}

fn take_byte(text: &mut &[u8]) -> Option<u8> {
    if let [b'%', high, low, rest @ ..] = *text
        && let [Some(high), Some(low)] = [high, low].map(|digit| char::from(*digit).to_digit(16))
        && let byte = (high * 16 + low) as u8
        && (!byte.is_ascii_graphic() || b"\"#<>^`{|}".contains(&byte))
    {
        *text = rest;
        return Some(byte);
    }
    text.split_off_first().copied()
}
