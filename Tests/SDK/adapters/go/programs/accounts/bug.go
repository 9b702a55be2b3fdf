// Package accounts moves money.
package accounts

import (
	"context"

	"corpus.test/db"
)

const table = "accounts"

// Transfer moves an amount between two accounts.
func Transfer(from, to string, amount int) error {
	debit, credit := db.Add(table, from, -amount), db.Add(table, to, amount)
	if _, err := db.Client.TransactWriteItems(context.TODO(), db.Transaction(debit)); err != nil {
		return err
	}
	// Bug: a crash before this write loses the money.
	_, err := db.Client.TransactWriteItems(context.TODO(), db.Transaction(credit))
	return err
}
