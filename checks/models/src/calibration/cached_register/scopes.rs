//! The scopes (search bounds) for the register's servers and clients, with and without planted defects.

use super::{
    client::{self, Next, Operation},
    diagram,
    model::CachedRegister,
    refine::{History, Party, RefinesRegister},
    server,
};
use quorate::{
    refine::{OnWorld, Refinement, Waiver},
    world::{Member, Members, Scope, Streams, sequencer},
};
use quorate_spec::Spec;

/// Servers and clients, with the claim that they refine the register.
pub type Refining = Refinement<OnWorld<RefinesRegister>>;

/// A scope (the search bounds) for the register's servers and clients.
pub type InScope = Scope<Party, History>;

/// A scope with two servers, and one client for each list of operations in `plans`. Clients connect first to
/// the second server, which lags.
fn scope(name: &'static str, plans: &[&'static [Operation]], cuts: u8) -> InScope {
    const SERVERS: u16 = 2;
    let clients = u16::try_from(plans.len()).expect("the number of clients must fit in a u16");
    let server = server::Config { log: sequencer::Config::new(SERVERS), names_by_connection: false };
    let client = client::Config { servers: SERVERS, plans: plans.to_vec(), keeps_for_ever: false };
    let mut scope =
        Scope::new(name, SERVERS + clients, Members { servers: SERVERS, server, client }).no_other_timers();
    scope = scope.roles(Members::role);
    scope.call = Some(diagram::label);
    (scope.streams, scope.cuts) = (Some(Streams::of()), cuts);
    scope.timers = [(Member::Client(Next), u8::MAX)].into();
    scope
}

/// One client writes twice, and its connection may be cut, so its first request may arrive last.
pub fn moved(cuts: u8) -> InScope {
    scope("moved", &[&[Operation::Write, Operation::Write]], cuts)
}

/// One client reads and caches the value while another one writes.
pub fn shared(cuts: u8) -> InScope {
    scope("shared", &[&[Operation::Read, Operation::Write, Operation::Read], &[Operation::Write]], cuts)
}

/// Plants a defect: the servers treat a resent write as a new one.
pub fn renamed(mut scope: InScope) -> InScope {
    scope.config.server.names_by_connection = true;
    scope
}

/// Plants a defect: the clients keep their cached value after their connection closes.
pub fn hoarding(mut scope: InScope) -> InScope {
    scope.config.client.keeps_for_ever = true;
    scope
}

/// The claim that the servers and clients of `scope` refine the register.
#[inline]
pub fn refining(scope: InScope) -> Refining {
    let plans = &scope.config.client.plans;
    let count = |plan: &&[Operation], operation| plan.iter().filter(|other| **other == operation).count();
    let writes = plans.iter().map(|plan| count(plan, Operation::Write)).max().unwrap_or(0);
    let clients = u16::try_from(plans.len()).expect("the number of clients must fit in a u16");
    let register =
        CachedRegister::new(clients, u32::try_from(writes).expect("a write count must fit in a u32"));
    let reads = plans.iter().any(|plan| plan.contains(&Operation::Read));
    let unread = register.kinds().into_iter().filter(|kind| kind.0 == "read" && !reads);
    let waived = unread.map(|kind| Waiver { kind, reason: "no client reads" }).collect();
    let servers = scope.config.servers;
    Refinement::new(scope, OnWorld(RefinesRegister { register, servers, waived }))
}
