// A minimal key-value server over hashicorp/raft, with its usual log store and its default settings.
package main

import (
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"

	"peers/store"
)

const timeout = 10 * time.Second

type machine struct{ state *store.Map }

func (m machine) Apply(entry *raft.Log) any { return m.state.Put(entry.Data) }

func (m machine) Restore(from io.ReadCloser) error { return m.state.Restore(from) }

func (m machine) Snapshot() (raft.FSMSnapshot, error) {
	bytes, err := m.state.Snapshot()
	return snapshot(bytes), err
}

type snapshot []byte

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if _, err := to.Write(s); err != nil {
		return err
	}
	return to.Close()
}

func (snapshot) Release() {}

type replica struct {
	node  *raft.Raft
	state *store.Map
}

func (r replica) Put(command []byte) error { return r.node.Apply(command, timeout).Error() }

// Get needs no entry in the log while the leader stays, because only the leader confirms puts.
func (r replica) Get(key int64) (string, error) {
	err := r.node.VerifyLeader().Error()
	return r.state.Get(key), err
}

func (r replica) IsLeader() bool { return r.node.State() == raft.Leader }

func main() {
	member := store.ParseFlags()
	address := member.Peers[member.Index]
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(address)
	config.LogLevel = "WARN"
	// Without this, the leader writes most commands to disk one at a time.
	config.BatchApplyCh = true

	store.Check(os.MkdirAll(member.Folder, 0o700))
	disk, err := boltdb.NewBoltStore(filepath.Join(member.Folder, "log"))
	store.Check(err)
	entries, err := raft.NewLogCache(512, disk)
	store.Check(err)
	snapshots, err := raft.NewFileSnapshotStore(member.Folder, 1, os.Stderr)
	store.Check(err)
	transport, err := raft.NewTCPTransport(address, nil, 3, timeout, os.Stderr)
	store.Check(err)

	var cluster raft.Configuration
	for _, peer := range member.Peers {
		server := raft.Server{ID: raft.ServerID(peer), Address: raft.ServerAddress(peer)}
		cluster.Servers = append(cluster.Servers, server)
	}
	store.Check(raft.BootstrapCluster(config, entries, disk, snapshots, transport, cluster))
	state := store.NewMap()
	node, err := raft.NewRaft(config, machine{state}, entries, disk, snapshots, transport)
	store.Check(err)
	store.Serve(member.HTTP, replica{node, state})
}
