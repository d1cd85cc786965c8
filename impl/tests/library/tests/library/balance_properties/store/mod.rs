//! The registry and the keys as a state machine: commands, queries, snapshots and changes of leader.
//!
//! | file | what it holds |
//! |---|---|
//! | `drafts.rs`, `filters.rs`, `starts.rs` | the generated commands, filters and initial states |
//! | `model.rs`, `registry.rs`, `keys.rs` | the reference model |
//! | `servers.rs` | the same commands on three Paxos servers, with blocking queries |
//! | `sizes.rs` | the limits on total size |
//! | `values.rs` | weights, damaged snapshots, and the validation and the text of filters |

mod drafts;
mod filters;
mod keys;
mod model;
mod registry;
mod servers;
mod sizes;
mod starts;
mod values;

use drafts::Draft;
use proptest::{collection::vec, prelude::*};
use quorate_core::balance::{
    Config, HostId, Members,
    filter::{Filter, Operator, Part, Selector},
    health::Status,
    keys as kv, registry as reg,
    store::{Chunk, Command, Output, Query, Store},
    watch,
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{Kinds, check, mostly, one_of, reach, reach_if};
use quorate_machine::Replicated;
use starts::{Start, State};

kinds!(reg::Query: reg::Query::Services, reg::Query::Instances(_), reg::Query::Filtered(..));
kinds!(kv::Query: kv::Query::Key(_), kv::Query::Below(_));

#[derive(Clone, Debug)]
enum Step {
    Apply(Draft),
    /// Queries a list with a filter.
    Filter {
        list: usize,
        filter: Filter,
    },
    /// The leader's clock advances.
    Wait {
        ms: u64,
    },
    /// The log has entries that are not for the store.
    Skip {
        entries: u64,
    },
    Snapshot,
    /// A server restores the last snapshot, replays the log, and becomes the leader.
    Failover {
        clock_ms: drafts::Near,
    },
}

fn steps(drafts: BoxedStrategy<Draft>, filters: u32) -> impl Strategy<Value = Vec<Step>> {
    use drafts::Near::{By, Fixed};
    let clock_ms = one_of(&[By(0), By(-1_234), By(61_003), By(-700_001), Fixed(0), Fixed(u64::MAX - 9)]);
    let step = prop_oneof![
        40 => drafts.prop_map(Step::Apply),
        filters => (0..drafts::lists().len(), filters::filter()).prop_map(|(list, filter)| Step::Filter { list, filter }),
        3 => one_of(&[1, 776, 15_000, 60_000]).prop_map(|ms| Step::Wait { ms }),
        1 => mostly(&[1, 7], &[1 << 32]).prop_map(|entries| Step::Skip { entries }),
        1 => Just(Step::Snapshot),
        1 => clock_ms.prop_map(|clock_ms| Step::Failover { clock_ms }),
    ];
    vec(step, 0..80)
}

struct Run {
    start: Start,
    state: State,
    clock_ms: u64,
    /// The last snapshot, and the entries after it.
    view: Store,
    log: Vec<(u64, Command, Output)>,
    /// A balancer's hosts, which follow the first service.
    members: Members,
}

impl Run {
    fn perform((start, steps): (Start, Vec<Step>)) {
        let state = start.state();
        let (view, members) = (state.store.view(), Members::new(Config::default()));
        let mut run = Run { start, state, clock_ms: 1_790_000_000_123, view, log: Vec::new(), members };
        for step in steps {
            match step {
                Step::Apply(draft) => run.apply(draft.resolve(&run.state.model, run.clock_ms)),
                Step::Filter { list, filter } => run.filter(list, filter),
                Step::Wait { ms } => run.clock_ms = run.clock_ms.saturating_add(ms),
                Step::Skip { entries } => run.state.entry += entries,
                Step::Snapshot => (run.view, run.log) = (run.state.store.view(), Vec::new()),
                Step::Failover { clock_ms } => {
                    run.clock_ms = clock_ms.to(run.clock_ms);
                    run.fail_over();
                }
            }
        }
        run.state.queries.iter().for_each(|query| run.compare(query));
    }

    fn compare(&self, query: &Query) {
        match query {
            Query::Registry(query) => reach(query),
            Query::Keys(query) => reach(query),
        }
        self.state.model.compare_answer(&self.state.store, query);
    }

    fn filter(&self, list: usize, filter: Filter) {
        // A list with a tag is often empty, so the whole service is queried too.
        let list = drafts::lists().swap_remove(list);
        for list in [reg::Set { tag: None, is_passing: false, ..list.clone() }, list] {
            self.compare(&reg::Query::Filtered(list, filter.clone()).into());
        }
    }

    fn apply(&mut self, command: Command) {
        let State { store, model, entry, queries } = &mut self.state;
        let mut changes = Vec::new();
        let output = store.apply_noting(*entry, &command, &mut changes);
        model.apply(*entry, &command, output, store);
        let is_for_keys = matches!(command, Command::Keys(_));
        for query in queries.iter().filter(|query| matches!(query, Query::Keys(_)) == is_for_keys) {
            model.compare_answer(store, query);
            if !matches!(query, Query::Keys(kv::Query::Below(_))) {
                let (is_noted, has_changed) =
                    (changes.contains(query), model.last_change(query) == *entry + 2);
                assert_eq!(
                    is_noted, has_changed,
                    "RB-L5: an entry announces exactly its changes; for {query:?}"
                );
            }
        }
        self.log.push((*entry, command, output));
        *entry += 1;
        if is_for_keys {
            model.compare_sessions(store);
        } else {
            model.compare_instances(store);
            self.follow();
        }
    }

    /// Passes the instances of a service to a balancer.
    fn follow(&mut self) {
        let set = reg::Set { service: drafts::SERVICES[0].into(), tag: None, is_passing: false };
        let records = self.state.model.registry.members(&set);
        for change in watch::changes(&self.members, &records) {
            self.members.apply(&change);
        }
        for record in &records {
            let is_ready = !record.is_maintained && record.checks.iter().all(|check| check.number > 0);
            let weight = self.members.get(HostId(record.incarnation.0)).map(|host| host.weight);
            assert_eq!(
                weight,
                Some(record.instance.weight * u32::from(is_ready)),
                "an unchecked or maintained instance has no weight"
            );
        }
        let usable =
            records.iter().filter(|it| registry::status(it) != Status::Critical && it.instance.weight > 0);
        let mut expected: Vec<_> = usable.map(|it| (HostId(it.incarnation.0), it.instance.weight)).collect();
        expected.sort_unstable();
        let usable = self.members.iter().filter(|(_, host)| host.is_up() && host.takes_requests());
        let actual: Vec<_> = usable.map(|(id, host)| (id, host.weight)).collect();
        assert_eq!(
            actual, expected,
            "RB-S18-registry: the usable hosts are the instances that are not critical"
        );
    }

    fn fail_over(&mut self) {
        // A snapshot of three million entries would take too long to restore.
        let mut store = if self.start == Start::AlmostFull { self.view.clone() } else { self.restore() };
        for (entry, command, output) in &self.log {
            assert_eq!(store.apply(*entry, command), *output, "RB-L3-state: a replay gives the same outputs");
        }
        if self.start != Start::AlmostFull {
            assert!(
                store == self.state.store,
                "RB-L3-state: a snapshot and the log after it give the same state"
            );
            store.registry.check_invariants();
            store.keys.check_invariants();
        }
        self.state.store = store;
        self.state.queries.iter().for_each(|query| self.compare(query));
    }

    fn restore(&self) -> Store {
        let mut chunks: Vec<Chunk> =
            (0..Store::chunks(&self.view)).map(|at| Store::chunk(&self.view, at)).collect();
        reach_if(chunks.len() > 20, "a snapshot with several pages in each table is restored");
        // JSON is too slow for ballast and for the longest values.
        let is_small = |chunk: &Chunk| match chunk {
            Chunk::Keys(kv::Chunk::Entries(page)) => {
                page.entries().iter().all(|(_, it)| it.value.len() < 1_000)
            }
            _ => self.start == Start::Empty,
        };
        if chunks.iter().all(is_small) {
            let text = serde_json::to_string(&chunks).expect("chunks can be serialised");
            chunks = serde_json::from_str(&text).expect("chunks can be read back");
        }
        let mut damaged = chunks.clone();
        let lost = self.state.entry as usize % damaged.len();
        damaged.remove(lost);
        assert!(
            Store::restore(&damaged).is_none(),
            "RB-L3-state: a snapshot without chunk {lost} is refused"
        );
        let store = Store::restore(&chunks).expect("RB-L3-state: a snapshot can be restored");
        assert!(
            store == self.view,
            "RB-L3-state: a restored snapshot equals the state that it was taken from"
        );
        store
    }
}

fn starts() -> BoxedStrategy<Start> {
    // Filling a store with three million entries takes ten seconds.
    let is_quick = std::env::var("QUORATE_TIER").ok().is_none_or(|tier| tier == "quick");
    let largest = if is_quick { Start::Crowded } else { Start::AlmostFull };
    one_of(&[Start::Empty, Start::Empty, Start::Empty, Start::Crowded, largest])
}

const RESTORED: &[&str] = &["a snapshot with several pages in each table is restored"];

#[test]
fn the_registry_behaves_like_its_model() {
    // `sizes.rs` fills the registry in every tier.
    let outputs: Vec<_> =
        reg::Output::ALL.iter().copied().filter(|it| *it != reg::Output::Full.kind()).collect();
    let commands = [reg::Command::ALL, &outputs, reg::Query::ALL, registry::SITUATIONS, RESTORED];
    let filters = [Part::ALL, Operator::ALL, Selector::ALL, filters::SITUATIONS];
    let required = [&commands[..], &filters].concat();
    check(100, &required, (starts(), steps(drafts::of_registry(), 8)), Run::perform);
}

#[test]
fn the_keys_behave_like_their_model() {
    let required = [kv::Command::ALL, kv::Output::ALL, kv::Query::ALL, keys::SITUATIONS, RESTORED];
    check(150, &required, (starts(), steps(drafts::of_keys(), 0)), Run::perform);
}
