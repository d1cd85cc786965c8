//! Collects the JVM flags that the start scripts of ZooKeeper, Kafka and their images would pass to the server.
//!
//! It follows plain assignments. A security setting that is mentioned anywhere else must also be in effect, or the start fails.
//! Any other setting that is mentioned there is applied if it can only narrow what the server does, and is otherwise named in a warning.

use super::access::JAAS_FILE;
use super::shell::{Command, Script, UNKNOWN, Variables};
use super::{File, jvm_flags};
use crate::config::opt_in::Feature;
use crate::config::options::Options;
use crate::system::text;
use anyhow::{Context, Result, ensure};
use quorate_auth::jvm;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The variables that Java, Debian's service and Kafka's scripts read. Later ones take precedence, and ZooKeeper's own follow.
const OTHER_VARIABLES: [&str; 11] = [
    "JAVA_TOOL_OPTIONS",
    "JDK_JAVA_OPTIONS",
    "JAVA_OPTS",
    "KAFKA_HEAP_OPTS",
    "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_GC_LOG_OPTS",
    "KAFKA_JMX_OPTS",
    "KAFKA_LOG4J_OPTS",
    "KAFKA_OPTS",
    "EXTRA_ARGS",
    "_JAVA_OPTIONS",
];

/// The files beside `zoo.cfg` that the scripts source, in their order.
const SOURCED: [&str; 3] = ["environment", "zookeeper-env.sh", "java.env"];

const DEBIAN: &str = "etc/zookeeper/conf";

/// The scripts in `../bin`, into which many guides put the flags. Confluent's have no suffix.
const LAUNCHERS: [&str; 6] = [
    "zkEnv.sh",
    "zkServer.sh",
    "zookeeper-server-start.sh",
    "kafka-run-class.sh",
    "zookeeper-server-start",
    "kafka-run-class",
];

/// The variables that Confluent's image turns into lines of its file, as far as they restrict access.
const CONFLUENT_VARIABLES: [(&str, &str); 12] = [
    ("ZOOKEEPER_SECURE_CLIENT_PORT", "secureClientPort"),
    ("ZOOKEEPER_CLIENT_PORT_ADDRESS", "clientPortAddress"),
    ("ZOOKEEPER_AUTH_PROVIDER_SASL", "authProvider.sasl"),
    ("ZOOKEEPER_AUTH_PROVIDER_X509", "authProvider.x509"),
    ("ZOOKEEPER_SSL_AUTH_PROVIDER", "ssl.authProvider"),
    ("ZOOKEEPER_SSL_ENABLED_PROTOCOLS", "ssl.enabledProtocols"),
    ("ZOOKEEPER_SSL_CIPHER_SUITES", "ssl.ciphersuites"),
    ("ZOOKEEPER_SSL_CRL", "ssl.crl"),
    ("ZOOKEEPER_SSL_OCPS", "ssl.ocsp"),
    ("ZOOKEEPER_SSL_QUORUM", "sslQuorum"),
    ("ZOOKEEPER_SSL_QUORUM_CRL", "ssl.quorum.crl"),
    ("ZOOKEEPER_SSL_QUORUM_OCPS", "ssl.quorum.ocsp"),
];

/// The parts of a key, in lower case, that mark it as a security setting.
const SECURITY_WORDS: [&str; 10] = [
    "auth",
    "sasl",
    "ssl",
    "secure",
    "acl",
    "super",
    "kerberos",
    "unification",
    "audit.enable",
    "enforcequota",
];

/// The defaults of these properties are their most open values, so applying one by mistake admits nobody.
const NARROWING: [&str; 5] = [
    "zookeeper.admin.enableServer",
    "zookeeper.admin.serverAddress",
    "zookeeper.admin.forceHttps",
    AUTOCREATE,
    "zookeeper.db.autocreate",
];

/// ZooKeeper's own script turns this property off if the variable is set.
const AUTOCREATE: &str = "zookeeper.datadir.autocreate";
const AUTOCREATE_VARIABLE: &str = "ZOO_DATADIR_AUTOCREATE_DISABLE";

const REMEDY: &str =
    "quorated does not run scripts. Put the flags into a plain assignment to SERVER_JVMFLAGS in java.env";

impl File {
    /// The JVM flags that ZooKeeper would get.
    pub(super) fn collect_jvm_flags(&mut self, options: &Options) -> Result<String> {
        let environment = environment();
        let direct = join(&environment, &jvm_flags::VARIABLES);
        let scripted = self.follow_scripts(environment, options)?;

        let known = jvm_flags::for_server(&direct);
        let found = jvm_flags::for_server(&scripted);
        if found == known {
            // A JAAS file may refer to the other properties.
            return Ok(format!("{scripted} {direct}"));
        }

        let added = found.iter().filter(|flag| !known.contains(flag));
        let replaced = known.iter().filter(|flag| !found.contains(flag));
        let names: BTreeSet<&str> = added.chain(replaced).map(|(name, _)| *name).collect();
        let setting =
            format!("what start scripts and their variables set for {}", Vec::from_iter(names).join(", "));
        self.opt_ins.require(Feature::StartScripts, &setting);
        Ok(scripted)
    }

    fn follow_scripts(&self, environment: Variables, options: &Options) -> Result<String> {
        let path = absolute(&self.path)?;
        let dir = path.parent().unwrap_or(&path);

        let mut reader = Reader::new(environment, dir);
        for file in sourced_files(&path, dir, Path::new(&reader.variables["ZOOCFGDIR"])) {
            reader.read(&file, Reader::follow)?;
        }
        for folder in launcher_folders(&path, dir) {
            for name in LAUNCHERS {
                reader.read(&folder.join(name), |_, _| Ok(()))?;
            }
        }

        for (variable, key) in CONFLUENT_VARIABLES {
            let is_off = matches!(join(&reader.variables, &[variable]).as_str(), "" | "false");
            ensure!(
                is_off || self.properties.contains_key(key),
                "${variable} is set, but the file lacks {key}: use the file that Confluent's image has generated"
            );
        }

        let mut flags = reader.flags()?;
        if !join(&reader.variables, &[AUTOCREATE_VARIABLE]).is_empty() {
            flags = format!("-D{AUTOCREATE}=false {flags}");
        }
        let in_effect = jvm::system_properties(&flags);
        let mut narrowing = String::new();
        for (name, (value, location)) in &reader.mentions {
            let is_replaced = match name.as_str() {
                JAAS_FILE => options.jaas_file.is_some(),
                _ => self.properties.contains_key(name.trim_start_matches("zookeeper.")),
            };
            if is_replaced || in_effect.contains_key(name.as_str()) {
                continue;
            }

            let problem = format!("{location} mentions {name}, which would not take effect: {REMEDY}");
            ensure!(!is_security(name), problem);
            if NARROWING.contains(&name.as_str()) && !value.is_empty() {
                tracing::info!("{location} mentions {name}={value}, which counts as a JVM flag");
                narrowing += &format!(" -D{name}={value}");
            } else {
                tracing::warn!("{problem}");
            }
        }
        Ok(flags + &narrowing)
    }
}

/// Unlike the working directory, `$PWD` keeps the links through which the user has entered it.
fn absolute(path: &Path) -> std::io::Result<PathBuf> {
    let entered = Path::new(&std::env::var_os("PWD").unwrap_or_default()).join(path);
    std::path::absolute(if is_same_file(&entered, path) { &entered } else { path })
}

fn is_same_file(one: &Path, other: &Path) -> bool {
    one.canonicalize().is_ok_and(|one| other.canonicalize().is_ok_and(|other| one == other))
}

/// The directory below which `folder` holds this file, through whichever links either is reached.
fn root_of(file: &Path, folder: &str) -> Option<PathBuf> {
    let target = file.canonicalize().ok()?;
    [file, &target].into_iter().find_map(|spelling| {
        let installed = Path::new(folder).join(spelling.file_name()?);
        spelling.ancestors().find(|root| is_same_file(&root.join(&installed), file)).map(Path::to_owned)
    })
}

fn launcher_folders(file: &Path, dir: &Path) -> Vec<PathBuf> {
    // These two differ if `dir` is a link.
    let mut folders = vec![dir.join("../bin"), dir.with_file_name("bin")];
    // Confluent's archive has `etc/kafka` beside `bin`, and its packages use `/usr/bin`.
    for (conf, bin) in [(DEBIAN, "usr/share/zookeeper/bin"), ("etc/kafka", "bin"), ("etc/kafka", "usr/bin")] {
        folders.extend(root_of(file, conf).map(|root| root.join(bin)));
    }
    folders
}

fn environment() -> Variables {
    let pairs = std::env::vars_os();
    pairs.map(|(name, value)| (name.display().to_string(), value.display().to_string())).collect()
}

/// `configured` is `$ZOOCFGDIR`, which need not be the directory of `zoo.cfg`.
fn sourced_files(file: &Path, dir: &Path, configured: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    if let Some(root) = root_of(file, DEBIAN) {
        files.extend(SOURCED.map(|name| root.join(DEBIAN).join(name)));
        files.insert(1, root.join("etc/default/zookeeper"));
    }
    files.extend(SOURCED.map(|name| dir.join(name)));
    files.extend(SOURCED.map(|name| configured.join(name)));

    let mut seen = BTreeSet::new();
    files.retain(|file| seen.insert(file.canonicalize().unwrap_or_else(|_| file.clone())));
    files
}

struct Reader {
    variables: Variables,
    /// The server's properties that were seen, each with the literal start of its value, and its location.
    mentions: BTreeMap<String, (String, String)>,
}

impl Reader {
    fn new(environment: Variables, dir: &Path) -> Reader {
        let mut reader = Reader { variables: environment, mentions: BTreeMap::new() };
        for (name, suffix) in [("ZOOCFGDIR", ""), ("ZOOBINDIR", "/../bin"), ("ZOOKEEPER_PREFIX", "/..")] {
            reader.variables.entry(name.to_owned()).or_insert_with(|| format!("{}{suffix}", dir.display()));
        }

        for name in flag_variables() {
            reader.note_mentions(&join(&reader.variables, &[name]), &format!("${name}"));
        }
        // The official image turns this variable into lines of `zoo.cfg`.
        for line in join(&reader.variables, &["ZOO_CFG_EXTRA"]).split_whitespace() {
            reader.note_mentions(&format!("-Dzookeeper.{line}"), "$ZOO_CFG_EXTRA");
        }
        reader
    }

    /// Notes the mentions in a file, if it exists, and passes each command to `visit`.
    fn read(&mut self, path: &Path, visit: fn(&mut Reader, &Command) -> Result<()>) -> Result<()> {
        if !path.is_file() && !path.is_symlink() {
            return Ok(());
        }

        let text = text::read(path)?;
        let mut script = Script::new(&text);
        while let Some(command) = script.next_command(&self.variables) {
            let location = format!("{}:{}", path.display(), command.line);
            let is_for_clients =
                matches!(&command.assignments(&self.variables)[..], [(name, _)] if name == "CLIENT_JVMFLAGS");
            let depends_on_variable =
                command.source.contains(AUTOCREATE) && text.contains(AUTOCREATE_VARIABLE);
            if !is_for_clients && !depends_on_variable && command.program() != "echo" {
                self.note_mentions(command.source, &location);
            }
            visit(self, &command).context(location)?;
        }
        Ok(())
    }

    fn note_mentions(&mut self, text: &str, location: &str) {
        for rest in text.split("-D").skip(1) {
            let name = word(rest, "._");
            if jvm_flags::is_for_server(name) || name == "java.net.preferIPv4Stack" {
                let value = word(rest[name.len()..].trim_start_matches(['=', '"', '\'']), ".:-");
                self.mentions.insert(name.to_owned(), (value.to_owned(), location.to_owned()));
            }
        }
    }

    fn follow(&mut self, command: &Command) -> Result<()> {
        let program = command.program();
        ensure!(!matches!(program, "." | "source" | "eval"), "`{program}` may set security flags: {REMEDY}");

        for (name, value) in command.assignments(&self.variables) {
            let holds_flags = flag_variables().any(|known| known == name);
            if holds_flags {
                require_known(&name, &value)?;
            }

            let current = self.variables.entry(name.clone()).or_default();
            if !command.is_conditional {
                *current = value;
            } else if holds_flags {
                ensure!(
                    security_properties(current) == security_properties(&value),
                    "the security flags in {name} depend on a condition: {REMEDY}"
                );
            } else if *current != value {
                *current = UNKNOWN.to_owned();
            }
        }
        Ok(())
    }

    fn flags(&self) -> Result<String> {
        for name in flag_variables() {
            require_known(name, &join(&self.variables, &[name]))?;
        }

        // Whether a variable reached ZooKeeper depends on the script that started it.
        let others = join(&self.variables, &OTHER_VARIABLES);
        ensure!(
            jvm::system_properties(&others).get("zookeeper.skipACL") != Some(&"yes"),
            "zookeeper.skipACL is in a variable that not every start script reads. Move it to zoo.cfg, or remove it"
        );
        Ok(format!("{others} {}", join(&self.variables, &jvm_flags::VARIABLES)))
    }
}

fn word<'t>(text: &'t str, punctuation: &str) -> &'t str {
    let is_end = |next: char| !next.is_ascii_alphanumeric() && !punctuation.contains(next);
    text.split(is_end).next().unwrap_or_default()
}

fn flag_variables() -> impl Iterator<Item = &'static str> {
    OTHER_VARIABLES.into_iter().chain(jvm_flags::VARIABLES)
}

fn join(variables: &Variables, names: &[&str]) -> String {
    let values: Vec<&str> =
        names.iter().filter_map(|name| variables.get(*name)).map(String::as_str).collect();
    values.join(" ")
}

/// Fails if the flags may hide a setting of the server. A computed heap size or log file does not.
fn require_known(variable: &str, flags: &str) -> Result<()> {
    for flag in flags.split_ascii_whitespace() {
        let is_hidden = match flag.split_once(UNKNOWN) {
            Some((known, _)) if known.starts_with("-D") => {
                !known.contains('=') || !jvm_flags::for_server(known).is_empty()
            }
            Some((known, _)) => known.len() < 2,
            None => false,
        };
        let names_file = flag.starts_with('@') || flag.starts_with("-XX:VMOptionsFile");
        ensure!(
            !is_hidden && !names_file,
            "{variable} has a flag that is computed, or read from a file: {REMEDY}"
        );
    }
    Ok(())
}

fn is_security(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    name == JAAS_FILE
        || (jvm_flags::is_for_server(name) && SECURITY_WORDS.iter().any(|word| lower.contains(word)))
}

fn security_properties(flags: &str) -> BTreeMap<&str, &str> {
    jvm::system_properties(flags).into_iter().filter(|(name, _)| is_security(name)).collect()
}
