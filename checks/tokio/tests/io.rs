//! What a program sees of the network, the disk and time.

use crate::script::{Script, notices};
use crate::searches::{endings, scope};
use quorate::prelude::*;
use quorate_tokio::{Io, Tick};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep_until, timeout};

const CLIENT: NodeId = NodeId(0);
const SERVER: NodeId = NodeId(1);

#[test]
fn messages_arrive_once_in_any_order_unless_links_are_fifo() {
    async fn main(io: Io<Script>) {
        if io.id() == CLIENT {
            io.send(SERVER, 1);
            io.send(SERVER, 2);
        }
        loop {
            let (from, message) = io.next_message().await;
            io.publish(format!("{from}:{message}"));
        }
    }

    let scope = scope(2, Script::new(|io| Box::pin(main(io))));
    assert_eq!(endings(scope.clone()), ["0:1, 0:2", "0:2, 0:1"]);
    assert_eq!(endings(scope.fifo(0)), ["0:1, 0:2"]);
}

async fn echo_calls(io: Io<Script>) {
    while io.id() == SERVER {
        let (_, message, caller) = io.next_call().await;
        caller.send(message);
    }
    loop {
        let (request, _) = io.next_request().await;
        match timeout(Duration::from_millis(500), io.call(SERVER, request)).await {
            Ok(answer) => io.publish(format!("{request}={answer}")),
            Err(_) => io.publish("late".to_owned()),
        }
    }
}

#[test]
fn a_call_gets_only_its_own_answer_after_a_crash_a_duplicate_or_a_timeout() {
    let scope = scope(2, Script::new(|io| Box::pin(echo_calls(io)))).requests([1, 2]);
    assert_eq!(endings(scope.clone().crashes(1)), ["", "1=1", "1=1, 2=2", "2=2"]);
    assert_eq!(endings(scope.clone().lossy(0, 1)), ["1=1, 2=2"]);
    assert_eq!(endings(scope.timer(Tick, 1)), ["1=1, 2=2", "1=1, late", "late, 2=2", "late, late"]);
}

#[test]
fn a_sync_waits_only_for_earlier_writes_and_holds_back_only_its_own_task() {
    async fn main(io: Io<Script>) {
        io.next_request().await;
        let first = async {
            io.write(1);
            io.sync().await;
            io.publish("synced".to_owned());
        };
        let second = async {
            io.write(2);
            io.publish("written".to_owned());
        };
        tokio::join!(first, second);
    }

    let scope = scope(1, Script::new(|io| Box::pin(main(io)))).requests([0]).slow_disk();
    assert_eq!(endings(scope), ["written, disk 1, synced, disk 2"]);
}

#[test]
fn a_step_outlasts_a_brief_pause_and_only_a_tick_a_long_one() {
    async fn main(io: Io<Script>) {
        let start = Instant::now();
        for micros in [1, 900_000, 1_100_000] {
            sleep_until(start + Duration::from_micros(micros)).await;
            for _ in 0..200 {
                tokio::task::yield_now().await;
            }
            io.publish(format!("{:?}", start.elapsed()));
        }
    }

    let (mut node, first) = Script::new(|io| Box::pin(main(io))).start(0);
    assert_eq!(first, ["1ms"]);

    let mut outputs = Vec::new();
    node.request(RequestId(0), 0, &mut outputs);
    assert_eq!(outputs, []);
    node.timer(Tick, &mut outputs);
    assert_eq!(notices(outputs), ["900ms"]);
}

#[test]
fn a_stream_keeps_its_order_on_a_network_that_reorders_duplicates_or_loses() {
    async fn main(io: Io<Script>) {
        let mut text = String::new();
        if io.id() == SERVER {
            let (_, mut stream) = io.accept().await;
            stream.read_to_string(&mut text).await.unwrap();
            return stream.write_all(text.to_uppercase().as_bytes()).await.unwrap();
        }

        let mut stream = io.connect(SERVER);
        for _ in 0..2 {
            stream.write_u8(io.next_request().await.0).await.unwrap();
        }
        stream.shutdown().await.unwrap();
        stream.read_to_string(&mut text).await.unwrap();
        io.publish(text);
    }

    let scope = scope(2, Script::new(|io| Box::pin(main(io)))).requests(*b"ab");
    assert_eq!(endings(scope.clone().lossy(0, 1)), ["AB"]);
    assert_eq!(endings(scope.fifo(1)), ["", "AB"]);
}

#[test]
fn a_stream_ends_only_if_its_peer_has_crashed() {
    async fn main(io: Io<Script>) {
        if io.id() == SERVER {
            let (_, mut stream) = io.accept().await;
            stream.write_all(&[0; 1_000]).await.unwrap();
            while let Ok(byte) = stream.read_u8().await {
                stream.write_u8(byte).await.unwrap();
            }
            return io.publish("the client is gone".to_owned());
        }

        let (byte, _) = io.next_request().await;
        let mut stream = io.connect(SERVER);
        stream.read_exact(&mut [0; 1_000]).await.unwrap();
        stream.write_u8(byte).await.unwrap();
        io.publish(stream.read_u8().await.map_or("the server is gone".to_owned(), |echo| echo.to_string()));
        std::future::pending().await
    }

    let scope = scope(2, Script::new(|io| Box::pin(main(io)))).requests([5]);
    assert_eq!(endings(scope.clone()), ["5"]);
    assert_eq!(endings(scope.crashes(1)), ["5", "the client is gone", "the server is gone"]);
}
