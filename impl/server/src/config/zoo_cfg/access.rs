//! Translates ZooKeeper's settings for authentication and access lists.

use super::{File, parse_java_bool};
use crate::config::access::sasl_users;
use crate::config::opt_in::Feature;
use crate::config::options::Options;
use crate::system::text::Secret;
use anyhow::{Context, Result, bail, ensure};
use tracing::warn;

pub(super) const JAAS_FILE: &str = "java.security.auth.login.config";

impl File {
    pub(super) fn take_access(
        &mut self,
        options: &mut Options,
        flags: &Options,
        jvm_flags: &str,
    ) -> Result<()> {
        options.java.sign_of_sasl = self.sign_of_sasl();
        self.take_providers(options)?;
        self.take_jaas(options, jvm_flags)?;
        self.take_principal_rules(options, flags)?;
        options.require_auth = self.take_required_schemes()?;
        options.super_users = self.take_super_users()?;
        options.java.tolerates_failed_sasl =
            self.take_with("allowSaslFailedClients", parse_java_bool)? == Some(true);

        options.skip_acl = match self.take::<String>("skipACL")?.as_deref() {
            Some("yes") => {
                self.opt_ins.require(Feature::SkipAcl, "skipACL");
                true
            }
            None | Some("no" | "false") => false,
            Some(_) => {
                warn!("skipACL is ignored: as in ZooKeeper, only the value `yes` turns access lists off");
                false
            }
        };
        Ok(())
    }

    fn sign_of_sasl(&self) -> Option<String> {
        let property = self.properties.values().find(|property| match property.key.as_str() {
            "requireClientAuthScheme" => property.value.eq_ignore_ascii_case("sasl"),
            JAAS_FILE | "sasl.serverconfig" | "superUser" | "SASLAuthenticationProvider.superPassword" => {
                !property.value.is_empty()
            }
            _ => property.value.ends_with(".SASLAuthenticationProvider"),
        });
        if let Some(property) = property {
            return Some(self.location(property));
        }

        // Bitnami's image writes a JAAS file if this is set.
        let switch = std::env::var("ZOO_ENABLE_AUTH").ok()?.to_ascii_lowercase();
        matches!(switch.as_str(), "yes" | "true" | "1").then(|| "$ZOO_ENABLE_AUTH".to_owned())
    }

    fn take_providers(&mut self, options: &mut Options) -> Result<()> {
        for key in self.keys_with_prefix("authProvider.") {
            let location = self.location(&self.properties[&key]);
            let Some(class) = self.take::<String>(&key)? else { continue };

            match class.rsplit('.').next() {
                Some("SASLAuthenticationProvider") => options.java.has_sasl_provider = true,
                Some("X509AuthenticationProvider") => options.java.has_x509_provider = true,
                Some("EnsembleAuthenticationProvider") => options.java.ensemble_names = Some(Vec::new()),
                Some("DigestAuthenticationProvider" | "IPAuthenticationProvider") => {}
                _ => bail!(
                    "{location}: quorated cannot load Java classes. Use the scheme sasl, x509, digest or ip"
                ),
            }
        }

        if let Some(names) = self.take::<String>("ensembleAuthName")? {
            options.java.ensemble_names = Some(names.split(',').map(|name| name.trim().to_owned()).collect());
        }
        Ok(())
    }

    fn take_jaas(&mut self, options: &mut Options, jvm_flags: &str) -> Result<()> {
        options.java.jaas_section = self.take("sasl.serverconfig")?;
        options.java.super_password = self.take("SASLAuthenticationProvider.superPassword")?.map(Secret);
        options.java.jvm_flags = Secret(jvm_flags.to_owned());

        // Java does not look for this property in `zoo.cfg`.
        if !self.properties.get(JAAS_FILE).is_some_and(|property| property.is_jvm_flag()) {
            return Ok(());
        }
        let Some(location) = self.take::<String>(JAAS_FILE)? else { return Ok(()) };

        // Java also takes a URL, and a second `=` that excludes its default files.
        let path = location.trim_start_matches('=').trim_start_matches("file:");
        options.java.jaas_file = Some(path.into());
        Ok(())
    }

    /// These keys shorten names such as `user/host@REALM`. They are taken if no user has such a name, and else refused.
    fn take_principal_rules(&mut self, options: &Options, flags: &Options) -> Result<()> {
        for key in ["kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal"] {
            if !self.properties.contains_key(key) {
                continue;
            }

            let users = sasl_users(flags.jaas_file.as_deref(), options)?;
            if !users.is_empty() && !users.keys().any(|name| name.contains(['/', '@'])) {
                self.properties.remove(key);
            }
        }

        if let Some(rules) = self.properties.get("security.auth_to_local") {
            let users = sasl_users(flags.jaas_file.as_deref(), options)?;
            ensure!(
                !users.keys().any(|name| name.contains(['/', '@'])),
                "{}: quorated neither rewrites nor rejects the names of users. Put the short names into the JAAS file",
                self.location(rules)
            );
        }
        Ok(())
    }

    fn take_required_schemes(&mut self) -> Result<Option<Vec<String>>> {
        let is_enforced = self.take_switch("enforce.auth.enabled");
        let schemes = self.take::<String>("enforce.auth.schemes")?;
        let has_ineffective_key = self.take::<String>("requireClientAuthScheme")?.is_some();

        if self.take_switch("sessionRequireClientSASLAuth") {
            return Ok(Some(vec!["sasl".to_owned()]));
        }
        if is_enforced {
            let schemes = schemes.context("enforce.auth.enabled needs enforce.auth.schemes")?;
            return Ok(Some(schemes.split(',').map(|scheme| scheme.trim().to_owned()).collect()));
        }

        if has_ineffective_key {
            warn!(
                "requireClientAuthScheme has no effect, as in ZooKeeper: clients without credentials are served. To refuse \
                 them, set sessionRequireClientSASLAuth=true"
            );
        }
        Ok(None)
    }

    fn take_super_users(&mut self) -> Result<Option<Vec<String>>> {
        let mut keys = self.keys_with_prefix("superUser.");
        keys.push("superUser".to_owned());

        let mut users = Vec::new();
        for key in keys {
            if let Some(name) = self.take::<String>(&key)? {
                users.push(format!("sasl:{name}"));
            }
        }
        if let Some(subject) = self.take::<String>("X509AuthenticationProvider.superUser")? {
            users.push(format!("x509:{subject}"));
        }

        if users.is_empty() {
            return Ok(None);
        }
        self.opt_ins.require(Feature::SuperUsers, "superUser");
        Ok(Some(users))
    }
}
