//! The organiser, and the short names and portraits of contestants.
//!
//! Invariant: an image is made only from an upload, which has passed the virus scan.

use api_contract::dto::organiser::{OrganiserBody, OrganiserPage, ProfileRequest, ProfilesBody};
use api_contract::error::Problem;
use api_desk::intake::{self, Thumbnail};
use axum::extract::State;
use axum::response::Response;
use tally::command::Command;
use tally::contest::Contest;
use tally::ids::AttachmentId;
use tally::organiser::{
    IMAGE_BYTES_MAX, Image, LogoChange, PORTRAITS_BYTES_MAX, PROFILES_MAX, Profile, ProfileProblem,
    profile_problem,
};

use super::master::{Commands, DefineRequest, define};
use super::params::Params;
use super::{HandlerState, ViewStamp, page};

pub(super) async fn show(State(state): State<HandlerState>, params: Params) -> Result<Response, Problem> {
    let view = state.view(params.read_options()?).await?;
    page(ViewStamp::of(&*view), &OrganiserPage::of(&*view.organiser()?))
}

pub(super) async fn set(request: DefineRequest) -> Result<Response, Problem> {
    let (mut change, upload) = OrganiserBody::parse(&request.body)?;
    if let Some(upload) = upload {
        change.logo =
            LogoChange::Set(image(&request.state, upload, Thumbnail::Logo, IMAGE_BYTES_MAX, "/logo").await?);
    }
    define(request, Commands::one(Command::DefineOrganiser(change), "organiser")).await
}

pub(super) async fn set_profiles(request: DefineRequest) -> Result<Response, Problem> {
    let (id, entries) = ProfilesBody::parse(&request.body)?;
    let contest = request.state.linearizable().await?.contest(&id)?;
    let contest = contest.ok_or_else(|| Problem::invalid_field("/contest", texts::contest_not_loaded()))?;
    let profiles = profiles(&request.state, &contest, entries).await?;
    if let Some(problem) = profile_problem(&contest, &profiles) {
        return Err(refusal(problem));
    }
    define(request, Commands::one(Command::DefineProfiles { contest: id, profiles }, "profiles")).await
}

async fn profiles(
    state: &HandlerState,
    contest: &Contest,
    entries: Vec<ProfileRequest>,
) -> Result<Vec<Profile>, Problem> {
    let bytes_max = IMAGE_BYTES_MAX.min(PORTRAITS_BYTES_MAX / entries.len().max(1));
    let mut profiles = Vec::with_capacity(entries.len());
    for (position, ProfileRequest { option, short_name, portrait: upload }) in (0..).zip(entries) {
        let known = contest.options.iter().find(|known| known.id == option);
        let name = known.ok_or_else(|| refusal(ProfileProblem::OptionUnknown(position)))?.name.clone();
        let mut profile = Profile { option, name, short_name, portrait: None };
        if let Some(upload) = upload {
            let pointer = format!("/profiles/{position}/portrait");
            profile.portrait = Some(image(state, upload, Thumbnail::Portrait, bytes_max, &pointer).await?);
        }
        profiles.push(profile);
    }
    Ok(profiles)
}

async fn image(
    state: &HandlerState,
    upload: AttachmentId,
    kind: Thumbnail,
    bytes_max: usize,
    pointer: &str,
) -> Result<Image, Problem> {
    let image = intake::reduce(&state.api.0.intake, state.ports(), upload, kind, bytes_max).await?;
    image.ok_or_else(|| Problem::invalid_field(pointer, texts::image_not_uploaded()))
}

fn refusal(problem: ProfileProblem) -> Problem {
    let at = |position: u32, field: &str| format!("/profiles/{position}{field}");
    let (pointer, detail) = match problem {
        ProfileProblem::PartyLists => ("/contest".to_owned(), texts::profiles_with_parties()),
        ProfileProblem::Size => ("/profiles".to_owned(), texts::too_many_contestants(PROFILES_MAX)),
        ProfileProblem::PortraitsIncomplete => ("/profiles".to_owned(), texts::portraits_incomplete()),
        ProfileProblem::OptionUnknown(position) => (at(position, "/option"), texts::option_unknown()),
        ProfileProblem::OptionRepeated(position) => (at(position, "/option"), texts::option_repeated()),
        ProfileProblem::ShortNameRepeated(position) => {
            (at(position, "/short_name"), texts::short_name_repeated())
        }
        ProfileProblem::Malformed(position) => (at(position, ""), texts::definition_malformed()),
    };
    Problem::invalid_field(&pointer, detail)
}
