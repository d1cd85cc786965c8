//! Records which servers are reached, and why one is not. Clients that tolerate errors would pass without a
//! server.

use super::Kernel;
use super::host::{Death, Status};
use super::net::{Body, Packet, Route};

/// A connection or a datagram that no socket has taken.
pub(super) struct Refusal {
    route: Route,
    is_udp: bool,
    /// Whether the server was listening on that port, but at another address.
    is_misaddressed: bool,
}

impl Kernel {
    /// Precedes the delivery of the packet with this index.
    pub(super) fn note_dial(&mut self, index: usize) {
        let Packet { route, ref body, .. } = self.net.flight[index];
        let is_udp = matches!(body, Body::Datagram(_));
        let is_dial = is_udp || matches!(body, Body::Syn) || route.is_unix();
        let server = &self.hosts[route.to];
        if !is_dial || route.from == route.to || server.is_client() {
            return;
        }

        if route.is_unix() || self.net.receiver(route, is_udp).is_some() {
            if !self.journal.run.reached_servers.contains(&server.name) {
                self.journal.run.reached_servers.insert(server.name.clone());
            }
            return;
        }

        // In the default run only a client kills a server, and so wants it to be absent.
        if self.journal.is_default && server.status != Status::Down(Death::Kill) {
            let is_misaddressed = self.net.listeners(route, is_udp).any(|(_, is_open)| is_open);
            // A datagram that is only early is as good as lost, which its sender must expect.
            if is_misaddressed || !is_udp {
                let key = (route.to, route.destination.port());
                self.refusals.entry(key).or_insert(Refusal { route, is_udp, is_misaddressed });
            }
        }
    }

    /// Explains each refusal by a server that has listened on that port at some time of the run.
    pub(super) fn explain_refusals(&mut self) {
        for Refusal { route, is_udp, is_misaddressed } in std::mem::take(&mut self.refusals).into_values() {
            let Some((bound, _)) = self.net.listeners(route, is_udp).last() else { continue };
            let server = &self.hosts[route.to].name;
            let cause = if is_misaddressed || bound.ip().is_loopback() {
                format!("listens only on {bound}. Each host has its own loopback, so bind 0.0.0.0 or [::]")
            } else {
                "listens there only earlier or later. Keep the listener open, or let the client retry"
                    .to_owned()
            };

            let text =
                format!("{} dials {}, but {server} {cause}", self.hosts[route.from].name, route.destination);
            self.journal.run.refusals.entry(server.clone()).or_insert(text);
        }
    }
}
