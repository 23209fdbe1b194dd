//! The digest of a form, which an officer, the public and a node can each compute and compare.
//!
//! Promise: SHA-256 over the form as JSON with all keys present, nulls written, keys sorted by byte, no white space and
//! plain integers (`docs/reference/log.md` has test vectors). Two forms have the same digest only if they are equal box
//! by box. The order of the contest's options does not affect the digest. The key of a lone total is present only in
//! a form that has it.

use alloc::string::String;

use sha2::{Digest, Sha256};

use crate::contest::Contest;
use crate::form::{Ballots, Form, People, Turnout};
use crate::ids::FormDigest;

/// SHA-256 of [`canonical_json`].
pub fn form_digest(form: &Form, contest: &Contest) -> FormDigest {
    FormDigest(Sha256::digest(canonical_json(form, contest).as_bytes()).into())
}

/// The form as canonical JSON. If the form has more vote counts than the contest has options, the extra counts are left
/// out. An accepted form has no extra counts.
pub fn canonical_json(form: &Form, contest: &Contest) -> String {
    // This capacity is enough if every count has three digits and every option identifier has nine bytes.
    let mut json = String::with_capacity(16 * form.votes.len() + 512);
    let [registered_total, turnout_total] = form.lone_totals();
    json.push_str("{\"ballots\":");
    optional(&mut json, form.ballots.as_ref(), ballots);
    json.push_str(",\"disabled\":");
    optional(&mut json, form.disabled.as_ref(), people);
    json.push_str(",\"invalid\":");
    optional(&mut json, form.invalid, count);
    json.push_str(",\"registered\":");
    optional(&mut json, form.registered.as_ref(), people);
    lone_total(&mut json, ",\"registered_total\":", registered_total);
    json.push_str(",\"total\":");
    optional(&mut json, form.total, count);
    json.push_str(",\"turnout\":");
    optional(&mut json, form.turnout.as_ref(), turnout);
    lone_total(&mut json, ",\"turnout_total\":", turnout_total);
    json.push_str(",\"valid\":");
    optional(&mut json, form.valid, count);
    json.push_str(",\"votes\":{");
    votes(&mut json, form, contest);
    json.push_str("}}");
    json
}

fn optional<T>(json: &mut String, part: Option<T>, write: impl Fn(&mut String, T)) {
    match part {
        Some(part) => write(json, part),
        None => json.push_str("null"),
    }
}

fn lone_total(json: &mut String, before: &str, total: Option<u32>) {
    if let Some(total) = total {
        json.push_str(before);
        count(json, total);
    }
}

/// Writes a number in decimal. Avoids `core::fmt`, which would cost as much as the hash.
fn count(json: &mut String, number: u32) {
    if number >= 10 {
        count(json, number / 10);
    }
    json.extend(char::from_digit(number % 10, 10));
}

/// Writes a JSON object of counts. Each pair in `members` is a literal prefix, such as `,"male":`, and a count.
fn counts<const N: usize>(json: &mut String, members: [(&str, u32); N]) {
    for (before, number) in members {
        json.push_str(before);
        count(json, number);
    }
    json.push('}');
}

fn people(json: &mut String, people: &People) {
    let People { male, female, total } = *people;
    counts(json, [("{\"female\":", female), (",\"male\":", male), (",\"total\":", total)]);
}

fn ballots(json: &mut String, ballots: &Ballots) {
    let Ballots { received, used, returned, unused } = *ballots;
    counts(
        json,
        [
            ("{\"received\":", received),
            (",\"returned\":", returned),
            (",\"unused\":", unused),
            (",\"used\":", used),
        ],
    );
}

fn turnout(json: &mut String, turnout: &Turnout) {
    json.push_str("{\"dpk\":");
    people(json, &turnout.dpk);
    json.push_str(",\"dpt\":");
    people(json, &turnout.dpt);
    json.push_str(",\"dptb\":");
    people(json, &turnout.dptb);
    json.push_str(",\"total\":");
    people(json, &turnout.total);
    json.push('}');
}

fn votes(json: &mut String, form: &Form, contest: &Contest) {
    let by_id = contest.options.by_id();
    let votes =
        by_id.iter().filter_map(|&position| contest.options.get(position).zip(form.votes.get(position)));
    for (place, (option, &votes)) in votes.enumerate() {
        if place > 0 {
            json.push(',');
        }
        // Identifiers hold no character that JSON escapes (see `DefineContest`).
        json.push('"');
        json.push_str(&option.id);
        json.push_str("\":");
        count(json, votes);
    }
}

#[cfg(test)]
mod tests {
    use super::{canonical_json, form_digest};
    use crate::contest::{Contest, ContestOption};
    use crate::form::Form;
    use crate::ids::hex;
    use crate::tests::fixtures;

    // Checks one of the test vectors in `docs/reference/log.md`, which another program computed.
    fn check(form: &Form, contest: &Contest, json: &str, digest: &str) {
        assert_eq!(canonical_json(form, contest), json);
        assert_eq!(hex(&form_digest(form, contest).0), digest);
    }

    #[test]
    fn whole_form_matches_digest_vector() {
        let json = concat!(
            "{\"ballots\":{\"received\":299,\"returned\":0,\"unused\":46,\"used\":253},",
            "\"disabled\":{\"female\":2,\"male\":1,\"total\":3},\"invalid\":6,",
            "\"registered\":{\"female\":155,\"male\":138,\"total\":293},\"total\":253,",
            "\"turnout\":{\"dpk\":{\"female\":2,\"male\":2,\"total\":4},",
            "\"dpt\":{\"female\":130,\"male\":118,\"total\":248},",
            "\"dptb\":{\"female\":1,\"male\":0,\"total\":1},",
            "\"total\":{\"female\":133,\"male\":120,\"total\":253}},\"valid\":247,",
            "\"votes\":{\"100025\":202,\"100026\":38,\"100027\":7}}",
        );
        let digest = "ab0a929f4f109d65e0e82cc4ec3f6c694797df045a3e708777f8e597d2f45356";
        check(&fixtures::whole_form(), &fixtures::contest(), json, digest);
    }

    #[test]
    fn partial_form_matches_digest_vector() {
        let form = Form {
            votes: [103, 104, 19].into(),
            valid: Some(226),
            invalid: Some(1),
            total: Some(227),
            ..Form::default()
        };
        let json = concat!(
            "{\"ballots\":null,\"disabled\":null,\"invalid\":1,\"registered\":null,\"total\":227,",
            "\"turnout\":null,\"valid\":226,\"votes\":{\"100025\":103,\"100026\":104,\"100027\":19}}",
        );
        let digest = "0cfdf8c706c8d40741f15e68f8a25f5f41a1e0af4b975ec7a387ceac29c0fd85";
        check(&form, &fixtures::contest(), json, digest);
    }

    #[test]
    fn form_with_lone_totals_matches_digest_vector() {
        let form = Form {
            registered_total: Some(280),
            turnout_total: Some(227),
            votes: [103, 104, 19].into(),
            valid: Some(226),
            invalid: Some(1),
            ..Form::default()
        };
        let json = concat!(
            "{\"ballots\":null,\"disabled\":null,\"invalid\":1,\"registered\":null,\"registered_total\":280,",
            "\"total\":null,\"turnout\":null,\"turnout_total\":227,\"valid\":226,",
            "\"votes\":{\"100025\":103,\"100026\":104,\"100027\":19}}",
        );
        let digest = "6d717f6783d60c34bed4faac2f96aa6e322f993f04940b8e24d55f4d3f70a7c1";
        check(&form, &fixtures::contest(), json, digest);
    }

    #[test]
    fn canonical_json_sorts_option_ids_bytewise() {
        let first = fixtures::contest().options[0].clone();
        let options = ["9", "10", "B", "a"].map(|id| ContestOption { id: id.into(), ..first.clone() });
        let contest = Contest { options: options.into(), ..fixtures::contest() };
        let form = Form { votes: [1, 0, 99_999, 4].into(), ..Form::default() };
        let json = concat!(
            "{\"ballots\":null,\"disabled\":null,\"invalid\":null,\"registered\":null,\"total\":null,",
            "\"turnout\":null,\"valid\":null,\"votes\":{\"10\":0,\"9\":1,\"B\":99999,\"a\":4}}",
        );
        let digest = "31d6d053416da2c135941659534cf83366d27912c925718e5bf3f21b47922570";
        check(&form, &contest, json, digest);
    }
}
