//! The settings for the identities of ZooKeeper's clients.

use super::opt_in::{Feature, OptIns};
use super::options::Options;
use crate::access::ZnodePolicy;
use crate::system::text::{self, Secret};
use crate::zookeeper::{Authentication, Users};
use anyhow::{Context, Result, bail, ensure};
use quorate_auth::{jaas, jvm};
use quorate_core::node::Schemes;
use std::path::Path;
use tracing::{info, warn};

pub(super) const NO_KERBEROS: &str =
    "quorated has no Kerberos. Use DigestLoginModule with users in the JAAS file, or client certificates";

pub(super) fn authentication(options: &Options, opt_ins: &mut OptIns) -> Result<Authentication> {
    let users = sasl_users(options.jaas_file.as_deref(), options)?;
    let has_certificates = options.zk_client_ca_file.is_some();

    let mut required = Schemes::default();
    for name in options.require_auth.iter().flatten() {
        let context = || {
            format!("require_auth (enforce.auth.schemes): expected sasl, x509, digest or ip, got {name:?}")
        };
        required = required.with(name).with_context(context)?;
    }
    if required.contains("sasl") && users.is_empty() {
        bail!("clients must use SASL, but there are no users: name a JAAS file with --jaas-file");
    }
    let sign_of_sasl =
        options.jaas_file.as_ref().map(|_| "jaas_file").or(options.java.sign_of_sasl.as_deref());
    if let Some(sign) = sign_of_sasl
        && users.is_empty()
    {
        bail!(
            "{sign} asks for SASL, but there are no users. Were ZooKeeper's JVM flags left behind? Put them into \
             SERVER_JVMFLAGS, name a JAAS file with --jaas-file, or remove the setting"
        );
    }
    if required.contains("x509") && !has_certificates {
        bail!(
            "clients must have a certificate, but no port asks for one: set zk_client_ca_file (ssl.trustStore.location)"
        );
    }

    let super_users = options.super_users.clone().unwrap_or_default();
    let is_valid = |user: &String| user.starts_with("sasl:") || user.starts_with("x509:");
    ensure!(super_users.iter().all(is_valid), "super_user must have the form sasl:NAME or x509:SUBJECT");

    if options.skip_acl {
        warn!(
            "skip_acl (skipACL) is set: no access list is checked, so every client may read and change every node"
        );
    }

    // With this identity, the scheme `auth` also admits all other clients that have the same subject.
    let names_x509 = options.java.has_x509_provider || required.contains("x509");
    if has_certificates && !names_x509 {
        opt_ins.require(
            Feature::X509,
            "zk_client_ca_file (ssl.trustStore.location), for the identities of clients",
        );
    }

    Ok(Authentication {
        has_sasl: options.java.has_sasl_provider || !users.is_empty(),
        has_x509: names_x509 || has_certificates,
        ensemble_names: options.java.ensemble_names.clone(),
        users,
        super_users,
        required,
        tolerates_failed_sasl: options.java.tolerates_failed_sasl,
    })
}

/// `has_plain_port` says whether ZooKeeper clients can connect without TLS.
pub(super) fn znode_policy(options: &Options, has_plain_port: bool, granted: &[Feature]) -> ZnodePolicy {
    let needs_certificate =
        options.zk_client_ca_file.is_some() && !options.java.client_tls.is_certificate_optional;
    let has_open_port = has_plain_port || (options.zk_tls_addr.is_some() && !needs_certificate);

    ZnodePolicy {
        has_opted_in: granted.contains(&Feature::UiZnodes),
        serves_anonymous_clients: has_open_port && options.require_auth.as_ref().is_none_or(Vec::is_empty),
        is_new_cluster: false,
        hides_locks: false,
    }
}

/// The `user_NAME` options in `jaas_file`, or else in the file that the JVM flags name. As in ZooKeeper, their login
/// module does not matter.
pub(super) fn sasl_users(jaas_file: Option<&Path>, options: &Options) -> Result<Users> {
    let java = &options.java;
    let Some(path) = jaas_file.or(java.jaas_file.as_deref()) else { return Ok(Users::new()) };
    let file = path.display();
    let text = text::read(path).context("jaas_file (java.security.auth.login.config)")?;
    let section = java.jaas_section.as_deref().unwrap_or("Server");
    let properties = jvm::system_properties(&java.jvm_flags.0);
    let modules = jaas::section(&text, section, &properties).with_context(|| file.to_string())?;

    let mut users = Users::new();
    for module in modules {
        ensure!(!module.class.ends_with("Krb5LoginModule"), "{file}: {NO_KERBEROS}");
        for (option, password) in module.options {
            if let Some(user) = option.strip_prefix("user_") {
                users.insert(user.to_owned(), Secret(password));
            }
        }
    }

    if java.jaas_section.is_some() {
        info!("{file}: only the users of the section {section} can log in (sasl.serverconfig)");
    }
    if let (Some(password), Some(listed)) = (&java.super_password, users.get_mut("super")) {
        info!("{file}: superPassword replaces the password of the user `super`");
        *listed = password.clone();
    }
    if users.is_empty() {
        warn!(
            "{file}: no client can use SASL, because the section {section} is missing or has no user_NAME option"
        );
    }
    Ok(users)
}
