// Verifies a log of Rakit with the packages of Go's checksum database. It shares no code with Rakit.
//
//	go run main.go [-keys FILE] [-earlier FILE] [-sample N] [-save DIR] URL|DIR [RECEIPT...]
//
// Exit codes: 0 verified, 1 not verified, 2 wrong arguments.
package main

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

const (
	height       = 8
	width        = 1 << height
	fileBytesMax = 1 << 20
)

var (
	keysFile = flag.String("keys", "", "the trusted key list; default: the one that the log serves")
	earlier  = flag.String("earlier", "", "an earlier checkpoint, which the log must extend")
	sample   = flag.Int64("sample", 10000, "check about this many entries of a larger log")
	save     = flag.String("save", "", "copy every file that was read into this directory")
	client   = http.Client{Timeout: 30 * time.Second}
)

func check(what string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", what, err)
		os.Exit(1)
	}
}

func require(what string, holds bool) {
	if !holds {
		check(what, errors.New("does not hold"))
	}
}

func readFile(path string) []byte {
	data, err := os.ReadFile(path)
	check(path, err)
	return data
}

// source reads the files below /log/ of a site or a directory, each once.
type source struct {
	base  string
	files map[string][]byte
}

func (s *source) download(path string) ([]byte, error) {
	if !strings.Contains(s.base, "://") {
		return os.ReadFile(filepath.Join(s.base, "log", path))
	}
	response, err := client.Get(s.base + "/log/" + path)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return io.ReadAll(io.LimitReader(response.Body, fileBytesMax))
	case http.StatusNotFound:
		return nil, fs.ErrNotExist
	}
	return nil, errors.New(response.Status)
}

func (s *source) get(path string) ([]byte, error) {
	if data, known := s.files[path]; known {
		return data, nil
	}
	data, err := s.download(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	s.files[path] = data
	if *save != "" {
		file := filepath.Join(*save, "log", path)
		check(file, os.MkdirAll(filepath.Dir(file), 0o755))
		check(file, os.WriteFile(file, data, 0o644))
	}
	return data, nil
}

// tile reads a tile at its path in C2SP tlog-tiles. A full tile replaces a partial one that the log has dropped.
func (s *source) tile(tile tlog.Tile) ([]byte, error) {
	path := strings.NewReplacer("tile/8/data/", "tile/entries/", "tile/8/", "tile/").Replace(tile.Path())
	data, err := s.get(path)
	if full, _, partial := strings.Cut(path, ".p/"); partial && errors.Is(err, fs.ErrNotExist) {
		data, err = s.get(full)
		if tile.L >= 0 && len(data) == width*tlog.HashSize {
			data = data[:tile.W*tlog.HashSize]
		}
	}
	return data, err
}

func (s *source) Height() int                     { return height }
func (s *source) SaveTiles([]tlog.Tile, [][]byte) {}

func (s *source) ReadTiles(tiles []tlog.Tile) ([][]byte, error) {
	all := make([][]byte, len(tiles))
	for position, tile := range tiles {
		data, err := s.tile(tile)
		if err != nil {
			return nil, err
		}
		all[position] = data
	}
	return all, nil
}

// entry cuts one entry out of its bundle.
func (s *source) entry(index, size int64) []byte {
	tile := tlog.Tile{H: height, L: -1, N: index / width, W: width}
	if rest := size - tile.N*width; rest < width {
		tile.W = int(rest)
	}
	bundle, err := s.tile(tile)
	check("entry bundle", err)
	for skip := index % width; ; skip-- {
		require("the bundle has a length", len(bundle) >= 2)
		end := 2 + int(binary.BigEndian.Uint16(bundle))
		require("the bundle has the entry", len(bundle) >= end)
		if skip == 0 {
			return bundle[2:end]
		}
		bundle = bundle[end:]
	}
}

type keyList struct {
	quorum    int
	verifiers []note.Verifier
	line      string // the line of a checkpoint that names this list
}

func parseKeys(file []byte) keyList {
	hash := sha256.Sum256(file)
	list := keyList{line: "keys " + base64.StdEncoding.EncodeToString(hash[:])}
	for _, line := range strings.Split(string(file), "\n") {
		var err error
		if words := strings.Fields(line); len(words) == 2 && words[0] == "quorum" {
			list.quorum, err = strconv.Atoi(words[1])
		} else if len(words) == 3 && words[0] == "node" {
			var verifier note.Verifier
			verifier, err = note.NewVerifier(words[2])
			list.verifiers = append(list.verifiers, verifier)
		}
		check("key list", err)
	}
	require("the quorum is a majority", 2*list.quorum > len(list.verifiers))
	return list
}

// open returns the tree of a checkpoint that a quorum has signed.
func (list keyList) open(signed []byte) tlog.Tree {
	opened, err := note.Open(signed, note.VerifierList(list.verifiers...))
	check("checkpoint", err)
	require("a quorum has signed", len(opened.Sigs) >= list.quorum)
	require("the checkpoint names the key list", strings.Contains(opened.Text, "\n"+list.line+"\n"))
	lines := strings.Split(opened.Text, "\n")
	require("the keys are named after the origin", len(lines) > 3 && lines[0] == opened.Sigs[0].Name)
	size, err := strconv.ParseInt(lines[1], 10, 64)
	check("size", err)
	root, err := tlog.ParseHash(lines[2])
	check("root", err)
	return tlog.Tree{N: size, Hash: root}
}

func extends(tree, old tlog.Tree, hashes tlog.HashReader) {
	if old.N == 0 {
		return
	}
	proof, err := tlog.ProveTree(tree.N, old.N, hashes)
	check("tiles", err)
	check("consistency", tlog.CheckTree(proof, tree.N, tree.Hash, old.N, old.Hash))
}

// receipt verifies a file of C2SP tlog-proof, and returns the tree that has its entry.
func receipt(file []byte, list keyList) tlog.Tree {
	head, signed, _ := strings.Cut(string(file), "\n\n")
	lines := strings.Split(head, "\n")
	require("the receipt is a tlog-proof", len(lines) >= 3 && lines[0] == "c2sp.org/tlog-proof@v1")
	entry, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(lines[1], "extra "))
	check("entry of the receipt", err)
	index, err := strconv.ParseInt(strings.TrimPrefix(lines[2], "index "), 10, 64)
	check("index of the receipt", err)
	var proof tlog.RecordProof
	for _, line := range lines[3:] {
		hash, err := tlog.ParseHash(line)
		check("hash of the receipt", err)
		proof = append(proof, hash)
	}
	tree := list.open([]byte(signed))
	check("receipt", tlog.CheckRecord(proof, tree.N, tree.Hash, index, tlog.RecordHash(entry)))
	return tree
}

func main() {
	flag.Parse()
	if flag.NArg() == 0 || *sample < 1 {
		flag.Usage()
		os.Exit(2)
	}
	log := &source{strings.TrimSuffix(flag.Arg(0), "/"), map[string][]byte{}}
	signed, err := log.get("checkpoint")
	check("log", err)
	keys, err := log.get("keys")
	check("log", err)
	if *keysFile != "" {
		keys = readFile(*keysFile)
	}
	list := parseKeys(keys)
	tree := list.open(signed)
	hashes := tlog.TileHashReader(tree, log)

	included, stride := 0, (tree.N-1) / *sample + 1
	for index := tree.N - 1; index >= 0; index -= stride {
		proof, err := tlog.ProveRecord(tree.N, index, hashes)
		check("tiles", err)
		leaf := tlog.RecordHash(log.entry(index, tree.N))
		check("inclusion", tlog.CheckRecord(proof, tree.N, tree.Hash, index, leaf))
		included++
	}
	fmt.Printf("included: %d of %d entries\n", included, tree.N)
	if *earlier != "" {
		old := list.open(readFile(*earlier))
		extends(tree, old, hashes)
		fmt.Printf("consistent: with %d entries\n", old.N)
	}
	for _, file := range flag.Args()[1:] {
		extends(tree, receipt(readFile(file), list), hashes)
	}
	fmt.Printf("receipts: %d\n", flag.NArg()-1)
}
