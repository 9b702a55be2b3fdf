// Package hosts keeps an inventory.
package hosts

import (
	"context"

	"corpus.test/db"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

const table = "hosts"

// List returns all hosts.
func List() ([]db.Item, error) {
	input := &dynamodb.ScanInput{TableName: aws.String(table), ConsistentRead: aws.Bool(true)}
	// Bug: only the first page is read.
	page, err := db.Client.Scan(context.TODO(), input)
	if err != nil {
		return nil, err
	}
	return page.Items, nil
}
