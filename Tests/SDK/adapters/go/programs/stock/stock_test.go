package stock

import (
	"testing"

	"corpus.test/testutil"
)

func TestMain(m *testing.M) {
	testutil.CreateTable(table, map[string]int{"tea": 5, "rice": 7})
	m.Run()
}

func TestBug(t *testing.T) { check(t, Restock) }

func TestFixed(t *testing.T) { check(t, RestockFixed) }

func check(t *testing.T, restock func(id string, count int) error) {
	// If the iterations counted as one call, the twin would not survive a crash.
	for _, id := range []string{"tea", "rice"} {
		if err := restock(id, 2); err != nil {
			t.Fatal(err)
		}
	}
}
