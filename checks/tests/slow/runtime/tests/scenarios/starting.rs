//! Starts and stops that must delay no call.

use super::{Cluster, address, compacting, config, run, write};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

#[test]
fn a_sole_member_that_has_had_no_call_restarts_without_founding() {
    run(|| async {
        compacting().start(config(1, 0, 0)).await.unwrap().stop().await.unwrap();
        let replica = compacting().may_found(false).start(config(1, 0, 0)).await.unwrap();
        assert_eq!(replica.query_local("key".into()).await.unwrap(), None);
        assert_eq!(write(&replica).await, 1);
    });
}

#[test]
fn a_stopping_leader_passes_over_a_dead_peer() {
    run(|| async {
        let cluster = Cluster::start(5, 5, compacting).await;
        sleep(Duration::from_secs(3)).await;
        let leader = usize::from(cluster.replicas[0].status().await.unwrap().leader.unwrap());
        let followers = Vec::from_iter((0..5).filter(|id| *id != leader));

        let hand_over = async {
            cluster.stop([followers[0], leader]).await;
            write(&cluster.replicas[followers[3]]).await
        };
        assert_eq!(timeout(Duration::from_millis(400), hand_over).await, Ok(2));
    });
}

#[test]
fn an_older_connection_whose_handshake_finishes_last_displaces_no_newer_one() {
    run(|| async {
        let port = TcpListener::bind(address(0)).await.unwrap();
        let peer = compacting().start(config(2, 1, 0)).await.unwrap();
        let (mut dialed, _) = port.accept().await.unwrap();
        let mut hello = Vec::new();
        dialed.read_to_end(&mut hello).await.unwrap();
        peer.stop().await.unwrap();

        let _replica = compacting().start(config(2, 0, 0).listen(address(10))).await.unwrap();
        let mut older = TcpStream::connect(address(10)).await.unwrap();
        let mut newer = TcpStream::connect(address(10)).await.unwrap();
        for stream in [&mut newer, &mut older] {
            stream.write_all(&hello).await.unwrap();
            let mut verdict = [0; 9];
            stream.read_exact(&mut verdict).await.unwrap();
        }

        assert_eq!(newer.read_u8().await.unwrap(), 0, "expected a keepalive");
        assert_eq!(older.read_u8().await.unwrap(), 1, "expected to be displaced");
    });
}
