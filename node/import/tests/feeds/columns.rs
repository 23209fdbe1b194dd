//! The names of the columns do not change what a file means.

use node_client::table_file::TableFile;
use node_import::feed::{Content, Feed, Layout, Numbering};
use node_import::mapping::Mapping;
use node_setup::failure::Failure;
use tally::form::Form;

use super::{BY_ID, OWN, WIDE, contents, contents_of, open, presidential, votes};

const NAMINGS: [(&str, &str); 3] = [(OWN, ""), (BY_ID, ""), ("kode_tps,Ani,Budi,Cici", WIDE)];

/// The form of a row with more columns, in each naming.
fn forms(columns: &str, cells: &str) -> [Form; 3] {
    NAMINGS.map(|(header, mapping)| {
        let boxes = columns.split(',').filter(|name| !mapping.is_empty() && name.contains('_'));
        let mapping = boxes.fold(mapping.to_owned(), |mapping, name| format!("{mapping}{name} = '{name}'\n"));
        let read =
            contents(&format!("{header},{columns}\n3171011001002,120,60,15,{cells}\n"), &mapping).unwrap();
        let [Content::Form(_, form)] = read.as_slice() else { panic!("{read:?}") };
        form.clone()
    })
}

#[test]
fn unread_zeros_are_unknown_under_every_naming() {
    let columns = "dpt_l,dpt_p,dpt_j,pengguna_total_j,suara_sah,suara_tidak_sah";
    let unread = Form { votes: vec![120, 60, 15], turnout_total: Some(200), ..Form::default() };
    assert_eq!(forms(columns, "0,0,0,200,0,0"), [(); 3].map(|()| unread.clone()));
    for form in forms(columns, "125,125,250,0,195,0") {
        assert_eq!((form.voter_list(), form.voted(), form.invalid), (Some(250), None, Some(0)));
    }
}

#[test]
fn zeros_of_an_export_are_kept_under_every_naming() {
    for form in forms("dpt_l,dpt_p,dpt_j,suara_sah,state,revision,contest", "0,0,0,0,reported,1,ppwp") {
        assert_eq!((form.voter_list(), form.valid), (Some(0), Some(0)));
    }
    for form in forms("dpt_l,dpt_p,dpt_j,suara_sah,status,revisi", "0,0,0,0,Diterima,1") {
        assert_eq!((form.voter_list(), form.valid), (None, None), "another sheet may have such columns");
    }
}

#[test]
fn voter_list_and_voters_may_be_totals_only() {
    let expected = Form {
        votes: vec![120, 60, 15],
        registered_total: Some(250),
        turnout_total: Some(200),
        ..Form::default()
    };
    assert_eq!(forms("dpt_j,pengguna_total_j", "250,200"), [(); 3].map(|()| expected.clone()));
    assert_eq!(forms("dpt_l,dpt_p,dpt_j,pengguna_total_j", ",,250,200")[0], expected);
    assert_eq!(forms("Jumlah DPT,Pengguna hak pilih", "250,200")[0], expected);
    assert_eq!(forms("dpt_j", "0")[0].voter_list(), None);
}

#[test]
fn origin_is_read_under_every_naming() {
    for (header, mapping) in NAMINGS {
        let read = |marks: &str| {
            let text = format!("{header},state,contest,count_kind,demo\n3171011001001,101,103,41,{marks}\n");
            let (file, layout) = open(&text, mapping).unwrap();
            let feed = Feed::check(&file, &layout).unwrap();
            let is_held = matches!(contents_of(&feed)[0], Content::Held(_));
            (feed.origin.other_contest, [feed.origin.rehearsal, feed.origin.demo, is_held])
        };
        assert_eq!(read("OK,Presiden,,"), (None, [false; 3]));
        assert_eq!(read("reported,ppwp,,"), (None, [false; 3]));
        assert_eq!(read("reported,pkwkp-31,,"), (Some("pkwkp-31".to_owned()), [false; 3]));
        assert_eq!(read("reported,ppwp,rehearsal,"), (None, [true, false, false]));
        assert_eq!(
            read("reported,ppwp,,\"DEMO. Angka rekaan, bukan hasil pemilu.\""),
            (None, [false, true, false])
        );
        assert_eq!(read("held,ppwp,,tidak"), (None, [false, false, true]));
    }
}

#[test]
fn votes_of_an_unknown_option_stop_the_file_unless_the_mapping_leaves_them_out() {
    for name in [
        "4. Dodi",
        "Kotak kosong",
        "Dodi",
        "Paslon 4",
        "No. 4",
        "P4",
        "Jumlah Dodi",
        "Jumlah Paslon Dodi",
        "Suara sah Dodi",
        "Dodi (No. 4)",
        "votes.4",
        "",
    ] {
        let text = |header: &str| format!("{header},{name},suara_sah\n3171011001001,100,20,5,7,132\n");
        for header in [OWN, BY_ID] {
            let message = contents(&text(header), "").unwrap_err();
            assert!(message.contains(&format!("{name:?}")) && message.contains("--columns"), "{message}");
        }
        let (file, layout) = open(&text("kode_tps,Ani,Budi,Cici"), WIDE).unwrap();
        let warnings = Feed::check(&file, &layout).unwrap().warnings;
        assert_eq!(
            warnings.len(),
            usize::from(!["Dodi", "Jumlah Dodi", "Suara sah Dodi", ""].contains(&name)),
            "{name}"
        );
    }
}

#[test]
fn column_of_single_votes_stops_the_file_if_the_valid_votes_include_it() {
    let text = format!("{OWN},Dodi,suara_sah\n3171011001001,100,20,5,1,126\n3171011001002,90,20,5,0,115\n");
    assert!(contents(&text, "").unwrap_err().contains("\"Dodi\""));
}

#[test]
fn columns_without_votes_do_not_stop_the_file() {
    let text = format!(
        "#,{OWN},jumlah_foto,RT,No TPS,DPTb,Persen paslon 1,Jumlah suara,memo,unggah,Relawan\n\
         1,3171011001001,100,20,5,3,4,1,2,80,125,baik,20240215101421,Dodi\n"
    );
    assert_eq!(votes(&text, ""), [[100, 20, 5]]);
    for (columns, cells) in [
        ("id_partai,kode_paslon,jumlah_calon,surat_suara_kosong,saksi,L,P", "4,2,3,0,2,60,65"),
        ("verified,terkumpul,", "1,125,125"),
        ("umur,suara_sah", "41,125"),
    ] {
        assert_eq!(votes(&format!("{OWN},{columns}\n3171011001001,100,20,5,{cells}\n"), ""), [[100, 20, 5]]);
    }
}

#[test]
fn advice_for_a_missing_column_follows_the_names_of_the_file() {
    for (header, mapping, advice) in [
        ("kode_tps,votes.100025,votes.100027", "", "votes.100026"),
        ("kode_tps,suara_p1,suara_p3", "", "suara_p2"),
        (&format!("{BY_ID},registered.male,registered.total"), "", "registered.female"),
        (OWN, "[columns]\n'votes.100025' = 'a'\n'votes.100027' = 'c'", "votes.100026"),
    ] {
        let message = contents(header, mapping).unwrap_err();
        assert!(message.contains(advice), "{message}");
    }
}

#[test]
fn header_with_unusable_count_columns_is_refused() {
    for (more, named) in
        [("suara_p4", "suara_p4"), ("dpt_l,dpt_p", "dpt_j"), ("suara_tidk_sah", "suara_tidak_sah")]
    {
        let failure = contents(&format!("kode_tps,suara_p1,suara_p2,suara_p3,{more}\n"), "").unwrap_err();
        assert!(failure.contains(named), "{}", failure);
    }
}

#[test]
fn ambiguous_vote_columns_are_refused_without_explicit_numbering() {
    let votes = |numbers: [u32; 3], columns: &str, numbering| {
        let mut contest = presidential();
        contest.options.iter_mut().zip(numbers).for_each(|(option, number)| option.order = number);
        let file =
            TableFile::embedded("feed", format!("kode_tps,{columns}\n1101012001001,10,20,30\n").as_bytes())?;
        let layout = Layout::new(&contest, &Mapping::default(), numbering)?;
        let Content::Form(_, form) = contents_of(&Feed::check(&file, &layout)?).remove(0) else {
            panic!("no form")
        };
        Ok::<_, Failure>(form.votes)
    };
    let (first, later) = ("suara_p1,suara_p2,suara_p3", "Suara P2,Suara P3,Suara P5");
    for (numbers, columns) in [([2, 1, 3], first), ([5, 3, 2], first), ([2, 3, 5], later)] {
        let text = votes(numbers, columns, None).unwrap_err().text;
        assert!(
            text.contains("--vote-columns number") && text.contains("votes.100025, votes.100026"),
            "{text}"
        );
    }
    for (numbers, columns, numbering, expected) in [
        ([2, 3, 5], first, None, [10, 20, 30]),
        ([2, 1, 3], "votes.100026,votes.100025,votes.100027", None, [20, 10, 30]),
        ([2, 1, 3], first, Some(Numbering::Position), [10, 20, 30]),
        ([2, 1, 3], first, Some(Numbering::Number), [20, 10, 30]),
        ([5, 3, 2], later, Some(Numbering::Number), [30, 20, 10]),
    ] {
        assert_eq!(votes(numbers, columns, numbering).unwrap(), expected, "{numbers:?} {columns}");
    }
    let mut contest = presidential();
    contest.options.swap(0, 1);
    let joined = format!("kode_tps,votes.100026,votes.100025,votes.100027\nkode_tps,{first}\n");
    let (file, layout) = (
        TableFile::embedded("feed", joined.as_bytes()).unwrap(),
        Layout::new(&contest, &Mapping::default(), None),
    );
    assert!(Feed::check(&file, &layout.unwrap()).is_err());
    let mapping = toml::from_str("[columns]\nsuara_p1 = 'A'\nsuara_p2 = 'B'\nsuara_p3 = 'C'").unwrap();
    assert!(Layout::new(&contest, &mapping, None).unwrap_err().text.contains("--vote-columns"));
}
