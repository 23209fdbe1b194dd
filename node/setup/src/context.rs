//! Finds the cluster to connect to when no command-line flag specifies one.
//!
//! A context holds a cluster's addresses and credentials. It is stored in a `context.json`, or in a demo's
//! `cluster.json`. The search order is `RAKIT_CLUSTER`, the user's default context, the node on this machine, and the
//! demo.
//!
//! Invariant: while a demo runs beside another cluster, a command prints on standard error which context it took.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use crate::ca::{Authority, OPERATOR_CERTIFICATE, OPERATOR_KEY};
use crate::durable::{self, Access};
use crate::failure::Failure;
use crate::messages::print_error;
use crate::settings::{self, Settings};
use crate::text;
use api_contract::credentials::operator::{OperatorAccount, OperatorRole};
use serde::{Deserialize, Serialize};

/// Name of the file that `rakit init` writes.
pub const CONTEXT_FILE: &str = "context.json";
/// The folder beside that file with the certificate of its commands.
const OPERATOR_DIRECTORY: &str = "operator";
const FORMAT: u32 = 1;
const VARIABLE: &str = "RAKIT_CLUSTER";
/// Where the package and the container image keep a node's settings.
const NODE_SETTINGS: [&str; 2] = ["/etc/rakit/rakit.toml", "/var/lib/rakit/rakit.toml"];
/// URL of a node's ops listener when the package's systemd units run the node.
const PACKAGED_OPS: &str = "http://127.0.0.1:8083";

/// The file in which the search found the context.
static FOUND: OnceLock<PathBuf> = OnceLock::new();

/// A cluster's addresses and the credentials for it.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Context {
    /// Format version; `None` in a demo's `cluster.json`. If a version is set, the paths in this context are relative
    /// to the context file.
    #[serde(default)]
    pub format: Option<u32>,
    pub ca: Option<PathBuf>,
    /// The operator's client certificate. It is needed for ops listeners that are reached over a network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<PathBuf>,
    /// The account that signs in at the officer listeners.
    #[serde(default)]
    pub admin: ContextAccount,
    pub nodes: Vec<ContextNode>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ContextAccount {
    pub username: Option<String>,
    /// The password in plain text. Only a demo stores it here.
    #[serde(default, skip_serializing)]
    pub password: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_file: Option<PathBuf>,
}

/// The URLs of a node's listeners. An unknown URL is empty.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct ContextNode {
    pub id: Option<u64>,
    pub public: String,
    pub officer: String,
    pub ops: String,
}

fn variable(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}

/// Path of the user's default context: `$XDG_CONFIG_HOME/rakit/context.json`, or else `~/.config/rakit/context.json`.
fn default_path() -> Option<PathBuf> {
    let base = variable("XDG_CONFIG_HOME").filter(|path| path.is_absolute());
    Some(base.or_else(|| Some(variable("HOME")?.join(".config")))?.join("rakit").join(CONTEXT_FILE))
}

impl Context {
    /// Reads the context given with `--cluster`, or else searches for one. If none is found, the error message suggests
    /// the options in `flags`.
    pub fn find(named: Option<&Path>, flags: &str) -> Result<Self, Failure> {
        if let Some(path) = named.map(Path::to_owned).or_else(|| variable(VARIABLE)) {
            return Self::read(&path);
        }
        let default = default_path().and_then(|path| path.canonicalize().ok());
        let demo =
            || demo_directory().ok().map(|path| path.join("cluster.json")).filter(|path| path.exists());
        let found = default.map(|path| (Self::read(&path), path)).or_else(Self::of_this_machine);
        let (context, source) = found.or_else(|| demo().map(|path| (Self::read(&path), path))).ok_or_else(|| {
            Failure::usage(text!(
                "tidak ada klaster yang ditemukan; sebutkan --cluster FILE atau {flags}, atau atur {VARIABLE}",
                "no cluster was found; name --cluster FILE or {flags}, or set {VARIABLE}"
            ))
        })?;
        let hides_demo = demo().is_some_and(|demo| demo != source);
        if FOUND.set(source).is_ok() && hides_demo {
            print_error(&found_note().unwrap_or_default());
        }
        context
    }

    /// Reads a context file, and resolves its relative paths.
    pub fn read(path: &Path) -> Result<Self, Failure> {
        let mut context = Self::read_as_written(path)?;
        if context.format.is_none() {
            return Ok(context);
        }
        let file = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let Self { ca, certificate, key, admin, .. } = &mut context;
        for relative in [ca, certificate, key, &mut admin.password_file].into_iter().flatten() {
            *relative = file.parent().unwrap_or(Path::new("")).join(&*relative);
        }
        Ok(context)
    }

    /// Reads a context file in order to change it.
    pub fn read_as_written(path: &Path) -> Result<Self, Failure> {
        let shown = path.display();
        let bytes = std::fs::read(path).map_err(|error| {
            Failure::usage(text!("{shown}: tidak terbaca: {error}", "{shown}: cannot be read: {error}"))
        })?;
        let wrong = |error: String| {
            Failure::usage(text!(
                "{shown}: bukan context.json atau cluster.json: {error}",
                "{shown}: not a context.json or cluster.json: {error}"
            ))
        };
        // Strip a byte order mark: operators edit this file, some of them with Notepad.
        let bytes = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&bytes);
        let context: Self = serde_json::from_slice(bytes).map_err(|error| wrong(error.to_string()))?;
        match context.format {
            None | Some(FORMAT) => Ok(context),
            Some(format) => Err(wrong(format!("format {format}"))),
        }
    }

    /// Names an operator's certificate in the cluster's `directory`, and issues or renews it. Keeps any other
    /// certificate that the context names.
    pub fn use_operator_certificate(&mut self, directory: &Path) -> Result<(), Failure> {
        let folder = Path::new(OPERATOR_DIRECTORY);
        if *self.certificate.get_or_insert(folder.join(OPERATOR_CERTIFICATE))
            != folder.join(OPERATOR_CERTIFICATE)
        {
            return Ok(());
        }
        self.key = Some(folder.join(OPERATOR_KEY));
        let account = OperatorAccount { name: "operator".to_owned(), role: OperatorRole::Admin };
        Authority::renew_operator(&directory.join("ca"), &account, &directory.join(folder))
    }

    fn of_this_machine() -> Option<(Result<Self, Failure>, PathBuf)> {
        NODE_SETTINGS.into_iter().map(PathBuf::from).find_map(|path| {
            let context = match std::fs::File::open(&path) {
                Ok(_) => settings::load(&path, &[]).map(|settings| Self::of_node(&settings)),
                // Only root and the node's system user can read the settings file. For other users, fall back to the
                // default ops URL.
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    let node = ContextNode { ops: PACKAGED_OPS.to_owned(), ..ContextNode::default() };
                    Ok(Self { nodes: vec![node], ..Self::default() })
                }
                Err(_) => return None,
            };
            Some((context, path))
        })
    }

    /// A context with a single node, built from that node's settings.
    pub fn of_node(Settings { listeners, tls, .. }: &Settings) -> Self {
        let (public, officer, ops) =
            (listeners.public.url.clone(), listeners.officer_url(), listeners.ops.url.clone());
        let own = |path: &PathBuf| ops.starts_with("https:").then(|| path.clone());
        let (certificate, key) = (own(&tls.peer_certificate), own(&tls.peer_key));
        let nodes = vec![ContextNode { id: None, public, officer, ops }];
        Self { ca: Some(tls.ca.clone()), certificate, key, nodes, ..Self::default() }
    }

    /// Writes the context file into a directory, and returns its path.
    pub fn save(self, directory: &Path) -> Result<PathBuf, Failure> {
        let path = directory.join(CONTEXT_FILE);
        let failed = |error: String| Failure::failed(format!("{}: {error}", path.display()));
        let text = serde_json::to_string_pretty(&Self { format: Some(FORMAT), ..self });
        let text = text.map_err(|error| failed(error.to_string()))? + "\n";
        durable::write(&path, text.as_bytes(), Access::Everyone)
            .map_err(|error| failed(error.to_string()))?;
        Ok(path)
    }
}

/// Says which cluster the search has found; `None` if the cluster was named.
pub fn found_note() -> Option<String> {
    let shown = FOUND.get()?.display();
    Some(text!("memakai klaster dari {shown}", "using the cluster of {shown}"))
}

/// Makes `context` the user's default, unless a default exists. Returns whether `context` is the default afterwards.
pub fn make_default(context: &Path) -> bool {
    let Some((link, target)) = default_path().zip(context.canonicalize().ok()) else { return false };
    if let Ok(present) = link.canonicalize() {
        return present == target;
    }
    // A deleted cluster may have left a dangling symlink here. Replace it.
    let cleared =
        link.parent().map_or(Ok(()), durable::create_directory).and_then(|()| durable::remove(&link));
    cleared.and_then(|()| std::os::unix::fs::symlink(target, link)).is_ok()
}

/// Finds the settings of this machine's node: those that `rakit init` wrote next to the context, or else those of the
/// package. Fails if `rakit init` wrote those of several nodes.
pub fn node_settings() -> Result<PathBuf, Failure> {
    let packaged = NODE_SETTINGS.map(PathBuf::from);
    let context = variable(VARIABLE).or_else(default_path).and_then(|path| path.canonicalize().ok());
    let entries = context.as_deref().and_then(Path::parent).and_then(|directory| directory.read_dir().ok());
    let files = entries.into_iter().flatten().flatten().map(|entry| entry.path().join("rakit.toml"));
    let mut files: Vec<PathBuf> = files.filter(|file| file.is_file()).collect();
    files.sort();
    if files.is_empty() {
        files.extend(packaged.iter().find(|path| path.exists()).cloned());
    }
    let shown = |paths: &[PathBuf]| {
        paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
    };
    match files.as_slice() {
        [only] => Ok(only.clone()),
        [] => {
            let shown = shown(&packaged);
            Err(Failure::usage(text!(
                "pengaturan tidak ditemukan di {shown}; sebutkan --config FILE, atau buat dengan `rakit init`",
                "no settings were found at {shown}; name --config FILE, or create them with `rakit init`"
            )))
        }
        several => {
            let shown = shown(several);
            Err(Failure::usage(text!(
                "ada beberapa simpul; pilih satu dengan --config: {shown}",
                "there are several nodes; choose one with --config: {shown}"
            )))
        }
    }
}

/// The demo's default directory: `$XDG_DATA_HOME/rakit/demo`, or else `~/.local/share/rakit/demo`.
pub fn demo_directory() -> Result<PathBuf, Failure> {
    let data = variable("XDG_DATA_HOME")
        .filter(|path| path.is_absolute())
        .or_else(|| variable("HOME").map(|home| home.join(".local/share")));
    data.map(|data| data.join("rakit/demo")).ok_or_else(|| {
        Failure::usage(text!(
            "HOME tidak diketahui; sebutkan direktori dengan --dir",
            "HOME is not known; name a directory with --dir"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOLDEN: &str = r#"{"format":1,"ca":"ca/ca.pem","admin":{"username":"admin","password_file":"sandi"},"nodes":[{"id":1,"public":"http://a:8080","officer":"https://a:8081","ops":"http://127.0.0.1:8083"}]}"#;

    #[test]
    fn context_matches_golden_json_and_resolves_relative_paths() {
        let context: Context = serde_json::from_str(GOLDEN).unwrap();
        assert_eq!(serde_json::to_string(&context).unwrap(), GOLDEN);
        let directory = tempfile::tempdir().unwrap();
        let read = Context::read(&context.save(directory.path()).unwrap()).unwrap();
        assert_eq!(read.ca, Some(directory.path().canonicalize().unwrap().join("ca/ca.pem")));
    }
}
