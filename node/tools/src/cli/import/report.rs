//! Reports the result of an import: its summary, the refused rows and the exit code.
//!
//! Invariant: once an import has begun to store data, it prints its summary even if it fails.

use api_loading::Change;
use node_client::output::Output;
use node_import::rejects::Rejects;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde::Serialize;
use serde_json::{Value, json};

use super::sentences;

/// The terminal shows at most this many refused rows and this many changes.
const SHOWN_MAX: usize = 20;

pub(in crate::cli) struct Report {
    pub(super) summary: Value,
    pub(super) changes: Vec<Change>,
    pub(super) dry_run: bool,
    /// Whether invalid rows stopped the import, so that nothing was stored.
    pub(super) blocked: bool,
}

impl Report {
    pub(in crate::cli) fn of(summary: &impl Serialize, changes: Vec<Change>, dry_run: bool) -> Self {
        Self { summary: json!(summary), changes, dry_run, blocked: false }
    }

    pub(super) fn blocked(rejects: &Rejects) -> Self {
        Self { blocked: true, ..Self::of(&json!({ "refused": rejects.count() }), Vec::new(), false) }
    }

    /// Prints the summary without a list of refused rows. Use it for imports that never refuse single rows.
    pub(in crate::cli) fn print(&self, output: &Output) {
        self.print_with(output, &[]);
    }

    fn print_with(&self, output: &Output, more: &[(&str, Value)]) {
        let mut value = self.summary.clone();
        if let Some(object) = value.as_object_mut() {
            object.extend(self.dry_run.then(|| ("dry_run".to_owned(), json!(true))));
            object.extend((!self.changes.is_empty()).then(|| ("changes".to_owned(), json!(self.changes))));
            let notes = Some(output.notes()).filter(|notes| !notes.is_empty());
            object.extend(notes.map(|notes| ("notes".to_owned(), json!(notes))));
            object.extend(more.iter().map(|(name, value)| ((*name).to_owned(), value.clone())));
        }
        output.answer(&value, || {
            let mut lines = sentences::describe(&self.summary);
            for Change { key, column, stored, new } in self.changes.iter().take(SHOWN_MAX) {
                lines.push(format!("{key} {column}: {stored:?} -> {new:?}"));
            }
            if self.changes.len() > SHOWN_MAX {
                lines.push(text!("perubahan lain: lihat --json", "more changes: see --json"));
            }
            if self.dry_run {
                lines.push(text!("uji coba: tidak ada yang disimpan", "dry run: nothing was stored"));
            }
            lines.join("\n")
        });
    }

    /// Prints the summary and the refused rows. Fails if `result` is an error or if a row was refused.
    pub(super) fn conclude(
        &self,
        name: &str,
        rejects: Rejects,
        result: Result<(), Failure>,
        output: &Output,
    ) -> Result<(), Failure> {
        let count = rejects.count();
        let (listed, file) = rejects.finish()?;
        if output.json() || !self.blocked {
            self.print_with(output, &[("rejects", json!(listed)), ("rejects_file", json!(file))]);
        }
        for reject in listed.iter().filter(|reject| !reject.is_repeat).take(SHOWN_MAX) {
            print_error(&format!("{name}: {}", reject.message));
        }
        let place = file.map(|file| {
            let shown = file.display();
            text!("; semuanya ada di {shown}", "; all of them are in {shown}")
        });
        let place = place.unwrap_or_default();
        match count {
            0 => result,
            _ if self.blocked => Err(Failure::usage(text!(
                "baris yang salah: {count}{place}. Tidak ada yang disimpan: perbaiki berkasnya, atau muat baris lainnya dengan --partial",
                "wrong rows: {count}{place}. Nothing was stored: correct the file, or load its other rows with --partial"
            ))),
            _ => result.and(Err(Failure::failed(text!(
                "baris yang ditolak: {count}{place}",
                "refused rows: {count}{place}"
            )))),
        }
    }
}
