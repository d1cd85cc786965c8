//! Every system property in the installed ZooKeeper is used, refused, or ignored on purpose.

use super::deployment::configure;
use quorate_server_fixtures::cluster::Server;
use quorate_server_fixtures::operator::run;
use quorate_skip::require;

/// Prints the string constants of the classes that begin with `zookeeper.`, without that prefix.
const LIST: &str = r"
import re, zipfile
jar = zipfile.ZipFile('/usr/share/java/zookeeper.jar')
code = b''.join(jar.read(name) for name in jar.namelist() if name.endswith('.class'))
texts = {code[found.end():][:found[1][0]] for found in re.finditer(rb'\x01\x00(.)(?=zookeeper\.)', code, re.S)}
print(*(text[10:].decode() for text in texts if re.fullmatch(rb'[\w.]+\w', text)))
";

/// Constants that are no settings of a production server.
const OTHERS: [&str; 4] = ["configuration", "controllerPort", "testingonly.initialZxid", "version"];

/// Further keys, which ZooKeeper reads only from its file.
const FILE_KEYS: &str = "localSessionsEnabled localSessionsUpgradingEnabled observerMasterPort clientPortListenBacklog initLimit \
    connectToLearnerMasterLimit electionAlg quorumListenOnAllIPs peerType syncEnabled autopurge.snapRetainCount oraclePath \
    sslQuorumReloadCertFiles quorum.auth.learner.saslLoginContext quorum.auth.kerberos.servicePrincipal quorum.cnxn.threads.size";

#[test]
fn no_key_of_zookeeper_is_unknown() {
    let scratch = Server::new(0);
    scratch.write("list.py", LIST);
    let listed = run("python3", scratch.dir(), "list.py");
    if !require(listed.is_ok(), "zookeeper and python3") {
        return;
    }

    let keys = listed.unwrap() + " " + FILE_KEYS;
    assert!(keys.contains("skipACL") && keys.split_whitespace().count() > 100, "{keys}");

    let mut unknown = Vec::new();
    for key in keys.split_whitespace().filter(|key| !OTHERS.contains(key)) {
        let server = &mut configure(1, &format!("{key}=true"))[0];
        server.add_args(&["--check"]);
        server.spawn();
        assert!(matches!(server.wait_for_exit().code(), Some(0 | 2)), "{key}");

        if server.log().contains("unknown or unsupported key") {
            unknown.push(key);
        }
    }
    assert!(unknown.is_empty(), "{unknown:?}");
}
