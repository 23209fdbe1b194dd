//! Whether phones reach the apps, trust them, and can send photos.

use texts::text;

use super::evidence::{Evidence, Finding, Probe, State};
use crate::conditions::address::{address_fault, host_of, private_address_warning};
use crate::conditions::{Kind, list};
use crate::dto::readiness::Readiness;
use crate::dto::roles::NodeRole;

pub(super) fn address(evidence: &Evidence<'_>) -> Finding {
    let (url, language) = (evidence.newest.officers_url(), evidence.language);
    if let Some(fault) = address_fault(url, language) {
        return (State::Failed, fault);
    }
    let serves_officers =
        |answer: &&Readiness| answer.cluster.own().is_some_and(|own| own.role != NodeRole::Edge);
    let mut others = evidence.answers.iter().filter(serves_officers);
    let differing = others.find(|answer| answer.common_url != evidence.newest.common_url);
    if let Some(fault) = failing_addresses(evidence).filter(|_| evidence.probe == Probe::Trusted) {
        return (State::Warning, fault);
    }
    let is_broken = matches!(evidence.probe, Probe::Failed(_)) || differing.is_some();
    if let Some(warning) = private_address_warning(url, language).filter(|_| !is_broken) {
        return (State::Warning, warning);
    }
    match (&evidence.probe, differing.map(|answer| answer.cluster.node)) {
        (Probe::Failed(cause), _) => (
            State::Failed,
            text!(
                language,
                "aplikasi entri klaster ini tidak menjawab di {url} ({cause}); periksa DNS, firewall, dan proksinya",
                "this cluster's entry app does not answer at {url} ({cause}); check DNS, the firewall and the proxy"
            ),
        ),
        (_, Some(node)) => (
            State::Warning,
            text!(
                language,
                "`tls.common_url` simpul {node} bukan {url}; samakan di semua simpul",
                "`tls.common_url` of node {node} is not {url}; set the same on all nodes"
            ),
        ),
        (Probe::Trusted, None) => {
            (State::Ok, text!(language, "aplikasi entri menjawab di {url}", "the entry app answers at {url}"))
        }
        (Probe::Browser { host }, None) if host_of(host) == host_of(url) => {
            (State::Ok, text!(language, "halaman ini dibuka lewat {url}", "this page came through {url}"))
        }
        (Probe::Untrusted, None) => (
            State::Unchecked,
            text!(
                language,
                "ada server di {url}; perbaiki sertifikatnya dahulu",
                "a server answers at {url}; repair its certificate first"
            ),
        ),
        (Probe::Browser { .. }, None) => (
            State::Unchecked,
            text!(
                language,
                "{url} belum dicoba; buka halaman ini lewat alamat itu",
                "{url} was not tried; open this page there"
            ),
        ),
        (Probe::NotTried, None) => (
            State::Unchecked,
            text!(
                language,
                "{url} belum dicoba; jalankan `rakit ready`",
                "{url} was not tried; run `rakit ready`"
            ),
        ),
    }
}

fn failing_addresses(evidence: &Evidence<'_>) -> Option<String> {
    let failing = evidence.addresses.iter().filter_map(|one| match &one.probe {
        Probe::Failed(cause) => Some(format!("{} ({cause})", one.address)),
        Probe::NotTried | Probe::Browser { .. } | Probe::Trusted | Probe::Untrusted => None,
    });
    let (failing, url) = (failing.collect::<Vec<_>>().join(", "), evidence.newest.officers_url());
    (!failing.is_empty()).then(|| {
        text!(
            evidence.language,
            "{url} tidak menjawab di {failing}; pulihkan mesinnya, atau hapus alamat itu dari DNS",
            "{url} does not answer at {failing}; repair the machine, or remove that address from DNS"
        )
    })
}

pub(super) fn certificate(evidence: &Evidence<'_>) -> Finding {
    let (url, language) = (evidence.newest.officers_url(), evidence.language);
    if let Some(expired) = evidence.of_kinds(State::Failed, &[Kind::CertificateExpired, Kind::NoCertificate])
    {
        return expired;
    }
    // Without a common name, a node presents a certificate of the cluster's own authority.
    let is_own = evidence.newest.common_url.is_none() && evidence.probe != Probe::Trusted;
    if is_own || evidence.probe == Probe::Untrusted {
        let text = text!(
            language,
            "HP tidak memercayai sertifikat {url}, jadi aplikasi tidak terbuka tanpa sinyal; pasang sertifikat publik yang berlaku untuk nama di `tls.common_url` (docs/operating/phones.md)",
            "phones do not trust the certificate of {url}, so the app does not open without a signal; install a valid public certificate for the name in `tls.common_url` (docs/operating/phones.md)"
        );
        return (State::Failed, text);
    }
    evidence.of_kinds(State::Warning, &[Kind::CertificateExpires, Kind::RenewalFails]).unwrap_or_else(|| match evidence.probe {
        Probe::Trusted => (
            State::Ok,
            text!(
                language,
                "berlaku, dan dari otoritas yang dipercaya mesin ini",
                "valid, and of an authority that this machine trusts"
            ),
        ),
        Probe::Browser { .. } => (
            State::Unchecked,
            text!(
                language,
                "buka {url} di HP: tidak boleh ada peringatan",
                "open {url} on a phone: no warning may appear"
            ),
        ),
        Probe::NotTried | Probe::Untrusted | Probe::Failed(_) => (
            State::Unchecked,
            text!(
                language,
                "`rakit ready` memeriksanya bila {url} menjawab; atau buka alamat itu di HP: tidak boleh ada peringatan",
                "`rakit ready` checks it once {url} answers; or open that address on a phone: no warning may appear"
            ),
        ),
    })
}

pub(super) fn scanner(evidence: &Evidence<'_>) -> Finding {
    let language = evidence.language;
    let failed_scan = evidence.answers.iter().find_map(|answer| {
        Some(list::scanner(answer.cluster.node).because(answer.scan_failure.as_ref()?).text(language))
    });
    let scanned = evidence.answers.iter().filter(|answer| answer.scanned).count();
    let finding = evidence
        .of_kinds(State::Failed, &[Kind::NoScanner])
        .or_else(|| failed_scan.map(|text| (State::Failed, text)))
        .or_else(|| evidence.of_kinds(State::Warning, &[Kind::Scanner]))
        .or_else(|| evidence.unasked(|member| member.role != NodeRole::Edge));
    finding.unwrap_or_else(|| match scanned {
        0 => (
            State::Warning,
            text!(
                language,
                "foto dikirim ke `attachments.upload_url`, yang tidak diperiksa; coba kirim satu foto dalam latihan",
                "photos go to `attachments.upload_url`, which was not checked; send one in a rehearsal"
            ),
        ),
        _ => (
            State::Ok,
            text!(
                language,
                "berkas uji diperiksa di setiap simpul yang menerima foto",
                "each node that takes photos has scanned a test file"
            ),
        ),
    })
}
