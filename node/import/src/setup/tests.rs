//! Reads tables as offices write them, against the shipped list.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use node_client::table_file::TableFile;
use tally::region::{Level, RegionCode, StationCode};

use super::*;
use crate::mapping::Mapping;
use crate::profiles::Profiles;

const CLEAN: &str = "kode_tps,dpt\n1374011001001,412\n1374011001002,398\n1374021008001,505\n";

fn city() -> Area {
    Area::find("Kota Padang Panjang").unwrap()
}

fn mapped(area: &Area, text: &str, mapping: &str) -> Result<StationList, String> {
    let file = TableFile::embedded("tps", text.as_bytes()).unwrap();
    StationList::read(&file, area, &toml::from_str(mapping).unwrap()).map_err(|fault| fault.text)
}

fn stations(area: &Area, text: &str) -> Result<StationList, String> {
    mapped(area, text, "")
}

/// What a list would store.
fn content(list: StationList) -> (BTreeMap<StationCode, Option<u32>>, BTreeMap<RegionCode, String>) {
    (list.voters, list.regions)
}

/// The names on the ballot, in the order of their numbers.
fn ballot(text: &str) -> Result<Vec<String>, String> {
    let file = TableFile::embedded("calon", text.as_bytes()).unwrap();
    let contest =
        read_ballot(&file, &city(), &Mapping::default(), &mut Profiles::beside("calon.csv".as_ref()));
    Ok(contest.map_err(|fault| fault.text)?.options.into_iter().map(|option| option.name).collect())
}

#[test]
fn area_is_found_by_code_or_unambiguous_name() {
    for (wanted, code) in [
        ("13.74", "1374"),
        ("padang panjang", "1374"),
        ("Kab. Bogor", "3201"),
        ("KOTA BOGOR", "3271"),
        ("Provinsi Jambi", "15"),
        ("Sumatera Barat", "13"),
        ("DK Jakarta", "31"),
        ("DIY", "34"),
        ("D.I. Yogyakarta", "34"),
        ("Kota Jambi", "1571"),
        ("Kota Padangsidimpuan", "1277"),
    ] {
        assert_eq!(Area::find(wanted).unwrap().code.to_string(), code, "{wanted}");
    }
    let both = Area::find("Bogor").unwrap_err().text;
    assert!(both.contains("Kabupaten Bogor (3201)") && both.contains("Kota Bogor (3271)"), "{both}");
    assert!(Area::find("Padang Panjng").unwrap_err().text.contains("Kota Padang Panjang (1374)"));
    for wanted in ["Jambi", "137401", "0", "", "Atlantis"] {
        assert!(Area::find(wanted).unwrap_err().text.starts_with("--region"), "{wanted}");
    }
}

#[test]
fn office_tables_read_like_the_clean_one() {
    let area = city();
    let clean = stations(&area, CLEAN).unwrap();
    assert_eq!((clean.voters(), clean.regions.len(), clean.empty_villages(&area).len()), (1_315, 6, 14));
    let clean = content(clean);
    for text in [
        "namaKecamatan,namaKelurahan,tps,jmlPemilihLaki,jmlPemilihPerempuan,totalPemilih\n\
         Padang Panjang Timur,Ganting,1,200,212,412\n,Ganting,2,200,198,398\n,Balai-Balai,1,250,255,505\n",
        "desakel,No TPS,LK,PR,JML,Ket\nDs. Ganting,1,200,212,412,\n,2,200,198,398,\nBalai Balai,1,250,255,505,\n",
        "No;Desa;TPS;Jumlah Pemilih;;;Ket\n;;;L;P;L+P;\n1;Ganting;1;200;212;412;\n2;;2;200;198;398;\n\
         No;Desa;TPS;Jumlah Pemilih;;;Ket\n;;;L;P;L+P;\n3;Balai-Balai;1;250;255;505;\nJ U M L A H;;3;650;665;1315;\n\
         ;;;;Padang Panjang, 20 September 2029;;\n;Ketua;;;Sekretaris;;\n;Ani Cendana;;;Budi Damar;;\n",
        "Nama;Nomor;DPTb;;DPT;;\nDesa;TPS;L;P;L;P;Jumlah\nGanting;1;1;2;200;212;412\nGanting;2;0;0;200;198;398\n\
         Balai-Balai;1;3;1;250;255;505\n",
        "desa;tps;Jumlah Pemilih;;\nGanting;1;200;212;412\nGanting;2;200;198;398\nBalai-Balai;1;250;255;505\n",
        "desa,tps,Total DPT,Paslon 1,Jumlah\nGanting,1,412,9,9\nGanting,2,398,9,9\nBalai-Balai,1,505,9,9\n",
        "desa,tps,dpt\nBalai-Balai,1,505\nGanting,1,412\n,2,398\nGanting Total,,810\nGrand Total,,1315\n",
        "desa,tps,dpt\nJumlah,,1315\nGanting,,\n,1,412\n,2,398\n,,810\nBalai-Balai,,\n,1,505\n",
        "desa,tps,dpt\nGanting,1,412\nGanting,2,398\nBalai-Balai,1,505\nTotal,4,1315\n",
        "kelurahan,tps,dpt\nGanting,1,412\nGanting,2,398\nBalai-balai,1,505\n",
        "kode_desa,tps,l,p\n13.74.01.1001,001,200,212\n13.74.01.1001,002,200,198\n13.74.02.1008,1.0,250,255\n",
        "REKAPITULASI DPT\n\nNo;Kecamatan;Desa/Kelurahan;No. TPS;L;P;L+P\n(1);(2);(3);(4);(5);(6);(7)\n\
         1;Kec. Padang Panjang Timur;KEL. GANTING;TPS 001;200;212;412\n\
         2;PADANG PANJANG TIMUR;Ganting;TPS 002;200;198;398\n;JUMLAH;;2;400;410;810\n\
         3;Padang Panjang Barat;BALAI BALAI;TPS 001;250;255;505\nTOTAL;;;3;650;665;1.315\n",
    ] {
        assert_eq!(stations(&area, text).map(content).as_ref(), Ok(&clean), "{text}");
    }
}

#[test]
fn wrong_station_row_is_refused_with_line_and_cure() {
    let area = city();
    for (row, cure) in [
        ("Padang Panjang Timur,Gantng,,2,400,,", "Ganting (1374011001)"),
        ("Padang Panjang Barat,Ganting,,2,400,,", "nearest: Ganting (1374011001)"),
        (",,,1,400,,", "does not continue the village above"),
        (",Ganting,,1,400,,", "line 2 already"),
        (",Ganting,,1000,400,,", "from 1 to 999"),
        (",Ganting,,2,4500,,", "too many for one station"),
        (",Ganting,,II,400,,", "from 1 to 999"),
        (",Sigando,,,,,", "from 1 to 999"),
        (",Ganting,1374011011,2,400,,", "has the code 1374011001, not 1374011011"),
        (",Ganting,1374021001,2,400,,", "has the code 1374011001, not 1374021001"),
        (",Kenari,1374011002,2,400,,", "which is Sigando"),
        ("JUMLAH,,,,810,,", "which is 412"),
        ("JUMLAH,,,2,412,,", "which is 1"),
        (",Ganting,,2,,,", "voters is missing"),
        (",Ganting,,2,400,200,201", "which is 401"),
        (",Ganting,1374011002,2,400,,", "has the code 1374011001"),
        (",,1375011001,2,400,,", "outside Kota Padang Panjang"),
        (",,1374011099,2,400,,", "has no region 1374011099"),
    ] {
        let text = format!("kecamatan,kelurahan,kode_desa,tps,dpt,l,p\n,Ganting,,1,412,,\n{row}\n");
        let fault = stations(&area, &text).unwrap_err();
        assert!(fault.contains("line 3") && fault.contains(cure), "{row}: {fault}");
    }
}

#[test]
fn village_that_the_list_lacks_takes_code_and_name_from_the_row() {
    let list = stations(&city(), "kelurahan,kode_desa,tps,dpt\nKAMPUNG BARU,1374011099,1,300\n").unwrap();
    let names: Vec<&str> = list.regions.values().map(String::as_str).collect();
    assert_eq!(names, ["Sumatera Barat", "Kota Padang Panjang", "Padang Panjang Timur", "Kampung Baru"]);
}

#[test]
fn village_named_like_a_sum_is_a_village() {
    let area = Area::find("8204").unwrap();
    let list = stations(&area, "desa,tps,dpt\nSum,1,300\nSum,2,200\nJumlah,2,500\n").unwrap();
    assert_eq!((list.codes().len(), list.voters()), (2, 500));
}

#[test]
fn station_with_an_address_like_a_sum_is_kept() {
    for text in [
        "no,desa,tps,dpt,lokasi\n1,Ganting,1,300,Sub Terminal\nJumlah,,1,300,\n2,Sigando,1,200,Grand Hotel\n",
        "kode_tps,dpt,lokasi\n1374011001001,300,\n1374011001002,200,Grand Hotel\n2,500,Jumlah Ganting\n",
    ] {
        let list = stations(&city(), text).unwrap();
        assert_eq!((list.codes().len(), list.voters()), (2, 500), "{text}");
    }
}

#[test]
fn villages_of_a_province_are_found_by_their_names() {
    let area = Area::find("Jawa Barat").unwrap();
    let villages: Vec<RegionCode> = area.regions.inside(Level::Village, area.code).collect();
    let mut text = "kabupaten_kota;kecamatan;desa;tps;dpt\n".to_owned();
    for village in &villages {
        let names: Vec<&str> =
            village.ancestry().take(3).map(|code| area.regions.name(code).unwrap()).collect();
        writeln!(text, "{};{};{};1;300", names[2], names[1], names[0].to_uppercase()).unwrap();
    }
    let found: Vec<_> = stations(&area, &text).unwrap().codes().iter().map(|code| code.village()).collect();
    assert_eq!(found, villages);
    let fault = stations(&area, "desa,tps,dpt\nSukamaju,1,300\n").unwrap_err();
    assert!(fault.contains("several villages"), "{fault}");
}

#[test]
fn ballot_joins_running_mates_and_needs_two_choices() {
    let area = city();
    let read = |text: &str| {
        let file = TableFile::embedded("calon", text.as_bytes()).unwrap();
        read_ballot(&file, &area, &Mapping::default(), &mut Profiles::beside("calon.csv".as_ref()))
            .map_err(|fault| fault.text)
    };
    let contest =
        read("No. Urut;Calon Wali Kota;Calon Wakil Wali Kota\n2;Kolom Kosong;-\n1;Ani, S.H.;Budi\n").unwrap();
    assert_eq!(contest.id, "pkwkk-1374");
    assert_eq!(contest.name, "Wali Kota dan Wakil Wali Kota Padang Panjang");
    let names: Vec<&str> = contest.options.iter().map(|option| option.name.as_str()).collect();
    assert_eq!(names, ["Ani, S.H. - Budi", "Kolom Kosong"]);
    let counted = "No;Nomor Urut Paslon;Wali Kota;Wakil Wali Kota\n1;2;Kolom Kosong;\n2;1;Ani, S.H.;Budi\n";
    assert_eq!(read(counted).unwrap().options, contest.options);
    for name in ["Urutan", "No. Paslon"] {
        let fault = read(&counted.replace("Nomor Urut Paslon", name)).unwrap_err();
        assert!(fault.contains("may hold the ballot numbers"), "{fault}");
    }
    assert!(read("nomor_urut,nama\n1,Ani - Budi\n").unwrap_err().contains("Kolom Kosong"));
    assert!(read("nomor_urut,nama\n1,Ani\n1,Budi\n").unwrap_err().contains("line 3"));
}

#[test]
fn ballots_as_offices_write_them_give_the_same_pairs() {
    for text in [
        "No,Nomor Undian,Calon,Wakil\n1,2,Citra,Dedi\n2,1,Ani,Budi\n",
        "No,Calon,Wakil\n(1),(2),(3)\n1.,Ani,Budi\n2 (dua),Citra,Dedi\n,Ketua KPU,\n,Eka Meranti,\n",
        "nomorUrut,namaPaslon\nNo. 1,\"Ani\nBudi\"\n02,\"Citra -\nDedi\"\n",
        "No,Nama\n1,Ani\n,Budi\n2,Citra\n,Dedi\n",
        "No,Nama,Jabatan\n1,Ani,Wali Kota\n2,Dedi,Wakil Wali Kota\n2,Citra,Wali Kota\n1,Budi,Wakil Wali Kota\n",
        "No,Nama,\n,Calon,Wakil\n1,Ani,Budi\n2,Citra,Dedi\n",
    ] {
        assert_eq!(ballot(text), Ok(vec!["Ani - Budi".to_owned(), "Citra - Dedi".to_owned()]), "{text}");
    }
    for (text, cause) in [
        ("No,Hasil,Nama\n1,2,Ani\n2,1,Citra\n", "may hold the ballot numbers"),
        ("No,Nama\n1 (dua),Ani\n2,Citra\n", "must be a ballot number"),
        ("No,Calon,Wakil\n1,Ani,Budi\n2,Citra,Dedi\n,Eka,Fajar\n", "line 4"),
        ("No,Nama,Sebagai\n1,Ani,Calon\n2,Budi,Wakil\n3,Citra,Calon\n4,Dedi,Wakil\n", "only a running mate"),
    ] {
        assert!(ballot(text).is_err_and(|fault| fault.contains(cause)), "{text}: {:?}", ballot(text));
    }
}

#[test]
fn voters_may_be_unknown() {
    let area = city();
    for (text, voters) in [
        ("nama_kel,nama_tps\nGanting,TPS 001\nGanting,TPS 002\n", [None, None]),
        ("desa,tps,dpt\nGanting,1,0\nGanting,2,398\n", [None, Some(398)]),
    ] {
        let list = stations(&area, text).unwrap();
        assert!(list.voters.values().eq(&voters) && list.warnings.len() == 1, "{list:?}");
    }
}

#[test]
fn doubtful_column_stops_the_file_until_it_is_named() {
    let area = city();
    for (text, cause, mapping, voters) in [
        ("desa,tps,DPT 2029,Jumlah\nGanting,1,430,280\n", "DPT 2029", "dpt = 'DPT 2029'", 430),
        ("desa,tps,DPT 2029\nGanting,1,430\n", "DPT 2029", "dpt = 'DPT 2029'", 430),
        ("desa,tps,Paslon 1,Jumlah\nGanting,1,150,280\n", "Jumlah", "dpt = ''", 0),
        ("desa,tps,dpt\nGanting,901,2100\n", "too many", "dpt = 'dpt'", 2_100),
        ("desa,tps,dpt\nGanting,2,900\nSigando,3,1400\n", "how many stations", "tps = 'tps'", 2_300),
    ] {
        let fault = stations(&area, text).unwrap_err();
        assert!(fault.contains(cause) && fault.contains("--columns"), "{fault}");
        assert_eq!(mapped(&area, text, &format!("[columns]\n{mapping}")).unwrap().voters(), voters);
    }
    assert!(
        stations(&area, "desa,tps,dpt,,ket\nGanting,1,200,212,\n").unwrap_err().contains("without a heading")
    );
}

#[test]
fn doubtful_names_are_listed_once_and_the_list_answers_them() {
    let area = city();
    let text = "kecamatan,desa,tps\nPadang Panjang Timur,Gantng,1\nPadang Panjang Timur,GANTNG,2\n\
                Padang Panjang Timur,Sigandu,1\n";
    let fault = stations(&area, text).unwrap_err();
    assert_eq!(fault.matches("is no registered village").count(), 2, "{fault}");
    let list = mapped(&area, text, &fault[fault.rfind("[villages]").unwrap()..]).unwrap();
    let codes: Vec<u64> = list.codes().into_iter().map(StationCode::number).collect();
    assert_eq!(codes, [1_374_011_001_001, 1_374_011_001_002, 1_374_011_002_001]);
}

#[test]
fn list_reports_its_districts_and_missing_villages() {
    let area = city();
    let list = stations(&area, "desa,tps,dpt\nGanting,1,412\nGanting,3,398\n").unwrap();
    let [district] = &list.districts()[..] else { panic!("{list:?}") };
    assert_eq!(
        (district.code.as_str(), district.villages, district.stations, district.voters),
        ("137401", 1, 2, 810)
    );
    let uncovered = list.uncovered(&area);
    assert_eq!((uncovered[0].1, uncovered.len(), list.villages().len()), ("Padang Panjang Barat", 8, 1));
    assert!(list.warnings[0].contains("station 2 in Ganting"), "{list:?}");
}

#[test]
fn every_station_and_district_gets_its_accounts() {
    let area = city();
    let rows = accounts(area.code, &stations(&area, CLEAN).unwrap().codes());
    let names: Vec<&str> = rows.iter().map(|row| row.username.as_str()).collect();
    assert_eq!(names.len(), 3 + 2 * 3 + 3);
    for name in ["admin-1374", "pengawas-1374", "pengesah-137402", "pemeriksa2-137401", "kpps-1374021008001"]
    {
        assert!(names.contains(&name), "{name} is not in {names:?}");
    }
}
