package views

import (
	"context"

	"corpus.test/db"
)

// CountFixed uses a transaction, whose token makes a retry harmless.
func CountFixed(page string) error {
	_, err := db.Client.TransactWriteItems(context.TODO(), db.Transaction(db.Add(table, page, 1)))
	return err
}
