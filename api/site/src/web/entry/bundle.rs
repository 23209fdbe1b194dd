//! Joins the modules of a first visit into one file. That saves a quarter of the download, and fifty requests.
//!
//! Each module becomes a function that returns its exports, so its other names stay private. This needs no parser, because
//! the modules keep three rules: an import takes one line and renames nothing, `export` stands before a declaration, and no
//! two modules export the same name. `tests/browser/cases/served-scripts.mjs` checks the result with a parser.

pub(super) const NAME: &str = "modules.js";

/// A module's file name and source.
pub(super) type Module<'a> = (&'a str, &'a str);

/// Returns one module with the exports of all.
pub(super) fn join(modules: &[Module<'_>]) -> String {
    let mut joined = Output { modules, added: Vec::new(), text: String::new() };
    for module in modules {
        joined.add(*module);
    }
    joined.text
}

/// Makes a script that is not joined import from the joined file.
pub(super) fn redirect_imports(script: &str, modules: &[Module<'_>]) -> String {
    let redirect = |text: String, (name, _): &Module<'_>| {
        text.replace(&format!(" from \"./{name}\";"), &format!(" from \"./{NAME}\";"))
    };
    modules.iter().fold(script.to_owned(), redirect)
}

struct Output<'a> {
    modules: &'a [Module<'a>],
    added: Vec<&'a str>,
    text: String,
}

impl<'a> Output<'a> {
    /// Adds a module after those that it imports.
    fn add(&mut self, (name, source): Module<'a>) {
        if self.added.contains(&name) {
            return;
        }
        self.added.push(name);
        let mut exports = Vec::new();
        let mut body = String::new();
        for line in source.lines() {
            if let Some(file) = imported_file(line) {
                match self.modules.iter().find(|(name, _)| *name == file) {
                    Some(module) => self.add(*module),
                    None => self.text.extend([line, "\n"]),
                }
                continue;
            }
            let declaration = line.strip_prefix("export ");
            exports.extend(declaration.and_then(declared_name));
            body.extend([declaration.unwrap_or(line), "\n"]);
        }
        let exports = exports.join(", ");
        self.text.extend(["export const { ", &exports, " } = (() => {\n", &body]);
        self.text.extend(["return { ", &exports, " };\n})();\n"]);
    }
}

fn imported_file(line: &str) -> Option<&str> {
    line.strip_prefix("import ")?.split_once(" from \"./")?.1.strip_suffix("\";")
}

fn declared_name(declaration: &str) -> Option<&str> {
    let mut words = declaration.split([' ', '(']);
    words.find(|word| !["async", "function", "const", "class"].contains(word))
}
