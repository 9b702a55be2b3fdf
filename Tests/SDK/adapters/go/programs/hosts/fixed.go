package hosts

import (
	"context"

	"corpus.test/db"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

// ListFixed reads every page.
func ListFixed() ([]db.Item, error) {
	input := &dynamodb.ScanInput{TableName: aws.String(table), ConsistentRead: aws.Bool(true)}
	var items []db.Item
	for pages := dynamodb.NewScanPaginator(db.Client, input); pages.HasMorePages(); {
		page, err := pages.NextPage(context.TODO())
		if err != nil {
			return nil, err
		}
		items = append(items, page.Items...)
	}
	return items, nil
}
