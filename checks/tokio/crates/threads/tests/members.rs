//! A member of a memberlist cluster spins if the first byte of a message arrives alone.

use crate::SECOND;
use crate::real::{after_a_real_kill, limit, this_test};
use memberlist::delegate::VoidDelegate;
use memberlist::net::NetTransportOptions;
use memberlist::proto::MaybeResolvedAddress;
use memberlist::tokio::{TokioSocketAddrResolver, TokioTcp, TokioTcpMemberlist};
use memberlist::{Memberlist, Options};
use quorate_tokio::{Simulation, address};
use rustix::process::{Resource, Signal};
use std::io::{Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};

const PORT: u16 = 7946;

type Member = TokioTcpMemberlist<u64, TokioSocketAddrResolver, VoidDelegate<u64, SocketAddr>>;

async fn member(id: u64, address: SocketAddr) -> Member {
    let mut transport = NetTransportOptions::<_, TokioSocketAddrResolver, TokioTcp>::new(id);
    transport.add_bind_address(address);
    Memberlist::new(transport, Options::local().with_timeout(SECOND / 10)).await.unwrap()
}

/// The thread that spins cannot be stopped, so the check has a process of its own.
#[test]
fn memberlist_spins_if_a_join_is_split_after_one_byte() {
    const IS_CHILD: &str = "QUORATE_TEST_SPINS";
    let simulation = Simulation::new(|sim| {
        sim.host("a", || async {
            let _member = member(1, (address("a"), PORT).into()).await;
            std::future::pending().await
        });
        sim.client("b", async {
            let member = member(2, (address("b"), PORT).into()).await;
            let contact = SocketAddr::from((address("a"), PORT));
            while member.join(MaybeResolvedAddress::resolved(contact)).await.is_err() {}
        });
    });
    if std::env::var_os(IS_CHILD).is_some() {
        return drop(simulation.deviations(1).max_delay(SECOND).stall_limit(5 * SECOND).check());
    }

    simulation.deviations(0).check();
    let output = String::from_utf8(this_test().env(IS_CHILD, "1").output().unwrap().stdout).unwrap();
    assert!(output.contains("a blocks its thread") && output.contains("is split after 1 byte"), "{output}");
}

/// The member should close the connection at once, or after its timeout. Instead it uses up its processor time.
#[test]
fn memberlist_spins_after_one_byte_on_a_real_socket() {
    const PUSH_PULL: u8 = 8;
    after_a_real_kill(Signal::XCPU, |_| {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let member = runtime.block_on(member(1, ([127, 0, 0, 1], 0).into()));
        let send = |bytes: &[u8]| {
            let mut stream = TcpStream::connect(member.advertise_address()).unwrap();
            stream.write_all(bytes).and(stream.shutdown(Shutdown::Write)).unwrap();
            let _ = stream.read_to_end(&mut Vec::new());
        };

        send(&[PUSH_PULL, 9]);
        limit(Resource::Cpu, 2);
        send(&[PUSH_PULL]);
    });
}
