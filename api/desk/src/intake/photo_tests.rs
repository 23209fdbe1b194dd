//! Tests of accepted, rotated and refused photos.

use image::codecs::jpeg::JpegEncoder;
use image::{ImageEncoder as _, Rgb, RgbImage};

use super::*;

/// EXIF data with a 90 degree clockwise orientation and a GPS tag.
fn exif() -> Vec<u8> {
    let mut bytes = b"II*\0\x08\0\0\0\x02\0".to_vec();
    // EXIF tag Orientation: type SHORT, count 1, value 6.
    bytes.extend_from_slice(&[0x12, 0x01, 3, 0, 1, 0, 0, 0, 6, 0, 0, 0]);
    // EXIF tag GPSInfo: type LONG, count 1, offset of the next directory.
    bytes.extend_from_slice(&[0x25, 0x88, 4, 0, 1, 0, 0, 0, 38, 0, 0, 0]);
    bytes.extend_from_slice(&[0, 0, 0, 0]);
    // GPSLatitudeRef, ASCII, "S".
    bytes.extend_from_slice(&[1, 0, 1, 0, 2, 0, 2, 0, 0, 0, b'S', 0, 0, 0, 0, 0, 0, 0]);
    bytes
}

/// Left half red, right half blue.
fn red_blue_image(width: u32, height: u32) -> RgbImage {
    RgbImage::from_fn(
        width,
        height,
        |x, _| if x < width / 2 { Rgb([250, 10, 10]) } else { Rgb([10, 10, 250]) },
    )
}

fn jpeg_with_exif(pixels: &RgbImage) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut bytes, 90);
    encoder.set_exif_metadata(exif()).unwrap();
    encoder.encode_image(pixels).unwrap();
    bytes
}

fn contains(bytes: &[u8], wanted: &[u8]) -> bool {
    bytes.windows(wanted.len()).any(|window| window == wanted)
}

fn png_of(pixels: &RgbImage) -> Vec<u8> {
    let mut bytes = Vec::new();
    DynamicImage::from(pixels.clone()).write_with_encoder(PngEncoder::new(&mut bytes)).unwrap();
    bytes
}

#[test]
fn rewrite_applies_orientation_and_strips_exif() {
    let input = jpeg_with_exif(&red_blue_image(64, 32));
    assert!(contains(&input, b"Exif"));
    let (media_type, output) = rewrite(MediaType::Jpeg, &input).unwrap();
    assert_eq!(media_type, MediaType::Jpeg);
    assert!(!contains(&output, b"Exif") && !contains(&output, b"II*"), "metadata is gone");
    let output = image::load_from_memory_with_format(&output, ImageFormat::Jpeg).unwrap().into_rgb8();
    assert_eq!(output.dimensions(), (32, 64), "turned");
    let (above, below) = (output.get_pixel(16, 8), output.get_pixel(16, 56));
    assert!(above[0] > 200 && below[2] > 200, "what was left is above: {above:?} {below:?}");
}

#[test]
fn reencoding_preserves_photos_with_odd_dimensions() {
    for (width, height) in [(1, 1), (17, 3), (333, 251)] {
        let shade = |x: u32, y: u32| u8::try_from((x + y) / 4).unwrap();
        let colour = DynamicImage::from(RgbImage::from_fn(width, height, |x, y| Rgb([shade(x, y), 200, 40])));
        for pixels in [colour.grayscale(), colour] {
            let mut input = Vec::new();
            pixels.write_with_encoder(JpegEncoder::new_with_quality(&mut input, 100)).unwrap();
            let output = image::load_from_memory(&rewrite(MediaType::Jpeg, &input).unwrap().1).unwrap();
            assert_eq!((output.width(), output.height(), output.color()), (width, height, pixels.color()));
            let errors = output
                .as_bytes()
                .iter()
                .zip(pixels.as_bytes())
                .map(|(output, input)| output.abs_diff(*input));
            assert!(errors.max().unwrap() <= 8, "{width} x {height}, {:?}", pixels.color());
        }
    }
}

#[test]
fn png_stays_png_and_webp_becomes_jpeg() {
    let pixels = red_blue_image(40, 30);
    let (media_type, output) = rewrite(MediaType::Png, &png_of(&pixels)).unwrap();
    assert_eq!(media_type, MediaType::Png);
    let output = image::load_from_memory_with_format(&output, ImageFormat::Png).unwrap().into_rgb8();
    assert_eq!(output, pixels, "no pixel changes");
    let mut webp = Vec::new();
    let encoder = image::codecs::webp::WebPEncoder::new_lossless(&mut webp);
    encoder.write_image(pixels.as_raw(), 40, 30, image::ExtendedColorType::Rgb8).unwrap();
    let (media_type, output) = rewrite(MediaType::Webp, &webp).unwrap();
    assert_eq!(media_type, MediaType::Jpeg);
    assert!(output.starts_with(&[0xff, 0xd8, 0xff]));
}

#[test]
fn rewrite_drops_data_appended_to_an_image() {
    let mut input = jpeg_with_exif(&red_blue_image(16, 16));
    input.extend_from_slice(b"PK\x03\x04 <script>alert(1)</script>");
    let (_, output) = rewrite(MediaType::Jpeg, &input).unwrap();
    assert!(!contains(&output, b"script") && !contains(&output, b"PK\x03\x04"));
    // Data appended to the input does not change the output.
    let (_, alone) = rewrite(MediaType::Jpeg, &jpeg_with_exif(&red_blue_image(16, 16))).unwrap();
    assert_eq!(output, alone);
}

/// A small PNG whose header claims these dimensions.
fn png_claiming(width: u32, height: u32) -> Vec<u8> {
    let mut bytes = png_of(&red_blue_image(2, 2));
    let mut header = b"IHDR".to_vec();
    header.extend_from_slice(&width.to_be_bytes());
    header.extend_from_slice(&height.to_be_bytes());
    header.extend_from_slice(&[8, 2, 0, 0, 0]);
    let mut crc = flate2::Crc::new();
    crc.update(&header);
    header.extend_from_slice(&crc.sum().to_be_bytes());
    bytes.splice(12..33, header);
    bytes
}

#[test]
fn oversized_dimensions_in_the_header_are_refused() {
    for (width, height) in [(20_000, 10_000), (40_000, 1), (6_400, 6_400), (u32::MAX >> 1, u32::MAX >> 1)] {
        assert_eq!(rewrite(MediaType::Png, &png_claiming(width, height)).unwrap_err(), PhotoFault::Pixels);
    }
}

#[test]
fn broken_images_are_refused() {
    let whole = jpeg_with_exif(&red_blue_image(64, 64));
    for bytes in [&b"\xff\xd8\xff"[..], b"", whole.get(..40).unwrap(), &png_claiming(4_000, 4_000)] {
        let kind = if bytes.starts_with(b"\x89") { MediaType::Png } else { MediaType::Jpeg };
        assert_eq!(rewrite(kind, bytes).unwrap_err(), PhotoFault::Unreadable);
    }
}
