//! The Indonesian message for each broken rule. A message quotes the form's counts.
//!
//! Invariant: the database stores a broken rule by its number, without text. All text about a rule is built here.

use tally::form::{Form, People};
use tally::rules;

use super::subject::Subject;
use super::text::grouped;

/// The message for a rule that a form breaks.
pub fn message(flag: &rules::Flag, subject: Subject<'_>) -> String {
    let form = subject.form;
    match flag.rule.number() {
        3 => "Ada angka di luar batas kotak formulir.".to_owned(),
        7 => format!(
            "Jumlah suara semua pilihan {} tidak sama dengan suara sah {}.",
            grouped(form.votes_sum()),
            number(form.valid)
        ),
        8 => format!(
            "Suara sah {} ditambah suara tidak sah {} adalah {}, tidak sama dengan jumlah suara {}.",
            number(form.valid),
            number(form.invalid),
            grouped(sum(&[form.valid, form.invalid])),
            number(form.total)
        ),
        9 => format!(
            "Jumlah suara {} tidak sama dengan jumlah pengguna hak pilih {}.",
            number(form.total),
            number(form.voted())
        ),
        10 => format!(
            "Jumlah suara {} tidak sama dengan surat suara digunakan {}.",
            number(form.total),
            number(form.ballots.map(|ballots| ballots.used))
        ),
        11 => turnout_sums(form),
        12 => row_sums(form),
        13 => ballot_sums(form),
        14 => turnout_above_register(form),
        15 => votes_above_ballots(subject),
        // Quote only the form's number of registered voters. The number in the master data may have changed since the
        // form was checked.
        16 => {
            format!("DPT di formulir {} tidak sama dengan DPT di daftar pemilih.", number(form.voter_list()))
        }
        17 => station_too_large(subject),
        18 => "Dua pembacaan formulir ini tidak sama; pembacaan ketiga menentukan.".to_owned(),
        21 => empty_form(form),
        22 => format!("Satu pilihan mendapat semua {} suara.", grouped(form.votes_sum())),
        23 => unusual_turnout(form),
        24 => invalid_or_special(form),
        25 => village_outlier(flag, subject),
        26 => duplicate(flag),
        27 => "Koreksi ini mengubah banyak, atau datang setelah pengesahan; perlu persetujuan orang kedua."
            .to_owned(),
        28 => "Formulir diterima sebelum pukul 13.00 hari pemungutan suara, atau dibaca sebelum hari itu."
            .to_owned(),
        29 => votes_miss_register(flag, subject),
        31 => "Foto formulir menyusul; angkanya sudah diterima.".to_owned(),
        other => format!("Aturan R{other:02} tidak terpenuhi."),
    }
}

/// Maximum number of options listed in one message.
const NAMED_MAX: usize = 5;

fn count(value: u32) -> String {
    grouped(u64::from(value))
}

fn number(value: Option<u32>) -> String {
    value.map_or_else(|| "(kosong)".to_owned(), count)
}

fn sum(counts: &[Option<u32>]) -> u64 {
    counts.iter().flatten().copied().map(u64::from).sum()
}

/// The three counts in a row of the form (men, women, total), each with its Indonesian label.
const fn columns(people: People) -> [(&'static str, u32); 3] {
    [("laki-laki", people.male), ("perempuan", people.female), ("jumlah", people.total)]
}

fn sentence(intro: &str, parts: &[String]) -> String {
    format!("{intro}: {}.", parts.join("; "))
}

fn turnout_sums(form: &Form) -> String {
    let Some(turnout) = form.turnout else { return "Pengguna hak pilih tidak diketahui.".to_owned() };
    let mut parts = Vec::new();
    let rows = columns(turnout.dpt).into_iter().zip(columns(turnout.dptb)).zip(columns(turnout.dpk));
    for ((((column, dpt), (_, dptb)), (_, dpk)), (_, total)) in rows.zip(columns(turnout.total)) {
        let added = sum(&[Some(dpt), Some(dptb), Some(dpk)]);
        if added != u64::from(total) {
            let [dpt, dptb, dpk, total] = [dpt, dptb, dpk, total].map(count);
            parts.push(format!("{column} {dpt} + {dptb} + {dpk} = {}, tertulis {total}", grouped(added)));
        }
    }
    sentence("Pengguna DPT, DPTb, dan DPK tidak menjumlah ke jumlah pengguna hak pilih", &parts)
}

/// The form's rows that have columns for men, women and total: at most six.
fn rows(form: &Form) -> Vec<(&'static str, People)> {
    let mut rows = Vec::new();
    rows.extend(form.registered.map(|people| ("DPT", people)));
    if let Some(turnout) = form.turnout {
        rows.push(("pengguna DPT", turnout.dpt));
        rows.push(("pengguna DPTb", turnout.dptb));
        rows.push(("pengguna DPK", turnout.dpk));
        rows.push(("jumlah pengguna hak pilih", turnout.total));
    }
    rows.extend(form.disabled.map(|people| ("pemilih disabilitas", people)));
    rows
}

fn row_sums(form: &Form) -> String {
    let mut parts = Vec::new();
    for (name, people) in rows(form) {
        let added = sum(&[Some(people.male), Some(people.female)]);
        if added != u64::from(people.total) {
            let [male, female, total] = [people.male, people.female, people.total].map(count);
            parts.push(format!("{name} {male} + {female} = {}, tertulis {total}", grouped(added)));
        }
    }
    sentence("Laki-laki ditambah perempuan tidak sama dengan jumlah", &parts)
}

fn ballot_sums(form: &Form) -> String {
    let Some(ballots) = form.ballots else { return "Surat suara tidak diketahui.".to_owned() };
    let added = sum(&[Some(ballots.used), Some(ballots.returned), Some(ballots.unused)]);
    format!(
        "Surat suara diterima {} tidak sama dengan digunakan {} + dikembalikan {} + tidak digunakan {} = {}.",
        count(ballots.received),
        count(ballots.used),
        count(ballots.returned),
        count(ballots.unused),
        grouped(added)
    )
}

fn turnout_above_register(form: &Form) -> String {
    let Some(turnout) = form.turnout else { return "Pengguna DPT melebihi DPT.".to_owned() };
    let people = form.registered;
    let registered =
        [people.map(|people| people.male), people.map(|people| people.female), form.voter_list()];
    let mut parts = Vec::new();
    for ((column, voted), on_list) in columns(turnout.dpt).into_iter().zip(registered) {
        if let Some(on_list) = on_list.filter(|on_list| voted > *on_list) {
            parts.push(format!("{column} {} dari {}", count(voted), count(on_list)));
        }
    }
    sentence("Pengguna hak pilih dalam DPT melebihi DPT", &parts)
}

fn votes_above_ballots(Subject { form, contest, .. }: Subject<'_>) -> String {
    let total = grouped(form.votes_shown());
    if let Some(ballots) = form.ballots {
        let received = count(ballots.received);
        return format!("Jumlah suara {total} melebihi surat suara diterima {received}.");
    }
    let on_list = form.voter_list().unwrap_or(0);
    let limit = grouped(u64::from(on_list) + contest.spare_ballots(on_list));
    let per_mille = contest.spare_per_mille();
    let percent = format!("{},{}", per_mille / 10, per_mille % 10);
    let percent = percent.trim_end_matches(",0");
    format!("Jumlah suara {total} melebihi DPT beserta cadangan {percent} persen, yaitu {limit}.")
}

/// Quotes no number of the register, which may have changed since the form was checked.
fn votes_miss_register(flag: &rules::Flag, Subject { form, station, .. }: Subject<'_>) -> String {
    let votes = form.votes_shown();
    let words = if flag.severity == rules::Severity::Hold {
        "jauh melebihi"
    } else if station.registered.is_some_and(|voters| votes < u64::from(voters)) {
        "kurang dari 30 persen"
    } else {
        "melebihi"
    };
    format!("Jumlah suara {} {words} DPT di daftar pemilih.", grouped(votes))
}

fn station_too_large(subject: Subject<'_>) -> String {
    let form = subject.form;
    let mut parts = Vec::new();
    if let Some(on_list) = form.voter_list().filter(|on_list| *on_list > 300) {
        parts.push(format!("DPT {} (batas 300)", count(on_list)));
    }
    if form.votes_sum() > 306 {
        parts.push(format!("jumlah suara semua pilihan {} (batas 306)", grouped(form.votes_sum())));
    }
    for (option, votes) in subject.contest.options.iter().zip(&form.votes).filter(|(_, votes)| **votes > 300)
    {
        parts.push(format!("suara {} {} (batas 300)", option.name, count(*votes)));
    }
    sentence("Angka terlalu besar untuk satu TPS", &parts)
}

fn empty_form(form: &Form) -> String {
    let users = form.voted().unwrap_or(0);
    if users > 0 {
        return format!("Jumlah suara {} padahal pengguna hak pilih {}.", number(form.total), count(users));
    }
    "Semua isian formulir adalah 0.".to_owned()
}

fn unusual_turnout(form: &Form) -> String {
    let on_list = form.voter_list().unwrap_or(0);
    let voted = form.voted().unwrap_or(0);
    let words = if voted >= on_list { "tidak kurang dari DPT" } else { "kurang dari 30 persen DPT" };
    format!("Pengguna hak pilih {} {words} {}.", count(voted), count(on_list))
}

fn invalid_or_special(form: &Form) -> String {
    let mut parts = Vec::new();
    if let (Some(invalid), Some(total)) = (form.invalid, form.total)
        && u64::from(invalid) * 10 > u64::from(total)
    {
        parts.push(format!("suara tidak sah {} dari {}", count(invalid), count(total)));
    }
    if let (Some(turnout), Some(on_list)) = (form.turnout, form.voter_list())
        && u64::from(turnout.dpk.total) * 10 > u64::from(on_list)
    {
        parts.push(format!("pengguna DPK {} dengan DPT {}", count(turnout.dpk.total), count(on_list)));
    }
    sentence("Lebih dari 10 persen", &parts)
}

fn village_outlier(flag: &rules::Flag, subject: Subject<'_>) -> String {
    let named = |position: usize| {
        let option = subject.contest.options.get(position)?;
        let votes = subject.form.votes.get(position)?;
        Some(format!("{} {}", option.name, count(*votes)))
    };
    let parts: Vec<String> =
        flag.fields.iter().filter_map(|field| named(field.option_position()?)).take(NAMED_MAX).collect();
    sentence("Bagian suara jauh berbeda dari TPS lain di kelurahan ini", &parts)
}

fn duplicate(flag: &rules::Flag) -> String {
    match flag.severity {
        rules::Severity::Hold => "Foto yang sama sudah dipakai untuk TPS lain.".to_owned(),
        rules::Severity::Note | rules::Severity::Confirm => {
            "Semua angka sama dengan formulir TPS lain di kelurahan ini.".to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use tally::contest::{Contest, ContestOption};
    use tally::form::{Ballots, Turnout};
    use tally::ids::ContestId;
    use tally::region::{RegionCode, StationCode};
    use tally::rules::{Flag, RuleId, Severity};
    use tally::station::{Station, StationKind};

    use super::*;

    fn check(rule: u8, form: &Form, expected: &str) {
        let option = |id: &str, name: &str, order| ContestOption {
            id: id.to_owned(),
            name: name.to_owned(),
            order,
            color: None,
            party: None,
        };
        let contest = Contest {
            id: ContestId::parse("ppwp").expect("an identifier"),
            name: "Presiden".to_owned(),
            kind: "ppwp".to_owned(),
            regions: vec![RegionCode::NATION],
            partial_forms: true,
            photo_required: false,
            reason_required: false,
            poll_day: None,
            options: [option("100025", "Satu", 1), option("100026", "Dua", 2)].into(),
            exemptions: Vec::new(),
            index: 1,
            status: tally::amendment::ContestStatus::default(),
        };
        let station = Station {
            code: StationCode::parse("3175091001087").expect("a code"),
            kind: StationKind::Home,
            name: None,
            registered: Some(250),
            index: 1,
            withdrawal: None,
        };
        let flag = Flag {
            rule: RuleId::new(rule).expect("a rule"),
            severity: Severity::Confirm,
            fields: Vec::new(),
        };
        assert_eq!(message(&flag, Subject { form, contest: &contest, station: &station }), expected);
    }

    fn people(male: u32, female: u32, total: u32) -> People {
        People { male, female, total }
    }

    #[test]
    fn validation_messages_quote_the_form_values() {
        let form = Form {
            registered: Some(people(700, 600, 1_301)),
            turnout: Some(Turnout {
                dpt: people(800, 1, 801),
                dptb: people(1, 1, 2),
                dpk: people(0, 0, 0),
                total: people(801, 3, 803),
            }),
            registered_total: None,
            turnout_total: None,
            ballots: Some(Ballots { received: 310, used: 300, returned: 1, unused: 2 }),
            disabled: Some(people(0, 0, 0)),
            votes: vec![44, 799],
            valid: Some(230),
            invalid: Some(4),
            total: Some(235),
        };
        check(7, &form, "Jumlah suara semua pilihan 843 tidak sama dengan suara sah 230.");
        check(
            8,
            &form,
            "Suara sah 230 ditambah suara tidak sah 4 adalah 234, tidak sama dengan jumlah suara 235.",
        );
        check(9, &form, "Jumlah suara 235 tidak sama dengan jumlah pengguna hak pilih 803.");
        check(10, &form, "Jumlah suara 235 tidak sama dengan surat suara digunakan 300.");
        check(
            11,
            &form,
            "Pengguna DPT, DPTb, dan DPK tidak menjumlah ke jumlah pengguna hak pilih: perempuan 1 + 1 + 0 = 2, tertulis 3.",
        );
        check(
            12,
            &form,
            "Laki-laki ditambah perempuan tidak sama dengan jumlah: DPT 700 + 600 = 1.300, tertulis 1.301; jumlah pengguna hak pilih 801 + 3 = 804, tertulis 803.",
        );
        check(
            13,
            &form,
            "Surat suara diterima 310 tidak sama dengan digunakan 300 + dikembalikan 1 + tidak digunakan 2 = 303.",
        );
        check(14, &form, "Pengguna hak pilih dalam DPT melebihi DPT: laki-laki 800 dari 700.");
        check(15, &form, "Jumlah suara 235 melebihi surat suara diterima 310.");
        check(16, &form, "DPT di formulir 1.301 tidak sama dengan DPT di daftar pemilih.");
        check(
            17,
            &form,
            "Angka terlalu besar untuk satu TPS: DPT 1.301 (batas 300); jumlah suara semua pilihan 843 (batas 306); suara Dua 799 (batas 300).",
        );
        check(21, &form, "Jumlah suara 235 padahal pengguna hak pilih 803.");
        check(21, &Form::default(), "Semua isian formulir adalah 0.");
        let bare = Form { registered: form.registered, total: Some(1_400), ..Form::default() };
        check(15, &bare, "Jumlah suara 1.400 melebihi DPT beserta cadangan 2 persen, yaitu 1.328.");
    }

    #[test]
    fn validation_messages_quote_lone_totals() {
        let form = Form {
            registered_total: Some(310),
            turnout_total: Some(320),
            total: Some(330),
            ..Form::default()
        };
        check(9, &form, "Jumlah suara 330 tidak sama dengan jumlah pengguna hak pilih 320.");
        check(15, &form, "Jumlah suara 330 melebihi DPT beserta cadangan 2 persen, yaitu 317.");
        check(16, &form, "DPT di formulir 310 tidak sama dengan DPT di daftar pemilih.");
        check(17, &form, "Angka terlalu besar untuk satu TPS: DPT 310 (batas 300).");
        check(23, &form, "Pengguna hak pilih 320 tidak kurang dari DPT 310.");
        let turnout = Some(Turnout { dpt: people(160, 160, 320), ..Turnout::default() });
        let form = Form { turnout, turnout_total: None, ..form };
        check(14, &form, "Pengguna hak pilih dalam DPT melebihi DPT: jumlah 320 dari 310.");
    }
}
