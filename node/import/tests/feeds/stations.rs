//! A station has a form from all of its rows, or none.

use node_import::feed::{Content, Feed};

use super::{BY_NAME, LONG, OWN, contents, contents_of, open, votes, votes_of};

#[test]
fn rows_of_a_station_are_gathered_in_any_order() {
    let text = "kode_tps,calon,suara\n3171011001001,1,30\n3171011001002,1,31\n3171011001001,2,150\n\
                31.71.01.1001.002,2.0,151.0\n";
    assert_eq!(votes(text, LONG), [[30, 150, 0], [31, 151, 0]]);
}

#[test]
fn file_that_exceeds_the_memory_limit_is_read_in_several_passes() {
    let rows = (1..=3)
        .flat_map(|option| (1..=50).map(move |number| format!("3171011001{number:03},{option},{number}")));
    let text = format!("kode_tps,calon,suara\n3171011002001,2,7\n{}", rows.collect::<Vec<_>>().join("\n"));
    let (file, layout) = open(&text, LONG).unwrap();
    let expected: Vec<Vec<u32>> = (1..=50).map(|number| vec![number; 3]).chain([vec![0, 7, 0]]).collect();
    let read = votes_of(contents_of(&Feed::check_within(&file, &layout, 5_000).unwrap()));
    assert_eq!(read.into_values().collect::<Vec<_>>(), expected);
    assert!(Feed::check_within(&file, &layout, 500).is_err(), "one station exceeds the limit");
}

#[test]
fn scattered_file_gives_each_form_once_in_the_order_of_stations() {
    let code = |row: u32| format!("3171{:02}1001{:03}", 1 + row % 10, 1 + row / 10);
    let rows: Vec<String> = (0..3_000).map(|row| format!("{},{row},2,3", code(row))).collect();
    let read = contents(&format!("kode_tps,suara_p1,suara_p2,suara_p3\n{}", rows.join("\n")), "").unwrap();
    let station =
        |content: &Content| if let Content::Form(station, _) = content { Some(*station) } else { None };
    assert!(read.iter().map(station).is_sorted());
    let expected = (0..3_000).map(|row| (code(row).parse().unwrap(), vec![row, 2, 3])).collect();
    assert_eq!(votes_of(read), expected);
}

#[test]
fn merged_cells_of_the_station_stop_the_file() {
    for rows in ["3171011001001,1,30\n,2,150\n,3,20", "3171011001001,1,30\n,2,30"] {
        let message = contents(&format!("kode_tps,calon,suara\n{rows}\n"), LONG).unwrap_err();
        assert!(message.contains(" 3: ") && message.contains("kode_tps"), "{message}");
    }
}

#[test]
fn station_with_a_refused_row_has_no_form() {
    let mapping = format!("[only]\njenis = 'ppwp'\n{LONG}");
    for row in [
        "3171011001001,2,15O,ppwp,",
        "3171011001001,2,150",
        "3171011001001,4,150,ppwp,",
        "3171011001001,1,30,ppwp,",
        "3171011001001,2,150,,",
        "3171011001001,2,150,ppwp,PSU",
        "317101100101,2,150,ppwp,",
    ] {
        let whole = "3171011001002,1,1,ppwp,\n3171011001002,2,2,ppwp,\n3171011001002,3,3,ppwp,";
        let text = format!(
            "kode_tps,calon,suara,jenis,psu\n3171011001001,1,30,ppwp,\n3171011001001,3,20,ppwp,\n{whole}\n{row}\n"
        );
        assert_eq!(votes(&text, &mapping), [[1, 2, 3]], "{row}");
    }
}

#[test]
fn different_rows_of_one_station_give_no_form() {
    for second in ["60,80,10,PSU", "100,50,20,PSU", ",,,PSU", "100,50,21,", "100,50"] {
        let text =
            format!("{OWN},psu\n3171011001001,100,50,20,\n3171011001002,1,2,3,\n3171011001001,{second}\n");
        let read = contents(&text, "").unwrap();
        let [Content::Form(station, _), Content::Malformed(fault)] = read.as_slice() else {
            panic!("{read:?}")
        };
        assert_eq!((station.station_number(), fault.line), (2, Some(4)));
    }
}

#[test]
fn copy_of_a_whole_form_counts_once() {
    let read =
        contents(&format!("{OWN}\n1101012001001,1,2,3\n11.01.01.2001.001,1,2,3.0\n1101012001001,,,"), "");
    assert!(matches!(read.as_deref(), Ok([Content::Form(..), Content::Repeated(_), Content::WithoutVotes])));
    let rows = "3171011001001,1,30\n3171011001001,2,150\n";
    assert_eq!(votes(&format!("kode_tps,calon,suara\n{rows}{rows}"), LONG), [[30, 150, 0]]);
}

#[test]
fn village_is_found_by_its_names_in_the_register() {
    let station = |place: &str, more: &str| {
        let text = format!("Kecamatan,Desa,TPS,suara_p1,suara_p2,suara_p3\n{place},TPS 07,100,20,5\n");
        let read = contents(&text, &format!("{BY_NAME}{more}")).unwrap();
        match read.as_slice() {
            [Content::Form(station, _)] => Ok(station.number()),
            [Content::WrongStation(fault)] => Err(fault.cause.english.clone()),
            _ => panic!("{read:?}"),
        }
    };
    assert_eq!(station("CIAMIS,SUKAMAJU", ""), Ok(3_207_012_001_007));
    assert_eq!(station("Kec. Ciamis,Desa Imbanagararaya", ""), Ok(3_207_012_002_007));
    assert_eq!(station("Cikoneng,Suka Maju", ""), Ok(3_207_022_002_007));
    assert!(station("Ciamis,Buniseuri", "").unwrap_err().contains("no registered village"));
    assert!(station("Cipaku,Buniseuri", "").unwrap_err().contains("3207032001, 3205012001"));
    assert_eq!(
        station("Cipaku,Buniseuri", "[villages]\n'Cipaku / Buniseuri' = '3207032001'"),
        Ok(3_207_032_001_007)
    );
}

#[test]
fn headings_of_setup_need_no_mapping() {
    let text = "nama_kec,Kelurahan,No. TPS,suara_p1,suara_p2,suara_p3\nDistrik Cikonneng,Kampung Suka Maju,1,100,20,5\n";
    let read = votes_of(contents(text, "").unwrap());
    assert_eq!(Vec::from_iter(read), [(3_207_022_002_001, vec![100, 20, 5])]);
}

#[test]
fn mapping_combines_rows_of_one_station_into_a_form() {
    let mapping = "station = 'tps'\nvillage = 'desa'\ncompute_sums = true\n[villages]\nTidung = '31.01.02.1001'\n\
        [only]\njenis = 'presiden'\n[rows]\nkey = 'pilihan'\ncount = 'suara'\nabsent_is_zero = true\n\
        [columns]\nsuara_p1 = 'A'\nsuara_p2 = 'B'\nsuara_p3 = 'C'\nsuara_tidak_sah = ['kosong', 'rusak']";
    let text = "jenis;desa;tps;pilihan;suara\npresiden;TIDUNG;7;A;1.200\ndpr;Tidung;7;A;9\npresiden;TIDUNG;7;kosong;2\n\
        presiden;TIDUNG;7;C;5\npresiden;TIDUNG;7;rusak;1\npresiden;Tidung;8;D;1\npresiden;Lain;1;A;1";
    let read = contents(text, mapping).unwrap();
    let [Content::Form(station, form), Content::WrongCount(_), Content::WrongStation(_)] = read.as_slice()
    else {
        panic!("{read:?}")
    };
    assert_eq!(station.to_string(), "3101021001007");
    assert_eq!(
        (form.votes.as_slice(), form.valid, form.invalid, form.total),
        (&[1_200, 0, 5][..], Some(1_205), Some(3), Some(1_208))
    );
}
