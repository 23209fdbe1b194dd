//! Certificates of operators, for the peers' port and for an `ops` listener that is open to a network.
//!
//! Invariant: an operator's certificate names no node and no host, so neither peers nor browsers accept it.

use std::path::Path;

use api_contract::credentials::operator::OperatorAccount;
use rcgen::{ExtendedKeyUsagePurpose, SanType};

use super::{AUTHORITY_CERTIFICATE, Authority, leaf, refuse_existing, save, set_validity};
use crate::durable::{self, Access};
use crate::failure::{Failure, write_error};
use crate::tls::identity::operator_uri;
use crate::tls::validity::now_s;
use crate::{text, tls};

pub const OPERATOR_CERTIFICATE: &str = "operator.pem";
pub const OPERATOR_KEY: &str = "operator-key.pem";

/// The validity of the certificate that `rakit init` and `rakit-deploy` keep, and the rest of it at which they renew.
const KEPT_DAYS: u16 = 820;
const RENEWAL_S: i64 = 365 * 24 * 60 * 60;

impl Authority {
    /// Issues the certificate of an operator into `directory`, unless the one there is valid for
    /// another year. `ca_directory` has the authority.
    pub fn renew_operator(
        ca_directory: &Path,
        account: &OperatorAccount,
        directory: &Path,
    ) -> Result<(), Failure> {
        let (certificate, key) = (directory.join(OPERATOR_CERTIFICATE), directory.join(OPERATOR_KEY));
        let ca = ca_directory.join(AUTHORITY_CERTIFICATE);
        if tls::is_valid_client(&ca, &certificate, &key, now_s() + RENEWAL_S) {
            return Ok(());
        }
        let authority = Self::open(ca_directory)?;
        if key.exists() {
            durable::remove(&key).map_err(|error| write_error(&key, &error))?;
        }
        authority.issue_operator(account, KEPT_DAYS, directory)
    }

    /// Issues an operator's certificate and key into a directory. Refuses to replace a key.
    pub fn issue_operator(
        &self,
        account: &OperatorAccount,
        days: u16,
        directory: &Path,
    ) -> Result<(), Failure> {
        let name = &account.name;
        if !tally::account::username_allowed(name) {
            return Err(Failure::usage(text!(
                "nama \"{name}\" hanya boleh a-z, 0-9, titik, - dan _",
                "name \"{name}\" may only have a-z, 0-9, dots, - and _"
            )));
        }
        refuse_existing(&directory.join(OPERATOR_KEY))?;
        let mut parameters = leaf(&format!("rakit operator {name}"), &[])?;
        let uri = operator_uri(self.cluster, account).try_into()?;
        parameters.subject_alt_names.push(SanType::URI(uri));
        parameters.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        set_validity(&mut parameters, jiff::Span::new().days(days))?;
        self.issue_pair(&parameters, directory, OPERATOR_CERTIFICATE, OPERATOR_KEY)?;
        save(directory, AUTHORITY_CERTIFICATE, self.certificate_pem.as_bytes(), Access::Everyone)
    }
}
