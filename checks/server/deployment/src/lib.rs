//! Timed runs of `quorated` as it is deployed: three or five servers, two hosts with agents, two lock clients, and clients of
//! both protocols, all with the default settings. This package's `README.md` describes the properties.
//!
//! | file | what it holds |
//! |---|---|
//! | `setup.rs`, `faults.rs` | what a seed draws |
//! | `computer.rs`, `io.rs` | a computer as a node of the world |
//! | `server/`, `host/`, `locker.rs` | the production cores, each in a model of its shell |
//! | `client/` | the writers, the stock ZooKeeper clients, and the operator |
//! | `property/`, `premise.rs` | what must hold, and when |
//! | `history.rs`, `view.rs` | what the properties read |

mod client;
mod computer;
mod faults;
mod history;
mod host;
mod io;
mod locker;
mod premise;
mod property;
mod server;
mod setup;
mod view;

use computer::Computer;
use history::History;
use quorate::simulate::Random;
use quorate::world::Scope;
use quorate::world::timed::{Plan, Timed, TimedReport};
use setup::{Disks, Setup};
use std::time::Duration;

/// The usual length of a run.
pub const LENGTH: Duration = Duration::from_secs(150);

const POLL_PERIOD: Duration = Duration::from_millis(250);

/// A deployment, and what happens to it.
pub struct Deployment {
    setup: Setup,
    timed: Timed<Computer, History>,
    plan: Plan<Computer>,
}

impl Deployment {
    /// Draws the deployment and its faults.
    pub fn draw(seed: u64, length: Duration) -> Deployment {
        let mut random = Random::new(seed);
        let mut setup = Setup::draw(&mut random, length.as_millis() as u64);

        // The seed itself selects the kind of run. Any further draw or packet would change the runs of the
        // seeds that tests and mutants have recorded.
        setup.has_stock_clients = matches!(seed % 8, 0 | 6) || seed % 16 == 3;
        let plan = if seed.is_multiple_of(8) {
            setup = setup.plain();
            faults::single_faults(setup, random, length)
        } else if seed % 16 == 5 {
            setup = setup.plain();
            faults::staggered_slowdowns(setup, random, length)
        } else if seed % 32 == 3 {
            setup = Setup { has_spare: true, ..setup.plain() };
            faults::changes_beside_a_slow_disk(setup, random, length)
        } else if seed % 16 == 3 {
            setup = setup.plain();
            faults::one_slowest_disk(setup, random, length)
        } else if seed % 16 == 13 {
            setup = Setup { disks: Disks::Strained, metadata_bytes: 100, ..setup.plain() };
            faults::strained_disks(setup, random, length)
        } else {
            faults::plan(setup, random, length)
        };

        let scope = Scope::<Computer, History>::new("deployment", setup.client().0 + 1, setup);
        let timed = Timed::new(scope.roles(Computer::role).fifo(0))
            .timers(|computer, (), _| computer.timer())
            .polling(POLL_PERIOD)
            .showing(view::summary);

        let timed = property::all(setup).into_iter().fold(timed, Timed::deadline);
        Deployment { setup, timed, plan }
    }

    /// The number of servers, including one that is added later.
    pub fn servers(&self) -> u16 {
        self.setup.server_count()
    }

    /// Runs to the end, or to the first violation.
    pub fn run(&self) -> TimedReport {
        self.timed.run(&self.plan)
    }

    /// Shortens the plan, saves its trace, and describes both.
    pub fn explain(&self) -> String {
        format!("{:?}\n{}", self.setup, self.timed.explain(&self.plan))
    }
}
