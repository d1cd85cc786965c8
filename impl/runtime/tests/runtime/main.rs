//! Tests of nodes and replicas on real files and sockets.

mod cluster;
mod directory;
mod export;
mod histories;
mod lock;
mod node;
mod replica;

use quorate_runtime::machine::{Effects, Input, Machine, NodeId, Replicated};
use quorate_runtime::{Config, Error, ErrorKind, Node};
use std::fmt::Debug;

include!("../../snippets/counter.rs");
include!("../../snippets/sum.rs");

async fn start_sum(config: &Config) -> Result<Node<Sum>, Error> {
    Node::builder(()).start(config.clone()).await
}

#[track_caller]
fn assert_fails(result: Result<impl Debug, Error>, kind: ErrorKind, text: &str) {
    let error = result.unwrap_err();
    assert!(
        error.kind() == kind && error.to_string().contains(text),
        "expected {kind:?} with {text:?}, got {error:?}"
    );
}
