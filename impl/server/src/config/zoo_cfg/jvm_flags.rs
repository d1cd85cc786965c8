//! Adds the system properties in the JVM flags to those of the file.

use super::access::JAAS_FILE;
use super::{File, begins_with_any, parse_bytes};
use crate::config::FRAME_BYTES;
use crate::config::opt_in::Feature;
use crate::config::properties::Property;
use quorate_auth::jvm;
use tracing::warn;

const MAX_BUFFER: &str = "jute.maxbuffer";

/// The properties that have no prefix `zookeeper.`.
const UNPREFIXED: [&str; 3] = [MAX_BUFFER, "readonlymode.enabled", JAAS_FILE];

/// The prefixes of keys that ZooKeeper reads only from its file.
const FILE_ONLY: &str = "dataDir dataLogDir clientPort secureClientPort tickTime syncLimit maxClientCnxns minSessionTimeout \
                         maxSessionTimeout server. group. weight. dynamicConfigFile peerType quorumListenOnAllIPs \
                         reconfigEnabled standaloneEnabled metricsProvider.";

/// The prefixes of keys for Java's logging and management, and for clients, which share `$JVMFLAGS`.
const UNRELATED: &str = "log. root.logger console. jmx. client.secure clientCnxnSocket sasl.client";

/// The variables with the flags, in the order in which ZooKeeper's script passes them.
pub(super) const VARIABLES: [&str; 2] = ["SERVER_JVMFLAGS", "JVMFLAGS"];

/// Whether a system property is meant for a ZooKeeper server.
pub(super) fn is_for_server(name: &str) -> bool {
    match name.strip_prefix("zookeeper.") {
        Some(key) => !begins_with_any(key, UNRELATED),
        None => UNPREFIXED.contains(&name) || name.starts_with("znode.container."),
    }
}

pub(super) fn for_server(flags: &str) -> Vec<(&str, &str)> {
    jvm::system_properties(flags).into_iter().filter(|(name, _)| is_for_server(name)).collect()
}

impl File {
    /// Even a flag that only restricts needs an opt-in, because it could keep an upgraded server from its peers or clients.
    pub(super) fn add_jvm_flags(&mut self, flags: &str) {
        let properties = server_properties(flags);
        let keys: Vec<&str> = properties.iter().map(|property| property.key.as_str()).collect();
        if !keys.is_empty() {
            self.opt_ins.require(Feature::JvmFlags, &format!("the JVM flags for {}", keys.join(", ")));
        }

        for property in properties {
            // ZooKeeper copies its file over the properties that have its prefix.
            if UNPREFIXED.contains(&property.key.as_str()) || !self.properties.contains_key(&property.key) {
                self.properties.insert(property.key.clone(), property);
            }
        }
    }
}

/// The properties that configure a ZooKeeper server, under their keys in `zoo.cfg`.
fn server_properties(flags: &str) -> Vec<Property> {
    let mut properties = Vec::new();
    for (name, value) in for_server(flags) {
        match name.strip_prefix("zookeeper.") {
            Some(key) if begins_with_any(key, FILE_ONLY) && key != "datadir.autocreate" => {
                warn!("the JVM flags: {name} is ignored; as in ZooKeeper, it belongs in zoo.cfg");
            }
            Some(key) => properties.push(Property::jvm_flag(key, value)),
            None if name == MAX_BUFFER => properties.push(Property::jvm_flag(name, &capped_buffer(value))),
            None => properties.push(Property::jvm_flag(name, value)),
        }
    }
    properties
}

/// Deployments often set a huge buffer to mean no limit.
fn capped_buffer(value: &str) -> String {
    let limit = *FRAME_BYTES.end();
    if parse_bytes(value).is_ok_and(|bytes| bytes > limit) {
        warn!("the JVM flags: {MAX_BUFFER} is {value}, but a request has at most {limit} bytes");
        return limit.to_string();
    }
    value.to_owned()
}
