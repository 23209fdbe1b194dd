//! Maps each operation in the route table (`api_contract::routes`) to its handler.
//!
//! Invariant: the `match` expressions are exhaustive, so a route without a handler does not compile. Paths and methods
//! come only from the table.

use api_contract::routes::{Listener, OfficerCall, Operation, OpsCall, PublicCall, Verb};
use axum::Router;
use axum::routing::{MethodFilter, MethodRouter, on};

use super::{
    HandlerState, accounts, amendments, attachments, audit, backup, batches, catalog, complaints,
    diagnostics, dry_runs, events, exports, feed, forms, health, imports, joining, log, master, members,
    organiser, own, own_credentials, readiness, reading, requests, search, session, sms, steps, tallies,
    upkeep, witnesses,
};

type Handler = MethodRouter<HandlerState>;

/// Builds a router for `operations`, skipping any that `state.listener` does not serve. Adds no middleware.
pub(super) fn router(state: &HandlerState, operations: impl Iterator<Item = Operation>) -> Router {
    let served = operations.filter(|operation| operation.route().access(state.listener).is_some());
    let add = |router: Router<HandlerState>, operation: Operation| {
        router.route(operation.route().path, handler(operation, state.listener))
    };
    served.fold(Router::new(), add).with_state(state.clone())
}

pub(super) fn handler(operation: Operation, listener: Listener) -> Handler {
    let method = match operation.route().verb {
        Verb::Get => MethodFilter::GET,
        Verb::Post => MethodFilter::POST,
        Verb::Put => MethodFilter::PUT,
        Verb::Patch => MethodFilter::PATCH,
        Verb::Delete => MethodFilter::DELETE,
    };
    match operation {
        Operation::Public(call) => public(call, method, listener),
        Operation::Officer(call) => officer(call, method, listener),
        Operation::Ops(call) => ops(call, method),
    }
}

fn public(call: PublicCall, method: MethodFilter, listener: Listener) -> Handler {
    use PublicCall as Call;
    match call {
        Call::ListContests => on(method, catalog::all),
        Call::GetContest => on(method, catalog::one),
        Call::GetBallots => on(method, catalog::ballots),
        Call::ListCatalog => on(method, catalog::list),
        Call::GetSeats => on(method, catalog::seats),
        Call::GetTrend => on(method, catalog::trend),
        Call::GetEarlierResults => on(method, catalog::earlier),
        Call::GetOrganiser => on(method, organiser::show),
        Call::ListContestAmendments => on(method, amendments::of_contest),
        Call::ListPlaceAmendments => on(method, amendments::of_place),
        Call::GetRegion => on(method, reading::region),
        Call::GetResults => on(method, reading::results),
        Call::GetStation => on(method, reading::station),
        Call::GetTally => on(method, reading::tally),
        Call::ListStationComplaints => on(method, complaints::of_station),
        Call::ListAnomalies => on(method, search::anomalies),
        Call::Search => on(method, search::search),
        Call::ListChanges => on(method, feed::changes),
        Call::StreamResults => on(method, events::events),
        Call::ExportResults => on(method, exports::download),
        Call::GetStatus => on(method, reading::status),
        Call::GetOpenApi => on(method, reading::description),
        Call::DownloadAttachment => on(method, attachments::download),
        Call::GetReadiness if listener == Listener::Ops => on(method, health::ready),
        Call::GetReadiness => on(method, health::ready_here),
        Call::GetCheckpoint => on(method, log::checkpoint),
        Call::GetLogKeys => on(method, log::keys),
        Call::GetSignedTotals => on(method, log::totals),
        Call::ListWitnesses => on(method, log::witnesses),
        Call::GetTile | Call::GetFormBundle => on(method, log::tile),
        Call::GetLogOptions => on(method, log::contest_options),
        Call::GetReceipt | Call::GetCosignedReceipt | Call::GetWitnessReceipt => on(method, log::receipt),
        Call::GetTotalsProof => on(method, log::totals_proof),
    }
}

fn officer(call: OfficerCall, method: MethodFilter, listener: Listener) -> Handler {
    use OfficerCall as Call;
    let at_ops = listener == Listener::Ops;
    match call {
        Call::SignIn => on(method, session::open),
        Call::SignOut => on(method, session::close),
        Call::GetOwnAccount => on(method, own::account),
        Call::ListOwnStations => on(method, own::stations),
        Call::ChangePassword => on(method, own_credentials::password),
        Call::OfferSecondFactor => on(method, own_credentials::offer),
        Call::EnableSecondFactor | Call::DisableSecondFactor => on(method, own_credentials::set),
        Call::ListTallies => on(method, forms::list),
        Call::PutTally => on(method, tallies::put),
        Call::SubmitBatch => on(method, batches::submit),
        Call::AddAttachments => on(method, steps::photos),
        Call::HoldTally => on(method, steps::hold),
        Call::ReleaseTally => on(method, steps::release),
        Call::CertifyTally => on(method, steps::certify),
        Call::ApproveCorrection => on(method, steps::approve),
        Call::ReviewTally => on(method, steps::review),
        Call::UploadAttachment => on(method, attachments::upload),
        Call::WithdrawAttachment => on(method, attachments::withdraw),
        Call::GetRequest => on(method, requests::find),
        Call::ListImportedForms => on(method, imports::list),
        Call::ConfirmForms => on(method, imports::confirm),
        Call::UndoImport => on(method, imports::undo),
        Call::FileComplaint => on(method, complaints::submit),
        Call::ListOpenComplaints => on(method, complaints::waiting),
        Call::AnswerComplaint => on(method, complaints::answer),
        Call::ReleaseComplaintText => on(method, complaints::release_text),
        Call::WithdrawComplaintText => on(method, complaints::withdraw_text),
        Call::GetOwnSmsKey => on(method, sms::own),
        Call::SubmitSms => on(method, sms::submit),
        Call::ReportGateway => on(method, sms::gateways::report),
        Call::ListGateways => on(method, sms::gateways::list),
        Call::ListAccounts => on(method, accounts::list),
        Call::CreateAccount => on(method, accounts::create),
        Call::ListSessions => on(method, accounts::sessions),
        Call::UpdateAccount => on(method, accounts::change),
        Call::ResetAccount => on(method, accounts::reset),
        Call::EndSessions => on(method, accounts::end_sessions),
        Call::ListAuditLog => on(method, audit::read),
        Call::DefineRegions => on(method, master::regions),
        Call::DefineContests => on(method, master::contests),
        Call::DefineAccounts => on(method, master::accounts),
        Call::DefineSeats => on(method, master::seats),
        Call::DefineEarlierResults => on(method, master::earlier),
        Call::DefineOrganiser => on(method, organiser::set),
        Call::DefineProfiles => on(method, organiser::set_profiles),
        Call::AmendMasterData => on(method, amendments::amend),
        Call::DryRun => on(method, dry_runs::run),
        Call::GetElectionReadiness if at_ops => on(method, readiness::by_operator),
        Call::GetElectionReadiness => on(method, readiness::by_account),
        Call::ListNodesReadiness => on(method, readiness::of_all_nodes),
        Call::ReloadPages => on(method, upkeep::reload_pages),
        Call::GetRescan if at_ops => on(method, attachments::progress),
        Call::GetRescan => on(method, upkeep::rescan_progress),
        Call::StartRescan if at_ops => on(method, attachments::rescan),
        Call::StartRescan => on(method, upkeep::rescan),
        Call::JoinCluster => on(method, joining::join),
        Call::SubmitCosignature => on(method, witnesses::cosign),
    }
}

fn ops(call: OpsCall, method: MethodFilter) -> Handler {
    use OpsCall as Call;
    match call {
        Call::GetLiveness => on(method, health::live),
        Call::GetPublicReadiness => on(method, health::ready_public),
        Call::GetOfficerReadiness => on(method, health::ready_officer),
        Call::GetMetrics => on(method, health::metrics),
        Call::GetLogSettings => on(method, diagnostics::log),
        Call::SetLogSettings => on(method, diagnostics::change_log),
        Call::GetProfile => on(method, diagnostics::profile),
        Call::GetStateHash => on(method, members::state_hash),
        Call::ListStateHashes => on(method, members::hash_points),
        Call::GetCluster => on(method, members::cluster),
        Call::ListEpochs => on(method, backup::epochs),
        Call::InitializeCluster => on(method, members::initialize),
        Call::AllocateNode => on(method, members::allocate),
        Call::Invite => on(method, joining::invite),
        Call::GetInvitation => on(method, joining::status),
        Call::WithdrawInvitation => on(method, joining::withdraw),
        Call::AnswerInvitation => on(method, joining::answer),
        Call::AddMember => on(method, members::add),
        Call::RemoveMember => on(method, members::remove),
        Call::MoveMember => on(method, members::change),
        Call::ReplaceMember => on(method, members::replace),
        Call::SetSite => on(method, members::set_site),
        Call::PreferSites => on(method, members::prefer_sites),
        Call::Drain => on(method, members::drain),
        Call::Resume => on(method, members::resume),
        Call::ReportRollout => on(method, members::rollout),
        Call::TransferLeadership => on(method, members::transfer),
        Call::TakeSnapshot => on(method, members::snapshot),
        Call::RaiseLevel => on(method, members::level),
        Call::OfferBackup => on(method, backup::offer),
        Call::GetBackup => on(method, backup::manifest),
        Call::GetBackupObject => on(method, backup::object),
        Call::ConfirmBackup => on(method, backup::stored),
        Call::GetBackupLog => on(method, backup::log),
        Call::ConfirmBackupLog => on(method, backup::log_stored),
        Call::EndBackupLog => on(method, backup::unfollow),
        Call::GetBackupSettings => on(method, backup::settings),
        Call::ListBackupFiles => on(method, backup::attachments),
        Call::GetBackupFile => on(method, backup::attachment),
        Call::ListLostAttachments => on(method, attachments::lost),
        Call::GetStorage => on(method, attachments::storage),
        Call::SetStorage => on(method, attachments::choose),
        Call::CheckBucket => on(method, attachments::check_bucket),
        Call::ReplaceLogKey => on(method, witnesses::replace_key),
        Call::SetWitness => on(method, witnesses::register),
        Call::RemoveWitness => on(method, witnesses::remove),
    }
}
