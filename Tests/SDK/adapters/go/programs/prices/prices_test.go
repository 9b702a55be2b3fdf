package prices

import (
	"testing"

	"corpus.test/db"
	"corpus.test/testutil"
)

func TestMain(m *testing.M) {
	testutil.CreateTable(table, nil)
	m.Run()
}

func TestBug(t *testing.T) { check(t, Save) }

func TestFixed(t *testing.T) { check(t, SaveFixed) }

func check(t *testing.T, save func(id string, price int) (db.Item, error)) {
	if item, err := save("tea", 4); err != nil || item == nil {
		t.Fatal("no item:", err)
	}
}
