//! The node refines the model of reconfiguration.
//!
//! A promise, a vote and the entry into a configuration happen when their record is durable. The abstraction takes a server's
//! configuration, its promise and its present votes from its disk, so a disk that does not fold as the model's action says is a mismatch.

use crate::PROTOCOL;
use crate::disk::Disk;
use crate::history::refine::{Observed, ballot, configuration, entry};
use crate::history::{History, Party};
use crate::scopes::Checked;
use quorate::engine::Limits;
use quorate::refine::{OnWorld, Refinement, Refines, Waiver, Walk};
use quorate::registry::{Registry, Search};
use quorate::stateright::Model as _;
use quorate::trace::Form;
use quorate::world::{CrashLoss, Member, Observation, Shared};
use quorate_core::paxos::Ballot;
use quorate_machine::NodeId;
pub(crate) use quorate_model::paxos::reconfiguration::Witness;
use quorate_model::paxos::reconfiguration::{Action, Reconfiguration, State, Vote, planted, scopes};
use quorate_model::{Expectation, Scope};
use quorate_spec::{Kind, Spec};

pub(crate) struct Mapped {
    model: Reconfiguration,
    waived: Vec<Waiver>,
}

impl Refines for Mapped {
    type Machine = Party;
    type Ghost = History;
    type Abstract = Reconfiguration;

    fn specification(&self) -> &Reconfiguration {
        &self.model
    }

    fn abstraction(&self, disks: &[&(Disk, ())], history: &History) -> State {
        abstraction(disks, history)
    }

    fn witness(
        &self,
        at: NodeId,
        seen: &Observation<Party>,
        history: &History,
        walk: &mut Walk<'_, Reconfiguration>,
    ) {
        history.actions(at, seen).into_iter().for_each(|action| walk.take(action));
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    fn waived(&self) -> Vec<Waiver> {
        self.waived.clone()
    }
}

impl History {
    fn actions(&self, at: NodeId, seen: &Observation<Party>) -> Vec<Action> {
        let (Some(observed), id) = (&self.observed, at.0.into()) else { return Vec::new() };
        match seen {
            Observation::Published(Member::Server(notice)) => {
                observed.of_notice(id, notice, &self.log.values)
            }
            Observation::Durable(Member::Server(write)) => observed.of_write(id, write, self.changes()),
            Observation::DiskLost(_) => vec![Action::Wipe(id)],
            _ => Vec::new(),
        }
    }

    pub(crate) fn record_actions(&mut self, at: NodeId, seen: &Observation<Party>) {
        let actions = self.actions(at, seen);
        if let Some(shared) = self.observed.as_mut().filter(|_| !actions.is_empty()) {
            let mut observed = Observed::clone(shared);
            actions.into_iter().for_each(|action| observed.record(action));
            *shared = Shared::new(observed);
        }
    }
}

fn abstraction(disks: &[&(Disk, ())], history: &History) -> State {
    let mut state = history.observed.as_ref().map_or_else(State::default, |it| Observed::clone(it).0);
    state
        .nodes
        .truncate(disks.iter().filter(|(disk, ())| disk.kept.starts() > 0 || disk.number() > 0).count());
    for (id, (node, (disk, ()))) in state.nodes.iter_mut().zip(disks).enumerate() {
        let all = history.changes().memberships.iter().map(|it| (it.version().0 as usize, configuration(it)));
        node.configurations = all.take_while(|(first, _)| *first <= node.log.len()).collect();
        (node.disk, node.entered) = (disk.number(), disk.configuration() as usize);
        let (log, key) = (disk.kept.log(), (node.entered, (id, node.disk)));
        if log.promised != Ballot::ZERO || state.acceptors.contains_key(&key) {
            state.acceptors.entry(key).or_default().promised = ballot(log.promised);
        }
        for (slot, held) in log.log.iter_from(0) {
            if let Some((at, value)) = held.filter(|(at, _)| *at != Ballot::ZERO) {
                state.acceptors.entry(key).or_default().votes.insert(Vote::new(
                    slot as usize,
                    ballot(at),
                    entry(value),
                ));
            }
        }
    }
    state
}

/// The search of a scope. The model begins in the state that the scope's preparation has reached.
#[inline]
pub(crate) fn search(checked: Checked, witness: Option<Witness>) -> Search<Refinement<OnWorld<Mapped>>> {
    let (bounds, scope, world) = (checked.bounds(), checked.model.scope(), &checked.model.init_states()[0]);
    let disks: Vec<_> = world.nodes().iter().map(|node| &**node.durable()).collect();
    let model = Reconfiguration::starting_at(abstraction(&disks, world.ghost()), witness);
    let wipe = Waiver { kind: Kind("Wipe"), reason: "no disk is lost" };
    let (name, waived) =
        (scope.name, Vec::from_iter((scope.crash_takes == CrashLoss::Memory).then_some(wipe)));
    let refinement = Refinement::new(checked.model, OnWorld(Mapped { model, waived }));
    let search = Search::new(PROTOCOL, "members", refinement, Form::serde().beside_specification());
    search.kind("refinement").scope(name, checked.says).bound("scope", bounds)
}

/// Adds the searches of the model alone, with and without its planted defects.
#[inline]
pub(crate) fn register_model(registry: &mut Registry) {
    for (module, all) in [("scopes", scopes::all()), ("planted", planted::all())] {
        for (at, Scope { name, says, model, depth, expect }) in all.into_iter().enumerate() {
            let (bounds, uses) =
                (model.bounds(), format!("use quorate_model::paxos::reconfiguration::{module};"));
            let search = Search::new(PROTOCOL, "reconfiguration", model, Form::serde())
                .scope(name, says)
                .bound("scope", bounds)
                .rust(&uses, &format!("{module}::all().remove({at}).model"));
            registry.add(match expect[..] {
                [(id, Expectation::Violated { steps })] => search
                    .planted(name)
                    .only(&[id])
                    .violated(id, steps)
                    .limits(Limits { depth, ..Limits::default() }),
                _ if name == "handover" => {
                    search.waive("Promise", "there is one ballot").waive("Wipe", "no disk is lost")
                }
                _ => search,
            });
        }
    }
}
