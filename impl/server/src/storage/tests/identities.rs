//! The requests that store the identities and access lists of formats 2 and 3.

use quorate_core::lock::{Lifetime, Permissions};
use quorate_core::node::{AclEntry, ClientRequest, Identity, Operation};

/// For a connection without identities. Two writes of `/secured` succeed, and the one before each is refused.
/// Of the two ranges, the first has the address `::1`.
pub(super) fn requests() -> Vec<ClientRequest> {
    let path = || "/secured".to_owned();
    let for_user = [
        AclEntry::new(Permissions::WRITE, "sasl", "alice"),
        AclEntry::new(Permissions::ADMIN, "x509", "CN=bob"),
    ];
    let for_caller = [AclEntry::new(Permissions::ALL, "auth", "")];

    let set = ClientRequest::Write(Operation::set(path(), None, None));
    let set_acl = ClientRequest::Write(Operation::set_acl(path(), &for_caller, None));
    let mut requests = vec![
        ClientRequest::Write(Operation::create(path(), None, &for_user, Lifetime::Persistent, false)),
        set.clone(),
        ClientRequest::Authenticate(Identity::Sasl { user: "alice".to_owned(), is_super: false }),
        set,
        set_acl.clone(),
        ClientRequest::Authenticate(Identity::X509 { subject: "CN=bob".to_owned(), is_super: false }),
        set_acl,
    ];

    for (path, range) in [("/near", "::/127"), ("/far", "::2/127")] {
        let acl = [AclEntry::new(Permissions::ALL, "ip", range)];
        requests.push(ClientRequest::Write(Operation::create(
            path.into(),
            None,
            &acl,
            Lifetime::Persistent,
            false,
        )));
        requests.push(ClientRequest::Write(Operation::set(path.into(), None, None)));
    }
    requests
}
