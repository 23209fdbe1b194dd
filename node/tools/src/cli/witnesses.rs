//! `rakit witnesses`: the outside witnesses whose cosignatures the cluster accepts.

use std::time::Duration;

use clap::Subcommand;
use node_client::client::CallError;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_client::target::{Listener, Target};
use node_client::transport::HttpTransport;
use node_setup::failure::Failure;
use node_setup::text;
use node_verify::signed::{ListedWitness, SignedCheckpoint, WITNESSES, witnesses};
use node_verify::site::Site;
use serde_json::json;
use tlog::key::{KeyRole, VerifierKey};

/// Request timeout. A change to the list of witnesses must wait for a Raft majority.
const CALL_MAX: Duration = Duration::from_secs(15);

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// List the witnesses and what each has cosigned
    /// | Menampilkan para saksi dan apa yang sudah mereka tanda tangani
    List(Target),
    /// Register a witness, or replace its key
    /// | Mendaftarkan saksi, atau mengganti kuncinya
    Add {
        /// The line that rakit witness --print-key prints
        /// | Baris yang ditampilkan rakit witness --print-key
        #[arg(id = "witness", value_name = "KEY")]
        key: String,
        #[command(flatten)]
        operator: Operator,
    },
    /// Remove a witness and its cosignature
    /// | Menghapus saksi beserta tanda tangannya
    Remove {
        /// Name of the witness, such as its domain
        /// | Nama saksi, misalnya domainnya
        #[arg(value_name = "NAME")]
        name: String,
        #[command(flatten)]
        operator: Operator,
    },
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::List(target) => list(target, output),
        Verb::Add { key, operator } => add(key.trim(), operator, output),
        Verb::Remove { name, operator } => {
            let client = operator.any(CALL_MAX)?;
            block_on(async { Ok(client.remove_witness(name).await.map_err(CallError::from)?) })?;
            output.answer(&json!({"name": name, "removed": true}), || {
                text!("saksi {name} tidak terdaftar lagi", "the witness {name} is not registered any more")
            });
            Ok(())
        }
    }
}

fn add(key: &str, operator: &Operator, output: &Output) -> Result<(), Failure> {
    let parsed =
        VerifierKey::parse(key).filter(|parsed| parsed.role() == KeyRole::Witness).ok_or_else(|| {
            Failure::usage(text!(
                "bukan kunci saksi; minta seluruh baris NAMA+ID+KUNCI dari rakit witness --print-key",
                "not a witness's key; ask for the whole line NAME+ID+KEY of rakit witness --print-key"
            ))
        })?;
    let (name, client) = (parsed.name(), operator.any(CALL_MAX)?);
    block_on(async { Ok(client.set_witness(name, key).await.map_err(CallError::from)?) })?;
    output.answer(&json!({"name": name, "key": key}), || {
        text!("saksi {name} terdaftar", "the witness {name} is registered")
    });
    Ok(())
}

fn list(target: &Target, output: &Output) -> Result<(), Failure> {
    let (urls, ca) = target.endpoints(Listener::Public)?;
    let site = Site::web(&HttpTransport::new(ca.as_deref())?, &urls, CALL_MAX);
    let listed = block_on(witnesses(&site))?.ok_or_else(|| {
        Failure::precondition(text!(
            "{WITNESSES} tidak ada; ulangi setelah mayoritas menandatangani log",
            "there is no {WITNESSES}; try again once a majority has signed the log"
        ))
    })?;
    let item = |witness: &ListedWitness| {
        let cosigned = witness.cosigned();
        let statement = cosigned.as_ref().map(|cosigned| &cosigned.statement);
        json!({
            "name": witness.name, "key": witness.key, "origin": statement.map(|of| &of.origin),
            "size": statement.map(|of| of.head.size), "time": cosigned.as_ref().map(SignedCheckpoint::time),
        })
    };
    let line = |witness: &ListedWitness| {
        let key = &witness.key;
        match witness.cosigned() {
            Some(cosigned) => {
                let (entries, time) = (cosigned.statement.head.size, cosigned.time());
                text!("{key}: {entries} entri sampai {time}", "{key}: {entries} entries up to {time}")
            }
            None => text!("{key}: belum menandatangani", "{key}: has not cosigned yet"),
        }
    };
    output.answer(&json!({"witnesses": listed.iter().map(item).collect::<Vec<_>>()}), || {
        if listed.is_empty() {
            return text!("belum ada saksi yang terdaftar", "no witness is registered");
        }
        listed.iter().map(line).collect::<Vec<_>>().join("\n")
    });
    Ok(())
}
