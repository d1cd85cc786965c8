//! Draws the plan of a run. A plan has only a few kinds of fault, since faults mask each other.
//!
//! To add a kind, write a function that draws it, list that in [`KINDS`], and say in `premise.rs` whom it impairs.

use crate::computer::Computer;
use crate::io::{HostFiles, Order};
use crate::premise::{SINGLE_FAULT_PERIOD, SOUND_RATES, bit, impaired, members};
use crate::setup::{Disks, INSTANCES, Setup};
use quorate::simulate::Random;
use quorate::world::timed::{Incident, Plan, Route};
use quorate_machine::NodeId;
use std::time::Duration;

type Fault = Incident<Computer>;

/// Draws a fault of one victim; `None` if it cannot have such a fault.
type Kind = fn(&mut Draw, NodeId) -> Option<Fault>;

const KILL: Kind = |_, victim| Some(Incident::Toggle(victim, Order::Kill, Order::Start));

const KINDS: &[Kind] = &[
    |draw, victim| Some(Incident::Stall(Route::between([victim], draw.far_ends(victim)))),
    |draw, victim| Some(Incident::Stall(draw.route(victim))),
    |draw, victim| Some(Incident::SlowLinks(draw.route(victim), draw.around(&[100, 300, 700, 1_500]))),
    Draw::slow_disks,
    |_, victim| Some(Incident::Pause(victim)),
    |draw, victim| {
        Some(Incident::Drift(victim, draw.pick(&[50, *SOUND_RATES.start(), *SOUND_RATES.end(), 200])))
    },
    |_, victim| Some(Incident::Crash(victim)),
    KILL,
];

/// The system's own timeouts in milliseconds, around which the durations of faults are drawn.
const TIMEOUTS: &[u64] = &[300, 1_000, 2_000, 2_000, 3_000, 5_000, 10_000, 15_000, 40_000];

/// The time in which the cluster is founded.
const FOUNDING: Duration = Duration::from_secs(5);

struct Draw {
    random: Random,
    setup: Setup,
    plan: Plan<Computer>,
    /// From this time on, the servers of `core` and the links between them are sound, and the other faults stay.
    ending: Duration,
    core: Vec<NodeId>,
    others: Vec<NodeId>,
}

pub(crate) fn plan(setup: Setup, random: Random, length: Duration) -> Plan<Computer> {
    let mut draw = Draw::new(setup, random, length);
    draw.faults();
    draw.hosts();
    draw.operations();
    match setup.disks {
        Disks::Ordinary if draw.one_in(4) => draw.forgetful_disk(),
        Disks::Ordinary | Disks::Strained => {}
        Disks::Cloned | Disks::CopiedInTurn => draw.clones(),
        Disks::AllSmall | Disks::OneSmall(_) => {
            draw.sometime(Incident::Toggle(setup.client(), Order::Fill, Order::DeleteFill))
        }
    }
    if draw.one_in(6) {
        draw.restless_host();
    }
    draw.plan
}

/// A plan in which each fault follows a calm period. The servers take turns, so that one fault hits the leader.
pub(crate) fn single_faults(setup: Setup, random: Random, length: Duration) -> Plan<Computer> {
    let mut draw = Draw::new(setup, random, length);
    let mut victims = setup.shuffled_servers(&mut draw.random);
    // A killed leader has the tightest bound.
    let kinds = if draw.one_in(3) { &[KILL] } else { KINDS };

    let mut at = SINGLE_FAULT_PERIOD;
    while at < length {
        let fault = draw.pick(kinds)(&mut draw, victims[0]).expect("a server can have every fault");
        let lasting = draw.around(&[10_000]);
        draw.plan.add(at, lasting, fault);

        victims.rotate_left(1);
        at += lasting + SINGLE_FAULT_PERIOD;
    }
    draw.plan
}

/// A plan in which all disks become slow, one after the other, as they do on shared storage. The servers take turns at
/// being the first.
pub(crate) fn staggered_slowdowns(setup: Setup, random: Random, length: Duration) -> Plan<Computer> {
    let mut draw = Draw::new(setup, random, length);
    let mut servers = setup.shuffled_servers(&mut draw.random);

    let mut at = SINGLE_FAULT_PERIOD + FOUNDING;
    while at < length {
        let end = at + draw.around(&[20_000]);
        let common_delay = draw.around(&[2_000]);
        let are_alike = !draw.one_in(3);

        for server in &servers {
            let delay = if are_alike { common_delay } else { draw.around(&[1_000, 2_000]) };
            draw.plan.add(at, end - at, Incident::SlowDisks(vec![*server], delay));
            at += draw.around(&[20, 500, 500, 1_500]);
        }

        servers.rotate_left(1);
        // The pause lets the timeouts return to their configured values.
        at = end + draw.around(&[15_000]);
    }
    draw.plan
}

/// A plan in which a server is added and another is removed, each while one disk takes about 5 s for each sync.
pub(crate) fn changes_beside_a_slow_disk(setup: Setup, random: Random, length: Duration) -> Plan<Computer> {
    let mut draw = Draw::new(setup, random, length);
    let founder = |draw: &mut Draw| NodeId(draw.random.below(setup.founders.into()) as u16);
    let changes = [Order::AddServer(NodeId(setup.founders)), Order::RemoveServer(founder(&mut draw))];

    let mut at = SINGLE_FAULT_PERIOD + FOUNDING;
    for change in changes {
        let lead = draw.around(&[5_000]);
        let lasting = lead + draw.around(&[20_000]);
        let slow = Incident::SlowDisks(vec![founder(&mut draw)], draw.around(&[5_000]));
        draw.plan.add(at, lasting, slow);
        draw.plan.request(at + lead, setup.client(), change);

        at += lasting + SINGLE_FAULT_PERIOD;
    }
    draw.plan
}

/// A plan in which one disk takes about 5 s for each sync, and in every second episode the others become slow a moment
/// later. The servers take turns at being the first, so it is mostly a follower.
pub(crate) fn one_slowest_disk(setup: Setup, random: Random, length: Duration) -> Plan<Computer> {
    let mut draw = Draw::new(setup, random, length);
    let mut servers = setup.shuffled_servers(&mut draw.random);
    let mut spreads = draw.one_in(2);

    let mut at = SINGLE_FAULT_PERIOD + FOUNDING;
    while at < length {
        let lasting = draw.around(&[20_000]);
        let slowest = Incident::SlowDisks(vec![servers[0]], draw.around(&[5_000]));
        draw.plan.add(at, lasting, slowest);

        if spreads {
            let lead = draw.around(&[1_000]);
            let others = Incident::SlowDisks(servers[1..].to_vec(), draw.around(&[2_000]));
            draw.plan.add(at + lead, lasting - lead, others);
        }

        spreads = !spreads;
        servers.rotate_left(1);
        at += lasting + SINGLE_FAULT_PERIOD;
    }
    draw.plan
}

/// A plan of bursts of large writes, between which another program fills one volume or all. Every second plan has
/// other faults too.
pub(crate) fn strained_disks(setup: Setup, random: Random, length: Duration) -> Plan<Computer> {
    let mut draw = Draw::new(setup, random, length);
    if draw.one_in(2) {
        draw.faults();
    }

    let mut at = SINGLE_FAULT_PERIOD;
    let mut fills_all = draw.one_in(2);
    while at < draw.ending {
        for _ in 0..3 {
            let count = draw.pick(&[16, 40, 80]);
            draw.plan.request(at, setup.client(), Order::Burst(count));
            at += draw.around(&[300, 3_000]);
        }

        // The reserve cannot hold a burst that is in flight when the volume fills. Only a fault delays one this long.
        at += Duration::from_secs(10);
        let lasting = draw.around(&[15_000]);
        let servers = setup.shuffled_servers(&mut draw.random);
        let filled = if fills_all { &servers[..] } else { &servers[..1] };

        let is_troubled = draw.plan.incidents.iter().any(|(span, incident)| {
            let is_fault =
                !matches!(incident, Incident::Request(..) | Incident::Toggle(_, Order::FillVolume, _));
            is_fault && span.start < at + FOUNDING && at < span.end + 2 * FOUNDING
        });
        // Without a fill near the end, AV-9 can tell whether the cluster comes to rest after a burst.
        for server in filled.iter().filter(|_| !is_troubled && at < draw.ending) {
            draw.plan.add(at, lasting, Incident::Toggle(*server, Order::FillVolume, Order::ClearVolume));
        }

        fills_all = !fills_all;
        at += lasting + draw.around(&[10_000]);
    }
    draw.plan
}

impl Draw {
    fn new(setup: Setup, mut random: Random, length: Duration) -> Draw {
        let mut core = setup.shuffled_servers(&mut random);
        let others = core.split_off(core.len() / 2 + 1);
        let ending = length.saturating_sub(Duration::from_secs(45));
        Draw { plan: Plan::new(random.seed(), length), random, setup, ending, core, others }
    }

    fn faults(&mut self) {
        let mut kinds: Vec<_> = (0..=self.random.below(2)).map(|_| self.pick(KINDS)).collect();
        // Stalls are the most common fault.
        kinds.extend(self.one_in(2).then_some(KINDS[0]));

        let clients = [self.setup.hosts(), self.setup.lockers()].concat();
        let outsiders = self.others.clone();
        let servers = if self.one_in(2) { outsiders.clone() } else { self.setup.servers().collect() };

        for _ in 0..self.count(8) {
            let victims = if self.one_in(3) { &clients } else { &servers };
            let victim = self.pick(victims);
            let Some(fault) = self.pick(&kinds)(self, victim) else { continue };
            self.flap(&fault);
        }

        // Some clusters have slow hardware throughout.
        if self.one_in(8) {
            let slow = Incident::SlowDisks(self.setup.servers().collect(), self.around(&[2_000]));
            self.plan.add(FOUNDING, self.ending.saturating_sub(FOUNDING), slow);
        }

        // Faults that always heal would hide a livelock.
        let client = self.pick(&clients);
        for victim in outsiders.into_iter().chain([client]) {
            if let Some(fault) = self.pick(&kinds)(self, victim)
                && self.core.iter().all(|server| impaired(&fault) & bit(*server) == 0)
                && !self.one_in(4)
            {
                self.plan.add(self.ending, self.plan.length, fault);
            }
        }
    }

    /// A fault often returns after a short while, and often gets worse.
    fn flap(&mut self, fault: &Fault) {
        let mut durations: Vec<Duration> =
            (0..self.pick(&[1, 3, 5])).map(|_| self.around(TIMEOUTS)).collect();
        if durations.len() > 1 && self.one_in(2) {
            // Adaptive timeouts follow a fault that grows by up to their margin.
            let percent = self.pick(&[200, 250, 280]);
            let mut next = self.around(&[1_200]);
            for lasting in &mut durations {
                *lasting = next;
                next = next * percent / 100;
            }
        }

        // Slowness takes a while to have an effect.
        let factor = if matches!(fault, Incident::SlowDisks(..) | Incident::Drift(..)) { 4 } else { 1 };
        let mut at = self.time();
        for lasting in durations {
            if at < self.ending {
                self.plan.add(at, (factor * lasting).min(self.ending - at), fault.clone());
            }
            at += factor * lasting + self.around(&[300, 1_000, 3_000]);
        }
    }

    fn slow_disks(&mut self, victim: NodeId) -> Option<Fault> {
        let servers = if self.one_in(2) { vec![victim] } else { self.setup.servers().collect() };
        let delay = self.around(&[500, 2_000, 2_000, 60_000]);
        (victim.0 < self.setup.server_count()).then_some(Incident::SlowDisks(servers, delay))
    }

    /// One other server, all servers, or also their clients.
    fn far_ends(&mut self, victim: NodeId) -> Vec<NodeId> {
        let servers: Vec<NodeId> = self.setup.servers().filter(|server| *server != victim).collect();
        match self.random.below(4) {
            0 => vec![self.pick(&servers)],
            1 => (0..self.setup.client().0).map(NodeId).filter(|node| *node != victim).collect(),
            _ => servers,
        }
    }

    fn route(&mut self, victim: NodeId) -> Route {
        let far_ends = self.far_ends(victim);
        match self.random.below(3) {
            0 => Route::one_way([victim], far_ends),
            1 => Route::one_way(far_ends, [victim]),
            _ => Route::between([victim], far_ends),
        }
    }

    /// Hosts are installed late, instances die, and definition files come and go.
    fn hosts(&mut self) {
        for host in self.setup.hosts() {
            if self.one_in(6) {
                let installed = self.time();
                self.plan.add(Duration::ZERO, installed, Incident::Crash(host));
            }

            for instance in 0..INSTANCES {
                if self.one_in(2) {
                    self.sometime(Incident::Toggle(
                        host,
                        Order::KillInstance(instance),
                        Order::StartInstance(instance),
                    ));
                }

                // More services are added than removed.
                if self.one_in(4) == HostFiles::default().defines(instance) {
                    let at = self.time();
                    self.plan.request(at, host, Order::ToggleFile(instance));
                }
            }
        }
    }

    /// One host is paused, restarted or reloaded again and again, at intervals below its timeouts.
    fn restless_host(&mut self) {
        let host = self.pick(&self.setup.hosts());
        let incident = match self.random.below(3) {
            0 => Incident::Pause(host),
            1 => Incident::Toggle(host, Order::Kill, Order::Start),
            _ => Incident::Request(host, Order::ToggleFile(0)),
        };

        let mut at = self.time() / 2;
        for _ in 0..15 {
            let lasting = self.around(&[3_000]);
            self.plan.add(at, lasting, incident.clone());
            at += lasting + self.around(&[700]);
        }
    }

    fn operations(&mut self) {
        let client = self.setup.client();
        if let Some(raised_ms) = self.setup.quota_until_ms {
            let filled = self.time() / 3;
            let lasting = self.around(&[120_000]);
            self.plan.add(filled, lasting, Incident::Toggle(client, Order::Fill, Order::DeleteFill));

            // A rolling restart puts the new setting in force.
            let mut at = Duration::from_millis(raised_ms);
            for server in self.setup.servers() {
                at += self.around(&[5_000]);
                if at < self.ending {
                    self.plan.add(
                        at,
                        Duration::from_secs(1),
                        Incident::Toggle(server, Order::Kill, Order::Start),
                    );
                }
            }
        } else if self.one_in(8) && !self.setup.has_small_volume() {
            self.sometime(Incident::Toggle(client, Order::LargeWrites(true), Order::LargeWrites(false)));
        }

        if self.setup.has_spare {
            let added = self.time();
            let removed = added + self.around(TIMEOUTS);
            let leaver = NodeId(self.random.below(self.setup.founders.into()) as u16);
            self.plan.request(added, client, Order::AddServer(NodeId(self.setup.founders)));
            self.plan.request(removed, client, Order::RemoveServer(leaver));
        }
    }

    /// One server outside the core loses its disk, or goes back to a copy.
    fn forgetful_disk(&mut self) {
        let node = self.others[0];
        let at = self.time();
        let down = self.around(&[300, 3_000]);
        if self.one_in(2) {
            self.plan.add(at, down, Incident::Wipe(node));
            return;
        }

        // Without a witness, an old copy may lose a write: see `docs/reference/storage.md`.
        let witnessed = at.saturating_sub(2 * FOUNDING)..at + down + FOUNDING;
        let servers = self.setup.server_count();
        self.plan.incidents.retain(|(span, incident)| {
            let hinders = matches!(incident, Incident::Stall(_) | Incident::SlowLinks(..))
                || members(impaired(incident)).any(|node| node.0 < servers);
            !hinders || span.end < witnessed.start || span.start > witnessed.end
        });

        let age = self.around(TIMEOUTS);
        self.plan.add(at, down, Incident::Restore { node, from: node, age });

        // The operator first tries a restart, and then empties the directory.
        let restarted = witnessed.end + self.around(TIMEOUTS);
        let emptied = restarted + self.around(&[40_000]);
        self.plan.add(restarted, down, Incident::Crash(node)).add(emptied, down, Incident::Wipe(node));
    }

    /// Copies of one or all data directories run beside their originals.
    fn clones(&mut self) {
        let is_in_turn = self.setup.disks == Disks::CopiedInTurn;
        let mut cloned = self.setup.shuffled_servers(&mut self.random);
        if !is_in_turn && self.one_in(2) {
            cloned.truncate(1);
        }

        let mut at = FOUNDING + self.time() / 3;
        for server in cloned.iter().filter(|_| is_in_turn) {
            let down = self.around(&[300, 3_000]);
            self.plan.add(at, down, Incident::Toggle(*server, Order::Kill, Order::Start));
            self.plan.request(at + down / 2, *server, Order::CopyFiles);
            at += down + self.around(&[3_000]);
        }

        // Each peer must meet a clone while its original answers, and must remember that: see `docs/reference/storage.md`.
        let started = at + 2 * FOUNDING;
        let lasting = self.around(&[10_000, 60_000]);
        let servers = self.setup.server_count();
        self.plan.incidents.retain(|(span, incident)| {
            let calm_until = match incident {
                Incident::Crash(node) | Incident::Toggle(node, Order::Kill, _)
                    if node.0 < servers && cloned != [*node] =>
                {
                    Duration::MAX
                }
                Incident::Stall(_) | Incident::SlowLinks(..) => started + FOUNDING,
                _ if members(impaired(incident)).any(|node| node.0 < servers) => started + FOUNDING,
                _ => return true,
            };
            span.end < at || span.start > calm_until
        });

        for server in cloned {
            self.plan.add(started, lasting, Incident::Toggle(server, Order::StartClone, Order::KillClone));
        }
    }

    fn sometime(&mut self, incident: Fault) {
        let at = self.time();
        let lasting = self.around(&[10_000, 60_000, 100_000]);
        self.plan.add(at, lasting, incident);
    }

    /// At least one, and at most this many for each two minutes.
    fn count(&mut self, most: usize) -> usize {
        1 + self.random.below(most * self.ending.as_secs().div_ceil(120).max(1) as usize)
    }

    fn time(&mut self) -> Duration {
        self.random.duration(FOUNDING..self.ending)
    }

    fn around(&mut self, milliseconds: &[u64]) -> Duration {
        let middle = Duration::from_millis(self.pick(milliseconds));
        self.random.duration(middle / 2..middle * 3 / 2)
    }

    fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        options[self.random.below(options.len())]
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.random.below(count) == 0
    }
}
