//! The four-letter words.

use super::cases::start;
use super::installed::ZooKeeper;
use quorate_server_fixtures::client::*;
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_wire::zookeeper::Operation;
use std::collections::BTreeSet;

const ALL: &str = "four_letter_words = [\"*\"]";

/// The distinct lines, with every number replaced by `#`, and without the text of the version.
pub(super) fn layout(text: &str) -> Vec<String> {
    let mask = |line: &str| {
        let line = line.split("3.8.0").next().unwrap();
        let words = line.split_inclusive(|c: char| !c.is_ascii_alphanumeric() && c != '.');
        let mask = |word: &str| match word.starts_with(|c: char| c.is_ascii_digit()) {
            true => format!("#{}", word.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '.')),
            false => word.to_owned(),
        };
        words.map(mask).collect::<String>()
    };
    let mut lines: Vec<String> = text.split('\n').map(mask).collect();
    for clients in lines.chunk_by_mut(|a, b| a.starts_with(" /") && b.starts_with(" /")) {
        clients.sort();
    }
    lines.dedup();
    lines
}

#[test]
fn the_words_have_zookeepers_layout() {
    let Some(zookeeper) = ZooKeeper::start() else { return };
    let (cluster, mut ours) = start(ALL);
    let mut theirs = Client::connect(zookeeper.addr());
    ours.ok(exists("/"));
    theirs.ok(exists("/"));
    let ask = |word| [cluster[0].zk_addr(), zookeeper.addr()].map(|addr| four_letters(addr, word).unwrap());
    for word in ["ruok", "isro", "srvr", "stat", "cons"] {
        let [ours, theirs] = ask(word);
        assert_eq!(layout(&ours), layout(&theirs), "{ours}\n{theirs}");
    }
    for (word, separator, least) in [("mntr", '\t', 17), ("conf", '=', 9), ("envi", '=', 4)] {
        let [ours, theirs] = ask(word).map(|text| {
            let keys = text.lines().map(|line| line.split(separator).next().unwrap().to_owned());
            keys.filter(|key| !key.starts_with("quorated.") && !key.starts_with("server."))
                .collect::<BTreeSet<_>>()
        });
        assert!(ours.len() >= least && ours.is_subset(&theirs), "{word}: {ours:?}");
    }
}

#[test]
fn the_words_show_the_state_of_a_cluster() {
    let mut cluster = Cluster::start_with(3, ALL);
    let (leader, follower) = (cluster.leader(), (cluster.leader() + 1) % 3);
    let addrs = [leader, follower].map(|at| cluster[at].zk_addr());
    let mut client = Client::connect(addrs[1]);
    let zxid = client.ok(create("/a", b"", EPHEMERAL)).header.zxid;
    client.ok(Operation::Exists { path: "/a", watch: true });
    let (session, port) = (client.session.session, addrs[1].port());
    let expected = [
        (0, "srvr", "Mode: leader\n".to_owned()),
        (0, "mntr", "zk_synced_followers\t2\n".to_owned()),
        (1, "srvr", format!("Outstanding: 0\nZxid: {zxid:#x}\nMode: follower\nNode count: 5\n")),
        (1, "mntr", "zk_znode_count\t5\nzk_watch_count\t1\nzk_ephemerals_count\t1\n".to_owned()),
        (1, "cons", format!("(queued=0,recved=3,sent=3,sid={session:#x},lop=EXIS,")),
        (1, "conf", format!("clientPort={port}\n")),
        (1, "conf", format!("\nserver.1={}:", cluster[0].peer_addr())),
    ];
    for (at, word, text) in expected {
        wait_until(&format!("{word} to show {text:?}"), || {
            four_letters(addrs[at], word).unwrap().contains(&text)
        });
    }
    (0..3).filter(|at| *at != follower).for_each(|at| cluster[at].kill());
    let ask = |word| four_letters(addrs[1], word).unwrap();
    wait_until("the quorum to be missed", || {
        ask("srvr") == "This ZooKeeper instance is not currently serving requests\n"
    });
    assert_eq!([ask("ruok"), ask("isro")], ["imok", "ro"]);
}

#[test]
fn only_whitelisted_words_are_answered() {
    let (cluster, _) = start("");
    let ask = |word| four_letters(cluster[0].zk_addr(), word).unwrap();
    assert_eq!(ask("ruok\n"), "imok");
    assert_eq!(ask("cons"), "cons is not executed because it is not in the whitelist.\n");
    let (cluster, _) = start("four_letter_words = [\"stmk\"]");
    let ask = |word| four_letters(cluster[0].zk_addr(), word).unwrap();
    assert_eq!(ask("ruok"), "ruok is not executed because it is not in the whitelist.\n");
    assert_eq!(ask("stmk"), "stmk is not executed because quorated does not support it.\n");
}

#[test]
fn a_line_break_in_a_setting_begins_no_line() {
    let (cluster, _) = start("data_dir = \"a\\nserverId=9\"");
    let conf = four_letters(cluster[0].zk_addr(), "conf").unwrap();
    assert!(conf.contains("a\\nserverId=9\n") && !conf.contains("\nserverId=9"), "{conf}");
}
