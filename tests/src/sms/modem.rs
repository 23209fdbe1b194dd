//! The real `gammu-smsd` with its dummy phone, configured as `docs/operating/sms.md` says.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tokio::process::{Child, Command};

use crate::program::write_file;
use crate::wait;

const GUIDE: &str = include_str!("../../../docs/operating/sms.md");

/// A modem and its daemon. Both end with the test.
pub struct Modem {
    _daemon: Child,
    folder: PathBuf,
    spool: String,
    delivered: u32,
}

impl Modem {
    /// Starts the daemon in a new folder below `parent`.
    pub fn start(parent: &Path) -> Self {
        let folder = parent.join("gammu");
        for name in ["phone/sms/1", "spool/inbox", "spool/outbox", "spool/sent", "spool/error"] {
            fs::create_dir_all(folder.join(name)).unwrap();
        }
        let spool = folder.join("spool").to_str().expect("test paths are UTF-8").to_owned();
        let section = GUIDE.split("[smsd]").nth(1).and_then(|rest| rest.split("```").next());
        let section = section.expect("the guide's settings").replace("/var/spool/gammu", &spool);
        let phone = format!("model = dummy\nconnection = none\ndevice = {}", folder.join("phone").display());
        let settings = folder.join("smsdrc");
        write_file(&settings, &format!("[gammu]\n{phone}\n[smsd]{}", section.replace("syslog", "stderr")));
        let mut command = Command::new("setpriv");
        command.args(["--pdeathsig", "KILL", "--", "gammu-smsd", "--config"]).arg(settings);
        command.env("LC_ALL", "C.UTF-8").stdin(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true);
        let daemon = command.stderr(File::create(parent.join("gammu.log")).unwrap()).spawn().unwrap();
        Self { _daemon: daemon, folder, spool, delivered: 0 }
    }

    /// The gateway's flags for this modem.
    pub fn flags(&self) -> [&str; 2] {
        ["--gammu", &self.spool]
    }

    /// Puts an incoming SMS on the phone's SIM card. Its timestamp is one second after that of the previous SMS.
    pub fn deliver(&mut self, sender: &str, text: &str) {
        self.delivered += 1;
        let (number, units) = (self.delivered, text.encode_utf16().collect::<Vec<_>>());
        let mut lines = vec![
            "[SMSBackup000]\nSMSC = \"+62811000000\"\nPDU = Deliver\nState = UnRead\nFolder = 1".to_owned(),
            format!("DateTime = 20240214T15{:02}{:02}\nNumber = \"{sender}\"", number / 60, number % 60),
            format!("Coding = {}", if text.is_ascii() { "Default" } else { "Unicode" }),
        ];
        for (line, units) in units.chunks(50).enumerate() {
            let digits: Vec<String> = units.iter().map(|unit| format!("{unit:04X}")).collect();
            lines.push(format!("Text{line:02} = {}", digits.concat()));
        }
        let draft = self.folder.join("draft");
        write_file(&draft, &(lines.join("\n") + "\n"));
        fs::rename(draft, self.folder.join(format!("phone/sms/1/{number}"))).unwrap();
    }

    /// The SMS texts that this modem has sent to `recipient` (such as `+62812...`), oldest first.
    pub fn sent(&self, recipient: &str) -> Vec<String> {
        let files = fs::read_dir(self.folder.join("spool/sent")).unwrap().map(|entry| entry.unwrap().path());
        let mut files: Vec<PathBuf> =
            files.filter(|file| file.to_string_lossy().contains(&format!("_{recipient}_"))).collect();
        files.sort();
        files.iter().map(|file| fs::read_to_string(file).unwrap()).collect()
    }

    /// Waits until the phone has sent at least `count` texts to a number, and returns all of them.
    pub async fn answers(&self, recipient: &str, count: usize) -> Vec<String> {
        wait::until(&format!("answer {count} to {recipient}"), async || {
            Some(self.sent(recipient)).filter(|texts| texts.len() >= count)
        })
        .await
    }
}
