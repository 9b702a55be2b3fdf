package accounts

import (
	"testing"

	"corpus.test/testutil"
)

func TestMain(m *testing.M) {
	testutil.CreateTable(table, map[string]int{"ann": 100, "bob": 50})
	m.Run()
}

func TestBug(t *testing.T) { check(t, Transfer) }

func TestFixed(t *testing.T) { check(t, TransferFixed) }

func check(t *testing.T, transfer func(from, to string, amount int) error) {
	if err := transfer("ann", "bob", 30); err != nil {
		t.Fatal(err)
	}
}
