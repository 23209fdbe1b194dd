//! Finds synthetic places in a synthetic list.

use node_client::table_file::TableFile;
use tally::region::Level;

use super::register::CodedPlaces;
use super::*;

const REGIONS: [(&str, &str); 16] = [
    ("9801", "KABUPATEN MERANTI"),
    ("980101", "Kota Damar Selatan"),
    ("9801011001", "Kenari"),
    ("9801012002", "Kenari"),
    ("9801012003", "Sungai Jati Dua"),
    ("9801012004", "Mahoni I II"),
    ("980102", "Gaharu"),
    ("9801022001", "Cendana"),
    ("9801022002", "Trembesi"),
    ("9801022003", "Ulin/Bangkirai"),
    ("9801022004", "Sengon Timur"),
    ("9871", "KOTA ADMINISTRASI MERANTI"),
    ("987101", "Akasia"),
    ("9871011001", "Cendana"),
    ("9871011002", "Kampung Randu"),
    ("98", "RIMBA"),
];

fn gazetteer() -> Gazetteer {
    let mut gazetteer = Gazetteer::default();
    for (code, name) in REGIONS {
        gazetteer.add(RegionCode::parse(code).unwrap(), name);
    }
    gazetteer
}

/// A place such as `Gaharu > Cendana`, or `Cendana = 9801022001`.
fn place(text: &str) -> Place {
    let (names, code) = text.split_once(" = ").unwrap_or((text, ""));
    let levels = [Level::Village, Level::District, Level::Regency];
    let mut names: Vec<_> = levels.into_iter().zip(names.rsplit(" > ").map(str::to_owned)).collect();
    names.reverse();
    Place { names, code: RegionCode::parse(code) }
}

/// The village of the first place, in a file that has all of them.
fn first(texts: &[&str], answers: &str) -> Option<u64> {
    let places: Vec<Place> = texts.iter().copied().map(place).collect();
    let answers = Answers::new(&toml::from_str(answers).unwrap());
    resolve(&gazetteer(), RegionCode::NATION, &places, &answers).village(0)?.ok().map(RegionCode::number)
}

#[test]
fn spellings_of_one_name_give_its_village() {
    for (text, village) in [
        ("DAMAR SELATAN > SEI JATI II", 9_801_012_003),
        ("Kec. Damar Selatan > Kel. Kenari", 9_801_011_001),
        ("Distrik Damar Selatan > Ds. Kenari", 9_801_012_002),
        ("Mahoni I,II", 9_801_012_004),
        ("Kampung Trembesi", 9_801_022_002),
        ("Bangkirai", 9_801_022_003),
        ("Randu", 9_871_011_002),
        ("Kota Meranti > Akasia > Cendana", 9_871_011_001),
        ("Meranti > Gaharu > Cendana", 9_801_022_001),
        ("Gaharru > Cendana", 9_801_022_001),
    ] {
        assert_eq!(first(&[text], ""), Some(village), "{text}");
    }
}

#[test]
fn name_without_evidence_gives_no_village() {
    for text in [
        "Cendana",
        "Kenari",
        "Mahoni III",
        "Kota Randu",
        "Gaharu > Trembisi",
        "Akasia > Trembesi",
        "Damar Utara > Sungai Jati Dua",
        "Kab. Meranti > Akasia > Cendana",
    ] {
        assert_eq!(first(&[text], ""), None, "{text}");
    }
}

#[test]
fn rest_of_the_file_explains_another_spelling() {
    let others = ["Gaharu > Cendana", "Gaharu > Ulin", "Gaharu > Trembesi"];
    let last = |text| first(&[&[text][..], &others].concat(), "");
    assert_eq!(last("Gaharu > Sengun Timur"), Some(9_801_022_004));
    assert_eq!([last("Gaharu > Sengon Barat"), last("Gaharu > Waru"), last("Gaharu > Cendono")], [None; 3]);
    assert_eq!(first(&["Waru > Cendana", "Waru > Ulin", "Waru > Trembesi"], ""), Some(9_801_022_001));
    assert_eq!(first(&["Kenari 70020", "Kenari 70011"], ""), Some(9_801_012_002));
    assert_eq!(first(&["Kenari 70020"], ""), None);
    let full = ["Kenari", "Kel. Kenari", "Sungai Jati Dua", "Mahoni I II"]
        .map(|name| format!("Damar Selatan > {name}"));
    let rural = full.clone().map(|text| text.replace("Kel. Kenari", "Negeri Kennari"));
    assert_eq!(first(&rural.each_ref().map(String::as_str), ""), Some(9_801_011_001));
    let full = full.each_ref().map(String::as_str);
    assert_eq!([first(&full, ""), first(&full[..2], "")], [Some(9_801_012_002), None]);
}

#[test]
fn answer_settles_a_village_or_a_district() {
    let twins = "Kenari = '9801011001'\n'Kenari.' = '98.01.01.2002'";
    assert_eq!(first(&["KENARI.", "KENARI"], twins), Some(9_801_012_002));
    assert_eq!(first(&["Waru > Cendana"], "Waru = '987101'"), Some(9_871_011_001));
    assert_eq!(first(&["Waru > Cendana"], "'Waru / Cendana' = '9801022001'"), Some(9_801_022_001));
}

#[test]
fn code_is_kept_only_if_its_name_agrees() {
    for text in
        ["Trembesi = 9801022001", "Trembesi = 9801022009", "Trembesi = 9801012009", "Waru = 9801022001"]
    {
        assert_eq!(first(&[text], ""), None, "{text}");
    }
    for texts in
        [&["Cendono = 9801022001"][..], &["Waru = 9801022001", "Trembesi = 9801022002", "Ulin = 9801022003"]]
    {
        assert_eq!(first(texts, ""), Some(9_801_022_001), "{texts:?}");
    }
    assert_eq!(first(&["Akasia > Trembesi = 9871011009"], ""), Some(9_871_011_009));
    assert_eq!(first(&["Trembesi = 9801022009"], "Trembesi = '9801022009'"), Some(9_801_022_009));
}

#[test]
fn names_beside_the_codes_of_stations_are_compared() {
    let compare = |name: &str| {
        let text = format!("kode_tps,Kelurahan\n9801022001001,{name}\n9801022001002,{name}\n");
        let file = TableFile::embedded("hasil", text.as_bytes()).unwrap();
        let places = CodedPlaces::read(&file, &api_loading::register::stations_shape()).unwrap();
        places.compare(&gazetteer(), &file, &Answers::default(), false).map_err(|failure| failure.text)
    };
    assert_eq!([compare("CENDANA"), compare("-")], [Ok(()), Ok(())]);
    let fault = compare("Trembesi").unwrap_err();
    assert!(fault.contains("line 2") && fault.contains("has the code 9801022002"), "{fault}");
    assert_eq!(fault.lines().count(), 1);
}
