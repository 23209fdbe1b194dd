//! The picture and the text of a link preview, for ballots of any length.

use api_reads::fixture::{Country, station};
use api_reads::ports::Queries as _;
use api_reads::standing::{Outlet, Standing};
use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Principal};
use tally::contest::Contest;
use tally::form::Form;
use tally::ids::ContestId;
use tally::organiser::OrganiserChange;
use tally::region::RegionCode;
use tally::sample::{self, ADMIN};
use tally::station::Submission;

use crate::web::summary::Summary;
use crate::web::{Conditions, picture};

/// The result of `count` pairs. A rehearsal and an organiser make the picture's footer tall.
fn summary(count: u32) -> Summary {
    let (country, id) = (Country::new(), ContestId::parse("uji").unwrap());
    for level in 2..=tally::LEVEL_FLOOR {
        country.accept(Principal::System, Command::RaiseLevel { level });
    }
    let change = OrganiserChange { name: Some("KPU Kota".to_owned()), ..OrganiserChange::default() };
    country.accept(Principal::Operator, Command::DefineOrganiser(change));
    let pair = |order: u32| sample::option(&order.to_string(), &format!("Suryadi{order} - Wulandari"), order);
    let options = (1..=count).map(pair).collect();
    let contest = Contest { id, options, partial_forms: true, ..sample::contest() };
    country.accept(Principal::Operator, Command::DefineContest(contest));
    country.accept(Principal::Operator, sample::amend(Amendment::BeginRehearsal));
    let form = Form { votes: (0..count).map(|place| 1 + place % 5).collect(), ..Form::default() };
    let submission = Submission { form, ..Submission::default() };
    country.accept(ADMIN, FormStep::Report { submission }.on(id, station("1101011001001")));
    let view = country.local().unwrap();
    let contest = view.contest(&id).unwrap().unwrap();
    let standing = Standing::read(&*view, Outlet::Picture, &contest, RegionCode::NATION).unwrap().unwrap();
    Summary::of(&*view, &standing, Conditions::quiet(0))
}

#[test]
fn picture_shows_each_contestant_and_keeps_its_shape() {
    for count in [2, 4, 5, 7, 18, 24, 54, 200] {
        let summary = summary(count);
        let texts = picture::draw(&summary).texts;
        let is_drawn = |option: &&crate::web::options::OptionLine| {
            let name = format!("{}. Surya", option.number);
            texts.windows(2).any(|pair| pair[0].starts_with(&name) && pair[1] == option.percent)
        };
        let drawn = summary.options.iter().filter(is_drawn).count();
        assert_eq!(drawn, count as usize, "{texts:?}");
        let picture = image::load_from_memory(&picture::png(&summary).unwrap()).unwrap();
        assert_eq!(picture.width() * 378, picture.height() * 720);
        assert_eq!(picture.width() == 720, count <= 18, "{count}");
    }
}

#[test]
fn preview_text_counts_the_omitted_contestants() {
    let description = |count| summary(count).frame.preview.unwrap().description;
    assert!(!description(4).contains("peserta lain"));
    assert!(description(5).ends_with("%. 1 peserta lain tidak ditampilkan."), "{}", description(5));
}
