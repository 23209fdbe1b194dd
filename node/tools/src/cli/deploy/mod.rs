//! `rakit deploy`, also named `rakit-deploy`: installs, upgrades and grows a cluster on Debian machines.
//!
//! Invariant: it never replaces data or installs an older release. Running it again finishes an interrupted run.

mod backups;
mod caddy;
mod clock;
mod joining;
mod machine;
mod members;
mod packages;
mod scanner;
mod service;
mod tunnels;

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use api_contract::dto::cluster::Member;
use api_contract::dto::roles::NodeRole;
use clap::Args;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::context::{CONTEXT_FILE, Context};
use node_setup::failure::Failure;
use node_setup::text;

use super::health::Health;
use super::init::AcmeArguments;
use super::node::members::{Addresses, change_addresses, make_voter};
use super::node::sites::SiteRisk;
use super::rollout;
use crate::poller::NodePoller;
use crate::rollout::levels::{OWN_RELEASE, floor_of, refuse_below_floor};
use crate::rollout::{Restarter, StateFile};
use machine::Machine;
use packages::Package;
use service::UnmovedNode;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// With fewer voters, every restart stops the count for a moment.
const ROLLOUT_VOTERS_MIN: usize = 3;
const LEADER_MAX: Duration = Duration::from_mins(1);
/// Longest wait for a new node to catch up.
const CATCH_UP_MAX: Duration = Duration::from_mins(5);
/// Longest wait for a healthy cluster. It includes the second order of a certificate.
const HEALTH_MAX: Duration = Duration::from_mins(2);
/// Longest time for one node's turn in a rollout, with the wait for apt's lock.
const TURN_MAX: Duration = Duration::from_mins(10);

#[derive(Debug, Args)]
pub(super) struct Arguments {
    /// The directory that `rakit init --domain` or `rakit restore` made
    /// | Direktori hasil `rakit init --domain` atau `rakit restore`
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Rakit's Debian package; a newer release is rolled out node by node
    /// | Paket Debian Rakit; rilis yang lebih baru dipasang simpul demi simpul
    #[arg(value_name = "PACKAGE")]
    package: PathBuf,
    /// A machine that joins as a voter; `ssh root@NEW_HOST` must work
    /// | Mesin yang bergabung sebagai anggota penuh; `ssh root@NEW_HOST` harus berhasil
    #[arg(value_name = "NEW_HOST", value_parser = parse_host)]
    new_hosts: Vec<String>,
    /// Stop the Caddy of an installation of 0.5.0, and serve the public name from every node
    /// | Menghentikan Caddy pada instalasi 0.5.0, dan melayani nama publik dari setiap simpul
    #[arg(long)]
    replace_caddy: bool,
    #[command(flatten)]
    acme: AcmeArguments,
}

fn parse_host(text: &str) -> Result<String, String> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
    if text.starts_with(char::is_alphanumeric) && text.bytes().all(is_allowed) {
        return Ok(text.to_owned());
    }
    Err(text!("harus nama host atau alamat IPv4", "must be a host name or an IPv4 address"))
}

impl Arguments {
    pub(super) fn of(directory: &Path, package: &Path) -> Self {
        let (directory, package) = (directory.to_owned(), package.to_owned());
        Self {
            directory,
            package,
            new_hosts: Vec::new(),
            replace_caddy: false,
            acme: AcmeArguments::default(),
        }
    }

    /// Refuses a run that could not begin.
    pub(super) fn check(&self) -> Result<(), Failure> {
        Package::read(&self.package)?;
        if !rustix::process::geteuid().is_root() {
            return Err(Failure::usage(text!("jalankan sebagai root", "run it as root")));
        }
        Ok(())
    }
}

/// Exits 3 if the cluster is not healthy at the end.
pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    arguments.check()?;
    let package = Package::read(&arguments.package)?;
    let file = arguments.directory.join(CONTEXT_FILE);
    let mut context = Context::read_as_written(&file)?;
    let _lock = lock(&arguments.directory)?;
    let has_tunnels = context.certificate.is_none();
    let tunnels = if has_tunnels { tunnels::open(&context) } else { Vec::new() };
    if !has_tunnels {
        context.use_operator_certificate(&arguments.directory)?;
    }
    let deployment = Deployment { arguments, package, operator: Operator::of_context(file), output };
    deployment.start_machines(&context)?;
    if !has_tunnels {
        deployment.save_context()?;
    }
    deployment.upgrade()?;
    deployment.save_context()?;
    drop(tunnels);
    if arguments.replace_caddy {
        deployment.replace_caddy()?;
    }
    deployment.grow()?;
    deployment.start_scanners_and_backups()?;
    deployment.report()
}

/// Keeps a second run out of the directory until the file is closed.
fn lock(directory: &Path) -> Result<File, Failure> {
    let shown = directory.display();
    let file = File::open(directory).map_err(|error| Failure::failed(format!("{shown}: {error}")))?;
    file.try_lock().map_err(|_| {
        Failure::precondition(text!(
            "{shown}: rakit-deploy lain sedang memakainya; tunggu sampai selesai",
            "{shown}: another rakit-deploy is using it; wait until that has ended"
        ))
    })?;
    Ok(file)
}

struct Deployment<'a> {
    arguments: &'a Arguments,
    package: Package,
    operator: Operator,
    output: &'a Output,
}

impl Deployment<'_> {
    /// The members, without the remains of an interrupted join of a new host.
    fn members_now(&self) -> Result<Vec<Member>, Failure> {
        let mut members = members::list(&self.operator)?;
        let is_new =
            |member: &Member| self.arguments.new_hosts.iter().any(|host| host == members::host(member));
        members.retain(|member| !(is_new(member) && members::has_never_answered(member)));
        Ok(members)
    }

    fn members(&self) -> Result<Vec<Member>, Failure> {
        within(LEADER_MAX, || self.members_now())
    }

    /// The machines of voters and learners, the oldest first.
    fn machines(&self) -> Result<Vec<Machine>, Failure> {
        Ok(machines_of(&self.members()?))
    }

    fn save_context(&self) -> Result<(), Failure> {
        members::save_context(&self.arguments.directory, &self.members()?)
    }

    /// Installs and starts what is missing on the machines that have a node, or are to get one of the directory.
    fn start_machines(&self, context: &Context) -> Result<(), Failure> {
        let unmoved = UnmovedNode::list(&self.arguments.directory)?;
        let node_of = |machine: &Machine| unmoved.iter().find(|node| node.host == machine.host);
        let mut machines = machines_of(&self.members_now().unwrap_or_default());
        if machines.is_empty() {
            let hosts = context.nodes.iter().filter_map(|node| url_host(&node.officer));
            machines = hosts.map(|host| Machine::new(&host)).collect();
        }
        // Check all before any change, and in turn, because SSH may ask about a host's key.
        let mut has_run = false;
        for machine in &machines {
            if let Some(node) = node_of(machine) {
                node.is_on(machine)?;
            }
            has_run |= service::has_run(machine)?;
        }
        for machine in &machines {
            // No node starts before all are moved. So an old copy of the directory gives none its first data again.
            match node_of(machine) {
                Some(node) if !node.is_on(machine)? && !has_run => {}
                Some(_) | None => drop(service::settings(machine)?),
            }
        }
        on_each(&machines, |machine| {
            self.install(machine, node_of(machine).is_some())?;
            node_of(machine).map_or(Ok(()), |node| node.move_to(machine))
        })?;
        on_each(&machines, caddy::finish_switch)?;
        on_each(&machines, service::enable)?;
        // Start them together, because the authority may send its challenge to any of them.
        on_each(&machines, service::start)
    }

    /// Installs the programs. A machine that has a node keeps its release until its turn in a rollout.
    fn install(&self, machine: &Machine, is_new: bool) -> Result<(), Failure> {
        let mut missing = Vec::new();
        if packages::installed(machine, "rakit")?
            .is_none_or(|release| is_new && self.package.is_newer_than(&release))
        {
            self.refuse_older_package(OWN_RELEASE)?;
            self.package.copy_to(machine)?;
            missing.push(packages::COPY);
        }
        for name in scanner::PACKAGES {
            if packages::installed(machine, name)?.is_none() {
                missing.push(name);
            }
        }
        if !missing.is_empty() {
            let host = &machine.host;
            self.output.note(&text!("{host}: memasang program", "{host}: installing the programs"));
            packages::install(machine, &missing, self.output)?;
        }
        clock::set_up_wait(machine, self.output)
    }

    fn refuse_older_package(&self, needed: &str) -> Result<(), Failure> {
        if !self.package.is_older_than(needed) {
            return Ok(());
        }
        let release = &self.package.release;
        Err(Failure::precondition(text!(
            "paket ini rilis {release}, yang terlalu lama; sebutkan paket rilis {needed}",
            "this package has release {release}, which is too old; name the package of {needed}"
        )))
    }

    /// Rolls the package out if a node runs an older release, and none a newer one.
    fn upgrade(&self) -> Result<(), Failure> {
        let members = self.members()?;
        let releases = || members.iter().filter_map(|member| member.release.as_deref());
        if releases().any(|release| packages::is_older(release, OWN_RELEASE)) {
            self.refuse_older_package(OWN_RELEASE)?;
        }
        let release = &self.package.release;
        let state = StateFile(self.arguments.directory.join(format!("rollout-{release}.json")));
        let is_due = releases().any(|running| self.package.is_newer_than(running)) || state.load()?.is_some();
        if !is_due || releases().any(|running| self.package.is_older_than(running)) {
            return Ok(());
        }
        self.output.note(&text!("memperbarui ke rilis {release}", "upgrading to release {release}"));
        let machines: Vec<Machine> =
            members.iter().map(|member| Machine::new(members::host(member))).collect();
        on_each(&machines, |machine| self.package.copy_to(machine))?;
        on_each(&machines, packages::finish_interrupted)?;
        let command = |host: &str| {
            let steps = [&packages::upgrade_words()[..], &["systemctl", "restart", service::UNIT]];
            Machine::new(host).command(&steps, "10m")
        };
        self.restart_in_turn(Some(release), state, command)
    }

    /// Runs the command for each member's host: as a rollout of `release` or of settings, if the cluster can lose a voter.
    fn restart_in_turn(
        &self,
        release: Option<&str>,
        state: StateFile,
        command: impl Fn(&str) -> Command + Send + Sync + 'static,
    ) -> Result<(), Failure> {
        let members = self.members()?;
        if members.iter().filter(|member| member.role == NodeRole::Voter).count() >= ROLLOUT_VOTERS_MIN {
            let restarter = Restarter { command: Box::new(command), patience: TURN_MAX };
            return rollout::apply(&self.operator, release, state, restarter, self.output);
        }
        if let Some((release, floor)) = release.zip(release.and_then(floor_of)) {
            refuse_below_floor(&members::poll(&self.operator)?.survey(), release, floor)?;
        }
        for host in members.iter().map(members::host) {
            self.output.note(&text!(
                "{host}: menyalakan ulang; formulir menunggu di ponsel sampai selesai",
                "{host}: restarting; forms wait on the phones meanwhile"
            ));
            let machine = Machine::new(host);
            let restarted = machine.attempt(command(host), Stdio::null())?;
            restarted.map_err(|cause| machine.failure(&["systemctl", "restart", service::UNIT], &cause))?;
            self.members()?;
        }
        Ok(())
    }

    fn replace_caddy(&self) -> Result<(), Failure> {
        let machines = self.machines()?;
        let state = StateFile(self.arguments.directory.join("rollout-https.json"));
        let mut is_due = state.load()?.is_some();
        let mut has_caddy = BTreeMap::new();
        for machine in &machines {
            is_due |=
                service::settings(machine)?.listeners.https.address.is_none() || caddy::is_prepared(machine)?;
            has_caddy.insert(machine.host.clone(), caddy::is_in_use(machine)?);
        }
        if is_due {
            caddy::prepare(&machines, &self.arguments.acme.acme_directory)?;
            self.output.note(&text!("mengganti Caddy", "replacing Caddy"));
            let command = move |host: &str| match has_caddy.get(host) {
                Some(has_caddy) => caddy::switch(&Machine::new(host), *has_caddy),
                // An edge keeps its settings, but a rollout expects every member to restart.
                None => Machine::new(host).command(&[&["systemctl", "restart", service::UNIT]], "10m"),
            };
            self.restart_in_turn(None, state, command)?;
        }
        for member in self.members()?.iter().filter(|member| member.role != NodeRole::Edge) {
            let machine = Machine::new(members::host(member));
            let url = service::settings(&machine)?.listeners.officer_url();
            if url != member.officer_url {
                change_addresses(member.id, &Addresses::of_officer(url), &self.operator, self.output)?;
            }
            caddy::finish(&machine)?;
        }
        self.save_context()
    }

    /// Adds the new hosts, and lets them vote.
    fn grow(&self) -> Result<(), Failure> {
        let new_hosts = &self.arguments.new_hosts;
        for host in new_hosts {
            let members = self.members()?;
            if members.iter().all(|member| members::host(member) != host) {
                self.add(&Machine::new(host), &members)?;
            }
        }
        // Promote only after all have joined, so that the cluster spends only a moment with two voters.
        for member in self.members()? {
            if member.role == NodeRole::Learner && new_hosts.iter().any(|host| host == members::host(&member))
            {
                within(CATCH_UP_MAX, || {
                    make_voter(member.id, SiteRisk::default(), &self.operator, self.output)
                })?;
            }
        }
        Ok(())
    }

    fn add(&self, machine: &Machine, members: &[Member]) -> Result<(), Failure> {
        let Some(model) = machines_of(members).into_iter().next() else { return Ok(()) };
        let (first, host) = (&model.host, &machine.host);
        if first == "localhost" || first.parse().is_ok_and(|address: std::net::IpAddr| address.is_loopback())
        {
            return Err(Failure::usage(text!(
                "mesin lain tidak dapat menjangkau {first}; lihat docs/operating/new-addresses.md",
                "other machines cannot reach {first}; see docs/operating/new-addresses.md"
            )));
        }
        for release in members.iter().filter_map(|member| member.release.as_deref()) {
            self.refuse_older_package(release)?;
        }
        joining::check_vacant(machine)?;
        self.install(machine, true)?;
        self.output.note(&text!("{host}: bergabung dengan klaster", "{host}: joining the cluster"));
        joining::join(machine, &model, &self.arguments.directory, &self.operator)?;
        service::enable(machine)?;
        service::start(machine)?;
        let members = within(LEADER_MAX, || {
            let members = self.members_now()?;
            if members.iter().any(|member| members::host(member) == host) {
                return Ok(members);
            }
            Err(Failure::unavailable(text!(
                "simpul lain tidak menjangkau {host} di porta 8082; periksa nama dan firewall-nya, lalu ulangi",
                "the other nodes do not reach {host} on port 8082; check its name and its firewall, and repeat"
            )))
        })?;
        members::save_context(&self.arguments.directory, &members)
    }

    /// The scanners start in turn, so that all but one accept photos.
    fn start_scanners_and_backups(&self) -> Result<(), Failure> {
        let mut poller = NodePoller::new(&self.operator)?;
        let members = self.members()?;
        for member in members.iter().filter(|member| member.role != NodeRole::Edge) {
            let host = members::host(member);
            self.output
                .note(&text!("{host}: menunggu pemindai virus", "{host}: waiting for the virus scanner"));
            scanner::start(&Machine::new(host), &block_on(poller.pick(Some(member.id)))?)?;
        }
        // The first backup should have the certificate of the public name. Without one, the report says why.
        within(HEALTH_MAX, || {
            let answers = members::poll(&self.operator)?;
            let lacks = answers
                .nodes
                .values()
                .filter_map(|node| node.signals.as_ref())
                .any(|signals| signals.certificate_missing);
            if lacks { Err(Failure::unavailable("")) } else { Ok(()) }
        })
        .ok();
        self.output.note(&text!("menunggu cadangan", "waiting for the backups"));
        backups::start(&members, &self.arguments.directory, &self.operator)
    }

    fn report(&self) -> Result<(), Failure> {
        let Some(first) = self.machines()?.into_iter().next() else { return Ok(()) };
        let settings = service::settings(&first)?;
        if settings.listeners.https.address.is_none() {
            self.output.note(&text!(
                "situs ini bergantung pada satu proksi; dengan --replace-caddy setiap simpul melayaninya",
                "the site depends on one proxy; with --replace-caddy, every node serves it"
            ));
        }
        within(HEALTH_MAX, || Health::of(&members::poll(&self.operator)?).verdict()).ok();
        let answers = members::poll(&self.operator)?;
        let (health, url) = (Health::of(&answers), settings.tls.common_url.unwrap_or_default());
        let mut value = health.json();
        value["url"] = url.as_str().into();
        self.output.answer(&value, || health.text() + &text!("\nsitusnya: {url}", "\nthe site: {url}"));
        health.verdict()
    }
}

fn machines_of(members: &[Member]) -> Vec<Machine> {
    let served = members.iter().filter(|member| member.role != NodeRole::Edge);
    served.map(|member| Machine::new(members::host(member))).collect()
}

fn url_host(url: &str) -> Option<String> {
    Some(url.parse::<http::Uri>().ok()?.host()?.trim_matches(['[', ']']).to_owned())
}

/// Does a step on all machines at once. Returns the first failure after all have ended.
fn on_each(
    machines: &[Machine],
    step: impl Fn(&Machine) -> Result<(), Failure> + Sync,
) -> Result<(), Failure> {
    std::thread::scope(|scope| {
        let step = &step;
        let spawn = |machine| std::thread::Builder::new().spawn_scoped(scope, move || step(machine));
        let threads = machines.iter().map(spawn).collect::<Result<Vec<_>, _>>();
        let mut threads = threads.map_err(|error| Failure::failed(error.to_string()))?.into_iter();
        threads.try_for_each(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })
}

/// Repeats a step until it succeeds. Returns its last failure after `patience`.
fn within<T>(patience: Duration, mut step: impl FnMut() -> Result<T, Failure>) -> Result<T, Failure> {
    let began = Instant::now();
    loop {
        match step() {
            Err(_) if began.elapsed() < patience => pause(),
            result => return result,
        }
    }
}

fn pause() {
    std::thread::park_timeout(POLL_INTERVAL);
}
