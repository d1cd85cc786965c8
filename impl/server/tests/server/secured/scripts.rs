//! A server is never more open than ZooKeeper was with the same files and variables.

use super::deployment::{
    JAAS_FLAG, SASL_PROVIDER, append, assert_needs_opt_in, assert_refused, configure, log_in, start,
};
use quorate_server_fixtures::client::{Client, get};
use quorate_server_fixtures::cluster::{Cluster, Server, program};
use quorate_server_fixtures::operator::{assert_fails, quorated, run};
use quorate_skip::require;
use std::fs;
use std::os::unix::fs::symlink;
use std::process::Command;

const REQUIRE: &str = "-Dzookeeper.sessionRequireClientSASLAuth=true";
const CONF: &str = "etc/zookeeper/conf";

fn expand(text: &str) -> String {
    text.replace("BOTH", "JAAS REQUIRE").replace("JAAS", JAAS_FLAG).replace("REQUIRE", REQUIRE)
}

/// A server that is not started, with this file beside its `zoo.cfg`.
fn with_file(name: &str, text: &str) -> Cluster {
    let mut cluster = configure(1, "");
    let server = &mut cluster[0];
    server.args[1] = format!("{CONF}/zoo.cfg");
    server.write(&server.args[1], fs::read(server.dir().join("zoo.cfg")).unwrap());
    server.write(&format!("{CONF}/{name}"), expand(text));
    cluster
}

fn spawn_with_variable(name: &str, value: &str) -> Cluster {
    let mut cluster = configure(1, "");
    let mut command = Command::new(program());
    command.env(name, expand(value));
    cluster[0].spawn_with(command);
    cluster
}

fn admits_strangers(server: &Server) -> bool {
    let error = Client::connect(server.zk_addr()).call(get("/")).error();
    assert!([0, -124].contains(&error), "the error is {error}");
    error == 0
}

fn back_up(server: &Server, args: &str) -> Result<String, String> {
    quorated(server.dir(), &format!("snapshot save {args} --addr {}", server.http_addr()))
}

#[test]
fn plain_assignments_have_the_effect_that_they_have_in_bash() {
    if !require(run("sh", ".".as_ref(), "-c bash").is_ok(), "bash") {
        return;
    }

    for text in [
        "SERVER_JVMFLAGS=\"BOTH\"",
        "export JVMFLAGS='JAAS\n  REQUIRE' # it's required",
        "A=JAAS; B=REQUIRE\nJVMFLAGS=\"${JVMFLAGS:-} $A \\\n ${B}\"\nexport JVMFLAGS",
        "JVMFLAGS=JAAS\nJVMFLAGS+=\\ REQUIRE",
        "if true; then H=1g; fi\nJVMFLAGS=\"-Xmx$H -Xloggc:$(touch ran).log BOTH\"",
        "JVMFLAGS=\"BOTH\"\n[ -d /tmp ] && JVMFLAGS=\"$JVMFLAGS -Xmx1g\"",
        "# JVMFLAGS=\"BOTH\"\nulimit -c 0; touch ran",
        "CLIENT_JVMFLAGS=\"BOTH\"\nJVMFLAGS=-Dcom.sun.management.jmxremote.authenticate=false",
    ] {
        let mut cluster = with_file("java.env", text);
        start(&mut cluster, "");
        let server = &cluster[0];
        assert!(!server.dir().join("ran").exists());

        server.write("print", format!(". {CONF}/java.env; echo $SERVER_JVMFLAGS $JVMFLAGS"));
        let flags = run("bash", server.dir(), "print").unwrap();
        assert_eq!(admits_strangers(server), !flags.contains(REQUIRE), "{text}");
    }
}

#[test]
fn the_flags_apply_from_each_file_and_variable() {
    for name in ["zookeeper-env.sh", "environment", "../../default/zookeeper"] {
        let mut cluster = with_file(name, "JAVA_OPTS=\"BOTH\"\r\n");
        start(&mut cluster, "");
        assert!(!admits_strangers(&cluster[0]), "{name}");
    }
    for name in ["KAFKA_OPTS", "EXTRA_ARGS", "JAVA_TOOL_OPTIONS"] {
        assert!(!admits_strangers(&spawn_with_variable(name, "BOTH")[0]), "{name}");
    }
}

#[test]
fn security_that_cannot_be_followed_is_refused() {
    let doubling = format!("A=-Xa\n{}JVMFLAGS=$A", "A=$A$A\n".repeat(64));
    for (text, reason) in [
        ("if [ -e x ]; then\nJVMFLAGS=\"BOTH\"\nfi", "java.env:2: the security flags in JVMFLAGS depend"),
        ("test -e x && \\\n export JVMFLAGS=\"BOTH\"", "depend on a condition"),
        ("never() { JVMFLAGS=-Dzookeeper.skipACL=yes; }", "depend on a condition"),
        ("JVMFLAGS=$(cat flags)", "computed"),
        ("JVMFLAGS=-Dzookeeper.ssl.keyStore.password=hunter2`id`", "computed"),
        ("JVMFLAGS=@flags", "read from a file"),
        ("JVMFLAGS=\"-Xmx1g", "computed"),
        (&doubling, "computed"),
        (". ./other.sh", "may set security flags"),
        ("OWN_FLAGS=REQUIRE", "java.env:1 mentions zookeeper.sessionRequireClientSASLAuth"),
        ("KAFKA_OPTS=-Dzookeeper.skipACL=yes", "Move it to zoo.cfg"),
    ] {
        assert_refused(&mut with_file("java.env", text)[0], "", reason);
    }

    let overwriting = &mut with_file("java.env", "SERVER_JVMFLAGS=-Xmx1g")[0];
    assert_refused(overwriting, &expand("BOTH"), "$SERVER_JVMFLAGS mentions");
}

#[test]
fn an_edited_launcher_is_refused_until_its_flags_are_given() {
    let mut cluster = with_file("../bin/zookeeper-server-start.sh", "exec java BOTH \"$@\"");
    assert_refused(&mut cluster[0], "", "zookeeper-server-start.sh:1 mentions");

    start(&mut cluster, &expand("BOTH"));
    assert!(!admits_strangers(&cluster[0]));
}

#[test]
fn zookeepers_stock_scripts_are_accepted() {
    let read = |name| fs::read_to_string(format!("/usr/share/zookeeper/bin/{name}"));
    if !require(read("zkServer.sh").is_ok(), "zookeeper") {
        return;
    }

    for name in ["zkServer.sh", "zkEnv.sh"] {
        let cluster = with_file(&format!("../bin/{name}"), &read(name).unwrap());
        quorated(cluster[0].dir(), &format!("--check --zoo-cfg {CONF}/zoo.cfg")).unwrap();
    }
}

#[test]
fn signs_of_authentication_without_users_are_refused() {
    for line in [SASL_PROVIDER, "requireClientAuthScheme=sasl", "java.security.auth.login.config=jaas.conf"] {
        assert_refused(&mut configure(1, line)[0], "", "there are no users");
    }
    for (name, value) in [
        ("ZOO_ENABLE_AUTH", "yes"),
        ("ZOO_CFG_EXTRA", "sessionRequireClientSASLAuth=true"),
        ("ZOOKEEPER_SSL_QUORUM", "true"),
    ] {
        let server = &mut spawn_with_variable(name, value)[0];
        assert_eq!(server.wait_for_exit().code(), Some(2));
        assert!(server.log().contains(name));
    }
}

#[test]
fn a_backup_of_authenticated_data_needs_the_token_and_its_restore_stays_closed() {
    let mut cluster = with_file("java.env", "JVMFLAGS=\"BOTH\"");
    start(&mut cluster, "");
    assert_fails(back_up(&cluster[0], "backup"), "clients must authenticate");

    cluster[0].kill();
    cluster[0].write("token", "0123456789abcdef");
    cluster[0].add_args(&["--admin-token-file", "token"]);
    start(&mut cluster, "");
    back_up(&cluster[0], "backup --token-file token").unwrap();

    cluster[0].wipe();
    quorated(cluster[0].dir(), "snapshot restore backup").unwrap();
    start(&mut cluster, "");
    assert!(!admits_strangers(&cluster[0]));
}

#[test]
fn a_cluster_of_0_1_3_ignores_no_start_script() {
    let mut cluster = configure(1, "");
    start(&mut cluster, "");
    let server = &mut cluster[0];
    server.kill();
    fs::remove_file(server.data_dir().join("strict.toml")).unwrap();

    append(server, SASL_PROVIDER);
    assert_refused(server, "", "there are no users");
    server.write("java.env", ". ./other.sh");
    assert_refused(server, "", "may set security flags");
    server.write("java.env", expand("JVMFLAGS=\"BOTH\""));
    assert_needs_opt_in(server, "", "admin-token,hide-locks,start-scripts");

    // The name `sasl-users` is no longer needed, but may still be on a command line.
    server.add_args(&["--opt-in", "admin-token,hide-locks,start-scripts,sasl-users"]);
    start(&mut cluster, "");
    assert!(!admits_strangers(&cluster[0]));
}

#[test]
fn an_empty_server_is_refused_beside_a_new_cluster_and_beside_none() {
    let mut cluster = configure(3, "");
    append(&cluster[0], SASL_PROVIDER);
    assert_refused(&mut cluster[0], "", "there are no users");

    start(&mut cluster, JAAS_FLAG);
    cluster[0].wipe();
    assert_refused(&mut cluster[0], "", "there are no users");
}

#[test]
fn an_edited_launcher_of_confluent_is_refused() {
    for launcher in ["bin/zookeeper-server-start", "usr/bin/kafka-run-class"] {
        let server = &mut configure(1, "")[0];
        server.args[1] = "etc/kafka/zookeeper.properties".to_owned();
        server.write(&server.args[1], fs::read(server.dir().join("zoo.cfg")).unwrap());
        server.write(launcher, expand("exec java BOTH"));
        assert_refused(server, "", &format!("{launcher}:1 mentions"));
    }
    assert!(admits_strangers(&spawn_with_variable("ZOOKEEPER_CLIENT_PORT_ADDRESS", "127.0.0.1")[0]));
}

#[test]
fn debians_files_apply_however_the_path_is_spelled() {
    let server = &mut with_file("../../default/zookeeper", "JAVA_OPTS=REQUIRE")[0];
    let root = server.dir().to_owned();
    server.write(&format!("{CONF}/environment"), format!("ZOOCFGDIR={}/{CONF}\nJAVA_OPTS=", root.display()));
    fs::rename(root.join(CONF), root.join("example")).unwrap();
    symlink(root.join("example"), root.join(CONF)).unwrap();
    symlink(root.join("example/zoo.cfg"), root.join("linked.cfg")).unwrap();
    server.add_args(&["--jaas-file", root.join("jaas.conf").to_str().unwrap()]);

    for (dir, path) in [
        (CONF, "zoo.cfg"),
        ("etc", "zookeeper/conf/zoo.cfg"),
        ("etc", "../example/zoo.cfg"),
        (".", "linked.cfg"),
    ] {
        let mut command = Command::new("env");
        command.args(["-C", dir, &program()]);
        server.args[1] = path.to_owned();
        server.spawn_with(command);
        assert!(!admits_strangers(server), "{path} in {dir}");
        server.kill();
    }

    server.write("usr/share/zookeeper/bin/zkEnv.sh", "JVMFLAGS=-Dzookeeper.sslQuorum=true");
    assert_refused(server, "", "zkEnv.sh:1 mentions");
}

#[test]
fn a_flag_in_a_launcher_closes_the_admin_port_or_is_named() {
    for is_enabled in [true, false] {
        let flags = format!("JVMFLAGS=\"-Djute.maxbuffer=4096 -Dzookeeper.admin.enableServer={is_enabled}\"");
        let server = &mut with_file("../bin/zkEnv.sh", &flags)[0];
        server.write(&server.args[1], "dataDir=data\nadmin.serverAddress=127.0.0.1\nadmin.serverPort=0");
        assert_eq!(server.start().contains("zookeeper-admin"), is_enabled);
        server.wait_for_log("zkEnv.sh:1 mentions jute.maxbuffer");
    }
}

#[test]
fn a_jaas_file_has_the_same_users_whichever_flag_names_it() {
    let jaas =
        r#"Server { M required user_other="a"; }; Ours { M required user_super="b" user_c="${word}"; };"#;
    for (flags, jvm_flag) in [(&["--jaas-file=jaas.conf"][..], ""), (&[], JAAS_FLAG)] {
        let mut cluster =
            configure(1, "sasl.serverconfig=Ours\nSASLAuthenticationProvider.superPassword=new");
        cluster[0].write("jaas.conf", jaas);
        cluster[0].add_args(flags);
        start(&mut cluster, &format!("-Dword=d {jvm_flag}"));

        let logins = [["other", "a"], ["super", "b"], ["super", "new"], ["c", "d"]];
        let logs_in = |login| log_in(&mut Client::connect(cluster[0].zk_addr()), login).is_some();
        assert_eq!(logins.map(logs_in), [false, false, true, true], "{flags:?}");
    }
}
