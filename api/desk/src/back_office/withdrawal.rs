//! The form that withdraws personal data from the public site.

use api_contract::client::Call;
use api_contract::dto::steps::WithdrawalBody;

use super::blocks::{Block, Field, Form, Kind};
use super::failure::Failure;
use super::session::FormPost;

/// `choice` selects what is withdrawn, if the page has several things.
pub(super) fn form(action: String, button: &str, choice: Option<Field>) -> Block {
    let reason = Field::new("sebab", "Alasan penarikan", Kind::Lines).with_hint(
        "Penarikan tidak dapat dibatalkan. Alasannya masuk log audit; jangan salin data pribadinya.",
    );
    let fields = choice.into_iter().chain([reason]).collect();
    Block::Form(Form { is_dangerous: true, ..Form::post(action, button, fields) })
}

/// Sends `call` with the reason that [`form`] has posted.
pub(super) async fn send(posted: &FormPost, call: Call) -> Result<(), Failure> {
    let body = WithdrawalBody { reason: posted.text("sebab").to_owned() };
    posted.visitor.client.call_without_result(&call.with_json(&body)?.with_key(posted.key()?)?).await?;
    Ok(())
}
