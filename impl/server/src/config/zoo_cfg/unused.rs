//! The keys of ZooKeeper that have no effect here.

use super::{File, begins_with_any, is_security_switch};
use tracing::{info, warn};

/// The prefixes of keys that are safe to ignore: they tune features that quorated lacks or manages by itself.
const NEEDLESS: [&str; 6] = [
    // Elections and replication.
    "initLimit election cnxTimeout connectToLearnerMasterLimit quorumCnxnTimeoutMs quorum.cnxn. fastleader. leader learner. \
     follower. forward_learner observer multiAddress. standaloneEnabled syncEnabled forceSnapshotSync commitLogCount",
    // Storage.
    "autopurge. snap preAllocSize txnLogSizeLimitInKb forceSync fsync. flushDelay maxBatchSize maxWriteQueuePollTime digest.enabled \
     closeSessionTxn. serializeLastProcessedZxid.",
    // Threads, sockets and caches.
    "serverCnxn nio. netty. commitProcessor. tcpKeepAlive clientTcpKeepAlive clientPortListenBacklog intBufferStartingSizeBytes \
     maxResponseCacheSize maxGetChildrenResponseCacheSize bitHashCacheSize watchManagerName watcherClean maxInProcessingDeadWatchers",
    // Features that are always on, that clients cannot tell from their absence, or that are refused where they are turned on.
    "enforceQuota audit. extendedTypesEnabled enableEagerACLCheck localSessions \
     DigestAuthenticationProvider.enabled DigestAuthenticationProvider.digestAlg",
    // Monitoring.
    "admin. metricsProvider. pathStats. messageTracker. traceFile jmx.",
    // Clients and Kerberos, which is refused where it is turned on.
    "clientCnxnSocket client.secure sasl.client disableAutoWatchReset request.timeout kinit jaasLoginRenew requireKerberosConfig \
     quorum.auth.",
];

/// The prefixes of keys on which an operator may rely, each with what happens instead.
const LACKING: [(&str, &str); 5] = [
    ("letAnySaslUserDoX", "a user has only the rights that access lists name"),
    ("security.auth_to_local", "the names of users are not rewritten"),
    ("connection_throttle_ request_ throttled_op largeRequest", "quorated has its own limits for overload"),
    ("znode.container.", "see --container-ms"),
    ("emulate353TTLNodes", "TTL nodes have the encoding of later releases"),
];

/// The keys that turn on a protection which quorated lacks, each with the remedy.
const PROTECTIONS: [(&str, &str); 4] = [
    (
        "enforceQuota",
        "quorated enforces no quotas on paths. Remove the key, and limit all data with --quota-bytes",
    ),
    ("audit.enable", "quorated has no audit log. Remove the key to run without one"),
    (
        "connection_throttle_tokens",
        "quorated limits the number of connections, but not their rate. Remove the key, and set maxCnxns or maxClientCnxns",
    ),
    (
        "request_throttle_max_requests throttled_op_wait_time largeRequestThreshold",
        "quorated drops no requests under load. Remove the key, and set globalOutstandingLimit or --max-total-buffered-bytes",
    ),
];

/// The reason for refusing a key without which the server would protect less than its configuration asks.
pub(super) fn missing_protection(key: &str, value: &str) -> Option<&'static str> {
    let is_on = value.eq_ignore_ascii_case("true") || value.parse::<i64>().is_ok_and(|limit| limit > 0);
    let (_, remedy) = PROTECTIONS.iter().find(|(keys, _)| is_on && begins_with_any(key, keys))?;
    Some(remedy)
}

impl File {
    /// Warns of each remaining key, except for harmless ones, which share one line.
    pub(super) fn log_unused_keys(&self) {
        let mut needless = Vec::new();
        for (key, property) in &self.properties {
            let location = self.location(property);
            if let Some((_, instead)) = LACKING.iter().find(|(prefixes, _)| begins_with_any(key, prefixes)) {
                warn!("{location}: ignored: {instead}");
            } else if NEEDLESS.iter().any(|prefixes| begins_with_any(key, prefixes))
                || is_security_switch(key)
            {
                // A security switch that remains is off, or it would have been refused.
                needless.push(key.as_str());
            } else {
                warn!("{location}: unknown or unsupported key, ignored");
            }
        }

        if !needless.is_empty() {
            info!("{}: quorated has no use for {}", self.path.display(), needless.join(", "));
        }
    }
}
