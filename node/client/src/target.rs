//! The options that name a cluster. Every command that calls a cluster accepts all of them, even if it needs only some.
//!
//! Invariant: if a URL is given, no context file is searched for. So a command acts only on the cluster that was named.

use std::path::{Path, PathBuf};

use clap::{ArgGroup, Args};
use node_setup::failure::Failure;
use node_setup::text;

use node_setup::context::{Context, ContextNode};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Listener {
    Public,
    Officer,
    Ops,
}

/// The display orders of the options that replace a context file. Help lists these once, not with each command.
pub const RARE_OPTIONS: std::ops::RangeInclusive<usize> = 901..=908;

/// The command-line options that select a cluster.
#[derive(Clone, Debug, Default, Args)]
#[command(group = ArgGroup::new("urls").multiple(true).conflicts_with("cluster"))]
pub struct Target {
    /// A context.json or cluster.json; default: found automatically. More ways: rakit --help
    /// | Berkas context.json atau cluster.json; tanpa ini dicari sendiri. Cara lain: rakit --help
    #[arg(long, value_name = "FILE", display_order = 900)]
    cluster: Option<PathBuf>,
    /// URL of a node's ops listener; may be repeated
    /// | URL ops sebuah simpul; boleh berulang
    #[arg(long, value_name = "URL", group = "urls", display_order = 901)]
    ops: Vec<String>,
    /// URL of a node's officer listener; may be repeated
    /// | URL petugas sebuah simpul; boleh berulang
    #[arg(long = "officer", value_name = "URL", group = "urls", display_order = 902)]
    officer_urls: Vec<String>,
    /// URL of a node's public listener; may be repeated
    /// | URL publik sebuah simpul; boleh berulang
    #[arg(long = "public", value_name = "URL", group = "urls", display_order = 903)]
    public_urls: Vec<String>,
    // A hidden legacy flag. It gives the URL of the listener that the command uses, whether public, officer or ops.
    #[arg(long, value_name = "URL", group = "urls", hide = true)]
    endpoint: Vec<String>,
    /// Certificate of the authority to trust (PEM)
    /// | Sertifikat otoritas yang dipercaya (PEM)
    #[arg(long, value_name = "FILE", display_order = 904)]
    ca: Option<PathBuf>,
    /// Client certificate for the ops listener, issued by this cluster's authority (PEM)
    /// | Sertifikat yang ditunjukkan kepada listener ops, dari otoritas klaster ini (PEM)
    #[arg(long, value_name = "FILE", requires = "key", display_order = 905)]
    certificate: Option<PathBuf>,
    /// Key of that certificate (PEM)
    /// | Kunci sertifikat itu (PEM)
    #[arg(long, value_name = "FILE", requires = "certificate", display_order = 906)]
    key: Option<PathBuf>,
    /// Account for the officer listener
    /// | Akun untuk listener petugas
    #[arg(long, value_name = "NAME", display_order = 907)]
    pub username: Option<String>,
    #[arg(
        long,
        value_name = "FILE",
        help = "File with the password; default: RAKIT_PASSWORD, then standard input \
            | Berkas kata sandi; tanpa ini dari RAKIT_PASSWORD, lalu masukan standar",
        display_order = 908
    )]
    pub password_file: Option<PathBuf>,
}

impl Listener {
    const fn flag(self) -> &'static str {
        match self {
            Self::Public => "--public URL",
            Self::Officer => "--officer URL",
            Self::Ops => "--ops URL",
        }
    }

    fn url(self, node: &ContextNode) -> &String {
        match self {
            Self::Public => &node.public,
            Self::Officer => &node.officer,
            Self::Ops => &node.ops,
        }
    }
}

impl Target {
    pub(crate) fn of_context(file: PathBuf) -> Self {
        Self { cluster: Some(file), ..Self::default() }
    }

    /// The nodes' URLs for this kind of listener, and the files needed to connect to them.
    pub(crate) fn context(&self, listener: Listener) -> Result<Context, Failure> {
        let flag = listener.flag();
        let mut context = match self.named_urls(listener) {
            None => Context::find(self.cluster.as_deref(), flag)?,
            Some(urls) => {
                let node = |url: String| ContextNode {
                    id: None,
                    public: url.clone(),
                    officer: url.clone(),
                    ops: url,
                };
                Context { nodes: urls.into_iter().map(node).collect(), ..Context::default() }
            }
        };
        context.nodes.retain(|node| !listener.url(node).is_empty());
        if context.nodes.is_empty() {
            return Err(Failure::usage(text!(
                "perintah ini perlu {flag}, atau --cluster FILE",
                "this command needs {flag}, or --cluster FILE"
            )));
        }
        context.ca = self.ca.clone().or(context.ca);
        if self.certificate.is_some() {
            (context.certificate, context.key) = (self.certificate.clone(), self.key.clone());
        }
        Ok(context)
    }

    /// Returns the URLs for this kind of listener, and the path of the CA certificate to trust.
    pub fn endpoints(&self, listener: Listener) -> Result<(Vec<String>, Option<PathBuf>), Failure> {
        let context = self.context(listener)?;
        Ok((context.nodes.iter().map(|node| listener.url(node).clone()).collect(), context.ca))
    }

    /// The path given with `--ca`.
    pub(crate) fn named_authority(&self) -> Option<&Path> {
        self.ca.as_deref()
    }

    /// Returns the URLs given on the command line for this listener. Operator commands fall back to `RAKIT_OPS`.
    /// Returns `None` if no URL is given for any listener.
    fn named_urls(&self, listener: Listener) -> Option<Vec<String>> {
        let own = match listener {
            Listener::Public => &self.public_urls,
            Listener::Officer => &self.officer_urls,
            Listener::Ops => &self.ops,
        };
        if [&self.ops, &self.officer_urls, &self.public_urls, &self.endpoint]
            .iter()
            .any(|urls| !urls.is_empty())
        {
            return Some(own.iter().chain(&self.endpoint).cloned().collect());
        }
        let listed = std::env::var("RAKIT_OPS")
            .ok()
            .filter(|_| listener == Listener::Ops && self.cluster.is_none())?;
        let urls: Vec<String> =
            listed.split([',', ' ']).filter(|url| !url.is_empty()).map(str::to_owned).collect();
        Some(urls).filter(|urls| !urls.is_empty())
    }
}
