package hosts

import (
	"testing"

	"corpus.test/db"
	"corpus.test/testutil"
)

func TestMain(m *testing.M) {
	testutil.CreateTable(table, map[string]int{"a": 1, "b": 2, "c": 3})
	m.Run()
}

func TestBug(t *testing.T) { check(t, List) }

func TestFixed(t *testing.T) { check(t, ListFixed) }

func check(t *testing.T, list func() ([]db.Item, error)) {
	if items, err := list(); err != nil || len(items) != 3 {
		t.Fatalf("got %d hosts", len(items))
	}
}
