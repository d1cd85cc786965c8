//! A server without a quorum serves reads to the clients that ask for that.

use quorate_server_fixtures::client::{
    Client, EPHEMERAL, create, expect_end, four_letters, get, new_session, set,
};
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_wire::zookeeper::{Connect, Operation};

#[test]
fn only_clients_that_ask_read_without_a_quorum_and_only_until_it_is_back() {
    let mut cluster = Cluster::start_with(2, "max_session_timeout_ms = 120000");
    let (addr, asking) = (cluster[0].zk_addr(), Connect { read_only: true, ..new_session() });
    let mut owner = Client::connect_with(addr, &asking);
    assert!(!owner.session.read_only);
    owner.ok(create("/a", b"kept", EPHEMERAL));
    cluster[1].kill();
    cluster[0].stop();
    cluster[0].start();
    wait_until("read-only mode", || four_letters(addr, "isro").unwrap() == "ro");

    let resumed = Connect { read_only: true, ..owner.resumption() };
    let ahead = Connect { last_zxid: owner.last_zxid + 100, ..asking.clone() };
    let guessed = Connect { password: vec![1; 16], ..resumed.clone() };
    std::thread::scope(|scope| {
        for refused in [new_session(), ahead, guessed] {
            scope.spawn(move || assert!(Client::try_connect(addr, &refused).is_err(), "{refused:?}"));
        }
    });
    let mut readers = [&asking, &resumed].map(|handshake| Client::connect_with(addr, handshake));
    for reader in &mut readers {
        assert!(reader.session.read_only);
        assert_eq!([set("/a", b"lost"), Operation::Sync("/")].map(|it| reader.call(it).error()), [-119; 2]);
        assert_eq!(reader.ok(get("/a")).data(), Some(&b"kept"[..]));
    }

    cluster.start_all();
    readers.iter_mut().for_each(|reader| expect_end(&mut reader.stream));
    assert_eq!(Client::connect_with(addr, &readers[0].resumption()).session.timeout_ms, 0);
    assert_eq!(Client::connect_with(addr, &resumed).ok(set("/a", b"new")).stat().version, 1);

    cluster[1].kill();
    cluster[0].stop();
    cluster[0].add_args(&["--no-read-only"]);
    cluster[0].start();
    assert!(Client::try_connect(addr, &asking).is_err());
    assert_eq!(four_letters(addr, "isro").unwrap(), "null");
}
