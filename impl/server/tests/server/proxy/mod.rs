//! The tests of `quorated proxy` that take seconds, or need other programs.

mod authentication;
mod connections;
mod deployment;
mod grpc;
mod guide;
mod haproxy;
mod http2;
mod http2_client;
mod messages;
mod page;
mod settings;
mod silence;
mod slow;
