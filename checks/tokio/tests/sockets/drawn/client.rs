//! A client that sends requests, causes faults, and records each answer.

use crate::programs::{SECOND, pause};
use fastrand::Rng;
use quorate_tokio::{Setup, address, cut_power, heal, kill, partition, restart};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::{Instant, timeout};

/// The server, the request and the time of each answer.
pub(super) type Ledger = Rc<RefCell<Vec<(&'static str, u8, Duration)>>>;

#[derive(Clone, Copy, Debug)]
enum Deed {
    Send(&'static str, u8),
    Receive,
    Sleep(Duration),
    Kill(&'static str),
    CutPower(&'static str),
    Restart(&'static str),
    Partition(&'static str),
    Heal(&'static str),
}

#[derive(Clone, Debug)]
pub(super) struct Client {
    name: &'static str,
    servers: &'static [&'static str],
    script: Vec<Deed>,
    has_own_runtime: bool,
}

impl Client {
    pub(super) fn draw(name: &'static str, servers: &'static [&'static str], random: &mut Rng) -> Client {
        let mut script = Vec::new();
        for _ in 0..random.usize(2..10) {
            let server = servers[random.usize(..servers.len())];
            script.push(match random.u8(..16) {
                0..6 => Deed::Send(server, random.u8(1..)),
                6..8 => Deed::Receive,
                8..10 => Deed::Sleep(SECOND / 2 * random.u32(1..4)),
                10 => Deed::Kill(server),
                11 => Deed::CutPower(server),
                12 => Deed::Restart(server),
                13 | 14 => Deed::Partition(server),
                _ => Deed::Heal(server),
            });
        }
        script.extend([Deed::Receive; 2]);
        Client { name, servers, script, has_own_runtime: random.bool() }
    }

    pub(super) fn add_to(&self, sim: &mut Setup, ledger: Ledger) {
        let main = self.clone().run(ledger);
        if self.has_own_runtime {
            let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            sim.blocking_client(self.name, move || runtime().block_on(main));
        } else {
            sim.client(self.name, main);
        }
    }

    async fn run(self, ledger: Ledger) {
        let start = Instant::now();
        let socket = UdpSocket::bind("0.0.0.0:80").await.unwrap();
        for deed in self.script {
            match deed {
                Deed::Send(server, request) => drop(socket.send_to(&[request], (address(server), 80)).await),
                Deed::Receive => {
                    let mut answer = [0; 2];
                    if let Ok(Ok((_, source))) = timeout(SECOND, socket.recv_from(&mut answer)).await {
                        let server = self.servers.iter().find(|server| address(server) == source.ip());
                        ledger.borrow_mut().push((server.unwrap(), answer[0], start.elapsed()));
                    }
                }
                Deed::Sleep(duration) => pause(duration).await,
                Deed::Kill(server) => kill(server),
                Deed::CutPower(server) => cut_power(server),
                Deed::Restart(server) => restart(server),
                Deed::Partition(server) => partition(self.name, server),
                Deed::Heal(server) => heal(self.name, server),
            }
        }
    }
}
