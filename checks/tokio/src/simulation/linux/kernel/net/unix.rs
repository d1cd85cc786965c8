//! Unix stream sockets. They carry bytes as TCP does, but connect at once, and have names instead of ports.

use super::Network;
use super::packet::{Route, SocketId};
use super::socket::{Errno, Phase};
use crate::simulation::run::HostId;
use std::net::{Ipv4Addr, SocketAddr};

impl Route {
    /// Whether it joins two Unix sockets, which no fault of the network affects.
    pub(crate) fn is_unix(&self) -> bool {
        self.destination.port() == 0
    }
}

impl Network {
    pub(crate) fn open_unix(&mut self, host: HostId) -> SocketId {
        let id = self.open(host, false, false);
        self.sockets[id].unix_name = Some(Vec::new());
        id
    }

    /// The newest open socket with this name. Its file may have replaced that of an older one.
    pub(crate) fn named(&self, name: &[u8]) -> Option<SocketId> {
        let has_name = |id: &&SocketId| self.sockets[**id].unix_name.as_deref() == Some(name);
        self.live.iter().rev().find(has_name).copied()
    }

    pub(crate) fn connect_unix(&mut self, id: SocketId, name: &[u8]) -> Result<(), Errno> {
        if self.sockets[id].phase != Phase::Fresh {
            return Err(libc::EISCONN);
        }
        let listener = self.named(name).filter(|listener| self.sockets[*listener].phase == Phase::Listening);
        let listener = listener.ok_or(libc::ECONNREFUSED)?;

        let accepted = self.open_unix(self.sockets[listener].host);
        self.link(id, accepted);
        self.sockets[listener].backlog.push_back(accepted);
        self.sockets[listener].version += 1;
        Ok(())
    }

    pub(crate) fn link(&mut self, one: SocketId, other: SocketId) {
        let nowhere = SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0));
        let route = Route {
            from: self.sockets[one].host,
            to: self.sockets[other].host,
            source: nowhere,
            destination: nowhere,
            sender: Some(one),
            receiver: Some(other),
        };
        for (id, route) in [(one, route), (other, route.reversed())] {
            self.sockets[id].route = Some(route);
            self.sockets[id].phase = Phase::Connected;
        }
    }
}
