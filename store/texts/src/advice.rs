//! Problems of a cluster, each with advice on how to fix it.

catalog! { ADVICE:
    voter_unreachable(node, address):
        "simpul {node} ({address}) tidak terjangkau; nyalakan. Bila hilang untuk selamanya: `rakit node invite`, `rakit join` di mesin baru, lalu `rakit node replace {node} BARU`",
        "node {node} ({address}) is unreachable; start it. If it is gone for good: `rakit node invite`, `rakit join` on a new machine, then `rakit node replace {node} NEW`";
    majority_unreachable(node, address):
        "simpul {node} ({address}) tidak terjangkau; nyalakan. Bila mayoritas hilang untuk selamanya: `rakit recover plan`",
        "node {node} ({address}) is unreachable; start it. If a majority is gone for good: `rakit recover plan`";
    reader_unreachable(node, address):
        "simpul {node} ({address}) tidak terjangkau dan tidak memberi suara; nyalakan, atau `rakit node remove {node}`",
        "node {node} ({address}) is unreachable and does not vote; start it, or `rakit node remove {node}`";
    certificate_ended(node, name): "sertifikat {name} simpul {node} sudah berakhir; ganti dengan `rakit ca issue`",
        "certificate {name} of node {node} has ended; replace it with `rakit ca issue`";
    certificate_ends(node, name, days):
        "sertifikat {name} simpul {node} berakhir dalam {days} hari; ganti dengan `rakit ca issue`",
        "certificate {name} of node {node} ends in {days} days; replace it with `rakit ca issue`";
    disk_takes_no_photos(node): "diska simpul {node} tidak lagi memuat foto baru; kosongkan tempat",
        "the disk of node {node} has no space for new photos; make room";
    disk_nearly_full(node): "diska simpul {node} hampir penuh; kosongkan tempat",
        "the disk of node {node} is nearly full; make room";
    log_key_damaged(node):
        "log.key simpul {node} rusak, jadi ia tidak dapat menandatangani; jalankan `rakit node replace-key {node}`",
        "log.key of node {node} is damaged, so it cannot sign; run `rakit node replace-key {node}`";
    node_behind(node, entries): "simpul {node} tertinggal {entries} entri; tunggu sampai menyusul",
        "node {node} is {entries} entries behind; wait until it has caught up";
}
