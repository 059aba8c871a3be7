// A minimal key-value server over one Raft group of dragonboat, with its default log store.
package main

import (
	"context"
	"io"
	"time"

	"github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/config"
	"github.com/lni/dragonboat/v3/statemachine"

	"peers/store"
)

const (
	group   = 1
	timeout = 10 * time.Second
)

type machine struct{ state *store.Map }

func (m machine) Update(command []byte) (statemachine.Result, error) {
	return statemachine.Result{}, m.state.Put(command)
}

func (m machine) Lookup(key any) (any, error) { return m.state.Get(key.(int64)), nil }

func (m machine) SaveSnapshot(to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	bytes, err := m.state.Snapshot()
	if err == nil {
		_, err = to.Write(bytes)
	}
	return err
}

func (m machine) RecoverFromSnapshot(from io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	return m.state.Restore(from)
}

func (machine) Close() error { return nil }

type replica struct {
	host *dragonboat.NodeHost
	id   uint64
}

func (r replica) Put(command []byte) error {
	deadline, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_, err := r.host.SyncPropose(deadline, r.host.GetNoOPSession(group), command)
	return err
}

func (r replica) Get(key int64) (string, error) {
	deadline, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	value, err := r.host.SyncRead(deadline, group, key)
	text, _ := value.(string)
	return text, err
}

func (r replica) IsLeader() bool {
	leader, isKnown, err := r.host.GetLeaderID(group)
	return err == nil && isKnown && leader == r.id
}

func main() {
	member := store.ParseFlags()
	host, err := dragonboat.NewNodeHost(config.NodeHostConfig{
		NodeHostDir:    member.Folder,
		RaftAddress:    member.Peers[member.Index],
		RTTMillisecond: 100,
	})
	store.Check(err)
	members := map[uint64]string{}
	for index, peer := range member.Peers {
		members[uint64(index+1)] = peer
	}
	id := uint64(member.Index + 1)
	create := func(uint64, uint64) statemachine.IStateMachine { return machine{store.NewMap()} }
	store.Check(host.StartCluster(members, false, create, config.Config{
		ClusterID:          group,
		NodeID:             id,
		ElectionRTT:        10,
		HeartbeatRTT:       1,
		CheckQuorum:        true,
		SnapshotEntries:    100_000,
		CompactionOverhead: 5_000,
	}))
	store.Serve(member.HTTP, replica{host, id})
}
