//! The node refines the model of reconfiguration.
//!
//! A promise, a vote and the entry into a configuration happen when their record is durable. The abstraction takes a server's
//! configuration, its promise and its present votes from its disk, so a disk that does not fold as the model's action says is a mismatch.

pub use super::votes::Observed;
use super::votes::{ballot, configuration, entry};
use super::{Layer, Refining};
use crate::PROTOCOL;
use crate::disk::Disk;
use crate::history::{History, Observer, Party};
use crate::scopes::Checked;
use crate::server::Notice;
use quorate::check::Search;
use quorate::engine::Limits;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate::world::{CrashLoss, Member, Observation};
use quorate_core::paxos::Ballot;
use quorate_machine::NodeId;
pub(crate) use quorate_model::paxos::reconfiguration::Witness;
use quorate_model::paxos::reconfiguration::{Action, Reconfiguration, State, Vote, planted, scopes};
use quorate_model::{Expectation, Scope};
use quorate_spec::Spec;

impl Observer for Observed {
    type Model = Reconfiguration;

    const NAME: &'static str = "reconfiguration";

    fn concerns(seen: &Observation<Party>) -> bool {
        matches!(
            seen,
            Observation::Published(Member::Server(Notice::Chosen(..) | Notice::Executed(..)))
                | Observation::Durable(_)
                | Observation::DiskLost(_)
        )
    }

    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Action> {
        let id = at.0.into();
        let actions = match seen {
            Observation::Published(Member::Server(notice)) => self.of_notice(id, notice, &history.log.values),
            Observation::Durable(Member::Server(write)) => self.of_write(id, write, history.changes()),
            Observation::DiskLost(_) => vec![Action::Wipe(id)],
            _ => Vec::new(),
        };

        for action in &actions {
            self.record(action.clone());
        }
        actions
    }

    fn abstraction(&self, disks: &[&(Disk, ())], history: &History) -> State {
        with_disks(self.0.clone(), disks, history)
    }
}

/// An empty history with all that the mapping needs.
pub(crate) fn history() -> History {
    History::default().and_changes().observing(Observed::new())
}

/// The observed state, with each server's configuration, promise and votes as its disk has them.
fn with_disks(mut state: State, disks: &[&(Disk, ())], history: &History) -> State {
    state
        .nodes
        .truncate(disks.iter().filter(|(disk, ())| disk.kept.starts() > 0 || disk.number() > 0).count());
    for (id, (node, (disk, ()))) in state.nodes.iter_mut().zip(disks).enumerate() {
        let all = history.changes().memberships.iter().map(|it| (it.version().0 as usize, configuration(it)));
        node.configurations = all.take_while(|(first, _)| *first <= node.log.len()).collect();
        node.disk = disk.number();
        node.entered = disk.configuration() as usize;

        let log = disk.kept.log();
        let key = (node.entered, (id, node.disk));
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

pub fn layer(witness: Option<Witness>) -> Layer {
    Layer::of::<Observed>(move |start| Reconfiguration::starting_at(start.clone(), witness))
}

/// The search of a scope.
#[inline]
pub fn search(checked: Checked, witness: Option<Witness>) -> Search<Refining> {
    let mut layer = layer(witness);
    if checked.model.crash_takes == CrashLoss::Memory {
        layer = layer.waive(&["Wipe"], "no disk is lost");
    }
    super::search("members", checked, vec![layer])
}

/// Adds the searches of the model alone, with and without its planted defects.
#[inline]
pub fn register_model(registry: &mut Registry) {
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
                _ if name == "overtaking" => search.waive("Wipe", "no disk is lost"),
                _ => search,
            });
        }
    }
}
