//! `rakit publish`: writes the public site as static files, once or at an interval.
//!
//! Invariant: `DIR/current` is always a complete version of the site, even if the command fails or is killed.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::target::{Listener, Target};
use node_client::transfer::bucket_address;
use node_publish::SiteFiles;
use node_publish::depth::Depth;
use node_publish::links::Links;
use node_publish::mirror::Mirror;
use node_publish::round::{Publication, Report};
use node_publish::source::Source;
use node_publish::walk::Plan;
use node_setup::failure::{Exit, Failure};
use node_setup::messages::print_error;
use node_setup::{shutdown, text};

/// With `--interval`: how long a round may spend fetching photos and export files before it publishes its pages.
const FILES_MAX: Duration = Duration::from_mins(1);
/// Limit for concurrent page requests. More would use up capacity that nodes reserve for the public.
const IN_FLIGHT_MAX: u16 = 64;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Directory of the site; a web server's root is DIR/current
    /// | Direktori situs; akar server web adalah DIR/current
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Also upload each version to this S3 address
    /// | Unggah juga setiap versi ke alamat S3 ini
    #[arg(long, value_name = "URL")]
    upload: Option<String>,
    /// Replace the site of this other cluster or history, as after a restore, a recovery or a rollback
    /// | Ganti situs milik klaster atau riwayat lain ini, misalnya sesudah pemulihan
    #[arg(long, value_name = "NAME")]
    take_over: Option<String>,
    #[command(flatten)]
    target: Target,
    /// Deepest level to publish; by default station up to 5,000 forms, village up to 100,000, and district above
    /// | Halaman terbawah; bawaannya station sampai 5.000 formulir, village sampai 100.000, dan district di atasnya
    #[arg(long, value_name = "nation|province|regency|district|village|station", value_parser = Depth::parse)]
    depth: Option<Depth>,
    /// Link only to published pages, or to all if the web server passes the others to the nodes; by default as before in DIR, at first published
    /// | Tautkan hanya halaman yang diterbitkan, atau semua bila server web meneruskan sisanya ke simpul; bawaannya seperti sebelumnya di DIR, mula-mula published
    #[arg(long, value_name = "published|all", value_parser = Links::parse)]
    links: Option<Links>,
    /// Include the files in Sirekap's format
    /// | Bersama berkas berbentuk Sirekap
    #[arg(long)]
    sirekap: bool,
    /// Include the photos of forms; needs --depth station
    /// | Bersama foto formulir; hanya dengan --depth station
    #[arg(long)]
    photos: bool,
    /// Include the downloads (CSV, Excel, JSON, PDF, NIST CDF) of regions down to this level
    /// | Bersama berkas unduhan (CSV, Excel, JSON, PDF, NIST CDF) wilayah sampai tingkat ini
    #[arg(long, value_name = "nation|province|regency|district|village", value_parser = Depth::parse)]
    downloads: Option<Depth>,
    /// Number of versions to keep, including the current one
    /// | Versi yang disimpan, termasuk yang tampil
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=1000))]
    keep: u16,
    /// Keep publishing until stopped, with this interval in seconds
    /// | Berjalan terus sampai dihentikan, sekian detik dari putaran ke putaran
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u32).range(1..=86_400))]
    interval: Option<u32>,
    /// Seconds after which every page is fetched again, to pick up new names and releases
    /// | Detik sampai setiap halaman ditanyakan lagi, demi nama dan rilis baru
    #[arg(long, value_name = "S", default_value_t = 3_600, value_parser = clap::value_parser!(u32).range(1..))]
    recheck: u32,
    /// Number of concurrent page requests
    /// | Halaman yang diminta sekaligus
    #[arg(
        long,
        value_name = "N",
        default_value_t = 8,
        value_parser = clap::value_parser!(u16).range(1..=i64::from(IN_FLIGHT_MAX)),
    )]
    in_flight: u16,
    /// Seconds without any answer before the round gives up
    /// | Detik tanpa satu pun jawaban sebelum putaran menyerah
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=3_600))]
    patience: u32,
}

impl Arguments {
    fn source(&self) -> Result<Source, Failure> {
        let (endpoints, ca) = self.target.endpoints(Listener::Public)?;
        Source::new(endpoints, ca.as_deref(), Duration::from_secs(u64::from(self.patience)))
    }

    fn plan(&self) -> Result<Plan, Failure> {
        let depth = self.depth.unwrap_or(Depth::District);
        if self.photos && !depth.stations() {
            return Err(Failure::usage(text!(
                "--photos hanya dengan --depth station: foto ada di halaman formulir",
                "--photos goes with --depth station only: photos are on the pages of forms"
            )));
        }
        let downloads = self.downloads.map(Depth::level);
        if downloads.is_some_and(|lowest| lowest > depth.level()) {
            return Err(Failure::usage(text!(
                "--downloads tidak lebih dalam dari --depth: halamanlah yang menautkan berkasnya",
                "--downloads goes no deeper than --depth: it is pages that lead to the files"
            )));
        }
        Ok(Plan {
            depth,
            is_depth_by_size: self.depth.is_none(),
            links: self.links,
            sirekap: self.sirekap,
            attachments: self.photos,
            downloads,
            keep: usize::from(self.keep),
            in_flight: usize::from(self.in_flight),
            recheck: Duration::from_secs(u64::from(self.recheck)),
            files_max: self.interval.map(|_| FILES_MAX),
        })
    }
}

/// Publishes into a directory, and from there into a bucket if the operator named one.
struct Publisher {
    publication: Publication,
    mirror: Option<Mirror>,
}

impl Publisher {
    async fn round(&mut self) -> Result<Report, Failure> {
        let report = self.publication.round().await?;
        let (Some(mirror), Some(version)) = (&mut self.mirror, self.publication.current()) else {
            return Ok(report);
        };
        let uploaded = mirror.update(version).await?;
        Ok(Report { uploaded, ..report })
    }
}

pub fn run(arguments: &Arguments, site: SiteFiles, output: &Output) -> Result<(), Failure> {
    if let Some(url) = bucket_address(&arguments.dir) {
        return Err(Failure::usage(text!(
            "versi-versinya perlu direktori; tulis --dir DIR --upload {url}",
            "the versions need a directory; write --dir DIR --upload {url}"
        )));
    }
    let bucket = arguments.upload.as_deref().map(node_setup::bucket::settings_for).transpose()?;
    let publication = Publication::open(&arguments.dir, arguments.source()?, arguments.plan()?, site)?
        .taking_over(arguments.take_over.clone());
    block_on(async {
        // With an interval, the next round repeats the upload, and waiting would hold up the directory.
        let connect = |settings| match arguments.interval {
            None => node_setup::bucket::connect_command(&settings),
            Some(_) => node_setup::bucket::connect(&settings, tokio::runtime::Handle::current()),
        };
        let mirror =
            bucket.map(connect).transpose()?.map(|bucket| Mirror::new(bucket, arguments.take_over.clone()));
        let mut publisher = Publisher { publication, mirror };
        let Some(seconds) = arguments.interval else {
            let report = publisher.round().await?;
            report_missing(&report, 0);
            print_report(output, &report);
            return Ok(());
        };
        let interval = Duration::from_secs(u64::from(seconds));
        tokio::select! {
            biased;
            signal = shutdown::stop_signal() => {
                signal.map(drop)
            }
            failure = Box::pin(publish_repeatedly(&mut publisher, interval, output)) => Err(failure),
        }
    })
}

/// Publishes in a loop. Reports transient failures and retries; returns the first permanent one.
async fn publish_repeatedly(publisher: &mut Publisher, interval: Duration, output: &Output) -> Failure {
    let mut rounds = tokio::time::interval(interval);
    rounds.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut reported = 0;
    loop {
        rounds.tick().await;
        match publisher.round().await {
            Ok(report) => {
                report_missing(&report, reported);
                reported = report.missing;
                if report.published || report.uploaded.is_some() {
                    print_report(output, &report);
                }
            }
            Err(failure) => match failure.exit {
                Exit::Usage | Exit::Precondition => return failure,
                Exit::Failed | Exit::Unhealthy | Exit::Unavailable => print_error(&failure.to_string()),
            },
        }
    }
}

/// Prints the number of missing files, unless it is zero or equals `reported`, the previous number.
fn report_missing(report: &Report, reported: usize) {
    let Report { missing, why_missing, .. } = report;
    if *missing == 0 || *missing == reported {
        return;
    }
    let why = if why_missing.is_empty() {
        String::new()
    } else {
        text!("; terakhir: {why_missing}", "; last: {why_missing}")
    };
    print_error(&text!(
        "{missing} foto atau berkas unduhan belum datang{why}",
        "{missing} photos or files to download are still to come{why}"
    ));
}

fn print_report(output: &Output, report: &Report) {
    let Report { version, index, files, written, .. } = report;
    if report.published && *version == 1 {
        let depth = report.depth.name();
        output.note(&match report.links {
            Links::Published => text!(
                "diterbitkan sampai tingkat {depth}, tanpa tautan ke halaman lain; bila server web meneruskannya ke simpul, pakai --links all",
                "published down to {depth}, without links to other pages; if the web server passes those to the nodes, use --links all"
            ),
            Links::All => text!(
                "diterbitkan sampai tingkat {depth}; server web harus meneruskan halaman lain ke simpul",
                "published down to {depth}; the web server must pass other pages to the nodes"
            ),
        });
    }
    if let Some(count) = report.uploaded {
        output.note(&text!("berkas yang diunggah: {count}", "files uploaded: {count}"));
    }
    output.answer(report, || {
        let mixed = if report.whole {
            String::new()
        } else {
            text!(
                "; formulir masuk lebih cepat daripada halaman diambil, jadi antarhalaman belum tentu cocok",
                "; forms came in faster than pages were taken, so pages may not fit each other"
            )
        };
        if report.published {
            text!(
                "versi {version} tampil: indeks {index}, {files} berkas, {written} di antaranya baru{mixed}",
                "version {version} is shown: index {index}, {files} files, {written} of them new{mixed}"
            )
        } else {
            text!(
                "tidak ada yang berubah: versi {version} tetap tampil, {files} berkas{mixed}",
                "nothing has changed: version {version} stays, {files} files{mixed}"
            )
        }
    });
}
