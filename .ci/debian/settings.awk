# Writes commented example settings from the output of `rakit config show` and the table in docs/reference/settings.md.
#   awk -f settings.awk SHOWN REFERENCE
# Required keys are set; the others are commented out and show their defaults.

# First file: the value of each key by its dotted name.
FNR == NR {
    if ($0 ~ /^\[/) { section = substr($0, 2, index($0, "]") - 2); next }
    if (split($0, pair, " = ") > 1) value[section "." pair[1]] = substr($0, length(pair[1]) + 4)
    next
}

FNR == 1 {
    print "# Settings of a node, with the defaults. `rakit init` writes such a file for each node of a new cluster. A node that joins"
    print "# with `rakit join` needs one as /var/lib/rakit/rakit.toml. Paths are relative to the file."
}

# Second file: a row for each key, in the order of the settings file.
/^\| `/ {
    # A cell may hold an escaped bar, which ends no cell.
    gsub(/\\\|/, "\001")
    split($0, cell, " *\\| *")
    name = cell[2]; default_value = cell[3]; meaning = cell[4]
    gsub(/`/, "", name)
    # Links do not work outside the documentation, so keep only their text.
    while (match(meaning, /\[[^]]*\]\([^)]*\)/)) {
        link = substr(meaning, RSTART, RLENGTH)
        text = substr(link, 2, index(link, "](") - 2)
        meaning = substr(meaning, 1, RSTART - 1) text substr(meaning, RSTART + RLENGTH)
    }
    gsub(/\.\.\//, "docs/", meaning)
    gsub("\001", "|", meaning)
    key = name; sub(/.*\./, "", key)
    table = substr(name, 1, length(name) - length(key) - 1)
    print ""
    if (table != current) { printf "[%s]\n", table; current = table }
    comment(meaning)
    gsub(/`/, "", default_value)
    # `config show` leaves out this section while it has its defaults.
    if (table == "bucket" && default_value != "none")
        value[name] = default_value ~ /^([0-9]+|true|false)$/ ? default_value : "\"" default_value "\""
    if (default_value ~ /^required/) printf "%s = %s\n", key, value[name]
    # Some defaults differ between machines, such as the number of cores.
    else if (default_value ~ /^[a-z ]+$/ && value[name] !~ /^("|true|false)/) printf "# Default of %s: %s\n", key, default_value
    else printf "#%s = %s\n", key, (name in value ? value[name] : default_value)
}

function comment(text,    words, count, place, line) {
    count = split(text, words, " ")
    line = "#"
    for (place = 1; place <= count; place++) {
        if (length(line) + length(words[place]) >= 100) { print line; line = "#" }
        line = line " " words[place]
    }
    print line
}
