// An election among three nodes, which counts a vote of an earlier term. The comparison with turmoil includes this file.

use super::system::{Setup, UdpSocket, address};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until, timeout_at};

const NODES: [&str; 3] = ["a", "b", "c"];
const RUN: Duration = Duration::from_secs(20);
const HEARTBEAT: Duration = Duration::from_millis(500);

const REQUEST: u8 = 0;
const VOTE: u8 = 1;
const LEADING: u8 = 2;

/// The leader of each term.
type Leaders = Rc<RefCell<BTreeMap<u8, u8>>>;

#[derive(PartialEq)]
enum Role {
    Follower,
    Candidate,
    Leader,
}

struct Node {
    id: u8,
    socket: UdpSocket,
    random: fastrand::Rng,
    term: u8,
    has_voted: bool,
    role: Role,
    deadline: Instant,
}

impl Node {
    async fn send(&self, to: u8, kind: u8) {
        let to = SocketAddr::from((address(NODES[usize::from(to)]), 80));
        self.socket.send_to(&[kind, self.term, self.id], to).await.unwrap();
    }

    async fn broadcast(&self, kind: u8) {
        for other in (0..3).filter(|other| *other != self.id) {
            self.send(other, kind).await;
        }
    }

    fn restart_timer(&mut self) {
        self.deadline = Instant::now() + Duration::from_millis(self.random.u64(1_000..2_000));
    }

    async fn on_timeout(&mut self) {
        if self.role == Role::Leader {
            self.deadline = Instant::now() + HEARTBEAT;
            return self.broadcast(LEADING).await;
        }
        self.term += 1;
        self.has_voted = true;
        self.role = Role::Candidate;
        self.restart_timer();
        self.broadcast(REQUEST).await;
    }

    async fn on_message(&mut self, [kind, term, from]: [u8; 3], is_fixed: bool, leaders: &Leaders) {
        if term > self.term {
            self.term = term;
            self.has_voted = false;
            self.role = Role::Follower;
        }

        let is_current = term == self.term;
        if kind == REQUEST && is_current && !self.has_voted {
            self.has_voted = true;
            self.restart_timer();
            self.send(from, VOTE).await;
        } else if kind == VOTE && self.role == Role::Candidate && (is_current || !is_fixed) {
            assert_eq!(leaders.borrow_mut().insert(self.term, self.id), None, "two leaders in one term");
            self.role = Role::Leader;
            self.on_timeout().await;
        } else if kind == LEADING && is_current {
            self.role = Role::Follower;
            self.restart_timer();
        }
    }
}

async fn run(id: u8, is_fixed: bool, leaders: Leaders) {
    let mut node = Node {
        id,
        socket: UdpSocket::bind(SocketAddr::from(([0; 4], 80))).await.unwrap(),
        random: fastrand::Rng::with_seed(id.into()),
        term: 0,
        has_voted: false,
        role: Role::Follower,
        deadline: Instant::now(),
    };
    node.restart_timer();

    let mut message = [0; 3];
    loop {
        match timeout_at(node.deadline, node.socket.recv_from(&mut message)).await {
            Ok(_) => node.on_message(message, is_fixed, &leaders).await,
            Err(_) => node.on_timeout().await,
        }
    }
}

pub(crate) fn election(sim: &mut Setup, is_fixed: bool) {
    let leaders = Leaders::default();
    for (id, name) in (0..).zip(NODES) {
        let leaders = Rc::clone(&leaders);
        sim.host(name, move || run(id, is_fixed, Rc::clone(&leaders)));
    }
    sim.client("clock", async { sleep_until(Instant::now() + RUN).await });
}
