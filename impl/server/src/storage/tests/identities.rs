//! The requests that store the identities and access lists of format 2.

use quorate_core::lock::{Lifetime, Permissions};
use quorate_core::node::{AclEntry, ClientRequest, Identity, Operation};

/// For a connection without identities. Two writes of `/secured` succeed, and the one before each is refused.
pub(super) fn requests() -> Vec<ClientRequest> {
    let path = || "/secured".to_owned();
    let for_user = [
        AclEntry::new(Permissions::WRITE, "sasl", "alice"),
        AclEntry::new(Permissions::ADMIN, "x509", "CN=bob"),
    ];
    let for_caller = [AclEntry::new(Permissions::ALL, "auth", "")];

    let set = ClientRequest::Write(Operation::set(path(), None, None));
    let set_acl = ClientRequest::Write(Operation::set_acl(path(), &for_caller, None));
    vec![
        ClientRequest::Write(Operation::create(path(), None, &for_user, Lifetime::Persistent, false)),
        set.clone(),
        ClientRequest::Authenticate(Identity::Sasl { user: "alice".to_owned(), is_super: false }),
        set,
        set_acl.clone(),
        ClientRequest::Authenticate(Identity::X509 { subject: "CN=bob".to_owned(), is_super: false }),
        set_acl,
    ]
}
