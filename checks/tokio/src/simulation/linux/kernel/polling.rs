//! `epoll`, `poll` and `eventfd`.

use super::Kernel;
use super::net::Errno;
use super::objects::{Counter, Object, Watch};
use super::threads::Blocker;
use crate::simulation::run::{HostId, Millis};
use crate::system;
use libc::{EINVAL, EPOLLERR, EPOLLET, EPOLLHUP, EPOLLIN, EPOLLONESHOT, EPOLLOUT};
use std::os::fd::RawFd;

/// These bits are reported whether they are wanted or not.
const ALWAYS: u32 = (EPOLLERR | EPOLLHUP).cast_unsigned();

impl Kernel {
    pub(crate) fn open_poller(&mut self) -> usize {
        let poller = self.next_descriptor();
        if let Some(host) = self.current.filter(|_| self.is_building_runtime) {
            self.hosts[host].process.poller = Some(poller);
        }
        self.issue(Object::Poller(poller))
    }

    pub(crate) fn open_counter(&mut self, value: u32, flags: i32) -> Result<usize, Errno> {
        if let Some(host) = self.current.filter(|_| self.is_building_runtime) {
            return Ok(self.issue(Object::Waker(host)));
        }
        if flags & libc::EFD_SEMAPHORE != 0 {
            return Err(self.refuse("calls `eventfd` for a semaphore", "use a channel"));
        }
        let is_blocking = flags & libc::EFD_NONBLOCK == 0;
        self.descriptors.counters.push(Counter { value: value.into(), version: 0, is_blocking });
        Ok(self.issue(Object::Counter(self.descriptors.counters.len() - 1)))
    }

    pub(super) fn write_counter(&mut self, id: usize, bytes: &[u8]) -> Result<usize, Errno> {
        let counter = &mut self.descriptors.counters[id];
        counter.value = counter.value.saturating_add(u64::from_ne_bytes(*bytes.first_chunk().ok_or(EINVAL)?));
        counter.version += 1;
        Ok(size_of::<u64>())
    }

    pub(super) fn read_counter(&mut self, id: usize) -> Result<Vec<u8>, Errno> {
        let counter = &mut self.descriptors.counters[id];
        match std::mem::take(&mut counter.value) {
            0 if counter.is_blocking => {
                Err(self.wait(Blocker::Io(vec![(Object::Counter(id), EPOLLIN.cast_unsigned())]), None))
            }
            0 => self.spin().and(Err(libc::EAGAIN)),
            value => Ok(value.to_ne_bytes().to_vec()),
        }
    }

    /// The object's bits for `poll` and `epoll`.
    pub(super) fn readiness(&self, object: Object) -> u32 {
        let bits = match object {
            Object::Socket(socket) => return self.net.readiness(socket),
            Object::Poller(poller) if self.has_events(poller) => EPOLLIN,
            Object::Counter(id) if self.descriptors.counters[id].value > 0 => EPOLLIN | EPOLLOUT,
            Object::Counter(_) => EPOLLOUT,
            Object::Poller(_) | Object::Waker(_) | Object::Inert => 0,
        };
        bits.cast_unsigned()
    }

    /// Rises whenever Linux would wake a poller.
    fn version(&self, object: Object) -> u64 {
        match object {
            Object::Socket(socket) => self.net.sockets[socket].version,
            Object::Counter(id) => self.descriptors.counters[id].version,
            Object::Poller(_) | Object::Waker(_) | Object::Inert => 0,
        }
    }

    /// Sets the interest and the token of `fd`, or removes them.
    pub(crate) fn watch(
        &mut self,
        poller: RawFd,
        fd: RawFd,
        wanted: Option<(u32, u64)>,
    ) -> Result<(), Errno> {
        let Object::Poller(poller) = self.object(poller)? else { return Err(EINVAL) };
        self.descriptors.watches.retain(|watch| watch.fd != fd || watch.poller != poller);
        let Some((interest, token)) = wanted else { return Ok(()) };

        match self.object(fd)? {
            Object::Waker(_) | Object::Inert => {}
            Object::Poller(_) => return Err(self.refuse("watches one `epoll` with another", "use only one")),
            object => {
                let watch = Watch { poller, fd, host: self.current, object, interest, token, reported: None };
                self.descriptors.watches.push(watch);
            }
        }
        Ok(())
    }

    fn unreported(&self, watch: &Watch) -> u32 {
        let is_spent = match watch.reported {
            None => false,
            Some(_) if watch.interest & EPOLLONESHOT as u32 != 0 => true,
            Some(version) => watch.interest & EPOLLET as u32 != 0 && version == self.version(watch.object),
        };
        if is_spent { 0 } else { self.readiness(watch.object) & (watch.interest | ALWAYS) }
    }

    fn has_events(&self, poller: RawFd) -> bool {
        for watch in &self.descriptors.watches {
            if watch.poller == poller && self.unreported(watch) != 0 {
                return true;
            }
        }
        false
    }

    /// Whether the runtime that the simulation has built for `host` would find an event.
    pub(super) fn has_ready_sockets(&self, host: HostId) -> bool {
        self.hosts[host].process.poller.is_some_and(|poller| self.has_events(poller))
    }

    /// The readiness and the token of up to `max` objects.
    pub(crate) fn poll_events(
        &mut self,
        fd: RawFd,
        max: usize,
        timeout: i32,
    ) -> Result<Vec<(u32, u64)>, Errno> {
        let Object::Poller(poller) = self.object(fd)? else { return Err(EINVAL) };
        system::end_spin();
        if let Some(host) = self.current.filter(|host| self.hosts[*host].process.poller == Some(poller)) {
            if self.threads.current().call.has_waited {
                self.end_sleep(host);
                return Ok(Vec::new());
            }
            let events = self.take_events(poller, max);
            return self.turn(host, if events.is_empty() { timeout } else { 0 }).map(|()| events);
        }

        self.alive()?;
        self.spin()?;
        let events = self.take_events(poller, max);
        if events.is_empty() {
            self.await_any(vec![(Object::Poller(poller), EPOLLIN.cast_unsigned())], timeout)?;
        }
        Ok(events)
    }

    fn take_events(&mut self, poller: RawFd, max: usize) -> Vec<(u32, u64)> {
        let mut events = Vec::new();
        for index in 0..self.descriptors.watches.len() {
            let watch = &self.descriptors.watches[index];
            let readiness = if watch.poller == poller { self.unreported(watch) } else { 0 };
            if readiness != 0 && events.len() < max {
                events.push((readiness, watch.token));
                self.descriptors.watches[index].reported = Some(self.version(watch.object));
                self.turns.futile_polls = 0;
            }
        }
        events
    }

    /// The wanted bits that each descriptor has, as `poll` reports them.
    pub(crate) fn poll(&mut self, entries: &[(RawFd, u32)], timeout: i32) -> Result<Vec<u32>, Errno> {
        self.alive()?;
        self.spin()?;
        let mut objects = Vec::new();
        for (fd, wanted) in entries {
            objects.push((if *fd < 0 { Object::Inert } else { self.object(*fd)? }, wanted | ALWAYS));
        }

        let found = Vec::from_iter(objects.iter().map(|(object, wanted)| self.readiness(*object) & wanted));
        if found.iter().all(|bits| *bits == 0) {
            self.await_any(objects, timeout)?;
        }
        Ok(found)
    }

    /// Waits, unless the call's timeout is over. A negative one never is.
    fn await_any(&mut self, objects: Vec<(Object, u32)>, timeout: i32) -> Result<(), Errno> {
        let until = Millis::try_from(timeout).ok().map(|timeout| self.deadline(timeout));
        if self.is_past(until) { Ok(()) } else { Err(self.wait(Blocker::Io(objects), until)) }
    }
}
