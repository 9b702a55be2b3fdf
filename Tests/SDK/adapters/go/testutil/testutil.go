// Package testutil prepares the tables of the tests.
package testutil

import (
	"context"

	"corpus.test/db"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

// CreateTable creates a table with these amounts, and panics if it exists.
func CreateTable(name string, amounts map[string]int) {
	id := aws.String("id")
	_, err := db.Client.CreateTable(context.TODO(), &dynamodb.CreateTableInput{
		TableName:            &name,
		BillingMode:          types.BillingModePayPerRequest,
		KeySchema:            []types.KeySchemaElement{{AttributeName: id, KeyType: "HASH"}},
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: id, AttributeType: "S"}},
	})
	for id, amount := range amounts {
		if err == nil {
			input := &dynamodb.PutItemInput{TableName: &name, Item: db.NewItem(id, amount)}
			_, err = db.Client.PutItem(context.TODO(), input)
		}
	}
	if err != nil {
		panic(err)
	}
}
