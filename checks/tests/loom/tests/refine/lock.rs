//! The runtime's lock client under loom, against the model `recipe`.
//!
//! Two callers have queued for one lock at a real node. One thread is the first caller: it takes its grant, looks at its
//! lease, and releases the lock. The other thread plays the session's background task, and then the second caller. In
//! every interleaving, the model must allow each grant and each write (`World::hold`), and no wake-up may be lost.

#[allow(dead_code, reason = "the runtime uses more of this file")]
#[path = "../../../../../impl/runtime/src/lock/shared.rs"]
mod shared;
mod threads;
mod world;

use quorate::judge::Identity;
use quorate::oracle::Oracle;
use quorate_core::node::LeaseState::{Ending, Over, Revoked, Valid};
use quorate_core::node::timed::LockSession;
use quorate_model::lock::recipe::{Recipe, state::Client};
use std::collections::HashSet;
use std::sync::Arc;
use threads::spawn;
use world::{FIRST, Held, SECOND, TIMEOUT_MS, Work, World};

/// The second caller must get the lock with a valid lease, whatever happens to the first.
const UNDISTURBED: Held = Held { client: Client(1), at_grant: Valid, at_release: Valid };

#[test]
fn a_late_renewal_takes_no_warning_back_and_a_deadline_takes_no_grant_away() {
    let says = "a lease is renewed late, and the lock passes on";
    let race = Race { scope: "hand-over", says, preemptions: 3, work: Work::Brief };

    let seen = race.against(|world| {
        // The first caller's lease is about to end when its task renews it.
        world.set_clock(TIMEOUT_MS * 6 / 10);
        world.exchange(FIRST);

        // Its task releases the lock once it has finished, and the lock passes on.
        world.close(FIRST);

        // The second caller's deadline comes after the grant, and has no effect.
        assert_eq!(world.sessions[SECOND].drive_waiter(|_, _| Err("the wait is over")), Ok(()));
        assert_eq!(world.hold(SECOND, Work::Brief), UNDISTURBED);
        world.close(SECOND);
    });

    let renewed_in_time = Held { client: Client(0), at_grant: Valid, at_release: Valid };
    let warned = Held { client: Client(0), at_grant: Ending, at_release: Over };
    let warning_taken_back = Held { client: Client(0), at_grant: Ending, at_release: Valid };

    assert!(seen.contains(&renewed_in_time), "{seen:?}");
    assert!(seen.contains(&warned), "{seen:?}");
    assert!(!seen.contains(&warning_taken_back), "{seen:?}");
}

#[test]
fn an_expiry_warns_a_holder_and_makes_a_waiter_queue_again() {
    let says = "a session expires while its caller takes the grant";
    let race = Race { scope: "expiry", says, preemptions: 2, work: Work::UntilRevoked };

    let seen = race.against(|world| {
        // The first caller's session expires, and the second is notified before the first.
        world.set_clock(TIMEOUT_MS);
        world.expire_first();
        world.exchange(SECOND);
        world.exchange(FIRST);

        // If the first caller has not taken its grant yet, its task queues again.
        world.sessions[FIRST].drive_waiter(LockSession::keep_trying).unwrap();

        assert_eq!(world.hold(SECOND, Work::Brief), UNDISTURBED);
        world.close(SECOND);
        world.close(FIRST);
    });

    let told_by_the_server = Held { client: Client(0), at_grant: Valid, at_release: Revoked };
    let told_by_the_clock = Held { client: Client(0), at_grant: Valid, at_release: Over };
    let queued_again = Held { client: Client(2), at_grant: Valid, at_release: Valid };

    for expected in [told_by_the_server, told_by_the_clock, queued_again] {
        assert!(seen.contains(&expected), "expected {expected:?} in {seen:?}");
    }
}

/// The first caller's side of a race, and the name under which the result is listed.
struct Race {
    scope: &'static str,
    says: &'static str,
    /// Above the quick tier, loom allows one more.
    preemptions: usize,
    work: Work,
}

impl Race {
    /// Runs the first caller beside `other_thread`. Returns what the first caller has seen in any interleaving.
    #[track_caller]
    fn against(self, other_thread: fn(&World)) -> HashSet<Held> {
        let Race { scope, says, preemptions, work } = self;
        let preemptions = preemptions + usize::from(quorate::test::tier() > quorate::spec::Tier::Quick);
        let identity =
            Identity::new("lock", "loom", "client").scope(scope, says).bound("preemptions", preemptions);
        let oracle =
            Oracle::new(Recipe { expiries: 1, ..Recipe::new(3) }).listed_as(identity).sharing_caveats();
        let (results, collected) = std::sync::mpsc::channel();

        let mut builder = loom::model::Builder::new();
        builder.preemption_bound = Some(preemptions);
        builder.check(move || {
            let run = oracle.start();
            let world = spawn(|| Arc::new(World::new(run))).join().unwrap();
            let run = world.run.clone();
            let callers_world = world.clone();
            let first = spawn(move || callers_world.hold(FIRST, work));

            spawn(move || other_thread(&world)).join().unwrap();
            results.send(first.join().unwrap()).unwrap();
            run.finish();
        });
        collected.try_iter().collect()
    }
}
