//! The crate root that `checks/kills` compiles: the files of this package without those that register checks. Registration
//! instantiates some sixty searches and takes minutes to compile, and a defect in the source of the core needs only one.

// Some items in these files are only used by the registrations, which are missing here.
#![allow(unreachable_pub)]

/// Load balancing, without its registrations.
pub mod balance {
    /// The mappings to the models.
    pub mod refine {
        pub mod health;
        pub mod keys;
        pub mod queries;
        pub mod registry;
        pub mod requests;

        /// The schedule of smooth round robin.
        pub mod turns {
            pub mod claim;
        }

        /// The choice of a host.
        pub mod choose {
            mod choice;
            pub mod claim;
            pub mod handles;
            pub mod planted;
            pub mod system;
        }
    }

    /// The health check in a world.
    pub mod health {
        pub mod history;
        pub mod machine;
        pub mod picture;
        pub mod planted;
        pub mod property;
        pub mod registered;
        pub mod scopes;
    }

    /// Sequences of requests about a key that sessions can hold.
    pub mod keys {
        pub mod property;
        pub mod scopes;

        /// Sequences of requests about keys.
        pub type Sequences = quorate::replicated::Sequences<quorate_core::balance::keys::Keys>;
    }

    /// Servers of the registry and the keys, with clients that wait.
    pub mod queries {
        pub mod ages;
        pub mod history;
        pub mod machine;
        pub mod picture;
        pub mod planted;
        pub mod property;
        pub mod routing;
        pub mod scopes;
    }

    /// Sequences of requests to the registry.
    pub mod registry {
        pub mod property;
        pub mod scopes;

        /// Sequences of requests to the registry.
        pub type Sequences = quorate::replicated::Sequences<quorate_core::balance::registry::Registry>;
    }

    /// Requests in a world.
    pub mod requests {
        pub mod history;
        pub mod machine;
        pub mod picture;
        pub mod planted;
        pub mod property;
        pub mod scopes;
    }
}

/// The lock service, without its registrations.
pub mod lock {
    pub mod refine;

    /// Sequences of writes to the tree.
    pub mod tree {
        pub mod property;
        pub mod scopes;

        /// Sequences of writes to the tree.
        pub type Sequences = quorate::replicated::Sequences<quorate_core::lock::Tree>;
    }

    /// Sequences of requests to the locks.
    pub mod native {
        pub mod property;
        pub mod scopes;

        /// Sequences of requests to the service.
        pub type Sequences = quorate::replicated::Sequences<quorate_core::lock::Service>;
    }

    /// Servers with their clients in a world.
    pub mod door {
        pub mod clients;
        pub mod history;
        pub mod machine;
        pub mod planted;
        pub mod property;
        pub mod scopes;
        pub mod story;
        pub mod words;
    }

    /// The clock of sessions in a world.
    pub mod expiry {
        pub mod history;
        pub mod machine;
        pub mod planted;
        pub mod property;
        pub mod scopes;
    }
}

/// Paxos, without its registrations.
pub mod paxos {
    /// The mapping of the bare core, without that of the agreed log.
    pub mod refine {
        pub mod claim;
        pub mod log;
    }

    /// The bare core in a world.
    pub mod log {
        pub mod core;
        pub mod dead;
        pub mod history;
        pub mod machine;
        pub mod picture;
        pub mod planted;
        pub mod property;
        pub mod scopes;
        pub mod snapshots;
    }

    /// The server in a world, without its random runs.
    pub mod server {
        pub mod core;
        pub mod history;
        mod ledger;
        mod limits;
        pub mod machine;
        pub mod planted;
        pub mod property;
        pub mod scopes;
        pub mod workload;
    }
}

#[path = "../kills/src/search.rs"]
pub mod search;
