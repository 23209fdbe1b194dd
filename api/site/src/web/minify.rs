//! Removes comments and white space from the app's files, which saves a sixth of the download.
//!
//! Invariant: every token stays as it is. Text that would take a parser to understand is left unchanged.

/// A space next to one of these separates no tokens.
const PUNCTUATION: &str = ",;:=(){}[]?&|<>\"";

pub(super) fn minified(script: &str) -> String {
    if has_multiline_template(script) {
        return script.to_owned();
    }
    let mut text = String::with_capacity(script.len());
    for line in without_comment_lines(script).lines() {
        push_without_spaces(&mut text, line);
        // A line break may end a comment. The scripts end every statement with a semicolon.
        if line.contains("//") || !line.ends_with([';', '{', '}', ',']) {
            text.push('\n');
        }
    }
    text
}

/// Removes the spaces around declarations and combinators. The style sheet has no string with these characters.
pub(super) fn minified_style(style: &str) -> String {
    let joined: String = style.lines().map(str::trim).collect();
    let spaced = [": ", "; ", ", ", " {", "{ ", " }", " > ", " ~ "];
    spaced.into_iter().fold(joined, |text, sign| text.replace(sign, sign.trim())).replace(";}", "}")
}

/// Removes comment lines, empty lines and indentation.
pub(super) fn without_comment_lines(script: &str) -> String {
    if has_multiline_template(script) {
        return script.to_owned();
    }
    let mut in_block = false;
    let mut is_comment = |line: &str| {
        let after_block = line.strip_prefix("/*").and_then(|rest| rest.split_once("*/"));
        let is_block_line = in_block || line == "/**";
        in_block = is_block_line && line != "*/";
        is_block_line || line.starts_with("//") || after_block.is_some_and(|(_, code)| code.is_empty())
    };
    let code = script.lines().map(str::trim).filter(|line| !is_comment(line) && !line.is_empty());
    code.flat_map(|line| [line, "\n"]).collect()
}

/// A line in such a literal may look like a comment or like code.
fn has_multiline_template(script: &str) -> bool {
    script.lines().any(|line| !line.matches('`').count().is_multiple_of(2))
}

/// Appends a line without the spaces around punctuation. It copies the rest of the line from the first template literal
/// or slash, which may begin a regular expression.
fn push_without_spaces(text: &mut String, line: &str) {
    let is_punctuation = |letter: char| PUNCTUATION.contains(letter);
    let mut letters = line.chars();
    let mut quote = None;
    while let Some(letter) = letters.next() {
        let separates = || !text.ends_with(is_punctuation) && !letters.as_str().starts_with(is_punctuation);
        if quote.is_none() && letter == ' ' && !separates() {
            continue;
        }
        text.push(letter);
        match (quote, letter) {
            (None, '`' | '/') => text.extend(letters.by_ref()),
            (None, '"' | '\'') => quote = Some(letter),
            (Some(_), '\\') => text.extend(letters.next()),
            (Some(open), _) if open == letter => quote = None,
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comment_stripping_keeps_only_code() {
        assert_eq!(without_comment_lines("// a\n  /** b */\n\nc();\n"), "c();\n");
        assert_eq!(without_comment_lines("/**\n * a\n */\n  b();\n"), "b();\n");
        for kept in ["/* a */ b(); /* c */\n", "a('//b');\n", "a(`\n// b\n`);\n"] {
            assert_eq!(without_comment_lines(kept), kept);
        }
    }

    #[test]
    fn minified_style_keeps_selectors_and_values() {
        assert_eq!(minified_style("a :hover { margin: 0 1px; top: 0; }\n"), "a :hover{margin:0 1px;top:0}");
        let nested = "@media (a: 1) {\n  a > b, c ~ * d { top: calc(1px + 2%); }\n}\n";
        assert_eq!(minified_style(nested), "@media (a:1){a>b,c~* d{top:calc(1px + 2%)}}");
    }

    #[test]
    fn minifying_changes_no_token() {
        assert_eq!(minified("if (a) {\n  return b, - -c;\n}\nd\n"), "if(a){return b,- -c;}d\n");
        assert_eq!(minified(r#"a("\", b", ', "', c);"#), r#"a("\", b",', "',c);"#);
        assert_eq!(minified("a = `${b ? `c, d` : e}`, f;\n"), "a=`${b ? `c, d` : e}`, f;");
        assert_eq!(minified("a = /\", b/; // c;\nd;\n"), "a=/\", b/; // c;\nd;");
        assert_eq!(minified("a(`\nb, c;\n`);\n"), "a(`\nb, c;\n`);\n");
    }
}
