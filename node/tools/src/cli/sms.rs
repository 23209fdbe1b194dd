//! `rakit sms`: passes officers' SMS to the cluster, and answers them.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use clap::{ArgGroup, Args};
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::password;
use node_client::target::{Listener, Target};
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::shutdown::{Signals, survive_hangups};
use node_setup::stderr;
use node_sms::engine::{Engine, Event};
use node_sms::listener::Listener as PostListener;
use node_sms::nodes::Nodes;
use node_sms::send_url::SendOptions;
use serde_json::json;

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("source").args(["gammu", "listen"]).required(true).multiple(true)))]
#[command(mut_arg("username", |arg| arg.required(true).help("The gateway's own account | Akun milik gerbang")))]
#[command(mut_arg("password_file", |arg| arg.required(true).help(
    "File with the password of the gateway's account | Berkas berisi kata sandi akun gerbang"
)))]
#[command(mut_arg("ca", |arg| arg.help(
    "Certificates of the authorities to trust (PEM); default: those of the system \
    | Sertifikat otoritas yang dipercaya (PEM); tanpa ini otoritas sistem"
)))]
pub struct Arguments {
    /// Directory of the gateway's journal; created if missing
    /// | Direktori jurnal gerbang; dibuat bila belum ada
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Directory with the inbox/ and outbox/ of gammu-smsd
    /// | Direktori berisi inbox/ dan outbox/ milik gammu-smsd
    #[arg(long, value_name = "SPOOL")]
    gammu: Option<PathBuf>,
    /// Address for the HTTP posts of an SMS provider, such as 127.0.0.1:8070
    /// | Alamat untuk kiriman HTTP dari penyedia SMS, misalnya 127.0.0.1:8070
    #[arg(long, value_name = "ADDRESS", requires = "token_file")]
    listen: Option<SocketAddr>,
    /// File with the token that each post must have
    /// | Berkas berisi token yang wajib ada di tiap kiriman
    #[arg(long, value_name = "FILE", requires = "listen")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    send: SendOptions,
    /// Messages of one sender in 10 minutes; further ones wait
    /// | Jumlah pesan satu pengirim dalam 10 menit; selebihnya menunggu
    #[arg(long, value_name = "N", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    rate: u32,
    #[command(flatten)]
    target: Target,
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let target = &arguments.target;
    let password = password::read(target.password_file.as_deref(), None)?;
    let (urls, ca) = target.endpoints(Listener::Officer)?;
    let username = target.username.as_deref().unwrap_or_default();
    let nodes = Arc::new(Nodes::new(&urls, ca.as_deref(), username, password)?);
    let send_url = arguments.send.parse()?;
    let listener = arguments.listen.zip(arguments.token_file.as_deref());
    let listener =
        listener.map(|(address, token_file)| PostListener::bind(address, token_file)).transpose()?;
    stderr::start_queue(|lines| print_error(&format!("dropped lines={lines} cause=slow-stderr")))?;
    let rate = usize::try_from(arguments.rate).unwrap_or(usize::MAX);
    block_on(async {
        let mut signals = Signals::listen()?;
        survive_hangups(&tokio::runtime::Handle::current())?;
        let engine =
            Engine::open(&arguments.dir, arguments.gammu.as_deref(), rate, Arc::clone(&nodes), send_url)?;
        tokio::select! {
            _ = signals.next() => return Ok(()),
            checked = Box::pin(nodes.check()) => checked?,
        }
        let (events, address) = (engine.events(), listener.as_ref().and_then(PostListener::address));
        let engine = tokio::task::spawn_blocking(|| engine.run());
        output.line(&json!({"ready": true, "listen": address}), || {
            address.map_or_else(|| "ready".to_owned(), |address| format!("ready {address}"))
        });
        let serving = async {
            let Some(listener) = listener else {
                events.closed().await;
                return Ok(());
            };
            listener.serve(events.clone()).await
        };
        let stopping = async {
            signals.next().await;
            drop(events.send(Event::STOP).await);
            std::future::pending().await
        };
        let served = tokio::select! {
            served = Box::pin(serving) => served,
            never = stopping => never,
        };
        // If the listener failed, the task that relays the SMS (`engine`) is still running and must be stopped.
        drop(events.send(Event::STOP).await);
        engine.await.map_err(|error| Failure::failed(error.to_string()))?.and(served)
    })
}
