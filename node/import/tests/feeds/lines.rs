//! Each line has a role, or the file stops.

use node_import::feed::Content;

use super::{BY_NAME, LONG, OWN, contents, votes};

const FIRST: &str = "3171011001001,100,20,5";
const SECOND: &str = "3171011001002,20,100,5";

#[test]
fn line_that_may_be_another_header_stops_the_file() {
    for line in [
        "TPS,02,01,03",
        "No TPS,2,1,3",
        "TPS,Paslon 2,Paslon 1,3",
        "Total per TPS,Budi,Ani,Cici",
        "Jumlah,2,1,3",
        "Jumlah,100026,100025,100027",
        "Jumlah,2,1,5",
        ",2,1,3",
        ",Budi,Ani,Cici",
        "1,3,2,4",
        "(1),(2),(3),(4)",
        "3171011001,2,1,3",
        "Total %,2,1,3",
        "TPS;Budi;Ani;Cici",
        "\"TPS,Budi,Ani,Cici",
        "TPS,Budi,Ani",
    ] {
        let message = contents(&format!("{OWN}\n{FIRST}\n{line}\n{SECOND}\n"), "").unwrap_err();
        assert!(message.contains(" 3: "), "{line}: {message}");
    }
    assert!(contents(&format!("{OWN},memo\n{FIRST},a\n{OWN},Dodi\n{SECOND},7\n"), "").is_err());
}

#[test]
fn header_stops_the_file_although_the_filter_would_leave_it_out() {
    let mapping = format!("[only]\njenis = 'ppwp'\n{LONG}");
    let text = |line: &str| {
        format!("jenis,kode_tps,calon,suara\nppwp,3171011001001,1,2\n{line}\nppwp,3171011001002,3,1\n")
    };
    assert!(contents(&text("Pemilihan,TPS,Perolehan,Nomor"), &mapping).is_err());
    assert_eq!(votes(&text("kecamatan,,1,500"), &mapping), [[2, 0, 0], [0, 0, 1]]);
}

#[test]
fn titles_sums_and_copies_of_the_header_are_skipped() {
    for lines in [
        format!("(1),(2),(3),(4)\n{FIRST}\n-1,-2,-3,-4\n{SECOND}"),
        format!("1,2,3,4\n{FIRST}\n\n{OWN}\n1,2,3,4\n{SECOND}"),
        format!("Kecamatan Menteng\n{FIRST}\nHalaman 2,,,\n{SECOND}\nSumber: KPU\n,Ketua,,Sekretaris"),
        format!("{FIRST}\nProvinsi:,DKI,Kota:,Jakarta\n{OWN}\n{SECOND}"),
        format!("{FIRST}\nJumlah desa,100,20,5\n{SECOND}\nJumlah desa,20,100,5\nTotal,120,120,10"),
        format!("Total,120,120,10\nSubtotal,100,20,5\n{FIRST}\nSubtotal,20,100,5\n{SECOND}"),
        format!("{FIRST}\nJumlah,100,20,6\n{SECOND}\nJumlah,1,2,3\nPersen,48%,48%,4%"),
        format!("{FIRST}\n{SECOND}\n,120,120,10"),
        format!("{FIRST}\n\"Desa Tidung, Kec. Seribu, Kab. Seribu\",,,\n\"RW 01, 02, 03\",,,\n{SECOND}"),
        format!("{FIRST}\nJumlah (%),\"80,0\",\"16,0\",\"4,0\"\nTotal %,80,16,4\nJumlah TPS,1,,\n{SECOND}"),
        format!("{FIRST}\nJumlah,150,31,9\n{SECOND}"),
        format!("{FIRST}\n3171011001003,belum,masuk,\n{SECOND}"),
    ] {
        assert_eq!(votes(&format!("{OWN}\n{lines}\n"), ""), [[100, 20, 5], [20, 100, 5]], "{lines}");
    }
}

#[test]
fn last_line_with_votes_is_not_taken_for_a_title() {
    for line in [",100,20,5", "TPS 2,20,100,5", "3171011001002;20;100;5", "TPS 3171011001002 20 100 5"] {
        assert!(contents(&format!("{OWN}\n{FIRST}\n{line}\n"), "").is_err(), "{line}");
    }
}

#[test]
fn table_with_names_of_places_has_the_same_roles() {
    let header = "Kecamatan,Desa,TPS,suara_p1,suara_p2,suara_p3";
    let text = |line: &str| {
        format!("{header}\n1,2,3,4,5,6\nCiamis,Sukamaju,1,100,20,5\n{line}\nCikoneng,Sukamaju,1,20,100,5\n")
    };
    for line in ["Ciamis,Sukamaju,Jumlah,100,20,5", "Jumlah,Sukamaju,1,100,20,5", "Cikoneng,,,,,"] {
        assert_eq!(votes(&text(line), BY_NAME), [[100, 20, 5], [20, 100, 5]], "{line}");
    }
    for line in ["Kec,Kel,No,2,1,3", "Kec,Kel,TPS 1,2,1,3", "1,2,3,5,4,6", ",,2,70,30,1"] {
        assert!(contents(&text(line), BY_NAME).unwrap_err().contains(" 4: "), "{line}");
    }
    let below = format!("Kec,Kel,No,B,A,C\nCiamis,Sukamaju,2,20,100,5\n{}", text(""));
    assert!(contents(&below, BY_NAME).unwrap_err().contains(" 2: "));
}

#[test]
fn row_that_is_cut_off_early_is_not_taken_for_a_title() {
    let by_name = "Kecamatan,Desa,TPS,suara_p1,suara_p2,suara_p3\nCiamis,Sukamaju,1,100,20,5\nCikon";
    for (text, mapping) in [(format!("{OWN}\n{FIRST}\n31710"), ""), (by_name.to_owned(), BY_NAME)] {
        let read = contents(&text, mapping);
        assert!(matches!(read.as_deref(), Ok([Content::Form(..), Content::Malformed(_)])), "{read:?}");
    }
}

#[test]
fn column_numbers_do_not_hide_another_header() {
    for line in ["TPS,Budi,Ani,Cici", "Total per TPS,2,1,3"] {
        let text = format!("{OWN}\n(1),(2),(3),(4)\n{FIRST}\n{line}\n(1),(2),(3),(4)\n{SECOND}\n");
        assert!(contents(&text, "").unwrap_err().contains(" 4: "), "{line}");
    }
}
