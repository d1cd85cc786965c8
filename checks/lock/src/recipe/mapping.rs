//! Nodes and their lock clients refine the model `recipe`.
//!
//! Each attempt to take the lock is a client of its own in the model, and begins when its znode is created. The
//! abstraction takes the model's log from the executed tree, and each client's phase, token and predecessor from what
//! the production client says and sends. The model's form for such an open set of clients is `OpenRecipe`, in
//! `model/src/lock/recipe/open.rs`. It adds the actions `Join`, `Withdraw` and `Find` to those of `step.rs`.
//!
//! | observation | actions |
//! |---|---|
//! | a chosen entry creates a node in the queue | `Join`, `Create` |
//! | … deletes a node for its owner | `Release` or `Withdraw` |
//! | … ends the owner's session, or deletes the node for an operator | `Expire` |
//! | … writes a token to the guarded resource | `Write` |
//! | a client receives a reply or an event | `Apply`, for each entry that it shows |
//! | a client reconnects without having seen its node | `Lose`, and later `Find` |
//! | a client reports that it holds the lock, or watches a node | `List` |
//! | a waiting client asks for the queue again | `Notify` |
//! | a client reports that its session or its node is gone | `Learn` |
//!
//! `entries.rs` has the first four rows, and `clients.rs` the others. This file passes each observation to them.
//!
//! The tutorial's trait, `Describes`, maps code to one model. A node refines several at once, so each mapping is an
//! `Observer`, and `quorate_checks_node::refine` joins them into one `Refines`, which is compiled once.

mod clients;
mod entries;
mod queue;
mod words;

use super::rules::Findings;
use super::traffic::Traffic;
use super::versions::Versions;
use queue::Queue;
use quorate::world::{Member, Observation};
use quorate_checks_node::disk::Disk;
use quorate_checks_node::history::{History, Observer, Party};
use quorate_checks_node::refine::Layer;
use quorate_checks_node::server::Notice;
use quorate_core::lock::Zxid;
use quorate_machine::NodeId;
use quorate_model::lock::recipe::open::{OpenAction, OpenRecipe};
use quorate_model::lock::recipe::state::State;

/// The history of the lock, and of every watch.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Locks {
    pub(super) versions: Versions,
    pub(super) traffic: Traffic,
    pub(super) findings: Findings,
    queue: Queue,
}

pub(super) fn layer() -> Layer {
    Layer::of::<Locks>(|_| OpenRecipe::widest()).translated(words::translation)
}

impl Observer for Locks {
    type Model = OpenRecipe;

    const NAME: &'static str = "recipe";

    fn concerns(seen: &Observation<Party>) -> bool {
        match seen {
            Observation::Published(Member::Server(notice)) => matches!(
                notice,
                Notice::Received(_) | Notice::Answered(_) | Notice::Chosen(..) | Notice::Executed(..)
            ),
            Observation::Published(Member::Client(_)) | Observation::Crashed => true,
            _ => false,
        }
    }

    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<OpenAction> {
        match seen {
            Observation::Published(Member::Server(notice)) => self.note(at, notice, history),
            Observation::Published(Member::Client(event)) => {
                self.queue.follow_client(at, event, &mut self.findings)
            }
            Observation::Crashed => self.traffic.crash(at),
            _ => {}
        }
        std::mem::take(&mut self.queue.actions)
    }

    fn abstraction(&self, _: &[&(Disk, ())], _: &History) -> State {
        self.queue.state.clone()
    }
}

impl Locks {
    /// How many more attempts the model can follow.
    pub(super) fn attempts_left(&self) -> usize {
        usize::from(OpenRecipe::MAX_CLIENTS).saturating_sub(self.queue.state.clients.len())
    }

    /// The production client of each attempt so far, in the order of the model's clients.
    fn attempts(&self) -> Vec<NodeId> {
        let clients = self.queue.state.members();
        let tickets =
            clients.map_while(|(client, _)| self.queue.nodes.values().find(|ticket| ticket.client == client));
        tickets.map(|ticket| ticket.application).collect()
    }

    fn note(&mut self, server: NodeId, notice: &Notice, history: &History) {
        match notice {
            Notice::Received(message) => {
                self.queue.follow_message(message);
                self.traffic.receive(server, message, &self.versions);
            }
            Notice::Answered(message) => {
                self.queue.follow_message(message);
                self.traffic.answer(server, message, &self.versions, &mut self.findings);
            }
            Notice::Chosen(slot, values) if *slot == history.log.end() => {
                let mut state = history.log.state.clone();
                state.apply(&values[0]);
                self.versions.push(&state, &mut self.findings);
                self.queue.follow_entry(state.zxid(), self.versions.newest(), &mut self.findings);
            }
            Notice::Executed(upto, _) => _ = self.traffic.executed.insert(server, Zxid(upto.0)),
            _ => {}
        }
    }
}
