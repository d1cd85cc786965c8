//! A lock server and its clients, with every kind of check: an invariant, refinement of a model, random runs, a
//! lockstep test, and linearizability.
//!
//! ```sh
//! cargo run -p quorate --example lock -- check     # runs all checks, and finds the planted defect
//! cargo run -p quorate --example lock -- explore   # shows the traces in the browser
//! cargo test -p quorate --example lock             # runs the same checks as tests
//! ```
//!
//! The planted defect: the server sends a grant before it has synced the grant to disk.

use quorate::check::Check;
use quorate::prelude::*;
use quorate::refine::{Followed, Following};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

// ---- The production code: no clock, no socket, no file. ------------------------------------------------------------

const SERVER: NodeId = NodeId(0);

/// A fencing token. Each grant carries a greater token than the previous grant.
type Token = u8;

/// The server, or one of its clients.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
enum Party {
    Server { disk: Disk, is_hasty: bool },
    Client { asked: u8, phase: Phase },
}

/// A client's progress on its user's current request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
enum Phase {
    Idle,
    Asking(RequestId),
    Holding(RequestId, Token),
}

/// The server's durable state, written whenever it changes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Disk {
    holder: Option<NodeId>,
    token: Token,
    /// The number of each client's last granted request. It identifies duplicates of a request, which the
    /// network may deliver long after the lock was released.
    granted: BTreeMap<NodeId, u8>,
}

/// Each message carries the client's request number, because the network may duplicate and delay messages.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Ask(u8),
    Granted(u8, Token),
    Taken(u8),
    Back(u8),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct UseIt;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Answer {
    Used(Token),
    Busy,
}

/// A notification from a client to its application.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Notice {
    Holds,
    GivesBack,
}

/// The timer that fires when the client no longer needs the lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Done;

impl Machine for Party {
    /// Whether the defect is planted.
    type Config = bool;
    type Message = Message;
    type Write = Disk;
    type Durable = Disk;
    type Request = UseIt;
    type Response = Answer;
    type Notice = Notice;
    type TimerKind = Done;

    fn recover(is_hasty: &bool, id: NodeId, disk: &Disk) -> Self {
        match id {
            SERVER => Party::Server { disk: disk.clone(), is_hasty: *is_hasty },
            _ => Party::Client { asked: 0, phase: Phase::Idle },
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match self {
            Party::Server { disk, is_hasty } => handle_server(disk, *is_hasty, input, effects),
            Party::Client { asked, phase } => handle_client(asked, phase, input, effects),
        }
    }

    fn persist(durable: &mut Disk, write: &Disk) {
        durable.clone_from(write);
    }
}

/// The server grants the lock if it is free, answers `Taken` if it is not, and frees it on the
/// holder's `Back`. A hasty server, the planted defect, does not wait for its disk.
fn handle_server(disk: &mut Disk, is_hasty: bool, input: Input<Party>, effects: &mut Effects<Party>) {
    let Input::Message { from, message } = input else { return };
    // The number of this client's last granted request. Numbers start at 1.
    let last = disk.granted.get(&from).copied().unwrap_or(0);
    // A holder that asks again has released the lock, even if that message is still in flight.
    let is_available = disk.holder.is_none_or(|holder| holder == from);

    match message {
        Message::Ask(number) if is_available && number > last => {
            disk.holder = Some(from);
            disk.token += 1;
            disk.granted.insert(from, number);
            effects.persist(disk.clone());

            // The barrier holds the grant back until the write is synced.
            if !is_hasty {
                effects.barrier();
            }
            effects.send(from, Message::Granted(number, disk.token));
        }
        Message::Ask(number) if number > last => effects.send(from, Message::Taken(number)),
        Message::Back(number) if disk.holder == Some(from) && number == last => {
            disk.holder = None;
            effects.persist(disk.clone());
        }
        // Duplicates and late messages are ignored.
        _ => {}
    }
}

/// A client asks for the lock, holds it until its timer fires, and gives it back. `asked` is the
/// number of its latest request; a reply with another number is stale, and is ignored.
fn handle_client(asked: &mut u8, phase: &mut Phase, input: Input<Party>, effects: &mut Effects<Party>) {
    match (input, &*phase) {
        (Input::Request { id, request: UseIt }, Phase::Idle) => {
            *asked += 1;
            *phase = Phase::Asking(id);
            effects.send(SERVER, Message::Ask(*asked));
        }
        (Input::Request { id, request: UseIt }, _) => effects.reply(id, Answer::Busy),
        (Input::Message { message: Message::Granted(number, token), .. }, Phase::Asking(id))
            if number == *asked =>
        {
            *phase = Phase::Holding(*id, token);
            effects.publish(Notice::Holds);
            effects.set_timer(Done);
        }
        (Input::Message { message: Message::Taken(number), .. }, Phase::Asking(id)) if number == *asked => {
            effects.reply(*id, Answer::Busy);
            *phase = Phase::Idle;
        }
        (Input::Timer(Done), Phase::Holding(id, token)) => {
            effects.publish(Notice::GivesBack);
            effects.send(SERVER, Message::Back(*asked));
            effects.reply(*id, Answer::Used(*token));
            *phase = Phase::Idle;
        }
        _ => {}
    }
}

// ---- An invariant, checked in a world of machines. -----------------------------------------------------------------

/// The clients that believe that they hold the lock, according to their notices.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Holders(BTreeSet<NodeId>);

impl Ghost<Party> for Holders {
    fn observe(&mut self, node: NodeId, seen: &Observation<Party>) {
        match seen {
            Observation::Published(Notice::Holds) => {
                self.0.insert(node);
            }
            Observation::Published(Notice::GivesBack) => {
                self.0.remove(&node);
            }
            _ => {}
        }
    }
}

/// A scope with one server and two clients. The clients acquire the lock `uses` times in total. The server
/// crashes once, and loses its unsynced writes.
fn scope<G: Ghost<Party>>(is_hasty: bool, uses: u8) -> Scope<Party, G> {
    World::of::<Party>(3)
        .ghost()
        .config(is_hasty)
        .requests(vec![UseIt; uses.into()])
        .timer(Done, uses)
        .crashes(1)
        .slow_disk()
        .roles(|_, id| match id {
            SERVER => Role { is_asked: false, ..Role::SERVER },
            _ => Role { is_asked: true, crashes: false, ..Role::CLIENT },
        })
}

/// Adds the claim of mutual exclusion. With `when`, the check fails as vacuous if no client ever
/// holds the lock.
fn world(scope: Scope<Party, Holders>) -> Scope<Party, Holders> {
    scope.claim(|claims| {
        claims
            .always("exclusion", "at most one client holds the lock", |_, world| {
                property::mutual_exclusion("node", "the lock", &world.ghost().0)
            })
            .when(|_, world| !world.ghost().0.is_empty());
    })
}

// ---- Refinement: a model, and the mapping from the code to it. -----------------------------------------------------

/// The specification of a lock. Its state is the holder.
#[derive(Clone, Debug)]
struct Lock;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
enum Move {
    Take(u16),
    Return(u16),
}

impl Model for Lock {
    type State = Option<u16>;
    type Action = Move;

    fn init_states(&self) -> Vec<Option<u16>> {
        vec![None]
    }

    fn actions(&self, holder: &Option<u16>, actions: &mut Vec<Move>) {
        match holder {
            // The clients are nodes 1 and 2.
            None => actions.extend([1, 2].map(Move::Take)),
            Some(client) => actions.push(Move::Return(*client)),
        }
    }

    fn next_state(&self, holder: &Option<u16>, step: Move) -> Option<Option<u16>> {
        match step {
            Move::Take(client) if holder.is_none() => Some(Some(client)),
            Move::Return(client) if *holder == Some(client) => Some(None),
            _ => None,
        }
    }
}

impl Spec for Lock {
    kinds!(Take, Return);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.sometimes("used", "a client holds the lock", |_, holder| holder.is_some());
    }
}

impl Describes<Party> for Lock {
    fn action(&self, node: NodeId, seen: &Observation<Party>) -> Option<Move> {
        match seen {
            Observation::Published(Notice::Holds) => Some(Move::Take(node.0)),
            Observation::Published(Notice::GivesBack) => Some(Move::Return(node.0)),
            _ => None,
        }
    }
}

fn refinement(is_hasty: bool, uses: u8) -> Followed<Party, Lock> {
    scope(is_hasty, uses).following(Lock)
}

// ---- Random runs, for scopes that are too large to search. ---------------------------------------------------------

fn random_runs(is_hasty: bool) -> Sampling<Followed<Party, Lock>> {
    Sampling::new("lock", "server", refinement(is_hasty, 12), Form::serde()).scope("many", "12 uses")
}

/// Random runs that proptest generates and shrinks.
fn proptest_runs(is_hasty: bool) -> ProptestCheck<Followed<Party, Lock>> {
    let check = ProptestCheck::new("lock", "server", refinement(is_hasty, 4), Form::serde());
    // About one case in a hundred shows the planted defect.
    check.scope("few", "4 uses").cases(500)
}

// ---- Lockstep: the code must be able to take each step of the model. -----------------------------------------------

fn lockstep() -> LockstepTest<Following<Party, Lock>> {
    // No action of the model needs a crash, so no walk would take one.
    let refinement = refinement(false, 4).crashes(0);
    LockstepTest::new("lock", "server", refinement).scope("walks", "4 uses").seeds(0..20).steps(4)
}

// ---- Linearizability: the clients' replies must match a lock that serves them one at a time. -----------------------

#[derive(Default)]
struct RisingTokens;

impl Sequential for RisingTokens {
    type State = Token;
    type Operation = UseIt;
    type Response = Answer;
    type Key = ();

    fn init(&self) -> Token {
        0
    }

    /// The state after a request with this response; `None` if the response is impossible.
    fn step(&self, last: &Token, _: &UseIt, answer: Option<&Answer>) -> impl IntoIterator<Item = Token> {
        match answer {
            Some(Answer::Used(token)) => (token > last).then_some(*token),
            Some(Answer::Busy) | None => Some(*last),
        }
    }
}

fn history(is_hasty: bool) -> Scope<Party, Calls<UseIt, Answer>> {
    scope(is_hasty, 2).claim(|claims| {
        claims.linearizable::<RisingTokens>();
    })
}

const BOUNDS: &str = "two clients use the lock twice in all, and the server crashes once";

/// Expects the planted defect to violate mutual exclusion in seven steps.
fn hasty() -> Check {
    Search::new("lock", "server", world(scope(true, 2)), Form::serde())
        .scope("hasty", BOUNDS)
        .planted("hasty")
        .waive("sync", "nothing waits for the disk")
        .violated("exclusion", 7)
        .into()
}

/// Searches every run of the code, and compares it with the model.
fn refinement_search(is_hasty: bool) -> Search<Followed<Party, Lock>> {
    Search::new("lock", "server", refinement(is_hasty, 2), Form::serde().beside_specification())
        .kind("refinement")
}

/// Registers each kind of check for the correct server (`is_hasty` is false), and one search for
/// the planted defect.
fn main() -> ExitCode {
    let mut registry = Registry::new("lock", "A lock server and its clients");
    registry
        .add(Search::new("lock", "server", world(scope(false, 2)), Form::serde()).scope("holders", BOUNDS));
    registry.add(refinement_search(false).scope("one-crash", BOUNDS));
    registry.add(random_runs(false)).add(proptest_runs(false)).add(lockstep());
    registry.add(Search::new("lock", "server", history(false), Form::serde()).scope("history", BOUNDS));
    registry.add(hasty());
    quorate::cli::main(registry)
}

#[test]
fn at_most_one_client_holds_the_lock() {
    quorate::test::complete(world(scope(false, 2)));
}

#[test]
fn two_clients_hold_the_lock_if_the_server_forgets_a_grant() {
    quorate::test::check(hasty());
}

#[test]
fn the_code_refines_the_model_unless_the_server_forgets_a_grant() {
    quorate::test::complete(refinement(false, 2));
    let hasty = refinement_search(true).planted("hasty").waive("sync", "nothing waits for the disk");
    quorate::test::check(hasty.violated("refines", 7));
}

#[test]
fn the_code_can_take_every_step_of_the_model() {
    quorate::test::check(lockstep());
}

#[test]
fn random_runs_pass_without_the_defect_and_find_it_when_planted() {
    quorate::test::check(random_runs(false));
    quorate::test::check(random_runs(true).planted("hasty"));
}

#[test]
fn proptest_runs_pass_without_the_defect_and_find_it_when_planted() {
    quorate::test::check(proptest_runs(false));
    quorate::test::check(proptest_runs(true).planted("hasty"));
}

#[test]
fn fencing_tokens_increase_unless_the_server_forgets_one() {
    quorate::test::complete(history(false));
    let hasty = Search::new("lock", "server", history(true), Form::serde());
    quorate::test::check(hasty.planted("hasty").violated("linearizable", None));
}
