//! What `rakit restore` takes over from after its restore point, so that it opens no account and publishes nothing again.

use clap::Args;
use node_backup::{CheckedState, Place, Revocations};
use node_setup::messages::print_error;
use node_setup::text;

#[derive(Debug, Args)]
pub(super) struct Flags {
    /// Do not disable the accounts that were disabled after the restore point
    /// | Tidak menonaktifkan akun yang dinonaktifkan sesudah titik pemulihan
    #[arg(long)]
    revive_accounts: bool,
    /// Publish the photos and texts that were withdrawn after the restore point
    /// | Menampilkan lagi foto dan keterangan yang ditarik sesudah titik pemulihan
    #[arg(long)]
    revive_withdrawn: bool,
}

impl Flags {
    /// A damaged later state must not stop the restore of an earlier one.
    pub(super) async fn read(&self, place: &Place, checked: &CheckedState) -> Revocations {
        let mut revoked = checked.revoked_later(place).await.unwrap_or_else(|failure| {
            print_error(&text!(
                "peringatan: akun yang dinonaktifkan, serta foto dan keterangan yang ditarik sesudah titik ini, tidak diketahui, jadi ulangi sendiri: {failure}",
                "warning: the accounts that were disabled after this point are not known, nor the withdrawn photos and texts, so repeat that yourself: {failure}"
            ));
            Revocations::default()
        });
        revoked.accounts.retain(|_| !self.revive_accounts);
        revoked.withdrawals.retain(|_| !self.revive_withdrawn);
        revoked
    }
}

/// Each line ends with a newline.
pub(super) fn lines(revoked: &Revocations) -> String {
    let (accounts, withdrawals) = (revoked.accounts.len(), revoked.withdrawals.len());
    let accounts = (accounts > 0).then(|| {
        text!(
            "akun yang dinonaktifkan sesudah titik ini, dan tetap nonaktif: {accounts}\n",
            "accounts that were disabled after this point, and stay disabled: {accounts}\n"
        )
    });
    let withdrawals = (withdrawals > 0).then(|| {
        text!(
            "foto dan keterangan yang ditarik sesudah titik ini, dan tetap ditarik: {withdrawals}\n",
            "photos and texts that were withdrawn after this point, and stay withdrawn: {withdrawals}\n"
        )
    });
    accounts.into_iter().chain(withdrawals).collect()
}
