// Writes by the SDK for Go as each line of its input says; see Client in ../fallback.py.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	failover "../../../docs/recipes"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

func main() {
	ctx := context.Background()
	// Debian's SDK is too old to read the variable by itself.
	endpoint := func(service, region string, _ ...interface{}) (aws.Endpoint, error) {
		return aws.Endpoint{URL: os.Getenv("AWS_ENDPOINT_URL_DYNAMODB"), SigningRegion: region}, nil
	}
	settings, err := config.LoadDefaultConfig(ctx,
		config.WithEndpointResolverWithOptions(aws.EndpointResolverWithOptionsFunc(endpoint)))
	if err != nil {
		panic(err)
	}
	plain := dynamodb.NewFromConfig(settings)
	rest, withoutRecipe := time.ParseDuration(os.Getenv("FAILOVER_REST") + "s")
	regions := failover.New(settings, time.Second, rest, "us-east-1", "eu-west-1")
	var kind, table, key string
	put := func(ctx context.Context, client *dynamodb.Client) error {
		item := map[string]types.AttributeValue{"pk": &types.AttributeValueMemberS{Value: key}}
		_, err := client.PutItem(ctx, &dynamodb.PutItemInput{TableName: &table, Item: item})
		return err
	}
	for {
		if _, err := fmt.Scan(&kind, &table, &key); err != nil {
			return
		}
		if withoutRecipe != nil {
			err = put(ctx, plain)
		} else {
			err = regions.Call(ctx, kind == "repeatable", put)
		}
		switch {
		case err == nil:
			fmt.Println("ok")
		case errors.Is(err, failover.ErrUnknownFate):
			fmt.Println("unknown")
		default:
			fmt.Println("failed")
		}
	}
}
