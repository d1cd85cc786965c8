//! Each builder method of a scope sets its own fields and no others.

use crate::world::ledger::{Ledger, Receipts};
use quorate::world::{NetworkKind, Persistence, Postcard, RestartPolicy, Role, Scope};
use quorate_machine::NodeId;
use std::sync::Arc;

type Ledgers = Scope<Ledger<false>, Receipts>;

/// The `Display` text of a scope, and the fields that it omits.
fn shown(scope: &Ledgers) -> String {
    format!("{scope}, {:?}", (&scope.requests, scope.role_of(NodeId(1))))
}

fn plain() -> Ledgers {
    Scope::new("plain", 2, 2)
}

#[test]
fn each_builder_method_sets_its_field() {
    let in_words = plain()
        .requests([1, 2])
        .clients(3, |_, asks| asks.push(3))
        .crashes(4)
        .crashes_between_outputs()
        .restarts_later()
        .slow_disk()
        .lossy(5, 6)
        .partitions(7)
        .links(8)
        .roles(|_, _| Role::SERVER)
        .bound("few messages", |world| world.network().len() < 9)
        .through_bytes();
    let mut in_fields = plain();
    in_fields.requests = vec![1, 2];
    in_fields = in_fields.clients(3, |_, asks| asks.push(3));
    (in_fields.crashes, in_fields.crash_within, in_fields.comeback) = (4, true, RestartPolicy::Later);
    in_fields.persistence = Persistence::Asynchronous;
    in_fields.network = NetworkKind::Lossy { drops: 5, duplicates: 6 };
    (in_fields.partitions, in_fields.links) = (7, 8);
    in_fields = in_fields.roles(|_, _| Role::SERVER);
    in_fields = in_fields.bound("few messages", |world| world.network().len() < 9);
    in_fields.codec = Some(Arc::new(Postcard));
    assert_eq!(shown(&in_words), shown(&in_fields));
    assert_ne!(shown(&in_words), shown(&plain()));
}
