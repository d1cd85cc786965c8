//! Names, addresses, time, and what each fault does to the network.

use crate::programs::{SECOND, call, call_once, connect, echo, listen, pause};
use crate::{Seen, assert_gap, results, simulation_of};
use quorate_tokio::{Setup, Simulation, address, cut_power, folder, restart};
use std::io::ErrorKind;
use std::time::{Instant, SystemTime};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket, UnixListener, UnixStream, lookup_host};
use tokio::time::timeout;

#[test]
fn each_host_has_a_name_two_addresses_and_a_loopback() {
    let simulation = simulation_of(|sim| {
        sim.host("db", || async {
            let _private = TcpListener::bind("localhost:81").await.unwrap();
            let listener = TcpListener::bind("[::]:80").await.unwrap();
            while let Ok((mut stream, peer)) = listener.accept().await {
                stream.write_all(peer.ip().to_string().as_bytes()).await.unwrap();
            }
        });
        sim.client("app", async {
            let mut seen = String::new();
            for address in lookup_host("DB:80").await.unwrap() {
                TcpStream::connect(address).await.unwrap().read_to_string(&mut seen).await.unwrap();
                seen.push(' ');
            }
            assert_eq!(seen, "::ffff:192.0.2.2 2001:db8::2 ");

            for closed in ["db:81", "localhost:81", "[::1]:80"] {
                assert_eq!(
                    TcpStream::connect(closed).await.unwrap_err().kind(),
                    ErrorKind::ConnectionRefused
                );
            }
            assert_eq!(TcpListener::bind("db:82").await.unwrap_err().kind(), ErrorKind::AddrNotAvailable);
            assert!(lookup_host("nobody.invalid:80").await.is_err());
        });
    });
    simulation.deviations(1).check();
}

fn two_datagrams(sim: &mut Setup, seen: Seen) {
    sim.client("db", async move {
        let socket = UdpSocket::bind("0.0.0.0:53").await.unwrap();
        let mut received = String::new();
        let mut byte = [0];
        while timeout(100 * SECOND, socket.recv(&mut byte)).await.is_ok() {
            received.push(byte[0].into());
        }
        seen.add(received);
    });
    sim.client("app", async {
        let socket = UdpSocket::bind("0.0.0.0:0").await.unwrap();
        for datagram in [b"a", b"b"] {
            socket.send_to(datagram, (address("db"), 53)).await.unwrap();
        }
    });
}

#[test]
fn datagrams_are_reordered_and_suffer_only_the_allowed_faults() {
    let with =
        |faults: fn(Simulation) -> Simulation| results(|it| faults(it.max_delay(SECOND)), two_datagrams);
    assert_eq!(with(|it| it.deviations(0)), ["ab"]);
    assert_eq!(with(|it| it.deviations(2)), ["ab", "ba"]);
    assert_eq!(with(|it| it.losses(1).deviations(2)), ["a", "ab", "b", "ba"]);
    assert_eq!(with(|it| it.duplicates(1)), ["ab", "aba", "abb", "ba"]);
    assert_eq!(with(|it| it.partitions(1)), ["", "a", "ab", "ba"]);
}

#[test]
fn a_stream_keeps_its_order_through_splits_delays_and_partitions() {
    let program = |sim: &mut Setup, seen: Seen| {
        sim.host("db", || async {
            listen().await.accept().await.unwrap().0.write_all(b"abcdef").await.unwrap()
        });
        sim.client("app", async move {
            let mut text = String::new();
            connect().await.unwrap().read_to_string(&mut text).await.unwrap();
            seen.add(text);
        });
    };
    assert_eq!(results(|it| it.window(4).partitions(1).deviations(2), program), ["abcdef"]);
}

#[test]
fn no_packet_is_later_than_the_longest_delay() {
    let program = |sim: &mut Setup, seen: Seen| {
        sim.host("db", echo);
        sim.client("app", async move {
            let start = Instant::now();
            connect().await.unwrap();
            seen.add(start.elapsed().as_secs());
        });
    };
    assert_eq!(results(|it| it.max_delay(3 * SECOND).deviations(3), program), ["0", "3", "6"]);
}

#[test]
fn a_kill_closes_a_connection_and_a_power_cut_leaves_it_half_open() {
    let idle = |keeps_alive: bool| {
        move |sim: &mut Setup, seen: Seen| {
            sim.host("db", echo);
            sim.client("app", async move {
                let Ok(mut stream) = connect().await else { return };
                socket2::SockRef::from(&stream).set_keepalive(keeps_alive).unwrap();
                if let Ok(read) = timeout(8_000 * SECOND, stream.read_u8()).await {
                    seen.add(format!("read: {:?}", read.unwrap_err().kind()));
                } else if let Ok(Err(error)) = timeout(100 * SECOND, call(&mut stream, 1)).await {
                    seen.add(format!("call: {:?}", error.kind()));
                }
            });
        }
    };
    let limit = 10_000 * SECOND;
    assert!(results(|it| it.time_limit(limit).kills(1), idle(false)).contains(&"read: UnexpectedEof".into()));
    let power_cut = |it: Simulation| it.time_limit(limit).power_cuts(1);
    assert_eq!(results(power_cut, idle(false)), ["call: ConnectionReset"]);
    assert_eq!(results(power_cut, idle(true)), ["call: ConnectionReset", "read: ConnectionReset"]);
}

#[test]
fn the_destructors_of_a_crashed_host_send_nothing() {
    struct Polite(TcpStream);
    impl Drop for Polite {
        fn drop(&mut self) {
            self.0.try_write(b"bye").unwrap();
        }
    }

    let simulation = simulation_of(|sim| {
        sim.host("db", || async {
            let _stream = Polite(listen().await.accept().await.unwrap().0);
            std::future::pending().await
        });
        sim.client("app", async {
            let Ok(mut stream) = connect().await else { return };
            if let Ok(read) = timeout(SECOND, stream.read_u8()).await {
                assert!(read.is_err());
                quorate_tokio::reached("closed");
            }
        });
    });
    simulation.deviations(1).kills(1).sometimes("closed").check();
}

#[test]
fn busy_loops_do_not_stop_the_clock() {
    let simulation = simulation_of(|sim| {
        sim.host("db", || async {
            let start = Instant::now();
            while start.elapsed() < SECOND / 100 {
                tokio::task::yield_now().await;
            }
            echo().await;
        });
        sim.client("app", async { while call_once(1).await.is_err() {} });
    });
    simulation.deviations(0).check();
}

#[test]
fn hosts_wake_each_other_through_a_shared_channel() {
    let simulation = simulation_of(|sim| {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        sim.client("waiter", async { assert_eq!(receiver.await, Ok(Instant::now())) });
        sim.client("waker", async {
            pause(SECOND).await;
            sender.send(Instant::now()).unwrap();
        });
    });
    simulation.check();
}

#[test]
fn unix_sockets_connect_by_their_path() {
    let simulation = simulation_of(|sim| {
        sim.host("db", || async {
            let path = folder("db").join("socket");
            let _ = std::fs::remove_file(&path);
            let listener = UnixListener::bind(&path).unwrap();
            assert_eq!(UnixListener::bind(&path).unwrap_err().kind(), ErrorKind::AddrInUse);
            assert_eq!(listener.local_addr().unwrap().as_pathname(), Some(&*path));
            while let Ok((mut stream, _)) = listener.accept().await {
                let _ = stream.write_all(b"hello").await;
            }
        });
        sim.client("app", async {
            let absent = UnixStream::connect(folder("db").join("absent")).await;
            assert_eq!(absent.unwrap_err().kind(), ErrorKind::NotFound);

            let (mut near, mut far) = UnixStream::pair().unwrap();
            let mut stream = UnixStream::connect(folder("db").join("socket")).await.unwrap();
            tokio::io::copy(&mut stream, &mut near).await.unwrap();
            drop(near);
            let mut text = String::new();
            far.read_to_string(&mut text).await.unwrap();
            assert_eq!(text, "hello");
        });
    });
    simulation.clone().deviations(1).check();
    assert_gap(simulation.clone().deviations(1).resets(1), "resets", "strikes in no run");
    assert_gap(simulation.deviations(1).partitions(1), "partitions", "strikes in no run");
}

#[test]
fn the_clock_starts_where_the_test_says() {
    let start = SystemTime::UNIX_EPOCH + 2_000_000_000 * SECOND;
    let simulation = crate::alone(move || async move {
        pause(SECOND).await;
        std::thread::park_timeout(SECOND);
        assert_eq!(SystemTime::now(), start + 2 * SECOND);
    });
    simulation.clone().start_time(start).check();
    simulation.fails_with("left == right").check();
}

#[test]
fn keepalive_ends_a_connection_even_if_it_is_set_after_the_power_cut() {
    let simulation = |keeps_alive: bool| {
        let simulation = simulation_of(move |sim| {
            sim.host("db", echo);
            sim.client("app", async move {
                let mut stream = connect().await.unwrap();
                cut_power("db");
                restart("db");
                if keeps_alive {
                    let keepalive = socket2::TcpKeepalive::new().with_time(10 * SECOND);
                    socket2::SockRef::from(&stream).set_tcp_keepalive(&keepalive).unwrap();
                }
                assert_eq!(stream.read_u8().await.unwrap_err().kind(), ErrorKind::ConnectionReset);
            });
        });
        simulation.deviations(1)
    };
    simulation(false).fails_with("never finishes").check();
    simulation(true).check();
}

#[test]
fn closing_with_unread_bytes_drops_what_was_not_sent() {
    let simulation = |length: usize, reads_all: bool| {
        let simulation = simulation_of(move |sim| {
            sim.host("db", move || async move {
                let (mut stream, _) = listen().await.accept().await.unwrap();
                stream.read_exact(&mut vec![0; 1 + usize::from(reads_all)]).await.unwrap();
                stream.write_all(&vec![7; length]).await.unwrap();
            });
            sim.client("app", async move {
                let mut stream = connect().await.unwrap();
                stream.write_all(b"?\n").await.unwrap();
                stream.read_exact(&mut vec![0; length]).await.expect("a truncated reply");
            });
        });
        simulation.deviations(0)
    };
    simulation(1 << 20, false).fails_with("a truncated reply").check();
    simulation(1 << 20, true).check();
    simulation(100, false).check();
}
