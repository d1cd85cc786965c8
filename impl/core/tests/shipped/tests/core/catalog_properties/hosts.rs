//! A silent host fails, and is later removed. Its timers must not affect a server with the same name, or a node that
//! was registered under that name after the failure.

use quorate_core::balance::health::Status;
use quorate_core::catalog::{
    Catalog, Inventory, Member, Node, Operation, Query, SERVER_CHECK, Service, Target, Timer,
};
use quorate_core_tests::runner::{Draw, Verdict, check, same, words};
use quorate_machine::{NodeId, Replicated};

const NAME: &str = "shared";

/// The current owner of the node name.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
enum Owner {
    #[default]
    Nobody,
    /// A live host with this id.
    Host(&'static str),
    FailedHost,
    /// A node without an agent.
    External,
    Server,
}

#[derive(Default)]
struct Run {
    catalog: Catalog,
    index: u64,
    owner: Owner,
}

fn node() -> Node {
    Node::new(NAME, "10.0.0.1")
}

impl Run {
    fn accepts(&mut self, operation: Operation) -> bool {
        self.index += 1;
        self.catalog.apply(self.index, &vec![operation].into()).is_ok()
    }

    fn hand_over(&mut self, operation: Operation, owner: Owner) {
        assert!(self.accepts(operation));
        self.owner = owner;
    }

    fn sync(&mut self, id: &'static str) -> Verdict {
        let is_free = match self.owner {
            Owner::Host(other) => other == id,
            owner => owner != Owner::Server && !id.is_empty(),
        };
        if is_free {
            self.owner = Owner::Host(id);
        }

        let mut host = node();
        host.id = id.into();
        let stamp = self.catalog.host_status(NAME, id).map_or(0, |status| status.stamp);
        let operation = Operation::SyncHost(Inventory::new(host.into(), Vec::new(), 1).into(), stamp);
        same("an inventory is accepted if and only if its name is free", self.accepts(operation), is_free)
    }

    /// Ends the host's running timer, and returns whether it was the one for its removal.
    fn elapse(&mut self) -> bool {
        let timers = [Timer::Host(NAME.into()), Timer::FailedHost(NAME.into())];
        self.owner = match self.owner {
            Owner::Host(_) => Owner::FailedHost,
            Owner::FailedHost => Owner::Nobody,
            // As in Consul, an agent's failure applies to the node that has its name at that moment.
            Owner::External if self.catalog.countdown(&timers[0]).is_some() => Owner::FailedHost,
            other => other,
        };

        let Some(running) = timers.iter().find_map(|it| self.catalog.countdown(it)).cloned() else {
            return false;
        };
        assert!(self.accepts(Operation::Elapse(running.timer.clone(), running.since)));
        running.timer == timers[1]
    }

    fn verify(&self) -> Verdict {
        let status = match self.owner {
            Owner::Host(_) | Owner::Server => Some(Status::Passing),
            Owner::FailedHost => Some(Status::Critical),
            Owner::Nobody | Owner::External => None,
        };
        same("the node's health", self.catalog.check(NAME, SERVER_CHECK).map(|it| it.status), status)?;

        let is_listed = !self.catalog.query(&Query::Nodes).nodes.is_empty();
        same("the node exists while it has an owner", is_listed, self.owner != Owner::Nobody)
    }
}

#[test]
fn the_timers_of_a_host_affect_only_its_own_node() {
    check(300, 16, &[&words("Nobody External Server")], |record, _, steps| {
        let mut run = Run::default();
        for mut draw in steps.iter().map(|step| Draw::new(step)) {
            match draw.below(10) {
                0..3 => run.sync(draw.pick(&["one", "one", "other", ""]))?,
                3 => {
                    let member = Member::new(node(), Service::new(NAME, "consul", "consul"), 0);
                    run.hand_over(Operation::Join(NodeId(0), member.into()), Owner::Server);
                }
                4 | 5 if run.owner == Owner::Nobody => run.hand_over(Operation::put(node()), Owner::External),
                4 | 5 if run.owner != Owner::Server => {
                    run.hand_over(Operation::Delete(Target::Node(NAME.into()), None), Owner::Nobody);
                }
                _ => {
                    let is_removal = run.elapse();
                    record.reach(&format!("{:?}", run.owner), is_removal);
                }
            }
            record.log(format_args!("{}: {:?}", run.index, run.owner));
            run.verify()?;
        }
        Ok(())
    });
}
