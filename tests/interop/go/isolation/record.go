package main

import (
	"fmt"
	"sync"
	"time"
)

// cell is a key's value, or its absence. The same value is never written twice to one key.
type cell struct {
	Present bool   `json:"present"`
	Value   string `json:"value,omitempty"`
}

func (c cell) String() string {
	if !c.Present {
		return "nothing"
	}
	return fmt.Sprintf("%q", c.Value)
}

type outcome string

const (
	committed outcome = "committed"
	aborted   outcome = "aborted"
	// No result was received: the transaction either committed completely or not at all.
	unknown outcome = "unknown"
)

// read is the result of a read at a transaction's start timestamp or at a snapshot's timestamp.
type read struct {
	Key   string `json:"key"`
	Found cell   `json:"found"`
}

// locked is the result of a pessimistic lock: the newest value, which no other transaction may replace before the
// commit.
type locked struct {
	Key         string `json:"key"`
	Found       cell   `json:"found"`
	ForUpdateTS uint64 `json:"forUpdateTs"`
}

// record describes one transaction or one read-only snapshot.
type record struct {
	How     string  `json:"how"`
	Client  int     `json:"client"`
	Outcome outcome `json:"outcome"`
	// Nanoseconds since the start of the history: before the start timestamp was requested, and after the commit response.
	Begin int64 `json:"begin"`
	End   int64 `json:"end"`
	// For a snapshot, this is its read timestamp, or latest to read the newest version.
	StartTS uint64 `json:"startTs"`
	// Zero while it is unknown.
	CommitTS uint64 `json:"commitTs,omitempty"`
	// The start timestamp is in the past, so it implies nothing about earlier commits.
	Stale       bool            `json:"stale,omitempty"`
	Pessimistic bool            `json:"pessimistic,omitempty"`
	Reads       []read          `json:"reads,omitempty"`
	Locked      []locked        `json:"locked,omitempty"`
	Writes      map[string]cell `json:"writes,omitempty"`
}

func (r *record) String() string {
	text := fmt.Sprintf("%s of client %d, %s, start %d commit %d, %.3f..%.3f ms", r.How, r.Client, r.Outcome, r.StartTS,
		r.CommitTS, float64(r.Begin)/1e6, float64(r.End)/1e6)
	for _, one := range r.Reads {
		text += fmt.Sprintf(", read %s: %v", one.Key, one.Found)
	}
	for _, one := range r.Locked {
		text += fmt.Sprintf(", locked %s at %d: %v", one.Key, one.ForUpdateTS, one.Found)
	}
	for key, value := range r.Writes {
		text += fmt.Sprintf(", wrote %s: %v", key, value)
	}
	return text
}

// history gathers records of all clients.
type history struct {
	mutex       sync.Mutex
	begin       time.Time
	records     []*record
	lastSuccess time.Time
	gap         time.Duration
	// When the longest gap ended.
	gapEnd time.Duration
}

func newHistory() *history {
	now := time.Now()
	return &history{begin: now, lastSuccess: now}
}

func (h *history) now() int64 { return time.Since(h.begin).Nanoseconds() }

func (h *history) add(r *record) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	r.End = h.now()
	h.records = append(h.records, r)
	if r.Outcome == committed {
		now := time.Now()
		if gap := now.Sub(h.lastSuccess); gap > h.gap {
			h.gap, h.gapEnd = gap, now.Sub(h.begin)
		}
		h.lastSuccess = now
	}
}
