//! A certificate authority.

use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::cluster::Server;
use quorate_server_fixtures::operator::run;
use quorate_skip::require;
use tempfile::TempDir;

const REQUEST: &str = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
pub(crate) const LOOPBACK: &str = "-days 2 -addext subjectAltName=IP:127.0.0.1";

pub(crate) struct Authority(TempDir);

impl Authority {
    pub(crate) fn new(name: &str) -> Option<Authority> {
        require(succeeds("openssl", &["version"]), "openssl").then_some(())?;
        let dir = TempDir::new().unwrap();
        run("openssl", dir.path(), &format!("{REQUEST} -subj /CN={name} -days 30 -keyout ca.key -out ca"))
            .unwrap();
        Some(Authority(dir))
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    pub(crate) fn certificate(&self) -> String {
        self.read("ca")
    }

    /// A key and its certificate.
    pub(crate) fn issue(&self, options: &str) -> [String; 2] {
        let leaf =
            "-subj /CN=leaf -CA ca -CAkey ca.key -addext basicConstraints=CA:FALSE -keyout key -out cert";
        run("openssl", self.0.path(), &format!("{REQUEST} {leaf} {options}")).unwrap();
        [self.read("key"), self.read("cert")]
    }

    /// Writes `ca.pem`, and `own.pem` with a key and its certificate.
    pub(crate) fn equip(&self, server: &Server, options: &str) {
        server.write("own.pem", self.issue(options).concat());
        server.write("ca.pem", self.certificate());
    }
}
