//! One method per call of the contract.

use bytes::Bytes;
use http::Method;
use uuid::Uuid;

use super::{Call, CallResponse, Client, ClientError, Transport};
use crate::dto::attachments::{LostAttachments, Rescanned, Uploaded};
use crate::dto::batch::{BatchBody, BatchResults};
use crate::dto::changes::Changes;
use crate::dto::cluster::{
    Cluster, HashPoints, Leader, Level, MemberBody, NodeNumber, ReplacementBody, Snapshot, StateHash,
};
use crate::dto::contests::Contests;
use crate::dto::joining::{Invitation, InvitationBody, JoinAnswer, JoinBody, JoinStep};
use crate::dto::master::{AccountsBody, Defined, RegionsBody};
use crate::dto::outcome::{Accepted, Moved};
use crate::dto::regions::RegionPage;
use crate::dto::results::ResultsPage;
use crate::dto::rollout::Rollout;
use crate::dto::session::{Account, SignInBody, SignedIn};
use crate::dto::sites::{PreferredSitesBody, SiteBody};
use crate::dto::stations::{StationPage, TallyPage};
use crate::dto::status::Status;
use crate::dto::steps::{ReviewBody, Reviewed, StepBody};
use crate::dto::storage::StorageStatus;
use crate::dto::submission::TallyBody;
use crate::dto::witnesses::WitnessBody;
use crate::media::MediaType;
use crate::routes::{OfficerCall, OpsCall, PublicCall, TransferBody};

/// Timeout of one upload attempt in milliseconds, including the transfer and the scans of the file.
const UPLOAD_ATTEMPT_MS: u64 = 60_000;

type Answer<V> = Result<CallResponse<V>, ClientError>;

fn encoded(text: &str) -> String {
    percent_encoding::utf8_percent_encode(text, percent_encoding::NON_ALPHANUMERIC).to_string()
}

/// Calls of the `officer` listener.
impl<T: Transport + ?Sized> Client<T> {
    /// Signs in and uses the token from now on.
    pub async fn sign_in(&self, username: &str, password: &str) -> Answer<SignedIn> {
        let (username, password) = (username.to_owned(), Some(password.to_owned()));
        let body = SignInBody { username, password, totp: None, code: None };
        self.set_token(None);
        let answer: CallResponse<SignedIn> =
            self.call(&Call::of(OfficerCall::SignIn, &[]).with_json(&body)?).await?;
        self.set_token(Some(answer.value.token.clone()));
        Ok(answer)
    }

    /// Sends a new node's request to join the cluster. The bearer token must be the invitation's secret. Returns `None`
    /// until the operator has answered.
    pub async fn join(&self, body: &JoinBody, step: JoinStep) -> Result<Option<JoinAnswer>, ClientError> {
        let call = Call::of(OfficerCall::JoinCluster, &[]).with_json(body)?;
        self.call_if_there(&call.with_header(JoinStep::HEADER, step.name())?).await
    }

    /// Signs out and forgets the token.
    pub async fn sign_out(&self, key: Uuid) -> Answer<()> {
        let answer = self.call_without_result(&Call::of(OfficerCall::SignOut, &[]).with_key(key)?).await?;
        self.set_token(None);
        Ok(answer)
    }

    pub async fn me(&self) -> Answer<Account> {
        self.call(&Call::of(OfficerCall::GetOwnAccount, &[])).await
    }

    /// Submits a new form (if `if_revision` is 0) or corrects a stored one.
    pub async fn put_tally(
        &self,
        (contest, station): (&str, &str),
        if_revision: u32,
        key: Uuid,
        body: &TallyBody,
    ) -> Answer<Accepted> {
        let call = Call::of(OfficerCall::PutTally, &[contest, station]);
        let call = call.with_json(body)?.with_key(key)?;
        let call = match if_revision {
            0 => call.with_header("if-none-match", "*")?,
            revision => call.with_revision(revision)?,
        };
        self.call(&call).await
    }

    /// Takes a form out of the sums.
    pub async fn hold(
        &self,
        named: (&str, &str),
        if_revision: u32,
        key: Uuid,
        reason: &str,
    ) -> Answer<Moved> {
        self.step(OfficerCall::HoldTally, named, if_revision, key, reason).await
    }

    /// Releases a form that is on hold, so that it counts in the sums again.
    pub async fn release(
        &self,
        named: (&str, &str),
        if_revision: u32,
        key: Uuid,
        reason: &str,
    ) -> Answer<Moved> {
        self.step(OfficerCall::ReleaseTally, named, if_revision, key, reason).await
    }

    /// Approves a correction that is large enough to need approval (rule R27).
    pub async fn approve(
        &self,
        named: (&str, &str),
        if_revision: u32,
        key: Uuid,
        reason: &str,
    ) -> Answer<Moved> {
        self.step(OfficerCall::ApproveCorrection, named, if_revision, key, reason).await
    }

    /// Submits a second reading: the values that a reviewer read from the form's photo.
    pub async fn review(
        &self,
        (contest, station): (&str, &str),
        if_revision: u32,
        key: Uuid,
        body: &ReviewBody,
    ) -> Answer<Reviewed> {
        let call = Call::of(OfficerCall::ReviewTally, &[contest, station]).with_json(body)?;
        self.call(&call.with_key(key)?.with_revision(if_revision)?).await
    }

    async fn step(
        &self,
        step: OfficerCall,
        (contest, station): (&str, &str),
        if_revision: u32,
        key: Uuid,
        reason: &str,
    ) -> Answer<Moved> {
        let body = StepBody { reason: reason.to_owned(), level: None };
        let call = Call::of(step, &[contest, station]).with_json(&body)?;
        self.call(&call.with_key(key)?.with_revision(if_revision)?).await
    }

    /// Uploads a photo or scan. Repeating an upload is safe: equal bytes are stored once.
    pub async fn upload(&self, media_type: MediaType, bytes: Bytes) -> Answer<Uploaded> {
        let call = Call::of(OfficerCall::UploadAttachment, &[]);
        self.call(&call.with_bytes(media_type.name(), bytes, UPLOAD_ATTEMPT_MS)).await
    }

    /// Submits a batch of forms. The response has a separate result for each form.
    pub async fn batch(&self, key: Uuid, body: &BatchBody) -> Answer<BatchResults> {
        self.call(&Call::of(OfficerCall::SubmitBatch, &[]).with_json(body)?.with_key(key)?).await
    }

    /// Defines regions and stations. The `ops` listener serves this call too.
    pub async fn define_regions(&self, key: Uuid, body: &RegionsBody) -> Answer<Defined> {
        self.define(OfficerCall::DefineRegions, key, body).await
    }

    /// Defines contests. The body has the format that `/contests` returns. The `ops` listener serves this call too.
    pub async fn define_contests(&self, key: Uuid, body: &serde_json::Value) -> Answer<Defined> {
        self.define(OfficerCall::DefineContests, key, body).await
    }

    /// Defines accounts. At most 100 accounts per call may have a plain-text password. The `ops` listener serves this
    /// call too.
    pub async fn define_accounts(&self, key: Uuid, body: &AccountsBody) -> Answer<Defined> {
        self.define(OfficerCall::DefineAccounts, key, body).await
    }

    async fn define<B: serde::Serialize + Sync>(
        &self,
        kind: OfficerCall,
        key: Uuid,
        body: &B,
    ) -> Answer<Defined> {
        self.call(&Call::of(kind, &[]).with_json(body)?.with_key(key)?).await
    }
}

/// The read calls. Both the `public` and the `officer` listener serve them.
impl<T: Transport + ?Sized> Client<T> {
    /// Sends a GET request for `path`, which may include a query: `/api/v1/contests?consistency=linearizable`.
    pub async fn read<V: serde::de::DeserializeOwned>(&self, path: impl Into<String>) -> Answer<V> {
        self.call(&Call::new(Method::GET, path)).await
    }

    pub async fn contests(&self) -> Answer<Contests> {
        self.call(&Call::of(PublicCall::ListContests, &[])).await
    }

    /// A region with its direct children.
    pub async fn region(&self, region: &str) -> Answer<RegionPage> {
        self.call(&Call::of(PublicCall::GetRegion, &[region])).await
    }

    pub async fn results(&self, contest: &str, region: &str) -> Answer<ResultsPage> {
        self.call(&Call::of(PublicCall::GetResults, &[contest, region])).await
    }

    pub async fn station(&self, station: &str) -> Answer<StationPage> {
        self.call(&Call::of(PublicCall::GetStation, &[station])).await
    }

    /// The form of a station with its history.
    pub async fn tally(&self, station: &str, contest: &str) -> Answer<TallyPage> {
        self.call(&Call::of(PublicCall::GetTally, &[station, contest])).await
    }

    /// The bytes of an attachment that an accepted form refers to.
    pub async fn attachment(&self, sha256: &str) -> Answer<Bytes> {
        self.call_for_bytes(&Call::of(PublicCall::DownloadAttachment, &[sha256])).await
    }

    /// The changes after a log index.
    pub async fn changes(&self, after: u64, limit: usize, wait_ms: u64) -> Answer<Changes> {
        let query = format!("after={after}&limit={limit}&wait_ms={wait_ms}");
        self.call(&Call::of(PublicCall::ListChanges, &[]).with_query(Some(query))).await
    }

    /// The public cluster status.
    pub async fn status(&self) -> Answer<Status> {
        self.call(&Call::of(PublicCall::GetStatus, &[])).await
    }
}

/// Calls of the `ops` listener.
impl<T: Transport + ?Sized> Client<T> {
    /// The cluster as operators see it.
    pub async fn cluster(&self) -> Answer<Cluster> {
        self.call(&Call::of(OpsCall::GetCluster, &[])).await
    }

    /// Allocates the next node number. A retry may skip a number; numbers are never reused.
    pub async fn allocate_node(&self) -> Answer<NodeNumber> {
        self.call(&Call::of(OpsCall::AllocateNode, &[])).await
    }

    pub async fn invite(&self, body: &InvitationBody) -> Answer<Invitation> {
        self.call(&Call::of(OpsCall::Invite, &[]).with_json(body)?).await
    }

    pub async fn invitation(&self, id: &str) -> Answer<Invitation> {
        self.call(&Call::of(OpsCall::GetInvitation, &[id])).await
    }

    /// Answers an invited node's request to join.
    pub async fn answer_invitation(&self, id: &str, answer: &JoinAnswer) -> Answer<Invitation> {
        let call = Call::of(OpsCall::AnswerInvitation, &[id]);
        self.call(&call.with_json(answer)?).await
    }

    pub async fn withdraw(&self, id: &str) -> Answer<()> {
        self.call_without_result(&Call::of(OpsCall::WithdrawInvitation, &[id])).await
    }

    /// Adds a learner, or promotes it if the requested role is `voter`.
    pub async fn add_member(&self, member: &MemberBody, accepts_risk: bool) -> Answer<()> {
        let call = Call::of(OpsCall::AddMember, &[]).with_query(site_risk(accepts_risk)).with_json(member)?;
        self.call_without_result(&call).await
    }

    /// Removes a member. Pass the cluster's name as `forced_by` to skip the check that enough voters remain.
    pub async fn remove_member(&self, id: u64, forced_by: Option<&str>, accepts_risk: bool) -> Answer<()> {
        let force = forced_by.map(|name| format!("force={}", encoded(name)));
        self.call_without_result(
            &Call::of(OpsCall::RemoveMember, &[&id.to_string()])
                .with_query(force)
                .with_query(site_risk(accepts_risk)),
        )
        .await
    }

    /// Replaces a voter with a learner.
    pub async fn replace_member(&self, old: u64, new: u64, accepts_risk: bool) -> Answer<()> {
        let call = Call::of(OpsCall::ReplaceMember, &[&old.to_string()]).with_query(site_risk(accepts_risk));
        self.call_without_result(&call.with_json(&ReplacementBody { by: new })?).await
    }

    /// Changes a member's addresses.
    pub async fn move_member(&self, member: &MemberBody) -> Answer<()> {
        let call = Call::of(OpsCall::MoveMember, &[&member.id.to_string()]);
        self.call_without_result(&call.with_json(member)?).await
    }

    /// Sets a member's site; `None` removes it.
    pub async fn set_site(&self, id: u64, site: Option<String>, accepts_risk: bool) -> Answer<()> {
        let call = Call::of(OpsCall::SetSite, &[&id.to_string()]).with_query(site_risk(accepts_risk));
        self.call_without_result(&call.with_json(&SiteBody { site })?).await
    }

    /// Names the sites that should lead, the best first.
    pub async fn prefer_sites(&self, sites: Vec<String>) -> Answer<()> {
        let call = Call::of(OpsCall::PreferSites, &[]);
        self.call_without_result(&call.with_json(&PreferredSitesBody { sites })?).await
    }

    /// Drains the addressed node: it gives up leadership and reports itself as not ready.
    pub async fn drain(&self) -> Answer<Leader> {
        self.call(&Call::of(OpsCall::Drain, &[])).await
    }

    /// Undoes [`Self::drain`].
    pub async fn resume(&self) -> Answer<()> {
        self.call_without_result(&Call::of(OpsCall::Resume, &[])).await
    }

    /// Registers a witness of the transparency log, or replaces its key.
    pub async fn set_witness(&self, name: &str, key: &str) -> Answer<()> {
        let call = Call::of(OpsCall::SetWitness, &[&encoded(name)]);
        self.call_without_result(&call.with_json(&WitnessBody { key: key.to_owned() })?).await
    }

    pub async fn remove_witness(&self, name: &str) -> Answer<()> {
        self.call_without_result(&Call::of(OpsCall::RemoveWitness, &[&encoded(name)])).await
    }

    /// Asks the voter that receives this request to replace its signing key for the transparency log.
    pub async fn replace_log_key(&self) -> Answer<()> {
        self.call_without_result(&Call::of(OpsCall::ReplaceLogKey, &[])).await
    }

    /// Transfers leadership to the given voter. With `None`, the cluster chooses the voter.
    pub async fn transfer(&self, to: Option<u64>) -> Answer<Leader> {
        let call = Call::of(OpsCall::TransferLeadership, &[]);
        self.call(&call.with_json(&TransferBody { to })?).await
    }

    /// Reports rollout progress to the addressed node. `None` means that the rollout has ended.
    pub async fn note_rollout(&self, rollout: Option<&Rollout>) -> Answer<()> {
        self.call_without_result(&Call::of(OpsCall::ReportRollout, &[]).with_json(&rollout)?).await
    }

    /// Where attachments are stored, as this node sees it.
    pub async fn storage(&self) -> Answer<StorageStatus> {
        self.call(&Call::of(OpsCall::GetStorage, &[])).await
    }

    /// Makes the node write, read and list in its bucket.
    pub async fn check_bucket(&self) -> Answer<()> {
        self.call_without_result(&Call::of(OpsCall::CheckBucket, &[])).await
    }

    pub async fn snapshot(&self) -> Answer<Snapshot> {
        self.call(&Call::of(OpsCall::TakeSnapshot, &[])).await
    }

    pub async fn raise_level(&self, level: u32) -> Answer<Level> {
        self.call(&Call::of(OpsCall::RaiseLevel, &[]).with_json(&Level { level })?).await
    }

    /// Starts a virus rescan of all attachments on the addressed node.
    pub async fn rescan(&self) -> Answer<Rescanned> {
        self.call(&Call::of(OfficerCall::StartRescan, &[])).await
    }

    /// Progress and findings of the node's virus rescan of attachments.
    pub async fn rescanned(&self) -> Answer<Rescanned> {
        self.call(&Call::of(OfficerCall::GetRescan, &[])).await
    }

    pub async fn lost_attachments(&self, next: Option<&str>) -> Answer<LostAttachments> {
        let query = next.map(|next| format!("next={next}"));
        self.call(&Call::of(OpsCall::ListLostAttachments, &[]).with_query(query)).await
    }

    /// The node's current state hash, and the hashes that it retains for earlier indexes.
    pub async fn hash_points(&self) -> Answer<HashPoints> {
        self.call(&Call::of(OpsCall::ListStateHashes, &[])).await
    }

    /// The current state hash, or the one retained for an index.
    pub async fn state_hash(&self, index: Option<u64>) -> Answer<StateHash> {
        let query = index.map(|index| format!("index={index}"));
        self.call(&Call::of(OpsCall::GetStateHash, &[]).with_query(query)).await
    }
}

/// The parameter that lets a change of members end the survival of a site's loss.
fn site_risk(is_accepted: bool) -> Option<String> {
    is_accepted.then(|| "accept_site_risk=true".to_owned())
}
