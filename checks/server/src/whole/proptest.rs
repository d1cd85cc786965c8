//! Property tests of the whole node against all its models, with the features, settings and faults that proptest draws.

use super::mix::{Ingredient, Mix};
use super::{backups, coverage, room, stalls};
use quorate::check::ProptestCheck;
use quorate::proptest::bool::weighted;
use quorate::proptest::prelude::{Just, Strategy, any};
use quorate::proptest::sample::{select, subsequence};
use quorate::registry::Registry;
use quorate::simulate::Random;
use quorate::simulate::Steering;
use quorate::trace::Form;
use quorate::world::Event;
use quorate_checks_lock::recipe as locks;
use quorate_checks_node::history::Party;
use quorate_checks_node::property::{self, Property};
use quorate_checks_node::refine::Refining;
use quorate_checks_node::start::State;
use quorate_checks_node::{BALLOT, PROTOCOL, agent, random, sessions};
use quorate_core::node::{Config, timed};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The events among which a step is chosen. Some may be ticks that the bound on drift forbids.
const PROPOSALS: usize = 32;

/// A case is shorter than a random run, and has fewer kinds of fault, so each fault is this much more frequent.
const FAULT_FACTOR: usize = 6;

/// The claims of agents that short runs may miss. The cases of small disks have no claims of agents.
const AGENT_CLAIMS: [&str; 8] =
    ["ND-S51", "ND-S52", "ND-S53", "ND-S54", "ND-S55", "ND-S57", "ND-L10", "ND-L11"];

/// What all cases of one check have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Subject {
    Sessions,
    Catalog,
    Members,
    SmallDisks,
    StalledDisk,
}

#[derive(Clone, Debug)]
struct Case {
    subject: Subject,
    features: Vec<Ingredient>,
    faults: Vec<Ingredient>,
    settings: Settings,
    /// Whether the fourth server is an observer from the start. A server that must join first needs two changes to become
    /// a voter, for which most cases are too short.
    has_observer: bool,
}

/// Most fields are those of [`Config`] with the same name. `None` keeps a limit too high to be reached.
#[derive(Clone, Debug)]
struct Settings {
    /// Whether the other settings are the defaults of `quorated`, or those of the library.
    is_server: bool,
    is_new_cluster: bool,
    auto_replace: bool,
    /// Whether messages and writes are encoded and decoded on their way, which is slow.
    is_encoded: bool,
    window: u32,
    batch: u32,
    retain: u32,
    chunks: u32,
    sweep: u32,
    snapshot_bytes: Option<u64>,
    compaction_bytes: Option<u64>,
    message_bytes: Option<u32>,
    peer_window: Option<u32>,
}

fn cases(subject: Subject) -> impl Strategy<Value = Case> {
    let mut features = Ingredient::FEATURES.to_vec();
    let mut faults = Ingredient::FAULTS.to_vec();
    features.retain(|feature| !subject.ingredients().contains(feature) && subject.allows(*feature));
    faults.retain(|fault| subject.allows(*fault));

    let has_observer =
        if subject == Subject::Members { any::<bool>().sboxed() } else { Just(false).sboxed() };

    // A stalled disk soon fills a small window, and then no write is proposed during the leader's trial.
    let settings = settings(if subject == Subject::StalledDisk { 2..=10 } else { 2..=4 });

    (subsequence(features, 0..=3), subsequence(faults, 2..=6), settings, has_observer).prop_map(
        move |(features, faults, settings, has_observer)| Case {
            subject,
            features,
            faults,
            settings,
            has_observer,
        },
    )
}

fn settings(windows: RangeInclusive<u32>) -> impl Strategy<Value = Settings> {
    let counts = (windows, 1..=3_u32, 0..=4_u32, 1..=2_u32, 1..=2_u32);
    let limits = (
        select(vec![None, Some(500), Some(2_000)]),
        select(vec![None, Some(600)]),
        select(vec![None, None, Some(200)]),
        select(vec![None, None, Some(4)]),
    );

    let switches = (weighted(0.75), any::<bool>(), weighted(0.75), weighted(0.25));

    (switches, counts, limits).prop_map(|(switches, counts, limits)| {
        let (is_server, is_new_cluster, auto_replace, is_encoded) = switches;
        let (window, batch, retain, chunks, sweep) = counts;
        let (snapshot_bytes, compaction_bytes, message_bytes, peer_window) = limits;
        Settings {
            is_server,
            is_new_cluster,
            auto_replace,
            is_encoded,
            window,
            batch,
            retain,
            chunks,
            sweep,
            snapshot_bytes,
            compaction_bytes,
            message_bytes,
            peer_window,
        }
    })
}

impl Subject {
    fn ingredients(self) -> &'static [Ingredient] {
        match self {
            Subject::Sessions => &[Ingredient::Locks, Ingredient::Watches],
            Subject::Catalog => &[Ingredient::Catalog],
            Subject::Members => &[Ingredient::MemberChanges, Ingredient::Writes],
            Subject::SmallDisks => &[Ingredient::Writes],
            Subject::StalledDisk => &[Ingredient::Writes, Ingredient::StalledDisk],
        }
    }

    /// The histories of locks and of the catalog expect no refusal, and the property of small disks expects three voters.
    fn allows(self, ingredient: Ingredient) -> bool {
        use Ingredient::{Catalog, Locks, LostDisks, MemberChanges};
        self != Subject::SmallDisks || !matches!(ingredient, Catalog | Locks | LostDisks | MemberChanges)
    }

    /// The actions of the models that the cases must take. A name counts for every model that has such an action, unless
    /// it begins with the name of one.
    fn actions(self) -> &'static [&'static str] {
        match self {
            Subject::Sessions => {
                &["Order", "Tick", "clock Hear", "Answer", "Join", "Create", "List", "Notify", "Release"]
            }
            Subject::Catalog => &["Append", "Look", "Replace", "Register", "Probe", "Count"],
            Subject::Members => &["Answer", "Promise", "Vote", "Execute", "Enter"],
            Subject::SmallDisks | Subject::StalledDisk => &["Answer", "Vote", "Execute"],
        }
    }

    /// The claims that the cases of this subject must trigger, and those of the others may miss.
    fn claims(self) -> &'static [&'static str] {
        match self {
            Subject::Sessions => &[
                "LK-S1", "LK-S2", "LK-S3", "LK-S4", "LK-S5", "LK-S7", "LK-S8", "LK-S9", "LK-S12", "LK-S13",
                "LK-S14", "LK-S17", "ND-S30", "ND-S31",
            ],
            Subject::Catalog => &["ND-S51", "ND-S53", "ND-S54", "ND-S55"],
            Subject::Members => &["ND-S19", "ND-S20", "ND-S21", "ND-L2", "ND-L91"],
            Subject::SmallDisks => &["ND-S2", "ND-S4", "ND-S5", "ND-S8"],
            Subject::StalledDisk => &[],
        }
    }

    fn untested(self) -> &'static [(&'static str, &'static str)] {
        let elsewhere = "another property test of the node requires it";
        let subjects = [Subject::Sessions, Subject::Catalog, Subject::Members, Subject::SmallDisks];

        let mut reasons = BTreeMap::from_iter(coverage::RARE_CLAIMS.iter().copied());
        reasons.extend(subjects.into_iter().flat_map(Subject::claims).map(|id| (*id, elsewhere)));
        reasons.retain(|id, _| !self.claims().contains(id));

        if self == Subject::SmallDisks {
            reasons.retain(|id, _| !AGENT_CLAIMS.contains(id));
        }

        // A timer of the catalog elapses only under a leader that stays, and these runs depose theirs.
        if self == Subject::StalledDisk {
            reasons.insert("LK-S10-catalog-clock", elsewhere);
        }
        Vec::from_iter(reasons).leak()
    }

    fn properties(self) -> Vec<Property> {
        let mut properties: Vec<Property> = vec![backups::restores, sessions::keeps_leader];
        match self {
            Subject::Sessions => {
                properties.extend([locks::runs::event_zxids, property::reaches_resume]);
                properties.push(locks::timers::leaves_silent_server);
            }
            Subject::Catalog | Subject::Members => {}
            Subject::SmallDisks => properties.extend([room::refuses_growth, room::reaches_limits]),
            Subject::StalledDisk => properties.push(stalls::claims),
        }
        if self != Subject::SmallDisks {
            properties.extend(agent::runs::PROPERTIES);
        }
        properties
    }
}

impl Settings {
    fn config(&self) -> Config {
        let base = if self.is_server {
            timed::server_config(random::FOUNDERS)
        } else {
            Config::new(random::FOUNDERS)
        };
        let mut config = super::settings(base);

        config.is_new_cluster = self.is_new_cluster;
        config.auto_replace = self.auto_replace;
        config.window = self.window;
        config.capture_chunks = self.chunks;
        config.limits.sweep = self.sweep;
        config.snapshot_bytes = self.snapshot_bytes.unwrap_or(base.snapshot_bytes);
        config.compaction_bytes = self.compaction_bytes.unwrap_or(base.compaction_bytes);

        let log = &mut config.log;
        log.window = self.window;
        log.batch = self.batch;
        log.retain = self.retain;
        log.chunks = self.chunks;
        log.message_bytes = self.message_bytes.unwrap_or(base.log.message_bytes);
        log.peer_window = self.peer_window.unwrap_or(base.log.peer_window);
        config
    }
}

fn model(Case { subject, settings, has_observer, .. }: Case) -> Refining {
    let mut config = settings.config();
    config.log.observers = has_observer.into();
    if subject == Subject::SmallDisks {
        config.disk_space = Some(room::ample());
        // The disks shrink to a few kilobytes, which is far less than the server's reserve. Timed runs have one.
        config.disk_reserve_bytes = 0;
    }

    let servers = random::FOUNDERS + u16::from(subject == Subject::Members);
    let scope = super::scope("drawn", config, servers);
    let scope = if settings.is_encoded { scope.through_bytes() } else { scope };
    super::model(scope, &subject.properties(), Some(subject.actions()))
}

fn steering(Case { subject, features, faults, .. }: &Case) -> Steering<Refining> {
    let mix = Mix::with(&[subject.ingredients(), features, faults].concat());
    Steering::new(move |model, world, random| propose(mix, model, world, random))
        .allowing(move |_, world, event| weight(mix, world, event) > 0)
}

fn propose(mix: Mix, model: &Refining, world: &State, random: &mut Random) -> Vec<Event<Party>> {
    random::draw_many(model.concrete(), world, random, &|event| weight(mix, world, event), PROPOSALS)
}

fn weight(mix: Mix, world: &State, event: &Event<Party>) -> usize {
    mix.weight(event, || {
        let usual = factor(world, event) * super::weight(mix, world, event);
        if mix.has(Ingredient::StalledDisk) {
            stalls::weight_during_trial(world, event, usual)
        } else {
            usual
        }
    })
}

fn factor(world: &State, event: &Event<Party>) -> usize {
    match event {
        Event::Crash { .. } | Event::Wipe { .. } | Event::Cut { .. } => FAULT_FACTOR,
        Event::Partition(_) | Event::LinkDown { .. } => FAULT_FACTOR / 2,
        _ if room::leads_to_a_refusal(world, event) => 16,
        _ => 1,
    }
}

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let checks = [
        (Subject::Sessions, "lock-sessions", "locks, sessions and watches", 36),
        (Subject::Catalog, "node-catalog", "keys, sessions, checks and blocking queries", 22),
        (
            Subject::Members,
            "node-members",
            "changes of the membership, with an observer or a server that may join",
            48,
        ),
        (Subject::SmallDisks, "node-small-disks", "disks that run short of space, and get it back", 22),
        (Subject::StalledDisk, "node-stalled-disk", "a disk that stalls, often the leader's", 30),
    ];

    for (subject, name, says, count) in checks {
        let says = format!("{says}; each case draws its other features, settings and faults");
        let form = Form::serde().dotted(BALLOT);
        let check = ProptestCheck::drawn(PROTOCOL, "cluster", cases(subject), model, form)
            .steering_by(steering)
            .scope(name, &says);
        let check = check.cases(count).steps(1_600).rare(&[]);
        registry.add(check.exercised(coverage::EVENTS).untested(subject.untested()));
    }
}
