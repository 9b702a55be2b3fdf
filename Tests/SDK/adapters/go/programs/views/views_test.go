package views

import (
	"testing"

	"corpus.test/testutil"
)

func TestMain(m *testing.M) {
	testutil.CreateTable(table, nil)
	m.Run()
}

func TestBug(t *testing.T) { check(t, Count) }

func TestFixed(t *testing.T) { check(t, CountFixed) }

func check(t *testing.T, count func(page string) error) {
	t.Run("home", func(t *testing.T) {
		t.Parallel()
		if err := count("home"); err != nil {
			t.Fatal(err)
		}
	})
}
