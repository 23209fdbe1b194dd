//! Tests of accepted and refused PDFs.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::ZlibEncoder;

use super::*;

fn packed(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn stream(dictionary: &str, data: &[u8]) -> Vec<u8> {
    let mut object = format!("<<{dictionary} /Length {}>>\nstream\n", data.len()).into_bytes();
    object.extend_from_slice(data);
    object.extend_from_slice(b"\nendstream");
    object
}

/// Builds a PDF from `objects`, numbered from 1. The first object is the document catalogue.
fn document(objects: &[Vec<u8>], trailer: &str) -> Vec<u8> {
    let mut bytes = b"%PDF-1.5\n%\xe2\xe3\xcf\xd3\n".to_vec();
    let mut offsets = Vec::new();
    for (number, object) in (1..).zip(objects) {
        offsets.push(bytes.len());
        bytes.extend_from_slice(format!("{number} 0 obj\n").as_bytes());
        bytes.extend_from_slice(object);
        bytes.extend_from_slice(b"\nendobj\n");
    }
    let table = bytes.len();
    let size = objects.len() + 1;
    bytes.extend_from_slice(format!("xref\n0 {size}\n0000000000 65535 f \n").as_bytes());
    for offset in &offsets {
        bytes.extend_from_slice(format!("{offset:010} 00000 n \n").as_bytes());
    }
    let end = format!("trailer\n<</Size {size} /Root 1 0 R {trailer}>>\nstartxref\n{table}\n%%EOF\n");
    bytes.extend_from_slice(end.as_bytes());
    bytes
}

/// A one-page PDF with text, followed by the objects in `more`.
fn with(catalogue: &str, more: &[Vec<u8>]) -> Vec<u8> {
    let mut objects = vec![
        format!("<</Type /Catalog /Pages 2 0 R {catalogue}>>").into_bytes(),
        b"<</Type /Pages /Kids [3 0 R] /Count 1>>".to_vec(),
        b"<</Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents 4 0 R>>".to_vec(),
        stream("/Filter /FlateDecode", &packed(b"BT /F1 12 Tf (C.HASIL) Tj ET")),
    ];
    objects.extend_from_slice(more);
    document(&objects, "")
}

#[test]
fn plain_pdf_is_accepted() {
    assert_eq!(inspect(&with("", &[])), Ok(()));
    let harmless = stream("/Type /ObjStm /N 1 /First 4 /Filter /FlateDecode", &packed(b"9 0 <</Lang (id)>>"));
    assert_eq!(inspect(&with("/Lang (id)", &[harmless])), Ok(()));
}

#[test]
fn pdf_with_active_content_is_refused() {
    for catalogue in [
        "/OpenAction <</S /JavaScript /JS (app.alert(1))>>",
        "/OpenAction 5 0 R",
        "/AA <</WC <</S /URI /URI (http://x)>>>>",
        "/Names <</JavaScript 5 0 R>>",
        "/Names <</EmbeddedFiles 5 0 R>>",
        "/AcroForm <</XFA 5 0 R>>",
        "/A <</S /Launch /F (cmd.exe)>>",
        "/A <</S /Java#53cript /J#53 (x)>>",
        "/A <</S /#4c#61#75#6e#63#68>>",
        "/A#41 <<>>",
        "/Annots [<</Subtype /RichMedia>>]",
    ] {
        let verdict = inspect(&with(catalogue, &[]));
        assert!(matches!(verdict, Err(DocumentFault::Active(_))), "{catalogue}: {verdict:?}");
    }
}

#[test]
fn script_in_an_object_stream_is_refused() {
    // Pad the script so that Flate compresses it. Flate stores short input verbatim, and `scan_raw_names` would then
    // find the script without decompressing it.
    let script = [&b"9 0 <</S /J#61vaScript /JS (app.alert(1))>>"[..], &[b' '; 500]].concat();
    let object = |dictionary: &str, data: &[u8]| with("", &[stream(dictionary, data)]);
    for (dictionary, data) in [
        ("/Type /ObjStm /N 1 /First 4 /Filter /FlateDecode", packed(&script)),
        ("/Type /Obj#53tm /N 1 /First 4 /Filter [/FlateDecode]", packed(&script)),
        ("/Type /ObjStm /N 1 /First 4", script.clone()),
    ] {
        let verdict = inspect(&object(dictionary, &data));
        assert!(matches!(verdict, Err(DocumentFault::Active(_))), "{dictionary}: {verdict:?}");
    }
    let twice = packed(&packed(&script));
    for filter in ["[/FlateDecode /FlateDecode]", "/ASCII85Decode", "/LZWDecode"] {
        let dictionary = format!("/Type /ObjStm /N 1 /First 4 /Filter {filter}");
        assert!(inspect(&object(&dictionary, &twice)).is_err(), "{filter}");
    }
    let inner = stream("/Type /ObjStm /N 1 /First 4 /Filter /FlateDecode", &packed(&script));
    assert_eq!(inspect(&with("", &[stream("", &inner)])), Err(DocumentFault::Opaque), "hidden in a stream");
}

#[test]
fn encrypted_pdf_is_refused() {
    let objects = [b"<</Type /Catalog>>".to_vec(), b"<</Filter /Standard /V 1>>".to_vec()];
    assert_eq!(inspect(&document(&objects, "/Encrypt 2 0 R")), Err(DocumentFault::Opaque));
}

#[test]
fn pdf_over_size_or_count_limits_is_refused() {
    let bomb = packed(&vec![b' '; 9 * 1024 * 1024]);
    let objects = stream("/Type /ObjStm /N 1 /First 4 /Filter /FlateDecode", &bomb);
    assert_eq!(inspect(&with("", &[objects])), Err(DocumentFault::Excessive));
    let page = packed(&vec![b' '; 300 * 1024 * 1024]);
    let pages = vec![stream("/Filter /FlateDecode", &page); 2];
    assert_eq!(inspect(&with("", &pages)), Err(DocumentFault::Excessive));
    let many_tokens = format!("[{}]", "0 ".repeat(TOKENS_MAX));
    assert_eq!(inspect(&with("", &[many_tokens.into_bytes()])), Err(DocumentFault::Excessive));
    let numbers = 3..=PAGES_MAX + 3;
    let kids: Vec<String> = numbers.clone().map(|number| format!("{number} 0 R")).collect();
    let kids = kids.join(" ");
    let mut objects = vec![
        b"<</Type /Catalog /Pages 2 0 R>>".to_vec(),
        format!("<</Type /Pages /Kids [{kids}] /Count {}>>", PAGES_MAX + 1).into_bytes(),
    ];
    objects.extend(numbers.map(|_| b"<</Type /Page /Parent 2 0 R>>".to_vec()));
    assert_eq!(inspect(&document(&objects, "")), Err(DocumentFault::Excessive));
}

#[test]
fn malformed_pdf_is_refused_as_unreadable() {
    for bytes in
        [&b"%PDF-1.7"[..], b"%PDF-1.7\n1 0 obj <<>> stream", b"%PDF-\xff\xff\xff", b"%PDF-1.4\n((((((("]
    {
        assert_eq!(inspect(bytes), Err(DocumentFault::Unreadable), "{bytes:?}");
    }
}

const SECRET: &str = "NAMA-PETUGAS";

/// A JPEG, and the same one with EXIF, a comment and bytes after its end.
fn jpegs() -> (Vec<u8>, Vec<u8>) {
    let pixels =
        image::RgbImage::from_fn(64, 64, |x, y| image::Rgb([x, y, x * y].map(|n| n.to_le_bytes()[0])));
    let mut plain = io::Cursor::new(Vec::new());
    pixels.write_to(&mut plain, image::ImageFormat::Jpeg).unwrap();
    let (plain, secret) = (plain.into_inner(), SECRET.as_bytes());
    let (exif, comment) = (b"\xff\xe1\x00\x14Exif\0\0", b"\xff\xfe\x00\x0e");
    let marked = [&plain[..2], exif, secret, comment, secret, &plain[2..], secret].concat();
    (plain, marked)
}

fn with_image(filter: &str, image: &[u8]) -> Vec<u8> {
    with("/Gambar 5 0 R", &[stream(&format!("/Subtype /Image /Filter {filter}"), image)])
}

fn cleaned(bytes: Vec<u8>) -> Document {
    let cleaned = clean(bytes.into()).unwrap();
    assert_eq!(find(&cleaned, SECRET.as_bytes()), None);
    let document = Document::load_mem(&cleaned).unwrap();
    let page = document.get_object((4, 0)).and_then(Object::as_stream).unwrap();
    assert_eq!(page.get_plain_content().unwrap(), b"BT /F1 12 Tf (C.HASIL) Tj ET");
    document
}

#[test]
fn pdf_without_metadata_keeps_its_bytes() {
    let bytes = with_image("/DCTDecode", &jpegs().0);
    assert_eq!(clean(bytes.clone().into()).unwrap(), bytes);
}

#[test]
fn pdf_loses_its_information_xmp_and_authors() {
    let information = with("", &[format!("<</Title ({SECRET})>>").into_bytes()]);
    let root = find(&information, b"/Root").unwrap();
    cleaned([&information[..root], b"/Info 5 0 R ", &information[root..]].concat());
    cleaned(with("/Metadata 5 0 R", &[stream("/Type /Metadata /Subtype /XML", SECRET.as_bytes())]));
    cleaned(with(&format!("/Annots [<</Subtype /Text /Rect [0 0 1 1] /T ({SECRET})>>]"), &[]));
}

#[test]
fn pdf_loses_its_earlier_revisions() {
    let mut bytes = with("/Lang 5 0 R", &[format!("({SECRET})").into_bytes()]);
    let (earlier, object) = (find(&bytes, b"xref\n").unwrap(), bytes.len());
    bytes.extend(b"5 0 obj\n(id)\nendobj\n");
    let trailer =
        format!("trailer\n<</Size 6 /Root 1 0 R /Prev {earlier}>>\nstartxref\n{}\n%%EOF\n", bytes.len());
    bytes.extend(format!("xref\n5 1\n{object:010} 00000 n \n{trailer}").bytes());
    cleaned(bytes);
}

#[test]
fn embedded_jpeg_loses_its_exif_and_keeps_its_pixels() {
    let (plain, marked) = jpegs();
    let image =
        |bytes| cleaned(bytes).get_object((5, 0)).and_then(Object::as_stream).unwrap().content.clone();
    assert_eq!(image(with_image("/DCTDecode", &marked)), plain);
    let (repacked, mut unpacked) =
        (image(with_image("[/FlateDecode /DCTDecode]", &packed(&marked))), Vec::new());
    ZlibDecoder::new(repacked.as_slice()).read_to_end(&mut unpacked).unwrap();
    assert_eq!(unpacked, plain);
}

#[test]
fn image_with_unreachable_metadata_is_refused() {
    let marked = jpegs().1;
    for (filter, image) in [
        ("[/ASCII85Decode /DCTDecode]", &marked[..]),
        ("/JPXDecode", &marked),
        ("9 0 R", &marked),
        ("/DCTDecode", &marked[..10]),
    ] {
        assert_eq!(clean(with_image(filter, image).into()), Err(DocumentFault::Metadata), "{filter}");
    }
}

#[test]
fn inline_jpeg_is_refused_and_other_inline_images_are_not() {
    let drawing = |filter: &str, image: &[u8]| {
        [format!("BI /W 64 /H 64 /BPC 8 /CS /RGB {filter} ID ").as_bytes(), image, b" EI"].concat()
    };
    let page = |drawing: &[u8]| {
        let objects = [
            b"<</Type /Catalog /Pages 2 0 R>>".to_vec(),
            b"<</Type /Pages /Kids [3 0 R] /Count 1>>".to_vec(),
            b"<</Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Contents [4 0 R]>>".to_vec(),
            stream("/Filter /FlateDecode", &packed(drawing)),
        ];
        document(&objects, "")
    };
    for filter in ["/F /DCT", "/Filter /DCTDecode", "/F [/A85 /DCT]", "/F /D#43T"] {
        let drawing = drawing(filter, &jpegs().1);
        let forms = ["/Subtype /Form", "/Subtype 9 0 R /BBox [0 0 1 1]", "/PatternType 1"];
        let forms = forms.map(|dictionary| with("/Cap 5 0 R", &[stream(dictionary, &drawing)]));
        for bytes in forms.into_iter().chain([page(&drawing)]) {
            assert_eq!(clean(bytes.into()), Err(DocumentFault::Metadata), "{filter}");
        }
    }
    let plain = page(
        &[b"BT /F1 9 Tf (SK 12/DCT/2024, DCS/DCT) Tj ET ".to_vec(), drawing("", &[7; 64 * 64 * 3])].concat(),
    );
    assert_eq!(clean(plain.clone().into()).unwrap(), plain);
    assert_eq!(clean(page(&vec![b' '; 33 << 20]).into()), Err(DocumentFault::Excessive));
}
