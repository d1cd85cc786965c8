//! A search interns the parts of worlds, and caches the operations on them. An audit does neither, so a cache with a
//! wrong key makes the two disagree.

use quorate::engine::{Options, Store, search};
use quorate::refine::{OnWorld, Refinement, Refines, Walk};
use quorate::world::{Ghost, Observation, Scope};
use quorate_machine::{Connected, Connection, Effects, Input, Machine, NodeId};
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use stateright::Model;
use std::hash::{Hash, Hasher};

/// One of two peers. It sends the number in each request to the other, and publishes each new maximum.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Peer {
    id: NodeId,
    highest: u8,
}

impl Machine for Peer {
    type Config = ();
    type Message = u8;
    type Write = ();
    type Durable = ();
    type Request = u8;
    type Response = ();
    type Notice = u8;
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Peer { id, highest: 0 }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { request, .. } => effects.send(NodeId(1 - self.id.0), request),
            Input::Message { message, .. } if message > self.highest => {
                self.highest = message;
                effects.publish(message);
            }
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl Connected for Peer {
    fn connection(_: &u8) -> Option<Connection> {
        Some(Connection { client: NodeId(0), number: 0 })
    }

    fn closed(_: Connection) -> u8 {
        0
    }
}

/// The published numbers. Unless `IS_HASHED`, `Hash` omits them.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
struct Published<const IS_HASHED: bool = true>(Vec<u8>);

impl<const IS_HASHED: bool> Hash for Published<IS_HASHED> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        IS_HASHED.then_some(&self.0).hash(hasher);
    }
}

impl<const IS_HASHED: bool> Ghost<Peer> for Published<IS_HASHED> {
    fn observe(&mut self, _: NodeId, seen: &Observation<Peer>) {
        if let Observation::Published(number) = seen {
            self.0.push(*number);
        }
    }
}

fn peers<G: Ghost<Peer>>(requests: u16) -> Scope<Peer, G> {
    Scope::new("peers", 2, ()).clients(requests, |_, requests| requests.extend([1, 2, 3]))
}

/// Returns the number of transitions.
fn assert_agrees_with_an_audit<M>(model: &M) -> u64
where
    M: Spec<State: Clone + Eq + Hash + Send + Sync, Action: Clone + Send + Sync> + Sync + 'static,
{
    let [cached, audited] = [Store::Fingerprint, Store::Audit].map(|store| {
        let report = search(model, &Options { store, ..Options::single() });
        assert!(report.ended.is_complete() && report.impure.is_empty(), "{:?}", report.failures());
        (report.transitions, report.failures(), report.levels, report.coverage, report.remarks.demands)
    });
    assert_eq!(cached, audited, "{}", model.bounds());
    cached.0
}

#[test]
fn caches_change_no_count_on_any_kind_of_network() {
    let crashing = || peers::<Published>(2).crashes(1).restarts_later();
    let server_crashes =
        |(): &(), id| quorate::world::Role { crashes: id == NodeId(1), ..quorate::world::Role::REPLICA };
    for scope in [
        peers(3),
        crashing(),
        crashing().lossy(1, 1),
        crashing().fifo(1),
        peers(2).lossy(0, 0).partitions(1).links(1).idle_timer(()),
        crashing().connections(1).roles(server_crashes),
    ] {
        assert_agrees_with_an_audit(&scope);
    }
}

#[test]
fn interning_does_not_hide_a_hash_that_omits_a_field() {
    let report = search(&peers::<Published<false>>(2), &Options::single());
    assert!(report.sample.hash_broken > 0);
}

/// A specification without state, whose actions are the requested numbers. Different requests thus connect the same
/// two views.
struct Requests;

impl Model for Requests {
    type State = ();
    type Action = u8;

    fn init_states(&self) -> Vec<()> {
        vec![()]
    }

    fn actions(&self, (): &(), actions: &mut Vec<u8>) {
        actions.extend([1, 2, 3]);
    }

    fn next_state(&self, (): &(), _: u8) -> Option<()> {
        Some(())
    }
}

impl Spec for Requests {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("request")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("request")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Refines for Requests {
    type Machine = Peer;
    type Ghost = Published;
    type Abstract = Requests;

    fn specification(&self) -> &Requests {
        self
    }

    fn abstraction(&self, _: &[&()], _: &Published) {}

    fn witness(&self, _: NodeId, seen: &Observation<Peer>, past: &Published, walk: &mut Walk<'_, Requests>) {
        if let Observation::Requested { request, .. } = seen
            && !past.0.contains(request)
        {
            walk.take(*request);
        }
    }

    fn same(&self, wanted: &u8, named: &u8) -> bool {
        wanted == named
    }
}

#[test]
fn cached_refinement_steps_perform_the_same_actions() {
    let model = Refinement::new(peers(5).lossy(0, 0).crashes(1), OnWorld(Requests));
    assert!(assert_agrees_with_an_audit(&model) > 20_000, "the cache begins after 10,000 steps");
    let audited = model.adequacy();
    assert!(search(&model, &Options::single()).findings[0].verdict.is_green());
    assert_eq!((model.adequacy().hits, model.adequacy().stutters), (audited.hits, audited.stutters));
}
