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
    // Features that are always on, or that clients cannot tell from their absence.
    "extendedTypesEnabled enableEagerACLCheck localSessions \
     DigestAuthenticationProvider.enabled DigestAuthenticationProvider.digestAlg",
    // Monitoring.
    "admin. metricsProvider. pathStats. messageTracker. traceFile jmx.",
    // Clients and Kerberos, which is refused where it is turned on.
    "clientCnxnSocket client.secure sasl.client disableAutoWatchReset request.timeout kinit jaasLoginRenew requireKerberosConfig \
     quorum.auth.",
];

/// The prefixes of keys on which an operator may rely, each with what happens instead.
const LACKING: [(&str, &str); 9] = [
    ("enforceQuota", "the quotas of paths limit nothing; see --quota-bytes"),
    ("audit.", "there is no audit log"),
    ("ensembleAuthName", "a client cannot verify the ensemble's name"),
    ("letAnySaslUserDoX", "a user has only the rights that access lists name"),
    ("security.auth_to_local", "the names of users are not rewritten"),
    ("connection_throttle_ request_ throttled_op largeRequest", "quorated has its own limits for overload"),
    ("znode.container.", "see --container-ms"),
    ("emulate353TTLNodes", "TTL nodes have the encoding of later releases"),
    ("db.autocreate datadir.autocreate", "an empty data directory is initialised"),
];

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
