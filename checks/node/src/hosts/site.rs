//! The servers, a host's agent, and an application that has an instance with a TTL check, and a session.

use super::network::{FIRST_QUOTA, Network, SERVERS, TIMEOUT};
use super::shadow::{Shadow, Shown};
use crate::operator::Change;
use quorate_core::catalog::{
    Check, Definition, Node, Operation, Query, SERVER_CHECK, Service, Session, Status, Target,
};
use quorate_core::node::{
    CatalogReply, CatalogRequest, Consistency, HostAgent, HostConfig, HostEffect, Message, Registrations,
};
use quorate_machine::{Connection, NodeId, Replicated};
use std::collections::BTreeMap;
use std::fmt;

const HOST: &str = "Host";
/// The instance of the host's definition file, and one that exceeds the first quota.
pub(super) const DECLARED: &str = "declared";
pub(super) const LARGE: &str = "large";
const APPLICATION: Connection = Connection { client: NodeId(200), number: 0 };
const TTL: u64 = 6;
/// Long enough for an election, and then for every timer.
pub(super) const WAIT: u64 = TIMEOUT + 6;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Event {
    /// Ticks pass. A healthy application reports at each.
    Wait(u64),
    /// A server stops answering.
    Pause(u16),
    /// A server is cut off from the others.
    Isolate(u16),
    Remove(u16),
    /// The paused or isolated server returns.
    Heal,
    /// The application reports that it is healthy, or that it is not.
    Report(bool),
    /// The application stops reporting.
    Die,
    /// The host dies, with its agent and the application.
    Kill,
    /// The agent starts from its disk.
    Restart,
    /// A copy of the last inventory or update in which the instance passed arrives, under the stamp of that time.
    Replay,
    /// The definition file is written or deleted. A running agent reloads it.
    File(bool),
    /// A client of a server removes the healthy instance from the catalog.
    Tamper,
    /// The application registers the large instance.
    Grow,
}

/// What the properties need to know of the past.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Ghost {
    pub(super) is_visible: bool,
    pub(super) has_session: bool,
    pub(super) was_hidden: bool,
    /// Whether a passing result has come since the instance was hidden, or was on its way then.
    has_new_result: bool,
    pub(super) has_returned_without_result: bool,
    /// The ticks since the host has died.
    pub(super) dead_ticks: u64,
    /// The entries since the scope began.
    pub(super) entries: u64,
    pub(super) is_reconfigured: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Site {
    network: Network,
    /// The server whose agent the application uses; `None` for its host's.
    server: Option<u16>,
    agent: Option<HostAgent>,
    disk: Registrations,
    /// The numbers of the agent's unanswered calls.
    calls: BTreeMap<Connection, u64>,
    last_passing: Option<CatalogRequest>,
    pub(super) is_healthy: bool,
    pub(super) has_file: bool,
    /// The ticks of the agent since its start, or the last report.
    unreported_ticks: u64,
    pub(super) shadow: Shadow,
    first_index: u64,
    pub(super) events: Vec<Event>,
    pub(super) ghost: Ghost,
}

impl fmt::Debug for Site {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let server = self.agent.as_ref().map(HostAgent::server);
        f.debug_struct("Site")
            .field("events", &self.events)
            .field("server", &server)
            .field("ghost", &self.ghost)
            .finish()
    }
}

fn execute(operations: Vec<Operation>) -> CatalogRequest {
    CatalogRequest::Execute(operations.into(), Consistency::Default)
}

fn recover(disk: &Registrations) -> HostAgent {
    let mut node = Node::new(HOST, "");
    node.id = "id".into();
    let mut config = HostConfig::new(node, SERVERS.into());
    config.tick_ms = 1;
    config.timeout_ms = TIMEOUT;

    HostAgent::new(&config, disk.clone()).expect("the disk is its own")
}

/// Whether the disk has a passing result for the check.
fn passes_on(disk: &Registrations) -> bool {
    let mut agent = recover(disk);
    agent.call(
        APPLICATION,
        CatalogRequest::Read { query: Query::Checks, consistency: Consistency::Stale, seen: 0, cached: 0 },
    );

    agent.effects().iter().any(|effect| {
        let HostEffect::Reply(_, CatalogReply::Found(_, found)) = effect else { return false };
        found.checks.iter().any(|(_, check)| check.id == "ttl" && check.status == Status::Passing)
    })
}

impl Site {
    /// The instance passes, and the session is open. The agent uses the leader, or with `has_moved` a follower.
    pub(super) fn new(server: Option<u16>, has_moved: bool) -> Site {
        let mut site = Site {
            network: Network::new(),
            server,
            agent: None,
            disk: Registrations::default(),
            calls: BTreeMap::new(),
            last_passing: None,
            is_healthy: true,
            has_file: true,
            unreported_ticks: 0,
            shadow: Shadow::new(),
            first_index: 0,
            events: Vec::new(),
            ghost: Ghost::default(),
        };
        site.take(Event::Restart);
        site.take(Event::Wait(2));
        if has_moved {
            site.lose_next_call();
        }

        let node = server.map_or(HOST.to_owned(), |server| server.to_string());
        let mut definition = Definition::default();
        definition.ttl_ms = TTL;
        let mut check = Check::new(&node, "ttl", "web", Status::Passing);
        check.definition = definition.into();
        site.request(execute(vec![
            Operation::put(Service::new(&node, "web", "web")),
            Operation::Define(check.into()),
        ]));

        let mut session = Session::new("s", &node);
        session.node_checks.push(SERVER_CHECK.into());
        site.network.call(0, execute(vec![Operation::put(session)]));
        site.take(Event::Wait(2));

        assert!(site.ghost.is_visible && site.ghost.has_session, "the scope cannot begin: {site:?}");
        site.ghost = Ghost { is_visible: true, has_session: true, ..Ghost::default() };
        site.first_index = site.network.state().zxid().0;
        site.shadow = Shadow::new();
        site.events.clear();
        site
    }

    /// At most one server is out at a time, and a dead application stays dead until it reports.
    pub(super) fn allows(&self, event: Event) -> bool {
        let has_faulty = (0..SERVERS).any(|server| self.network.is_faulty(server));
        let has_removed = self.events.iter().any(|event| matches!(event, Event::Remove(_)));
        match event {
            Event::Wait(_) => true,
            Event::Pause(_) | Event::Isolate(_) => !has_faulty && !has_removed,
            Event::Remove(server) => !has_removed && (!has_faulty || self.network.is_faulty(server)),
            Event::Heal => has_faulty,
            Event::Report(passes) => self.agent.is_some() && passes != self.is_healthy,
            Event::Die => self.is_healthy,
            Event::Kill => self.agent.is_some(),
            Event::Restart => self.agent.is_none(),
            Event::Replay | Event::Grow => !self.events.contains(&event),
            Event::Tamper => self.is_healthy && !self.events.contains(&event),
            Event::File(exists) => exists != self.has_file,
        }
    }

    pub(super) fn take(&mut self, event: Event) {
        self.events.push(event);
        self.shadow.actions.clear();

        match event {
            Event::Wait(ticks) => {
                for _ in 0..ticks {
                    self.tick();
                }
            }
            Event::Pause(server) => {
                self.network.paused = Some(server);
                self.shadow.fail_server(server);
            }
            Event::Isolate(server) => self.network.isolated = Some(server),
            Event::Remove(server) => {
                let request = Change::Remove(NodeId(server)).request();
                self.network.send((server + 1) % SERVERS, |on| Message::MembershipCall(on, request.into()));
            }
            Event::Heal => {
                self.network.paused = None;
                self.network.isolated = None;
            }
            Event::Report(passes) => self.report(passes),
            Event::Die => self.is_healthy = false,
            Event::Kill => {
                self.shadow.stop_agent();
                self.agent = None;
                self.calls.clear();
                self.is_healthy = false;
            }
            Event::Restart => self.restart(),
            Event::File(exists) => {
                self.has_file = exists;
                self.read_files();
            }
            Event::Tamper => {
                let removal = Operation::Delete(Target::Service(HOST.into(), "web".into()), None);
                self.network.call(SERVERS - 1, execute(vec![removal]));
            }
            Event::Grow => {
                let mut large = Service::new(HOST, LARGE, LARGE);
                large.tags.push("x".repeat(FIRST_QUOTA as usize).into());
                self.request(execute(vec![Operation::put(large)]));
            }
            Event::Replay => {
                let inventory = self.last_passing.clone().expect("the instance has passed");
                self.network.call(SERVERS - 1, inventory);
            }
        }
        self.settle();
    }

    fn restart(&mut self) {
        self.agent = Some(recover(&self.disk));
        self.ghost.dead_ticks = 0;
        self.unreported_ticks = 0;
        self.shadow.start_agent();
        self.read_files();
    }

    fn read_files(&mut self) {
        let Some(agent) = &mut self.agent else { return };
        let declared = self.has_file.then(|| Operation::put(Service::new(HOST, DECLARED, DECLARED)));
        agent.declare(declared.into_iter().collect()).expect("the file is valid");
    }

    pub(super) fn is_running(&self) -> bool {
        self.agent.is_some()
    }

    pub(super) fn lists(&self, instance: &str) -> bool {
        !self.network.state().catalog().query(&Query::Health(instance.into())).instances.is_empty()
    }

    fn lose_next_call(&mut self) {
        let Some(agent) = &mut self.agent else { return };
        agent.tick(1);
        if let Some(HostEffect::Call { number, .. }) = agent.effects().pop() {
            agent.receive(number, None);
        }
    }

    fn tick(&mut self) {
        self.network.tick();
        match &mut self.agent {
            Some(agent) => {
                agent.tick(1);
                self.unreported_ticks += 1;
                if self.unreported_ticks > TTL {
                    self.shadow.report(false);
                }
            }
            None => self.ghost.dead_ticks += 1,
        }
        self.settle();

        if self.ghost.dead_ticks >= WAIT {
            self.shadow.pass_time();
        }
        if self.is_healthy {
            self.report(true);
        }
    }

    fn report(&mut self, passes: bool) {
        self.is_healthy = passes;
        // A server without a quorum fails the report.
        if self.server.is_some_and(|server| self.network.is_faulty(server)) {
            return;
        }

        self.unreported_ticks = 0;
        self.shadow.report(passes);
        self.ghost.has_new_result |= passes;
        let status = if passes { Status::Passing } else { Status::Critical };
        self.request(CatalogRequest::Report { check: "ttl".into(), status, output: "".into() });
    }

    fn request(&mut self, request: CatalogRequest) {
        if let Some(server) = self.server {
            self.network.call(server, request);
        } else if let Some(agent) = &mut self.agent {
            agent.call(APPLICATION, request);
        }
        self.settle();
    }

    /// Exchanges the agent's calls and their replies, until it waits.
    fn settle(&mut self) {
        loop {
            self.observe();
            let replies = std::mem::take(&mut self.network.replies);
            let Some(agent) = &mut self.agent else { return };
            for (connection, reply) in replies {
                if let Some(number) = self.calls.remove(&connection) {
                    if matches!(reply, CatalogReply::Host(Ok(_))) {
                        self.shadow.pass_time();
                    }
                    agent.receive(number, Some(reply));
                }
            }

            let effects = agent.effects();
            if effects.is_empty() {
                return;
            }
            for effect in effects {
                self.carry_out(effect);
            }
        }
    }

    fn carry_out(&mut self, effect: HostEffect) {
        match effect {
            HostEffect::Store(registrations) => {
                self.shadow.disk_passes = passes_on(&registrations);
                self.disk = registrations;
            }
            HostEffect::Call { number, server, request } => {
                if let CatalogRequest::Execute(..) | CatalogRequest::HostUpdate { .. } = request {
                    self.shadow.pass_time();
                    if self.is_healthy {
                        self.last_passing = Some(request.clone());
                    }
                }
                self.calls.insert(self.network.call(server as u16, request), number);
            }
            _ => {}
        }
    }

    fn observe(&mut self) {
        let state = self.network.state();
        let instances = state.catalog().query(&Query::Health("web".into())).instances;
        let is_visible = instances.iter().any(|instance| instance.status() == Status::Passing);

        let ghost = &mut self.ghost;
        if ghost.is_visible && !is_visible {
            ghost.was_hidden = true;
            ghost.has_new_result = self.is_healthy && self.server.is_none();
        }
        ghost.has_returned_without_result |= is_visible && !ghost.is_visible && !ghost.has_new_result;
        ghost.is_visible = is_visible;
        ghost.has_session = !state.catalog().query(&Query::Sessions).sessions.is_empty();
        ghost.entries = state.zxid().0 - self.first_index;
        ghost.is_reconfigured = state.configuration() > 0;

        let passes =
            |id| state.catalog().check(HOST, id).is_some_and(|check| check.status == Status::Passing);
        self.shadow.observe(Shown {
            is_alive: passes(SERVER_CHECK),
            passes: passes("ttl"),
            has_session: ghost.has_session,
        });
    }
}
