//! The page, in Chromium.

use super::{REGISTER, session, start};
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::client::{Client, EPHEMERAL, PERSISTENT, create};
use quorate_skip::require;
use serde_json::{Value, json};
use std::process::Command;

#[test]
fn the_page_shows_the_state_and_markup_stays_text() {
    let ((cluster, mut client), markup) = (start(1, ""), |name: &str| format!("<i id={name}>"));
    let check = json!({"TTL": "1h", "Notes": markup("notes")});
    client.put(
        REGISTER,
        json!({"Name": markup("service"), "ID": markup("instance"), "Tags": [markup("tag")], "Check": check}),
    );
    let id = session(&mut client, json!({"Name": markup("session")}));
    client.put(&format!("kv/%3Ci%20id=key%3E?acquire={id}"), markup("value"));
    let (mut contenders, lock) =
        ([(); 3].map(|()| Client::connect(cluster[0].zk_addr())), format!("/{}", markup("lock")));
    contenders[0].ok(create(&lock, b"", PERSISTENT));
    for (contender, name) in contenders.iter_mut().zip(["a__lock__02", "b__rlock__00", "c__rlock__01"]) {
        contender.ok(create(&format!("{lock}/{name}"), b"", EPHEMERAL));
    }
    let state = |search| {
        serde_json::from_str::<Value>(&cluster[0].get(&format!("/ui/state?search={search}")).unwrap().1)
            .unwrap()
    };
    let (sessions, found) = (&state("zookeeper")["sessions"]["rows"], state("LOCK"));
    let expected = json!({"name": lock, "api": "ZooKeeper", "holders": [sessions[1][0], sessions[2][0]], "waiters": [sessions[0][0]]});
    assert_eq!((&found["locks"]["rows"], &found["keys"]["total"]), (&json!([expected]), &json!(0)));

    let browser = std::env::var("CHROMIUM").unwrap_or("chromium".to_owned());
    if !require(succeeds(&browser, &["--version"]), "chromium") {
        return;
    }
    let flags = "--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update \
                 --disable-sync --user-data-dir=browser --virtual-time-budget=1500 --dump-dom";
    let mut command = Command::new(browser);
    command.args(flags.split(' ')).args(rustix::process::geteuid().is_root().then_some("--no-sandbox"));
    let output = command
        .arg(format!("http://{}/ui", cluster[0].http_addr()))
        .current_dir(cluster[0].dir())
        .output()
        .unwrap();
    let page = String::from_utf8(output.stdout).unwrap();
    for name in ["notes", "service", "instance", "tag", "session", "key", "value", "lock"] {
        assert!(page.contains(&format!("&lt;i id={name}&gt;")), "{name} is missing in {page}");
    }
    assert!(
        !page.contains("<i ") && [">leader<", ">1 critical<", &id].iter().all(|text| page.contains(text)),
        "{page}"
    );
}
