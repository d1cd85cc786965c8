//! Tests that the scopes for pre-votes and for reads catch defects planted in those mechanisms.

use quorate::engine::{Options, search};
use quorate::verdict::Verdict;
use quorate_checks::paxos::{
    log::{
        core::Core,
        history::Scope,
        planted::{Defect, Notes},
        scopes,
    },
    refine::claim::refining,
};
use quorate_core::paxos::{Config, Message, Slot};
use quorate_machine::Input;

/// The claims that are violated in `scope`.
fn violated(scope: Scope) -> Vec<&'static str> {
    let report = search(&refining(scope), &Options::default());
    let findings = report.findings.iter();
    let violated = findings.filter(|finding| matches!(finding.verdict, Verdict::Violated { .. }));
    violated.map(|finding| finding.claim.id()).collect()
}

macro_rules! broken {
    ($(#[$doc:meta])* $name:ident, $($method:item)*) => {
        $(#[$doc])*
        struct $name;

        impl Defect for $name {
            fn id(&self) -> &'static str {
                stringify!($name)
            }

            fn what(&self) -> &'static str {
                stringify!($name)
            }

            $($method)*
        }
    };
}

broken!(
    /// A replica campaigns without pre-votes.
    NoPreVote,
    fn config(&self, config: &Config) -> Config {
        Config { pre_vote: false, ..*config }
    }
);

broken!(
    /// A leader uses a read index that is too low.
    Stale,
    fn input(&self, _: &mut Notes, replica: &mut Core, input: Input<Core>) -> Input<Core> {
        match input {
            Input::Message { from, message: Message::Promise { ballot, chosen, first, accepted, more } } => {
                // Remove the votes from the promise, so that the leader believes that nothing was chosen
                // before its ballot.
                let accepted = if replica.chosen() == Slot(0) { Vec::new() } else { accepted };
                Input::Message { from, message: Message::Promise { ballot, chosen, first, accepted, more } }
            }
            input => input,
        }
    }
);

#[test]
fn a_campaign_without_pre_votes_is_caught() {
    assert_eq!(violated(scopes::planted(&NoPreVote, scopes::pre_vote())), ["pre-vote"]);
}

#[test]
fn a_read_index_that_ignores_the_votes_reported_in_phase_1_is_caught() {
    let violated = violated(scopes::planted(&Stale, scopes::reads()));
    assert!(violated.contains(&"read-index") && violated.contains(&"PX-S17"), "{violated:?}");
}
