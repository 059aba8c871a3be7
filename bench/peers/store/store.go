// Package store has what the servers of bench/peers.ts share: a map in memory, the flags, and the
// HTTP interface. Each server adds a replication library.
package store

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"net/http"
	"strings"
	"sync"
)

// Map is the replicated state.
type Map struct {
	mutex sync.RWMutex
	cells map[int64]string
}

type request struct {
	Key   int64  `json:"k"`
	Value string `json:"v"`
}

// NewMap returns an empty state.
func NewMap() *Map { return &Map{cells: map[int64]string{}} }

// Put executes a command of the log, which is the body of an HTTP request.
func (m *Map) Put(command []byte) error {
	var put request
	if err := json.Unmarshal(command, &put); err != nil {
		return err
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.cells[put.Key] = put.Value
	return nil
}

// Get returns the value of a key, or "" if it has none.
func (m *Map) Get(key int64) string {
	m.mutex.RLock()
	defer m.mutex.RUnlock()
	return m.cells[key]
}

// Snapshot returns a copy of the state that Restore can read.
func (m *Map) Snapshot() ([]byte, error) {
	m.mutex.RLock()
	defer m.mutex.RUnlock()
	return json.Marshal(m.cells)
}

// Restore replaces the state by a snapshot.
func (m *Map) Restore(from io.Reader) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.cells = map[int64]string{}
	return json.NewDecoder(from).Decode(&m.cells)
}

// Member describes one process of a cluster.
type Member struct {
	Index  int
	Peers  []string
	Folder string
	HTTP   string
}

// ParseFlags reads the command line.
func ParseFlags() Member {
	index := flag.Int("member", 0, "the position of this process in -peers")
	peers := flag.String("peers", "", "the addresses of all members, with commas between them")
	folder := flag.String("folder", "", "the folder of the log")
	address := flag.String("http", "", "the address for clients")
	flag.Parse()
	return Member{*index, strings.Split(*peers, ","), *folder, *address}
}

// Replica is a member of a cluster. Put returns when the command is durable, and Get is linearizable.
type Replica interface {
	Put(command []byte) error
	Get(key int64) (string, error)
	IsLeader() bool
}

// Serve answers clients until the process ends.
func Serve(address string, replica Replica) {
	handle("/put", func(body []byte) (any, error) { return struct{}{}, replica.Put(body) })
	handle("/get", func(body []byte) (any, error) {
		var get request
		if err := json.Unmarshal(body, &get); err != nil {
			return nil, err
		}
		value, err := replica.Get(get.Key)
		return request{get.Key, value}, err
	})
	handle("/leads", func([]byte) (any, error) { return replica.IsLeader(), nil })
	Check(http.ListenAndServe(address, nil))
}

func handle(path string, answer func(body []byte) (any, error)) {
	http.HandleFunc(path, func(to http.ResponseWriter, from *http.Request) {
		body, err := io.ReadAll(from.Body)
		var result any
		if err == nil {
			result, err = answer(body)
		}
		if err != nil {
			http.Error(to, err.Error(), http.StatusServiceUnavailable)
			return
		}
		// An error means that the client has gone.
		_ = json.NewEncoder(to).Encode(result)
	})
}

// Check ends the process if there is an error.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
