//! A search with symmetry reduction either finds the same as the full search, or fails.

use quorate::engine::{Options, Report, Symmetry, search, search_symmetric};
use quorate::prelude::*;
use quorate::world::{Checkable, Member, Members, NetworkKind, Renaming, Symmetric};
use quorate_flat::Set;
use quorate_machine::{Connected, Connection};
use serde::{Deserialize, Serialize};
use std::collections::HashSet;

const SERVER: NodeId = NodeId(0);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Line {
    Ask(Connection),
    Grant(Connection),
    Closed(Connection),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
enum Defect {
    None,
    /// The server grants before the holder is on disk.
    Hasty,
    /// The server revokes the lock in favour of a client with a lower id, which breaks the symmetry.
    Partial,
    /// Renaming the node ids wrongly skips the ids on the disk.
    Unrenamed,
    /// The server rejects every client.
    Dismissive,
}

/// Grants a lock to the first client that requests it, and publishes the holder.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Server {
    defect: Defect,
    holder: Option<NodeId>,
}

impl Machine for Server {
    type Config = Defect;
    type Message = Line;
    type Write = (NodeId, bool);
    /// The lock's holder, and whether renaming the node ids wrongly skips this id.
    type Durable = Option<(NodeId, bool)>;
    type Request = ();
    type Response = ();
    type Notice = NodeId;
    type TimerKind = ();

    fn recover(defect: &Defect, _: NodeId, disk: &Self::Durable) -> Self {
        Server { defect: *defect, holder: disk.map(|(holder, _)| holder) }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Message { from, message: Line::Ask(on) } = input else { return };
        if self.defect == Defect::Dismissive {
            effects.send(from, Line::Closed(on));
        } else if self.holder.is_none_or(|holder| self.defect == Defect::Partial && from < holder) {
            self.holder = Some(from);
            effects.persist((from, self.defect == Defect::Unrenamed));
            if self.defect != Defect::Hasty {
                effects.barrier();
            }
            effects.send(from, Line::Grant(on));
            effects.publish(from);
            effects.set_timer(());
        }
    }

    fn persist(disk: &mut Self::Durable, write: &Self::Write) {
        *disk = Some(*write);
    }
}

impl Connected for Server {
    fn connection(message: &Line) -> Option<Connection> {
        let (Line::Ask(on) | Line::Grant(on) | Line::Closed(on)) = message;
        Some(*on)
    }

    fn closed(connection: Connection) -> Line {
        Line::Closed(connection)
    }
}

impl Symmetric for Server {
    fn rename(&mut self, ids: &Renaming) {
        self.holder = self.holder.map(|holder| ids.of(holder));
    }

    fn rename_message(message: &mut Line, ids: &Renaming) {
        let (Line::Ask(on) | Line::Grant(on) | Line::Closed(on)) = message;
        on.client = ids.of(on.client);
    }

    fn rename_write((holder, _): &mut Self::Write, ids: &Renaming) {
        *holder = ids.of(*holder);
    }

    fn rename_durable(disk: &mut Self::Durable, ids: &Renaming) {
        if let Some((holder, false)) = disk {
            *holder = ids.of(*holder);
        }
    }

    fn rename_notice(holder: &mut NodeId, ids: &Renaming) {
        *holder = ids.of(*holder);
    }
}

/// Requests the lock once.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Client {
    id: NodeId,
    holds: bool,
}

impl Machine for Client {
    type Config = ();
    type Message = Line;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Client { id, holds: false }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {
                effects.send(SERVER, Line::Ask(Connection { client: self.id, number: 0 }));
                effects.set_timer(());
            }
            Input::Message { message: Line::Grant(_), .. } => self.holds = true,
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl Symmetric for Client {
    fn rename(&mut self, ids: &Renaming) {
        self.id = ids.of(self.id);
    }
}

type Party = Member<Server, Client>;

/// The clients that the server has published as holders of the lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Granted(Set<NodeId>);

impl Ghost<Party> for Granted {
    fn observe(&mut self, _: NodeId, seen: &Observation<Party>) {
        if let Observation::Published(Member::Server(holder)) = seen {
            self.0.insert(*holder);
        }
    }

    fn rename(&mut self, ids: &Renaming) {
        self.0 = self.0.iter().map(|holder| ids.of(*holder)).collect();
    }
}

type Lock = Scope<Party, Granted>;

fn scope(clients: u16, defect: Defect) -> Scope<Party, Granted> {
    scope_with(clients, defect)
}

fn scope_with<G: Ghost<Party>>(clients: u16, defect: Defect) -> Scope<Party, G> {
    let roles = |_: &_, id| if id == SERVER { Role::SERVER } else { Role::CLIENT.symmetric() };
    let members = Members { servers: 1, server: defect, client: () };
    Scope::new("lock", clients + 1, members).roles(roles).no_other_timers()
}

fn holds(world: &World<Party, Granted>, id: NodeId) -> bool {
    matches!(world.machine(id), Some(Member::Client(Client { holds: true, .. })))
}

fn lock(scope: Scope<Party, Granted>) -> Lock {
    scope.claim(|claims| {
        claims.always("one", "the lock is granted once", |_, world| world.ghost().0.len() <= 1);
        claims.sometimes("held", "a client holds it", |lock, world| lock.ids().any(|id| holds(world, id)));
    })
}

fn by_classes<M: Checkable + Symmetric, G: Ghost<M>>(world: &Scope<M, G>) -> Report<Scope<M, G>> {
    search_symmetric(world, &Symmetry::of_roles(), &Options::single())
}

fn verdicts(report: &Report<Lock>) -> Vec<(&'static str, Option<usize>)> {
    let verdicts = report.findings.iter().map(|finding| &finding.verdict);
    verdicts.map(|verdict| (verdict.word(), verdict.run().map(|run| run.len()))).collect()
}

/// Counts the reachable states and their symmetry classes by brute force. Asserts that every permutation of a
/// reachable state is reachable too.
fn counted(lock: &Lock) -> (u64, u64) {
    let (mut open, mut states) = (lock.init_states(), HashSet::new());
    while let Some(state) = open.pop() {
        if states.insert(state.clone()) {
            open.extend(lock.next_states(&state));
        }
    }
    let (mut seen, mut classes) = (HashSet::new(), 0);
    for state in &states {
        classes += u64::from(!seen.contains(state));
        let mut open = vec![state.clone()];
        while let Some(member) = open.pop() {
            assert!(states.contains(&member), "{}: no run leads to {member:?}", lock);
            if seen.insert(member.clone()) {
                open.extend((Symmetry::of_roles().images)(lock, &member));
            }
        }
    }
    (states.len() as u64, classes)
}

/// One scope for each part of a world that contains node ids.
fn scopes(defect: Defect) -> Vec<Scope<Party, Granted>> {
    let (server, client) = (Member::Server(()), Member::Client(()));
    let crashing = |clients| scope(clients, defect).slow_disk().crashes(1);
    vec![
        Scope { reduced: false, ..crashing(3) },
        crashing(2).lossy(1, 1).through_bytes(),
        Scope { foretold: true, ..crashing(2).lossy(0, 0) },
        crashing(2).connections(1),
        scope(3, defect).lossy(0, 0).partitions(1),
        scope(2, defect).lossy(0, 0).links(1),
        scope(2, defect).lossy(0, 0).timer(server, 1).timer(client, 2).outlasts(server, client),
    ]
}

#[test]
fn symmetry_reduction_visits_each_class_once_and_preserves_verdicts() {
    for scope in [Defect::None, Defect::Hasty].into_iter().flat_map(scopes) {
        let with_reductions = by_classes(&lock(scope.clone()));
        let scope = Scope { reduced: scope.reduced && scope.network == NetworkKind::Monotone, ..scope };
        let (states, classes) = counted(&lock(scope.clone()));
        let (whole, reduced) =
            (search(&lock(scope.clone()), &Options::single()), by_classes(&lock(scope.clone())));
        assert_eq!((&reduced.asymmetries, verdicts(&reduced)), (&Vec::new(), verdicts(&whole)), "{scope}");
        assert_eq!((whole.unique_states, reduced.unique_states), (states, classes), "{scope}");
        assert!(classes < states, "{scope}");
        assert_eq!(verdicts(&with_reductions), verdicts(&whole), "{scope}");
    }
}

#[test]
fn symmetry_combines_with_the_dead_message_reduction() {
    let scope = |defect| scope(3, defect).slow_disk().crashes(1);
    let report = by_classes(&lock(scope(Defect::None)));
    assert!(report.is_green(), "{:?}", report.failures());
    assert_eq!(report.remarks.reductions.len(), 2);
    assert!(report.outcome().lines().concat().contains("reduced: one for each symmetry class"));

    let hasty = Search::new("lock", "server", lock(scope(Defect::Hasty)), Form::serde());
    quorate::test::check(hasty.symmetric(Symmetry::of_roles()).planted("hasty").violated("one", 3));
}

#[test]
fn nodes_of_two_symmetric_roles_are_exchanged_only_within_their_role() {
    let roles = |_: &_, NodeId(id)| match id {
        0 => Role::SERVER,
        1 | 3 => Role::CLIENT.symmetric(),
        _ => Role { crashes: false, ..Role::CLIENT.symmetric() },
    };
    let world =
        || lock(Scope { reduced: false, ..scope(4, Defect::None).roles(roles).lossy(0, 0).crashes(1) });
    let report = by_classes(&world());
    assert!(report.is_green(), "{:?}", report.failures());
    assert_eq!(report.unique_states, counted(&world()).1);
}

#[test]
fn symmetry_reduction_reports_asymmetric_code_and_incomplete_node_id_renaming() {
    for defect in [Defect::Partial, Defect::Unrenamed] {
        let report = by_classes(&lock(scope(2, defect).lossy(0, 0).crashes(1)));
        assert_eq!(report.asymmetries[..1], ["symmetric states have different successors"], "{defect:?}");
        assert!(!report.is_green());
    }
}

#[test]
fn a_claim_about_one_particular_node_is_reported_as_unsound_under_symmetry() {
    // The canonical states are only those in which client 1 has the lock, so the search alone would miss the
    // violations.
    let world = scope(2, Defect::None).lossy(0, 0).claim(|claims| {
        claims.always("state", "client 2 never holds it", |_, world| !holds(world, NodeId(2)));
        claims.always_step("step", "client 2 never gets it", |_, _, _, after| !holds(after, NodeId(2)));
    });
    let report = by_classes(&world);
    assert_eq!(
        report.asymmetries[..2],
        ["state: symmetric states give different results", "step: symmetric steps give different results"]
    );
    assert_eq!(verdicts(&report), [("unsound", None); 2]);
}

/// The order in which the server has read the clients' requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Arrivals(Vec<NodeId>);

impl Ghost<Party> for Arrivals {
    fn observe(&mut self, _: NodeId, seen: &Observation<Party>) {
        if let Observation::Sent { message: Line::Closed(on), .. } = seen {
            self.0.push(on.client);
        }
    }

    fn rename(&mut self, ids: &Renaming) {
        self.0.iter_mut().for_each(|client| *client = ids.of(*client));
    }
}

/// A symmetry class has 120 members here, and the search compares only 24 of them. If it generated these by
/// swapping neighbours, client 5 would never come first.
#[test]
fn an_asymmetric_claim_is_detected_although_only_some_permutations_are_compared() {
    let world = scope_with::<Arrivals>(5, Defect::Dismissive).lossy(0, 0).claim(|claims| {
        claims.always("order", "client 5 is never the first of all five", |_, world| {
            !matches!(world.ghost().0[..], [NodeId(5), _, _, _, _])
        });
    });
    assert_eq!(by_classes(&world).asymmetries, ["order: symmetric states give different results"]);
}

#[test]
#[should_panic(expected = "lock: no two nodes have the same symmetric role")]
fn a_scope_without_interchangeable_nodes_panics() {
    drop(by_classes(&lock(scope(2, Defect::None).roles(Members::role))));
}

#[test]
#[should_panic(expected = "lock: the symmetric nodes have more than 5040 permutations")]
fn a_scope_with_too_many_interchangeable_nodes_panics() {
    drop(by_classes(&lock(scope(8, Defect::None))));
}
