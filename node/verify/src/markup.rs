//! Parses the HTML page of a region, and extracts the texts of each block (an element listed in `BLOCKS`).
//!
//! Invariant: only the elements and attributes of the site's templates are accepted. A comment, a style or a hidden
//! element could make a browser show text that differs from the extracted text.

use std::collections::BTreeMap;

/// `ROW` and `CELL` are markers inserted between a block's texts. `ROW` starts a row or an option's bar, and `CELL`
/// starts a cell. Real texts are trimmed, so they never start with a newline as the markers do.
pub(crate) const ROW: &str = "\ntr";
pub(crate) const CELL: &str = "\ntd";

/// The class of a tile whose region has counted few of its stations.
pub(crate) const THIN: &str = "thin";

const ELEMENTS: &str = "a body button caption circle dd defs details div dl dt footer form g h1 h2 head header html img \
    input label li line link main meta nav ol p path pattern rect script section small span strong summary svg table \
    tbody td text th thead title tr ul";
const VOID_ELEMENTS: [&str; 4] = ["img", "input", "link", "meta"];
/// The accepted attributes. Those that begin with `aria-` or `data-` are accepted too.
const ATTRIBUTES: &str = "action alt autocomplete charset checked class content cx cy d defer download enterkeyhint fill \
    for height href id lang lengthAdjust loading maxlength method name patternUnits property r rel reversed role rx scope \
    src stroke stroke-width tabindex textLength title transform type viewBox width x x1 x2 y y1 y2";
/// The `id` of each element that is a block. The texts inside a block are collected in one list.
const BLOCKS: [&str; 16] = [
    "asal",
    "banding",
    "baris",
    "calon",
    "data-induk",
    "garis",
    "jumlah",
    "kursi",
    "kursi-dapil",
    "legenda",
    "per",
    "petak",
    "pita",
    "progres",
    "ringkas",
    "suara",
];
/// Elements that hold names. Text may contain digits only in these elements and in those listed in `BLOCKS`.
const NAME_ELEMENTS: [&str; 5] = ["a", "h1", "nav", "small", "title"];
/// The elements allowed inside `NAME_ELEMENTS`.
const IN_NAMES: &str = "a img li ol rect small span svg ul";
/// The elements allowed around a block. A browser shows their content unchanged.
const CONTAINERS: &str = "body div footer header html main section table";
const NAMES: &str = "names";
const ENTITIES: [(&str, &str); 5] =
    [("&#34;", "\""), ("&#39;", "'"), ("&#60;", "<"), ("&#62;", ">"), ("&#38;", "&")];

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct PageText {
    /// The log index shown on the page.
    pub(crate) index: u64,
    blocks: BTreeMap<&'static str, Vec<String>>,
}

struct Tag<'h> {
    name: &'h str,
    attributes: BTreeMap<&'h str, &'h str>,
    is_closed: bool,
}

/// The number of a page's layout; `None` if the text does not claim to be a result page. The claim is not trusted: it
/// only decides between a full comparison and a notice.
pub(crate) fn layout(html: &str) -> Option<u32> {
    let (tag, body) = html.split_once("<body")?.1.split_once('>')?;
    if let Some((_, stated)) = tag.split_once(" data-layout=\"") {
        return stated.split_once('"')?.0.parse().ok();
    }
    // Release 0.5.0 published layout 1 without a number. The pages of earlier releases count as layout 0.
    let (_, progress) = body.split_once(" id=\"progres\" data-live")?;
    Some(progress.starts_with(" data-bases>").into())
}

fn is_among(words: &str, word: &str) -> bool {
    words.split(' ').any(|known| known == word)
}

/// The number of dots that path data draws. `None` if it draws anything else.
fn dots(path: &str) -> Option<usize> {
    let is_move = |step: &str| {
        let offsets = step.strip_prefix('m').and_then(|offsets| offsets.split_once(' '));
        offsets.is_some_and(|(x, y)| x.parse::<i16>().is_ok() && y.parse::<i16>().is_ok())
    };
    path.strip_suffix("h0")?.split("h0").try_fold(0, |count, step| is_move(step).then_some(count + 1))
}

impl<'h> Tag<'h> {
    /// Parses the text between the brackets of a start tag.
    fn parse(text: &'h str) -> Option<Self> {
        let open = text.trim_end_matches('/');
        let (name, mut rest) = open.split_once(' ').unwrap_or((open, ""));
        let mut attributes = BTreeMap::new();
        while !rest.is_empty() {
            let (key, after) = rest.split_at_checked(rest.find([' ', '=']).unwrap_or(rest.len()))?;
            let (value, after) =
                after.strip_prefix("=\"").map_or(Some(("", after)), |quoted| quoted.split_once('"'))?;
            let is_custom = (key.starts_with("aria-") || key.starts_with("data-"))
                && key.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
            if !(is_custom || is_among(ATTRIBUTES, key)) || attributes.insert(key, value).is_some() {
                return None;
            }
            rest = after.trim_start_matches(' ');
        }
        // The class `unseen` hides an element. Allow it only on the empty element `#kabar`, where the templates use it.
        if attributes.get("class").is_some_and(|class| class.contains("unseen"))
            && attributes.get("id") != Some(&"kabar")
        {
            return None;
        }
        let is_closed = open != text || VOID_ELEMENTS.contains(&name);
        is_among(ELEMENTS, name).then_some(Self { name, attributes, is_closed })
    }

    fn get(&self, attribute: &str) -> &'h str {
        self.attributes.get(attribute).copied().unwrap_or_default()
    }

    /// The address of a link. A static copy of the site has `data-href` if it lacks the page.
    fn link(&self) -> &'h str {
        self.attributes.get("href").copied().unwrap_or_else(|| self.get("data-href"))
    }

    /// Whether the style sheet can hide this tag, although it holds results. `outer` is the block of its parent.
    fn hides(&self, outer: Option<&'static str>) -> bool {
        let has_class =
            |words| self.get("class").split_ascii_whitespace().any(|class| is_among(words, class));
        match self.block(outer).filter(|block| *block != NAMES) {
            None => has_class("share won") && is_among(CONTAINERS, self.name),
            Some(block) => {
                self.name == "form"
                    || self.get("id") == "berkas"
                    || has_class("action")
                    || (has_class("links") && block != "kursi")
                    || (has_class("share won") && !["legenda", "petak"].contains(&block))
            }
        }
    }

    /// Whether this tag is allowed inside these open elements.
    fn fits(&self, open: &[(&str, Option<&'static str>)]) -> bool {
        let is_shown = || open.iter().all(|(name, _)| is_among(CONTAINERS, name));
        let block = open.last().and_then(|(_, block)| *block);
        let has_stroke = |key, element| {
            self.attributes.contains_key(key) && (block != Some("kursi") || self.name != element)
        };
        let is_image = self.get("src").starts_with("/citra/") && !self.get("alt").contains(char::is_numeric);
        let is_in = |element: &str| open.iter().any(|(name, _)| *name == element);
        let is_misplaced = match self.name {
            // The logo and the portraits. The style sheet keeps images in these places small.
            "img" => !(is_image && (is_in("header") || block == Some("suara"))),
            // A folded list must not hide results.
            "details" => block.is_some_and(|block| block != "kursi-dapil"),
            _ => false,
        };
        if is_misplaced
            || has_stroke("stroke", "path")
            || has_stroke("stroke-width", "g")
            || self.hides(block)
        {
            return false;
        }
        match open.last() {
            // Allow `transform` only on the map's squares. Elsewhere it could change the length of a bar in a chart.
            inside if self.attributes.contains_key("transform") => {
                self.name == "a"
                    && inside == Some(&("svg", Some("petak")))
                    && !BLOCKS.contains(&self.get("id"))
            }
            // A browser treats tags inside these elements as text.
            Some(("script" | "title", _)) => false,
            Some((_, Some(NAMES))) if !is_among(IN_NAMES, self.name) => false,
            _ => !BLOCKS.contains(&self.get("id")) || is_shown(),
        }
    }

    /// The block that this tag's texts belong to. `outer` is the block of the parent element.
    fn block(&self, outer: Option<&'static str>) -> Option<&'static str> {
        let own = BLOCKS.into_iter().find(|id| *id == self.get("id")).or(outer);
        own.or((self.name == "thead").then_some("thead"))
            .or(NAME_ELEMENTS.contains(&self.name).then_some(NAMES))
    }
}

impl PageText {
    /// Parses a page. Fails with the first HTML fragment that the site's templates could not have produced.
    pub(crate) fn parse(html: &str) -> Result<Self, &str> {
        let (mut page, mut open) = (Self::default(), Vec::<(&str, Option<&'static str>)>::new());
        for piece in html.strip_prefix("<!doctype html>\n<").ok_or(html)?.split('<') {
            let (tag, text) = piece.split_once('>').ok_or(piece)?;
            if let Some(name) = tag.strip_prefix('/') {
                open.pop_if(|(last, _)| *last == name).ok_or(piece)?;
            } else {
                let tag = Tag::parse(tag).filter(|tag| tag.fits(&open)).ok_or(piece)?;
                let block = tag.block(open.last().and_then(|(_, block)| *block));
                page.add_tag(&tag, block).ok_or(piece)?;
                open.extend((!tag.is_closed).then_some((tag.name, block)));
            }
            match open.last() {
                _ if text.trim_ascii().is_empty() => {}
                Some(("script", _)) => return Err(piece),
                Some((_, Some(block))) => {
                    let text =
                        ENTITIES.iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to));
                    page.add(block, text.trim_ascii());
                }
                _ if text.contains(char::is_numeric) => return Err(piece),
                _ => {}
            }
        }
        page.blocks.remove(NAMES);
        Ok(page)
    }

    fn add(&mut self, block: &'static str, text: &str) {
        self.blocks.entry(block).or_default().push(text.to_owned());
    }

    /// Records the data that the tag itself carries: the start of a row or cell, a bar's length, a link, or the vote
    /// shares in a link preview.
    fn add_tag(&mut self, tag: &Tag<'_>, block: Option<&'static str>) -> Option<()> {
        match (tag.name, block) {
            ("tr", Some(block)) | ("li", Some(block @ ("kursi-dapil" | "suara"))) => self.add(block, ROW),
            ("td" | "th", Some(block)) => self.add(block, CELL),
            ("rect", Some(block @ ("baris" | "progres" | "suara"))) => self.add(block, tag.get("width")),
            ("rect", Some(block @ "petak")) if !tag.get("fill").is_empty() => {
                self.add(block, tag.get("fill"));
            }
            ("line", Some(block)) => ["x1", "x2"].into_iter().for_each(|end| self.add(block, tag.get(end))),
            ("path", Some(block @ "kursi")) => {
                let dots = dots(tag.get("d"))?.to_string();
                for text in [tag.get("stroke"), &dots].into_iter().filter(|text| !text.is_empty()) {
                    self.add(block, text);
                }
            }
            ("a", Some(block @ ("baris" | "kursi-dapil"))) => self.add(block, tag.link()),
            ("a", Some(block @ "petak")) => {
                self.add(block, ROW);
                self.add(block, tag.link());
                if tag.get("class") == THIN {
                    self.add(block, THIN);
                }
            }
            ("body", _) if !tag.get("data-index").is_empty() => {
                self.index = tag.get("data-index").parse().ok()?;
            }
            ("meta", _) => {
                let words = tag.get("content").split(' ').map(|word| word.trim_end_matches('.'));
                for share in words.filter(|word| word.ends_with('%') && word.contains(',')) {
                    self.add("meta", share);
                }
            }
            _ => {}
        }
        Some(())
    }

    /// The texts of the block `name`. The name is an element's `id`, `thead` (table head) or `meta` (link preview).
    pub(crate) fn block(&self, name: &str) -> &[String] {
        self.blocks.get(name).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(body: &str) -> String {
        format!("<!doctype html>\n<html><body data-index=\"7\"><h1>TPS 1</h1>{body}</body></html>\n")
    }

    #[test]
    fn html_table_is_parsed_into_rows_and_cells() {
        let html = page("<tbody id=\"baris\"><tr><td> A &#38;#60; </td><td></td></tr></tbody>");
        let text = PageText::parse(&html).unwrap();
        assert_eq!(text.index, 7);
        assert_eq!(text.block("baris"), [ROW, CELL, "A &#60;", CELL]);
    }

    #[test]
    fn layout_is_read_from_the_body_tag_or_from_the_progress() {
        for (html, expected) in [
            ("<body data-index=\"7\" data-layout=\"12\"><new-element>", Some(12)),
            ("<body><div id=\"progres\" data-live data-bases>", Some(1)),
            ("<body><section id=\"progres\" data-live aria-label=\"Progres\">", Some(0)),
            ("<body><p data-layout=\"2\">", None),
            ("<body data-layout=\"\">", None),
            ("502 Bad Gateway", None),
        ] {
            assert_eq!(layout(html), expected, "{html}");
        }
    }

    #[test]
    fn potentially_misleading_markup_is_refused() {
        for body in [
            "<!-- <p> -->",
            "<p hidden></p>",
            "<svg id=\"suara\"><rect transform=\"scale(2 1)\"/></svg>",
            "<p style=\"display:none\"></p>",
            "<p data-a\thidden></p>",
            "<p id=\"a\" id=\"suara\"></p>",
            "<p id=suara></p>",
            "<p title=\">\"></p>",
            "<p></div>",
            "<img src=\"a\">",
            "<img src=\"/citra/a\">",
            "<ol id=\"suara\"><details></details></ol>",
            "<svg id=\"suara\"><rect stroke-width=\"90\"/></svg>",
            "<ol id=\"suara\"><form data-action=\"/\"></form></ol>",
            "<ol id=\"suara\"><li class=\"won\"></li></ol>",
            "<div id=\"kursi\"><svg><path d=\"m1 1h900\"/></svg></div>",
            "<div id=\"kursi\"><svg><path d=\"m1 1h0\" stroke-width=\"900\"/></svg></div>",
            "<script>a()</script>",
            "<title><ol id=\"suara\"></ol></title>",
            "<script><p></p></script>",
            "<svg><defs><ol id=\"suara\"></ol></defs></svg>",
            "<nav><ol><li><strong>99</strong></li></ol></nav>",
            "<p>99</p>",
            "<p>\u{ff19}</p>",
            "<",
        ] {
            assert!(PageText::parse(&page(body)).is_err(), "{body}");
        }
    }
}
