//! The settings as the user gives them. Each is both a flag and a key of the TOML file.

use super::java::JavaOptions;
use super::opt_in::Feature;
use super::size;
use crate::system::tls::PeerMode;
use clap::Parser;
use quorate_net::address::Address;
use serde::Deserialize;
use std::path::PathBuf;

/// The flags that configure a server.
#[derive(Parser, Clone, Debug)]
pub(crate) struct CommandLine {
    /// A TOML configuration file
    #[arg(long, value_name = "FILE")]
    pub(super) config: Option<PathBuf>,
    /// A ZooKeeper configuration file
    #[arg(long, value_name = "FILE", conflicts_with = "config")]
    pub(super) zoo_cfg: Option<PathBuf>,
    /// The least severe messages that are logged
    #[arg(long, global = true, value_name = "LEVEL", default_value = "info", ignore_case = true,
        value_parser = ["error", "warn", "info", "debug", "trace"])]
    pub(crate) log_level: String,
    #[command(flatten, next_help_heading = "Settings")]
    pub(super) options: Options,
}

#[derive(clap::Args, Deserialize, Clone, PartialEq, Debug, Default)]
#[serde(deny_unknown_fields)]
pub(super) struct Options {
    /// This server's id among the members [default: the file `myid` in the data directory]
    #[arg(long, value_name = "N")]
    pub(super) id: Option<u64>,
    /// The directory of the log and the snapshots [default: ./quorated-data]
    #[arg(long, value_name = "DIR")]
    pub(super) data_dir: Option<PathBuf>,
    /// The address for ZooKeeper clients [default without a file: 127.0.0.1:2181]
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) zk_addr: Option<Address>,
    /// The address for Consul's API, /ui, /metrics, /healthz and /readyz [default without a file: 127.0.0.1:8500]
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) http_addr: Option<Address>,
    /// The address on which to listen for other servers [default: this server's address among the members]
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) peer_addr: Option<Address>,
    /// A file with the secret that the servers prove to each other; required unless all are on loopback or use TLS
    #[arg(long, value_name = "FILE")]
    pub(super) peer_secret_file: Option<PathBuf>,
    /// Let servers on other addresses than loopback connect without a secret
    #[arg(long)]
    #[serde(default)]
    pub(super) insecure_peers: bool,
    /// With an empty data directory, join the running cluster of the listed members instead of forming a new one
    #[arg(long)]
    #[serde(default)]
    pub(super) join: bool,
    /// Let ZooKeeper's super user change the membership with `reconfig`
    #[arg(long)]
    #[serde(default)]
    pub(super) reconfig: bool,
    /// Without a quorum, serve not even the ZooKeeper clients that accept a read-only connection
    #[arg(long)]
    #[serde(default)]
    pub(super) no_read_only: bool,
    /// Let a voter with an emptied data directory vote again only after `quorated member replace`
    #[arg(long)]
    #[serde(default)]
    pub(super) no_auto_replace: bool,
    /// The name of the cluster, fixed at the first start [default: a partly random id]
    #[arg(long, value_name = "NAME")]
    pub(super) cluster_id: Option<String>,
    /// The stored size at which the cluster refuses growth; 0 for no limit
    ///
    /// It takes effect when this server leads. [default for a new cluster: about a quarter of the leader's memory]
    #[arg(long, value_name = "SIZE", value_parser = size::parse::<u64>)]
    #[serde(default, deserialize_with = "size::deserialize")]
    pub(super) quota_bytes: Option<u64>,
    /// The shortest session timeout [default: 4000]
    #[arg(long, value_name = "MS")]
    pub(super) min_session_timeout_ms: Option<u32>,
    /// The longest session timeout [default: 40000]
    #[arg(long, value_name = "MS")]
    pub(super) max_session_timeout_ms: Option<u32>,
    /// The period of the leader's heartbeats [default: 100]
    #[arg(long, value_name = "MS")]
    pub(super) heartbeat_ms: Option<u32>,
    /// The least wait before a proposal is repeated [default: 250]
    #[arg(long, value_name = "MS")]
    pub(super) resend_ms: Option<u32>,
    /// The least silence of a leader before an election [default: 1000]
    #[arg(long, value_name = "MS")]
    pub(super) election_timeout_ms: Option<u32>,
    /// The longest wait for a slow quorum [default: 10000]
    #[arg(long, value_name = "MS")]
    pub(super) sync_limit_ms: Option<u32>,
    /// The most client connections [default: 0, as many as the limit on open files allows]
    #[arg(long, value_name = "N")]
    pub(super) max_connections: Option<u32>,
    /// The most client connections from one IP address; 0 for no limit [default: 2000]
    #[arg(long, value_name = "N")]
    pub(super) max_connections_per_ip: Option<u32>,
    /// The largest request of a client, like ZooKeeper's jute.maxbuffer [default: 1048575]
    #[arg(long, value_name = "SIZE", value_parser = size::parse::<u32>)]
    #[serde(default, deserialize_with = "size::deserialize")]
    pub(super) max_frame_bytes: Option<u32>,
    /// The most unanswered requests of one client; then the server stops reading from it [default: 4096]
    #[arg(long, value_name = "N")]
    pub(super) max_outstanding: Option<u32>,
    /// The most unanswered requests of all clients; then each client gets one request at a time [default: 65536]
    #[arg(long, value_name = "N")]
    pub(super) max_total_outstanding: Option<u32>,
    /// The most bytes of one client's unanswered requests and unsent replies; then the server stops reading from it [default: 8MiB]
    #[arg(long, value_name = "SIZE", value_parser = size::parse::<u64>)]
    #[serde(default, deserialize_with = "size::deserialize")]
    pub(super) max_buffered_bytes: Option<u64>,
    /// The most bytes of all clients' unanswered requests and unsent replies; then each client gets one request at a time [default: 256MiB]
    #[arg(long, value_name = "SIZE", value_parser = size::parse::<u64>)]
    #[serde(default, deserialize_with = "size::deserialize")]
    pub(super) max_total_buffered_bytes: Option<u64>,
    /// The most bytes of one client's unread watch events; then the client is disconnected [default: 64MiB]
    #[arg(long, value_name = "SIZE", value_parser = size::parse::<u64>)]
    #[serde(default, deserialize_with = "size::deserialize")]
    pub(super) max_event_bytes: Option<u64>,
    /// The time in which a client must send its handshake, or finish a request that it has begun [default: 20000]
    #[arg(long, value_name = "MS")]
    pub(super) frame_timeout_ms: Option<u32>,
    /// The most watches of one connection [default: 1000000]
    #[arg(long, value_name = "N")]
    pub(super) max_watches: Option<u32>,
    /// The super user, to whom no access list applies: the name and the Base64 of the SHA-1 of NAME:PASSWORD
    #[arg(long, value_name = "NAME:DIGEST")]
    pub(super) super_digest: Option<String>,
    /// The four-letter words that are answered; * for all [default: ruok,srvr,mntr,conf,envi,isro]
    #[arg(long, value_name = "WORD,...", value_delimiter = ',')]
    pub(super) four_letter_words: Option<Vec<String>>,
    /// The address for ZooKeeper's /commands [default: none]
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) zk_admin_addr: Option<Address>,
    /// Another path than /commands. Only a `zoo.cfg` can name it.
    #[arg(skip)]
    #[serde(skip)]
    pub(super) commands_path: Option<String>,
    /// The time for which an emptied container node stays [default: 60000]
    #[arg(long, value_name = "MS")]
    pub(super) container_ms: Option<u32>,
    /// The least growth of the log between two snapshots. Recovery holds that log in memory, so a restart needs more than this [default: 8MiB]
    #[arg(long, value_name = "SIZE", value_parser = size::parse::<u64>)]
    #[serde(default, deserialize_with = "size::deserialize")]
    pub(super) snapshot_bytes: Option<u64>,
    /// The log entries kept behind a snapshot, so that a server that lags by fewer needs no snapshot [default: 8192]
    #[arg(long, value_name = "N")]
    pub(super) retained_entries: Option<u32>,
    /// Record syncs, messages and replies in this file, for `quorate validate`
    #[arg(long, value_name = "FILE")]
    pub(super) trace_events: Option<PathBuf>,
    /// The address on which to answer DNS queries for .consul, over UDP and TCP [default: none]
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) dns_addr: Option<Address>,
    /// A file with the token that Consul's clients must send; required unless --http-addr is on loopback
    #[arg(long, value_name = "FILE")]
    pub(super) http_token_file: Option<PathBuf>,
    /// A TOML file of tokens with scopes for Consul's API; reloaded when it changes
    #[arg(long, value_name = "FILE")]
    pub(super) acl_file: Option<PathBuf>,
    /// Serve Consul's API on other addresses than loopback without a token
    #[arg(long)]
    #[serde(default)]
    pub(super) insecure_http: bool,
    /// The most HTTP connections; then the oldest idle one is closed [default: 32768]
    #[arg(long, value_name = "N")]
    pub(super) max_http_connections: Option<u32>,
    /// This server's node in Consul's catalog [default: server-ID]
    #[arg(long, value_name = "NAME")]
    pub(super) node_name: Option<String>,
    /// The address of that node [default: this member's host, or else that of --http-addr]
    #[arg(long, value_name = "HOST")]
    pub(super) advertise_addr: Option<String>,
    /// The datacenter that Consul's clients see [default: dc1]
    #[arg(long, value_name = "NAME")]
    pub(super) datacenter: Option<String>,
    /// The silence after which this server's node is critical, and its Consul sessions end [default: 10000]
    #[arg(long, value_name = "MS")]
    pub(super) server_timeout_ms: Option<u32>,
    /// The shortest TTL of a Consul session [default: 10000]
    #[arg(long, value_name = "MS")]
    pub(super) min_session_ttl_ms: Option<u32>,
    /// The shortest DeregisterCriticalServiceAfter of a check [default: 60000]
    #[arg(long, value_name = "MS")]
    pub(super) min_deregister_ms: Option<u32>,
    /// The address for ZooKeeper clients that use TLS
    #[arg(long, value_name = "HOST:PORT", help_heading = "Security")]
    pub(super) zk_tls_addr: Option<Address>,
    /// The address that serves the same as --http-addr over TLS
    #[arg(long, value_name = "HOST:PORT", help_heading = "Security")]
    pub(super) https_addr: Option<Address>,
    /// The certificate chain for clients, in PEM format
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) tls_cert_file: Option<PathBuf>,
    /// The private key of that certificate
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) tls_key_file: Option<PathBuf>,
    /// Require a certificate of one of these authorities from ZooKeeper clients that use TLS
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) zk_client_ca_file: Option<PathBuf>,
    /// Require a certificate of one of these authorities on --https-addr
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) https_client_ca_file: Option<PathBuf>,
    /// The certificate chain for mutual TLS between servers, in PEM format
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) peer_cert_file: Option<PathBuf>,
    /// The private key of that certificate
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) peer_key_file: Option<PathBuf>,
    /// The authorities of the servers' certificates
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) peer_ca_file: Option<PathBuf>,
    /// The stage of TLS between servers; a running cluster passes through them in order [default: require]
    #[arg(long, value_name = "STAGE", help_heading = "Security")]
    pub(super) peer_tls: Option<PeerMode>,
    /// A DNS name that every server's certificate must have, in place of its host
    #[arg(long, value_name = "NAME", help_heading = "Security")]
    pub(super) peer_tls_name: Option<String>,
    /// The client certificate that health checks show to services
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) check_cert_file: Option<PathBuf>,
    /// The private key of that certificate
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) check_key_file: Option<PathBuf>,
    /// With that certificate, the authorities that checks trust [default: the system's]
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) check_ca_file: Option<PathBuf>,
    /// A file with the token that admin commands must send; without one they work only on loopback
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) admin_token_file: Option<PathBuf>,
    /// A file with the password of PKCS #12 and JKS stores
    ///
    /// Such a store can take the place of each PEM file for clients and peers.
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) store_password_file: Option<PathBuf>,
    /// A JAAS file whose section `Server` has the users for SASL
    #[arg(long, value_name = "FILE", help_heading = "Security")]
    pub(super) jaas_file: Option<PathBuf>,
    /// Serve only ZooKeeper clients with an identity in one of these schemes
    ///
    /// The schemes are sasl, x509, digest and ip. Any client can get an identity in the last two.
    #[arg(long, value_name = "SCHEME,...", value_delimiter = ',', help_heading = "Security")]
    pub(super) require_auth: Option<Vec<String>>,
    /// An identity to which no access list applies; may be repeated
    ///
    /// It has the form sasl:NAME or x509:SUBJECT.
    #[arg(long = "super-user", value_name = "IDENTITY", help_heading = "Security")]
    #[serde(rename = "super_user")]
    pub(super) super_users: Option<Vec<String>>,
    /// Check no access lists in the cluster while this server leads
    #[arg(long, help_heading = "Security")]
    #[serde(default)]
    pub(super) skip_acl: bool,
    /// Apply settings that the cluster's first release ignored; otherwise the server refuses them
    #[arg(long, value_name = "NAME,...", value_delimiter = ',', help_heading = "Security")]
    pub(super) opt_in: Option<Vec<Feature>>,
    #[arg(skip)]
    #[serde(skip)]
    pub(super) java: JavaOptions,
    /// Accept TLS on --zk-addr too
    #[arg(long, help_heading = "Security")]
    #[serde(default)]
    pub(super) zk_port_unification: bool,
    /// The servers of the cluster. Only a file can name them.
    #[arg(skip)]
    #[serde(default, rename = "member")]
    pub(super) members: Vec<MemberOptions>,
}

/// A `[[member]]` table, or a `server.N` line.
#[derive(Deserialize, Clone, PartialEq, Debug)]
#[serde(deny_unknown_fields)]
pub(super) struct MemberOptions {
    pub(super) id: u64,
    pub(super) peer_addr: Address,
    /// The member's address for clients, so that all members can share one file.
    pub(super) zk_addr: Option<Address>,
    /// The member's HTTP address, so that all members can share one file.
    pub(super) http_addr: Option<Address>,
    /// The member's DNS address, so that all members can share one file.
    pub(super) dns_addr: Option<Address>,
    #[serde(default)]
    pub(super) observer: bool,
}

impl Options {
    /// These settings, and those of `file` where one is missing.
    pub(super) fn or(self, file: Options) -> Options {
        Options {
            id: self.id.or(file.id),
            data_dir: self.data_dir.or(file.data_dir),
            zk_addr: self.zk_addr.or(file.zk_addr),
            http_addr: self.http_addr.or(file.http_addr),
            peer_addr: self.peer_addr.or(file.peer_addr),
            peer_secret_file: self.peer_secret_file.or(file.peer_secret_file),
            insecure_peers: self.insecure_peers || file.insecure_peers,
            join: self.join || file.join,
            reconfig: self.reconfig || file.reconfig,
            no_read_only: self.no_read_only || file.no_read_only,
            no_auto_replace: self.no_auto_replace || file.no_auto_replace,
            cluster_id: self.cluster_id.or(file.cluster_id),
            quota_bytes: self.quota_bytes.or(file.quota_bytes),
            min_session_timeout_ms: self.min_session_timeout_ms.or(file.min_session_timeout_ms),
            max_session_timeout_ms: self.max_session_timeout_ms.or(file.max_session_timeout_ms),
            heartbeat_ms: self.heartbeat_ms.or(file.heartbeat_ms),
            resend_ms: self.resend_ms.or(file.resend_ms),
            election_timeout_ms: self.election_timeout_ms.or(file.election_timeout_ms),
            sync_limit_ms: self.sync_limit_ms.or(file.sync_limit_ms),
            max_connections: self.max_connections.or(file.max_connections),
            max_connections_per_ip: self.max_connections_per_ip.or(file.max_connections_per_ip),
            max_frame_bytes: self.max_frame_bytes.or(file.max_frame_bytes),
            max_outstanding: self.max_outstanding.or(file.max_outstanding),
            max_total_outstanding: self.max_total_outstanding.or(file.max_total_outstanding),
            max_buffered_bytes: self.max_buffered_bytes.or(file.max_buffered_bytes),
            max_total_buffered_bytes: self.max_total_buffered_bytes.or(file.max_total_buffered_bytes),
            max_event_bytes: self.max_event_bytes.or(file.max_event_bytes),
            frame_timeout_ms: self.frame_timeout_ms.or(file.frame_timeout_ms),
            max_watches: self.max_watches.or(file.max_watches),
            super_digest: self.super_digest.or(file.super_digest),
            four_letter_words: self.four_letter_words.or(file.four_letter_words),
            zk_admin_addr: self.zk_admin_addr.or(file.zk_admin_addr),
            commands_path: file.commands_path,
            container_ms: self.container_ms.or(file.container_ms),
            snapshot_bytes: self.snapshot_bytes.or(file.snapshot_bytes),
            retained_entries: self.retained_entries.or(file.retained_entries),
            trace_events: self.trace_events.or(file.trace_events),
            dns_addr: self.dns_addr.or(file.dns_addr),
            http_token_file: self.http_token_file.or(file.http_token_file),
            acl_file: self.acl_file.or(file.acl_file),
            insecure_http: self.insecure_http || file.insecure_http,
            max_http_connections: self.max_http_connections.or(file.max_http_connections),
            node_name: self.node_name.or(file.node_name),
            advertise_addr: self.advertise_addr.or(file.advertise_addr),
            datacenter: self.datacenter.or(file.datacenter),
            server_timeout_ms: self.server_timeout_ms.or(file.server_timeout_ms),
            min_session_ttl_ms: self.min_session_ttl_ms.or(file.min_session_ttl_ms),
            min_deregister_ms: self.min_deregister_ms.or(file.min_deregister_ms),
            zk_tls_addr: self.zk_tls_addr.or(file.zk_tls_addr),
            https_addr: self.https_addr.or(file.https_addr),
            tls_cert_file: self.tls_cert_file.or(file.tls_cert_file),
            tls_key_file: self.tls_key_file.or(file.tls_key_file),
            zk_client_ca_file: self.zk_client_ca_file.or(file.zk_client_ca_file),
            https_client_ca_file: self.https_client_ca_file.or(file.https_client_ca_file),
            peer_cert_file: self.peer_cert_file.or(file.peer_cert_file),
            peer_key_file: self.peer_key_file.or(file.peer_key_file),
            peer_ca_file: self.peer_ca_file.or(file.peer_ca_file),
            peer_tls: self.peer_tls.or(file.peer_tls),
            peer_tls_name: self.peer_tls_name.or(file.peer_tls_name),
            check_cert_file: self.check_cert_file.or(file.check_cert_file),
            check_key_file: self.check_key_file.or(file.check_key_file),
            check_ca_file: self.check_ca_file.or(file.check_ca_file),
            admin_token_file: self.admin_token_file.or(file.admin_token_file),
            store_password_file: self.store_password_file.or(file.store_password_file),
            jaas_file: self.jaas_file.or(file.jaas_file),
            require_auth: self.require_auth.or(file.require_auth),
            super_users: self.super_users.or(file.super_users),
            opt_in: self.opt_in.or(file.opt_in),
            skip_acl: self.skip_acl || file.skip_acl,
            java: file.java,
            zk_port_unification: self.zk_port_unification || file.zk_port_unification,
            members: file.members,
        }
    }
}
