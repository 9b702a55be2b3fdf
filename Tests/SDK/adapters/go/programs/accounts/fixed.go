package accounts

import (
	"context"

	"corpus.test/db"
)

// TransferFixed has both writes in one transaction.
func TransferFixed(from, to string, amount int) error {
	debit, credit := db.Add(table, from, -amount), db.Add(table, to, amount)
	_, err := db.Client.TransactWriteItems(context.TODO(), db.Transaction(debit, credit))
	return err
}
