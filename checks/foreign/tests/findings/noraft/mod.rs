//! The finding in noraft 0.7.1: two pending writes merge into an empty one, and the node acknowledges an entry that is
//! not on its disk.

mod machine;

use machine::{NODES, Request, Server, config};
use noraft::{Action, Log, LogEntries, LogPosition, Message, Node, Term};
use quorate::prelude::*;

/// A complete search has over five million states.
const DEVIATIONS: u8 = 4;

/// Two elections and one command. `may_wait` lets the command's actions wait for the next input, as the crate allows.
fn world(may_wait: bool) -> Scope<Server> {
    let request = if may_wait { Request::ProposeAndWait } else { Request::Propose };
    let scope = World::of::<Server>(NODES).requests([request]).timer((), 2).lossy(0, 0);

    scope.asking(|world, id, _| world.machine(id).unwrap().node().role().is_leader()).claim(|claims| {
        claims.always("durable", "a committed entry is on a majority of the disks", |model, world| {
            model.ids().filter_map(|id| world.machine(id)).all(|server| {
                let index = server.node().commit_index();
                let Some(slot) = index.get().checked_sub(1) else { return true };
                let term = server.node().log().entries().get_term(index).map(Term::get);

                let has_entry =
                    |id: &NodeId| world.node(*id).durable().terms.get(slot as usize).copied() == term;
                model.ids().filter(has_entry).count() * 2 > NODES.into()
            })
        });
    })
}

#[test]
fn a_search_finds_a_committed_entry_that_only_one_disk_has() {
    let search = Search::new("noraft", "cluster", world(true), Form::debug()).deviations(DEVIATIONS);
    quorate::test::check(search.stop(Stop::FirstViolation).violated("durable", 11));
}

#[test]
fn the_entry_is_durable_if_actions_are_executed_after_each_call() {
    quorate::test::within_deviations(world(false), DEVIATIONS);
}

/// A node and its disk, without the harness.
struct Plain {
    node: Node,
    /// The position of each stored entry.
    disk: Vec<LogPosition>,
}

impl Plain {
    fn new(id: u64) -> Plain {
        let log = Log::new(config(), LogEntries::new(LogPosition::ZERO));
        Plain { node: Node::restart(id.into(), Term::ZERO, None, log), disk: Vec::new() }
    }

    /// Executes all actions, and returns the last message among them.
    fn execute(&mut self) -> Message {
        let mut sent = None;
        for action in self.node.actions_mut() {
            match action {
                Action::AppendLogEntries(entries) => {
                    self.disk.truncate(entries.prev_position().index.get() as usize);
                    self.disk.extend(entries.iter_with_positions().map(|(position, _)| position));
                }
                Action::BroadcastMessage(message) | Action::SendMessage(_, message) => sent = Some(message),
                _ => {}
            }
        }
        sent.unwrap()
    }

    fn answer(&mut self, message: &Message) -> Message {
        self.node.handle_message(message).unwrap();
        self.execute()
    }

    /// Wins an election with the vote of `voter`. Returns the call that appends the first entry of the term.
    fn elect(&mut self, voter: &mut Plain) -> Message {
        self.node.handle_election_timeout();
        let vote = voter.answer(&self.execute());
        self.answer(&vote)
    }
}

#[test]
fn a_plain_program_confirms_it() {
    let [mut old, mut new, mut voter] = [0, 1, 2].map(Plain::new);
    old.elect(&mut new);
    let append = new.elect(&mut voter);

    old.node.propose_command();
    let acknowledgement = old.answer(&append);
    new.node.handle_message(&acknowledgement).unwrap();

    let entry = new.node.log().last_position();
    assert!(new.node.get_commit_status(entry).is_committed());
    assert_eq!([old, new, voter].map(|plain| plain.disk.contains(&entry)), [false, true, false]);
}
