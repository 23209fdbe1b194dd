//! Certificates of operators, for an `ops` listener that is open to a network.
//!
//! Invariant: an operator's certificate names no node and no host, so neither peers nor browsers accept it.

use std::path::Path;

use api_contract::credentials::operator::OperatorAccount;
use rcgen::{ExtendedKeyUsagePurpose, SanType};

use super::{AUTHORITY_CERTIFICATE, Authority, leaf, refuse_existing, save, set_validity};
use crate::durable::Access;
use crate::failure::Failure;
use crate::text;
use crate::tls::identity::operator_uri;

pub const OPERATOR_CERTIFICATE: &str = "operator.pem";
pub const OPERATOR_KEY: &str = "operator-key.pem";

impl Authority {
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
