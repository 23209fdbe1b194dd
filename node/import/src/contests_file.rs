//! Reads a JSON file of contests, one contest at a time.

use std::fmt;
use std::path::Path;

use node_client::table_file::failure;
use node_setup::failure::Failure;
use node_setup::text;
use serde::de::{DeserializeSeed, Deserializer, Error as _, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use table::EntryLimit;

use super::contests::{EncodeContest, Spool};

/// Reads `{"contests": [...]}` or the bare list.
pub fn read(path: &Path, encode: EncodeContest) -> Result<Spool, Failure> {
    let file = table::Input::open(path).map_err(|fault| failure(path.display(), &fault))?.text();
    let limit = EntryLimit::default();
    let mut reader = ListReader { spool: Spool::new(encode)?, limit: &limit, failure: None };
    let mut json = serde_json::Deserializer::from_reader(limit.watch(file));
    let Err(error) = json.deserialize_any(&mut reader).and_then(|()| json.end()) else {
        return Ok(reader.spool);
    };
    if let Some(fault) = limit.fault() {
        return Err(failure(path.display(), &fault));
    }
    let failure = reader.failure.unwrap_or_else(|| {
        if error.is_data() { Failure::failed(error.to_string()) } else { Failure::usage(error.to_string()) }
    });
    Err(Failure { text: format!("{}: {}", path.display(), failure.text), ..failure })
}

/// Converts each option's ballot number to an integer. Tools that turn a table into JSON write 1 as `1.0` or `"1"`.
fn whole_orders(contest: &mut Value) {
    let options = contest.get_mut("options").and_then(Value::as_array_mut).into_iter().flatten();
    for order in options.filter_map(|option| option.get_mut("order")) {
        let text = order.as_str().map_or_else(|| order.to_string(), str::to_owned);
        if let Ok(number) = text.strip_suffix(".0").unwrap_or(&text).parse::<u32>() {
            *order = number.into();
        }
    }
}

struct ListReader<'l> {
    spool: Spool,
    limit: &'l EntryLimit,
    /// The failure that stopped the parsing. It is stored here because serde's error type cannot carry it.
    failure: Option<Failure>,
}

impl<'de> DeserializeSeed<'de> for &mut ListReader<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de> Visitor<'de> for &mut ListReader<'_> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a list of contests")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(key) = map.next_key::<String>()? {
            if key == "disqualified" {
                self.failure = Some(Failure::failed(text!(
                    "pembatalan tidak dimuat bersama pemilihan; hapus kunci disqualified, lalu pakai `rakit contests disqualify`",
                    "disqualifications are not loaded with contests; remove the key disqualified, then use `rakit contests disqualify`"
                )));
            }
            if key != "contests" {
                return Err(A::Error::unknown_field(&key, &["contests"]));
            }
            map.next_value_seed(&mut *self)?;
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        while let Some(mut contest) = list.next_element::<Value>()? {
            self.limit.reset();
            whole_orders(&mut contest);
            self.spool.push(&contest).map_err(|failure| A::Error::custom(self.failure.insert(failure)))?;
        }
        Ok(())
    }
}
