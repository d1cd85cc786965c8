//! Property tests of the superseded front end and session expiry.
//!
//! | test | subject | judge |
//! |---|---|---|
//! | `expiry` | the session timers | deadlines in milliseconds |
//! | `frontend` | several servers, with raw connections | `frontend::model` |
//! | `clients` | several clients and servers, on a faulty network | the lock properties, read from `model` |

#![allow(deprecated, reason = "tests superseded code")]

mod clients;
mod cluster;
mod expiry;
mod frontend;
mod invariants;
