//! The scopes in which servers can fail. All but the last four are searched as refinements.
//!
//! A server is ready for four ticks after a confirmed heartbeat, and server `n` fails after a silence of `5 + n` ticks. Unless a scope says
//! otherwise, it has one voter and an observer, links keep their order, and servers send no heartbeats.

use super::property::{
    awaited, blocking, deaths_show, pace, recent, recovery, remembered, reply, sessions_last, stored,
};
use super::refine::{clock, health, observing, watchers};
use super::runs;
use crate::client::call::{Call, Rules, Topic};
use crate::client::{Action, Client};
use crate::history::History;
use crate::operator::Change;
use crate::refine::Layer;
use crate::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, chain, checked, settings, snapshotting, with_election, with_roles,
    with_ticks,
};
use crate::server::Server;
use crate::start::{self, Bounds};
use quorate::world::Member;
use quorate_core::catalog::Status::{Critical, Passing};
use quorate_core::node::Consistency::{self, Consistent, Stale};
use quorate_core::node::{Config, Timer};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::{NodeId, cluster::Cluster};
use quorate_spec::Tier::{self, Full, Quick};

type Refined = (Checked, Vec<Layer>);

/// A scope, with its tier and its row in the summary.
type Listed = (Tier, &'static str, fn() -> Refined);

pub(super) const REFINED: &[Listed] = &[
    (Quick, "watchers", filtered),
    (Quick, "watchers", crowd),
    (Full, "watchers", snapshot),
    (Full, "watchers", restart),
    (Quick, "watchers", failover),
    (Full, "watchers", interrupted),
    (Quick, "watchers", removal),
    (Quick, "health", thresholds),
    (Quick, "health", damping),
    (Full, "health", redefined),
    (Full, "health", restarted_monitor),
    (Quick, "health", reaping),
    (Full, "catalog-clock", unequal),
    (Quick, "catalog-clock", silence),
    (Quick, "catalog-clock", unaudited),
    (Full, "catalog-clock", late_expiry),
];

const PUT: Call = Call::Put { key: 0, value: 0 };
const PLAIN: Rules = Rules::Plain { interval: 1, deregister: 0 };

fn register(check: u8, rules: Rules) -> Call {
    Call::Register { check, rules, status: Passing }
}

/// The servers and clients before a scope begins.
struct Prelude {
    cluster: Cluster<Server>,
    clients: Vec<Client>,
}

impl Prelude {
    fn new(mut nodes: Vec<Config>) -> Prelude {
        for config in &mut nodes {
            config.ready_ticks = 4;
            config.log.heartbeats = true;
        }

        let mut cluster = start::elected(nodes);
        runs::prepare(&mut cluster);
        Prelude { cluster, clients: Vec::new() }
    }

    fn pair() -> Prelude {
        Prelude::new(settings(1, 1))
    }

    /// Servers with every mechanism of Paxos, which can recover from any fault.
    fn complete(voters: u16, observers: u16) -> Prelude {
        let mut nodes = settings(voters, observers);
        for config in &mut nodes {
            config.log = paxos::Config { observers, ..Config::new(voters).log };
        }
        Prelude::new(nodes)
    }

    /// Makes these requests before the scope begins.
    fn after(mut self, server: NodeId, calls: &[Call]) -> Prelude {
        for call in calls {
            runs::send(&mut self.cluster, server, call.request(server));
            self.cluster.deliver_all();
        }
        self
    }

    /// Lets only these servers tick before the scope begins.
    fn after_ticks(mut self, servers: &[NodeId], ticks: u8) -> Prelude {
        for _ in 0..ticks {
            for server in servers {
                self.cluster.timer(server.0, Timer::Tick);
                self.cluster.deliver_all();
            }
        }
        self
    }

    /// The follower ticks, and its heartbeats are lost.
    fn after_lost_heartbeats(mut self, ticks: u8) -> Prelude {
        for _ in 0..ticks {
            self.cluster.timer(FOLLOWER.0, Timer::Tick);
        }
        self.cluster.lose_all();
        self
    }

    fn client(mut self, action: Action) -> Prelude {
        let mut client = Client::new(NodeId(self.cluster.nodes().end + self.clients.len() as u16), 0);
        client.script = vec![action];
        self.clients.push(client);
        self
    }

    /// These requests arrive within the scope, in any order.
    fn calls(self, server: NodeId, calls: &[Call]) -> Prelude {
        calls.iter().fold(self, |prelude, call| prelude.client(Action::Catalog(server, 0, *call)))
    }

    /// A blocking query with the present index.
    fn block(&self, topic: Topic, consistency: Consistency) -> Call {
        let seen = self.cluster.machine(LEADER.0).node().state().catalog().index(&topic.query());
        Call::Block { topic, consistency, seen }
    }

    /// A blocking query arrives within the scope.
    fn blocks(self, server: NodeId, topic: Topic, consistency: Consistency) -> Prelude {
        let call = self.block(topic, consistency);
        self.calls(server, &[call])
    }

    /// A blocking query of every kind waits when the scope begins.
    fn watched(self, server: NodeId) -> Prelude {
        let topics = [
            Topic::Nodes,
            Topic::Node(FOLLOWER),
            Topic::Services,
            Topic::Service,
            Topic::Health,
            Topic::Instance(FOLLOWER, 0),
            Topic::Checks,
            Topic::NodeChecks(FOLLOWER),
            Topic::Key(0),
            Topic::Prefix(0, 2),
            Topic::Prefix(1, 4),
            Topic::Sessions,
            Topic::Session(0),
        ];
        let calls = topics.map(|topic| self.block(topic, Stale));
        self.after(server, &calls)
    }

    /// The follower has a probed check, a TTL check, and a session that holds a key.
    fn populated(self) -> Prelude {
        let calls = [
            register(0, PLAIN),
            register(1, Rules::Ttl { ttl: 8, deregister: 2 }),
            Call::Open { session: 0, ttl: 0, delay: 1 },
            Call::Acquire { key: 0, session: 0 },
        ];
        self.after(FOLLOWER, &calls)
    }

    fn scope(self, name: &'static str) -> Bounds {
        let mut scope = with_roles(start::scope_from(name, &self.cluster, self.clients)).fifo(0);
        scope.past = || observing(History::default());
        scope.config.server.wiring.has_heartbeats = false;
        scope
    }
}

fn with_heartbeats(mut scope: Bounds) -> Bounds {
    scope.config.server.wiring.has_heartbeats = true;
    scope
}

/// The leader tells the others once more what is chosen.
fn with_commit(scope: Bounds) -> Bounds {
    scope.timer(Member::Server(Timer::Log(TimerKind::Heartbeat)), 1)
}

/// The follower restarts. That ends the connections to it, so these requests are sent in order, at any time.
fn with_restart(mut scope: Bounds, calls: &[Call]) -> Bounds {
    scope.config.server.crashing = vec![FOLLOWER];
    let requests =
        (1..).zip(calls).map(|(number, call)| Member::Client(Action::Catalog(FOLLOWER, number, *call)));

    with_commit(with_heartbeats(scope)).crashes(1).atomic_writes().requests(requests).roles(|members, id| {
        let mut role = if id.0 < members.servers { crate::scopes::role(id) } else { members.role(id) };
        role.crashes = id == FOLLOWER;
        role.is_asked = id.0 == members.servers;
        role
    })
}

/// Two writes are needed: one that the filter hides, and one that changes the result.
fn filtered() -> Refined {
    let rules = Rules::Ttl { ttl: 1, deregister: 0 };
    let calls =
        [Call::Register { check: 0, rules, status: Critical }, Call::Report { check: 0, status: Passing }];
    let prelude = Prelude::pair().blocks(FOLLOWER, Topic::Health, Stale).calls(LEADER, &calls);

    let scope = prelude.calls(FOLLOWER, &[Call::GiveUp]).scope("agent-filter");
    let says = "a blocking query for passing instances may time out, while a critical one is registered and recovers";
    (checked(scope, says, &[reply, blocking]), vec![watchers(&["Install"])])
}

/// The oldest query is the one that gives up. The others let a write wake some queries and leave some
/// waiting.
fn crowd() -> Refined {
    let prelude = Prelude::pair();
    let topics =
        [Topic::Key(0), Topic::Key(0), Topic::Prefix(0, 2), Topic::Prefix(0, 3), Topic::Prefix(1, 4)];
    let waiting = topics.map(|topic| prelude.block(topic, Stale));
    let foreign = Call::Block { topic: Topic::Key(0), consistency: Stale, seen: 1 << 40 };

    let prelude = prelude.after(FOLLOWER, &waiting).calls(FOLLOWER, &[Call::GiveUp, foreign]);
    let scope = with_heartbeats(prelude.calls(LEADER, &[PUT, Call::DeleteTree]).scope("agent-crowd"));
    let says = "blocking queries share a key and have nested prefixes; one gives up, and one has an index that was never issued";
    (checked(scope, says, &[reply, blocking]), vec![watchers(&["Install"])])
}

/// One cut makes the observer miss entries. The queries already wait, so their order adds no states.
fn snapshot() -> Refined {
    let prelude = Prelude::new(snapshotting(settings(1, 1), LEADER)).populated().watched(FOLLOWER);
    let prelude = prelude.after_ticks(&[FOLLOWER], 1).calls(LEADER, &[Call::Destroy(0)]);
    let calls = [Call::Deregister { check: 0 }, Call::Probed(0, Critical)];

    let scope = with_commit(prelude.calls(FOLLOWER, &calls).scope("agent-snapshot")).fifo(1);
    let says = "an observer may install a snapshot, with a write, a probe and every kind of blocking query in flight";
    let layers = vec![watchers(&["Ask", "Leave"]), health(&["Register", "Restart", "Probe", "Calm", "Reap"])];
    (checked(scope, says, &[reply, awaited]), layers)
}

/// The follower's disk records only every second entry as chosen. So one write and one restart can set its
/// state back.
fn restart() -> Refined {
    let mut nodes = settings(2, 0);
    nodes[1].log.chosen_every = 2;
    let prelude = Prelude::new(nodes).calls(LEADER, &[PUT]);
    let calls = [prelude.block(Topic::Key(0), Stale), Call::List(Consistent)];

    let scope = with_restart(prelude.scope("agent-restart"), &calls);
    let says = "one of two voters restarts, with a write, a read and a blocking query in flight";
    (checked(scope, says, &[reply, recent, remembered]), vec![watchers(&["Install"])])
}

/// Three voters are the fewest that elect without the old leader. One write must still wake the query.
fn failover() -> Refined {
    let prelude = Prelude::new(settings(3, 0)).blocks(FOLLOWER, Topic::Key(0), Stale).calls(FOLLOWER, &[PUT]);

    let scope = with_election(chain(prelude.scope("agent-failover")));
    let says = "the leader of three voters changes, with a write and a blocking query in flight";
    (checked(scope, says, &[reply]), vec![watchers(&["Install", "Leave"])])
}

/// Three heartbeats are already lost, so one tick ends the observer's readiness.
fn interrupted() -> Refined {
    let prelude = Prelude::pair();
    let queries = [Consistent, Consistency::Default, Stale].map(|mode| prelude.block(Topic::Key(0), mode));
    let prelude = prelude.after(FOLLOWER, &queries).after_lost_heartbeats(3).calls(LEADER, &[PUT]);

    let scope = with_heartbeats(prelude.calls(FOLLOWER, &[Call::GiveUp]).scope("agent-interrupted"));
    let says = "a server with a blocking query of each mode loses its quorum, and regains it";
    (
        checked(with_ticks(scope, &[(FOLLOWER, 1)]), says, &[reply, recent, blocking]),
        vec![watchers(&["Install"])],
    )
}

/// One entry removes all that the observer owns. The queries already wait, so their order adds no states.
fn removal() -> Refined {
    let prelude = Prelude::pair().populated().watched(LEADER).after_ticks(&[FOLLOWER], 1);
    let prelude = prelude.client(Action::Change(LEADER, Change::Remove(FOLLOWER)));

    let scope = prelude.calls(FOLLOWER, &[Call::Probed(0, Critical)]).scope("agent-removal");
    let says =
        "a server with checks and a lock is removed, with a probe and every kind of blocking query in flight";
    let layers = vec![
        watchers(&["Install", "Ask", "Leave"]),
        health(&["Register", "Restart", "Probe", "Calm", "Reap"]),
    ];
    (checked(scope, says, &[reply, awaited]), layers)
}

/// A single server probes a check, and two probes fail and two pass.
fn probing(name: &'static str, rules: Rules) -> Bounds {
    let results = [Critical, Critical, Passing, Passing].map(|status| Call::Probed(0, status));
    let prelude = Prelude::new(settings(1, 0)).after(LEADER, &[register(0, rules)]);
    with_ticks(with_heartbeats(prelude.calls(LEADER, &results).scope(name)), &[(LEADER, 4)])
}

/// The properties of a single server, which has nobody to disagree with.
fn alone(scope: Bounds, says: &'static str) -> Checked {
    Checked { says, model: scope.claim(pace).claim(stored) }
}

/// Two is the least threshold that needs a count, and four results cross it in both directions.
fn thresholds() -> Refined {
    let scope = probing("agent-thresholds", Rules::Thresholds { successes: 2, warnings: 1, failures: 2 });
    let says = "a check with thresholds of two gets four results, in any order";
    let absent = ["Register", "Remove", "Restart", "Calm", "Reap", "Replace"];
    (alone(scope, says), vec![health(&absent)])
}

/// One failure starts the damping, and the remaining ticks outlast its period.
fn damping() -> Refined {
    let scope = probing("agent-damping", Rules::Damped { flaps: 1, period: 2 });
    let says = "a check with flap damping gets four results, in any order";
    (alone(scope, says), vec![health(&["Register", "Remove", "Restart", "Reap", "Replace"])])
}

/// One probe of the old definition is in flight, and two ticks let the new definition send its own.
fn redefined() -> Refined {
    let prelude = Prelude::pair().after(FOLLOWER, &[register(0, PLAIN)]).after_ticks(&[FOLLOWER], 1);
    let calls = [register(0, Rules::BackingOff), Call::Probed(0, Critical), Call::Probed(1, Passing)];

    let scope = with_ticks(prelude.calls(FOLLOWER, &calls).scope("agent-redefined"), &[(FOLLOWER, 2)]);
    let says = "a check is redefined, with its probes and their reports in flight";
    (checked(scope, says, &[pace, stored]), vec![health(&["Restart", "Calm", "Reap"])])
}

/// One probe precedes the restart, and one tick allows another after it.
fn restarted_monitor() -> Refined {
    let prelude = Prelude::pair().after(FOLLOWER, &[register(0, PLAIN)]).after_ticks(&[FOLLOWER], 1);
    let scope = prelude.calls(FOLLOWER, &[Call::Probed(0, Critical)]).scope("agent-monitor-restart");

    let scope = with_ticks(with_restart(scope, &[Call::Probed(0, Passing)]), &[(FOLLOWER, 1)]);
    let says = "a server restarts, with a probe or its report in flight";
    (checked(scope, says, &[pace, stored]), vec![health(&["Calm", "Reap"])])
}

/// Two checks tell their timers apart. Four ticks outlast a TTL and the wait for the removal.
fn reaping() -> Refined {
    let checks = [
        register(0, Rules::Ttl { ttl: 1, deregister: 1 }),
        register(1, Rules::Ttl { ttl: 2, deregister: 0 }),
    ];
    let prelude = Prelude::pair().after(FOLLOWER, &checks).after_ticks(&[FOLLOWER], 1);
    let scope = prelude.calls(FOLLOWER, &[Call::Report { check: 0, status: Passing }]).scope("agent-reaping");

    let says = "two checks miss their unequal TTLs, and a report races with the removal of its instance";
    let layers = vec![health(&["Register", "Restart", "Probe", "Calm"])];
    (checked(with_ticks(scope, &[(FOLLOWER, 4)]), says, &[awaited]), layers)
}

/// With two voters, the leader may propose an expiry while the renewal is not yet chosen.
fn unequal() -> Refined {
    let sessions = [
        Call::Open { session: 0, ttl: 1, delay: 1 },
        Call::Open { session: 1, ttl: 2, delay: 0 },
        Call::Acquire { key: 0, session: 0 },
    ];
    let prelude = Prelude::new(settings(2, 0)).after(LEADER, &sessions).after_ticks(&[LEADER], 1);

    let scope = with_ticks(prelude.calls(LEADER, &[Call::Renew(0)]).scope("agent-unequal"), &[(LEADER, 4)]);
    let says = "two sessions with unequal TTLs expire, one of which is renewed and leaves a lock-delay";
    (checked(scope, says, &[awaited]), vec![clock(&["TakeOver", "StepDown", "Hear"])])
}

/// The silence has almost run out when the scope begins, so three ticks reach both deadlines.
fn silence() -> Refined {
    let prelude = Prelude::pair().after_ticks(&[LEADER], 6).after_lost_heartbeats(2);
    let scope = with_heartbeats(prelude.scope("agent-silence")).links(1);

    let says = "a server is about to lose its quorum and to be reported as failed, and a link fails in one direction";
    let scope = with_ticks(scope, &[(LEADER, 1), (FOLLOWER, 2)]);
    (checked(scope, says, &[awaited]), vec![clock(&["TakeOver", "StepDown"])])
}

/// Messages may overtake each other, so a heartbeat can arrive between the two halves of the audit after a restart.
fn unaudited() -> Refined {
    let prelude = Prelude::pair().after_ticks(&[LEADER], 6);
    let mut scope = with_heartbeats(prelude.scope("agent-unaudited")).crashes(1).atomic_writes();
    scope.streams = None;
    scope.config.server.crashing = vec![FOLLOWER];

    let says =
        "a server restarts just before it is reported as failed, and a heartbeat arrives during its audit";
    let scope = with_ticks(scope, &[(LEADER, 1), (FOLLOWER, 1)]);
    (Checked { says, model: scope.claim(awaited) }, vec![clock(&["TakeOver", "StepDown"])])
}

/// The first leader does not reach the follower, but does reach its own successor. That takes three voters.
fn late_expiry() -> Refined {
    let prelude = Prelude::new(settings(3, 0)).after_ticks(&[LEADER, CANDIDATE], 6);
    let mut scope =
        with_election(with_ticks(prelude.scope("agent-late-expiry"), &[(LEADER, 1), (CANDIDATE, 1)]));
    scope.config.server.wiring.dead_link = Some([LEADER, FOLLOWER]);

    let says = "the leader of three voters changes, while it reports a silent server as failed";
    (checked(scope, says, &[awaited]), vec![clock(&["Hear"])])
}

/// The follower's next tick finds it without a quorum, so it joins the catalog again. A second tick lets it
/// recover.
pub(super) fn outage() -> Checked {
    let prelude = Prelude::new(snapshotting(settings(1, 1), LEADER))
        .after(FOLLOWER, &[register(0, Rules::Ttl { ttl: 4, deregister: 0 })])
        .after_lost_heartbeats(3)
        .calls(FOLLOWER, &[PUT]);

    let scope = with_commit(with_heartbeats(prelude.scope("agent-outage"))).fifo(1);
    let says =
        "a server with a TTL check and a write loses its quorum, regains it, and may install a snapshot";
    checked(with_ticks(scope, &[(FOLLOWER, 2)]), says, &[reply, awaited])
}

/// Two failures cover each direction of the only link, and both.
pub(super) fn one_way() -> Checked {
    let scope = with_heartbeats(Prelude::complete(1, 1).populated().scope("agent-one-way")).links(2);
    let says = "links of an observer with checks and a lock fail, each in one direction";
    checked(with_ticks(scope, &[(FOLLOWER, 1)]), says, &[deaths_show, recovery, sessions_last])
}

/// Three voters can elect another leader, and two failures can cut all links to or from one of them.
pub(super) fn one_way_voters() -> Checked {
    let scope = with_heartbeats(Prelude::complete(3, 0).populated().scope("agent-one-way-voters")).links(2);
    let says = "any two links between three voters fail, each in one direction, and a follower has checks and a lock";
    checked(with_commit(scope), says, &[deaths_show, recovery, sessions_last])
}

/// Three voters keep a quorum through one partition. The report is due at the leader's next tick.
pub(super) fn isolated() -> Checked {
    let scope =
        Prelude::complete(3, 0).after_ticks(&[LEADER, CANDIDATE], 6).scope("agent-isolated").partitions(1);
    let says = "one of three voters is isolated, while the leader reports a silent server as failed";
    checked(with_ticks(scope, &[(LEADER, 1)]), says, &[recovery, sessions_last])
}
